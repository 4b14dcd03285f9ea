package dev.skep.agent.runtime;

import dev.skep.net.netlink.FileSystemCalls;
import dev.skep.net.netlink.KernelException;
import java.io.File;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;

/** The images stored on an engine's disk. Implementations are thread-safe, and calls may block. */
public interface ImageStore {
  /**
   * A locally stored image.
   *
   * @param id the engine's image ID
   * @param names the image's tags, such as {@code app:1}, and digest references, such as {@code
   *     app@sha256:…}
   * @param bytes the total size of its layers, which may be shared with other images
   * @param inUse whether any container, running or stopped, uses the image
   */
  record StoredImage(String id, List<String> names, long bytes, boolean inUse) {
    public StoredImage {
      names = List.copyOf(names);
    }
  }

  /**
   * The used and free space on a disk.
   *
   * @param used the used space in bytes
   * @param free the available space in bytes, excluding space reserved for root
   * @param usedInodes the number of used inodes
   * @param freeInodes the number of free inodes; both numbers are 0 if inodes are not limited
   */
  record DiskUsage(long used, long free, long usedInodes, long freeInodes) {
    private static final int HUNDRED_PERCENT = 100;

    /** Creates the usage of a disk whose inodes are not limited. */
    public DiskUsage(long used, long free) {
      this(used, free, 0, 0);
    }

    /**
     * Returns the disk usage of the file system that contains a directory, or empty if the
     * directory is not accessible.
     */
    public static Optional<DiskUsage> of(Path directory) {
      if (!Files.isDirectory(directory)) {
        return Optional.empty();
      }
      try {
        // Unlike a FileStore, a File does not parse the mount table, which has lines for each
        // container.
        File disk = directory.toFile();
        FileSystemCalls.Inodes inodes = FileSystemCalls.inodes(directory.toString());
        return Optional.of(
            new DiskUsage(
                disk.getTotalSpace() - disk.getFreeSpace(),
                disk.getUsableSpace(),
                inodes.used(),
                inodes.free()));
      } catch (KernelException e) {
        return Optional.empty();
      }
    }

    /** Returns the percentage of the disk in use, calculated in the same way as {@code df}. */
    public int percent() {
      return percent(used, free);
    }

    /** Returns the percentage of the inodes in use, or 0 if they are not limited. */
    public int inodesPercent() {
      return percent(usedInodes, freeInodes);
    }

    private static int percent(long used, long free) {
      return used + free == 0
          ? 0
          : (int) Math.ceil((double) used * HUNDRED_PERCENT / (used + free));
    }

    /**
     * Returns the number of bytes by which disk usage exceeds the given percentage, or 0 if it is
     * within the limit.
     */
    public long bytesOverLimit(int limitPercent) {
      return Math.max(0, used - (used + free) / HUNDRED_PERCENT * limitPercent);
    }
  }

  /** Returns the disk usage of the image file system, or empty if it is not accessible. */
  Optional<DiskUsage> disk() throws RuntimeFailure;

  /** Lists all images. */
  List<StoredImage> list() throws RuntimeFailure;

  /**
   * Removes an image and all of its names.
   *
   * @throws RuntimeFailure.Rejected if the image is now in use
   */
  void remove(StoredImage image) throws RuntimeFailure;

  /** Deletes the layers of canceled pulls. Pulls that are still running may fail. */
  default void discardPartialDownloads() throws RuntimeFailure {}
}
