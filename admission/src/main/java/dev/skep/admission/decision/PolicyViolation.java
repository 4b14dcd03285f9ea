package dev.skep.admission.decision;

import java.util.List;

/**
 * A policy violation in a service definition.
 *
 * @param policy the policy's name
 * @param service the service's name
 * @param rejected whether the violation causes the request to be rejected; otherwise it is only a
 *     warning
 * @param message the human-readable message defined by the policy
 * @param path the Compose path of the offending field, relative to the service; empty if the
 *     violation applies to the whole service
 * @param problem a description of the violation, for example {@code must be false}
 */
public record PolicyViolation(
    String policy,
    String service,
    boolean rejected,
    String message,
    List<String> path,
    String problem) {
  public PolicyViolation {
    path = List.copyOf(path);
  }

  /** Returns a one-line, human-readable description of the violation. */
  public String describe() {
    return "service %s violates policy %s: %s (%s%s)"
        .formatted(
            service, policy, message, path.isEmpty() ? "" : String.join(".", path) + " ", problem);
  }
}
