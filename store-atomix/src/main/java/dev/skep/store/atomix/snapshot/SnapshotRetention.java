package dev.skep.store.atomix.snapshot;

import dev.skep.store.atomix.log.FileChannels;
import dev.skep.store.atomix.log.LogValidator;
import dev.skep.store.atomix.snapshot.files.SnapshotChain;
import dev.skep.store.atomix.snapshot.files.StateFiles;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Retains the previous snapshot and the log entries after it. Atomix deletes both as soon as it has
 * written a new snapshot, without verifying that snapshot, so one corrupt snapshot would lose the
 * entire state.
 *
 * <p>Files are retained as hard links in a separate directory, so no data is copied. Once a
 * snapshot and its state files have been verified, a checksum file is written for it. Older files
 * are deleted when two verified snapshots exist.
 */
public final class SnapshotRetention {
  private static final Logger LOG = LoggerFactory.getLogger(SnapshotRetention.class);
  private static final String CHECKSUM_SUFFIX = ".checksum";
  private static final int RETAINED_SNAPSHOTS = 2;

  private final Path raftDirectory;
  private final Path retainedDirectory;
  private final StateFiles stateFiles;

  /** Indexes of the snapshots that are known to be corrupt, so that they are not verified again. */
  private final Set<Long> corruptSnapshots = new HashSet<>();

  /**
   * Creates the retention manager and its directories.
   *
   * @param raftDirectory the directory that contains the Atomix files
   * @param retainedDirectory the directory for the retained files
   */
  public SnapshotRetention(Path raftDirectory, Path retainedDirectory, StateFiles stateFiles)
      throws IOException {
    this.raftDirectory = raftDirectory;
    this.retainedDirectory = retainedDirectory;
    this.stateFiles = stateFiles;
    Files.createDirectories(raftDirectory);
    Files.createDirectories(retainedDirectory);
  }

  /**
   * Retains new files, verifies new snapshots and deletes obsolete files. Call this method every
   * few seconds, from one thread at a time.
   */
  public void refresh() {
    try {
      for (Path file : files(raftDirectory)) {
        retain(file);
      }
      for (SnapshotFile snapshot : snapshots(retainedDirectory)) {
        if (!Files.exists(checksumFile(snapshot))
            && !corruptSnapshots.contains(snapshot.index())
            && !awaitsStateFiles(snapshot)) {
          verify(snapshot);
        }
      }
      deleteObsoleteFiles();
    } catch (IOException e) {
      LOG.warn("failed to retain the previous snapshot: {}", e.toString());
    }
  }

  private void retain(Path file) throws IOException {
    boolean shouldRetain = isSegment(file) || isCompleteSnapshot(file);
    Path name = retainedDirectory.resolve(file.getFileName());
    try {
      // After a snapshot from the leader is installed, the log restarts and reuses earlier file
      // names.
      if (shouldRetain && !(Files.exists(name) && Files.isSameFile(file, name))) {
        Files.deleteIfExists(name);
        Files.createLink(name, file);
      }
    } catch (NoSuchFileException e) {
      LOG.debug("{} was deleted before it could be retained", file);
    }
  }

  private static boolean isSegment(Path file) {
    return file.getFileName().toString().endsWith(".log");
  }

  private static boolean isCompleteSnapshot(Path file) throws IOException {
    Optional<SnapshotFile> snapshot = SnapshotFile.fromPath(file);
    return snapshot.isPresent() && snapshot.get().isComplete();
  }

  /**
   * Returns whether it is too early to verify a snapshot. A snapshot from the leader arrives before
   * the state files that it refers to.
   */
  private boolean awaitsStateFiles(SnapshotFile snapshot) throws IOException {
    long required = snapshot.chain().map(SnapshotChain::lastIndex).orElse(0L);
    return required > 0 && stateFiles.list().stream().noneMatch(file -> file.index() >= required);
  }

  private void verify(SnapshotFile snapshot) throws IOException {
    if (hasState(snapshot)) {
      ByteBuffer checksum = ByteBuffer.allocate(Integer.BYTES).putInt(0, snapshot.checksum());
      try (FileChannel channel =
          FileChannel.open(
              checksumFile(snapshot), StandardOpenOption.CREATE_NEW, StandardOpenOption.WRITE)) {
        FileChannels.writeFully(channel, checksum, 0);
        channel.force(true);
      }
    } else {
      corruptSnapshots.add(snapshot.index());
      LOG.error(
          "snapshot {} is unreadable, so the previous snapshot is being retained. The disk may be"
              + " failing",
          snapshot.path());
    }
  }

  private boolean hasState(SnapshotFile snapshot) throws IOException {
    Optional<SnapshotChain> needed = snapshot.chain();
    return needed.isPresent()
        && (needed.get().files().stream().allMatch(stateFiles::isIntact)
            || stateFiles.chain(needed.get().lastIndex(), Long.MAX_VALUE).isPresent());
  }

  /**
   * Returns the log index up to which state files must be available for the current snapshot to be
   * usable.
   *
   * @param snapshotIndex the last index included in the snapshot, or zero if there is no snapshot
   */
  public long requiredStateIndex(long snapshotIndex) throws IOException {
    if (snapshotIndex == 0) {
      return 0;
    }
    return SnapshotFile.of(raftDirectory, snapshotIndex)
        .chain()
        .map(SnapshotChain::lastIndex)
        .orElse(0L);
  }

  /**
   * Returns whether the current snapshot can be loaded without state files from another manager.
   *
   * @param snapshotIndex the nonzero index that {@link #restore} returned
   */
  public boolean isLoadable(long snapshotIndex) throws IOException {
    return hasState(SnapshotFile.of(raftDirectory, snapshotIndex));
  }

  private Path checksumFile(SnapshotFile snapshot) {
    return retainedDirectory.resolve("store-" + snapshot.index() + CHECKSUM_SUFFIX);
  }

  private void deleteObsoleteFiles() throws IOException {
    List<SnapshotFile> verified =
        snapshots(retainedDirectory).stream()
            .filter(snapshot -> Files.exists(checksumFile(snapshot)))
            .toList();
    if (verified.size() < RETAINED_SNAPSHOTS) {
      return;
    }
    long oldest = verified.get(RETAINED_SNAPSHOTS - 1).index();
    for (SnapshotFile snapshot : snapshots(retainedDirectory)) {
      if (snapshot.index() < oldest) {
        Files.delete(snapshot.path());
        Files.deleteIfExists(checksumFile(snapshot));
        corruptSnapshots.remove(snapshot.index());
      }
    }
    record Segment(Path path, long first) {}
    List<Segment> segments = new ArrayList<>();
    for (Path file : files(retainedDirectory)) {
      if (isSegment(file)) {
        segments.add(new Segment(file, LogValidator.firstIndex(file).orElse(Long.MAX_VALUE)));
      }
    }
    segments.sort(Comparator.comparingLong(Segment::first));
    for (int i = 1; i < segments.size() && segments.get(i).first <= oldest + 1; i++) {
      Files.deleteIfExists(segments.get(i - 1).path);
    }
  }

  /**
   * Deletes the retained segments beyond the end of a truncated log, so that they cannot be
   * restored later. Call this method after Atomix has truncated its own files. May be called from
   * any thread.
   *
   * @param end the index of the last valid entry
   */
  public void discardSegmentsAfter(long end) throws IOException {
    for (Path file : files(retainedDirectory)) {
      try {
        if (isSegment(file) && LogValidator.firstIndex(file).orElse(Long.MAX_VALUE) > end) {
          Files.deleteIfExists(file);
        }
      } catch (NoSuchFileException e) {
        LOG.debug("{} was deleted by a concurrent refresh", file);
      }
    }
  }

  /**
   * Makes the newest valid snapshot the current one. Must be called before Atomix opens its files.
   *
   * @return the last index included in that snapshot, or zero if there is no valid snapshot
   */
  public long restore() throws IOException {
    List<SnapshotFile> found = new ArrayList<>();
    for (SnapshotFile snapshot : snapshots(raftDirectory)) {
      if (snapshot.isComplete()) {
        found.add(snapshot);
      }
    }
    Set<Long> existingIndexes = new HashSet<>(found.stream().map(SnapshotFile::index).toList());
    snapshots(retainedDirectory).stream()
        .filter(s -> !existingIndexes.contains(s.index()))
        .forEach(found::add);
    found.sort(Comparator.comparingLong(SnapshotFile::index).reversed());
    for (SnapshotFile snapshot : found) {
      if (matchesChecksum(snapshot) && hasState(snapshot)) {
        return activate(snapshot);
      }
    }
    // Fall back to a snapshot whose state files are missing, because another manager may still
    // provide them.
    for (SnapshotFile snapshot : found) {
      if (matchesChecksum(snapshot) && snapshot.chain().isPresent()) {
        return activate(snapshot);
      }
    }
    for (SnapshotFile snapshot : found) {
      discard(snapshot);
    }
    return 0;
  }

  /**
   * Returns whether a snapshot matches its checksum file. A snapshot taken just before a crash has
   * no checksum file yet and is accepted.
   */
  private boolean matchesChecksum(SnapshotFile snapshot) throws IOException {
    Path checksumFile = checksumFile(snapshot);
    return !Files.exists(checksumFile)
        || Files.size(checksumFile) != Integer.BYTES
        || ByteBuffer.wrap(Files.readAllBytes(checksumFile)).getInt() == snapshot.checksum();
  }

  private long activate(SnapshotFile snapshot) throws IOException {
    for (SnapshotFile other : snapshots(raftDirectory)) {
      if (other.index() > snapshot.index() && other.isComplete()) {
        discard(other);
      }
    }
    Path activePath = raftDirectory.resolve(snapshot.path().getFileName());
    if (!Files.exists(activePath)) {
      LOG.warn("restoring the retained snapshot at index {}", snapshot.index());
      Files.createLink(activePath, snapshot.path());
    }
    return snapshot.index();
  }

  private void discard(SnapshotFile snapshot) throws IOException {
    LOG.warn("discarding corrupt snapshot {}", snapshot.path());
    Files.deleteIfExists(raftDirectory.resolve(snapshot.path().getFileName()));
    Files.deleteIfExists(retainedDirectory.resolve(snapshot.path().getFileName()));
    Files.deleteIfExists(checksumFile(snapshot));
  }

  /**
   * Restores the retained log segments that Atomix has deleted or that are missing from the disk.
   */
  public void restoreLog() throws IOException {
    for (Path file : files(retainedDirectory)) {
      Path name = raftDirectory.resolve(file.getFileName());
      if (isSegment(file) && !Files.exists(name)) {
        Files.createLink(name, file);
      }
    }
  }

  /** Returns the snapshots in a directory in descending index order. */
  private static List<SnapshotFile> snapshots(Path directory) throws IOException {
    return files(directory).stream()
        .flatMap(file -> SnapshotFile.fromPath(file).stream())
        .sorted(Comparator.comparingLong(SnapshotFile::index).reversed())
        .toList();
  }

  private static List<Path> files(Path directory) throws IOException {
    try (Stream<Path> files = Files.list(directory)) {
      return files.toList();
    }
  }
}
