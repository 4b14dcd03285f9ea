package dev.skep.agent.transfer;

import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.atomic.AtomicReference;

/**
 * Reads and mirrors the directories of a standby copy with the host's programs.
 *
 * @param disk the budget of the directory that contains them
 */
record RoundDirectories(
    TransferServer server, DiskBudget disk, LocalMirror.Cancellation cancellation)
    implements RoundStore.Directories {
  /** The directory next to the data that has the checkpoint of the mirror, and the redo log. */
  static final String MIRROR_STATE = "skep-round-mirror";

  @Override
  public TreeFingerprint fingerprint(Path directory) throws IOException, InterruptedException {
    cancellation.check();
    AtomicReference<TreeFingerprint> result = new AtomicReference<>();
    try (Sandbox sandbox = server.sandbox(directory, false, true)) {
      sandbox.list(files -> result.set(TreeFingerprint.of(files)));
    }
    return Objects.requireNonNull(result.get());
  }

  @Override
  public void mirror(Path source, Path target) throws IOException, InterruptedException {
    LocalMirror.copy(server, source, target, target.resolveSibling(MIRROR_STATE), cancellation);
  }

  @Override
  public void delete(Path directory) throws IOException, InterruptedException {
    try (Sandbox sandbox = server.sandbox(directory.resolveSibling(""), true, true)) {
      sandbox.deleteEntries(List.of(String.valueOf(directory.getFileName()), MIRROR_STATE));
    }
  }

  @Override
  public void clear(Path directory) throws IOException, InterruptedException {
    RedoLog.of(disk.directory()).delete();
    try (Sandbox sandbox = server.sandbox(directory, true, true)) {
      sandbox.deleteAll();
    }
  }

  @Override
  public void requireSpace(long bytes) throws IOException {
    if (disk.availableBytes() < bytes) {
      RedoLog.of(disk.directory()).delete();
    }
    disk.require(bytes);
  }
}
