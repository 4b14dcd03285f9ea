package dev.skep.server.ops;

import dev.skep.admission.certificate.CertificateAdmission;
import dev.skep.api.Bytes;
import dev.skep.api.state.ClusterState;
import dev.skep.api.value.PayloadVersion;
import dev.skep.controllers.health.ClusterHealth;
import dev.skep.controllers.health.RouteHealth;
import dev.skep.server.cluster.store.ClusterAccess;
import java.util.Optional;
import java.util.concurrent.CompletionStage;

/** Reports the status of routes and renews their certificates. */
public final class RouteOperations {
  private final Authorizer authorizer;

  RouteOperations(Authorizer authorizer) {
    this.authorizer = authorizer;
  }

  /** Returns the route conditions of a state that the caller has read. */
  public RouteHealth conditions(ClusterHealth health) {
    return new RouteHealth(health, this::decrypt);
  }

  private Optional<Bytes> decrypt(PayloadVersion version) {
    ClusterAccess cluster = authorizer.cluster(Permission.CLUSTER_READ);
    try {
      return Optional.of(cluster.decrypt(version));
    } catch (IllegalStateException e) {
      // The version was deleted after the caller read its state.
      return Optional.empty();
    }
  }

  /** Requests a new certificate for a host, and returns the resulting state. */
  public CompletionStage<ClusterState> renew(String host) {
    return authorizer
        .change()
        .submit((state, request) -> CertificateAdmission.requestRenewal(state, request, host))
        .thenApply(result -> result.committed().state());
  }
}
