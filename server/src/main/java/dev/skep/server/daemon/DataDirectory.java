package dev.skep.server.daemon;

import dev.skep.api.util.AtomicFile;
import java.io.Closeable;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.channels.FileLock;
import java.nio.channels.OverlappingFileLockException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import org.jspecify.annotations.Nullable;

/** Locks the data directory for the lifetime of the process. */
final class DataDirectory {
  private static final String LOCK_FILE = "lock";

  private DataDirectory() {}

  /**
   * Creates the directory if necessary and locks it. The kernel releases the lock when the process
   * exits for any reason.
   *
   * @return the lock, which is released when it is closed
   * @throws StartupException if the directory is not writable or another process holds the lock
   */
  static Closeable lock(Path path) throws StartupException {
    Path file = path.resolve(LOCK_FILE);
    try {
      AtomicFile.directory(path);
      FileChannel channel =
          FileChannel.open(
              file, StandardOpenOption.CREATE, StandardOpenOption.READ, StandardOpenOption.WRITE);
      if (!tryLock(channel)) {
        channel.close();
        throw StartupException.failure(
            "another skepd"
                + describeLockHolder(file)
                + " is using the data directory "
                + path
                + "; stop it, or use another directory with --data-dir");
      }
      channel.truncate(0);
      String pid = String.valueOf(ProcessHandle.current().pid());
      channel.write(ByteBuffer.wrap(pid.getBytes(StandardCharsets.US_ASCII)), 0);
      return channel;
    } catch (IOException e) {
      throw StartupException.failure(
          "cannot write to the data directory "
              + path
              + " ("
              + e
              + "); run skepd as root, or use another directory with --data-dir");
    }
  }

  private static boolean tryLock(FileChannel channel) throws IOException {
    try {
      @Nullable FileLock lock = channel.tryLock();
      return lock != null;
    } catch (OverlappingFileLockException e) {
      return false;
    }
  }

  private static String describeLockHolder(Path file) {
    try {
      String pid = Files.readString(file).strip();
      return pid.isEmpty() ? "" : " (process " + pid + ")";
    } catch (IOException e) {
      return "";
    }
  }
}
