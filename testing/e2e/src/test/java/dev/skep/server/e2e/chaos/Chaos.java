package dev.skep.server.e2e.chaos;

import static dev.skep.server.e2e.chaos.ChaosCluster.await;
import static dev.skep.server.e2e.chaos.ChaosCluster.retryLater;
import static dev.skep.server.e2e.chaos.ChaosCluster.sleep;
import static dev.skep.server.e2e.chaos.ChaosCluster.write;

import com.google.common.base.Throwables;
import dev.skep.server.e2e.chaos.Check.Violation;
import dev.skep.server.e2e.chaos.Event.Delivery;
import dev.skep.server.e2e.chaos.Event.Disturbance;
import dev.skep.server.e2e.chaos.Event.Heartbeat;
import dev.skep.server.e2e.chaos.Event.Interrupted;
import dev.skep.server.e2e.chaos.Event.JournalSnapshot;
import dev.skep.server.e2e.chaos.Event.MemberReport;
import dev.skep.server.e2e.chaos.Event.Request;
import dev.skep.server.e2e.chaos.Event.Snapshot;
import dev.skep.server.e2e.chaos.Event.Write;
import dev.skep.server.e2e.chaos.Schedule.Step;
import dev.skep.server.e2e.chaos.Schedule.Target;
import dev.skep.testbed.Engines;
import dev.skep.testbed.Host;
import dev.skep.testbed.HostProcess;
import dev.skep.testbed.TestBed;
import dev.skep.testbed.process.Command;
import dev.skep.testbed.process.Prerequisites;
import dev.skep.testbed.process.TestBedException;
import dev.skep.testbed.process.Wait;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import tools.jackson.databind.JsonNode;

/**
 * The entry point of {@code make chaos}. It runs rounds of faults and actions, each followed by a
 * recovery, and then checks the history. It exits with code 1 if the run fails.
 */
public final class Chaos {
  /** Long enough for {@link HealthyMeansServingCheck} to apply to some requests of each round. */
  private static final Duration QUIET_PERIOD = Duration.ofSeconds(40);

  /** The time for which a scripted step is repeated. It outlasts the round's faults. */
  private static final Duration EFFECT_TIMEOUT = Duration.ofMinutes(2);

  private final Workload workload;
  private final ChaosCluster cluster;
  private final Recorder recorder;
  private final Set<Violation> printed = new HashSet<>();

  private Chaos(Workload workload) {
    this.workload = workload;
    this.cluster = workload.cluster();
    this.recorder = workload.recorder();
  }

  /**
   * Runs the test.
   *
   * @param arguments the directory of the distribution, the seed, {@link ScriptedRound#NAME} or
   *     {@link Upgrade#NAME}, the minutes after which no further round starts, the directory for
   *     cached packages and for the report, and optionally the faults to {@linkplain
   *     Schedule#favoring favor}
   */
  public static void main(String[] arguments) throws IOException {
    String favored = arguments.length == 5 ? arguments[4] : "";
    if (arguments.length < 4
        || arguments.length > 5
        || !String.join(" ", arguments[1], arguments[2], favored)
            .matches(
                "\\d{1,18} \\d{1,5} .*|(%s|%s) 0 ".formatted(ScriptedRound.NAME, Upgrade.NAME))) {
      System.err.println(
          "usage: Chaos DISTRIBUTION SEED MINUTES TARGET_DIRECTORY [FAVOR]; SEED and MINUTES are whole numbers,"
              + " or 'scripted 0' or 'upgrade 0' without FAVOR");
      System.exit(2);
    }
    String seed = arguments[1];
    boolean upgrade = seed.equals(Upgrade.NAME);
    Optional<Schedule> schedule =
        upgrade || seed.equals(ScriptedRound.NAME)
            ? Optional.empty()
            : Optional.of(Schedule.favoring(Long.parseLong(seed), favored));
    Prerequisites.requireRoot("the chaos test");
    Prerequisites.ensureForChaos();
    Prerequisites.ensureForFloatingAddresses();
    Path distribution = Path.of(arguments[0]).toAbsolutePath();
    int minutes = Integer.parseInt(arguments[2]);
    Path target = Path.of(arguments[3]).toAbsolutePath();
    Path report = target.resolve("chaos-reports/seed-" + seed);
    Recorder recorder = new Recorder();
    recorder.note("seed %s, %d minutes, distribution %s".formatted(seed, minutes, distribution));
    // The hook also saves the history of an interrupted run.
    Runnable save =
        () -> write(report.resolve("history.txt"), SavedHistory.format(recorder.history()));
    Runtime.getRuntime().addShutdownHook(new Thread(save));

    List<Violation> violations = new ArrayList<>();
    Path directory = Files.createTempDirectory("chaos");
    Path initial = upgrade ? Upgrade.extractPreviousRelease(directory) : distribution;
    TestBed bed =
        TestBed.builder(directory.resolve("bed"))
            .hosts(ChaosCluster.HOSTS)
            .engines(Engines.configuredOr(Engines.MIXED))
            .registry(true)
            .disks(ChaosCluster.DISK_MEBIBYTES)
            .liveRestore(false)
            .start();
    try (ChaosCluster cluster = new ChaosCluster(bed, initial, recorder);
        Workload workload = new Workload(cluster, recorder)) {
      try {
        Chaos chaos = new Chaos(workload);
        chaos.deploy(target.resolve("packages"));
        if (upgrade) {
          new Upgrade(workload, initial, distribution).run();
        } else {
          chaos.run(schedule, Duration.ofMinutes(minutes));
        }
      } catch (RuntimeException | AssertionError e) {
        violations.add(
            new Violation(
                Instant.now(), "the run was aborted: " + Throwables.getStackTraceAsString(e)));
      }
      saveLogs(cluster, report);
    } catch (TestBedException e) {
      violations.add(new Violation(Instant.now(), "the test bed failed: " + e.getMessage()));
    } finally {
      Command.of("rm", "-rf", directory.toString()).run();
    }

    History history = recorder.history();
    violations.addAll(Check.runAll(history));
    if (seed.equals(ScriptedRound.NAME)) {
      violations.addAll(ScriptedRound.missedSituations(history));
    }
    String timeline = Timeline.format(history, violations);
    write(report.resolve("timeline.txt"), timeline);
    write(
        report.resolve("footprints.txt"),
        history.all(Event.Footprint.class).stream()
            .map(it -> it + "\n")
            .collect(Collectors.joining()));
    FootprintCheck.trends(history).forEach(System.out::println);
    if (!violations.isEmpty()) {
      System.out.println("\nTimeline:\n" + timeline + "\nViolations:");
      violations.forEach(each -> System.out.println(Timeline.line(each.time(), each.message())));
    }
    String alerts = String.join("\n", AlertCheck.report(history)) + "\n";
    write(report.resolve("alerts.txt"), alerts);
    System.out.print("\nAlerts:\n" + alerts);
    System.out.printf(
        "%nSeed %s %s: %d faults, actions and remedies, %d requests, %d acknowledged rows, %d tested snapshots,"
            + " %d interrupted transfers, %d delivered POST requests.%n"
            + "The timeline and the logs are in %s.%nTo repeat the schedule, run: make chaos SEED=%1$s MINUTES=%d%s%n",
        seed,
        violations.isEmpty() ? "passed" : "FAILED",
        history.all(Disturbance.class).size(),
        history.all(Request.class).size(),
        history.all(Write.class).size(),
        history.all(Snapshot.class).size() + history.all(JournalSnapshot.class).size(),
        history.all(Interrupted.class).size(),
        history.all(Delivery.class).size(),
        report,
        minutes,
        favored.isEmpty() ? "" : " FAVOR=" + favored);
    System.exit(violations.isEmpty() ? 0 : 1);
  }

  private void deploy(Path packages) {
    CompletableFuture<Void> images =
        CompletableFuture.runAsync(() -> workload.publishImages(packages));
    cluster.form();
    images.join();
    recorder.note("deploying the workload");
    workload.deploy();
  }

  /** Runs the rounds of a schedule, or the scripted round if there is none. */
  private void run(Optional<Schedule> schedule, Duration duration) {
    workload.deployMonitoring();
    workload.mounts().deploy();
    if (schedule.isPresent()) {
      workload.deployMembers();
      workload.deployFollower();
      workload.addIdentityProvider();
    }
    try (Clients clients = new Clients(cluster, recorder, workload.orders());
        Footprints _ =
            schedule.filter(Schedule::isSteady).isPresent()
                ? new Footprints(cluster, recorder)
                : null) {
      clients.useFloatingAddress(workload.orders());
      await("the first row", () -> !recorder.history().all(Write.class).isEmpty());
      recorder.disturb(Workload.FIRST_BACKUP, workload::startBackups);
      await("the first POST request", workload.orders()::hasResponses);
      await("the first heartbeat", () -> !recorder.history().all(Heartbeat.class).isEmpty());
      Instant end = Instant.now().plus(duration);
      boolean recovered = new Recovery(workload).await(Duration.ZERO);
      if (recovered && schedule.isPresent()) {
        recovered = contendForBudget();
      }
      if (recovered && schedule.isPresent() && schedule.get().hasDrills(duration)) {
        recovered = new Drills(workload).run(schedule.get().seed());
        printNewViolations();
      }
      for (int round = 1; recovered && (round == 1 || Instant.now().isBefore(end)); round++) {
        recorder.note("round " + round);
        Optional<List<Step>> steps = schedule.map(Schedule::nextRound);
        if (!runDisasters(steps.orElse(List.of()))) {
          return;
        }
        Preview preview = Preview.prepare(workload, round);
        runConcurrently(
            Stream.concat(
                Stream.of(preview::deployAndRenew),
                steps.map(this::concurrentSteps).orElseGet(this::scriptedRound)));
        printNewViolations();
        cluster.hosts().forEach(cluster::requireDaemon);
        recovered = recover();
        if (recovered) {
          workload.journal().readCopies();
          workload.mounts().read();
          preview.awaitRemoval();
          Transfers.awaitCleanup(workload);
        }
        printNewViolations();
      }
      // The wait can take minutes, which is too long for the scripted round.
      if (recovered && schedule.isPresent()) {
        workload.receiver().awaitResolutions();
      }
    }
  }

  /**
   * Drains three nodes, of which at least two have a member, during an update of the members. No
   * fault can excuse an exceeded budget yet. Returns whether the cluster has recovered.
   */
  private boolean contendForBudget() {
    List<Step> steps = new ArrayList<>();
    for (Target target : List.of(Target.NODE_2, Target.NODE_3, Target.WORKER)) {
      steps.add(new Step(Actions.named("drain"), Duration.ZERO, Duration.ofSeconds(10), target, 0));
    }
    steps.add(
        new Step(
            Actions.named("update members"),
            Duration.ofSeconds(3),
            Duration.ZERO,
            Target.LEADER,
            0));
    runConcurrently(concurrentSteps(steps));
    boolean recovered = new Recovery(workload).await(Duration.ZERO);
    printNewViolations();
    if (recorder.history().all(MemberReport.class).stream()
        .noneMatch(it -> it.phase() == MemberReport.Phase.STOPPING && !it.address().isEmpty())) {
      throw new AssertionError("no member has logged its pre_stop hook and its address");
    }
    return recovered;
  }

  private void printNewViolations() {
    workload.collectRuns();
    workload.collectMemberReports();
    workload.orders().collect();
    Check.runAll(recorder.history()).stream()
        // A trend applies to the second half of the whole run, which is not known yet.
        .filter(each -> !each.message().startsWith(FootprintCheck.class.getSimpleName()))
        .filter(printed::add)
        .forEach(
            each -> System.out.println(Timeline.line(each.time(), "VIOLATION " + each.message())));
  }

  private boolean recover() {
    recorder.note("waiting for the cluster to recover");
    if (!new Recovery(workload).await(Duration.ZERO)) {
      return false;
    }
    recorder.note("the cluster has recovered");
    workload.backups().testNewSnapshots();
    workload.pushes().testNewImages();
    return new Recovery(workload).await(QUIET_PERIOD);
  }

  /** Runs each disaster among the steps alone, and returns whether the cluster has recovered. */
  private boolean runDisasters(List<Step> steps) {
    for (Step step : steps.stream().filter(Disasters::includes).toList()) {
      run(step);
      cluster.hosts().forEach(cluster::requireDaemon);
      if (!new Recovery(workload).await(Duration.ZERO)) {
        return false;
      }
      workload.journal().readCopies();
      workload.mounts().read();
      workload.backups().testNewSnapshots();
      printNewViolations();
    }
    return true;
  }

  private Stream<Runnable> concurrentSteps(List<Step> steps) {
    return steps.stream()
        .filter(step -> !Disasters.includes(step))
        .map(step ->
            () -> {
              sleep(step.offset());
              run(step);
            });
  }

  private Stream<Runnable> scriptedRound() {
    return ScriptedRound.SEQUENCES.stream().map(steps -> () -> steps.forEach(this::runScripted));
  }

  /** Repeats a step while other faults prevent its effect. The round fails if it never has one. */
  private void runScripted(Step step) {
    sleep(step.offset());
    var _ =
        Wait.until(
            EFFECT_TIMEOUT,
            () -> {
              // A step would otherwise fall back to another node.
              await(
                  "the database's node", () -> !workload.databaseNode().isEmpty() || retryLater());
              run(step);
              return !ScriptedRound.effects(step, recorder.history()).isEmpty() || retryLater();
            });
  }

  private static void runConcurrently(Stream<Runnable> tasks) {
    try (ExecutorService threads = Executors.newCachedThreadPool()) {
      CompletableFuture.allOf(
              tasks
                  .map(task -> CompletableFuture.runAsync(task, threads))
                  .toArray(CompletableFuture[]::new))
          .join();
    }
  }

  private void run(Step step) {
    Host host = resolve(step.target());
    Operation operation = step.operation();
    cluster.withResources(
        operation.needs(),
        host,
        () ->
            recorder.disturb(
                "%s (%s, %d s)".formatted(operation.name(), host, step.duration().toSeconds()),
                () -> operation.body().run(workload, host, step)));
  }

  private Host resolve(Target target) {
    return switch (target) {
      case DATABASE -> workload.databaseHost();
      case LEADER -> cluster.leader();
      case ADDRESS_HOLDER -> cluster.addressHolder();
      case SLOT_VOLUMES -> workload.mounts().hostOf(Mount.IMAGE);
      case HOST_PATH -> workload.mounts().hostOf(Mount.HOST);
      case NODE_1 -> cluster.bed().host(1);
      case NODE_2 -> cluster.bed().host(2);
      case NODE_3 -> cluster.bed().host(3);
      case WORKER -> cluster.bed().host(ChaosCluster.HOSTS);
    };
  }

  /** Saves the logs of all hosts, and the final state of the cluster. */
  private static void saveLogs(ChaosCluster cluster, Path report) {
    Command.of("rm", "-rf", report.toString()).run().orThrow();
    // A daemon that hangs logs nothing. The queries leave it time to write its stacks.
    cluster.hosts().forEach(host -> host.process("skepd").ifPresent(HostProcess::dumpThreads));
    for (String resource :
        List.of(
            "status",
            "services",
            "tasks",
            "volumes",
            "backups",
            "jobs",
            "gitsources",
            "floatingaddresses",
            "notifications")) {
      write(
          report.resolve(resource + ".json"),
          cluster.getFromAny("/" + resource).map(JsonNode::toPrettyString).orElse(""));
    }
    for (Host host : cluster.hosts()) {
      Command.of("cp", "-r", host.logs().toString(), report.resolve(host.name()).toString()).run();
    }
  }
}
