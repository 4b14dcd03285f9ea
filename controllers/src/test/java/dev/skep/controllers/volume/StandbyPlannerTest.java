package dev.skep.controllers.volume;

import static org.assertj.core.api.Assertions.assertThat;

import dev.skep.api.Id;
import dev.skep.api.model.DivergedCopy;
import dev.skep.api.model.Node;
import dev.skep.api.model.Reason;
import dev.skep.api.model.ReasonCode;
import dev.skep.api.model.SavedSnapshot;
import dev.skep.api.model.Standby;
import dev.skep.api.model.StandbySpec;
import dev.skep.api.model.Volume;
import dev.skep.api.model.VolumeInventory;
import dev.skep.api.model.VolumeMark;
import dev.skep.api.model.VolumeStamp;
import dev.skep.api.state.Change;
import dev.skep.api.state.Mutation;
import dev.skep.api.state.Samples;
import dev.skep.api.state.SpecModifier;
import dev.skep.api.value.StoredVolume;
import dev.skep.api.volume.FailoverAssessment;
import dev.skep.api.volume.FailoverAssessment.NoCopy;
import dev.skep.api.volume.IncompleteCopies;
import dev.skep.api.volume.Standbys;
import dev.skep.api.volume.VolumeMoves;
import dev.skep.api.volume.VolumeRecovery;
import dev.skep.controllers.ClusterFixture;
import dev.skep.controllers.placement.FailoverTargets;
import dev.skep.controllers.task.VolumeCluster;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;

/** A database on node a has the volumes {@code data} and {@code wal}. Nodes b and c are empty. */
class StandbyPlannerTest {
  private Map<String, VolumeMark> marks = Map.of();
  private static final Duration EVERY = Duration.ofSeconds(10);
  private static final Id SWITCHOVER = Samples.id("switchover");
  private static final List<String> VOLUMES = List.of("data", "wal");

  private final ClusterFixture fixture = ClusterFixture.nodes("a", "b", "c");
  private final VolumeCluster cluster = new VolumeCluster(fixture);
  private final Map<String, List<StandbyProgress.Held>> rounds = new HashMap<>();
  private final Map<String, StoredVolume> stored = new HashMap<>();
  private final Set<Id> full = new HashSet<>();
  private final List<StandbyStep.Call> calls = new ArrayList<>();
  private StandbyProgress progress = new StandbyProgress("data", fixture.state().term());
  private Predicate<StandbyStep.Call> fails = _ -> false;
  private StepFailure failure = new StepFailure("broken", false);
  private @Nullable Id unchanged;

  StandbyPlannerTest() {
    cluster.hasVolumes("a", "data", "wal");
    cluster.hasVolumes("b");
    cluster.hasVolumes("c");
    fixture.service(
        "db",
        1,
        SpecModifier.volume("data"),
        SpecModifier.volume("wal"),
        spec -> spec.withStandby(StandbySpec.every(EVERY)));
    cluster.settle();
    reportStamps("data", "wal");
  }

  private void reportStamps(String... names) {
    Map<String, VolumeStamp> stamps = new HashMap<>();
    Stream.of(names).forEach(name -> stamps.put(name, cluster.volume(name).stamp()));
    report("a", VolumeInventory.of(stamps.keySet(), List.of()).withStamps(stamps));
  }

  private void report(String node, VolumeInventory inventory) {
    fixture.apply(
        new Mutation.DescribeNode(
            Samples.id(node), fixture.node(node).description().withVolumes(inventory)));
  }

  private Standby standby() {
    return Standbys.of(cluster.volume("data"));
  }

  private Standbys.Group group() {
    return Standbys.groupOf(fixture.state(), "data").orElseThrow();
  }

  private Standby.Round latest() {
    return group().latest().orElseThrow();
  }

  private String problem() {
    return group().problem().map(Reason::message).orElse("");
  }

  private void zone(String node, String zone) {
    fixture.node(node, it -> it.withMeta(it.meta().withLabels(Map.of("zone", zone))));
  }

  /** Lets time pass, performs steps until the planner waits, and returns the kinds of the calls. */
  private List<String> runAfter(Duration time) {
    fixture.advanceTime(time);
    calls.clear();
    for (int i = 0; i < 100; i++) {
      StandbyStep step = StandbyPlanner.next(fixture.state(), progress, fixture.now());
      progress.begin(step, fixture.now());
      switch (step) {
        case StandbyStep.Wait(Duration delay) when delay.isPositive() -> {
          return calls.stream()
              .filter(it -> !(it instanceof StandbyStep.Check))
              .map(it -> it.getClass().getSimpleName())
              .toList();
        }
        case StandbyStep.Update update -> {
          update.volumes().forEach(fixture::put);
          progress.afterUpdate(update, fixture.state(), fixture.now());
        }
        case StandbyStep.Call call -> perform(call);
        default -> {}
      }
    }
    throw new AssertionError("the planner does not wait: " + calls);
  }

  private List<String> run() {
    return runAfter(Duration.ZERO);
  }

  private static String key(String volume, Standby.Copy copy) {
    return volume + "@" + copy.hostname();
  }

  private List<StandbyProgress.Held> held(String volume, Standby.Copy copy) {
    return rounds.getOrDefault(key(volume, copy), List.of());
  }

  private void create(String volume, Standby.Copy copy) {
    stored.put(
        key(volume, copy), new StoredVolume(volume, Map.of(), Map.of(), true, copy.id(), true, ""));
    progress.afterCreation(volume);
  }

  private void perform(StandbyStep.Call call) {
    calls.add(call);
    if (fails.test(call)) {
      progress.afterFailure(call, failure, fixture.now());
      return;
    }
    switch (call) {
      case StandbyStep.Reopen reopen -> progress.afterReopening(reopen, false, fixture.now());
      case StandbyStep.Check check -> {
        Map<String, List<StandbyProgress.Held>> found = new HashMap<>();
        check.copies().forEach((name, copy) -> found.put(name, held(name, copy)));
        progress.afterCheck(check, found, fixture.now());
      }
      case StandbyStep.Inspect(StandbyStep.Plan plan) -> {
        Map<String, StandbyProgress.Observation> found = new HashMap<>();
        plan.targets()
            .forEach((name, copy) ->
                found.put(
                    name,
                    new StandbyProgress.Observation(
                        held(name, copy), Optional.ofNullable(stored.get(key(name, copy))))));
        progress.afterInspection(found);
      }
      case StandbyStep.Measure measure ->
          progress.afterMeasurement(
              measure, "x", 2, full.contains(measure.node()) ? 1 : 2, fixture.now());
      case StandbyStep.Capture capture ->
          progress.afterCapture(
              new StandbyProgress.Captured(
                  Objects.requireNonNullElse(unchanged, capture.id()),
                  fixture.now(),
                  Duration.ZERO,
                  Map.of(),
                  marks));
      case StandbyStep.Create create -> create(create.volume(), create.copy());
      case StandbyStep.Reuse reuse -> create(reuse.volume(), reuse.copy());
      case StandbyStep.Inherit inherit -> {
        Standby.Round round = inherit.round();
        rounds.putIfAbsent(
            key(inherit.volume(), round.copy()),
            List.of(new StandbyProgress.Held(round.capture(), round.capturedAt())));
        progress.afterInheriting(inherit, held(inherit.volume(), round.copy()));
      }
      case StandbyStep.Send send -> {
        Stream<StandbyProgress.Held> kept =
            held(send.volume(), send.copy()).stream()
                .filter(it -> send.keep().map(it.capture()::equals).orElse(true))
                .limit(1);
        rounds.put(
            key(send.volume(), send.copy()),
            Stream.concat(
                    Stream.of(new StandbyProgress.Held(send.capture(), send.capturedAt())), kept)
                .toList());
        progress.afterSend(send.volume());
      }
    }
  }

  @Test
  void roundIsNotCommittedAfterASwitchoverThatThePlannerHasMissed() {
    run();
    fails =
        call -> {
          if (call instanceof StandbyStep.Send send && send.volume().equals("wal")) {
            fails = _ -> false;
            Volume.Move move = new Volume.Move(send.copy().node(), SWITCHOVER);
            fixture.put(cluster.volume("data").withMove(move));
            fixture.put(cluster.volume("data").withMove(null));
            // Its pass keeps only the committed round.
            rounds.put(
                key("data", latest().copy()),
                List.of(new StandbyProgress.Held(latest().capture(), latest().capturedAt())));
          }
          return false;
        };

    runAfter(EVERY);

    assertThat(held("data", latest().copy()))
        .extracting(StandbyProgress.Held::capture)
        .contains(latest().capture());
  }

  @Test
  void roundsStartAtTheInterval() {
    assertThat(group().isStale(fixture.now())).isFalse();
    assertThat(run())
        .containsExactly("Measure", "Inspect", "Capture", "Create", "Create", "Send", "Send");
    assertThat(runAfter(EVERY.minusSeconds(1))).isEmpty();
    Volume before = cluster.volume("data");

    assertThat(runAfter(Duration.ofSeconds(1)))
        .containsExactly("Inspect", "Capture", "Send", "Send");

    assertThat(latest().capturedAt()).isEqualTo(fixture.now());
    assertThat(Standbys.isRoundResult(new Change.Updated(before, cluster.volume("data")))).isTrue();
    assertThat(group().isStale(fixture.now().plusSeconds(50))).isFalse();
    assertThat(group().isStale(fixture.now().plusSeconds(51))).isTrue();
    assertThat(VolumeMoves.allPulls(fixture.state(), Samples.id("b"))).hasSize(1);
    reportCopies(Samples.id("b"));
    assertThat(CleanupPlanner.abandoned(fixture.state())).isEmpty();
  }

  @Test
  void unchangedVolumesOfAStoppedServiceAreNotSent() {
    run();
    unchanged = latest().capture();
    fixture.updateService("db", SpecModifier.replicas(0));
    cluster.settle();

    assertThat(runAfter(EVERY)).containsExactly("Inspect", "Capture");
    assertThat(latest().capturedAt()).isEqualTo(fixture.now());
  }

  @Test
  void roundThatReachesOnlyOneVolumeIsNotCommittedAndRetriesSlowDown() {
    run();
    Standby.Round first = latest();
    fails = call -> call instanceof StandbyStep.Send send && send.volume().equals("wal");

    runAfter(EVERY);
    assertThat(runAfter(EVERY)).contains("Capture");
    assertThat(runAfter(EVERY)).isEmpty();

    assertThat(latest()).isEqualTo(first);
    assertThat(held("data", first.copy())).anyMatch(it -> it.capture().equals(first.capture()));
    assertThat(problem()).isEqualTo("broken");
    assertThat(standby().skippedRounds()).isEqualTo(2);
    fails = _ -> false;
    runAfter(EVERY);
    assertThat(problem()).isEmpty();
  }

  @Test
  void taskThatStartsDuringACaptureIsAProblemOnlyIfThatRepeats() {
    Reason started = ReasonCode.CAPTURE_WRITER_STARTED.of("db.1", "a");
    failure = new StepFailure(started.message(), false, started);
    fails = call -> call instanceof StandbyStep.Capture;

    assertThat(run()).contains("Capture");
    assertThat(problem()).isEmpty();

    runAfter(Duration.ofMinutes(1));
    runAfter(Duration.ofMinutes(1));
    assertThat(problem()).isEqualTo(started.message());
  }

  @Test
  void addedVolumePreventsAPromotionUntilARoundCoversIt() {
    run();
    fixture.updateService("db", SpecModifier.volume("x"));
    cluster.settleAfter(Duration.ofSeconds(1));
    reportStamps("data", "wal", "x");
    assertThat(group().latest()).isEmpty();

    run();

    assertThat(group().names()).containsExactly("data", "wal", "x");
    assertThat(latest().copy().hostname()).isEqualTo("b");
  }

  @Test
  void roundOfALostPrimaryIsKeptIfAFailedSwitchoverMayHaveCompletedItsCopy() {
    run();
    Standby.Round round = latest();
    rounds.clear();
    cluster.hasStamp("b", "data", cluster.volume("data").stamp());
    fixture.put(cluster.volume("data").withMoveFailure(ReasonCode.VOLUME_MOVE_FAILED.of("b")));
    fixture.node("a", Node.State.DOWN);
    progress = new StandbyProgress("data", fixture.state().term());

    run();

    assertThat(standby().latest()).isEqualTo(round);
  }

  @Test
  void deletedCopyIsRebuilt() {
    run();
    rounds.clear();
    stored.clear();

    assertThat(runAfter(StandbyPlanner.CHECK_INTERVAL)).contains("Create");
    assertThat(latest().capturedAt()).isEqualTo(fixture.now());
  }

  @Test
  void restoredClusterStateLearnsTheLaterRoundOfTheCopies() {
    run();
    List<Volume> saved = group().volumes();
    runAfter(EVERY);
    runAfter(EVERY);
    Standby.Round actual = latest();
    saved.forEach(it -> fixture.put(cluster.volume(it.name()).withStandby(it.standby())));
    fixture.node("a", Node.State.DOWN);
    progress = new StandbyProgress("data", fixture.state().term());

    assertThat(run()).isEmpty();
    assertThat(latest()).isEqualTo(actual);
  }

  @Test
  void groupLearnsTheLaterRoundTogetherIfOneCopyStillHoldsTheRestoredOne() {
    run();
    List<Volume> saved = group().volumes();
    Standby.Round restored = latest();
    runAfter(EVERY);
    Standby.Round actual = latest();
    // The next round has begun to write to one copy, which gave up its older round.
    rounds.put(key("data", actual.copy()), held("data", actual.copy()).subList(0, 1));
    assertThat(StandbyProgress.holds(held("data", actual.copy()), restored.capture())).isFalse();
    assertThat(StandbyProgress.holds(held("wal", actual.copy()), restored.capture())).isTrue();
    saved.forEach(it -> fixture.put(cluster.volume(it.name()).withStandby(it.standby())));
    fixture.node("a", Node.State.DOWN);
    progress = new StandbyProgress("data", fixture.state().term());

    assertThat(run()).isEmpty();
    assertThat(latest()).isEqualTo(actual);
  }

  @Test
  void laterRoundIsNotLearnedIfAnotherVolumeOfTheGroupHasNoRound() {
    run();
    Standby restored = standby();
    runAfter(EVERY);
    runAfter(EVERY);
    fixture.put(cluster.volume("data").withStandby(restored));
    fixture.put(
        cluster.volume("wal").withStandby(Standbys.of(cluster.volume("wal")).withLatest(null)));
    fixture.node("a", Node.State.DOWN);
    progress = new StandbyProgress("data", fixture.state().term());

    run();

    assertThat(standby().latest()).isEqualTo(restored.latest());
  }

  @Test
  void copyOfARecreatedVolumeIsKeptEvenIfNoServiceAsksForIt() {
    run();
    Standby.Round round = latest();
    cluster.hasVolumes("a", "data", "wal");

    assertThat(runAfter(EVERY)).isEmpty();
    assertThat(problem()).contains("does not have the current data");
    fixture.removeService("db");
    cluster.settle();
    cluster.hasVolumes("a");
    runAfter(EVERY);

    assertThat(standby().latest()).isEqualTo(round);
    assertThat(Standbys.of(cluster.volume("data").released(List.of())).retained())
        .containsExactly(round);
    assertThat(
            Standbys.of(
                Standbys.restoredOn(fixture.state(), cluster.volume("data"), fixture.node("c"))))
        .isEqualTo(Standby.NONE.withRetained(List.of(round)));
  }

  @Test
  void copyOfAnIntactVolumeIsKeptWithThatOfAMissingOne() {
    run();
    reportStamps("data");
    fixture.removeService("db");
    cluster.settle();

    run();

    assertThat(Standbys.latest(Standbys.members(fixture.state(), cluster.volume("wal"))))
        .isPresent();
    assertThat(Standbys.members(fixture.state(), cluster.volume("wal"))).hasSize(2);
  }

  @Test
  void bindingKeepsTheRoundOnlyWhileTheDataIsTheSame() {
    run();
    Volume volume = cluster.volume("data");

    assertThat(Standbys.of(volume.boundTo(fixture.node("c"))).latest()).isEqualTo(latest());
    assertThat(Standbys.of(volume.boundTo(fixture.node("b"))).copies()).isEmpty();
    assertThat(Standbys.restoredOn(fixture.state(), volume, fixture.node("a")).hasStandbyRounds())
        .isFalse();
  }

  @Test
  void removingTheKeyDropsTheStandby() {
    run();
    fixture.updateService("db", spec -> spec.withStandby(null));

    assertThat(StandbyPlanner.keys(fixture.state())).containsExactlyElementsOf(VOLUMES);
    run();

    assertThat(cluster.volume("data").standby()).isNull();
  }

  @Test
  void moveInterruptsACallAndAHungNodeTimesOut() {
    run();
    fixture.advanceTime(EVERY);
    progress.checkedAt = fixture.now();
    progress.checked = true;
    StandbyStep.Call call =
        (StandbyStep.Call) StandbyPlanner.next(fixture.state(), progress, fixture.now());
    progress.begin(call, fixture.now());
    Function<Duration, Optional<StandbyStep>> after =
        time ->
            StandbyPlanner.interruption(
                fixture.state(), progress, call, fixture.now(), fixture.now().plus(time));

    assertThat(after.apply(Duration.ZERO)).isEmpty();
    assertThat(after.apply(StandbyPlanner.QUERY_TIMEOUT))
        .containsInstanceOf(StandbyStep.Abort.class);
    fixture.put(
        cluster.volume("wal").withMove(new Volume.Move(Samples.id("c"), Samples.id("move"))));
    assertThat(after.apply(Duration.ZERO)).containsInstanceOf(StandbyStep.Wait.class);
    assertThat(run()).isEmpty();
  }

  @Test
  void nodeInAnotherZoneIsPreferred() {
    zone("a", "east");
    zone("b", "east");
    zone("c", "west");
    fixture.updateService(
        "db",
        spec ->
            spec.withTask(
                spec.task()
                    .withPlacement(
                        spec.task().placement().withSpread(List.of("node.labels.zone")))));

    run();

    assertThat(latest().copy().hostname()).isEqualTo("c");
  }

  @Test
  void problemExplainsEachNodeUntilOneBecomesSuitable() {
    cluster.hasVolumes("b", "wal");
    full.add(Samples.id("c"));

    run();
    assertThat(problem()).contains("node b has another volume named wal", "has room for 1B");
    assertThat(group().isStale(fixture.now())).isTrue();

    cluster.hasVolumes("b");
    run();
    assertThat(latest().copy().hostname()).isEqualTo("b");
  }

  @Test
  void problemDoesNotAdviseDeletingADivergedCopy() {
    cluster.hasVolumes("b", "data");
    full.add(Samples.id("c"));
    DivergedCopy copy = new DivergedCopy(Samples.id("b"), "b", 0, fixture.now(), fixture.now());
    fixture.apply(new Mutation.Put(cluster.volume("data").leaving(copy)));

    run();

    assertThat(problem()).contains("b keeps the diverged copy of data").doesNotContain("volume rm");
  }

  @Test
  void nodeThatViolatesAConstraintReceivesNoRoundEvenIfItIsTheLastOne() {
    run();
    fixture.updateService("db", SpecModifier.constraints("node.hostname == a"));

    assertThat(runAfter(EVERY)).isEmpty();
    assertThat(standby().target()).isNull();
    assertThat(latest().copy().hostname()).isEqualTo("b");
  }

  @Test
  void lostNodeIsReplacedAfterAGracePeriodAndKeepsTheLatestRoundUntilThen() {
    run();
    fixture.node("b", Node.State.DOWN);
    assertThat(runAfter(EVERY)).isEmpty();
    assertThat(problem()).contains("node b is down");
    fails = StandbyStep.Send.class::isInstance;

    runAfter(StandbyPlanner.OUTAGE_TIMEOUT);
    assertThat(standby().copies().map(Standby.Copy::hostname)).containsExactly("c", "b");

    fails = _ -> false;
    runAfter(EVERY);
    assertThat(standby().copies().map(Standby.Copy::hostname)).containsExactly("c");
  }

  @Test
  void drainedNodeIsReplacedUnlessThereIsNoOther() {
    run();
    fixture.node("b", Node.Availability.DRAIN).node("c", Node.Availability.DRAIN);
    assertThat(runAfter(EVERY)).contains("Send").doesNotContain("Create");

    fixture.node("c", Node.Availability.ACTIVE);
    run();
    assertThat(latest().copy().hostname()).isEqualTo("c");
  }

  @Test
  void nodeThatKeepsFailingIsReplaced() {
    run();
    fails = call -> call instanceof StandbyStep.Send send && send.copy().hostname().equals("b");

    for (int i = 0; i < StandbyPlanner.MAX_TARGET_FAILURES; i++) {
      runAfter(Duration.ofMinutes(1));
    }

    assertThat(latest().copy().hostname()).isEqualTo("c");
  }

  @Test
  void failedSwitchoversDoNotDelayTheReplacementOfANodeThatKeepsFailing() {
    run();
    fails = call -> call instanceof StandbyStep.Send send && send.copy().hostname().equals("b");

    for (int i = 0; i < StandbyPlanner.MAX_TARGET_FAILURES; i++) {
      fixture.put(cluster.volume("data").withMove(new Volume.Move(Samples.id("b"), SWITCHOVER)));
      fixture.put(cluster.volume("data").withMove(null));
      runAfter(Duration.ofMinutes(1));
    }

    assertThat(latest().copy().hostname()).isEqualTo("c");
  }

  @Test
  void volumeWhoseCompanionWasRestoredElsewhereIsRestoredTooIfPossible() {
    run();
    fixture.node("a", Node.State.DOWN);
    fixture.put(cluster.volume("wal").withStandby(null).withNode(Samples.id("b")));
    List<Volume> rest = List.of(cluster.volume("data"));

    assertThat(
            findings(FailoverAssessment.ReplacedCompanion.class, rest).getFirst().cause().message())
        .contains("together with volume wal");
    assertThat(findings(NoCopy.class, rest)).isEmpty();

    fixture.put(
        Samples.backup("nightly", "data")
            .addLastSnapshot(
                new SavedSnapshot("data", "0123abcd", Samples.id("a"), fixture.now(), false)));

    assertThat(findings(NoCopy.class, rest)).isNotEmpty();
    assertThat(VolumeRecovery.options(fixture.state(), "data").message())
        .startsWith("power off node a and run 'skep volume restore --force data'");
  }

  private <T> List<T> findings(Class<T> type, List<Volume> volumes) {
    return FailoverTargets.assess(fixture.state(), volumes).findings().stream()
        .filter(type::isInstance)
        .map(type::cast)
        .toList();
  }

  /** Leaves the volumes as a switchover from node c does. */
  private void switchOverFromC() {
    Map<String, VolumeStamp> outdated = new HashMap<>();
    for (String name : VOLUMES) {
      Volume volume = cluster.volume(name);
      Volume before = volume.withNode(Samples.id("c")).withHostname("c");
      fixture.put(
          volume.withStandby(
              Standbys.reversed(before, Samples.id("a"), SWITCHOVER, fixture.now())));
      stored.put(name + "@c", new StoredVolume(name, Map.of(), Map.of(), true, "", false, ""));
      outdated.put(name, new VolumeStamp(volume.id(), volume.generation(), "a", false));
    }
    report("c", VolumeInventory.of(VOLUMES, List.of()).withStamps(outdated));
  }

  @Test
  void dataOfTheFormerPrimaryIsKeptAsARoundWhileTheFirstOneIsSent() {
    switchOverFromC();
    fails = call -> call instanceof StandbyStep.Send;

    assertThat(run()).startsWith("Inherit").contains("Send").doesNotContain("Reuse");

    assertThat(latest().capture()).isEqualTo(SWITCHOVER);
    assertThat(calls)
        .filteredOn(StandbyStep.Send.class::isInstance)
        .allSatisfy(call -> assertThat(((StandbyStep.Send) call).keep()).contains(SWITCHOVER));
  }

  @Test
  void formerPrimaryBecomesTheStandbyWithoutTheNewPrimary() {
    switchOverFromC();
    fixture.node("a", Node.State.DOWN);
    fails = call -> call instanceof StandbyStep.Inherit inherit && inherit.volume().equals("wal");
    for (int i = 0; i <= StandbyRepair.MAX_INHERIT_REFUSALS; i++) {
      assertThat(runAfter(StandbyPlanner.CHECK_INTERVAL)).containsOnly("Inherit");
    }
    assertThat(VolumeRecovery.options(fixture.state(), "data").message())
        .startsWith("fail over as soon as");
    assertThat(findings(NoCopy.class, group().volumes()).getFirst().cause().message())
        .contains("until node c is ready", "broken");

    fails = _ -> false;
    runAfter(StandbyPlanner.CHECK_INTERVAL);

    assertThat(findings(NoCopy.class, group().volumes())).isEmpty();
  }

  @Test
  void previousCopyThatCannotBecomeARoundIsReusedAfterACapture() {
    switchOverFromC();
    fails = call -> call instanceof StandbyStep.Inherit;
    for (int i = 1; i < StandbyRepair.MAX_INHERIT_REFUSALS; i++) {
      assertThat(runAfter(StandbyPlanner.CHECK_INTERVAL)).containsExactly("Inherit");
    }

    assertThat(runAfter(StandbyPlanner.CHECK_INTERVAL))
        .containsSubsequence("Capture", "Reuse", "Reuse", "Send");
    assertThat(standby().previousNodes()).isEmpty();
  }

  @Test
  void volumeThatAUserHasCreatedInPlaceOfThePreviousCopyIsNotReused() {
    switchOverFromC();
    cluster.hasVolumes("c", "data", "wal");
    fails = call -> call instanceof StandbyStep.Inherit || call instanceof StandbyStep.Reuse;

    for (int i = 0; i <= StandbyRepair.MAX_INHERIT_REFUSALS; i++) {
      assertThat(runAfter(StandbyPlanner.CHECK_INTERVAL)).doesNotContain("Reuse");
    }

    assertThat(latest().copy().hostname()).isEqualTo("b");
  }

  @Test
  void formerPrimaryThatIsUnreachableForAMomentKeepsItsRound() {
    switchOverFromC();
    failure = new StepFailure("unreachable", true);
    fails = call -> call instanceof StandbyStep.Inherit;
    for (int i = 0; i <= StandbyRepair.MAX_INHERIT_REFUSALS; i++) {
      assertThat(runAfter(StandbyPlanner.CHECK_INTERVAL)).containsExactly("Inherit");
    }

    assertThat(runAfter(StandbyPlanner.OUTAGE_TIMEOUT)).contains("Reuse");
  }

  @Test
  void formerPrimaryThatIsDownHasTheOnlyCopy() {
    switchOverFromC();
    fixture.node("a", Node.State.DOWN);
    fixture.node("c", Node.State.DOWN);
    run();

    assertThat(Standbys.hasOnlyCopy(fixture.state(), "data", Samples.id("c"))).isTrue();
    assertThat(VolumeRecovery.failover(fixture.state(), "data").orElseThrow().message())
        .contains("node c");
  }

  @Test
  void switchoverIsNoRoundIfOneCopyLacksIt() {
    switchOverFromC();
    fixture.node("a", Node.State.DOWN);
    rounds.put("wal@c", List.of());

    run();

    assertThat(group().latest()).isEmpty();
    assertThat(Standbys.of(cluster.volume("wal")).inherited()).isNull();
  }

  @Test
  void strictestSettingsOfAllServicesApply() {
    StandbySpec other =
        new StandbySpec(
            Duration.ofHours(1),
            Duration.ofMillis(500),
            StandbySpec.Failover.AUTOMATIC,
            Duration.ofHours(2));
    fixture.service("export", 0, SpecModifier.volume("wal"), spec -> spec.withStandby(other));

    assertThat(group().spec()).isEqualTo(StandbySpec.every(EVERY).withMaxPause(other.maxPause()));
  }

  @Test
  void eachSlotHasItsOwnGroup() {
    fixture.service(
        "shard",
        2,
        SpecModifier.volume("shard-{{.Task.Slot}}"),
        spec -> spec.withStandby(StandbySpec.every(EVERY)));
    cluster.settle();

    assertThat(StandbyPlanner.keys(fixture.state())).containsExactly("data", "shard-1", "shard-2");
  }

  @Test
  void nodesThatAllKeepFailingAreNotTriedInTurn() {
    fixture.updateService("db", spec -> spec.withStandby(StandbySpec.every(Duration.ofHours(1))));
    fails = StandbyStep.Send.class::isInstance;

    int pauses = 0;
    for (int minute = 0; minute < 60; minute++) {
      stored.clear();
      pauses += Collections.frequency(runAfter(Duration.ofMinutes(1)), "Capture");
    }

    // A new target starts with the shortest delay.
    assertThat(pauses).isLessThanOrEqualTo(3 * StandbyPlanner.MAX_TARGET_FAILURES);
  }

  @Test
  void abandonedCopyOnTheTargetIsLeftToTheCleanup() {
    fails = StandbyStep.Create.class::isInstance;
    run();
    String abandoned = "earlier" + IncompleteCopies.idSuffix(cluster.volume("data"));
    String own = Objects.requireNonNull(Standbys.of(cluster.volume("wal")).target()).id();

    report("b", VolumeInventory.EMPTY.withIncomplete(Map.of("data", abandoned, "wal", own)));

    assertThat(CleanupPlanner.abandoned(fixture.state()))
        .extracting(it -> it.copy().id())
        .containsExactly(abandoned);
  }

  /** Node b joins again under a new ID, and has not reported its volumes yet. */
  private Id rejoin() {
    fixture.node("c", Node.State.DOWN).node("b", Node.State.DOWN);
    Node node = Samples.node("b2");
    fixture.put(node.withMeta(node.meta().withName("b")));
    fixture.apply(new Mutation.ReportNode(node.id(), new Node.Status(Node.State.READY, "", "")));
    return node.id();
  }

  private void reportCopies(Id node) {
    Map<String, String> copies = new HashMap<>();
    for (Volume volume : group().volumes()) {
      copies.put(volume.name(), Objects.requireNonNull(Standbys.of(volume).latest()).copy().id());
    }
    Node.Description description = fixture.state().node(node).orElseThrow().description();
    fixture.apply(
        new Mutation.DescribeNode(
            node, description.withVolumes(VolumeInventory.EMPTY.withIncomplete(copies))));
  }

  @Test
  void hostThatJoinsAgainKeepsItsCopies() {
    run();
    Standby.Round round = latest();
    Id successor = rejoin();
    reportCopies(successor);
    assertThat(CleanupPlanner.abandoned(fixture.state())).isEmpty();

    assertThat(runAfter(EVERY)).containsExactly("Inspect", "Capture", "Send", "Send");

    assertThat(standby().copies())
        .containsExactly(new Standby.Copy(successor, "b", round.copy().id()));
  }

  @Test
  void hostThatJoinsAgainKeepsItsCopiesEvenIfItReportsThemLate() {
    run();
    Standby.Round round = latest();
    Id successor = rejoin();
    fails = StandbyStep.Inspect.class::isInstance;
    runAfter(StandbyPlanner.OUTAGE_TIMEOUT);
    assertThat(standby().copies()).hasSize(2);

    reportCopies(successor);
    run();

    assertThat(standby().copies())
        .containsExactly(new Standby.Copy(successor, "b", round.copy().id()));
  }

  @Test
  void roundCommitsTheMarkOfItsCaptureWithoutChangingAnyAssignment() {
    run();
    Volume before = cluster.volume("data");
    marks = Map.of("data", new VolumeMark(before.generation(), 7));

    runAfter(EVERY);

    assertThat(cluster.volume("data").position()).isEqualTo(7);
    assertThat(Standbys.isRoundResult(new Change.Updated(before, cluster.volume("data")))).isTrue();
  }

  /** The manager and the primary are one host, which was restored from an image. */
  @Test
  void markOfARoundThatTheStateLacksIsRecordedBeforeTheNextCapture() {
    fixture.finalizeUpgrade();
    run();
    long generation = cluster.volume("data").generation();
    rounds.put(
        key("data", latest().copy()),
        List.of(
            new StandbyProgress.Held(
                Samples.id("lost"), fixture.now(), new VolumeMark(generation, 9)),
            new StandbyProgress.Held(
                latest().capture(), fixture.now(), new VolumeMark(generation - 1, 20))));
    List<Long> expected = new ArrayList<>();
    fails =
        call ->
            call instanceof StandbyStep.Capture && expected.add(cluster.volume("data").position());

    runAfter(EVERY);

    assertThat(expected).containsExactly(9L);
  }
}
