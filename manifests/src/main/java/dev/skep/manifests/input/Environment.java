package dev.skep.manifests.input;

import java.util.Map;
import java.util.Optional;

/** Provides the variables that a manifest can reference. */
@FunctionalInterface
public interface Environment {
  /**
   * Returns the value of a variable, which may be an empty string, or an empty {@code Optional} if
   * the variable is not set.
   */
  Optional<String> lookup(String name);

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
