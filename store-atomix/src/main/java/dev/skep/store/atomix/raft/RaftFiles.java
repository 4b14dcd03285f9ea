package dev.skep.store.atomix.raft;

import dev.skep.api.util.AtomicFile;
import dev.skep.store.atomix.log.CorruptLogException;
import dev.skep.store.atomix.log.DiskSpace;
import dev.skep.store.atomix.log.HardState;
import dev.skep.store.atomix.log.HardStateStore;
import dev.skep.store.atomix.log.LogPosition;
import dev.skep.store.atomix.log.LogValidator;
import dev.skep.store.atomix.log.RaftSettings;
import dev.skep.store.atomix.log.RecoveredState;
import dev.skep.store.atomix.snapshot.SnapshotRetention;
import dev.skep.store.atomix.snapshot.files.StateFile;
import dev.skep.store.atomix.snapshot.files.StateFiles;
import io.atomix.cluster.MemberId;
import io.atomix.protocols.raft.cluster.RaftMember;
import io.atomix.protocols.raft.cluster.impl.DefaultRaftMember;
import io.atomix.protocols.raft.partition.impl.RaftNamespaces;
import io.atomix.protocols.raft.storage.RaftStorage;
import io.atomix.protocols.raft.storage.log.entry.RaftLogEntry;
import io.atomix.protocols.raft.storage.log.entry.TimestampedEntry;
import io.atomix.protocols.raft.storage.system.Configuration;
import io.atomix.protocols.raft.storage.system.MetaStore;
import io.atomix.storage.StorageLevel;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.channels.FileChannel;
import java.nio.channels.FileLock;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A member's on-disk state: the Atomix files in {@code raft/}, and additional files that make them
 * crash-safe. Opening the files repairs any damage left by a crash, or reports why it cannot be
 * repaired. The directory is locked for exclusive use by this process.
 */
final class RaftFiles implements AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(RaftFiles.class);
  private static final String PREFIX = "store";

  /** Marks a log that a forced new cluster may have cut short. It is deleted only with the log. */
  private static final String LOST_HISTORY_MARKER = "lost-history";

  private final Path directory;
  private final Path forceNewClusterMarker;
  private final FileChannel lock;
  private final RaftStorage storage;
  private final HardStateStore hardStateStore;
  private final ConfigurationBackup configuration;
  private final StateFiles stateFiles;
  private final SnapshotRetention snapshotRetention;
  private final LogValidator logValidator;
  private final long snapshotIndex;
  private final LogPosition logEnd;
  private final DiskSpace disk;

  /** Whether opening the files detected data loss that no earlier startup has reported. */
  private final boolean hasUnreportedLoss;

  private RaftFiles(RaftSettings settings, FileChannel lock) throws IOException {
    this.directory = settings.directory();
    Path raft = directory.resolve("raft");
    this.forceNewClusterMarker = directory.resolve("forced-new-cluster");
    this.lock = lock;
    this.disk = new DiskSpace(directory, settings.reserveBytes());
    this.hardStateStore = HardStateStore.open(directory.resolve("hard-state"), settings.nodeId());
    this.configuration = ConfigurationBackup.open(directory.resolve("members"));
    this.stateFiles = new StateFiles(directory.resolve("state"));
    this.snapshotRetention = new SnapshotRetention(raft, directory.resolve("retained"), stateFiles);
    this.logValidator =
        new LogValidator(
            raft,
            PREFIX,
            directory.resolve("damaged"),
            RaftSettings.MAX_ENTRY_BYTES,
            RaftFiles::term);
    // A crash can leave the Atomix lock file empty, which would prevent Atomix from opening the
    // log.
    Files.deleteIfExists(raft.resolve("." + PREFIX + ".lock"));
    this.snapshotIndex = snapshotRetention.restore();
    HardState beforeRepair = hardStateStore.hardState();
    this.logEnd = repairLog();
    this.hasUnreportedLoss = beforeRepair.isMissingEntries(logEnd);
    this.storage =
        RaftStorage.builder()
            .withPrefix(PREFIX)
            .withDirectory(raft.toFile())
            .withStorageLevel(StorageLevel.DISK)
            .withMaxSegmentSize(settings.segmentBytes())
            .withMaxEntrySize(RaftSettings.MAX_ENTRY_BYTES)
            .withDynamicCompaction(false)
            .withNamespace(RaftNamespaces.RAFT_STORAGE)
            .build();
    repairMeta();
  }

  private static long term(byte[] entry) {
    return decode(entry).term();
  }

  private static RaftLogEntry decode(byte[] entry) {
    return RaftNamespaces.RAFT_STORAGE.deserialize(entry);
  }

  private LogPosition repairLog() throws IOException {
    HardState hardState = hardStateStore.hardState();
    if (hardState.isMissingEntries(logValidator.lastReadablePosition(snapshotIndex))) {
      snapshotRetention.restoreLog();
    }
    LogPosition readable = logValidator.repair(snapshotIndex, hardState.acknowledged());
    if (hardState.isMissingEntries(readable)) {
      hardStateStore.recordDataLoss(readable);
      LOG.error(
          "data loss detected: the Raft log in {} is readable up to entry {}, but entries up to {}"
              + " were acknowledged. The truncated data was saved in the \"damaged\" directory",
          directory,
          readable.index(),
          hardState.acknowledged().index());
    }
    return readable;
  }

  /** Returns the state recovered from disk, after all possible repairs. */
  RecoveredState recoveredState() {
    return new RecoveredState(
        !hardStateStore.wasMissingAtStartup(), hardStateStore.hardState(), logEnd, snapshotIndex);
  }

  static RaftFiles open(RaftSettings settings) throws IOException {
    return open(settings, false);
  }

  /**
   * Opens all remaining data, including any quarantined log, so that the member can recover without
   * its peers.
   */
  static RaftFiles openForRecovery(RaftSettings settings) throws IOException {
    return open(settings, true);
  }

  private static RaftFiles open(RaftSettings settings, boolean forRecovery) throws IOException {
    Files.createDirectories(settings.directory());
    FileChannel channel =
        FileChannel.open(
            settings.directory().resolve("lock"),
            StandardOpenOption.CREATE,
            StandardOpenOption.WRITE);
    try {
      FileLock fileLock = channel.tryLock();
      if (fileLock == null) {
        throw new IOException("another process is using " + settings.directory());
      }
      RaftFiles files = new RaftFiles(settings, channel);
      LogQuarantine quarantine = new LogQuarantine(settings.directory());
      if (files.recoveredState().hasHardState()) {
        quarantine.discard();
        return files;
      }
      if (forRecovery) {
        files.closeMetadataFiles();
        quarantine.restore();
        return new RaftFiles(settings, channel);
      }
      if (!files.requiresQuarantine(settings.nodeId())) {
        return files;
      }
      LOG.error(
          "the Raft hard state in {} is missing; this manager will rejoin the cluster as a new"
              + " member",
          settings.directory());
      files.closeMetadataFiles();
      quarantine.quarantine();
      return new RaftFiles(settings, channel);
    } catch (java.nio.channels.OverlappingFileLockException e) {
      channel.close();
      throw new IOException("this process is already using " + settings.directory(), e);
    } catch (IOException | RuntimeException e) {
      channel.close();
      throw e;
    }
  }

  /**
   * Restores the term, vote and configuration in the Atomix metadata from this member's checksummed
   * copies. A term in which the member neither voted nor acknowledged entries can safely be
   * discarded.
   */
  private void repairMeta() throws IOException {
    try (MetaStore meta = storage.openMetaStore()) {
      configuration.repair(meta);
      HardState hardState = hardStateStore.hardState();
      long term = recoveredState().term();
      meta.storeTerm(term);
      meta.storeVote(
          term == hardState.term() ? hardState.votedFor().map(MemberId::from).orElse(null) : null);
    }
  }

  /**
   * Returns whether this member belongs to a multi-member cluster and has a log or configuration
   * but no hard state to validate it. With such a configuration, the member would consider itself a
   * voter. A member that has only requested to join is not a voter in its own configuration.
   */
  private boolean requiresQuarantine(String nodeId) {
    if (recoveredState().hasHardState()) {
      return false;
    }
    try (MetaStore meta = storage.openMetaStore()) {
      Configuration stored = meta.loadConfiguration();
      if (stored == null) {
        return false;
      }
      Set<String> voters =
          stored.members().stream()
              .filter(member -> member.getType() == RaftMember.Type.ACTIVE)
              .map(member -> member.memberId().id())
              .collect(Collectors.toSet());
      boolean isVoter = voters.remove(nodeId);
      return !voters.isEmpty() && (recoveredState().hasLostHardState() || isVoter);
    }
  }

  /** Creates the exception that reports data loss in a single-member cluster. */
  CorruptLogException unrecoverableLossError() throws IOException {
    return CorruptLogException.forSingleManager(
        directory.toString(), describeDataLoss(), hasUsableState());
  }

  /** Returns whether this member can rebuild any cluster state without its peers. */
  private boolean hasUsableState() throws IOException {
    return snapshotIndex == 0
        ? !recoveredState().isEmpty()
        : snapshotRetention.isLoadable(snapshotIndex);
  }

  private String describeDataLoss() throws IOException {
    LogPosition lost = hardStateStore.hardState().lost();
    if (!lost.equals(LogPosition.NONE)) {
      String since =
          logValidator
              .lastEntry(snapshotIndex)
              .map(RaftFiles::decode)
              .map(last ->
                  last instanceof TimestampedEntry timestamped
                      ? " since " + Instant.ofEpochMilli(timestamped.timestamp())
                      : "")
              .orElse("");
      return "committed changes%s are missing from the disk (Raft log entries %d to %d)"
          .formatted(since, logEnd.index() + 1, lost.index());
    }
    return recoveredState().isEmpty()
        ? "all Raft data is missing from the disk"
        : "the Raft hard state is missing from the disk, so the Raft log may be incomplete";
  }

  /**
   * Makes this member the only member of its cluster. This recovers a cluster that has permanently
   * lost its quorum, or whose only member has lost data. The member must have been a voter, because
   * a non-voter may be missing recent commits.
   */
  void forceNewCluster(String nodeId) throws IOException {
    Optional<String> diskError = disk.checkFreeSpace();
    if (diskError.isPresent()) {
      throw new IOException(diskError.get());
    }
    boolean damaged = recoveredState().isDamaged();
    long last = Math.max(logEnd.index(), snapshotIndex);
    if (!damaged
        && !wasForced(directory)
        && stateFiles.list().stream().anyMatch(file -> file.index() > last)) {
      throw new CorruptLogException(
          directory.toString(),
          "the Raft log ends before the state files; run --force-new-cluster on another manager");
    }
    try (MetaStore meta = storage.openMetaStore()) {
      Configuration old = meta.loadConfiguration();
      if (old == null || !isVoter(old, nodeId)) {
        throw new CorruptLogException(
            directory.toString(),
            "this manager was not a voter and may be missing committed changes");
      }
      checkRemainingData();
      Files.write(directory.resolve(LOST_HISTORY_MARKER), new byte[0]);
      AtomicFile.syncDirectory(directory);
      if (damaged) {
        acceptDataLoss(last);
      }
      RaftMember self =
          new DefaultRaftMember(MemberId.from(nodeId), RaftMember.Type.ACTIVE, Instant.now());
      Configuration singleMember =
          new Configuration(
              Math.max(old.index(), last),
              meta.loadTerm(),
              System.currentTimeMillis(),
              new ArrayList<>(Set.of(self)));
      Files.write(forceNewClusterMarker, new byte[0]);
      AtomicFile.syncParent(forceNewClusterMarker);
      meta.storeConfiguration(singleMember);
      meta.storeVote(null);
      configuration.save(singleMember);
    }
  }

  static boolean wasForced(Path directory) {
    return Files.exists(directory.resolve(LOST_HISTORY_MARKER));
  }

  private static boolean isVoter(Configuration configuration, String nodeId) {
    return configuration.members().stream()
        .anyMatch(member ->
            member.memberId().id().equals(nodeId) && member.getType() == RaftMember.Type.ACTIVE);
  }

  /**
   * Rejects a recovery that has no state to start from, or that would discard changes without the
   * operator's knowledge. The loss is already recorded, so a second attempt accepts it.
   */
  private void checkRemainingData() throws IOException {
    if (!hasUsableState()) {
      throw new CorruptLogException(
          directory.toString(),
          "no usable cluster state remains on the disk, so a new cluster can be forced only on"
              + " another manager");
    }
    if (hasUnreportedLoss) {
      throw CorruptLogException.forUnreportedLoss(directory.toString(), describeDataLoss());
    }
  }

  /**
   * Accepts the data loss, and deletes all files from the discarded history so that it cannot
   * reappear.
   */
  private void acceptDataLoss(long last) throws IOException {
    snapshotRetention.discardSegmentsAfter(logEnd.index());
    if (logEnd.index() < snapshotIndex) {
      logValidator.resetAfter(snapshotIndex, storage.maxLogSegmentSize());
    }
    long needed = snapshotRetention.requiredStateIndex(snapshotIndex);
    if (needed == 0 || stateFiles.chain(needed, last).isPresent()) {
      for (StateFile file : stateFiles.list()) {
        if (file.index() > last) {
          stateFiles.discard(file);
        }
      }
    }
    hardStateStore.acceptDataLoss(logEnd.index() < snapshotIndex ? LogPosition.NONE : logEnd);
  }

  /** Returns whether a new cluster was forced and the desired members have not been updated yet. */
  boolean isForceNewClusterPending() {
    return Files.exists(forceNewClusterMarker);
  }

  void completeForceNewCluster() {
    try {
      if (Files.deleteIfExists(forceNewClusterMarker)) {
        AtomicFile.syncParent(forceNewClusterMarker);
      }
    } catch (IOException e) {
      throw new UncheckedIOException("failed to delete the forced-new-cluster marker file", e);
    }
  }

  Path directory() {
    return directory;
  }

  RaftStorage storage() {
    return storage;
  }

  SnapshotRetention snapshotRetention() {
    return snapshotRetention;
  }

  HardStateStore hardStateStore() {
    return hardStateStore;
  }

  ConfigurationBackup configuration() {
    return configuration;
  }

  StateFiles stateFiles() {
    return stateFiles;
  }

  DiskSpace disk() {
    return disk;
  }

  private void closeMetadataFiles() throws IOException {
    hardStateStore.close();
    configuration.close();
  }

  @Override
  public void close() throws IOException {
    closeMetadataFiles();
    lock.close();
  }
}
