package dev.skep.agent.transfer;

import static java.nio.charset.StandardCharsets.US_ASCII;

import java.io.IOException;
import java.io.OutputStream;
import java.lang.ProcessBuilder.Redirect;
import java.math.BigDecimal;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;

/**
 * A shell that ends a pause at its deadline, or as soon as the daemon dies. It has its own session,
 * so a signal to the daemon's process group does not reach it.
 */
final class ThawProcess {
  /** The name that process listings show. */
  static final String NAME = "skep-thaw";

  private static final Duration START_TIMEOUT = Duration.ofSeconds(30);

  /** The exit codes of timeout(1) after it has sent SIGKILL, depending on its version. */
  private static final Set<Integer> TIMED_OUT = Set.of(124, 137);

  /**
   * The arguments are the timeout in seconds and the groups. The line of output proves that the
   * timer runs. All groups are thawed before a process moves, so that the daemon can detect it.
   */
  private static final String SCRIPT =
      """
      trap '' HUP INT TERM PIPE
      limit=$1
      shift
      timeout --foreground -s KILL "$limit" sh -c 'echo; read -r line' && exit
      status=$?
      for group; do
        if [ -e "$group/cgroup.freeze" ]; then
          echo 0 > "$group/cgroup.freeze"
        else
          echo THAWED > "$group/freezer.state"
        fi
      done
      for group; do
        for attempt in 1 2 3 4 5 6 7 8 9 10; do
          for pid in $(cat "$group/cgroup.procs"); do
            echo "$pid" > "${group%/*}/cgroup.procs"
          done
          if [ ! -d "$group" ] || rmdir "$group"; then break; fi
        done
      done
      exit "$status"
      """;

  private final Process process;
  private final long launchedAt;

  private ThawProcess(Process process, long launchedAt) {
    this.launchedAt = launchedAt;
    this.process = process;
  }

  /**
   * Starts the process, and waits until its timer runs.
   *
   * @return empty if the timer has expired before that
   * @throws IOException if it has not become ready for another reason
   */
  static Optional<ThawProcess> start(List<PauseGroup> groups, Duration timeout)
      throws IOException, InterruptedException {
    List<String> command =
        new ArrayList<>(
            List.of("/bin/sh", "-c", "exec setsid sh -c \"$0\" " + NAME + " \"$@\"", SCRIPT));
    // A timeout of 0 would disable the timer.
    command.add(BigDecimal.valueOf(Math.max(1, timeout.toMillis()), 3).toPlainString());
    groups.forEach(group -> command.add(group.directory().toString()));
    ProcessBuilder builder = new ProcessBuilder(command).redirectError(Redirect.DISCARD);
    builder.environment().clear();
    builder
        .environment()
        .put(
            "PATH",
            HostPrograms.SEARCH_PATH.stream().map(Path::toString).collect(Collectors.joining(":")));
    long launchedAt = System.nanoTime();
    Process process = builder.start();
    CompletableFuture<Boolean> ready = new CompletableFuture<>();
    Thread.ofPlatform()
        .daemon()
        .name(NAME)
        .start(() -> {
          try (var output = process.getInputStream()) {
            ready.complete(output.read() == '\n');
          } catch (IOException _) {
            ready.complete(false);
          }
        });
    ThawProcess started = new ThawProcess(process, launchedAt);
    if (!ready.completeOnTimeout(false, START_TIMEOUT.toSeconds(), TimeUnit.SECONDS).join()) {
      started.end(false);
      if (process.waitFor(START_TIMEOUT) && TIMED_OUT.contains(process.exitValue())) {
        return Optional.empty();
      }
      throw new IOException(
          "cannot start the process that would end the pause if skepd failed; it needs 'setsid' from"
              + " util-linux and 'timeout' from coreutils");
    }
    return Optional.of(started);
  }

  /** Returns the time since the launch, which is longer than the timer has run. */
  Duration age() {
    return Duration.ofNanos(System.nanoTime() - launchedAt);
  }

  /** Returns whether the process has not exited yet. */
  boolean isAlive() {
    return process.isAlive();
  }

  /** Waits until the process has exited, or a timeout has passed. */
  void await(Duration timeout) throws InterruptedException {
    process.waitFor(timeout);
  }

  /** Makes the process exit. It first removes the groups, unless the caller has done so. */
  void end(boolean removed) {
    try (OutputStream input = process.getOutputStream()) {
      input.write((removed ? "\n" : "").getBytes(US_ASCII));
    } catch (IOException _) {
      // It has already exited.
    }
    if (removed) {
      // If its timer has expired, it could otherwise act on the groups of the next pause.
      process.toHandle().destroyForcibly();
    }
  }
}
