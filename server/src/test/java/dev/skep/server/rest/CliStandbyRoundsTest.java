package dev.skep.server.rest;

import static dev.skep.server.rest.InMemoryManager.OTHER;
import static dev.skep.server.rest.InMemoryManager.SELF;
import static org.assertj.core.api.Assertions.assertThat;

import dev.skep.api.model.DivergedCopy;
import dev.skep.api.model.Event;
import dev.skep.api.model.ServiceSpec;
import dev.skep.api.model.Standby;
import dev.skep.api.model.StandbySpec;
import dev.skep.api.state.ClusterState;
import dev.skep.api.volume.Standbys;
import dev.skep.server.leader.runtime.LeaderTaskRunner;
import dev.skep.server.leader.volume.FakeStandbyCopies;
import dev.skep.server.leader.volume.FakeVolumeStore;
import dev.skep.server.leader.volume.RetainedRoundTask;
import dev.skep.server.leader.volume.RoundCommitTask;
import dev.skep.server.rest.CliFixture.CliResult;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.CountDownLatch;
import java.util.function.Supplier;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Runs the leader's rounds against in-memory volumes. The service starts on node-1. */
class CliStandbyRoundsTest {
  private static final byte[] OLD = FakeVolumeStore.archive("old rows", _ -> {});
  private static final byte[] NEW = FakeVolumeStore.archive("new rows", _ -> {});
  private static final String STACK =
      """
      name: shop
      services:
        db:
          image: db:1
          volumes: ["data:/data"]
          x-skep: %s
      volumes:
        data: {name: data}
      """;

  @TempDir private Path directory;
  private CliFixture cli;
  private InMemoryManager manager;
  private LeaderTaskRunner runner;

  @BeforeEach
  void start() throws IOException {
    cli = new CliFixture(directory);
    manager = cli.manager();
    runner = startRunner();
    manager.volumes(SELF).put("data", OLD);
    Polling.until(() -> state().node(SELF).orElseThrow().description().hasLocalVolume("data"));
    apply(0, "{standby: {every: 1h}}");
    Polling.until(() -> standby().latest() != null);
  }

  @AfterEach
  void stop() {
    runner.close();
    cli.close();
  }

  private LeaderTaskRunner startRunner() {
    return manager.run(
        manager.standbyTask(),
        new RetainedRoundTask(manager::volumes, manager.standbyCopies()),
        new RoundCommitTask(manager.standbyCopies()));
  }

  private CliResult apply(int code, String extension) throws IOException {
    Files.writeString(directory.resolve("stack.yml"), STACK.formatted(extension));
    CliResult result = cli.skep("apply", "-f", "stack.yml");
    assertThat(result.code()).as(result.out() + result.err()).isEqualTo(code);
    return result;
  }

  private ClusterState state() {
    return manager.store().state();
  }

  private Standby standby() {
    return standby("data");
  }

  private Standby.Round latest() {
    return Objects.requireNonNull(standby().latest());
  }

  /** Shortens the interval below the age of the latest round, which also wakes up the task. */
  private void startRound() throws IOException {
    manager.skipTime(Duration.ofMinutes(10));
    apply(0, "{standby: {every: 9m}}");
  }

  @Test
  void changesReachTheCopyInTheNextRoundAfterARestart() throws IOException {
    Standby.Round first = latest();
    assertThat(first.copy().node()).isEqualTo(OTHER);
    assertThat(manager.volumes(OTHER).get("data")).isEqualTo(OLD);

    runner.close();
    runner = startRunner();
    manager.volumes(SELF).put("data", NEW);
    startRound();

    Polling.until(() -> !latest().capture().equals(first.capture()));
    assertThat(manager.volumes(OTHER).get("data")).isEqualTo(NEW);
    assertThat(latest().copy()).isEqualTo(first.copy());
    assertThat(state().tasks()).as("a change of the key restarts no task").hasSize(1);
  }

  @Test
  void removingTheKeyInterruptsATransferThatHangs() throws Exception {
    CountDownLatch started = new CountDownLatch(1);
    CountDownLatch interrupted = new CountDownLatch(1);
    manager
        .standbyCopies()
        .setBefore(call -> {
          if (call.operation() == FakeStandbyCopies.Operation.SEND) {
            started.countDown();
            try {
              new CountDownLatch(1).await();
            } finally {
              interrupted.countDown();
            }
          }
        });
    manager.volumes(SELF).put("data", NEW);
    startRound();
    Polling.until(() -> started.getCount() == 0);

    apply(0, "{}");

    Polling.until(() -> interrupted.getCount() == 0);
  }

  @Test
  void nodeLearnsWhichRoundIsCommitted() {
    Polling.until(
        () -> manager.standbyCopies().committed("data").equals(Optional.of(latest().capture())));
  }

  @Test
  void stackWithEndlessCopiesLeavesSlotsToOthersAndNamesTheWait() throws IOException {
    CountDownLatch end = new CountDownLatch(1);
    manager
        .standbyCopies()
        .setBefore(call -> {
          if (call.operation() == FakeStandbyCopies.Operation.SEND
              && call.volume().startsWith("big")) {
            end.await();
          }
        });
    List<String> big = List.of("big1", "big2", "big3");
    deploy("hog", big);
    Polling.until(() -> big.stream().filter(name -> standby(name).problem() != null).count() == 2);

    deploy("wiki", List.of("pages"));
    Polling.until(() -> standby("pages").latest() != null);
    String waiting =
        big.stream().filter(name -> standby(name).problem() != null).findFirst().orElseThrow();
    assertThat(cli.runOk("volume", "inspect", "--pretty", waiting))
        .contains(
            "Progressing", "waits for other rounds on node node-1, which belong to stack hog");

    end.countDown();
    Polling.until(() -> big.stream().allMatch(name -> standby(name).latest() != null));
    assertThat(state().events().map(Event::reason)).doesNotContain("StandbyRoundFailed");
  }

  private Standby standby(String volume) {
    return state().volumeByName(volume).map(Standbys::of).orElse(Standby.NONE);
  }

  /** Deploys a stack that has a service with a standby for each volume. */
  private void deploy(String stack, List<String> volumes) throws IOException {
    StringBuilder services = new StringBuilder("name: " + stack + "\nservices:\n");
    StringBuilder declared = new StringBuilder("volumes:\n");
    for (String name : volumes) {
      manager.volumes(SELF).put(name, OLD);
      Polling.until(() -> state().node(SELF).orElseThrow().description().hasLocalVolume(name));
      services.append(
          "  %1$s: {image: 'db:1', volumes: ['%1$s:/data'], x-skep: {standby: {every: 1h}}}\n"
              .formatted(name));
      declared.append("  %1$s: {name: %1$s}\n".formatted(name));
    }
    cli.write(stack + ".yml", services.append(declared).toString());
    cli.runOk("apply", "-f", stack + ".yml");
  }

  @Test
  void invalidSettingsChangeNothing() throws IOException {
    assertThat(apply(1, "{standby: {failover: automatic}}").err())
        .contains("stack.yml:6", "'failover: automatic' requires 'singleton: true'");
    assertThat(cli.skep("service", "scale", "-d", "shop_db=2").err())
        .contains("will write to the same files in volume data");
    assertThat(state().activeSpecs().map(ServiceSpec::standby))
        .containsExactly(StandbySpec.every(Duration.ofHours(1)));
  }

  @Test
  void settingsAppearInConfigDiffAndExportAndAreRolledBack() throws IOException {
    Standby.Copy copy = latest().copy();
    cli.write("stack.yml", STACK.formatted("{standby: {every: 2h, max_pause: 500ms}}"));
    assertThat(cli.runOk("config", "-f", "stack.yml")).contains("every: 2h", "max_pause: 500ms");
    assertThat(cli.skep("diff", "-f", "stack.yml").out())
        .containsPattern("x-skep.standby.every.*1h.*2h")
        .containsPattern("x-skep.standby.max_age.*5h.*10h")
        .containsPattern("x-skep.standby.max_pause.*2s.*500ms");

    cli.runOk("apply", "-f", "stack.yml");
    cli.write("export.yml", cli.runOk("get", "stack", "shop", "-o", "yaml"));
    cli.runOk("diff", "-f", "export.yml");

    cli.runOk("rollback", "stack", "--to=1", "shop");
    assertThat(state().activeSpecs().map(ServiceSpec::standby))
        .containsExactly(StandbySpec.every(Duration.ofHours(1)));
    assertThat(latest().copy()).isEqualTo(copy);

    cli.write("stack.yml", STACK.formatted("{singleton: true, standby: {failover: automatic}}"));
    assertThat(cli.skep("diff", "-f", "stack.yml").out())
        .containsPattern("x-skep.standby.failover.*manual.*automatic");
  }

  @Test
  void nodeNeedsRoomForTwoStates() throws IOException {
    manager.volumes(SELF).put("wiki", OLD);
    Polling.until(() -> state().node(SELF).orElseThrow().description().hasLocalVolume("wiki"));
    manager.transfer().setAvailableBytes(2L * OLD.length - 1);
    Supplier<Standby> wiki =
        () -> state().volumeByName("wiki").map(Standbys::of).orElse(Standby.NONE);

    cli.write(
        "wiki.yml",
        STACK.formatted("{standby: {}}").replace("shop", "wiki").replace("data", "wiki"));
    cli.runOk("apply", "-f", "wiki.yml");

    Polling.until(() -> !wiki.get().equals(Standby.NONE));
    assertThat(wiki.get().target()).isNull();
    assertThat(String.valueOf(wiki.get().problem())).contains("node node-2 has room for");
  }

  @Test
  void applyNamesTheLimitsOfAStandby() throws IOException {
    CliResult result = apply(0, "{singleton: true, standby: {failover: automatic}}");

    assertThat(result.out() + result.err()).contains("stops when the managers lose their quorum");
    assertThat(
            cli.skep("service", "update", "-d", "--constraint-add=node.hostname==node-1", "shop_db")
                .err())
        .contains("has no standby copy until a second node is available");
    assertThat(
            cli.skep(
                    "service",
                    "create",
                    "-d",
                    "--name=scan",
                    "--mode=global",
                    "--mount=src=data,dst=/a,ro",
                    "scan:1")
                .err())
        .contains(
            "volume data of service shop_db cannot have a standby, because service scan also mounts it");
  }

  @Test
  void onlyCopySurvivesTheRemovalOfTheStackAndARelease() {
    Standby.Round round = latest();
    manager.volumes(SELF).remove("data");
    Polling.until(() -> state().volumeByName("data").orElseThrow().missing());
    cli.runOk("stack", "rm", "shop");
    Polling.until(() -> state().tasks().findAny().isEmpty());

    assertThat(latest()).isEqualTo(round);
    assertThat(cli.skep("volume", "rm", "--node=node-2", "data").err())
        .contains("may be the only copy of volume data", "--force");
    assertThat(cli.skep("volume", "release", "data").code()).isEqualTo(1);
    cli.runOk("volume", "release", "--force", "data");

    Polling.until(() -> state().volumeByName("data").isEmpty());
    assertThat(manager.volumes(OTHER).get(DivergedCopy.nameAt("data", round.capturedAt())))
        .isEqualTo(OLD);
    assertThat(manager.volumes(OTHER).inspect("data")).isEmpty();
  }

  @Test
  void removalOfAVolumeIncludesTheStandbyCopy() {
    runner.close();
    cli.runOk("service", "scale", "shop_db=0");
    Polling.until(() -> state().tasks().allMatch(task -> task.state().isTerminal()));

    cli.runOk("volume", "rm", "--force", "data");

    assertThat(manager.volumes(OTHER).inspect("data")).isEmpty();
    assertThat(standby().rounds()).isEmpty();
  }
}
