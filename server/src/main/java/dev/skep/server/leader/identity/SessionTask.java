package dev.skep.server.leader.identity;

import dev.skep.admission.token.SessionAdmission;
import dev.skep.admission.token.SessionPlanner;
import dev.skep.api.Id;
import dev.skep.api.access.Claims;
import dev.skep.api.model.IdentityProvider;
import dev.skep.api.model.Token;
import dev.skep.api.state.Change;
import dev.skep.api.state.ClusterState;
import dev.skep.api.value.SealedValue;
import dev.skep.server.cluster.store.AdmissionFunction;
import dev.skep.server.cluster.store.ClusterAccess;
import dev.skep.server.httpclient.HttpProxySettings;
import dev.skep.server.leader.runtime.LeaderTask;
import dev.skep.server.leader.runtime.LeaderTask.Activity;
import dev.skep.server.leader.runtime.NextStep;
import dev.skep.server.leader.runtime.TermContext;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Renews sessions through their providers, and removes those that have ended, as {@link
 * SessionPlanner} schedules it. The keys are the IDs of the providers.
 */
public final class SessionTask implements LeaderTask<Id> {
  private final HttpProxySettings httpProxy;
  private final InstantSource clock;

  /**
   * @param clock the cluster's clock
   */
  public SessionTask(HttpProxySettings httpProxy, InstantSource clock) {
    this.httpProxy = httpProxy;
    this.clock = clock;
  }

  @Override
  public String name() {
    return "session-renewal";
  }

  @Override
  public Set<Id> keys(ClusterState state) {
    return SessionPlanner.providers(state);
  }

  @Override
  public boolean affects(Change change, ClusterState state) {
    return change.resource() instanceof IdentityProvider
        || (change.resource() instanceof Token token && token.session() != null);
  }

  @Override
  public Activity start(Id provider, TermContext context) {
    return new Renewer(provider, context);
  }

  private final class Renewer implements Activity {
    private final Id provider;
    private final TermContext context;
    private final ProviderClients clients = new ProviderClients(httpProxy, InstantSource.system());
    private SessionPlanner planner = SessionPlanner.INITIAL;

    Renewer(Id provider, TermContext context) {
      this.provider = provider;
      this.context = context;
    }

    @Override
    public NextStep step() throws InterruptedException {
      Instant now = clock.instant();
      switch (planner.plan(context.state(), provider, now)) {
        case SessionPlanner.Wait(Instant until) -> {
          return NextStep.after(Duration.between(now, until));
        }
        case SessionPlanner.Sweep _ ->
            commit((state, request) -> SessionAdmission.sweep(state, request, provider));
        case SessionPlanner.Renew due -> {
          // A provider can revoke a session if a deposed leader uses a replaced refresh token.
          ClusterState state = context.confirmedState();
          if (planner.plan(state, provider, now) instanceof SessionPlanner.Renew confirmed) {
            renew(clients.of(state, confirmed.provider()), confirmed, now);
          }
          planner = planner.afterAttempt(state, due, clock.instant());
        }
      }
      return NextStep.NOW;
    }

    private void renew(ProviderClient client, SessionPlanner.Renew due, Instant now)
        throws InterruptedException {
      ClusterAccess cluster = context.cluster();
      Id id = due.token().id();
      SealedValue stored =
          Objects.requireNonNull(Objects.requireNonNull(due.token().session()).refreshToken());
      ProviderClient.Issued issued;
      try {
        issued =
            client.exchange(
                Map.of(
                    "grant_type", "refresh_token", "refresh_token", cluster.decryptString(stored)),
                client.password(cluster));
      } catch (ProviderException e) {
        commit(
            e.type() == ProviderException.Type.REJECTED
                ? end(id, e.getMessage())
                : failed(id, e, null));
        return;
      }
      SealedValue next =
          issued.refreshToken().isEmpty() ? stored : cluster.encrypt(issued.refreshToken());
      try {
        Claims claims = client.verify(issued).claims();
        SessionAdmission.Confirmation confirmed =
            new SessionAdmission.Confirmation(due.provider(), claims, now, next);
        commit(
            client.knowsUser(issued, claims.subject())
                ? (state, request) -> SessionAdmission.renew(state, request, id, confirmed)
                : end(id, "the provider no longer confirms its user"));
      } catch (ProviderException e) {
        commit(failed(id, e, next));
      }
    }

    private static AdmissionFunction end(Id session, String reason) {
      return (state, request) -> SessionAdmission.end(state, request, session, reason);
    }

    private static AdmissionFunction failed(
        Id session, ProviderException failure, @Nullable SealedValue rotated) {
      String problem = "cannot renew sessions: " + failure.getMessage();
      return (state, request) ->
          SessionAdmission.renewalFailed(state, request, session, problem, rotated);
    }

    private void commit(AdmissionFunction admission) throws InterruptedException {
      context.commitWithRetry(SessionAdmission.ACTOR, admission);
    }
  }
}
