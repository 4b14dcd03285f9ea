package dev.skep.server.e2e.chaos;

import java.util.List;
import java.util.Optional;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;
import java.util.stream.Collectors;

/**
 * A problem that {@code skep status} reports.
 *
 * @param subject the kind and name of the object, and the reason
 */
record Problem(String subject, String message) {
  private static final Pattern QUOTED_COMMAND = Pattern.compile("'(skep [^']+)'");
  private static final Pattern OTHER_COPIES = Pattern.compile("but first check .*?, which may");
  private static final Pattern PRINTED =
      Pattern.compile("(?m)^(\\S.*: Degraded.*) since .*\\n((?: +.*\\n)+)");

  /** Returns the degraded objects in the text output of {@code skep status}. */
  static List<Problem> parseDegraded(String output) {
    return PRINTED
        .matcher(output)
        .results()
        .map(match -> new Problem(match.group(1), match.group(2).strip().replaceAll("\\s+", " ")))
        .toList();
  }

  /** Returns the first command that the message quotes, unless it is only the last resort. */
  Optional<String> remedy() {
    String advice = message.split("as a last resort", 2)[0];
    return QUOTED_COMMAND.matcher(advice).results().map(match -> match.group(1)).findFirst();
  }

  /** Returns the part of the message before the first command, and the copies to check first. */
  String diagnosis() {
    return QUOTED_COMMAND.split(message, 2)[0]
        + OTHER_COPIES
            .matcher(message)
            .results()
            .map(MatchResult::group)
            .collect(Collectors.joining());
  }
}
