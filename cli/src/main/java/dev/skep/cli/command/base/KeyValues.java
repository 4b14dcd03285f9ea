package dev.skep.cli.command.base;

import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/** Parses labels and options given as {@code KEY=VALUE} on the command line. */
public final class KeyValues {
  private KeyValues() {}

  /**
   * Parses the pairs as Docker does. The key ends at the first {@code =}, a missing value is empty,
   * and the last value of a repeated key wins.
   */
  public static Map<String, String> parse(List<String> pairs) {
    Map<String, String> values = new LinkedHashMap<>();
    for (String pair : pairs) {
      String[] parts = pair.split("=", 2);
      values.put(parts[0], parts.length == 2 ? parts[1] : "");
    }
    return values;
  }
}
