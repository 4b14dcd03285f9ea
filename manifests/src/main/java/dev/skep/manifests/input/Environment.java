package dev.skep.manifests.input;

import dev.skep.api.intent.Problem;
import java.util.Map;
import java.util.Optional;
import java.util.function.Consumer;

/** Provides the variables that a manifest can reference. */
@FunctionalInterface
public interface Environment {
  /**
   * Returns the value of a variable, which may be an empty string, or an empty {@code Optional} if
   * the variable is not set.
   */
  Optional<String> lookup(String name);

  /**
   * Returns the variables of the {@code .env} file of a project, which are fallbacks for those of
   * this environment. By default there are none.
   *
   * @param directory the absolute path of the project's directory
   * @param problems receives the file's errors and warnings
   */
  default Environment dotEnv(String directory, Consumer<Problem> problems) {
    return _ -> Optional.empty();
  }

  /** Returns the variables for a project: those of this environment, then {@link #dotEnv}. */
  default Environment forProject(String directory, Consumer<Problem> problems) {
    return or(dotEnv(directory, problems));
  }

  /**
   * Returns the environment of a project that {@code COMPOSE_FILE} selects from a working
   * directory. As in Docker Compose, that directory's {@code .env} takes precedence over the
   * project's own.
   */
  default Environment withWorkingDirectory(String workingDirectory) {
    Environment base = this;
    return new Environment() {
      @Override
      public Optional<String> lookup(String name) {
        return base.lookup(name);
      }

      @Override
      public Environment dotEnv(String directory, Consumer<Problem> problems) {
        return base.dotEnv(workingDirectory, problems).or(base.dotEnv(directory, problems));
      }
    };
  }

  /**
   * Returns the name under which an env file repeats the value of a variable that it has built from
   * an unset one. As a separate variable, the mark is recorded and sent like any other input.
   */
  static String incompleteMark(String name) {
    return "incomplete:" + name;
  }

  /** Returns whether an env file has built the value of a variable from one that is not set. */
  default boolean isIncomplete(String name) {
    Optional<String> marked = lookup(incompleteMark(name));
    return marked.isPresent() && marked.equals(lookup(name));
  }

  /** Returns a view that reports each {@linkplain #isIncomplete incomplete} variable it returns. */
  default Environment reportingIncomplete(Consumer<String> names) {
    return name -> {
      Optional<String> value = lookup(name);
      if (value.isPresent() && isIncomplete(name)) {
        names.accept(name);
      }
      return value;
    };
  }

  /** Returns an environment that uses the fallback for variables that this one does not set. */
  default Environment or(Environment fallback) {
    return name -> lookup(name).or(() -> fallback.lookup(name));
  }

  /** Returns an environment that contains a copy of the given variables. */
  static Environment of(Map<String, String> variables) {
    Map<String, String> copy = Map.copyOf(variables);
    return name -> Optional.ofNullable(copy.get(name));
  }
}
