package dev.skep.manifests.support;

import dev.skep.api.engine.LogOptions;
import dev.skep.api.engine.SpellingSuggester;
import dev.skep.api.model.ContainerSpec.LogDriver;
import dev.skep.api.model.ServiceSpec;
import dev.skep.api.model.TaskSpec.Placement;
import dev.skep.api.validation.rules.ConstraintSyntax;
import dev.skep.api.validation.rules.NodeExpression;
import dev.skep.api.wire.json.Position;
import dev.skep.manifests.tree.Problems;
import java.util.Locale;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/** Warns about service settings that a manager accepts but that are probably mistakes. */
public final class ServiceWarnings {
  private final SourceLocator locator;
  private final Problems problems;

  /** Creates a checker for one service. */
  ServiceWarnings(SourceLocator locator, Problems problems) {
    this.locator = locator;
    this.problems = problems;
  }

  void check(ServiceSpec spec) {
    Placement placement = spec.task().placement();
    for (int i = 0; i < placement.constraints().size(); i++) {
      Position at = locator.positionOf("task.placement.constraints[" + i + "]");
      findConstraintWarning(placement.constraints().get(i))
          .ifPresent(warning -> problems.warning(at, warning));
    }
    for (int i = 0; i < placement.spread().size(); i++) {
      checkSpread("task.placement.spread[" + i + "].spread", placement.spread().get(i));
    }
    warn("task.restart.window", spec.task().restart().findWarning());
    @Nullable LogDriver log = spec.task().container().log();
    if (log != null) {
      warn("task.container.log.options", LogOptions.findWarning(log.name(), log.options()));
    }
  }

  private void warn(String path, Optional<String> warning) {
    warning.ifPresent(text -> problems.warning(locator.positionOf(path), text));
  }

  private void checkSpread(String path, String label) {
    if (NodeExpression.LABEL_PREFIXES.stream()
        .noneMatch(label.toLowerCase(Locale.ROOT)::startsWith)) {
      problems.warning(
          locator.positionOf(path),
          "'"
              + label
              + "' has no effect: tasks can be spread only over node.labels.NAME or"
              + " engine.labels.NAME");
    }
  }

  /** Returns a warning if a well-formed constraint refers to an unknown node attribute or role. */
  public static Optional<String> findConstraintWarning(String constraint) {
    return ConstraintSyntax.parse(constraint).flatMap(ServiceWarnings::findWarning);
  }

  private static Optional<String> findWarning(ConstraintSyntax constraint) {
    String key = constraint.key().toLowerCase(Locale.ROOT);
    String value = constraint.value();
    if (key.equals("node.role") && !NodeExpression.ROLES.contains(value.toLowerCase(Locale.ROOT))) {
      return Optional.of("node.role must be manager or worker, not '" + value + "'");
    }
    if (!NodeExpression.ATTRIBUTES.contains(key)
        && NodeExpression.LABEL_PREFIXES.stream().noneMatch(key::startsWith)) {
      return Optional.of(
          ("unknown node attribute '%s', so tasks would stay pending forever; valid attributes are"
                  + " %s, node.labels.NAME and engine.labels.NAME%s")
              .formatted(
                  key,
                  String.join(", ", NodeExpression.ATTRIBUTES),
                  SpellingSuggester.suggestion(key, NodeExpression.ATTRIBUTES)));
    }
    return Optional.empty();
  }
}
