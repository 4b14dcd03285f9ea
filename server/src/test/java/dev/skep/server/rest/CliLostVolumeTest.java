package dev.skep.server.rest;

import static dev.skep.server.rest.InMemoryManager.OTHER;
import static dev.skep.server.rest.InMemoryManager.SELF;
import static org.assertj.core.api.Assertions.assertThat;

import dev.skep.agent.runtime.ContainerRunner.Exit;
import dev.skep.api.Id;
import dev.skep.api.model.Node;
import dev.skep.api.model.Task;
import dev.skep.api.state.ClusterState;
import dev.skep.api.state.Mutation;
import dev.skep.api.value.TaskState;
import dev.skep.controllers.Observations.EngineOutage;
import dev.skep.server.leader.backup.BackupTask;
import dev.skep.server.leader.backup.FakeRestic;
import dev.skep.server.leader.runtime.LeaderTaskRunner;
import dev.skep.server.leader.volume.FakeVolumeStore;
import dev.skep.server.rest.CliFixture.CliResult;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CountDownLatch;
import java.util.regex.Pattern;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Follows the advice of {@code skep status} when the data of a database is unavailable, and checks
 * that the commands that lose data require force. The volume is initially on node-2.
 */
class CliLostVolumeTest {
  private static final byte[] SAVED = FakeVolumeStore.archive("saved rows", _ -> {});
  private static final byte[] NEWER = FakeVolumeStore.archive("newer rows", _ -> {});
  private static final Pattern COMMAND = Pattern.compile("'skep ([^']+)'");
  private static final String STACK =
      """
      name: shop
      volumes: {data: {name: data}}
      services: {db: {image: "db:1", volumes: ["data:/data"]}}
      """;
  private static final String BACKUP =
      """
      apiVersion: skep.dev/v1
      kind: Backup
      metadata: {name: NAME}
      spec:
        schedule: 30 2 29 2 *
        repository: {url: "s3:host/NAME", secrets: {password: password}}
        volumes: [data]
      """;

  private final FakeRestic restic = new FakeRestic();
  private CliFixture cli;
  private InMemoryManager manager;
  private LeaderTaskRunner leader;

  @BeforeEach
  void start(@TempDir Path directory) throws IOException {
    cli = new CliFixture(directory);
    manager = cli.manager();
    restic.install(manager.volumes(SELF));
    restic.install(manager.volumes(OTHER));
    BackupTask.Manager self =
        new BackupTask.Manager(
            SELF, manager.clock(), _ -> manager.backup().toCompletableFuture().join());
    leader =
        manager.run(new BackupTask(manager::volumes, manager.captures(), self), manager.moves());
    manager.volumes(OTHER).put("data", SAVED);
    Polling.until(() -> other().description().hasLocalVolume("data"));
    cli.write("password", "hunter2");
    cli.runOk("secret", "create", "password", "password");
    cli.write("stack.yml", STACK);
    cli.runOk("apply", "-f", "stack.yml");
    awaitRunningOn(OTHER);
  }

  @AfterEach
  void stop() {
    leader.close();
    cli.close();
  }

  private ClusterState state() {
    return manager.store().state();
  }

  private Node other() {
    return state().node(OTHER).orElseThrow();
  }

  private void createBackup(String name) throws IOException {
    cli.write("backup.yml", BACKUP.replace("NAME", name));
    cli.runOk("apply", "-f", "backup.yml");
  }

  /** Saves a snapshot, and then changes the volume. */
  private void saveSnapshot() throws IOException {
    createBackup("nightly");
    cli.runOk("backup", "run", "--wait", "nightly");
    manager.volumes(OTHER).put("data", NEWER);
  }

  private List<Id> nodesWithATask() {
    return state()
        .tasks()
        .filter(task -> task.state() == TaskState.RUNNING && task.shouldRun())
        .map(Task::node)
        .toList();
  }

  private void awaitRunningOn(Id node) {
    Polling.until(() -> nodesWithATask().equals(List.of(node)));
  }

  /** Waits until the service's problem in the status contains a string, and returns its message. */
  private String awaitProblem(String text) {
    Polling.until(() -> problem().contains(text));
    return problem();
  }

  private String problem() {
    return cli.skep("status")
        .out()
        .lines()
        .dropWhile(line -> !line.startsWith("service shop_db"))
        .skip(1)
        .findFirst()
        .orElse("");
  }

  private static String firstCommand(String message) {
    return COMMAND.matcher(message).results().findFirst().orElseThrow().group(1);
  }

  /** Runs a command that must be rejected without a change, and returns the error. */
  private String rejected(String command) {
    List<?> before =
        List.of(
            state().volumes().toList(), state().activeSpecs().toList(), state().backups().toList());
    CliResult result = cli.skep(command.split(" "));
    assertThat(result.code()).as(result.out() + result.err()).isEqualTo(1);
    assertThat(
            List.of(
                state().volumes().toList(),
                state().activeSpecs().toList(),
                state().backups().toList()))
        .isEqualTo(before);
    return result.err();
  }

  /** Asserts that force is not enough, and that the error asks for the name of the volume. */
  private String needsName(String command) {
    String error = rejected(command + " --force");
    assertThat(error).contains("lost", "--abandon-volume data");
    return error;
  }

  private String needsForce(String command) {
    String error = rejected(command);
    assertThat(error).contains("lost", "--force");
    return error;
  }

  private String run(String command) {
    return cli.runOk(command.split(" "));
  }

  @Test
  void statusReportsTheDeletedVolumeOfAServiceWithoutTasks() throws IOException {
    saveSnapshot();
    run("service scale --detach shop_db=0");
    Polling.until(() -> state().tasks().noneMatch(Task::occupiesNode));

    manager.volumes(OTHER).remove("data");

    String restore = firstCommand(awaitProblem("a new task would be waiting for volume data"));
    assertThat(cli.skep("backup", "run", "--wait", "nightly").code()).isEqualTo(3);
    assertThat(firstCommand(run("describe backup nightly"))).isEqualTo(restore);

    run(restore);
    Polling.until(() -> problem().isEmpty());
    assertThat(cli.skep("status").out()).contains("BackupFailed").doesNotContain("volume restore");
    assertThat(manager.volumes(OTHER).inspect("data")).isPresent();
  }

  @Test
  void verificationFailsForAVolumeThatWasNeverSaved() throws IOException {
    cli.write("backup.yml", BACKUP.replace("NAME", "nightly").replace("[data]", "[data, other]"));
    run("apply -f backup.yml");
    assertThat(cli.skep("backup", "run", "--wait", "nightly").code()).isEqualTo(3);

    CliResult verified = cli.skep("backup", "run", "--verify", "--wait", "nightly");

    assertThat(verified.out()).contains("data: verified snapshot");
    assertThat(verified.err()).contains("other: it has no complete snapshot to verify");
  }

  @Test
  void volumeThatWasAddedAfterTheLastRunGetsAWarning() throws IOException {
    saveSnapshot();
    cli.write("backup.yml", BACKUP.replace("NAME", "nightly").replace("[data]", "[data, other]"));
    run("apply -f backup.yml");
    String warning = "other has no snapshot to restore or verify";

    assertThat(cli.skep("backup", "run", "--verify", "--wait", "nightly").err()).contains(warning);
    assertThat(run("describe backup nightly")).contains(warning);
    assertThat(cli.skep("status").out()).contains(warning);
  }

  @Test
  void statusLeadsFromALostNodeToTheRestoredDatabase() throws IOException {
    saveSnapshot();
    manager.failNodeUntilDown(OTHER);

    String problem = awaitProblem("which is down");
    assertThat(problem)
        .containsPattern("wait for the node.*power off node node-2.*snapshot of 20")
        .doesNotContain("release");
    assertThat(firstCommand(problem)).isEqualTo("volume restore --force data");
    assertThat(needsForce("volume restore data"))
        .containsPattern("wait for it.*writes since snapshot \\w+ of 20.*Two writers");
    assertThat(needsForce("volume release data"))
        .containsSubsequence(
            "wait for it", "'skep volume restore --force data'", "an empty volume", "Two writers");
    assertThat(needsName("node rm node-2")).contains("'skep volume restore --force data'");
    assertThat(rejected("node rm --drain --force node-2"))
        .contains("'skep volume restore --force data'", "--abandon-volume data")
        .doesNotContain("volume move");
    assertThat(firstCommand(rejected("volume move data node-1")))
        .isEqualTo("volume restore --force data");
    assertThat(firstCommand(rejected("volume rm data"))).isEqualTo("volume restore --force data");

    assertThat(run(firstCommand(problem))).contains("may have later writes");

    awaitRunningOn(SELF);
    assertThat(manager.volumes(SELF).get("data")).isEqualTo(SAVED);
    run("node rm node-2");
  }

  @Test
  void nodeThatReturnsAfterARestoreStopsItsTaskAndKeepsItsCopy() throws IOException {
    saveSnapshot();
    manager.failNodeUntilDown(OTHER);
    run("volume restore --force data");
    awaitRunningOn(SELF);

    manager.changeSession(
        OTHER, session -> session.withLeaseExpiry(session.leaseExpiry().plus(Duration.ofDays(1))));

    Polling.until(
        () -> cli.skep("status").out().contains("node node-2 has a released copy of volume data"));
    Polling.until(() -> state().tasksOnNode(OTHER).noneMatch(Task::occupiesNode));
    assertThat(nodesWithATask()).containsExactly(SELF);
    assertThat(needsForce("volume rm --node node-2 data"))
        .contains("writes that no other copy has");
    assertThat(needsForce("volume move --replace data node-2"))
        .contains("writes that no other copy has");
    assertThat(manager.volumes(OTHER).get("data")).isEqualTo(NEWER);

    run("volume rm --force --node node-2 data");
    assertThat(cli.skep("status").out()).doesNotContain("released copy");
  }

  @Test
  void statusDoesNotAdviseDeletingTheReleasedCopyOfAnUnboundVolume() {
    Polling.until(() -> other().description().hasLocalVolume("data"));
    run("service scale -d shop_db=0");
    Polling.until(() -> state().tasks().noneMatch(Task::occupiesNode));

    manager.commit(
        new Mutation.Put(state().volumeByName("data").orElseThrow().released(List.of(OTHER))));

    assertThat(cli.skep("status").out())
        .contains("released copy", "only copy")
        .doesNotContain("volume rm");
  }

  @Test
  void statusDoesNotAdviseDeletingABoundCopyThatIsStillRecordedAsReleased() {
    Polling.until(() -> other().description().hasLocalVolume("data"));

    manager.commit(
        new Mutation.Put(state().volumeByName("data").orElseThrow().ignoring(List.of(OTHER))));

    assertThat(state().volumeByName("data").orElseThrow().releasedNodes()).containsExactly(OTHER);
    assertThat(cli.skep("status").out()).doesNotContain("released copy");
  }

  @Test
  void restoreFailsIfTheVolumesNodeIsLostAfterItWasAdmitted() throws IOException {
    saveSnapshot();
    CountDownLatch resume = new CountDownLatch(1);
    restic.afterNext(
        "restore",
        result -> {
          resume.await();
          return result;
        });
    run("volume restore --detach --node node-1 data");

    manager.failNodeUntilDown(OTHER);
    resume.countDown();

    Polling.until(
        () -> run("describe backup nightly").contains("is unchanged: node node-2 is down"));
    assertThat(state().volumeByName("data").orElseThrow().node()).isEqualTo(OTHER);
  }

  @Test
  void disconnectedNodeKeepsItsVolume() throws IOException {
    saveSnapshot();
    // The grace period of this outage does not end during the test.
    EngineOutage outage = new EngineOutage(state().time().plus(Duration.ofHours(1)), "timeout");
    manager.changeSession(OTHER, session -> session.withEngineOutage(outage));
    Polling.until(() -> other().status().state() == Node.State.DISCONNECTED);

    for (String command : List.of("release", "release --force", "restore", "restore --force")) {
      assertThat(rejected("volume " + command + " data"))
          .contains("only disconnected", "Wait for the node");
    }
    assertThat(needsForce("volume restore --node node-1 data")).contains("Two writers");
  }

  @Test
  void adviceDuringARebootIsToWaitUntilItTakesTooLong() throws IOException {
    saveSnapshot();
    manager.changeSession(OTHER, session -> session.withDeparture(Node.Departure.Kind.SHUTDOWN));
    Polling.until(() -> {
      // An agent repeats its announcement with each heartbeat.
      manager.changeSession(
          OTHER, session -> session.withLeaseExpiry(session.leaseExpiry().plusMillis(1)));
      return other().isDown();
    });

    assertThat(awaitProblem("rebooting")).contains("wait for the node").doesNotContain("'skep");
    assertThat(needsForce("volume restore data"))
        .contains("Wait for the node")
        .doesNotContain("Two writers");

    manager.skipTime(Duration.ofMinutes(16));
    assertThat(firstCommand(awaitProblem("if it is lost")))
        .isEqualTo("volume restore --force data");
  }

  @Test
  void adviceFollowsTheBackupsWhileTheNodeIsDown() throws IOException {
    manager.failNodeUntilDown(OTHER);
    assertThat(firstCommand(awaitProblem("no backup covers")))
        .isEqualTo("volume release --force data");
    assertThat(needsForce("volume release data")).contains("No backup covers the volume");

    createBackup("nightly");

    assertThat(firstCommand(awaitProblem("look for a snapshot")))
        .isEqualTo("backup snapshots nightly");
    assertThat(needsForce("volume release data"))
        .contains("'skep backup snapshots nightly'")
        .doesNotContain("skep volume release");
  }

  @Test
  void firstRemedyRestoresADeletedVolumeWithoutForce() throws IOException {
    saveSnapshot();
    createBackup("weekly");
    run("service scale -d shop_db=0");
    Polling.until(() -> state().tasks().noneMatch(Task::occupiesNode));
    assertThat(needsForce("volume rm data")).contains("service shop_db", "the snapshot of 20");
    manager.volumes(OTHER).remove("data");
    Polling.until(() -> state().volumeByName("data").orElseThrow().missing());
    run("service scale -d shop_db=1");

    String remedy = firstCommand(awaitProblem("was deleted"));
    assertThat(remedy).isEqualTo("volume restore --backup nightly data");
    assertThat(firstCommand(needsForce("volume release data"))).isEqualTo(remedy);
    run(remedy);

    awaitRunningOn(OTHER);
    assertThat(manager.volumes(OTHER).get("data")).isEqualTo(SAVED);
  }

  @Test
  void firstRemedyMovesTheVolumeOffADrainedNode() {
    assertThat(firstCommand(rejected("node update --availability drain node-2")))
        .isEqualTo("node drain --move-volumes node-2");
    run("node update --force --availability drain node-2");

    String problem = awaitProblem("which is drained");
    assertThat(problem).contains("'skep node update --availability active node-2'");
    run(firstCommand(problem));

    awaitRunningOn(SELF);
    assertThat(manager.volumes(SELF).get("data")).isEqualTo(SAVED);
  }

  @Test
  void lostNodeWithTheVolumeOfARemovedStackIsRemovedWithoutForce() {
    run("stack rm shop");
    Polling.until(() -> state().tasks().findAny().isEmpty());
    assertThat(rejected("node rm --drain node-2")).contains("'skep volume move data NODE'");
    manager.failNodeUntilDown(OTHER);

    assertThat(run("node rm --drain node-2")).contains("node-2: removed");
  }

  @Test
  void serviceChangesThatAbandonItsVolumeMustNameIt() throws IOException {
    assertThat(rejected("service scale -d shop_db=2"))
        .contains(
            "--force", "keep one replica", "write to the same files in volume data on node node-2");
    assertThat(needsName("service update -d --mount-rm /data shop_db"))
        .contains("no volume at /data");
    for (String changed : List.of("{name: dta}", "{name: data, x-skep: {pin: false}}")) {
      cli.write("stack.yml", STACK.replace("{name: data}", changed));
      assertThat(needsName("apply -f stack.yml")).contains("volume data on node node-2");
    }

    assertThat(rejected("apply --abandon-volume other -f stack.yml"))
        .contains("use --abandon-volume data.");
    run("service update -d --abandon-volume data --mount-rm /data shop_db");
  }

  @Test
  void constraintThatNamesTheLostNodeIsRemovedWithoutAnEmptyStart() throws IOException {
    run("service update -d --constraint-add node.hostname==node-2 shop_db");
    saveSnapshot();
    manager.failNodeUntilDown(OTHER);
    assertThat(rejected("volume restore --force data")).contains("If a constraint allows only");

    run("service update -d --accept-risk --constraint-rm node.hostname==node-2 shop_db");
    assertThat(state().tasksOnNode(SELF)).isEmpty();
    run("volume restore --force data");

    awaitRunningOn(SELF);
    assertThat(manager.volumes(SELF).get("data")).isEqualTo(SAVED);
  }

  @Test
  void statusNamesTheRetryOfAFailedBackup() throws IOException {
    createBackup("nightly");
    restic.afterNext("open", _ -> new Exit(1, "", "Fatal: connection refused"));
    cli.skep("backup", "run", "--wait", "nightly");

    assertThat(firstCommand(cli.skep("status").out())).isEqualTo("backup run nightly");
  }

  @Test
  void leftoverCopyOnADownNodeGetsNoAdviceAboutRecovery() throws IOException {
    saveSnapshot();
    manager.failNodeUntilDown(OTHER);
    assertThat(cli.skep("volume", "rm", "--node", "node-2", "data").err())
        .contains("'skep volume restore --force data'");
    run("volume restore --force data");

    assertThat(cli.skep("volume", "rm", "--node", "node-2", "data").err())
        .contains("cannot delete the copy of volume data on node node-2, which is down")
        .doesNotContain("restore", "release");
  }
}
