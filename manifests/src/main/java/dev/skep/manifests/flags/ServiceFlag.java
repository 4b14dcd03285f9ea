package dev.skep.manifests.flags;

/**
 * The definition of a flag of {@code service create} or {@code service update}.
 *
 * @param name the flag name without dashes
 * @param shorthand the single-letter shorthand without its dash, or an empty string if there is
 *     none
 * @param arity whether the flag takes no value, one value or multiple values
 * @param scope the commands that accept the flag
 * @param placeholder the placeholder for the value in help output
 * @param description the one-line description in help output
 */
public record ServiceFlag(
    String name,
    String shorthand,
    Arity arity,
    Scope scope,
    String placeholder,
    String description) {
  /** The number of values that a flag takes. */
  public enum Arity {
    /** A boolean flag, specified without a value or as {@code --flag=false}. */
    SWITCH,
    /** A flag with a single value. If the flag is repeated, the last value wins. */
    VALUE,
    /** A repeatable flag whose values accumulate. */
    LIST
  }

  /** The commands that accept a flag. */
  public enum Scope {
    CREATE,
    UPDATE,
    BOTH;

    /**
     * Returns whether a flag with this scope is accepted by the given command, which must not be
     * {@link #BOTH}.
     */
    public boolean appliesTo(Scope command) {
      return this == BOTH || this == command;
    }
  }

  /** Returns the flag name with its leading dashes. */
  public String longName() {
    return "--" + name;
  }
}
