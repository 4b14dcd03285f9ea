package dev.skep.api.validation.rules;

import dev.skep.api.intent.DesiredPayload;
import dev.skep.api.value.Kind;
import java.util.List;

/** Validates the size of the content of a secret or config. */
public final class PayloadRules {
  private PayloadRules() {}

  /**
   * Returns the violations for content of the given size, in bytes.
   *
   * @param kind {@link Kind#SECRET} or {@link Kind#CONFIG}
   */
  public static List<Violation> check(Kind kind, long bytes) {
    Violations violations = new Violations();
    int limit = DesiredPayload.sizeLimit(kind);
    violations.require(bytes > 0, "content", Rule.EMPTY_PAYLOAD, kind.displayName(), limit);
    violations.require(bytes < limit, "content", Rule.PAYLOAD_TOO_LARGE, kind.displayName(), limit);
    return violations.toList();
  }

  /**
   * Returns the violations that can be detected in a manifest without the cluster state. Empty
   * content is accepted here because existing empty objects that predate this rule remain valid,
   * and only admission can determine whether the object already exists.
   *
   * @param kind {@link Kind#SECRET} or {@link Kind#CONFIG}
   */
  public static List<Violation> checkInManifest(Kind kind, long bytes) {
    return bytes == 0 ? List.of() : check(kind, bytes);
  }
}
