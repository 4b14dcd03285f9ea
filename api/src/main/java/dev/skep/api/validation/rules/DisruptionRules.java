package dev.skep.api.validation.rules;

import dev.skep.api.model.DisruptionSpec;
import dev.skep.api.model.ServiceSpec;
import dev.skep.api.value.NameRules;
import java.util.Collection;
import java.util.Comparator;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** Validates disruption budgets. */
public final class DisruptionRules {
  private static final String PATH = "disruption";
  private static final String LIMIT = PATH + ".maxUnavailable";

  private DisruptionRules() {}

  static void check(ServiceSpec spec, Violations violations) {
    @Nullable DisruptionSpec budget = spec.disruption();
    if (budget == null) {
      return;
    }
    violations.require(!spec.isJob(), PATH, Rule.DISRUPTION_ONE_TIME);
    violations.require(budget.maxUnavailable() >= 1, LIMIT, Rule.DISRUPTION_LIMIT);
    if (!budget.group().isEmpty()) {
      NameRules.validateObjectName(budget.group())
          .ifPresent(problem -> violations.add(PATH + ".group", Rule.DISRUPTION_GROUP, problem));
    }
  }

  /** Returns the conflicts between a service's budget and the other services of its stack. */
  public static List<Violation> checkInStack(ServiceSpec spec, Collection<ServiceSpec> stack) {
    @Nullable DisruptionSpec budget = spec.disruption();
    if (budget == null || spec.isJob()) {
      return List.of();
    }
    Violations violations = new Violations();
    violations.require(
        stack.stream()
            .flatMap(other -> other.dependencies().stream())
            .noneMatch(it ->
                it.service().equals(spec.name())
                    && it.condition()
                        == ServiceSpec.Dependency.Condition.SERVICE_COMPLETED_SUCCESSFULLY),
        PATH,
        Rule.DISRUPTION_ONE_TIME);
    stack.stream()
        .filter(other ->
            other.disruption() instanceof DisruptionSpec(int limit, String group)
                && !group.isEmpty()
                && group.equals(budget.group())
                && limit >= 1
                && limit < budget.maxUnavailable())
        .map(ServiceSpec::name)
        .min(Comparator.naturalOrder())
        .ifPresent(other -> violations.add(LIMIT, Rule.DISRUPTION_MISMATCH, other, budget.group()));
    return violations.toList();
  }
}
