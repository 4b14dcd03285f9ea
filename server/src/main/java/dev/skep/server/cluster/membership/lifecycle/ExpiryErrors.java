package dev.skep.server.cluster.membership.lifecycle;

import dev.skep.server.cluster.pki.Credentials;
import java.time.Instant;
import java.util.Optional;

/** Explains how to recover a node whose certificate or root certificate has expired. */
final class ExpiryErrors {
  private ExpiryErrors() {}

  /**
   * Returns the user-facing error, or empty if neither certificate has expired.
   *
   * @param rejection the reason why a leader rejected the renewal, or an empty string
   */
  static Optional<String> of(Credentials credentials, Instant now, String rejection) {
    Instant rootExpiry = credentials.root().getNotAfter().toInstant();
    if (now.isAfter(rootExpiry) && rejection.isEmpty()) {
      return Optional.of(
          "The cluster's root certificate expired at "
              + rootExpiry
              + ". If this host's clock is correct, run 'skep swarm ca --recover' on every node,"
              + " and then 'skep swarm ca --rotate' on a manager.");
    }
    if (!credentials.isExpired(now)) {
      return Optional.empty();
    }
    String expired =
        "This node's certificate expired at " + credentials.certificate().getNotAfter().toInstant();
    return Optional.of(
        rejection.isEmpty()
            ? expired
                + ". If this host's clock is correct, run 'skep swarm ca --recover' on each"
                + " manager."
            : expired
                + " and cannot be renewed: "
                + rejection
                + ". Run 'skep swarm leave --force' on this node and join the swarm again.");
  }
}
