package dev.skep.agent.transfer;

import dev.skep.agent.transfer.TransferMessage.Batch;
import java.io.FilterOutputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;

/**
 * The command lines of rsync for one batch. The source runs the client, and the target runs the
 * server. Each node builds its own command line, so neither can choose the other's options.
 */
final class Rsync {
  /** The file in the source's sandbox that has the names of the batch. */
  static final String NAMES = "names";

  /** Ends a run that makes no progress. */
  private static final int TIMEOUT_SECONDS = 600;

  /**
   * How long rsync may outlive its peer. It notices neither that nor its own timeout while it waits
   * to open a file that a task has replaced with a FIFO.
   */
  private static final Duration EXIT_TIMEOUT = Duration.ofSeconds(20);

  private static final int KIB = 1024;

  private Rsync() {}

  /**
   * Returns the command of the source. It speaks the protocol on its standard input and output, and
   * writes progress and errors to its error output.
   */
  static List<String> client(HostPrograms programs, Batch batch, long bytesPerSecond) {
    String shell = programs.path("sh");
    List<String> command =
        new ArrayList<>(
            List.of(shell, "-c", "exec \"$@\" 3<&0 4>&1 >&2", shell, programs.path("rsync")));
    command.addAll(common(batch));
    // The client needs a remote shell. This one ignores its arguments, and relays the descriptors.
    command.add(
        "--rsh=%1$s -c 'exec 5<&0; %2$s <&5 >&4 & exec %2$s <&3 4>&- 5<&-'"
            .formatted(shell, programs.path("cat")));
    // Otherwise, the output of the remote shell is nonblocking, and cat fails when it is full.
    command.add("--blocking-io");
    command.addAll(List.of("--files-from=/" + NAMES, "--from0", "--ignore-missing-args"));
    command.addAll(List.of("--info=progress2", "--no-human-readable"));
    if (bytesPerSecond > 0) {
      command.add("--bwlimit=" + Math.clamp(bytesPerSecond / KIB, 1, Integer.MAX_VALUE));
    }
    command.addAll(List.of("/", "target:/"));
    return command;
  }

  /** Returns the command of the target. */
  static List<String> server(HostPrograms programs, Batch batch) {
    List<String> command = new ArrayList<>(List.of(programs.path("rsync"), "--server"));
    command.addAll(common(batch));
    // A client announces its capabilities in this option. All supported versions have these.
    command.add("-e.LsfxCv");
    command.addAll(List.of(".", "/"));
    return command;
  }

  /** Returns the options that both nodes use. */
  static List<String> common(Batch batch) {
    List<String> options = new ArrayList<>();
    options.addAll(List.of("--dirs", "--relative", "--links", "--perms", "--times", "--owner"));
    options.addAll(List.of("--group", "--numeric-ids", "--devices", "--specials"));
    // The second -X includes the attributes that rsync itself uses for backups.
    options.addAll(List.of("--acls", "-XX", "--filter=-x system.*"));
    // SELinux labels belong to the host, and the engine assigns them.
    options.add("--filter=-x security.selinux");
    // XFS also shows ACLs under these names, so deleting one would delete the copied ACL.
    options.add("--filter=-x trusted.SGI_ACL_*");
    // The batch has only files that must be read, whatever their size and time, unless their
    // content has already arrived.
    options.addAll(List.of(batch.pages() ? "--size-only" : "--ignore-times", "--modify-window=-1"));
    // This is the default, but the server of rsync 3.2.3 does not always apply it.
    options.add("--no-whole-file");
    options.add("--timeout=" + TIMEOUT_SECONDS);
    // A write in place would also change the names that are no longer links to the original.
    // With --sparse, it keeps old data where the file now ends with zeros (rsync 3.2.7).
    options.add(batch.linked() || batch.sparse() ? "--partial" : "--inplace");
    if (batch.linked()) {
      options.add("--hard-links");
    }
    if (batch.sparse()) {
      // rsync sends a hole as zeros.
      options.addAll(List.of("--sparse", "--compress", "--compress-level=1"));
    }
    return options;
  }

  /** Joins a running rsync to its peer until both have ended, and returns its exit code. */
  static int exchange(ChildProcess rsync, TransferLink link)
      throws IOException, InterruptedException {
    Thread sender =
        Thread.ofPlatform()
            .daemon()
            .name("skep-transfer-output")
            .start(() -> {
              try {
                link.sendStream(rsync.process().getInputStream());
              } catch (IOException _) {
                // The reading thread then fails too, and reports the failure.
                link.close();
              }
            });
    try (OutputStream input = new DiscardAfterExit(rsync.process().getOutputStream())) {
      link.receiveStream(input);
    }
    if (!rsync.process().waitFor(EXIT_TIMEOUT)) {
      rsync.close();
    }
    sender.join();
    return rsync.await();
  }

  /** Ignores a broken pipe, because the exit code and the error output explain it better. */
  private static final class DiscardAfterExit extends FilterOutputStream {
    DiscardAfterExit(OutputStream input) {
      super(input);
    }

    @Override
    public void write(byte[] bytes, int offset, int length) {
      try {
        out.write(bytes, offset, length);
        out.flush();
      } catch (IOException _) {
        // rsync has exited.
      }
    }

    @Override
    public void flush() {}

    @Override
    public void close() {
      try {
        out.close();
      } catch (IOException _) {
        // rsync has exited.
      }
    }
  }
}
