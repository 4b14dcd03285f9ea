package dev.skep.server.rest;

import static dev.skep.server.rest.InMemoryManager.OTHER;
import static dev.skep.server.rest.InMemoryManager.SELF;
import static org.assertj.core.api.Assertions.assertThat;

import dev.skep.admission.volume.DataLossWarnings;
import dev.skep.agent.runtime.RuntimeFailure;
import dev.skep.api.Id;
import dev.skep.api.model.Node;
import dev.skep.api.model.Standby;
import dev.skep.api.model.Volume;
import dev.skep.api.state.ClusterState;
import dev.skep.api.state.Mutation;
import dev.skep.api.value.TaskState;
import dev.skep.api.volume.IncompleteCopies;
import dev.skep.api.volume.Standbys;
import dev.skep.server.leader.runtime.LeaderTaskRunner;
import dev.skep.server.leader.volume.FakeVolumeStore;
import dev.skep.server.leader.volume.StandbyCopies;
import dev.skep.server.leader.volume.VolumeException;
import dev.skep.server.leader.volume.VolumeTransfer.Pass;
import dev.skep.server.rest.CliFixture.CliResult;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Switches over the volumes of a database from node-1 to their standby copies on node-2. */
class CliSwitchoverTest {
  private static final byte[] COPIED = FakeVolumeStore.archive("copied rows", _ -> {});
  private static final byte[] LATEST = FakeVolumeStore.archive("latest rows", _ -> {});
  private static final List<String> VOLUMES = List.of("data", "wal");
  private static final Id ROUND = new Id(1, 1);
  private static final String STACK =
      """
      name: shop
      volumes: {data: {name: data}, wal: {name: wal}}
      services:
        db:
          image: "db:1"
          volumes: ["data:/data", "wal:/wal"]
          x-skep: {standby: {}}
      """;

  private CliFixture cli;
  private InMemoryManager manager;
  private LeaderTaskRunner leader;

  @BeforeEach
  void start(@TempDir Path directory) throws IOException, RuntimeFailure {
    cli = new CliFixture(directory);
    manager = cli.manager();
    leader = manager.run(manager.moves());
    VOLUMES.forEach(name -> manager.volumes(SELF).put(name, LATEST));
    Polling.until(() -> node(SELF).description().hasLocalVolume("wal"));
    cli.write("stack.yml", STACK);
    run(0, "apply -f stack.yml");
    Polling.until(() -> running().equals(List.of(SELF)));
    for (String name : VOLUMES) {
      Standby.Copy copy = Standbys.newCopy(volume(name), OTHER, "node-2", Id.derive(ROUND, name));
      manager
          .volumes(OTHER)
          .createCopy(manager.volumes(SELF).inspect(name).orElseThrow(), copy.id());
      manager.volumes(OTHER).putRound(name, new StandbyCopies.Round(ROUND, state().time()), COPIED);
      Standby.Round round = new Standby.Round(copy, ROUND, state().time(), Duration.ZERO, 0);
      manager.commit(new Mutation.Put(volume(name).withStandby(new Standby(copy, round, null, 0))));
    }
    Polling.until(
        () -> IncompleteCopies.all(state()).size() == 2 && standby("wal").latest() != null);
  }

  @AfterEach
  void stop() {
    leader.close();
    cli.close();
  }

  private ClusterState state() {
    return manager.store().state();
  }

  private Node node(Id id) {
    return state().node(id).orElseThrow();
  }

  private Volume volume(String name) {
    return state().volumeByName(name).orElseThrow();
  }

  private Standby standby(String name) {
    return Standbys.of(volume(name));
  }

  private List<Id> running() {
    return state()
        .tasks()
        .filter(task -> task.state() == TaskState.RUNNING && task.shouldRun())
        .flatMap(task -> Stream.ofNullable(task.node()))
        .toList();
  }

  private CliResult run(int code, String line) {
    CliResult result = cli.skep(line.split(" ", -1));
    assertThat(result.code()).as(result.out() + result.err()).isEqualTo(code);
    return result;
  }

  private void failFinalPasses() {
    manager
        .transfer()
        .setAfterRead(request -> {
          if (request.volume().equals("wal") && request.pass() == Pass.FINAL) {
            throw new VolumeException("verification failed", false);
          }
        });
  }

  private void failNode(Id id) {
    manager.failNode(id);
    Polling.until(() -> {
      manager.skipTime(Duration.ofSeconds(1));
      return node(id).isDown();
    });
  }

  private void assertSwitchedOver() {
    assertThat(running()).containsExactly(OTHER);
    for (String name : VOLUMES) {
      assertThat(manager.volumes(OTHER).get(name)).isEqualTo(LATEST);
      assertThat(standby(name).copies().map(Standby.Copy::node)).containsExactly(SELF);
      assertThat(standby(name).latest()).isNull();
    }
    assertThat(standby("data").target()).isNotEqualTo(standby("wal").target());
  }

  @Test
  void switchoverAdoptsTheCopiesAndReversesTheDirection() {
    String copy = Objects.requireNonNull(standby("data").target()).id();
    assertThat(run(0, "volume switchover data").out())
        .containsSubsequence(
            "Moving volumes data, wal from node-1 to node-2",
            "Node node-1 becomes the standby",
            "The pause lasted")
        .doesNotContain("volume rm");
    assertSwitchedOver();
    assertThat(manager.volumes(OTHER).inspect("data").orElseThrow().copy()).isEqualTo(copy);
    assertThat(manager.transfer().requests()).allMatch(it -> it.keep().equals(Optional.of(ROUND)));
  }

  @Test
  void failedSwitchoverKeepsTheRoundAndRestartsTheService() {
    Standby before = standby("data");
    failFinalPasses();
    assertThat(run(3, "volume switchover wal").err()).contains("verification failed");
    Polling.until(() -> running().equals(List.of(SELF)));
    assertThat(standby("data")).isEqualTo(before);
    assertThat(manager.volumes(OTHER).rounds("data"))
        .extracting(StandbyCopies.Round::capture)
        .containsExactly(ROUND);
  }

  @Test
  void copyThatAFailedSwitchoverHasCompletedBecomesAStandbyCopyAgain() {
    Standby.Copy copy = Objects.requireNonNull(standby("data").target());
    manager.volumes(OTHER).markComplete(copy.id());
    Polling.until(() -> node(OTHER).description().hasLocalVolume("data"));
    try (var _ = manager.run(manager.standbyTask())) {
      Polling.until(() -> node(OTHER).description().lacksLocalVolume("data"));
    }
    assertThat(standby("data").copies()).containsExactly(copy);
    assertThat(standby("data").latest()).isNotNull();
  }

  @Test
  void moveToAThirdNodeKeepsTheStandby() {
    manager.join("node-3");
    Standby before = standby("data");
    assertThat(run(0, "volume move data node-3").out()).contains("To delete the previous copy");
    assertThat(standby("data")).isEqualTo(before);
  }

  @Test
  void impossibleSwitchoverIsRejected() {
    assertThat(run(1, "volume switchover unknown").err()).contains("not found");
    manager.volumes(SELF).put("cache", LATEST);
    Polling.until(() -> node(SELF).description().hasLocalVolume("cache"));
    assertThat(run(1, "volume switchover cache").err()).contains("volume cache has no standby");
    run(0, "node update --availability drain node-2");
    assertThat(run(1, "volume switchover data").err()).contains("node node-2 is drained");
    assertThat(run(1, "node drain node-1").err())
        .contains("cannot switch over to its standby: node node-2 is drained", "--force");
    run(0, "node update --availability active node-2");
    run(0, "service update -d --constraint-add=node.hostname==node-1 shop_db");
    assertThat(run(1, "volume switchover data").err())
        .contains("service shop_db cannot run on node node-2");
    failNode(OTHER);
    assertThat(run(1, "volume switchover data").err()).contains("node node-2 is down");
    failNode(SELF);
    assertThat(run(1, "volume switchover data").err())
        .contains("wait for node node-2, which is down but has a standby copy");
    assertThat(manager.transfer().requests()).isEmpty();
  }

  @Test
  void drainSwitchesOverWhileTheTaskRunsAndWaitsForIt() {
    Set<String> seen = ConcurrentHashMap.newKeySet();
    manager.transfer().setAfterRead(request -> seen.add(request.pass() + " " + running().size()));
    CliResult result = run(0, "node drain node-1");
    assertThat(result.out())
        .containsSubsequence("volume data: switched over to node-2", "Node node-1 is drained.");
    assertThat(result.err()).isEmpty();
    assertThat(seen).containsExactlyInAnyOrder("LIVE 1", "FINAL 0");
    assertSwitchedOver();
  }

  @Test
  void changeOfTheAvailabilitySwitchesOver() {
    run(0, "node update --availability drain node-1");
    Polling.until(() -> running().equals(List.of(OTHER)));
    assertSwitchedOver();
  }

  @Test
  void drainReportsAFailedSwitchoverAndDoesNotRepeatIt() {
    failFinalPasses();
    assertThat(run(3, "node drain node-1").err())
        .contains(
            "a switchover has failed", "verification failed", "'skep volume switchover data'");
    manager.skipTime(Duration.ofMinutes(5));
    assertThat(volume("data").move()).isNull();
    assertThat(running()).isEmpty();

    manager.transfer().setAfterRead(_ -> {});
    run(0, "volume switchover data");
    assertSwitchedOver();
  }

  @Test
  void onlyGoodCopyIsNotGivenUpWithoutForce() {
    failNode(SELF);
    assertThat(run(1, "volume rm --node node-2 data").err())
        .contains("may be its only good copy", "'skep volume failover --force data'", "--force");
    assertThat(DataLossWarnings.ofNodeRemoval(state(), node(OTHER)))
        .hasSize(2)
        .allMatch(it -> it.message().contains("only good copy"));
    run(0, "volume rm --force --node node-2 data");
    assertThat(standby("data").copies()).isEmpty();
  }

  @Test
  void removalOfANodeIsNotBlockedByVolumesThatItsDrainSwitchesOver() {
    assertThat(DataLossWarnings.ofNodeRemovalAfterDrain(state(), node(SELF))).isEmpty();
    assertThat(DataLossWarnings.ofNodeRemoval(state(), node(SELF)))
        .allMatch(it -> it.message().contains("'skep volume switchover"))
        .hasSize(2);
  }

  @Test
  void deletingAVolumeDeletesItsStandbyCopy() {
    run(0, "volume rm --node node-2 wal");
    assertThat(standby("wal").copies()).isEmpty();
    run(0, "stack rm shop");
    Polling.until(() -> state().tasks().findAny().isEmpty());
    run(0, "volume rm data");
    assertThat(manager.volumes(OTHER).inspect("data")).isEmpty();
    assertThat(state().volumeByName("data")).isEmpty();
  }
}
