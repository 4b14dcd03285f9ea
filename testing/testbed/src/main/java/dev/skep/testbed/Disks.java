package dev.skep.testbed;

import dev.skep.testbed.process.Command;
import dev.skep.testbed.process.DetachedProcess;
import dev.skep.testbed.process.Prerequisites;
import dev.skep.testbed.process.TestBedException;
import java.io.IOException;
import java.io.RandomAccessFile;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.Executors;
import java.util.function.Consumer;

/**
 * Simulated disks that discard all unflushed data on a power failure.
 *
 * <p>Each disk is a file system in an image file. It is mounted in a private mount namespace that
 * is visible only to processes started with {@link #launcher}. The kernel unmounts the disks when
 * the last such process exits, even if this JVM crashes.
 *
 * <p>A power failure is simulated by shutting the file system down, as the file system's own test
 * suite does. On ext4, data that was appended but not flushed may read back as zeros of the same
 * length. On XFS, the file keeps its old length.
 */
public final class Disks implements AutoCloseable {
  /**
   * Size of each disk in bytes. mkfs.xfs requires at least 300 MiB, and the image file is sparse.
   */
  private static final long DISK_BYTES = 320L << 20;

  /**
   * A script that keeps the namespace alive until its standard input closes, which happens when
   * this JVM exits.
   */
  private static final String HOLDER_SCRIPT =
      "read -r stat </proc/self/stat; echo \"$stat\"; exec >&2; read -r _";

  /** The file system of a disk. */
  public enum Format {
    EXT4("-F"),
    XFS("-f");

    private final String forceFlag;

    Format(String forceFlag) {
      this.forceFlag = forceFlag;
    }

    /** Creates a sparse image file with an empty file system of this format. */
    void createImage(Path image, long bytes) {
      try (RandomAccessFile file = new RandomAccessFile(image.toFile(), "rw")) {
        file.setLength(bytes);
      } catch (IOException e) {
        throw new TestBedException("cannot create disk image %s: %s".formatted(image, e), e);
      }
      Command.of("mkfs." + name().toLowerCase(Locale.ROOT), "-q", forceFlag, image.toString())
          .run()
          .orThrow();
    }
  }

  private record Disk(Path image, Path mountPoint) {}

  private final Path directory;
  private final DetachedProcess holder;
  private final List<Disk> disks = new ArrayList<>();

  private Disks(Path directory, DetachedProcess holder) {
    this.directory = directory;
    this.holder = holder;
  }

  /**
   * Creates an empty set of disks, installing any missing tools through {@link Prerequisites}.
   *
   * @param directory the directory that holds the disk images
   * @throws TestBedException if a prerequisite is unavailable; the message names it
   */
  public static Disks create(Path directory) {
    Prerequisites.ensureForDisks();
    return new Disks(
        directory,
        DetachedProcess.start(
            List.of("unshare", "--mount", "sh", "-c", HOLDER_SCRIPT),
            Map.of(),
            DetachedProcess.Input.PARENT_PIPE,
            directory.resolve("disks.log")));
  }

  /** Creates an empty disk and mounts it at the given path. */
  public void add(Format format, Path mountPoint) {
    Disk disk = new Disk(directory.resolve("disk-" + disks.size()), mountPoint.toAbsolutePath());
    try {
      Files.createDirectories(disk.mountPoint);
    } catch (IOException e) {
      throw new TestBedException("cannot create %s: %s".formatted(disk.mountPoint, e), e);
    }
    format.createImage(disk.image, DISK_BYTES);
    mount(disk);
    disks.add(disk);
  }

  /** Returns a command prefix that runs a command in the namespace where the disks are mounted. */
  public List<String> launcher() {
    return holder.process().nsenterPrefix("mount");
  }

  /**
   * Returns a command prefix like {@link #launcher} that also turns the command's fsync calls into
   * no-ops.
   */
  public List<String> launcherWithoutFlushing() {
    Prerequisites.ensureEatMyData();
    List<String> command = launcher();
    command.add("eatmydata");
    return command;
  }

  /** Simulates a simultaneous power failure on all disks. Any subsequent I/O on them fails. */
  public void losePower() {
    forEachConcurrently(disk -> run("xfs_io", "-x", "-c", "shutdown", disk.mountPoint.toString()));
  }

  /**
   * Remounts all disks with the data that survived the power failure.
   *
   * @throws TestBedException if a process is still using a disk
   */
  public void restorePower() {
    forEachConcurrently(disk -> {
      run("umount", disk.mountPoint.toString());
      mount(disk);
    });
  }

  private void forEachConcurrently(Consumer<Disk> action) {
    try (var executor = Executors.newVirtualThreadPerTaskExecutor()) {
      runOnAll(action, executor).join();
    }
  }

  private CompletableFuture<Void> runOnAll(Consumer<Disk> action, Executor executor) {
    return CompletableFuture.allOf(
        disks.stream()
            .map(disk -> CompletableFuture.runAsync(() -> action.accept(disk), executor))
            .toArray(CompletableFuture[]::new));
  }

  private void mount(Disk disk) {
    run("mount", "-o", "loop", disk.image.toString(), disk.mountPoint.toString());
  }

  private void run(String... command) {
    Command.of(launcher(), command).run().orThrow();
  }

  /**
   * Deletes the disks and their data. A process that still uses a disk keeps access to it until it
   * exits.
   */
  @Override
  public void close() {
    holder.process().signal("KILL");
    disks.forEach(disk -> TestBedDirectory.deleteTree(disk.image));
  }
}
