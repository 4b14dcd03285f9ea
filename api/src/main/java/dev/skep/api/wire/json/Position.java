package dev.skep.api.wire.json;

/**
 * A position in a manifest file.
 *
 * @param file the file name as the user specified it
 * @param line the 1-based line number, or 0 to refer to the entire file
 * @param column the 1-based column in characters, or 0 to refer to the entire file
 */
public record Position(String file, int line, int column) {
  /** The position of a value that does not come from a file. */
  public static final Position NONE = of("");

  /** Returns the position of the first character of a file. */
  public static Position startOf(String file) {
    return new Position(file, 1, 1);
  }

  /** Returns a position that refers to an entire file. */
  public static Position of(String file) {
    return new Position(file, 0, 0);
  }
}
