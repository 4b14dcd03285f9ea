package dev.skep.api.value;

import java.util.Locale;

/** Converts between the names of CPU architectures. */
public final class Architectures {
  private Architectures() {}

  /** Returns the name that images use for an architecture that a kernel reports. */
  public static String normalize(String architecture) {
    String lowerCase = architecture.toLowerCase(Locale.ROOT);
    return switch (lowerCase) {
      case "x86_64" -> "amd64";
      case "aarch64" -> "arm64";
      default -> lowerCase;
    };
  }
}
