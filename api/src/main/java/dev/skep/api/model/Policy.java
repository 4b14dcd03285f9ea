package dev.skep.api.model;

import dev.skep.api.Withers;
import dev.skep.api.value.Immutable;
import java.util.Locale;
import java.util.Map;

/**
 * An admission policy for services, expressed as a JSON Schema over the service's Compose
 * representation.
 *
 * @param meta the metadata, including the name and labels
 * @param schema the schema as JSON, which has already been validated
 * @param message the message shown to users whose service violates the policy, explaining the rule
 *     and how to comply
 * @param enforce the action to take when a service violates the policy
 * @param appliesTo the labels that a service must have for the policy to apply; empty matches all
 *     services
 */
@Withers
public record Policy(
    Metadata meta,
    String schema,
    String message,
    Enforcement enforce,
    Map<String, String> appliesTo)
    implements Resource, PolicyBuilder.With {
  public Policy {
    appliesTo = Immutable.map(appliesTo);
  }

  /** Returns whether this policy applies to the given service. */
  public boolean appliesTo(ServiceSpec spec) {
    return spec.labels().entrySet().containsAll(appliesTo.entrySet());
  }

  /** The action to take when a service violates a policy. */
  public enum Enforcement {
    /** The change is rejected. */
    REFUSE,
    /** The change is applied, and the client receives a warning. */
    WARN;

    /** Returns the lowercase name used in manifests. */
    public String wireName() {
      return name().toLowerCase(Locale.ROOT);
    }
  }
}
