package dev.skep.cli.command.list;

import dev.skep.api.wire.docker.ListFilters;
import dev.skep.cli.command.base.CliException;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/** Parses the {@code --filter} options of list commands. */
public final class Filters {
  private Filters() {}

  /**
   * Parses {@code key=value} filters.
   *
   * @param supportedKeys the supported filter keys
   */
  public static ListFilters parse(List<String> filters, String... supportedKeys) {
    Map<String, List<String>> valuesByKey = new LinkedHashMap<>();
    for (String text : filters) {
      int equals = text.indexOf('=');
      if (equals <= 0) {
        throw CliException.usage(
            "invalid filter '" + text + "': use KEY=VALUE, for example name=web");
      }
      String key = text.substring(0, equals).strip();
      if (!List.of(supportedKeys).contains(key)) {
        throw CliException.usage(
            "Invalid filter '" + key + "'; supported filters are " + List.of(supportedKeys));
      }
      valuesByKey
          .computeIfAbsent(key, k -> new ArrayList<>())
          .add(text.substring(equals + 1).strip());
    }
    return new ListFilters(valuesByKey);
  }
}
