package dev.skep.api.wire.rest;

import dev.skep.api.value.Immutable;
import dev.skep.api.wire.json.Tree;
import java.time.Instant;
import java.util.List;
import java.util.Map;

/**
 * The API representation of a policy and its current violations.
 *
 * @param id the policy ID
 * @param name the policy name
 * @param labels the policy's labels
 * @param spec the {@code spec} of the policy's manifest
 * @param violations the violations in existing services, at most {@link #MAX_VIOLATIONS}
 * @param version the revision of the last update
 * @param createdAt the commit time of the policy's creation
 * @param updatedAt the commit time of the last update
 */
public record PolicyView(
    String id,
    String name,
    Map<String, String> labels,
    Tree spec,
    List<Violation> violations,
    long version,
    Instant createdAt,
    Instant updatedAt) {
  /** Maximum number of violations reported for one policy. */
  public static final int MAX_VIOLATIONS = 1_000;

  public PolicyView {
    labels = WireDefaults.map(labels);

    violations = Immutable.list(violations);
  }

  /**
   * A policy violation in a service.
   *
   * @param service the service name
   * @param path the path of the offending field in Compose syntax, for example {@code
   *     deploy.resources.limits.memory}; empty if the violation applies to the whole service
   * @param problem a description of the violation
   */
  public record Violation(String service, String path, String problem) {}
}
