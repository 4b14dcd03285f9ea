package dev.skep.simulation;

import static org.assertj.core.api.Assertions.assertThat;

import dev.skep.admission.applyset.ApplyOptions;
import dev.skep.admission.applyset.ApplySetAdmission;
import dev.skep.admission.decision.AdmittedRequest;
import dev.skep.admission.decision.Request;
import dev.skep.admission.payload.StagedPayloads;
import dev.skep.admission.token.SessionAdmission;
import dev.skep.admission.token.SessionPlanner;
import dev.skep.admission.token.TokenAdmission;
import dev.skep.api.Bytes;
import dev.skep.api.Id;
import dev.skep.api.access.Claims;
import dev.skep.api.intent.DesiredIdentityProvider;
import dev.skep.api.intent.DesiredObjects;
import dev.skep.api.model.Access;
import dev.skep.api.model.IdentityProvider;
import dev.skep.api.model.Session;
import dev.skep.api.model.Token;
import dev.skep.api.state.Change;
import dev.skep.api.state.ClusterState;
import dev.skep.api.state.Samples;
import dev.skep.api.store.Leadership;
import dev.skep.api.value.SealedValue;
import dev.skep.simulation.Invariant.Commit;
import java.time.Duration;
import java.time.Instant;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.function.BiFunction;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;

/**
 * Starts, renews and revokes sessions while the provider changes its users' groups or is down, and
 * while faults are injected. Pipelines present their ID tokens repeatedly.
 */
class SessionSimulationTest implements FeatureSimulation {
  private static final long MINUTE = 60_000;
  private static final Map<Id, Access> RIGHTS =
      Map.of(Samples.id("ops"), Access.ADMIN, Samples.id("staff"), Access.VIEWER);
  private static final IdentityProvider.Spec SPEC =
      new IdentityProvider.Spec(
          "https://sso.test",
          "skep",
          "",
          List.of(),
          "",
          Duration.ofMinutes(1),
          List.of(
              rule("ops", "", "groups", Access.ADMIN),
              rule("staff", "", "groups", Access.VIEWER),
              rule("shop", "ci", "repository", Access.deployer(List.of("shop")))));

  private static IdentityProvider.Rule rule(
      String name, String audience, String claim, Access access) {
    return new IdentityProvider.Rule(name, audience, Map.of(claim, List.of(name)), access, false);
  }

  @Test
  void sessionsFollowTheProviderDespiteFaults() {
    checkOutcomes("changed rights", "ended", "retained", "outage");
  }

  @Override
  public Set<String> run(SimWorld world) {
    Scenario scenario = new Scenario(world);
    world.invariants().add(scenario);
    scenario.run();
    return scenario.observed;
  }

  private static final class Scenario implements Invariant {
    private final SimWorld world;
    private final Set<String> observed = new HashSet<>();
    private final Map<String, String> groups = new HashMap<>();

    /** The name of each session of a pipeline, and when its ID token stops being accepted. */
    private final Map<String, Instant> exchanged = new HashMap<>();

    private boolean down;
    private int count;

    Scenario(SimWorld world) {
      this.world = world;
    }

    void run() {
      world.startWithoutOperators();
      world.onEachTerm(leader ->
          work(leader, leader.store().leadership().view().term(), SessionPlanner.INITIAL));
      act();
      world.runFor(10 * MINUTE);
      world.stopFaults();
      down = false;
      groups.clear();
      world.runFor(Session.VALIDITY.toMillis());
      assertThat(world.consensus().state().tokens())
          .as("the sessions of users who have left")
          .allMatch(token -> sessionOf(token).belongsToPipeline());
    }

    private void act() {
      if (world.isFaultFree()) {
        return;
      }
      SimRandom random = world.random();
      ClusterState state = world.consensus().state();
      IdentityProvider provider = state.identityProviders().findAny().orElse(null);
      String user = "user-" + random.below(2);
      if (provider == null) {
        DesiredObjects desired =
            DesiredObjects.of(new DesiredIdentityProvider("company", Map.of(), SPEC));
        ApplyOptions options = new ApplyOptions(Optional.of("all"), false, List.of());
        submit(
            "apply",
            (latest, request) ->
                ApplySetAdmission.apply(latest, request, desired, StagedPayloads.none(), options));
      } else {
        switch (random.below(8)) {
          case 0, 1 ->
              groups.put(
                  user, List.of("ops", "staff", "ops", "staff", "none").get(random.below(5)));
          case 2 -> down = random.withProbability(0.3);
          case 3, 4 -> start(confirm(provider, user, state.time()), "code " + ++count, null);
          case 5, 6 -> exchange(provider, state.time());
          default ->
              state
                  .tokens()
                  .sorted(Comparator.comparing(Token::id))
                  .skip(random.below(3))
                  .findFirst()
                  .map(token -> token.meta().name())
                  .ifPresent(name ->
                      submit(
                          "revoke",
                          (latest, request) -> TokenAdmission.revoke(latest, request, name)));
        }
      }
      world.eventQueue().schedule(random.between(100, 15_000), this::act);
    }

    private SessionAdmission.Confirmation confirm(
        IdentityProvider provider, String user, Instant at) {
      String group = groups.getOrDefault(user, "none");
      Claims claims = new Claims(Map.of("sub", List.of(user), "groups", List.of(group)));
      // The stored refresh token shows which answer a session is based on.
      SealedValue token = new SealedValue(Samples.id(group), Bytes.EMPTY, Bytes.EMPTY, Bytes.EMPTY);
      return new SessionAdmission.Confirmation(provider, claims, at, token);
    }

    /** The pipeline has one ID token for each five minutes. */
    private void exchange(IdentityProvider provider, Instant now) {
      long period = now.getEpochSecond() / 300;
      Claims claims =
          new Claims(
              Map.of("sub", List.of("job"), "aud", List.of("ci"), "repository", List.of("shop")));
      start(
          new SessionAdmission.Confirmation(provider, claims, now, null),
          "token " + period,
          Instant.ofEpochSecond((period + 4) * 300));
    }

    private void start(
        SessionAdmission.Confirmation confirmed, String proof, @Nullable Instant retainUntil) {
      SessionAdmission.NewSession desired =
          new SessionAdmission.NewSession(
              Samples.id("session " + ++count), "hash", "", Samples.id(proof), retainUntil);
      submit(
          "sign in",
          (state, request) -> SessionAdmission.start(state, request, confirmed, desired));
    }

    /** Runs the leader's task. The answer of the provider arrives after other changes. */
    private void work(SimManager leader, long term, SessionPlanner planner) {
      Leadership.View view = leader.store().leadership().view();
      if (!view.isSelf() || view.term() != term) {
        return;
      }
      ClusterState state = leader.store().state();
      Instant now = leader.clock().instant();
      SessionPlanner next = planner;
      for (Id provider : SessionPlanner.providers(state)) {
        switch (planner.plan(state, provider, now)) {
          case SessionPlanner.Wait _ -> {}
          case SessionPlanner.Sweep _ ->
              submit(
                  "sweep", (latest, request) -> SessionAdmission.sweep(latest, request, provider));
          case SessionPlanner.Renew due -> {
            renew(leader, due, now);
            next = planner.afterAttempt(state, due, now);
          }
        }
      }
      SessionPlanner updated = next;
      leader.store().process().schedule(2_000, () -> work(leader, term, updated));
    }

    private void renew(SimManager leader, SessionPlanner.Renew due, Instant now) {
      Id id = due.token().id();
      SessionAdmission.Confirmation confirmed =
          confirm(due.provider(), sessionOf(due.token()).subject(), now);
      BiFunction<ClusterState, Request, AdmittedRequest> result =
          down
              ? (state, request) -> SessionAdmission.renewalFailed(state, request, id, "down", null)
              : (state, request) -> SessionAdmission.renew(state, request, id, confirmed);
      leader
          .store()
          .process()
          .schedule(world.latencyRandom().between(10, 10_000), () -> submit("renew", result));
    }

    private void submit(
        String description, BiFunction<ClusterState, Request, AdmittedRequest> admission) {
      world.submit(Operation.of(description, admission, _ -> {}));
    }

    private static Session sessionOf(Token token) {
      return Objects.requireNonNull(token.session());
    }

    @Override
    public void check(Commit commit) {
      for (Change change : commit.committed().changes()) {
        switch (change) {
          case Change.Created(Token token) when sessionOf(token).belongsToPipeline() ->
              assertThat(exchanged.put(token.meta().name(), sessionOf(token).retainUntil()))
                  .as("an earlier exchange of the same ID token")
                  .isNull();
          case Change.Updated(Token before, Token after)
              when !before.access().equals(after.access()) ->
              observed.add(after.hash().isEmpty() ? "retained" : "changed rights");
          case Change.Deleted(Token _) -> observed.add("ended");
          case Change.Updated(IdentityProvider _, IdentityProvider _) -> observed.add("outage");
          default -> {}
        }
      }
      commit
          .after()
          .tokens()
          .filter(it -> !sessionOf(it).belongsToPipeline())
          .forEach(this::checkRights);
    }

    private void checkRights(Token token) {
      Session session = sessionOf(token);
      assertThat(token.access())
          .as("the rights for the provider's last answer")
          .isEqualTo(RIGHTS.get(Objects.requireNonNull(session.refreshToken()).clusterKey()));
      assertThat(token.expiresAt()).isBeforeOrEqualTo(session.confirmedAt().plus(Session.VALIDITY));
    }
  }
}
