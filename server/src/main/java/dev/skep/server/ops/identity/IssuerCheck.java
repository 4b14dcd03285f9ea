package dev.skep.server.ops.identity;

import dev.skep.admission.decision.Rejection;
import dev.skep.api.intent.DesiredIdentityProvider;
import dev.skep.api.intent.Problem;
import dev.skep.api.model.IdentityProvider;
import dev.skep.api.state.ClusterState;
import dev.skep.manifests.ReadResult;
import dev.skep.server.httpclient.HttpProxySettings;
import dev.skep.server.leader.identity.ProviderClient;
import dev.skep.server.leader.identity.ProviderException;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/** Checks the discovery documents of the identity providers that an apply adds or redirects. */
public final class IssuerCheck {
  private IssuerCheck() {}

  /**
   * Returns the manifests with a warning for each unreachable provider, which the same apply may
   * deploy. This method blocks, and must be called only for an administrator's request.
   *
   * @throws RejectedException if a provider's document contradicts its manifest
   */
  public static ReadResult.Accepted check(
      ClusterState state, ReadResult.Accepted accepted, HttpProxySettings httpProxy) {
    List<Problem> problems = new ArrayList<>(accepted.problems());
    for (DesiredIdentityProvider desired : accepted.state().all(DesiredIdentityProvider.class)) {
      IdentityProvider.Spec spec = desired.spec();
      if (state
          .identityProviders()
          .map(IdentityProvider::spec)
          .noneMatch(it -> connectionOf(it).equals(connectionOf(spec)))) {
        Lookup.findWarning(desired, httpProxy)
            .ifPresent(text -> problems.add(new Problem(Problem.Severity.WARNING, "", 0, 0, text)));
      }
    }
    return new ReadResult.Accepted(
        accepted.state(),
        accepted.services(),
        accepted.definitions(),
        problems,
        accepted.inputs(),
        accepted.sources());
  }

  private static List<String> connectionOf(IdentityProvider.Spec spec) {
    return List.of(spec.issuer(), spec.clientId(), spec.ca());
  }

  /** A separate class, so that an apply without a provider does not load the client. */
  private static final class Lookup {
    static Optional<String> findWarning(
        DesiredIdentityProvider desired, HttpProxySettings httpProxy) {
      String prefix = "identity provider " + desired.name();
      try {
        new ProviderClient(desired.spec(), httpProxy, InstantSource.system()).check();
        return Optional.empty();
      } catch (ProviderException e) {
        if (e.type() == ProviderException.Type.INVALID_DISCOVERY) {
          throw Rejection.invalid(prefix + ": " + e.getMessage());
        }
        return Optional.of(prefix + " cannot sign in anyone yet: " + e.getMessage());
      } catch (InterruptedException _) {
        Thread.currentThread().interrupt();
        throw Rejection.temporary("the check of " + prefix + " was interrupted; try again");
      }
    }
  }
}
