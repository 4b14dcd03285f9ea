package dev.skep.cli.command.logs;

import com.google.re2j.Pattern;
import dev.skep.api.wire.rest.TaskLogLine;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Formats log lines for display. Each line is prefixed with its task and node, in a different color
 * for each task.
 */
final class LogFormatter {
  private static final String[] COLORS = {
    "36", "33", "32", "35", "34", "96", "93", "92", "95", "94"
  };
  private static final String HIGHLIGHT = "\u001b[1;31m$0\u001b[0m";

  private final boolean prefixed;
  private final boolean showTimestamps;
  private final boolean showDetails;
  private final boolean colored;
  private final Optional<String> filter;

  /** Compiled for the first line, when the daemon has accepted the pattern. */
  private @Nullable Pattern highlighted;

  private final Map<String, String> colors = new HashMap<>();
  private final Set<String> tasks = new HashSet<>();
  private final Set<String> names = new HashSet<>();
  private int width;

  /**
   * Creates a formatter.
   *
   * @param prefixed whether to prefix lines with the task and node names
   * @param colored whether to use terminal colors
   * @param filter the pattern whose matches are highlighted
   */
  LogFormatter(
      boolean prefixed,
      boolean showTimestamps,
      boolean showDetails,
      boolean colored,
      Optional<String> filter) {
    this.prefixed = prefixed;
    this.showTimestamps = showTimestamps;
    this.showDetails = showDetails;
    this.colored = colored;
    this.filter = filter;
  }

  /**
   * Returns a separator before the first line of a task that has the prefix of an earlier task. A
   * search prints only matching lines.
   */
  Optional<String> separator(TaskLogLine line) {
    return prefixed && filter.isEmpty() && tasks.add(line.task()) && !names.add(nameOf(line))
        ? Optional.of("--- %s: new task %s ---".formatted(nameOf(line), line.task()))
        : Optional.empty();
  }

  private static String nameOf(TaskLogLine line) {
    return line.name() + "@" + line.node();
  }

  /** Returns the formatted line without a line terminator. */
  String format(TaskLogLine line) {
    StringBuilder text = new StringBuilder();
    if (showTimestamps) {
      text.append(line.time()).append(' ');
    }
    if (prefixed) {
      text.append(prefix(line));
    }
    if (showDetails && !line.details().isEmpty()) {
      text.append(line.details()).append(' ');
    }
    return text.append(highlight(line.text())).toString();
  }

  private String highlight(String text) {
    if (!colored || filter.isEmpty()) {
      return text;
    }
    if (highlighted == null) {
      highlighted = Pattern.compile(filter.get());
    }
    return highlighted.matcher(text).replaceAll(HIGHLIGHT);
  }

  /** Returns the line prefix, padded to the longest name seen so far. */
  private String prefix(TaskLogLine line) {
    String name = nameOf(line);
    width = Math.max(width, name.length());
    String padded = name + " ".repeat(width - name.length()) + " | ";
    if (!colored) {
      return padded;
    }
    String color = colors.computeIfAbsent(line.task(), _ -> COLORS[colors.size() % COLORS.length]);
    return "\u001b[" + color + "m" + padded + "\u001b[0m";
  }
}
