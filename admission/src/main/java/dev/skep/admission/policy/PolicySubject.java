package dev.skep.admission.policy;

import dev.skep.admission.decision.PolicyViolation;
import dev.skep.admission.policy.SchemaValidator.Mismatch;
import dev.skep.api.model.ContainerSpec;
import dev.skep.api.model.Policy;
import dev.skep.api.model.ServiceSpec;
import dev.skep.api.wire.json.JsonWriter;
import dev.skep.api.wire.json.Tree;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/** A service that policies evaluate. */
record PolicySubject(ServiceSpec spec) {
  static PolicySubject of(ServiceSpec spec) {
    return new PolicySubject(spec);
  }

  /**
   * Returns the violations of a policy, or an empty list if the policy does not apply to this
   * service.
   */
  List<Finding> findings(Policy policy, SchemaValidator validator) {
    if (!policy.appliesTo(spec)) {
      return List.of();
    }
    List<Finding> findings = new ArrayList<>(findings(policy, validator, spec));
    ContainerSpec container = spec.task().container();
    // Rules for the container's user and privileges also apply to those of its hooks.
    container.hooks().stream()
        .map(hook ->
            container
                .withUser(hook.user().isEmpty() ? container.user() : hook.user())
                .withEngine(
                    container
                        .engine()
                        .withPrivileged(hook.privileged() || container.engine().privileged())))
        .filter(variant -> !variant.equals(container))
        .distinct()
        .flatMap(variant ->
            findings(policy, validator, spec.withTask(spec.task().withContainer(variant))).stream())
        .filter(finding -> !findings.contains(finding))
        .forEachOrdered(findings::add);
    return findings;
  }

  private List<Finding> findings(Policy policy, SchemaValidator validator, ServiceSpec checked) {
    Tree section = PolicyForm.of(checked, policy.schema());
    return validator.validate(policy.schema(), section).stream()
        .map(mismatch -> finding(policy, section, mismatch))
        .toList();
  }

  @SuppressWarnings("ReferenceEquality") // Unchanged values are the same instance.
  private Finding finding(Policy policy, Tree section, Mismatch mismatch) {
    List<String> keys = new ArrayList<>(mismatch.path());
    Tree part = section;
    for (int i = 0; i < keys.size(); i++) {
      List<Tree> items = part.items();
      if (!items.isEmpty()) {
        part = items.get(Integer.parseInt(keys.remove(i)));
        return new Finding(policy, spec.name(), mismatch, keys, JsonWriter.compact(part));
      }
      part = part.at(keys.get(i));
    }
    Tree relevant = relevantParts(policy.schema(), part);
    // If the schema does not mention any of the service's keys, the violation is a missing key, so
    // the existing values are irrelevant.
    String offendingValue = keys.isEmpty() && relevant == part ? "" : JsonWriter.compact(relevant);
    return new Finding(policy, spec.name(), mismatch, keys, offendingValue);
  }

  /**
   * Returns the entries of a Compose section whose keys appear in the schema. A rule such as {@code
   * not} applies to a whole section, but changes to unrelated keys must not count as a new
   * violation. If the schema does not mention any of the keys, the whole section is returned.
   */
  private static Tree relevantParts(String schema, Tree part) {
    Map<String, Tree> named = new LinkedHashMap<>();
    part.fields()
        .forEach((key, value) -> {
          if (schema.contains(JsonWriter.compact(Tree.of(key)))) {
            named.put(key, relevantParts(schema, value));
          }
        });
    return named.isEmpty() ? part : Tree.of(named);
  }

  /**
   * A policy violation at a specific location in a service definition.
   *
   * @param keys the path to the offending value, without the list index
   * @param offendingValue the offending value as JSON; inside a list, the whole element
   */
  record Finding(
      Policy policy, String service, Mismatch mismatch, List<String> keys, String offendingValue) {
    /**
     * Returns whether both findings are the same violation, ignoring the list position. A different
     * offending value is a different violation.
     */
    boolean isSameViolation(Finding other) {
      return offendingValue.equals(other.offendingValue)
          && keys.equals(other.keys)
          && mismatch.problem().equals(other.mismatch.problem());
    }

    PolicyViolation violation(boolean rejected) {
      return new PolicyViolation(
          policy.meta().name(),
          service,
          rejected,
          policy.message(),
          mismatch.path(),
          mismatch.problem());
    }
  }
}
