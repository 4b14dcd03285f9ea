package dev.skep.manifests.tree;

import dev.skep.api.intent.Problem;
import dev.skep.api.wire.json.Position;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.stream.Collectors;

/** Reports the unset variables of a stack as one problem, because they usually have one cause. */
final class UnsetVariables {
  /** Maximum number of names to list, so that the message fits on a few lines. */
  private static final int MAX_NAMES = 20;

  /** The first unset variable of each value. */
  private final LinkedHashMap<Position, String> values = new LinkedHashMap<>();

  private final Set<String> names = new LinkedHashSet<>();
  private boolean followsDockerCompose;

  void add(Position at, String name, Dialect dialect) {
    values.putIfAbsent(at, name);
    names.add(name);
    followsDockerCompose = dialect.followsDockerCompose();
  }

  /**
   * Returns a mutable copy of the problems with one for the variables. It replaces the errors in
   * the incomplete values, except where the errors must be those of {@code docker stack}.
   */
  List<Problem> addTo(List<Problem> problems) {
    List<Problem> all = new ArrayList<>(problems);
    if (names.isEmpty()) {
      return all;
    }
    List<Problem> consequences =
        problems.stream()
            .filter(it ->
                followsDockerCompose
                    && it.severity() == Problem.Severity.ERROR
                    && values.containsKey(positionOf(it)))
            .toList();
    all.removeAll(consequences);
    boolean valid = consequences.isEmpty();
    Position at = valid ? values.firstEntry().getKey() : positionOf(consequences.getFirst());
    String message =
        "%s not set, %s; set %s%s, or write $$ for a literal dollar sign"
            .formatted(
                subject(),
                valid
                    ? "so an empty string is used"
                    : "and this value is invalid without " + values.get(at),
                names.size() == 1 ? "it" : "them",
                followsDockerCompose
                    ? ", for example in .env"
                    : " in your environment (this command ignores .env)");
    all.add(
        new Problem(
            valid ? Problem.Severity.WARNING : Problem.Severity.ERROR,
            at.file(),
            at.line(),
            at.column(),
            message));
    return all;
  }

  private String subject() {
    String listed =
        names.stream().limit(MAX_NAMES).collect(Collectors.joining(", "))
            + (names.size() > MAX_NAMES ? " and " + (names.size() - MAX_NAMES) + " more" : "");
    return names.size() == 1 ? "variable " + listed + " is" : "variables " + listed + " are";
  }

  private static Position positionOf(Problem problem) {
    return new Position(problem.file(), problem.line(), problem.column());
  }
}
