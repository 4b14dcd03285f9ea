package dev.skep.server.dockerapi.replay;

import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.regex.Pattern;

/**
 * Masks the parts of a command's output that vary between runs, such as IDs, timestamps, addresses
 * and versions.
 */
final class OutputMasks {
  private record Mask(Pattern pattern, String replacement) {
    Mask(String pattern, String replacement) {
      this(Pattern.compile(pattern), replacement);
    }
  }

  private static final List<Mask> VALUES =
      List.of(
          new Mask("\r?(\\x1b\\[\\d*[ABK]\r?)+", "\n"),
          new Mask("\r", ""),
          new Mask("-----BEGIN CERTIFICATE-----[^\"]*?-----END CERTIFICATE-----(\\\\n|\n)?", "PEM"),
          new Mask("SWMKEY-1-[A-Za-z0-9+/]{43}", "UNLOCK_KEY"),
          new Mask("SWMTKN-1-[0-9a-z]+-[0-9a-z]+", "TOKEN"),
          new Mask("\\b[0-9a-f]{64}\\b", "ID"),
          new Mask("(?m)^[a-z0-9]{12}(?=$| )", "ID"),
          new Mask("(?<=\"ID\":\")[a-z0-9]{12}(?=\")", "ID"),
          new Mask("\\b[a-z0-9]{25}\\b", "ID"),
          new Mask("\\b(?=[a-z]*[0-9])[a-z0-9]{12}\\b", "ID"),
          new Mask("[A-Za-z0-9+/]{40,}=*", "BASE64"),
          new Mask("\\b\\d{4}-\\d\\d-\\d\\d[T ][\\d:.]+(Z| \\+0000 utc)?", "TIME"),
          new Mask(
              "(?i)(about |less than )?\\b(an?|\\d+) (second|minute|hour|day|week|month)s?( ago)?",
              "AGO"),
          new Mask("(?i)(less than|about) AGO", "AGO"),
          new Mask("\\b10\\.(76\\.0|87\\.\\d+)\\.\\d+(:\\d+)?", "HOST"),
          new Mask("\\b(10\\.\\d+|172\\.\\d+)\\.\\d+\\.\\d+\\b", "ADDRESS"),
          new Mask("127\\.0\\.0\\.1:\\d+", "LOOPBACK"),
          new Mask("(?i)(\"Index\": ?|version=|since=|until=|vxlanid_list\": \")\\d+", "$1N"),
          // Mask the host's memory size. The memory amounts that services request have fewer
          // digits, so they do not match.
          new Mask("\"MemoryBytes\": ?\\d{11,}", "MEMORY"),
          new Mask("(CPUs:\\s+\\d+\\s+Memory:\\s+)[\\d.]+[GT]iB", "$1MEMORY"),
          new Mask("[ \t]+", " "));

  /** Masks the host-specific lines in the output of {@code info}. */
  private static final Mask HOST_DETAILS =
      new Mask(
          "(?m)^ *(Images|Containers|Running|Stopped|Operating System|ID|Docker Root Dir|Username"
              + "|Kernel Version|Runtimes|Managers|Nodes"
              + "|Default Address Pool|SubnetSize|Force Rotate|Root Rotation In Progress|CPUs|Total Memory): .*$|^ ?HOST(/32)?$",
          "");

  /**
   * Masks nondeterministic details, such as the state of a task at the time of the query and the
   * node that it runs on.
   */
  private static final List<Mask> NONDETERMINISTIC =
      List.of(
          new Mask("\\bnode-0*\\d\\b", "NODE"),
          // The log line prefix that identifies the task.
          new Mask("\\.\\d+\\.\\w+@NODE +\\|", ".TASK |"),
          // These fields were empty in the client's request. skep always returns them in a
          // normalized form.
          new Mask(
              "\"Privileges\": ?\\{\\s*\"CredentialSpec\": ?null,\\s*\"SELinuxContext\": ?null,"
                  + "\\s*\"NoNewPrivileges\": ?false\\s*\\},?",
              ""),
          new Mask("\"DNSConfig\": ?\\{\\},?", ""),
          new Mask("\\{\\s*\"Limits\": ?\\{\\},\\s*\"Reservations\": ?\\{\\}\\s*\\}", "{}"),
          HOST_DETAILS,
          // Swarm reports this field only after the first leader change.
          new Mask("\"DefaultAddrPool\": ?(null|\\[[^\\]]*\\])", "POOL"),
          // skep appends the cause of the failure to this message.
          new Mask("(?m)(?<=early termination of task ID): .*?(?=\",?$|$)", ""),
          // Nodes that have left are counted until they are removed.
          new Mask("\\(\\d+ matches found\\)", "(MANY)"),
          // skep marks a worker as down as soon as it leaves, whereas Swarm does so later.
          new Mask("(Ready|Down|Unknown) (Active|Drain|Pause)(?= \\d)", "STATE $2"),
          // The CLI prints this line only if it polls before the job has tasks.
          new Mask("job progress: waiting for tasks.*(\n|$)", ""),
          new Mask("(verify: Waiting |overall progress|active tasks|\\d+/\\d+: ).*(\n|$)", ""),
          new Mask(
              "(Running|Ready|Shutdown|Complete) "
                  + "(New|Pending|Assigned|Accepted|Preparing|Ready|Starting|Running) AGO",
              "UNDERWAY"),
          new Mask("\\b\\d+/(\\d+)( \\(\\d+/\\d+ completed\\))?(?=[ \"])", "N/$1"),
          new Mask("(:latest|:1) NODE\\b", "$1"),
          // The engine lists a host port twice if the host has both IPv4 and IPv6.
          new Mask("(\\*:\\S+),\\1", "$1"));

  private static final Pattern LEADER_STATUS = Pattern.compile("(?<= )Leader(?= \\d)");

  private OutputMasks() {}

  /** Masks the output and splits it into lines, collapsing consecutive duplicates. */
  static List<String> lines(String text) {
    return split(maskLeader(apply(NONDETERMINISTIC, apply(VALUES, text))));
  }

  /** Any manager can win an election, so a node table keeps only its number of leaders. */
  private static String maskLeader(String text) {
    long leaders = LEADER_STATUS.matcher(text).results().count();
    return leaders == 0
        ? text
        : LEADER_STATUS.matcher(text.strip()).replaceAll("Reachable") + "\nleaders: " + leaders;
  }

  /** Works like {@link #lines}, but keeps node names and task states. */
  static List<String> linesWithNodes(String text) {
    return split(apply(VALUES, text));
  }

  private static String apply(List<Mask> masks, String text) {
    String masked = text;
    for (Mask mask : masks) {
      masked = mask.pattern.matcher(masked).replaceAll(mask.replacement);
    }
    return masked;
  }

  private static List<String> split(String text) {
    List<String> lines = new ArrayList<>();
    for (String line : text.strip().split("\n")) {
      String trimmed = line.strip().replaceFirst(",$", "");
      if (lines.isEmpty() || !trimmed.isEmpty() && !lines.getLast().equals(trimmed)) {
        lines.add(trimmed);
      }
    }
    return lines;
  }

  /** Masks the output and joins it into a single lower-case line. */
  static String line(String text) {
    return String.join(" ", lines(text)).toLowerCase(Locale.ROOT);
  }
}
