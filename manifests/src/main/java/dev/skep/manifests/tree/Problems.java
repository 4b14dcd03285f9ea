package dev.skep.manifests.tree;

import dev.skep.api.intent.Problem;
import dev.skep.api.intent.Problem.Severity;
import dev.skep.api.intent.UnsetValue;
import dev.skep.api.wire.json.Position;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.Set;

/**
 * Collects the errors and warnings from all stages. Only the first error at each position is kept,
 * so that follow-on errors are not reported.
 */
public final class Problems {
  /**
   * Maximum number of problems to keep. The limit keeps the output readable and prevents a
   * malicious file from producing a huge list.
   */
  static final int MAX_PROBLEMS = 100;

  private final List<Problem> collected = new ArrayList<>();
  private final Set<Position> errorPositions = new HashSet<>();
  private final Set<String> reportedWarnings = new HashSet<>();
  private final UnsetVariables unset = new UnsetVariables();
  private final IncompleteValues incomplete = new IncompleteValues();
  private final boolean deploys;
  private boolean overflowed = false;

  /** Creates a collector for files that are not being deployed. */
  public Problems() {
    this(false);
  }

  /**
   * Creates a collector.
   *
   * @param deploys whether the files must be suitable for a deployment
   */
  public Problems(boolean deploys) {
    this.deploys = deploys;
  }

  /** Adds an error, which causes the manifest to be rejected. */
  public void error(Position at, String message) {
    if (errorPositions.add(at)) {
      add(new Problem(Severity.ERROR, at.file(), at.line(), at.column(), message));
    }
  }

  /** Adds a warning: the manifest is valid, but it may not do what the user intends. */
  public void warning(Position at, String message) {
    addWarning(new Problem(Severity.WARNING, at.file(), at.line(), at.column(), message));
  }

  /** Adds an error if the files must be suitable for a deployment, and otherwise a warning. */
  public void errorIfDeployed(Position at, String message) {
    if (deploys) {
      error(at, message);
    } else {
      warning(at, message);
    }
  }

  /** Adds a warning that becomes an error when images are built. */
  public void buildWarning(Position at, String message) {
    addWarning(new Problem(Severity.WARNING, at.file(), at.line(), at.column(), message, true));
  }

  private void addWarning(Problem warning) {
    // Several services can share a value, for example through a YAML alias.
    if (!collected.contains(warning)) {
      add(warning);
    }
  }

  /** Adds a warning unless this method has already added one with the same message. */
  public void warningOnce(Position at, String message) {
    if (reportedWarnings.add(message)) {
      warning(at, message);
    }
  }

  /** Records that a value refers to a variable that is not set. All of them become one problem. */
  public void unsetVariable(Position at, String name, Dialect dialect) {
    unset.add(at, name, dialect);
    incomplete.add(at, name, UnsetValue.Origin.REFERENCE);
  }

  /** Returns the record of the values that lack a variable, which only the cluster can judge. */
  public IncompleteValues incomplete() {
    return incomplete;
  }

  /** Adds problems that were collected separately. */
  public void addAll(List<Problem> problems) {
    problems.forEach(this::report);
  }

  /** Adds a problem that was found separately. */
  public void report(Problem problem) {
    Position at = new Position(problem.file(), problem.line(), problem.column());
    switch (problem.severity()) {
      case ERROR -> error(at, problem.message());
      case WARNING -> addWarning(problem);
    }
  }

  private void add(Problem problem) {
    if (collected.size() >= MAX_PROBLEMS) {
      overflowed = true;
      // Errors take priority over warnings, so that the user always sees why a manifest was
      // rejected.
      if (problem.severity() == Severity.WARNING || !dropWarning()) {
        return;
      }
    }
    collected.add(problem);
  }

  private boolean dropWarning() {
    for (int i = collected.size() - 1; i >= 0; i--) {
      if (collected.get(i).severity() == Severity.WARNING) {
        collected.remove(i);
        return true;
      }
    }
    return false;
  }

  /**
   * Returns whether the maximum number of problems has been reached, in which case callers can skip
   * building expensive messages.
   */
  public boolean isFull() {
    return collected.size() >= MAX_PROBLEMS;
  }

  /** Returns whether a problem was dropped because the maximum number was reached. */
  public boolean hasOverflowed() {
    return overflowed;
  }

  /** Returns whether any error has been reported. */
  public boolean hasErrors() {
    return !errorPositions.isEmpty();
  }

  /**
   * Returns the sort rank of a file. Included and extended files come after the files that the user
   * specified.
   */
  private static int rankOf(String file, List<String> files) {
    int index = files.indexOf(file);
    return index < 0 ? files.size() : index;
  }

  /**
   * Returns all problems, sorted by file, line and column.
   *
   * @param files the file names in the order in which to list them
   */
  public List<Problem> inSourceOrder(List<String> files) {
    List<Problem> sorted = unset.addTo(collected);
    sorted.sort(
        Comparator.comparingInt((Problem problem) -> rankOf(problem.file(), files))
            .thenComparing(Problem::file)
            .thenComparingInt(Problem::line)
            .thenComparingInt(Problem::column));
    if (overflowed) {
      Problem last = sorted.getLast();
      sorted.add(
          new Problem(
              hasErrors() ? Severity.ERROR : Severity.WARNING,
              last.file(),
              last.line(),
              last.column(),
              "there are more than " + MAX_PROBLEMS + " problems; the rest are not shown"));
    }
    return sorted;
  }
}
