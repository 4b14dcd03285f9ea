package dev.skep.server.rest;

import static dev.skep.server.rest.InMemoryManager.OTHER;
import static dev.skep.server.rest.InMemoryManager.SELF;
import static org.assertj.core.api.Assertions.assertThat;

import dev.skep.agent.runtime.RuntimeFailure;
import dev.skep.api.Id;
import dev.skep.api.model.Event;
import dev.skep.api.model.SavedSnapshot;
import dev.skep.api.model.ScheduledBackup;
import dev.skep.api.model.Standby;
import dev.skep.api.model.Task;
import dev.skep.api.model.Volume;
import dev.skep.api.model.VolumeInventory;
import dev.skep.api.state.ClusterState;
import dev.skep.api.state.Mutation;
import dev.skep.api.state.Samples;
import dev.skep.api.value.TaskState;
import dev.skep.api.volume.DivergedCopies;
import dev.skep.api.volume.Failovers;
import dev.skep.api.volume.Standbys;
import dev.skep.server.InProcessCli;
import dev.skep.server.leader.runtime.LeaderTaskRunner;
import dev.skep.server.leader.volume.DivergedCopyTask;
import dev.skep.server.leader.volume.FailoverTask;
import dev.skep.server.leader.volume.FakeStandbyCopies;
import dev.skep.server.leader.volume.FakeVolumeStore;
import dev.skep.server.leader.volume.StandbyCopies;
import dev.skep.server.rest.CliFixture.CliResult;
import dev.skep.testbed.process.ExecResult;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Semaphore;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.BooleanSupplier;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.api.parallel.Execution;
import org.junit.jupiter.api.parallel.ExecutionMode;

/** Fails over the volumes of a database from node-2 to their standby copies on node-1. */
@Execution(ExecutionMode.CONCURRENT)
class CliVolumeFailoverTest {
  private static final byte[] COPIED = FakeVolumeStore.archive("copied rows", _ -> {});
  private static final byte[] LATEST = FakeVolumeStore.archive("latest rows", _ -> {});
  private static final List<String> VOLUMES = List.of("data", "wal");
  private static final Id ROUND = new Id(1, 1);
  private static final String ABANDON = "--abandon-volume data --abandon-volume wal";
  private static final String MANUAL = "standby: {}";
  private static final String SINGLETON = "singleton: true, singleton_lease: 3s, ";
  private static final String STACK =
      """
      name: shop
      volumes: {data: {name: data}, wal: {name: wal}}
      services:
        db:
          image: "db:1"
          stop_grace_period: 1s
          volumes: ["data:/data", "wal:/wal"]
          x-skep: {%s}
      """;

  private CliFixture cli;
  private InMemoryManager manager;
  private LeaderTaskRunner leader;

  /** The time of the standby copy, as messages show it. */
  private String time = "";

  @BeforeEach
  void start(@TempDir Path directory) throws IOException {
    cli = new CliFixture(directory);
    manager = cli.manager();
    leader =
        manager.run(
            new FailoverTask(manager::volumes, manager.standbyCopies()),
            new DivergedCopyTask(manager.standbyCopies(), manager.captures()),
            manager.moves());
  }

  @AfterEach
  void stop() {
    leader.close();
    cli.close();
  }

  private ClusterState state() {
    return manager.store().state();
  }

  private Volume volume(String name) {
    return state().volumeByName(name).orElseThrow();
  }

  private void deploy(String extension) throws IOException, RuntimeFailure {
    VOLUMES.forEach(name -> manager.volumes(OTHER).put(name, LATEST));
    Polling.until(() -> state().node(OTHER).orElseThrow().description().hasLocalVolume("wal"));
    cli.write("stack.yml", STACK.formatted(extension));
    run("apply -f stack.yml");
    awaitRunningOn(OTHER);
    commitRound("");
  }

  /** Gives the volumes whose names have a suffix their standby copies on node-1. */
  private void commitRound(String suffix) throws IOException, RuntimeFailure {
    List<String> names = VOLUMES.stream().map(name -> name + suffix).toList();
    Instant capturedAt = state().time();
    time = Failovers.seconds(capturedAt).toString();
    for (String name : names) {
      Standby.Copy copy = Standbys.newCopy(volume(name), SELF, "node-1", Id.derive(ROUND, name));
      manager
          .volumes(SELF)
          .createCopy(manager.volumes(OTHER).inspect(name).orElseThrow(), copy.id());
      manager.volumes(SELF).putRound(name, new StandbyCopies.Round(ROUND, capturedAt), COPIED);
      Standby.Round round = new Standby.Round(copy, ROUND, capturedAt, Duration.ZERO, 0);
      manager.commit(
          new Mutation.Put(
              volume(name).withStandby(Standby.NONE.withTarget(copy).withLatest(round))));
    }
    Polling.until(() -> names.stream().allMatch(name -> volume(name).hasStandbyRounds()));
  }

  private boolean isRunningOn(Id node) {
    return state()
        .tasks()
        .anyMatch(
            it -> it.state() == TaskState.RUNNING && it.shouldRun() && node.equals(it.node()));
  }

  private void awaitRunningOn(Id node) {
    Polling.until(() -> isRunningOn(node));
  }

  /** Advances the clock in small steps, because the driver treats a large one as a stall. */
  private void skipUntil(BooleanSupplier condition) {
    Polling.until(() -> {
      manager.skipTime(Duration.ofMillis(200));
      return condition.getAsBoolean();
    });
  }

  private void failPrimary() {
    manager.failNode(OTHER);
    skipUntil(() -> state().node(OTHER).orElseThrow().isDown());
  }

  private void restartPrimary() {
    manager.changeSession(OTHER, it -> it.withLeaseExpiry(state().time().plus(Duration.ofDays(1))));
  }

  private String run(String command) {
    return cli.runOk(command.split(" "));
  }

  /** Runs a command that must be rejected without a change, and returns all of its output. */
  private String rejected(String command) {
    List<?> before = bindings();
    CliResult result = cli.skep(command.split(" "));
    assertThat(result.code()).as(result.out() + result.err()).isEqualTo(1);
    assertThat(bindings()).isEqualTo(before);
    return result.out() + result.err();
  }

  private List<?> bindings() {
    return state().volumes().map(it -> List.of(it.stamp(), it.isBusy())).toList();
  }

  private String awaitStatus(String text) {
    Polling.until(() -> cli.skep("status").out().contains(text));
    return cli.skep("status").out();
  }

  private void assertPromoted() {
    awaitRunningOn(SELF);
    VOLUMES.forEach(name -> assertThat(manager.volumes(SELF).get(name)).isEqualTo(COPIED));
  }

  @Test
  void failoverNamesTheAnonymousVolumeThatStaysBehind() throws Exception {
    deploy(MANUAL);
    run("service update --mount-add=dst=/cache shop_db");
    awaitRunningOn(OTHER);
    failPrimary();

    assertThat(cli.skep("volume", "failover", "--dry-run", "data").err())
        .contains("service shop_db starts with an empty /cache", "stays on node node-2");
  }

  @Test
  void failsOverWithForceAndKeepsTheDataOfThePrimary() throws Exception {
    deploy(MANUAL);
    assertThat(rejected("volume failover --force data")).contains("'skep volume switchover data'");
    failPrimary();
    assertThat(awaitStatus("skep volume failover"))
        .containsSubsequence(
            "wait for the node",
            "'skep volume failover --force data'",
            time,
            "'skep volume release --force data'");
    assertThat(rejected("volume release data"))
        .contains("'skep volume failover --force data'", time, "--force");
    assertThat(rejected("volume failover data"))
        .contains("is from " + time, "cannot fence", "lost", "--force");
    assertThat(run("describe volume data"))
        .containsPattern(
            "primary +data +node-2 +current +-\nstandby +data +node-1 +.* ago +"
                + "skep volume failover --force data  # first power off node node-2\n");
    run("volume failover --dry-run --force data");
    assertThat(volume("data").isBusy()).isFalse();

    assertThat(run("volume failover --force wal"))
        .containsSubsequence(
            "volumes data, wal on node-1 is from " + time, "Failing over from node-2 to node-1");

    assertPromoted();
    assertThat(awaitStatus("failed over")).contains("lacks any writes after " + time);
    String diverged = volume("data").diverged().getFirst().nameFor("data");
    restartPrimary();
    Polling.until(() -> VOLUMES.stream().allMatch(name -> volume(name).diverged().isEmpty()));
    assertThat(manager.volumes(OTHER).get(diverged)).isEqualTo(LATEST);
    assertThat(run("volume ls")).containsPattern(diverged + " +node-2 +diverged");
    assertThat(run("volume inspect --pretty data"))
        .containsPattern(
            "diverged +" + diverged + " +node-2 +.* ago +skep apply --abandon-volume data");
    assertThat(run("describe volume data")).contains(diverged, "VolumeFailedOver");
    assertThat(run("describe volume " + diverged)).contains("name: " + diverged);
    assertThat(
            state().events().filter(it -> it.reason().equals("VolumeDiverged")).map(Event::message))
        .anyMatch(message -> message.contains(diverged));
    assertThat(awaitStatus(diverged))
        .contains("'skep volume rm --force --node node-2 " + diverged + "'");
    assertThat(rejected("volume rm " + diverged)).contains("lost", "--force");
    run("volume rm --force --node node-2 " + diverged);
    assertThat(manager.volumes(OTHER).inspect(diverged)).isEmpty();
  }

  @Test
  void commandReportsThatThePrimaryHasReturnedBeforeTheServiceStarted(@TempDir Path home)
      throws Exception {
    deploy(MANUAL);
    manager.reportVolumes(
        OTHER,
        VolumeInventory.of(VOLUMES, List.of())
            .withStamps(Map.of("data", volume("data").stamp(), "wal", volume("wal").stamp())));
    Polling.until(() -> state().volumes().allMatch(Volume::stamped));
    failPrimary();
    manager
        .standbyCopies()
        .setBefore(call -> {
          if (call.operation() == FakeStandbyCopies.Operation.PROMOTE) {
            run("service update -d --constraint-add node.hostname==node-2 shop_db");
          }
        });
    // The command has seen the promotion when it sleeps for the second time after it.
    AtomicInteger polls = new AtomicInteger();
    InProcessCli waiting =
        new InProcessCli(
            home,
            Map.of("SKEP_SOCKET", cli.socket().toString()),
            manager.clock(),
            delay -> {
              if (SELF.equals(volume("data").node()) && polls.incrementAndGet() == 2) {
                restartPrimary();
              }
              manager.sleep(delay);
            });

    ExecResult result = waiting.run("volume", "failover", "--force", "data");

    assertThat(result.exitCode()).as(result.stderr()).isZero();
    assertThat(result.stdout())
        .containsSubsequence(
            "Promoted the standby copy on node-1",
            "node-2 has returned first, so the services continue there with all writes")
        .doesNotContain("diverged");
    awaitRunningOn(OTHER);
    assertThat(manager.volumes(OTHER).get("data")).isEqualTo(LATEST);
  }

  @Test
  void writableBindMountPreventsASwitchoverAndIsARiskOfAFailover() throws Exception {
    deploy(MANUAL);
    run("service update --mount-add type=bind,src=/srv/logs,dst=/logs shop_db");
    String label = "dev.skep.unpinned-mounts=/logs";
    assertThat(rejected("volume switchover data"))
        .contains("/srv/logs", label)
        .doesNotContain("volume move");
    assertThat(run("describe volume data")).doesNotContain("skep volume switchover");
    failPrimary();
    assertThat(rejected("volume failover data")).contains("/srv/logs", "--force");

    run("volume failover --force data");

    assertPromoted();
  }

  @Test
  void serviceCanGoBackToTheDivergedCopy() throws Exception {
    deploy(MANUAL);
    failPrimary();
    run("volume failover --force data");
    String suffix = volume("data").diverged().getFirst().nameFor("");
    manager.volumes(OTHER).addStandaloneContainer("data", true);
    restartPrimary();
    Polling.until(() -> volume("wal").diverged().isEmpty());
    assertThat(rejected("volume move --replace --force data node-2")).contains("before a failover");
    assertThat(rejected("volume rm --node node-2 data")).contains("lost", "--force");
    manager.volumes(OTHER).addStandaloneContainer("data", false);
    Polling.until(() -> volume("data").diverged().isEmpty());

    cli.write(
        "stack.yml", STACK.formatted(MANUAL).replaceAll("name: (data|wal)", "name: $1" + suffix));
    assertThat(rejected("apply -f stack.yml")).contains("may lack the latest writes", ABANDON);
    run("apply -f stack.yml " + ABANDON);

    awaitRunningOn(OTHER);
    assertThat(manager.volumes(OTHER).get("data" + suffix)).isEqualTo(LATEST);
    assertThat(cli.skep("status").out()).doesNotContain("lost in a failover");
    assertThat(DivergedCopies.protectedNames(state(), state().node(SELF).orElseThrow()))
        .containsAll(VOLUMES);
    String removal = "volume rm --force --node node-1 data";
    assertThat(awaitStatus(removal)).contains("its replacement data" + suffix);
    Polling.until(() -> state().tasksOnNode(SELF).noneMatch(Task::occupiesNode));
    assertThat(rejected("volume rm --node node-1 data")).contains("lacks", "--force");
    run(removal);
    Polling.until(() -> !cli.skep("status").out().contains(removal));
  }

  /** Fails over, waits until node-2 has renamed its copies, and returns their suffix. */
  private String diverge() throws Exception {
    deploy(MANUAL);
    failPrimary();
    run("volume failover --force data");
    String suffix = volume("data").diverged().getFirst().nameFor("");
    restartPrimary();
    Polling.until(() -> VOLUMES.stream().allMatch(name -> volume(name).diverged().isEmpty()));
    return suffix;
  }

  /** Fails over, goes back to the diverged copies on node-2, and returns their suffix. */
  private String goBack() throws Exception {
    String suffix = diverge();
    cli.write(
        "stack.yml", STACK.formatted(MANUAL).replaceAll("name: (data|wal)", "name: $1" + suffix));
    assertThat(rejected("apply -f stack.yml")).contains("may lack the latest writes", ABANDON);
    run("apply -f stack.yml " + ABANDON);
    awaitRunningOn(OTHER);
    return suffix;
  }

  @Test
  void statusNamesTheSnapshotThatAForcedFailoverHasLeftBehind() throws Exception {
    deploy(MANUAL);
    SavedSnapshot snapshot =
        new SavedSnapshot("data", "1a2b3c4d", OTHER, state().time().plusSeconds(1), false);
    ScheduledBackup backup = Samples.backup("nightly", "data").addLastSnapshot(snapshot);
    manager.commit(new Mutation.Put(backup));
    failPrimary();
    String remedy =
        "'skep volume restore --backup nightly --snapshot 1a2b3c4d --from data data-recovered'";
    assertThat(cli.skep("status").out()).doesNotContain(remedy);

    run("volume failover --force data");

    assertPromoted();
    assertThat(cli.skep("status").out()).contains(remedy);
    restartPrimary();
    Polling.until(() -> volume("data").diverged().isEmpty());
    assertThat(cli.skep("status").out()).contains(remedy);
    manager.commit(new Mutation.Put(backup.addLastSnapshot(snapshot.withNode(SELF))));
    assertThat(cli.skep("status").out()).doesNotContain(remedy);
  }

  @Test
  void statusNamesADivergedCopyWithoutAdvisingItsDeletionWhileThePrimaryIsLost() throws Exception {
    String copy = "data" + diverge();

    manager.commit(new Mutation.Put(volume("data").withMissing(true)));

    assertThat(cli.skep("status").out())
        .contains(copy + " on node node-2 may have writes", "may be the only copy")
        .doesNotContain("volume rm --force --node node-2 " + copy);
  }

  @Test
  void statusDoesNotAdviseDeletingADivergedCopyInUseThatHasFailedOver() throws Exception {
    String suffix = goBack();
    commitRound(suffix);
    failPrimary();

    run("volume failover --force data" + suffix);

    awaitRunningOn(SELF);
    assertThat(cli.skep("status", "-o", "json").out())
        .contains("VolumeFailedOver")
        .doesNotContainPattern("volume rm [^']*" + suffix + "'");
  }

  @Test
  void volumeAndItsDivergedCopyStayProtectedAfterARollbackAndWithoutTheirStack() throws Exception {
    String suffix = goBack();
    String copy = "data" + suffix;

    run("stack rollback shop --abandon-volume %s --abandon-volume wal%s".formatted(copy, suffix));

    awaitRunningOn(SELF);
    Polling.until(() -> state().tasksOnNode(OTHER).noneMatch(Task::occupiesNode));
    awaitStatus("'skep volume rm --force --node node-2 " + copy + "'");
    assertThat(rejected("volume rm " + copy)).contains("volume data lacks", "--force");

    run("stack rm shop");

    Polling.until(() -> state().tasks().noneMatch(Task::occupiesNode));
    assertThat(cli.skep("status").out()).doesNotContain("volume rm");
    assertThat(rejected("volume rm " + copy)).contains("--force");
    assertThat(rejected("volume rm data")).contains("volume " + copy + " lacks", "--force");
    run("volume rm --force data");
    run("volume rm " + copy);
  }

  @Test
  void divergedCopyIsTheFirstAdviceIfTheNewPrimaryLosesItsDataWithoutAStandby() throws Exception {
    String suffix = diverge();

    manager.volumes(SELF).remove("data");

    String inspect = "volume inspect --pretty data" + suffix;
    assertThat(awaitStatus(inspect))
        .containsSubsequence(inspect, "volume release --force data")
        .doesNotContain("volume rm --force");
    assertThat(run(inspect)).contains("node-2");
    run("service scale shop_db=0");
    Polling.until(() -> state().tasks().noneMatch(Task::occupiesNode));
    assertThat(rejected("volume release data")).contains(inspect, "--force");
    run("service scale --detach shop_db=1");
    cli.write(
        "stack.yml", STACK.formatted(MANUAL).replaceAll("name: (data|wal)", "name: $1" + suffix));
    run("apply -f stack.yml " + ABANDON);
    awaitRunningOn(OTHER);
  }

  @Test
  void singletonOnARemovedNodeNeedsNoForceButWaitsForItsLease() throws Exception {
    deploy(SINGLETON + MANUAL);
    failPrimary();
    run("node rm node-2 " + ABANDON);
    assertThat(awaitStatus("skep volume failover")).contains("left the cluster");

    CompletableFuture<String> command =
        CompletableFuture.supplyAsync(
            () -> run("volume failover data"), Thread::startVirtualThread);
    skipUntil(command::isDone);

    assertThat(command.join()).contains("Promoted the standby copy on node-1");
    assertPromoted();
  }

  @Test
  void taskOfARemovedNodeThatIsNotASingletonNeedsForce() throws Exception {
    deploy(MANUAL);
    failPrimary();
    run("node rm node-2 " + ABANDON);
    Polling.until(() -> state().tasksOnNode(OTHER).findAny().isEmpty());

    assertThat(rejected("volume failover data")).contains("cannot fence", "--force");
    run("volume failover --force data");

    assertPromoted();
  }

  @Test
  void failsOverAutomatically() throws Exception {
    deploy(SINGLETON + "standby: {failover: automatic}");

    failPrimary();
    skipUntil(() -> isRunningOn(SELF));

    assertPromoted();
    assertThat(
            state()
                .events()
                .filter(it -> it.reason().equals("VolumeFailedOver"))
                .map(Event::message))
        .hasSize(2)
        .allMatch(message -> message.contains(time));
    assertThat(awaitStatus("failed over")).contains("lacks any writes after " + time);
  }

  @Test
  void formerPrimaryBecomesTheStandbyNextToItsDivergedCopy() throws Exception {
    deploy(MANUAL);
    failPrimary();
    try (var _ = manager.run(manager.standbyTask())) {
      run("volume failover --force data");
      String diverged = volume("data").diverged().getFirst().nameFor("data");

      restartPrimary();

      skipUntil(() -> Standbys.latest(VOLUMES.stream().map(this::volume).toList()).isPresent());
      assertThat(manager.volumes(OTHER).get("data")).isEqualTo(COPIED);
      assertThat(manager.volumes(OTHER).get(diverged)).isEqualTo(LATEST);
    }
  }

  @Test
  void deletedVolumeOfARunningNodeNeedsNoForce() throws Exception {
    deploy(MANUAL);
    manager.volumes(OTHER).remove("wal");
    Polling.until(() -> volume("wal").missing());

    run("volume failover data");

    assertPromoted();
    Polling.until(() -> volume("data").diverged().isEmpty());
    assertThat(DivergedCopies.renamed(state()))
        .extracting(DivergedCopies.Renamed::volume)
        .containsExactly("data");
  }

  @Test
  void rejectsAFailoverThatCannotSucceed() throws Exception {
    deploy(MANUAL);
    assertThat(rejected("volume failover other")).contains("not found");
    failPrimary();

    run("node update --availability pause node-1");
    assertThat(rejected("volume failover --force data"))
        .contains("cannot run on node node-1, which is paused", "--availability active node-1");
    run("node update --availability active node-1");

    manager.volumes(SELF).dropRounds("wal");
    CliResult lost = cli.skep("volume", "failover", "--force", "data");
    assertThat(lost.code()).isNotZero();
    assertThat(lost.err()).contains("another failover with --force", "still bound to node node-2");

    manager.commit(new Mutation.Put(volume("wal").withStandby(Standby.NONE)));
    Polling.until(() -> !volume("wal").hasStandbyRounds());
    assertThat(rejected("volume failover --force data"))
        .contains("volume wal has no complete standby copy");

    restartPrimary();
    awaitRunningOn(OTHER);
  }

  @Test
  void hangingPromotionDelaysNeitherACancellationNorTheNextFailover() throws Exception {
    deploy(MANUAL);
    failPrimary();
    Semaphore response = new Semaphore(0);
    AtomicBoolean interrupted = new AtomicBoolean();
    manager
        .standbyCopies()
        .setBefore(call -> {
          if (call.operation() == FakeStandbyCopies.Operation.PROMOTE && !interrupted.get()) {
            try {
              response.acquire();
            } catch (InterruptedException e) {
              interrupted.set(true);
              response.acquireUninterruptibly();
              throw e;
            }
          }
        });
    try {
      run("volume failover --detach --force data");
      Polling.until(response::hasQueuedThreads);

      run("volume move --cancel data");

      assertThat(volume("data").isBusy()).isFalse();
      Polling.until(interrupted::get);
      run("volume failover --force data");
      assertPromoted();
    } finally {
      response.release();
    }
  }

  @Test
  void canBeCanceledWhileItWaitsForTheFence() throws Exception {
    deploy("singleton: true, singleton_lease: 10m, " + MANUAL);
    failPrimary();
    run("volume failover --detach data");
    assertThat(run("volume ls --no-size")).contains("failing over to node-1 (fencing)");
    assertThat(rejected("volume release --force data")).contains("is failing over to node node-1");

    run("volume move --cancel wal");

    assertThat(volume("data").isBusy()).isFalse();
    assertThat(volume("data").hasStandbyRounds()).isTrue();
  }
}
