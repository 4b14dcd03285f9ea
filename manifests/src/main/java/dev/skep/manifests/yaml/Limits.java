package dev.skep.manifests.yaml;

/**
 * Size limits that protect the YAML parser from malicious input. They leave about 50% headroom over
 * a generated stack of 10,000 services, each with roughly 500 characters and 70 keys and values.
 * Such a stack is about the largest that fits in one commit.
 */
public final class Limits {
  /** Maximum number of characters in one file. */
  public static final int MAX_CHARACTERS = 8_000_000;

  /** Maximum number of bytes to read from one file. A file of this size has too many characters. */
  public static final int MAX_BYTES = 4 * MAX_CHARACTERS;

  /** Maximum nesting depth of collections. Compose files need about ten levels. */
  static final int MAX_DEPTH = 50;

  /**
   * Maximum number of values in all files after alias expansion. This prevents exponential growth
   * through nested aliases.
   */
  static final long MAX_VALUES = 1_000_000;

  /** Maximum number of characters in all files after alias expansion. */
  static final long MAX_EXPANDED_CHARACTERS = 2L * MAX_CHARACTERS;

  private Limits() {}
}
