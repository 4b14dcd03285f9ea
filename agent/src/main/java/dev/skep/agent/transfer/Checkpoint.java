package dev.skep.agent.transfer;

import dev.skep.agent.transfer.TransferMessage.Listing;
import java.io.Closeable;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import org.jspecify.annotations.Nullable;

/**
 * Reads the record of the files that have been copied, which is sorted by path. An entry has the
 * version of the original that was read, and the version of the copy that resulted.
 */
final class Checkpoint implements Closeable {
  /** A smaller step of the clock is covered by the margin of {@link Listing#settledSeconds}. */
  private static final long MAX_CLOCK_STEP_MILLIS = 500;

  private final NulLines lines;
  private @Nullable String next;

  private Checkpoint(NulLines lines) throws IOException {
    this.lines = lines;
    this.next = lines.next();
  }

  /**
   * Opens a checkpoint. It is empty if it is missing, or if the source's times may have shifted.
   */
  static Checkpoint open(Path file, Listing source) throws IOException {
    if (Files.exists(file)) {
      NulLines lines = new NulLines(file);
      if (appliesTo(lines.next(), source)) {
        return new Checkpoint(lines);
      }
      lines.close();
    }
    return new Checkpoint(new NulLines(InputStream.nullInputStream()));
  }

  private static boolean appliesTo(@Nullable String header, Listing source) {
    String[] fields = String.valueOf(header).split(" ", 2);
    try {
      return fields.length == 2
          && fields[1].equals(source.bootId())
          && Math.abs(Long.parseLong(fields[0]) - source.clockOffsetMillis())
              <= MAX_CLOCK_STEP_MILLIS;
    } catch (NumberFormatException _) {
      return false;
    }
  }

  static void writeHeader(OutputStream output, Listing source) throws IOException {
    NulLines.write(output, source.clockOffsetMillis() + " " + source.bootId());
  }

  static void writeEntry(OutputStream output, ListedFile original, ListedFile copy)
      throws IOException {
    NulLines.write(output, original.version() + suffix(copy));
  }

  private static String suffix(ListedFile copy) {
    return "," + copy.version() + " " + copy.path();
  }

  /** Returns whether neither file has changed. Calls must be in the order of the paths. */
  boolean contains(ListedFile original, ListedFile copy) throws IOException {
    return original.version().equals(originalOf(copy));
  }

  /**
   * Returns the version of the original that a copy equals, or null if the copy has changed. Calls
   * must be in the order of the paths.
   */
  @Nullable String originalOf(ListedFile copy) throws IOException {
    while (next != null && next.substring(next.indexOf(' ') + 1).compareTo(copy.path()) < 0) {
      next = lines.next();
    }
    int comma = next == null ? -1 : next.indexOf(',');
    return next != null && comma >= 0 && next.substring(comma).equals(suffix(copy))
        ? next.substring(0, comma)
        : null;
  }

  @Override
  public void close() throws IOException {
    lines.close();
  }
}
