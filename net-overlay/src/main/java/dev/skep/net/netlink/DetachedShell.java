package dev.skep.net.netlink;

import dev.skep.net.netlink.ChildProcesses.Pipe;
import java.nio.file.Path;
import java.util.Collection;
import java.util.List;
import java.util.stream.Stream;

/**
 * A shell that runs in its own session and inherits selected file descriptors, which {@link
 * ProcessBuilder} cannot pass on.
 *
 * @param pid the process ID
 * @param input the write end of the pipe that is the shell's standard input; the caller closes it
 */
public record DetachedShell(int pid, int input) {
  /** The number of the first inherited descriptor in the shell. The others follow without gaps. */
  public static final int FIRST_INHERITED = 3;

  /**
   * Starts {@code /bin/sh}.
   *
   * @param name the name that process listings show
   * @param output an existing file, which is opened read-only as standard output and error
   * @param inherited the descriptors to pass on; the shell inherits no others
   * @throws KernelException if the shell cannot be started
   */
  public static DetachedShell start(
      String name, String script, Path output, Collection<Integer> inherited) {
    int file = Libc.open(output.toString());
    try {
      Pipe pipe = Pipe.create();
      try {
        int pid =
            ChildProcesses.start(
                "/bin/sh",
                List.of("sh", "-c", script, name),
                List.of("PATH=" + System.getenv().getOrDefault("PATH", "") + ":/usr/bin:/bin"),
                // In ascending order, no descriptor is overwritten before it has been copied.
                Stream.concat(Stream.of(pipe.readEnd(), file, file), inherited.stream().sorted())
                    .toList());
        return new DetachedShell(pid, pipe.writeEnd());
      } catch (RuntimeException e) {
        Libc.close(pipe.writeEnd());
        throw e;
      } finally {
        Libc.close(pipe.readEnd());
      }
    } finally {
      Libc.close(file);
    }
  }

  /** Removes an exited child from the process table. Does nothing for any other process. */
  public static void reap(int pid) {
    try {
      ChildProcesses.reap(pid, false);
    } catch (KernelException notAChild) {
      // The process's own parent reaps it.
    }
  }
}
