package dev.skep.agent.transfer;

import dev.skep.net.netlink.FileSystemCalls;
import java.io.File;
import java.io.IOException;
import java.nio.file.Path;

/**
 * The part of a file system that a copy may fill without causing disk pressure.
 *
 * @param directory any directory on the file system
 * @param limit the usage in percent at which disk pressure begins, or 0 if it is disabled
 */
record DiskBudget(Path directory, int limit) {
  /** A meter checks the usage after this many bytes. Each step counts as at least 64 KiB. */
  private static final long CHECK_BYTES = 16 << 20;

  private static final long MIN_METERED_BYTES = 64 << 10;

  /** Without a disk limit, a copy still leaves some space to the node's other users. */
  private static final int MAX_PERCENT = 99;

  /** Usage is rounded up to a whole percent, so pressure begins just above the previous one. */
  private int percent() {
    return limit == 0 ? MAX_PERCENT : limit - 1;
  }

  /** Returns the number of bytes that may still be written. */
  long availableBytes() {
    File file = directory.toFile();
    return Math.max(
        0, available(file.getTotalSpace() - file.getFreeSpace(), file.getUsableSpace()));
  }

  private long available(long used, long free) {
    return (long) ((used + free) * (percent() / 100.0)) - used;
  }

  /** Fails unless the disk is below its limit after a number of bytes have been written. */
  void require(long bytes) throws IOException {
    long available = availableBytes();
    FileSystemCalls.Inodes inodes = FileSystemCalls.inodes(directory.toString());
    boolean noInodes = available(inodes.used(), inodes.free()) < 0;
    if (noInodes || available == 0 || available < bytes) {
      String resource = noInodes ? "inodes" : "disk space";
      String sizes =
          bytes > available
              ? " (%d MiB needed, %d MiB available)"
                  .formatted(Math.ceilDiv(bytes, 1 << 20), available >> 20)
              : "";
      throw new ExceededException(
          "not enough %s for the copy, which may fill the disk up to %d%%%s; free some space, or choose another node"
              .formatted(resource, percent(), sizes),
          "not enough %s below the limit of %d%%%s".formatted(resource, percent(), sizes));
    }
  }

  /** Returns a meter that ends a copy if it is canceled, or if the disk reaches its limit. */
  FileCopier.Meter meter(LocalMirror.Cancellation cancellation) {
    return new FileCopier.Meter() {
      private long uncheckedBytes;

      @Override
      public void add(long bytes) throws IOException {
        cancellation.check();
        uncheckedBytes += Math.clamp(bytes, MIN_METERED_BYTES, CHECK_BYTES);
        if (uncheckedBytes >= CHECK_BYTES) {
          uncheckedBytes = 0;
          require(0);
        }
      }
    };
  }

  /** Thrown if a copy does not fit. */
  static final class ExceededException extends IOException {
    private static final long serialVersionUID = 1L;

    private final String shortage;

    ExceededException(String message, String shortage) {
      super(message);
      this.shortage = shortage;
    }

    /** Returns what is missing, without a remedy. */
    String shortage() {
      return shortage;
    }
  }
}
