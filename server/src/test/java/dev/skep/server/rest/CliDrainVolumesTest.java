package dev.skep.server.rest;

import static dev.skep.server.rest.InMemoryManager.OTHER;
import static dev.skep.server.rest.InMemoryManager.SELF;
import static org.assertj.core.api.Assertions.assertThat;

import dev.skep.api.model.Node;
import dev.skep.api.model.Task;
import dev.skep.api.state.ClusterState;
import dev.skep.api.value.TaskState;
import dev.skep.server.leader.runtime.LeaderTaskRunner;
import dev.skep.server.leader.volume.FakeVolumeStore;
import dev.skep.server.leader.volume.VolumeException;
import dev.skep.server.leader.volume.VolumeTransfer.Pass;
import dev.skep.server.rest.CliFixture.CliResult;
import java.nio.file.Path;
import java.util.List;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CountDownLatch;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Tests {@code skep node drain}, from the CLI to in-memory volumes. Initially, node-1 runs {@code
 * db} with the volumes {@code data} and {@code wal}, and {@code mq} with {@code queue}.
 */
class CliDrainVolumesTest {
  private static final byte[] ROWS = FakeVolumeStore.archive("rows", _ -> {});
  private static final List<String> VOLUMES = List.of("data", "queue", "wal");
  private static final String DRAIN = "node drain --move-volumes node-1";

  @TempDir private Path directory;
  private CliFixture cli;
  private InMemoryManager manager;
  private LeaderTaskRunner mover;

  @BeforeEach
  void start() {
    cli = new CliFixture(directory);
    manager = cli.manager();
    mover = startMover();
    VOLUMES.forEach(name -> manager.volumes(SELF).put(name, ROWS));
    Polling.until(() -> VOLUMES.stream().allMatch(source().description()::hasLocalVolume));
    run(0, "service create -d --name=db --mount=src=data,dst=/a --mount=src=wal,dst=/b db:1");
    run(0, "service create -d --name=mq --mount=src=queue,dst=/a mq:1");
    awaitRunning("db@node-1", "mq@node-1");
  }

  @AfterEach
  void stop() {
    mover.close();
    cli.close();
  }

  private LeaderTaskRunner startMover() {
    return manager.run(manager.moves());
  }

  private ClusterState state() {
    return manager.store().state();
  }

  private Node source() {
    return state().node(SELF).orElseThrow();
  }

  private CliResult run(int code, String line) {
    CliResult result = cli.skep(line.split(" ", -1));
    assertThat(result.code()).as(result.out() + result.err()).isEqualTo(code);
    return result;
  }

  private List<String> running() {
    ClusterState state = state();
    return state
        .tasks()
        .filter(task -> task.state() == TaskState.RUNNING && task.shouldRun())
        .map(task -> state.spec(task.service()).orElseThrow().name() + "@" + hostOf(task))
        .sorted()
        .toList();
  }

  private static String hostOf(Task task) {
    return SELF.equals(task.node()) ? "node-1" : "node-2";
  }

  private void awaitRunning(String... tasks) {
    Polling.until(() -> running().equals(List.of(tasks)));
  }

  private void assertDrained() {
    assertThat(source().availability()).isEqualTo(Node.Availability.DRAIN);
    assertThat(running()).containsExactly("db@node-2", "mq@node-2");
    assertThat(VOLUMES)
        .allSatisfy(name -> assertThat(manager.volumes(OTHER).get(name)).isEqualTo(ROWS));
  }

  private void assertUnchanged() {
    assertThat(source().availability()).isEqualTo(Node.Availability.ACTIVE);
    assertThat(state().volumes()).allMatch(it -> it.move() == null && SELF.equals(it.node()));
    assertThat(manager.transfer().requests()).isEmpty();
  }

  @Test
  void eachServiceRunsUntilTheFinalPassOfItsOwnMove() {
    Set<String> seen = ConcurrentHashMap.newKeySet();
    manager
        .transfer()
        .setAfterRead(request -> seen.add(request.volume() + " " + request.pass() + running()));

    assertThat(run(0, DRAIN + " --bwlimit=1m").out())
        .containsPattern("data, wal +db +5KiB +node-2")
        .containsSubsequence(
            "Moving volumes data, wal from node-1 to node-2 (1 of 2)",
            "Moving volume queue from node-1 to node-2 (2 of 2)",
            "Node node-1 is drained.");

    assertThat(seen)
        .containsExactlyInAnyOrder(
            "data LIVE[db@node-1, mq@node-1]",
            "wal LIVE[db@node-1, mq@node-1]",
            "data FINAL[mq@node-1]",
            "wal FINAL[mq@node-1]",
            "queue LIVE[db@node-2, mq@node-1]",
            "queue FINAL[db@node-2]");
    assertThat(manager.transfer().requests().getFirst().bytesPerSecond()).isEqualTo(1 << 20);
    assertDrained();
    assertThat(run(0, DRAIN).out()).contains("has no pinned volumes", "is drained");
  }

  @Test
  void planIsCheckedCompletelyBeforeAnythingMoves() {
    assertThat(run(0, DRAIN + " --dry-run").out()).containsPattern("queue +mq +2.5KiB +node-2");
    assertThat(run(2, "node drain --replace node-1").err()).contains("require --move-volumes");

    manager.transfer().setAvailableBytes(ROWS.length * 5L / 2);
    assertThat(run(1, DRAIN + " --force").err()).contains("volume queue of mq", "has room for");
    manager.transfer().setAvailableBytes(Long.MAX_VALUE);

    manager.volumes(SELF).addStandaloneContainer("queue", true);
    assertThat(run(1, DRAIN).err()).contains("volume queue: ", "container tool is using");
    assertUnchanged();
  }

  @Test
  void forceNeverDeletesAnotherVolumeWithTheSameName() {
    byte[] other = FakeVolumeStore.archive("other", _ -> {});
    manager
        .transfer()
        .setAfterRead(_ -> {
          manager.volumes(OTHER).put("queue", other);
          Polling.until(
              () -> state().node(OTHER).orElseThrow().description().hasLocalVolume("queue"));
        });

    CliResult first = run(1, DRAIN + " --replace --force");

    assertThat(first.out()).doesNotContain("deletes its copy");
    assertThat(first.err())
        .contains(
            "node-2 has another volume named queue", "skep volume rm --force --node node-2 queue");
    assertThat(manager.volumes(OTHER).get("queue")).isEqualTo(other);
    manager.transfer().setAfterRead(_ -> {});
    run(0, "volume rm --force --node node-2 queue");
    Polling.until(() -> !state().node(OTHER).orElseThrow().description().hasLocalVolume("queue"));
    run(0, DRAIN);
    assertDrained();
  }

  @Test
  void serviceThatTheLastStepWouldStopRequiresForceFromTheStart() {
    run(0, "service create -d --name=tool --constraint=node.hostname==node-1 tool:1");
    awaitRunning("db@node-1", "mq@node-1", "tool@node-1");

    assertThat(run(1, DRAIN).err())
        .contains("running service tool would have no eligible node", "--force")
        .doesNotContain("service db");
    assertUnchanged();

    run(0, DRAIN + " --force");
    assertDrained();
  }

  @Test
  void failedMoveLeavesAllServicesRunningAndTheCommandContinues() {
    manager
        .transfer()
        .setAfterRead(request -> {
          if (request.volume().equals("wal") && request.pass() == Pass.FINAL) {
            throw new VolumeException("verification failed", false);
          }
        });

    assertThat(run(3, DRAIN).err())
        .contains("verification failed", "To continue, run 'skep " + DRAIN + "'");
    awaitRunning("db@node-1", "mq@node-1");

    manager.transfer().setAfterRead(_ -> {});
    run(0, DRAIN);
    assertDrained();
  }

  @Test
  void commandContinuesAMoveAfterItsOwnEndAndANewLeader() {
    manager.transfer().setAfterRead(_ -> new CountDownLatch(1).await());
    assertThat(run(3, DRAIN + " --timeout=0s").err()).contains("is not drained yet");
    Polling.until(() -> !manager.transfer().requests().isEmpty());
    assertThat(running()).containsExactly("db@node-1", "mq@node-1");
    assertThat(run(3, DRAIN + " --timeout=0s").out()).contains("data, wal from node-1");
    assertThat(state().volumeByName("queue").orElseThrow().move()).isNull();

    mover.close();
    manager.transfer().setAfterRead(_ -> {});
    mover = startMover();

    run(0, DRAIN);
    assertDrained();
  }

  @Test
  void repeatedCommandMovesNothingUntilThePreviousServiceHasStarted() {
    run(
        0,
        "service update -d --force --accept-risk --restart-delay=1h --constraint-add=node.hostname==node-2 --image="
            + InMemoryManager.BROKEN_IMAGE
            + " db");
    assertThat(run(3, DRAIN).err()).contains("service db failed to start");

    assertThat(run(3, DRAIN + " --timeout=0s").err()).contains("service db");
    assertThat(manager.transfer().requests()).noneMatch(it -> it.volume().equals("queue"));
    assertThat(state().volumeByName("queue").orElseThrow().move()).isNull();

    run(0, "service scale -d db=0");
    Polling.until(() -> state().tasks().filter(Task::shouldRun).count() == 1);
    run(0, DRAIN);
    assertThat(running()).containsExactly("mq@node-2");
  }

  @ParameterizedTest
  @ValueSource(strings = {"node drain node-2", "node update --availability drain --wait node-2"})
  void drainFailsIfAReplacementCannotRun(String drain) {
    run(0, "service create -d --name=web --replicas=2 --replicas-max-per-node=1 web:1");
    awaitRunning("db@node-1", "mq@node-1", "web@node-1", "web@node-2");

    CliResult result = run(3, drain + " --timeout=1s");

    assertThat(result.out()).doesNotContain("Node node-2 is drained");
    assertThat(result.err()).contains("replacements have not started", "--force");
  }

  @Test
  void plainDrainAdvisesTheMovesWhichAlsoWorkAfterIt() {
    assertThat(run(1, "node drain node-1").err()).contains("run 'skep " + DRAIN + "'");
    assertUnchanged();
    assertThat(run(0, "node drain --force node-1").err()).contains("task db.1 stops");
    run(0, "service rm mq");
    Polling.until(() -> state().activeServices().count() == 1);

    assertThat(run(0, DRAIN).out()).contains("Volume queue stays on node-1");

    assertThat(running()).containsExactly("db@node-2");
  }

  @Test
  void servicesThatMustRunTogetherMoveOnlyIfAllOfThemCan() throws Exception {
    manager.volumes(SELF).put("s_one", ROWS);
    manager.volumes(SELF).put("s_two", ROWS);
    Polling.until(() -> source().description().hasLocalVolume("s_two"));
    cli.write(
        "s.yml",
        """
        services:
          db: {image: db:1, volumes: ["one:/data"]}
          app: {image: app:1, volumes: ["two:/data"], x-skep: {placement: {with: [db]}}}
          web: {image: web:1, x-skep: {placement: {with: [app], require: ["!node.labels.spot"]}}}
        volumes: {one: {}, two: {}}
        """);
    run(0, "node update --label-add spot=yes node-2");
    run(0, "stack deploy -c s.yml s");
    awaitRunning("db@node-1", "mq@node-1", "s_app@node-1", "s_db@node-1", "s_web@node-1");
    assertThat(run(1, "volume move s_one node-2").err())
        .contains("service s_web cannot run on node node-2");

    run(0, "node update --label-rm spot node-2");
    run(0, DRAIN);
    awaitRunning("db@node-2", "mq@node-2", "s_app@node-2", "s_db@node-2", "s_web@node-2");
  }
}
