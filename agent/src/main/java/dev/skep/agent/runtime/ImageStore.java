package dev.skep.agent.runtime;

import java.io.IOException;
import java.nio.file.FileStore;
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
   */
  record DiskUsage(long used, long free) {
    private static final int HUNDRED_PERCENT = 100;

    /**
     * Returns the disk usage of the file system that contains a directory, or empty if the
     * directory is not accessible.
     */
    public static Optional<DiskUsage> of(Path directory) {
      if (!Files.isDirectory(directory)) {
        return Optional.empty();
      }
      try {
        FileStore disk = Files.getFileStore(directory);
        return Optional.of(
            new DiskUsage(
                disk.getTotalSpace() - disk.getUnallocatedSpace(), disk.getUsableSpace()));
      } catch (IOException e) {
        return Optional.empty();
      }
    }

    /** Returns the percentage of the disk in use, calculated in the same way as {@code df}. */
    public int percent() {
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
}
