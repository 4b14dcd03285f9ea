package dev.skep.agent.history;

import dev.skep.agent.history.HistoryWarnings.Cause;
import java.io.FileInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.RandomAccessFile;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.time.Instant;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.Deque;
import java.util.List;
import java.util.OptionalLong;
import java.util.SortedMap;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.ObjLongConsumer;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Appends frames to segment files of up to one hour, which are named {@code
 * SEQUENCE_START.samples}. All times are seconds since the epoch. I/O errors become warnings. Not
 * thread-safe.
 */
final class FrameLog {
  /** Maximum disk space. It holds over seven days at {@link HistoryRecorder#BYTES_PER_MINUTE}. */
  static final long MAX_BYTES = 180_000_000;

  /**
   * Maximum size of a segment, which a query holds in memory, and of the frames that await a retry.
   */
  static final int BUFFER_BYTES = 1 << 20;

  /** Segments are deleted for their age only beyond this count, because the clock may be wrong. */
  static final int MIN_SEGMENTS = 8 * 24;

  /** The space that each file is assumed to waste. This also limits the number of files. */
  private static final int FILE_OVERHEAD_BYTES = 32 << 10;

  private static final long SEGMENT_SECONDS = 3600;
  private static final Pattern NAME = Pattern.compile("(\\d{1,15})_(-?\\d{1,15})\\.samples");

  private final Path directory;
  private final HistoryWarnings warnings;
  private final List<Segment> segments = new ArrayList<>();
  private final Deque<PendingFrame> pending = new ArrayDeque<>();
  private @Nullable Segment current;
  private int currentBytes;
  private long nextSequence;

  private final class Segment {
    final long sequence;
    long start;
    long writtenBytes;

    Segment(long sequence, long start, long writtenBytes) {
      this.sequence = sequence;
      this.start = start;
      this.writtenBytes = writtenBytes;
    }

    Path file() {
      return fileAt(start);
    }

    Path fileAt(long time) {
      return directory.resolve(sequence + "_" + time + ".samples");
    }

    /** The last frame can extend beyond the segment's hour. */
    boolean mayOverlap(long from, long to) {
      return start < to && start + 2 * SEGMENT_SECONDS > from;
    }
  }

  private record PendingFrame(Segment segment, SampleFrame frame) {}

  FrameLog(Path directory, HistoryWarnings warnings) {
    this.directory = directory;
    this.warnings = warnings;
  }

  /**
   * Finds and checks the existing files, and returns the start of the frame that was written last.
   */
  OptionalLong open() {
    try (Stream<Path> files = Files.list(directory)) {
      files.forEach(file -> {
        Matcher name = NAME.matcher(file.getFileName().toString());
        if (name.matches()) {
          segments.add(
              new Segment(
                  Long.parseLong(name.group(1)),
                  Long.parseLong(name.group(2)),
                  file.toFile().length()));
        }
      });
    } catch (NoSuchFileException _) {
      // The first write creates the directory.
    } catch (IOException | UncheckedIOException e) {
      warnings.report(
          Cause.DAMAGE,
          "cannot list %s (%s); check the disk, and restart skepd".formatted(directory, e));
    }
    if (segments.isEmpty()) {
      return OptionalLong.empty();
    }
    segments.sort(Comparator.comparingLong(segment -> segment.sequence));
    nextSequence = segments.getLast().sequence + 1;
    AtomicLong last = new AtomicLong(segments.getLast().start);
    read(Long.MIN_VALUE, Long.MAX_VALUE, (_, start) -> last.set(start));
    return OptionalLong.of(last.get());
  }

  /**
   * Appends a frame. If the disk is full, the frame stays in memory until a later call succeeds.
   */
  void append(long start, int seconds, SortedMap<Long, float[]> averages) {
    int size = SampleFrame.sizeOf(averages.size());
    @Nullable Segment segment = current;
    if (segment == null
        || start - segment.start >= SEGMENT_SECONDS
        || currentBytes + size > BUFFER_BYTES) {
      segment = new Segment(nextSequence++, start, 0);
      segments.add(segment);
      current = segment;
      currentBytes = 0;
    }
    currentBytes += size;
    pending.add(
        new PendingFrame(
            segment, SampleFrame.of((int) (start - segment.start), seconds, averages)));
    long pendingBytes = pending.stream().mapToLong(it -> it.frame().size()).sum();
    while (pendingBytes > BUFFER_BYTES) {
      pendingBytes -= pending.remove().frame().size();
    }
    try {
      deleteOldest(start, pendingBytes);
      while (!pending.isEmpty()) {
        write(pending.element());
        pending.remove();
      }
      warnings.clear(Cause.WRITE);
    } catch (IOException e) {
      warnings.report(
          Cause.WRITE,
          "cannot save samples in %s (%s), so the latest are only in memory; free disk space, or repair the disk"
              .formatted(directory, e.getMessage()));
    }
  }

  private void write(PendingFrame next) throws IOException {
    if (!Files.isDirectory(directory)) {
      // The parent is not created, because it is deleted when the node leaves its cluster.
      Files.createDirectory(directory);
    }
    Segment segment = next.segment();
    try (RandomAccessFile file = new RandomAccessFile(segment.file().toFile(), "rw")) {
      // This overwrites the partial frame of a failed attempt.
      file.seek(Math.min(segment.writtenBytes, file.length()));
      file.write(next.frame().toByteArray());
      segment.writtenBytes = file.getFilePointer();
    }
  }

  private void deleteOldest(long now, long pendingBytes) throws IOException {
    long bytes = pendingBytes + segments.stream().mapToLong(FrameLog::diskBytes).sum();
    long from = now - HistoryQuery.RETENTION.toSeconds();
    while (bytes > MAX_BYTES
        || (segments.size() > MIN_SEGMENTS
            && !segments.getFirst().mayOverlap(from, Long.MAX_VALUE))) {
      Segment oldest = segments.removeFirst();
      bytes -= diskBytes(oldest);
      pending.removeIf(frame -> frame.segment().equals(oldest));
      Files.deleteIfExists(oldest.file());
    }
  }

  /** A file that damage has enlarged must not displace the others. */
  private static long diskBytes(Segment segment) {
    return Math.min(segment.writtenBytes, BUFFER_BYTES) + FILE_OVERHEAD_BYTES;
  }

  /** Ends the current segment, and returns the sequence number of the next one. */
  long rotate() {
    current = null;
    return nextSequence;
  }

  /** Adds seconds to the times in all segments from a sequence number onward. */
  void shift(long firstSequence, long seconds) {
    for (Segment segment : segments) {
      if (segment.sequence >= firstSequence) {
        try {
          if (Files.exists(segment.file())) {
            Files.move(segment.file(), segment.fileAt(segment.start + seconds));
          }
          segment.start += seconds;
        } catch (IOException e) {
          reportDamage(segment, "cannot be renamed (" + e.getMessage() + ")");
        }
      }
    }
  }

  /**
   * Passes at least the frames of a period, with their start times. A frame is valid only during
   * the call.
   */
  void read(long from, long to, ObjLongConsumer<SampleFrame> consumer) {
    List<Segment> selected =
        segments.stream().filter(it -> it.writtenBytes > 0 && it.mayOverlap(from, to)).toList();
    long largest = selected.stream().mapToLong(it -> it.writtenBytes).max().orElse(0);
    byte[] buffer = new byte[(int) Math.min(largest, BUFFER_BYTES)];
    for (Segment segment : selected) {
      try (InputStream file = new FileInputStream(segment.file().toFile())) {
        int length =
            file.readNBytes(buffer, 0, (int) Math.min(segment.writtenBytes, buffer.length));
        boolean intact =
            SampleFrame.readAll(
                ByteBuffer.wrap(buffer, 0, length),
                frame -> consumer.accept(frame, segment.start + frame.offset()));
        if (!intact || length != segment.writtenBytes) {
          reportDamage(segment, "is damaged");
        }
      } catch (IOException e) {
        reportDamage(segment, "cannot be read (" + e.getMessage() + ")");
      }
    }
    pending.forEach(it -> consumer.accept(it.frame(), it.segment().start + it.frame().offset()));
  }

  private void reportDamage(Segment segment, String problem) {
    warnings.report(
        Cause.DAMAGE,
        "%s %s, so samples are missing in the hour after %s; check the disk, unless the host lost power"
            .formatted(segment.file(), problem, Instant.ofEpochSecond(segment.start)));
  }
}
