package dev.skep.cli.command.install;

import dev.skep.cli.client.DaemonException;
import dev.skep.cli.command.base.CliException;
import dev.skep.cli.command.base.ExitCode;
import dev.skep.cli.text.NaturalOrder;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;

/** Collects the problems of several hosts, so that they are reported together. Thread-safe. */
final class HostProblems {
  static final String DRY_RUN_PASSED = "The checks passed. Nothing was changed (dry run).";

  private final Map<String, Set<String>> byHost = new TreeMap<>(NaturalOrder.ORDER);

  private ExitCode exitCode = ExitCode.FAILED;

  void add(String host, String problem) {
    add(host, problem, ExitCode.FAILED);
  }

  /** Records a problem. A timeout or an outage determines the exit code, as in any other wait. */
  synchronized void add(String host, String problem, ExitCode code) {
    if (code == ExitCode.NOT_CONVERGED || code == ExitCode.UNREACHABLE) {
      exitCode = code;
    }
    byHost.computeIfAbsent(host, _ -> new LinkedHashSet<>()).add(problem);
  }

  /** Runs an action, and records its failure as a problem of the host. */
  void attempt(String host, Runnable action) {
    try {
      action.run();
    } catch (CliException e) {
      add(host, String.valueOf(e.getMessage()), e.code());
    } catch (DaemonException e) {
      add(host, String.valueOf(e.getMessage()));
    }
  }

  /** Throws {@link CliException} if a check has failed. */
  void requireChecksPassed() {
    requireNone("the checks failed, and nothing was changed");
  }

  /** Throws {@link CliException} with the heading and all problems, if there are any. */
  synchronized void requireNone(String heading) {
    if (byHost.isEmpty()) {
      return;
    }
    // A problem that several hosts have, such as a damaged download, is listed once.
    Map<String, List<String>> hostsByProblem = new LinkedHashMap<>();
    byHost.forEach((host, problems) ->
        problems.forEach(
            problem -> hostsByProblem.computeIfAbsent(problem, _ -> new ArrayList<>()).add(host)));
    StringBuilder message = new StringBuilder(heading).append(":\n");
    hostsByProblem.forEach((problem, hosts) ->
        message.append(
            "  "
                + String.join(", ", hosts)
                + ": "
                + String.join("\n    ", problem.lines().toList())
                + "\n"));
    throw new CliException(exitCode, message + "Fix the cause, and then run the command again.");
  }
}
