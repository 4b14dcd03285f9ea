package dev.skep.server.e2e;

import dev.skep.testbed.Host;
import dev.skep.testbed.process.Command;
import java.util.List;

/** The HAProxy processes of a host, which are stopped with SIGSTOP until this object is closed. */
public record FrozenProxy(List<ProcessHandle> processes) implements AutoCloseable {
  /** Freezes the worker processes, and optionally their master. The host may have none. */
  public static FrozenProxy on(Host host, boolean withMaster) {
    FrozenProxy frozen =
        new FrozenProxy(
            host.runningProcesses().stream()
                .filter(FrozenProxy::isHaproxy)
                .filter(process ->
                    withMaster || process.parent().filter(FrozenProxy::isHaproxy).isPresent())
                .toList());
    frozen.signal("-STOP");
    return frozen;
  }

  private static boolean isHaproxy(ProcessHandle process) {
    return process.info().command().filter(path -> path.endsWith("/haproxy")).isPresent();
  }

  private void signal(String option) {
    // A process can exit at any time, so the command may fail.
    processes.stream()
        .filter(ProcessHandle::isAlive)
        .forEach(process -> Command.of("kill", option, String.valueOf(process.pid())).run());
  }

  @Override
  public void close() {
    signal("-CONT");
  }
}
