package dev.skep.server.rest;

import static dev.skep.server.rest.InMemoryManager.OTHER;
import static dev.skep.server.rest.InMemoryManager.SELF;
import static org.assertj.core.api.Assertions.assertThat;

import dev.skep.admission.volume.MoveAdmission;
import dev.skep.agent.runtime.RuntimeFailure;
import dev.skep.api.Id;
import dev.skep.api.model.Node;
import dev.skep.api.model.Task;
import dev.skep.api.model.Volume;
import dev.skep.api.model.VolumeInventory;
import dev.skep.api.model.VolumeStamp;
import dev.skep.api.state.ClusterState;
import dev.skep.api.value.TaskState;
import dev.skep.controllers.network.ClusterNetworks;
import dev.skep.server.leader.runtime.LeaderTaskRunner;
import dev.skep.server.leader.volume.FakeVolumeStore;
import dev.skep.server.leader.volume.VolumeCleanupTask;
import dev.skep.server.leader.volume.VolumeException;
import dev.skep.server.leader.volume.VolumeTransfer.Pass;
import dev.skep.server.leader.volume.VolumeTransfer.Request;
import dev.skep.server.rest.CliFixture.CliResult;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.CountDownLatch;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Tests the volume commands, from the CLI to in-memory volumes. The service {@code db} initially
 * runs with its volume {@code data} on node-1.
 */
class CliVolumesTest {
  private static final byte[] ROWS = FakeVolumeStore.archive("rows", _ -> {});

  @TempDir private Path directory;
  private CliFixture cli;
  private InMemoryManager manager;
  private LeaderTaskRunner mover;

  @BeforeEach
  void start() {
    cli = new CliFixture(directory);
    manager = cli.manager();
    mover = startMover();
    manager.volumes(SELF).put("data", ROWS);
    Polling.until(() -> node(SELF).description().hasLocalVolume("data"));
    cli.runOk("service", "create", "-d", "--name=db", "--mount=src=data,dst=/data", "db:1");
    awaitRunningOn(SELF);
  }

  private LeaderTaskRunner startMover() {
    return manager.run(manager.moves(), new VolumeCleanupTask(manager::volumes));
  }

  @AfterEach
  void stop() {
    mover.close();
    cli.close();
  }

  private ClusterState state() {
    return manager.store().state();
  }

  private Node node(Id id) {
    return state().node(id).orElseThrow();
  }

  private List<Task> running() {
    return state()
        .tasks()
        .filter(task -> task.state() == TaskState.RUNNING && task.shouldRun())
        .toList();
  }

  private void awaitRunningOn(Id node) {
    Polling.until(() -> running().stream().map(Task::node).toList().equals(List.of(node)));
  }

  /** Runs a command that is rejected, and returns its error message. */
  private String error(String... arguments) {
    return exitsWith(1, arguments);
  }

  /** Runs a command whose operation starts and then fails, and returns its error message. */
  private String failure(String... arguments) {
    return exitsWith(3, arguments);
  }

  private String exitsWith(int code, String... arguments) {
    CliResult result = cli.skep(arguments);
    assertThat(result.code()).as(result.out() + result.err()).isEqualTo(code);
    return result.err();
  }

  /** Returns the rows of the volume list. No volume has a backup, so that column is omitted. */
  private List<String> rows() {
    return cli.runOk("volume", "ls")
        .lines()
        .map(row -> row.replaceAll(" +", " ").strip().replaceFirst(" (LAST BACKUP|never|-)$", ""))
        .toList();
  }

  /** Starts a move to node-2 that blocks in its first pass of the given kind. */
  private void startBlockedMove(Pass pass, String... options) {
    manager
        .transfer()
        .setAfterRead(request -> {
          if (request.pass() == pass) {
            new CountDownLatch(1).await();
          }
        });
    cli.runOk(
        Stream.concat(Stream.of("volume", "move", "--detach", "data", "node-2"), Stream.of(options))
            .toArray(String[]::new));
    Polling.until(() -> requests().stream().anyMatch(request -> request.pass() == pass));
    manager.transfer().setAfterRead(_ -> {});
  }

  private List<Request> requests() {
    return manager.transfer().requests();
  }

  private void failPass(Pass pass) {
    manager
        .transfer()
        .setAfterRead(request -> {
          if (request.pass() == pass) {
            throw new VolumeException("verification failed", false);
          }
        });
  }

  /** Stamps the original as its agent would, which the deletion of a copy requires. */
  private void awaitResumedWithoutLeftovers() {
    awaitRunningOn(SELF);
    reportStamp(SELF, state().volumeByName("data").orElseThrow().stamp());
    Polling.until(() -> manager.volumes(OTHER).measure().isEmpty());
    assertThat(manager.volumes(SELF).get("data")).isEqualTo(ROWS);
  }

  private void writeExternalVolumes() throws IOException {
    cli.write(
        "stack.yml",
        """
        volumes: {data: {external: true}, dtaa: {external: true}, fresh: }
        services: {web: {image: "web:1", volumes: ["data:/a", "dtaa:/b", "fresh:/c"]}}
        """);
  }

  @Test
  void externalVolumeThatNoNodeHasRequiresForceOnce() throws IOException {
    writeExternalVolumes();

    assertThat(exitsWith(1, "apply", "-f", "stack.yml", "-s", "shop"))
        .containsOnlyOnce("no node reports the external volume")
        .contains("volume dtaa, so tasks would start with an empty one", "--force");
    assertThat(state().serviceByName("shop_web")).isEmpty();

    exitsWith(0, "apply", "-f", "stack.yml", "-s", "shop", "--force");
    exitsWith(0, "apply", "-f", "stack.yml", "-s", "shop");
  }

  @Test
  void externalVolumeIsAcceptedOnceItsNodeHasReportedIt() throws IOException {
    writeExternalVolumes();
    manager.volumes(SELF).put("dtaa", ROWS);
    Polling.until(() -> node(SELF).description().hasLocalVolume("dtaa"));

    assertThat(exitsWith(0, "apply", "-f", "stack.yml", "-s", "shop")).doesNotContain("external");
  }

  @Test
  void stackDeployOnlyWarnsAboutAMissingExternalVolume() throws IOException {
    writeExternalVolumes();

    assertThat(exitsWith(0, "stack", "deploy", "-c", "stack.yml", "shop"))
        .contains("no node reports the external volume dtaa");
  }

  @Test
  void moveWarnsAboutARunningJob() throws IOException {
    cli.write(
        "stack.yml",
        """
        name: shop
        volumes: {data: {external: true}}
        services:
          migrate:
            image: "migrate:1"
            volumes: ["data:/data"]
            deploy: {restart_policy: {condition: on-failure}}
          web: {image: "web:1", depends_on: {migrate: {condition: service_completed_successfully}}}
        """);
    cli.runOk("apply", "-f", "stack.yml");
    Polling.until(() -> state().tasks().filter(it -> it.state() == TaskState.RUNNING).count() == 2);

    assertThat(exitsWith(0, "volume", "move", "--detach", "data", "node-2"))
        .contains("warning: job shop_migrate is using volume data");
  }

  @Test
  void movesAVolumeWithItsTaskAndKeepsThePreviousCopy() {
    assertThat(cli.runOk("volume", "move", "data", "node-2"))
        .containsSubsequence("Moved volume data to node-2", "skep volume rm --node node-1 data");

    assertThat(running()).extracting(Task::node).containsExactly(OTHER);
    assertThat(manager.volumes(OTHER).get("data")).isEqualTo(ROWS);
    assertThat(rows())
        .containsExactly(
            "NAME NODE STATUS SIZE USED BY",
            "data node-2 bound 2.5KiB db",
            "data node-1 unbound 2.5KiB");
    assertThat(cli.runOk("volume", "ls", "-q")).isEqualTo("data\n");
    assertThat(cli.runOk("volume", "ls", "-q", "--filter=service=other")).isEmpty();
    assertThat(cli.runOk("volume", "inspect", "--format={{.node}}", "data")).isEqualTo("node-2\n");
  }

  @Test
  void standaloneContainerOnEitherNodeRejectsAMoveBeforeTheServiceStops() {
    Id task = running().getFirst().id();
    manager.volumes(SELF).addStandaloneContainer("data", true);
    assertThat(error("volume", "move", "data", "node-2"))
        .contains("node node-1: container tool is using the volume; stop it first");

    manager.volumes(SELF).addStandaloneContainer("data", false);
    manager.volumes(OTHER).put("data", ROWS);
    manager.volumes(OTHER).addStandaloneContainer("data", false);
    assertThat(error("volume", "move", "--replace", "--force", "data", "node-2"))
        .contains("node node-2: volume data is in use by container tool; remove the container");

    assertThat(running()).extracting(Task::id).containsExactly(task);
  }

  @Test
  void movingBackReplacesThePreviousCopyOnRequest() {
    cli.runOk("volume", "move", "data", "node-2");
    byte[] newer = FakeVolumeStore.archive("more rows", _ -> {});
    manager.volumes(OTHER).put("data", newer);

    assertThat(error("volume", "move", "data", "node-1")).contains("--replace");
    assertThat(error("volume", "move", "--replace", "data", "node-1")).contains("--force");
    reportStamp(SELF, new VolumeStamp(binding().id(), binding().generation(), "node-2", false));
    cli.runOk("volume", "move", "--replace", "data", "node-1");

    assertThat(manager.volumes(SELF).get("data")).isEqualTo(newer);
  }

  @Test
  void serviceResumesIfTheTargetIsFull() {
    manager
        .volumes(OTHER)
        .setDisk(_ -> {
          throw new RuntimeFailure.Rejected("no space left on device");
        });

    assertThat(failure("volume", "move", "data", "node-2"))
        .contains("no space left on device", "did not change volume data on node node-1");

    awaitResumedWithoutLeftovers();
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void copyThatIsPrunedDuringTheTransferHasItsOwnReason(boolean recreatedEmpty) {
    FakeVolumeStore target = manager.volumes(OTHER);
    target.setDisk(_ -> {
      target.remove("data");
      if (recreatedEmpty) {
        return FakeVolumeStore.archive("", _ -> {});
      }
      throw new RuntimeFailure.Rejected("No such container");
    });

    assertThat(failure("volume", "move", "data", "node-2")).contains("the new data was deleted");

    assertThat(cli.runOk("volume", "ls", "-o", "json")).contains("VolumeCopyDeleted");
    awaitRunningOn(SELF);
  }

  @ParameterizedTest
  @EnumSource(Pass.class)
  void serviceRunsOnTheOriginalAfterAFailedPass(Pass pass) {
    failPass(pass);

    assertThat(failure("volume", "move", "data", "node-2")).contains("verification failed");

    awaitResumedWithoutLeftovers();
  }

  @Test
  void targetWithoutEnoughSpaceKeepsItsVolumeAndNoTaskStops() {
    Id task = running().getFirst().id();
    manager.volumes(OTHER).put("data", ROWS);
    manager.transfer().setAvailableBytes(1024);

    assertThat(failure("volume", "move", "--replace", "--force", "data", "node-2"))
        .contains("the copy needs 2.5");

    assertThat(manager.volumes(OTHER).get("data")).isEqualTo(ROWS);
    assertThat(running()).extracting(Task::id).containsExactly(task);
  }

  @Test
  void serviceKeepsRunningAndCanBeUpdatedWhileAMoveIsCopying() {
    Id task = running().getFirst().id();
    startBlockedMove(Pass.LIVE);
    assertThat(running()).extracting(Task::id).containsExactly(task);
    assertThat(rows())
        .contains("data node-1 moving to node-2 (copying) 2.5KiB db", "data node-2 incomplete 0B");
    assertThat(cli.runOk("service", "ls"))
        .contains("1/1")
        .doesNotContain("Degraded", "WaitingForVolume");
    assertThat(cli.skep("volume", "move", "--timeout=0", "data", "node-2").out())
        .contains("pass 1: 1.25KiB of 2.5KiB");

    cli.runOk("service", "update", "-d", "--image=db:2", "db");
    Polling.until(() -> running().stream().anyMatch(next -> !next.id().equals(task)));
    cli.runOk("volume", "move", "--cancel", "data");

    awaitResumedWithoutLeftovers();
  }

  @Test
  void writesDuringTheCopyArriveAndOnlyLivePassesAreLimited() {
    byte[] newer = FakeVolumeStore.archive("more rows", _ -> {});
    manager.transfer().setAfterRead(_ -> manager.volumes(SELF).put("data", newer));

    assertThat(cli.runOk("volume", "move", "--bwlimit=2m", "data", "node-2"))
        .contains("The pause lasted");

    assertThat(manager.volumes(OTHER).get("data")).isEqualTo(newer);
    assertThat(requests().getFirst().bytesPerSecond()).isEqualTo(2L << 20);
    assertThat(requests().getLast().bytesPerSecond()).isZero();
  }

  @Test
  void newBandwidthLimitAppliesToTheSameCopy() {
    startBlockedMove(Pass.LIVE, "--bwlimit=1k");
    assertThat(error("volume", "move", "--bwlimit=10", "data", "node-2")).contains("at least 1024");

    cli.runOk("volume", "move", "--bwlimit=1g", "data", "node-2");

    assertThat(requests().get(1).bytesPerSecond()).isEqualTo(1L << 30);
    assertThat(requests()).extracting(Request::copy).containsOnly(requests().getFirst().copy());
  }

  @Test
  void targetJoinsTheNetworksOfTheTasksBeforeTheyStop() {
    cli.runOk("network", "create", "backend");
    cli.runOk("service", "update", "-d", "--network-add=backend", "db");
    Polling.until(() -> running().stream().anyMatch(Task::holdsAddresses));

    startBlockedMove(Pass.LIVE);
    Polling.until(() ->
        ClusterNetworks.of(state()).forNode(OTHER).overlays().stream()
            .anyMatch(it -> it.name().equals("backend")));

    cli.runOk("volume", "move", "--cancel", "data");
    assertThat(state().networkUsage("backend").hasTasksOn(OTHER)).isFalse();
  }

  @Test
  void volumesOfAServiceMoveTogetherWithOneStop() {
    manager.volumes(SELF).put("wal", ROWS);
    Polling.until(() -> node(SELF).description().hasLocalVolume("wal"));
    cli.runOk("service", "update", "-d", "--mount-add=src=wal,dst=/wal", "db");
    Polling.until(() -> state().volumeByName("wal").isPresent());
    awaitRunningOn(SELF);
    long tasks = state().tasks().count();

    assertThat(cli.runOk("volume", "move", "wal", "node-2"))
        .contains("Moved volumes data, wal to node-2", "--node node-1 data wal");

    assertThat(running()).extracting(Task::node).containsExactly(OTHER);
    assertThat(state().tasks().count()).isEqualTo(tasks + 1);
    assertThat(error("volume", "move", "--replace", "wal", "node-1"))
        .contains("volume data on node node-1 is not known to be an earlier copy", "--force");
  }

  @Test
  void serviceIsStoppedDuringTheFinalPassAndResumesIfTheMoveIsCanceled() {
    startBlockedMove(Pass.FINAL);
    assertThat(running()).isEmpty();
    assertThat(rows()).contains("data node-1 moving to node-2 (finishing) 2.5KiB db");

    cli.runOk("volume", "move", "--cancel", "data");

    awaitResumedWithoutLeftovers();
  }

  @Test
  void serviceResumesIfTheTargetGoesDown() {
    startBlockedMove(Pass.FINAL);

    manager.failNodeUntilDown(OTHER);

    awaitRunningOn(SELF);
    assertThat(cli.runOk("volume", "inspect", "--pretty", "data")).contains("node node-2 is down");
    assertThat(cli.runOk("volume", "ls", "-o", "json")).contains("VolumeMoveFailed", "NodeDown");
  }

  @Test
  void serviceResumesIfTheTargetIsDrained() {
    startBlockedMove(Pass.FINAL);

    cli.runOk("node", "update", "--availability=drain", "node-2");

    awaitResumedWithoutLeftovers();
  }

  @Test
  void failedMoveReportsThatItDeletedTheEarlierCopy() {
    manager.volumes(OTHER).put("data", ROWS);
    failPass(Pass.LIVE);

    assertThat(failure("volume", "move", "--replace", "--force", "data", "node-2"))
        .contains("earlier copy was already deleted");
  }

  @ParameterizedTest
  @EnumSource(Pass.class)
  void nextLeaderContinuesWithTheIncompleteCopy(Pass pass) {
    startBlockedMove(pass);

    mover.close();
    mover = startMover();

    cli.runOk("volume", "move", "data", "node-2");
    awaitRunningOn(OTHER);
    assertThat(manager.volumes(OTHER).get("data")).isEqualTo(ROWS);
    assertThat(requests()).extracting(Request::copy).containsOnly(requests().getFirst().copy());
  }

  @Test
  void nextLeaderDoesNotBindACopyWhoseMarkerAUserHasDeleted() {
    startBlockedMove(Pass.FINAL);
    mover.close();
    FakeVolumeStore target = manager.volumes(OTHER);
    target.put("data", FakeVolumeStore.archive("cows", _ -> {}));
    target.markComplete(target.inspect("data").orElseThrow().copy());

    mover = startMover();

    awaitRunningOn(SELF);
  }

  private Volume binding() {
    return state().volumeByName("data").orElseThrow();
  }

  private void reportStamp(Id node, VolumeStamp stamp) {
    manager.volumes(node).setStamps(_ -> Optional.of(stamp));
    manager.reportVolumes(
        node, VolumeInventory.of(List.of("data"), List.of()).withStamps(Map.of("data", stamp)));
    Polling.until(() -> stamp.equals(node(node).description().volumeStamp("data")));
  }

  @Test
  void moveDoesNotReadAVolumeWhoseRecreationIsNotReportedYet() {
    reportStamp(SELF, binding().stamp());
    manager.volumes(SELF).setStamps(_ -> Optional.empty());
    manager.volumes(OTHER).put("data", ROWS);

    assertThat(failure("volume", "move", "--replace", "--force", "data", "node-2"))
        .contains("node node-1: volume data was re-created");

    assertThat(manager.volumes(OTHER).get("data")).isEqualTo(ROWS);
  }

  @Test
  void outdatedBindingIsRepairedByTheCommandInTheWaitReason() {
    VolumeStamp old = binding().stamp();
    reportStamp(SELF, old);
    byte[] newer = FakeVolumeStore.archive("more rows", _ -> {});
    manager.volumes(OTHER).put("data", newer);

    reportStamp(OTHER, new VolumeStamp(old.volume(), old.generation() + 1, "node-2", true));

    Polling.until(() ->
        cli.runOk("service", "ps", "--no-trunc", "db")
            .contains("run 'skep volume move data node-2'"));
    assertThat(running()).isEmpty();
    assertThat(rows()).contains("data node-1 outdated 2.5KiB db", "data node-2 newer 2.5KiB");
    assertThat(error("volume", "move", "data", "node-1"))
        .contains("'skep volume move data node-2'");

    assertThat(error("volume", "release", "data"))
        .contains("node node-2 has a newer copy", "--force");
    assertThat(error("volume", "rm", "--node=node-2", "data")).contains("--force");

    cli.runOk("volume", "move", "--replace", "data", "node-2");

    awaitRunningOn(OTHER);
    assertThat(manager.volumes(OTHER).get("data")).isEqualTo(newer);
  }

  @Test
  void nextLeaderBindsACopyThatIsAlreadyVerified() {
    startBlockedMove(Pass.FINAL);
    mover.close();
    Id attempt = Objects.requireNonNull(binding().move()).attempt();
    Map<String, String> copies = Map.of("data", requests().getLast().copy());
    manager
        .cluster()
        .submit(
            "test",
            (state, request) -> MoveAdmission.recordVerified(state, request, attempt, copies))
        .toCompletableFuture()
        .join();
    failPass(Pass.FINAL);

    mover = startMover();

    awaitRunningOn(OTHER);
    assertThat(manager.volumes(OTHER).get("data")).isEqualTo(ROWS);
  }

  @Test
  void moveToANodeThatAConstraintExcludesStopsNoTask() {
    cli.runOk("service", "update", "-d", "--constraint-add=node.hostname==node-1", "db");

    assertThat(error("volume", "move", "data", "node-2"))
        .contains("node node-2, which does not match node.hostname");
    assertThat(state().volumeByName("data").orElseThrow().move()).isNull();

    cli.runOk("service", "scale", "-d", "db=0");
    Polling.until(() -> state().tasks().noneMatch(Task::shouldRun));

    assertThat(error("volume", "move", "data", "node-2"))
        .contains("could not start again on node node-2", "node.hostname");
  }

  @Test
  void moveToANodeThatAnIdleJobExcludesIsRefused() throws IOException {
    cli.write(
        "jobs.yml",
        """
        name: tools
        jobs:
          vacuum:
            image: vacuum
            volumes: ["data:/data"]
            triggers: {manual: true}
            x-skep: {placement: {constraints: [node.hostname==node-1]}}
        volumes: {data: {external: true}}
        """);
    cli.runOk("apply", "-f", "jobs.yml");

    assertThat(error("volume", "move", "data", "node-2"))
        .contains("service tools_vacuum uses volume data, but could not start again");
  }

  @Test
  void moveToANodeWithoutCapacityStopsNoTask() {
    String memory = "--reserve-memory=" + node(OTHER).description().memoryBytes();
    cli.runOk(
        "service",
        "create",
        "-d",
        "--name=big",
        "--constraint=node.hostname==node-2",
        memory,
        "big:1");
    cli.runOk("service", "update", "-d", "--reserve-memory=64m", "db");
    Polling.until(() -> running().size() == 2);

    assertThat(error("volume", "move", "data", "node-2"))
        .contains("cannot run on node node-2", "memory");
    assertThat(state().volumeByName("data").orElseThrow().move()).isNull();
  }

  @Test
  void moveFailsIfTheServiceFailsOnTheTarget() {
    cli.runOk(
        "service",
        "update",
        "-d",
        "--accept-risk",
        "--restart-delay=10ms",
        "--constraint-add=node.hostname==node-2",
        "--image=" + InMemoryManager.BROKEN_IMAGE,
        "db");

    CliResult result = cli.skep("volume", "move", "data", "node-2");

    assertThat(result.code()).isEqualTo(3);
    assertThat(result.err())
        .contains("service db failed to start: task: non-zero exit", "move --replace data node-1");
    assertThat(result.out())
        .contains("previous copy remains on node-1")
        .doesNotContain("volume rm");
  }

  @Test
  void nextLeaderDeletesTheCopyOfAMoveThatHasEnded() {
    startBlockedMove(Pass.LIVE);
    mover.close();
    cli.runOk("volume", "move", "--cancel", "data");
    assertThat(manager.volumes(OTHER).measure()).hasSize(1);

    mover = startMover();

    awaitResumedWithoutLeftovers();
  }

  @Test
  void copyIsKeptIfTheOriginalIsDeletedDuringTheMove() {
    manager
        .volumes(OTHER)
        .setDisk(archive -> {
          manager.volumes(SELF).remove("data");
          return archive;
        });

    failure("volume", "move", "data", "node-2");

    Polling.until(() -> manager.moves().status("data").isEmpty());
    assertThat(manager.volumes(OTHER).get("data")).isEqualTo(ROWS);
  }

  @Test
  void removesAVolumeOnlyAfterItsServiceIsGone() {
    assertThat(error("volume", "rm", "data")).contains("in use by service db");
    cli.runOk("service", "rm", "db");
    Polling.until(() -> state().tasks().findAny().isEmpty());

    assertThat(cli.runOk("volume", "rm", "data")).isEqualTo("data\n");

    assertThat(manager.volumes(SELF).measure()).isEmpty();
    assertThat(state().volumes()).isEmpty();
    assertThat(error("volume", "inspect", "data")).contains("volume data not found");
  }

  @Test
  void releaseWarnsAboutTheDataThatTheTaskGets() {
    cli.runOk("volume", "move", "data", "node-2");
    assertThat(error("volume", "release", "data")).contains("in use by service db");
    manager.failNodeUntilDown(OTHER);
    assertThat(rows()).contains("data node-2 bound (node down) - db");

    assertThat(cli.skep("volume", "release", "--force", "data").err())
        .contains("starts with the copy on node node-1, which may be outdated");

    awaitRunningOn(SELF);
  }
}
