package dev.skep.controllers.volume;

import static org.assertj.core.api.Assertions.assertThat;

import dev.skep.api.Id;
import dev.skep.api.model.Event;
import dev.skep.api.model.Metadata;
import dev.skep.api.model.Node;
import dev.skep.api.model.ReasonCode;
import dev.skep.api.model.Service;
import dev.skep.api.model.ServiceSpec;
import dev.skep.api.model.Standby;
import dev.skep.api.model.StandbySpec;
import dev.skep.api.model.Volume;
import dev.skep.api.state.ApplyResult;
import dev.skep.api.state.ClusterState;
import dev.skep.api.state.LogEntry;
import dev.skep.api.state.Mutation;
import dev.skep.api.state.Samples;
import dev.skep.api.state.SpecModifier;
import dev.skep.api.state.Transaction;
import dev.skep.api.value.Kind;
import dev.skep.api.volume.Standbys;
import dev.skep.api.wire.agent.SessionMessage.PullResult;
import dev.skep.api.wire.rest.HealthView;
import dev.skep.controllers.Observations;
import dev.skep.controllers.Plan;
import dev.skep.controllers.health.StandbyHealth;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Supplier;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** The service has two volumes and an interval of one minute, so a round is stale after 150 s. */
class StandbyHealthControllerTest {
  private static final List<String> VOLUMES = List.of("data", "wal");
  private static final Node PRIMARY = Samples.node("a");
  private static final Node SECOND = Samples.node("b");
  private static final Standby.Copy COPY = new Standby.Copy(SECOND.id(), "b", "copy");
  private static final Standby CHOSEN = Standby.NONE.withTarget(COPY);

  private final StandbyHealthController controller = new StandbyHealthController();
  private final Map<Id, Instant> timers = new HashMap<>();
  private ClusterState state = ClusterState.EMPTY;
  private Instant now = Instant.EPOCH.plus(Duration.ofDays(1));

  @BeforeEach
  void createService() {
    ServiceSpec spec =
        SpecModifier.applyAll(
                Samples.spec("db", 1), SpecModifier.volume("data"), SpecModifier.volume("wal"))
            .withStandby(StandbySpec.every(Duration.ofMinutes(1)));
    List<Mutation> mutations = new ArrayList<>(Samples.create(spec));
    mutations.addAll(List.of(new Mutation.Put(PRIMARY), new Mutation.Put(SECOND)));
    for (String name : VOLUMES) {
      Metadata meta = Metadata.of(Samples.id(name), name, Map.of());
      mutations.add(new Mutation.Put(Volume.bound(meta, PRIMARY).withStamped(true)));
    }
    commit(mutations);
  }

  /** Reconciles only the keys that the controller asks for, so that a missed one fails a test. */
  private void commit(List<Mutation> mutations) {
    Transaction transaction = Transaction.of(Samples.id("tx" + state.revision()), mutations);
    ApplyResult result = state.apply(new LogEntry(transaction, now));
    state = result.state();
    result.changes().stream()
        .flatMap(change -> controller.affectedKeys(change, state).stream())
        .distinct()
        .toList()
        .forEach(this::reconcile);
  }

  private void reconcile(Id key) {
    timers.remove(key);
    Plan plan =
        controller
            .observe(state, Observations.none(), key)
            .map(view -> controller.plan(view, now))
            .orElse(Plan.empty());
    plan.requeueAt().ifPresent(time -> timers.put(key, time));
    List<Mutation> mutations = new ArrayList<>(plan.mutations());
    plan.waitReasons().stream()
        .filter(it -> !state.waitReason(it.object()).equals(it.reason()))
        .map(it -> new Mutation.SetWaitReason(it.kind(), it.object(), it.reason().orElse(null)))
        .forEach(mutations::add);
    if (!mutations.isEmpty()) {
      commit(mutations);
    }
  }

  private void advance(long seconds) {
    now = now.plusSeconds(seconds);
    Map.copyOf(timers)
        .forEach((key, time) -> {
          if (!time.isAfter(now)) {
            reconcile(key);
          }
        });
  }

  private void set(Standby standby) {
    commit(state.volumes().<Mutation>map(it -> new Mutation.Put(it.withStandby(standby))).toList());
  }

  private void completeRound(long ageSeconds) {
    Instant captured = now.minusSeconds(ageSeconds);
    set(CHOSEN.withLatest(new Standby.Round(COPY, Samples.id("r"), captured, Duration.ZERO, 1)));
  }

  private HealthView health() {
    return new StandbyHealth(state, Standbys.groups(state).getFirst()).at(now);
  }

  private List<String> events() {
    return state.events().map(Event::reason).filter(it -> it.startsWith("Standby")).toList();
  }

  @Test
  void copyBecomesStaleWithoutAnyCommit() {
    completeRound(0);
    advance(150);
    assertThat(health().reason()).isEqualTo("StandbyCurrent");
    assertThat(events()).isEmpty();

    advance(1);
    assertThat(health().message()).contains("slow or stuck");
    assertThat(events()).containsExactly("StandbyDegraded");
  }

  @Test
  void failureOfThePrimaryIsReportedBeforeAStandbyHasBeenChosen() {
    commit(
        List.of(new Mutation.ReportNode(PRIMARY.id(), new Node.Status(Node.State.DOWN, "", ""))));

    assertThat(events()).containsExactly("StandbyDegraded");
  }

  @Test
  void roundsThatAreTooSlowProduceOneEvent() {
    for (int round = 0; round < 5; round++) {
      completeRound(100);
      advance(100);
    }
    completeRound(100);
    assertThat(health().reason()).isEqualTo("StandbyStale");
    assertThat(events()).containsExactly("StandbyDegraded");

    completeRound(10);
    assertThat(events()).containsExactly("StandbyDegraded", "StandbyRecovered");
  }

  @Test
  void causeNamesAMoveButNotABackup() {
    completeRound(200);
    Volume data = state.volumeByName("data").orElseThrow();
    commit(List.of(new Mutation.Put(data.withHold(new Volume.Hold(Samples.id("run"), now)))));
    assertThat(health().message()).doesNotContain("rounds wait");

    Volume.Move move = new Volume.Move(SECOND.id(), Samples.id("move"));
    commit(List.of(new Mutation.Put(data.withMove(move))));
    assertThat(health().message()).contains("rounds wait for the move");
  }

  @Test
  void firstCopyIsNoAlarmUntilItTakesHours() {
    set(CHOSEN);
    advance(3_600);
    assertThat(health().state()).isEqualTo(HealthView.PROGRESSING);
    assertThat(events()).isEmpty();

    advance(6 * 3_600);
    assertThat(events()).containsExactly("StandbyDegraded");
  }

  @Test
  void standbyThatNeverGetsANodeIsReported() {
    advance(61);

    assertThat(health().reason()).isEqualTo("StandbyUnavailable");
    assertThat(events()).containsExactly("StandbyDegraded");
  }

  @Test
  void failingFirstCopiesProduceOneEvent() {
    for (int attempt = 0; attempt < 3; attempt++) {
      set(CHOSEN.withProblem(ReasonCode.NO_ELIGIBLE_NODE.of()));
      set(CHOSEN);
    }

    assertThat(events()).containsExactly("StandbyDegraded");
  }

  @Test
  void recentCopyOnALostNodeIsNoProtection() {
    completeRound(0);
    commit(List.of(new Mutation.Delete(Kind.NODE, SECOND.id())));

    assertThat(health().reason()).isEqualTo("StandbyUnavailable");
    assertThat(events()).containsExactly("StandbyDegraded");
  }

  @Test
  void reportEndsWhenTheServiceIsRemoved() {
    completeRound(200);
    commit(List.of(new Mutation.Put(state.serviceByName("db").orElseThrow().markRemoving())));

    assertThat(events()).contains("StandbyDisabled");
    assertThat(state.volumes()).allMatch(volume -> state.waitReason(volume.id()).isEmpty());
  }

  @Test
  void changesOfUnrelatedObjectsWakeNoStandby() {
    completeRound(0);
    Node third = Samples.node("c");
    Volume other = Volume.bound(Metadata.of(Samples.id("files"), "files", Map.of()), third);
    List<Mutation> mutations =
        new ArrayList<>(Samples.create(SpecModifier.volume("files").apply(Samples.spec("web", 1))));
    mutations.addAll(List.of(new Mutation.Put(third), new Mutation.Put(other)));

    ApplyResult result =
        state.apply(new LogEntry(Transaction.of(Samples.id("unrelated"), mutations), now));

    assertThat(result.changes())
        .noneMatch(change -> StandbyPlanner.isAffectedBy(change, result.state()))
        .flatMap(change -> controller.affectedKeys(change, result.state()))
        .containsOnly(other.id());
  }

  @Test
  void serviceWithoutAStandbyThatAddsAVolumeToTheGroupWakesIt() {
    completeRound(0);
    Metadata meta = Metadata.of(Samples.id("archive"), "archive", Map.of());
    commit(List.of(new Mutation.Put(Volume.bound(meta, PRIMARY).withStamped(true))));

    commit(
        Samples.create(
            SpecModifier.applyAll(
                Samples.spec("export", 1),
                SpecModifier.volume("wal"),
                SpecModifier.volume("archive"))));
    advance(61);

    assertThat(events()).containsExactly("StandbyDegraded");
  }

  @Test
  void volumeThatLeavesTheGroupWakesTheRest() {
    completeRound(0);

    commit(List.of(new Mutation.Delete(Kind.VOLUME, Samples.id("data"))));
    advance(151);

    assertThat(events()).containsExactly("StandbyDegraded");
  }

  @Test
  void missingSourceOfABindMountDegradesTheStandbyUntilItsNodeReportsIt() {
    FailoverCluster db = new FailoverCluster(FailoverCluster.standby(StandbySpec.Failover.MANUAL));
    Service service = db.fixture.service("db");
    Id pull = Standbys.pullId(service);
    Id key = db.volume("data").id();
    Supplier<HealthView> health =
        () -> {
          ClusterState current = db.fixture.reconcile(controller, key).state();
          return new StandbyHealth(current, Standbys.groups(current).getFirst())
              .at(db.fixture.now());
        };

    db.fixture.observePull("b", new PullResult(pull, service.id(), "", "/srv/keys"));
    assertThat(health.get().reason()).isEqualTo("StandbyUnavailable");

    db.fixture.newLeader();
    assertThat(health.get().message()).contains("node b lacks /srv/keys, which service db mounts");

    db.fixture.observePull("b", new PullResult(pull, service.id(), ""));
    assertThat(health.get().reason()).isEqualTo("StandbyCurrent");
  }
}
