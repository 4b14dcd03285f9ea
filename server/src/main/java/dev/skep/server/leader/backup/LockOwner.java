package dev.skep.server.leader.backup;

import dev.skep.api.Id;
import java.util.Optional;

/**
 * Identifies a restic container in the locks that it creates, which record its hostname.
 *
 * <p>{@code restic unlock} removes the locks with its hostname whose process it cannot see. An
 * engine has at most one container for an operation, so a container that has this hostname proves
 * that all earlier ones have ended. No other lock is removed before it expires.
 */
record LockOwner(Id node, Id operation) {
  String hostname() {
    return node + "-" + operation;
  }

  /** Returns the owner with a hostname, or empty if that is not the hostname of a container. */
  static Optional<LockOwner> parse(String hostname) {
    String[] parts = hostname.split("-", -1);
    return parts.length != 2
        ? Optional.empty()
        : Id.tryParse(parts[0])
            .flatMap(node -> Id.tryParse(parts[1]).map(it -> new LockOwner(node, it)));
  }
}
