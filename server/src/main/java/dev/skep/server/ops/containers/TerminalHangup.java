package dev.skep.server.ops.containers;

import dev.skep.net.netlink.KernelException;
import dev.skep.net.netlink.Libc;
import dev.skep.server.engineproxy.EngineAddress;
import io.vertx.core.Vertx;
import java.io.IOException;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Terminates the processes of an interactive exec instance after its client has disconnected,
 * because the Docker Engine leaves them running. As with a real terminal hangup, SIGHUP is sent to
 * the exec process and to the foreground process group, such as an editor. Processes that do not
 * exit then receive SIGKILL. Background processes started with {@code nohup} keep running.
 */
public final class TerminalHangup {
  private static final Logger LOG = LoggerFactory.getLogger(TerminalHangup.class);

  /** Grace period between SIGHUP and SIGKILL, which gives an editor time to save its buffers. */
  private static final long GRACE_PERIOD_MILLIS = 10_000;

  private static final int SIGHUP = 1;
  private static final int SIGKILL = 9;

  /** Sent after SIGHUP, because a stopped process cannot handle signals until it is resumed. */
  private static final int SIGCONT = 18;

  private static final Path PROC = Path.of("/proc");

  private final Vertx vertx;

  public TerminalHangup(Vertx vertx) {
    this.vertx = vertx;
  }

  /**
   * An exec instance as reported by the engine.
   *
   * @param pid the host PID of the exec process, or 0 if it is not running
   * @param tty whether the exec instance has a TTY
   */
  record ExecProcess(int pid, boolean tty, String containerId) {}

  /**
   * Handles a client's disconnection from an exec instance. The process may already have exited.
   */
  public void onDisconnect(EngineAddress engine, String command) {
    EngineExecClient.inspectExecProcess(engine, command)
        .thenAccept(found -> {
          // The container ID is required to distinguish the container's processes from those of the
          // host.
          if (found.tty() && found.pid() > 0 && !found.containerId().isEmpty()) {
            vertx.executeBlocking(() -> hangUp(found), false).onFailure(TerminalHangup::logFailure);
          }
        })
        .exceptionally(failure -> {
          logFailure(failure);
          return null;
        });
  }

  private static void logFailure(Throwable failure) {
    LOG.warn(
        "failed to clean up a disconnected terminal; its processes may still be running: {}",
        failure.getMessage());
  }

  private Void hangUp(ExecProcess command) {
    List<ContainerProcess> foregroundProcesses = foregroundProcesses(command);
    for (ContainerProcess process : foregroundProcesses) {
      signal(process, command, SIGHUP);
      signal(process, command, SIGCONT);
    }
    vertx.setTimer(
        GRACE_PERIOD_MILLIS,
        _ ->
            vertx.executeBlocking(
                () -> {
                  foregroundProcesses.forEach(process -> signal(process, command, SIGKILL));
                  return null;
                },
                false));
    return null;
  }

  /** Returns the exec process and the processes in its terminal's foreground group. */
  private List<ContainerProcess> foregroundProcesses(ExecProcess command) {
    Optional<ContainerProcess> first = readProcess(command.pid(), command);
    List<ContainerProcess> found = new ArrayList<>(first.stream().toList());
    int group = first.map(ContainerProcess::foregroundGroup).orElse(0);
    if (group > 0) {
      try (DirectoryStream<Path> entries = Files.newDirectoryStream(PROC, "[0-9]*")) {
        for (Path entry : entries) {
          readProcess(Integer.parseInt(entry.getFileName().toString()), command)
              .filter(process -> process.group() == group && !found.contains(process))
              .ifPresent(found::add);
        }
      } catch (IOException e) {
        logFailure(e);
      }
    }
    return found;
  }

  /** Reads a process from /proc. Returns empty if it does not belong to the container. */
  private Optional<ContainerProcess> readProcess(int pid, ExecProcess command) {
    Path directory = PROC.resolve(String.valueOf(pid));
    try {
      return Files.readString(directory.resolve("cgroup")).contains(command.containerId())
          ? ContainerProcess.parse(Files.readString(directory.resolve("stat")))
          : Optional.empty();
    } catch (IOException e) {
      return Optional.empty(); // The process has exited.
    }
  }

  /** Sends a signal, after checking that the PID has not been reused by another process. */
  private void signal(ContainerProcess process, ExecProcess command, int signal) {
    if (readProcess(process.pid(), command)
        .filter(current -> current.startTime() == process.startTime())
        .isPresent()) {
      try {
        Libc.kill(process.pid(), signal);
      } catch (KernelException e) {
        LOG.debug("process {} has already exited", process.pid(), e);
      }
    }
  }
}
