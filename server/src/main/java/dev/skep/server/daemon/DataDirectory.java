package dev.skep.server.daemon;

import dev.skep.api.state.FeatureLevel;
import dev.skep.api.util.AtomicFile;
import dev.skep.api.value.SkepVersion;
import dev.skep.server.cluster.membership.MemberFiles;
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

/** Checks the data directory, and locks it for the lifetime of the process. */
final class DataDirectory {
  private static final String LOCK_FILE = "lock";

  private DataDirectory() {}

  /**
   * Checks that this build can use the directory, without changing any file.
   *
   * @throws StartupException if the node's cluster is at a feature level that is not supported
   */
  static void checkFeatureLevel(Path path) throws StartupException {
    int level;
    try {
      level = new MemberFiles(path).featureLevel();
    } catch (IOException e) {
      throw StartupException.failure(
          "cannot read the cluster's feature level: "
              + e.getMessage()
              + "; delete the file, and start the version of skepd that the managers run");
    }
    if (level > FeatureLevel.supported()) {
      throw StartupException.failure(
          "the cluster is at feature level %s, but skepd %s supports only level %s; a downgrade is not possible after 'skep cluster finalize', so use the newer version (the data in %s is unchanged)"
              .formatted(level, SkepVersion.current(), FeatureLevel.supported(), path));
    }
  }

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
