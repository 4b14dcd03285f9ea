package dev.skep.store.atomix.log;

import dev.skep.api.util.AtomicFile;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.function.ToLongFunction;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Validates a Raft log before it is opened and keeps only its contiguous readable entries. Atomix
 * does no such validation: it treats a corrupt entry as the end of the log, deletes the later
 * segments, and may then read stale entries that follow new ones.
 *
 * <p>A crash can leave a torn final entry, or a new segment without a header or entries. Such data
 * was never acknowledged and is discarded. To detect missing acknowledged entries, the end of the
 * log is compared with the last acknowledged position in the hard state ({@link
 * HardStateStore#recordAcknowledged}). If entries are missing, the removed segments are preserved
 * in a separate directory.
 */
public final class LogValidator {
  private static final Logger LOG = LoggerFactory.getLogger(LogValidator.class);

  private final Path directory;
  private final Path damagedDirectory;
  private final String prefix;
  private final Pattern segmentName;
  private final int maxEntryBytes;
  private final ToLongFunction<byte[]> termOf;

  /**
   * Creates a validator for a log.
   *
   * @param directory the log directory
   * @param prefix the file name prefix of the segments
   * @param damagedDirectory the directory that preserves damaged segments; it holds only those from
   *     the latest repair
   * @param maxEntryBytes the largest entry size that any version has allowed
   * @param termOf extracts the term from a serialized entry
   */
  public LogValidator(
      Path directory,
      String prefix,
      Path damagedDirectory,
      int maxEntryBytes,
      ToLongFunction<byte[]> termOf) {
    this.directory = directory;
    this.damagedDirectory = damagedDirectory;
    this.prefix = prefix;
    this.segmentName = Pattern.compile(Pattern.quote(prefix) + "-(\\d+)\\.log");
    this.maxEntryBytes = maxEntryBytes;
    this.termOf = termOf;
  }

  /**
   * Returns the position of the last entry that is readable without a gap after the given snapshot
   * index. Does not modify the log.
   */
  public LogPosition lastReadablePosition(long snapshotIndex) throws IOException {
    return end(usable(segments(), snapshotIndex));
  }

  /** Returns the serialized form of the last readable entry, or empty if there is none. */
  public Optional<byte[]> lastEntry(long snapshotIndex) throws IOException {
    return last(usable(segments(), snapshotIndex)).map(SegmentFile::lastEntry);
  }

  private static Optional<SegmentFile> last(List<SegmentFile> usable) {
    return usable.reversed().stream().filter(segment -> segment.entries() > 0).findFirst();
  }

  private LogPosition end(List<SegmentFile> usable) {
    return last(usable)
        .map(last -> new LogPosition(termOf.applyAsLong(last.lastEntry()), last.nextIndex() - 1))
        .orElse(LogPosition.NONE);
  }

  /**
   * Removes everything except the contiguous readable entries, and fills the rest of the last
   * segment with zeros.
   *
   * @param snapshotIndex the last index included in the snapshot, or zero if there is no snapshot
   * @param acknowledged the last acknowledged log position
   * @return the end of the repaired log
   */
  public LogPosition repair(long snapshotIndex, LogPosition acknowledged) throws IOException {
    List<SegmentFile> all = segments();
    List<SegmentFile> usable = usable(all, snapshotIndex);
    LogPosition end = end(usable);
    boolean hasDataLoss = !end.isAtLeast(acknowledged);
    if (hasDataLoss) {
      clearDirectory(damagedDirectory);
    }
    for (SegmentFile segment : all) {
      if (!usable.contains(segment)) {
        remove(segment, hasDataLoss);
      }
    }
    if (!usable.isEmpty() && usable.getLast().hasTrailingData()) {
      SegmentFile last = usable.getLast();
      if (hasDataLoss) {
        Files.copy(last.path(), damagedDirectory.resolve(last.path().getFileName()));
      }
      last.zeroTrailingData();
    }
    if (Files.isDirectory(directory)) {
      AtomicFile.syncDirectory(directory);
    }
    return end;
  }

  /**
   * Returns the contiguous sequence of segments that includes the first entry after the snapshot.
   */
  private static List<SegmentFile> usable(List<SegmentFile> all, long snapshotIndex) {
    List<SegmentFile> withHeader =
        all.stream().filter(segment -> !segment.isHeaderInvalid()).toList();
    int start = withHeader.size() - 1;
    while (start >= 0 && withHeader.get(start).first() > snapshotIndex + 1) {
      start--;
    }
    if (start < 0) {
      return List.of();
    }
    int from = start;
    while (from > 0 && withHeader.get(from - 1).nextIndex() == withHeader.get(from).first()) {
      from--;
    }
    int to = start + 1;
    while (to < withHeader.size()
        && withHeader.get(to - 1).nextIndex() == withHeader.get(to).first()) {
      to++;
    }
    // If the last segment is empty, Atomix treats the entire log as empty.
    while (to > from + 1 && withHeader.get(to - 1).entries() == 0) {
      to--;
    }
    return withHeader.subList(from, to);
  }

  private void remove(SegmentFile segment, boolean hasDataLoss) throws IOException {
    if (hasDataLoss) {
      Files.move(
          segment.path(),
          damagedDirectory.resolve(segment.path().getFileName()),
          StandardCopyOption.REPLACE_EXISTING);
    } else {
      LOG.info(
          "deleting Raft log segment {}, which contains no acknowledged entries", segment.path());
      Files.delete(segment.path());
    }
  }

  private static void clearDirectory(Path directory) throws IOException {
    Files.createDirectories(directory);
    try (Stream<Path> files = Files.list(directory)) {
      for (Path file : (Iterable<Path>) files::iterator) {
        Files.delete(file);
      }
    }
  }

  private List<SegmentFile> segments() throws IOException {
    List<SegmentFile> found = new ArrayList<>();
    if (!Files.isDirectory(directory)) {
      return found;
    }
    try (Stream<Path> files = Files.list(directory)) {
      for (Path file : (Iterable<Path>) files::iterator) {
        Matcher name = segmentName.matcher(file.getFileName().toString());
        if (name.matches()) {
          found.add(SegmentFile.read(file, Long.parseLong(name.group(1)), maxEntryBytes));
        }
      }
    }
    found.sort(Comparator.comparingLong(segment -> segment.firstIndex().orElse(Long.MAX_VALUE)));
    return found;
  }

  /** Discards the entire log and starts a new one after the given snapshot index. */
  public void resetAfter(long snapshotIndex, int segmentBytes) throws IOException {
    for (SegmentFile segment : segments()) {
      Files.delete(segment.path());
    }
    SegmentFile.create(directory.resolve(prefix + "-1.log"), 1, snapshotIndex + 1, segmentBytes);
    AtomicFile.syncDirectory(directory);
  }

  /**
   * Returns the first log index recorded in a segment's header, or empty if the header is missing.
   */
  public static Optional<Long> firstIndex(Path segment) throws IOException {
    return SegmentFile.firstIndex(segment);
  }
}
