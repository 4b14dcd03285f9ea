package dev.skep.server.rest;

import static org.assertj.core.api.Assertions.assertThat;

import dev.skep.admission.decision.ObjectLookup;
import dev.skep.admission.decision.Request;
import dev.skep.admission.volume.MoveAdmission;
import dev.skep.api.Id;
import dev.skep.api.model.BudgetOverride;
import dev.skep.api.model.Node;
import dev.skep.api.model.ScheduledBackup;
import dev.skep.api.model.Task;
import dev.skep.api.model.Volume;
import dev.skep.api.state.ClusterState;
import dev.skep.server.leader.backup.BackupTask;
import dev.skep.server.leader.backup.FakeRestic;
import dev.skep.server.leader.runtime.LeaderTaskRunner;
import dev.skep.server.leader.volume.FakeVolumeStore;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Tests that the commands for nodes, volumes and backups obey disruption budgets. The service
 * {@code db} has the default budget, and a member with its own volume on each of three nodes.
 */
class CliBudgetCommandsTest {
  private static final List<String> NODES = List.of("node-1", "node-2", "node-3");
  private static final String MAINTAIN = "cluster maintain --run true node-2 node-3";
  private static final String STACK =
      """
      name: app
      volumes: {data: {name: "data-{{.Task.Slot}}"}}
      services:
        db:
          image: db:1
          volumes: ["data:/data"]
          deploy: {replicas: 3}
          x-skep: {backup: {stop: STOP, max_pause: 6s}}
      ---
      apiVersion: skep.dev/v1
      kind: Backup
      metadata: {name: nightly}
      spec:
        schedule: 30 2 29 2 *
        repository: {url: "s3:host/app", secrets: {password: password}}
        volumes: [data-1, data-2, data-3]
      """;

  @TempDir private Path directory;
  private CliFixture cli;
  private InMemoryManager manager;
  private FakeSshHosts hosts;
  private LeaderTaskRunner leader;

  @BeforeEach
  void start() throws IOException {
    cli = new CliFixture(directory);
    manager = cli.manager();
    manager.join("node-3");
    hosts = new FakeSshHosts(directory, manager);
    FakeRestic restic = new FakeRestic();
    for (String name : NODES) {
      String volume = name.replace("node", "data");
      restic.install(manager.volumes(node(name).id()));
      manager.volumes(node(name).id()).put(volume, FakeVolumeStore.archive("rows", _ -> {}));
      Polling.until(() -> node(name).description().hasLocalVolume(volume));
    }
    BackupTask.Manager self =
        new BackupTask.Manager(
            InMemoryManager.SELF,
            manager.clock(),
            _ -> manager.backup().toCompletableFuture().join());
    leader =
        manager.run(new BackupTask(manager::volumes, manager.captures(), self), manager.moves());
    cli.write("password", "hunter2");
    run(0, "secret create password password");
    apply(STACK.replace("STOP", "true"));
    awaitServing(1, 2, 3);
  }

  @AfterEach
  void stop() {
    leader.close();
    cli.close();
  }

  private ClusterState state() {
    return manager.store().state();
  }

  private Node node(String name) {
    return ObjectLookup.node(state(), name);
  }

  private ScheduledBackup backup() {
    return state().backups().findAny().orElseThrow();
  }

  private void apply(String manifests) throws IOException {
    cli.write("stack.yml", manifests);
    run(0, "apply -f stack.yml");
  }

  private String run(int code, String line) {
    CliFixture.CliResult result = cli.skep(line.split(" ", -1));
    assertThat(result.code()).as(result.out() + result.err()).isEqualTo(code);
    return result.out() + result.err();
  }

  private List<Integer> serving() {
    return state()
        .tasks()
        .filter(task -> task.shouldRun() && task.isServing())
        .map(Task::slot)
        .sorted()
        .toList();
  }

  private void awaitServing(Integer... slots) {
    Polling.until(() -> serving().equals(List.of(slots)));
  }

  /** Leaves member 2 starting until the test releases the starts. */
  private void restartSlowly() {
    run(0, "node drain node-2");
    manager.holdStarts(true);
    run(0, "node update --availability active node-2");
    Polling.until(() -> state().tasksOnNode(node("node-2").id()).anyMatch(Task::shouldRun));
  }

  private void awaitBudgetWait(String volume) {
    Polling.until(() ->
        manager.moveStatus(volume).filter(it -> it.waitingFor().equals("budget")).isPresent());
  }

  @Test
  void secondMemberStopsOnlyWithTheOverride() {
    assertThat(run(0, "node drain node-2")).contains("warning: app_db.2: stopped");

    for (String command :
        List.of(
            "node drain node-3",
            "node drain --force node-3",
            "node drain --dry-run node-3",
            "node drain --move-volumes node-3",
            "node update --availability drain node-3",
            "volume move data-3 node-1",
            "node rm --drain --force node-3")) {
      assertThat(run(1, command))
          .contains(
              "app_db.2 (node node-2 is drained)",
              "--availability active node-2",
              "--ignore-budget")
          .doesNotContain("--force");
    }
    assertThat(run(1, "node rm --force node-3")).contains("disruption budget");
    assertThat(run(1, "node update --ignore-budget --label-add a=b node-3"))
        .contains("only to a drain");
    assertThat(node("node-3").availability()).isEqualTo(Node.Availability.ACTIVE);
    assertThat(serving()).containsExactly(1, 3);

    run(0, "node drain --ignore-budget node-3");
    assertThat(serving()).containsExactly(1);
    assertThat(run(0, "events")).contains("the drain ignores disruption budgets");

    // A member that is already unavailable can always move.
    run(0, "volume move data-2 node-1");
    assertThat(serving()).containsExactly(1, 2);
  }

  @Test
  void drainWaitsForAMemberThatIsStarting() {
    restartSlowly();

    assertThat(hosts.run(3, "node drain --timeout 1m node-3"))
        .contains("timed out", "waiting for app_db.2");
    assertThat(serving()).containsExactly(1, 3);

    manager.holdStarts(false);
    awaitServing(1, 2);
  }

  @Test
  void drainOfAManifestIsBlockedUntilItIsOverridden() throws IOException {
    run(0, "node drain node-2");
    cli.write(
        "node.yml",
        "{apiVersion: skep.dev/v1, kind: Node, metadata: {name: node-3}, spec: {availability: drain}}");

    assertThat(run(0, "apply -f node.yml")).contains("the drain of node node-3 cannot finish");
    assertThat(hosts.run(3, "node drain --force node-3")).contains("cannot be drained", "app_db.2");
    assertThat(run(0, "describe node node-3")).contains("DrainBlocked");
    assertThat(serving()).containsExactly(1, 3);

    run(0, "node drain --ignore-budget node-3");
    assertThat(serving()).containsExactly(1);
  }

  @Test
  void twoMembersLeaveTheirNodeOnlyWithTheirVolumes() {
    run(0, "volume move data-2 node-3");

    assertThat(run(1, "node drain node-3"))
        .contains("app_db.2, app_db.3 would stop together", "--move-volumes");
    run(0, "node drain --move-volumes node-3");

    assertThat(serving()).containsExactly(1, 2, 3);
  }

  @Test
  void moveAsksAgainAfterItsCopy() {
    manager.transfer().setAfterRead(_ -> run(0, "node drain node-2"));
    run(0, "volume move -d data-3 node-1");
    awaitBudgetWait("data-3");

    assertThat(run(3, "volume move --timeout 0s data-3 node-1"))
        .contains("waiting for app_db.2", "--ignore-budget");
    Id attempt = state().volumeByName("data-3").map(Volume::move).orElseThrow().attempt();
    assertThat(
            MoveAdmission.stop(state(), new Request(new Id(0, 0), state().time(), ""), attempt)
                .changesNothing())
        .isTrue();
    assertThat(serving()).containsExactly(1, 3);

    run(0, "volume move --ignore-budget data-3 node-1");
    assertThat(run(1, "volume move --replace data-3 node-3")).contains("disruption budget");
  }

  @Test
  void switchoverOfADrainWaitsUntilTheDrainIsOverridden() throws IOException {
    // With three members on three nodes, every switchover would form a majority.
    apply(
        STACK
            .replace("backup: {stop: STOP, max_pause: 6s}", "standby: {}")
            .replace("replicas: 3", "replicas: 2"));
    awaitServing(1, 2);
    manager.holdStarts(true);
    run(0, "volume move -d data-2 node-3");
    Polling.until(() -> state().volumes().noneMatch(Volume::isBusy));
    try (var _ = manager.run(manager.standbyTask())) {
      Polling.until(() -> state().volumeByName("data-1").orElseThrow().hasStandbyRounds());
    }

    run(0, "node update --availability drain node-1");
    awaitBudgetWait("data-1");
    assertThat(serving()).containsExactly(1);

    run(0, "node update --availability drain --ignore-budget node-1");
    Polling.until(() -> serving().isEmpty());
  }

  @Test
  void backupStopsOneMemberAtATime() {
    manager.holdStarts(true);
    run(0, "backup run nightly");

    Polling.until(() -> run(0, "describe backup nightly").contains("waiting for app_db.1"));
    assertThat(serving()).containsExactly(2, 3);

    manager.holdStarts(false);
    Polling.until(() -> backup().lastSuccess() != null);
  }

  @Test
  void overrideReleasesAWaitingBackupAndEndsWithItsRun() {
    manager.holdStarts(true);
    run(0, "backup run nightly");
    Polling.until(() -> backup().running().filter(it -> !it.message().isEmpty()).isPresent());

    assertThat(run(0, "backup run --wait --ignore-budget nightly")).contains("Run 1 succeeded");

    assertThat(backup().meta().labels()).doesNotContainKey(BudgetOverride.LABEL);
  }

  @Test
  void backupFailsInsteadOfInterruptingASecondMember() throws IOException {
    run(0, "node drain node-2");

    assertThat(run(3, "backup run --wait nightly"))
        .contains("waiting for app_db.2", "--ignore-budget nightly");
    assertThat(backup().lastSnapshot("data-1")).isEmpty();

    apply(STACK.replace("STOP", "false"));
    assertThat(run(3, "backup run --wait nightly"))
        .contains("not consistent", "waiting for app_db.2");
    assertThat(backup().lastSnapshot("data-1")).isPresent();
    assertThat(serving()).containsExactly(1, 3);

    run(0, "backup run --wait --ignore-budget nightly");
    assertThat(run(0, "volume restore data-1")).contains("exceeds the disruption budget");
  }

  @Test
  void maintenanceChangesNoHostWhileAnotherMemberIsUnavailable() throws IOException {
    manager.holdStarts(true);
    String lenient = MAINTAIN + " --timeout 1m --allow-downtime --ignore app_db";
    hosts.run(3, MAINTAIN + " --timeout 1m");

    assertThat(hosts.run(3, lenient)).contains("waiting for app_db.2", "the host was not changed");
    assertThat(hosts.changes()).containsExactly("node-2 run");
    assertThat(serving()).containsExactly(1, 3);

    hosts.run(0, lenient + " --ignore-budget");
    assertThat(hosts.changes()).containsExactly("node-2 run", "node-3 run");
    assertThat(state().nodes()).allMatch(node -> node.meta().labels().isEmpty());
  }

  @Test
  void maintenanceOfOneServicePerMemberNeedsNoDowntime() throws IOException {
    run(0, "service rm app_db");
    Polling.until(() -> state().tasks().findAny().isEmpty());
    apply(
        """
        name: etcd
        volumes:
          one: {name: data-1, external: true}
          two: {name: data-2, external: true}
          three: {name: data-3, external: true}
        x-member: &member {image: "etcd:1", x-skep: {disruption: {max_unavailable: 1, group: etcd}}}
        services:
          a: {<<: *member, volumes: ["one:/data"]}
          b: {<<: *member, volumes: ["two:/data"]}
          c: {<<: *member, volumes: ["three:/data"]}
        """);
    awaitServing(1, 1, 1);

    hosts.run(0, MAINTAIN);

    run(0, "node drain node-2");
    assertThat(run(1, "node drain node-3")).contains("group etcd", "etcd_b.1");
  }
}
