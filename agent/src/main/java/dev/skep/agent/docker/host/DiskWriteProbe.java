package dev.skep.agent.docker.host;

import dev.skep.net.netlink.Errno;
import dev.skep.net.netlink.FileSystemCalls;
import dev.skep.net.netlink.KernelException;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.function.Consumer;

/**
 * Checks that the file system of a directory accepts writes, by creating and deleting an empty
 * file. It does not flush, which would delay the databases on that disk. The file system commits
 * the change within seconds, and rejects the next one if its device has failed.
 *
 * <p>One thread at a time may call {@link #check}.
 */
public final class DiskWriteProbe {
  /** The engine ignores the regular files in its directory of volumes. */
  private static final String FILE = "skep-write-probe";

  private final Path directory;
  private final Path mountInfo;
  private final Consumer<String> create;
  private boolean wasWritable;
  private String failure = "";

  public DiskWriteProbe(Path directory) {
    this(directory, Path.of("/proc/self/mountinfo"), FileSystemCalls::create);
  }

  /**
   * Creates a probe with other system calls.
   *
   * @param create creates the file with a path, or throws a {@link KernelException}
   */
  DiskWriteProbe(Path directory, Path mountInfo, Consumer<String> create) {
    this.directory = directory;
    this.mountInfo = mountInfo;
    this.create = create;
  }

  public Path directory() {
    return directory;
  }

  /** Returns whether the latest check has found a failure. */
  public boolean hasFailed() {
    return !failure.isEmpty();
  }

  /** Returns the failure with its remedy, or an empty string. Blocks while the disk hangs. */
  public String check() {
    Path file = directory.resolve(FILE);
    try {
      create.accept(file.toString());
      wasWritable = true;
      failure = "";
      // The next check reuses a file that remains.
      var _ = file.toFile().delete();
    } catch (KernelException e) {
      switch (e.errno()) {
        case EIO, EUCLEAN -> fail(e.errno());
        case EROFS -> {
          if (wasWritable || !isReadOnlyView()) {
            fail(e.errno());
          }
        }
        case ENOSPC, EDQUOT -> failure = "";
        default -> {
          // A missing directory or permission shows nothing. A failed disk may have been unmounted.
        }
      }
    }
    return failure;
  }

  private void fail(Errno errno) {
    failure =
        ("the disk for volumes rejects writes to %s (%s); check 'dmesg' on the node and repair the"
                + " disk, or fail over or restore its volumes")
            .formatted(directory, errno.description());
  }

  /**
   * Returns whether the directory is on a read-only mount of a writable file system, as for a
   * daemon in a container. See proc_pid_mountinfo(5).
   */
  private boolean isReadOnlyView() {
    try {
      Path real = directory.toRealPath();
      boolean view = false;
      int longest = 0;
      for (String line : Files.readAllLines(mountInfo, StandardCharsets.ISO_8859_1)) {
        List<String> fields = List.of(line.split(" ", -1));
        String mountPoint = fields.get(4).translateEscapes();
        if (mountPoint.length() >= longest
            && (real + "/").startsWith(mountPoint.endsWith("/") ? mountPoint : mountPoint + "/")) {
          longest = mountPoint.length();
          List<String> options = List.of(fields.getLast().split(",", -1));
          view =
              fields.get(5).startsWith("ro")
                  && options.contains("rw")
                  && !options.contains("emergency_ro");
        }
      }
      return view;
    } catch (IOException _) {
      return false;
    }
  }
}
