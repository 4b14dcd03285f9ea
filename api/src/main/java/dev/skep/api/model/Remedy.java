package dev.skep.api.model;

/**
 * A command that a user can run to resolve a {@link Reason} or a health condition.
 *
 * @param command the command line; an uppercase word such as {@code NODE} represents a value that
 *     the user chooses
 * @param description the effect of the command, for example {@code use another node}
 * @param losesData whether the command can lose or abandon data
 */
public record Remedy(String command, String description, boolean losesData) {
  /** Creates a remedy that cannot lose data. */
  public static Remedy safe(String command, String description) {
    return new Remedy(command, description, false);
  }

  /** Creates a remedy that can lose data. */
  static Remedy destructive(String command, String description) {
    return new Remedy(command, description, true);
  }
}
