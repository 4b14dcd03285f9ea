package dev.skep.server.e2e;

import dev.skep.testbed.Host;
import dev.skep.testbed.process.Command;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.Stream;

/** The HAProxy processes of a host, which are stopped with SIGSTOP until this object is closed. */
public record FrozenProxy(List<ProcessHandle> processes) implements AutoCloseable {
  /** Freezes the worker processes, and optionally their master. The host may have none. */
  public static FrozenProxy on(Host host, boolean withMaster) {
    FrozenProxy frozen =
        new FrozenProxy(
            host.runningProcesses().stream()
                // The engine's shims are the parents of the containers' main processes.
                .flatMap(ProcessHandle::children)
                .filter(FrozenProxy::isHaproxy)
                .flatMap(master ->
                    Stream.concat(Stream.of(master).filter(_ -> withMaster), master.children()))
                .toList());
    frozen.signal("-STOP");
    return frozen;
  }

  private static boolean isHaproxy(ProcessHandle process) {
    try {
      return Files.readString(Path.of("/proc/" + process.pid() + "/comm")).equals("haproxy\n");
    } catch (IOException _) {
      return false; // The process has exited.
    }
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
