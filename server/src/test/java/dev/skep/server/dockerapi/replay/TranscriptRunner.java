package dev.skep.server.dockerapi.replay;

import dev.skep.testbed.Host;
import dev.skep.testbed.process.Command;
import dev.skep.testbed.process.ExecResult;
import dev.skep.testbed.process.TestBedException;
import dev.skep.testbed.process.Wait;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.regex.Pattern;

/**
 * Runs a transcript, which is a sequence of commands on several hosts with their expected output. A
 * transcript file contains the following kinds of lines:
 *
 * <pre>
 * 1$ node ls        runs docker with these arguments on host 1; HOST is replaced with the
 *                   manager's address, and WORKER and MANAGER with the join tokens
 * > node-1 Ready    a regular expression that the output must contain after masking
 * ! has no leader   like ">", but the command must also fail
 * 1? 80 nginx       the host's port responds, with the given text if there is any
 * 1? localhost:80   like the previous line, but the request is sent from the host itself
 * 1* 80 3           the port is load-balanced across this number of containers
 * 1# ip link        runs a shell command on the host
 * 2- off            powers the host off; "on" powers it on again
 * 2- restart        kills and restarts only the daemon
 * 2- cut            disconnects the host from the network; "plug" reconnects it
 * </pre>
 *
 * <p>Read-only steps are retried until they match or time out.
 */
final class TranscriptRunner {
  private static final Duration TIMEOUT = Duration.ofSeconds(90);
  private static final Set<String> READ_ONLY_COMMANDS = Set.of("ls", "ps", "inspect", "info");

  private final ReplayTestBed bed;
  private final Replay replay;

  TranscriptRunner(ReplayTestBed bed, Replay replay) {
    this.bed = bed;
    this.replay = replay;
  }

  private record TranscriptStep(ReplaySetup.Step step, char kind, List<String> patterns) {
    @Override
    public String toString() {
      return "%d%c %s".formatted(step.host(), kind, step.command());
    }
  }

  /** Runs a transcript file to its end, and fails at the first step whose result does not match. */
  void run(String name) throws IOException, InterruptedException {
    List<TranscriptStep> entries = new ArrayList<>();
    for (String line : ReplaySetup.readResource("transcripts/" + name + ".txt").lines().toList()) {
      if (line.startsWith(">") || line.startsWith("!")) {
        entries.getLast().patterns.add(line);
      } else if (!line.isBlank() && !line.startsWith("#")) {
        entries.add(
            new TranscriptStep(ReplaySetup.Step.read(line), line.charAt(1), new ArrayList<>()));
      }
    }
    for (TranscriptStep entry : entries) {
      List<String> problems = runWithRetries(entry);
      if (!problems.isEmpty()) {
        throw new AssertionError("%s: %s%n%s".formatted(name, entry, String.join("\n", problems)));
      }
    }
  }

  private List<String> runWithRetries(TranscriptStep entry) {
    List<String> problems = new ArrayList<>();
    Wait.until(
        isRetryable(entry) ? TIMEOUT : Duration.ZERO,
        () -> {
          problems.clear();
          problems.addAll(attempt(entry));
          return problems.isEmpty();
        });
    return problems;
  }

  private static boolean isRetryable(TranscriptStep entry) {
    return entry.kind == '?'
        || entry.kind == '*'
        || List.of(entry.step.command().split(" ")).stream()
            .limit(2)
            .anyMatch(READ_ONLY_COMMANDS::contains);
  }

  private List<String> attempt(TranscriptStep entry) {
    Host host = replay.host(entry.step.host());
    String command = entry.step.command();
    try {
      return switch (entry.kind) {
        case '$' ->
            compare(
                entry,
                replay.docker(
                    entry.step.host(),
                    ReplayRunner.parseArguments(command),
                    command.equals("swarm unlock") ? replay.unlockKey() : "y\n"));
        case '#' -> compare(entry, host.exec("sh", "-c", command));
        case '-' -> injectFault(host, command);
        case '?' -> checkPort(host, command.split(" ", 2));
        case '*' -> checkRoundRobin(host, command.split(" ", 2));
        default -> throw new IllegalArgumentException("invalid transcript line: " + entry);
      };
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new TestBedException("interrupted", e);
    }
  }

  private List<String> injectFault(Host host, String action) throws IOException {
    switch (action) {
      case "off" -> host.killHard();
      case "on" -> {
        host.boot();
        bed.startDaemon(host);
      }
      case "restart" -> bed.restartDaemon(host);
      case "cut" -> host.cutLink();
      case "plug" -> host.healLink();
      default -> throw new IllegalArgumentException("unknown fault action: " + action);
    }
    return List.of();
  }

  private static List<String> checkPort(Host host, String[] arguments) {
    ExecResult response = httpGet(host, arguments[0]);
    boolean matches =
        response.succeeded() && (arguments.length == 1 || response.stdout().contains(arguments[1]));
    return matches ? List.of() : List.of(response.text());
  }

  private static List<String> checkRoundRobin(Host host, String[] arguments) {
    int containers = Integer.parseInt(arguments[1]);
    List<String> pages = new ArrayList<>();
    for (int i = 0; i < 2 * containers; i++) {
      pages.add(httpGet(host, arguments[0]).stdout());
    }
    boolean matches = !pages.contains("") && Set.copyOf(pages).size() == containers;
    return matches ? List.of() : pages;
  }

  private static ExecResult httpGet(Host host, String port) {
    return port.startsWith("localhost:")
        ? host.exec("curl", "-s", "-m", "5", "http://" + port)
        : Command.of("curl", "-s", "-m", "5", "http://" + host.address() + ":" + port).run();
  }

  private static List<String> compare(TranscriptStep entry, ExecResult result) {
    String printed =
        String.join("\n", OutputMasks.linesWithNodes(result.stdout() + "\n" + result.stderr()))
            .strip();
    List<String> problems = new ArrayList<>();
    boolean mustFail = entry.patterns.stream().anyMatch(line -> line.startsWith("!"));
    if (result.succeeded() == mustFail) {
      problems.add("exit code " + result.exitCode());
    }
    for (String line : entry.patterns) {
      String pattern = line.substring(1).strip();
      if (!Pattern.compile(pattern, Pattern.MULTILINE).matcher(printed).find()) {
        problems.add("output does not match: " + pattern);
      }
    }
    if (!problems.isEmpty()) {
      problems.add(printed);
    }
    return problems;
  }
}
