package dev.skep.store.atomix.simulation;

import dev.skep.store.atomix.log.HardState;
import java.util.Arrays;
import java.util.BitSet;
import java.util.Optional;
import java.util.Random;
import java.util.function.Predicate;

/**
 * The simulated files of one manager: its Raft log, two copies of its hard state, and the cluster
 * configuration. Writes are immediately visible to the process. A power loss preserves flushed data
 * and an arbitrary subset of the unflushed data.
 */
final class SimDisk {
  static final int COPIES = 2;

  /** Thrown when the power fails during a disk operation. */
  static final class PowerLoss extends RuntimeException {
    private static final long serialVersionUID = 1;

    PowerLoss() {
      super("power loss", null, false, false);
    }
  }

  /** One hard state file. The sequence number is zero if the file is missing. */
  private record HardStateFile(long sequence, HardState hardState) {}

  private final Random random;
  private final HardStateFile missingFile;
  private Entry[] log = zeros(64);
  private Entry[] flushed = zeros(64);

  /** Indexes of entries that were only partially written because the disk was full. */
  private final BitSet torn = new BitSet();

  private int dirtyFrom = Integer.MAX_VALUE;
  private int dirtyTo;
  private final HardStateFile[] hardStateFiles;
  private final HardStateFile[] flushedHardStateFiles;
  private Entry[] oldLog = zeros(1);
  private HardStateFile oldHardStateFile;
  private final Members peers;
  private Members members;
  private int membersIndex;
  private int operationsLeft;
  private boolean full;

  /**
   * Creates the disk of an initial cluster member.
   *
   * @param peers the peers that the manager contacts if it has lost its files
   */
  SimDisk(Random random, String node, Members members, Members peers) {
    this.random = random;
    this.members = members;
    this.peers = peers;
    this.missingFile = new HardStateFile(0, HardState.initial(node));
    HardStateFile initial = new HardStateFile(1, HardState.initial(node));
    this.hardStateFiles = new HardStateFile[] {initial, initial};
    this.flushedHardStateFiles = hardStateFiles.clone();
    this.oldHardStateFile = initial;
  }

  private static Entry[] zeros(int length) {
    Entry[] zeros = new Entry[length];
    Arrays.fill(zeros, Entry.ZEROS);
    return zeros;
  }

  private void countOperation() {
    if (operationsLeft > 0 && --operationsLeft == 0) {
      throw new PowerLoss();
    }
  }

  /** Schedules a power loss after the given number of disk operations. */
  void losePowerAfter(int operations) {
    operationsLeft = operations;
  }

  // Raft log. The first entry has index 1.

  Entry at(int index) {
    return index < log.length ? log[index] : Entry.ZEROS;
  }

  /** Returns the index of the last entry before the first unreadable one. */
  int lastReadableIndex() {
    int end = 0;
    while (at(end + 1).readable()) {
      end++;
    }
    return end;
  }

  void write(int index, Entry entry) {
    countOperation();
    put(index, entry);
    torn.set(index, full);
  }

  /**
   * Returns the entry as it is stored on disk, which may be torn even though the write appeared to
   * succeed.
   */
  private Entry storedEntry(int index) {
    return torn.get(index) && log[index].readable() ? Entry.TORN : log[index];
  }

  private void put(int index, Entry entry) {
    if (index >= log.length) {
      int length = log.length;
      log = Arrays.copyOf(log, 2 * length);
      flushed = Arrays.copyOf(flushed, 2 * length);
      Arrays.fill(log, length, 2 * length, Entry.ZEROS);
      Arrays.fill(flushed, length, 2 * length, Entry.ZEROS);
    }
    log[index] = entry;
    dirtyFrom = Math.min(dirtyFrom, index);
    dirtyTo = Math.max(dirtyTo, index);
  }

  /** Zeroes the log from the given index onward. */
  @SuppressWarnings("ReferenceEquality") // ZEROS is a sentinel.
  void clear(int from) {
    countOperation();
    for (int i = from; i < log.length; i++) {
      if (log[i] != Entry.ZEROS) {
        put(i, Entry.ZEROS);
      }
    }
  }

  void flush() {
    countOperation();
    for (int i = dirtyFrom; i <= dirtyTo; i++) {
      flushed[i] = storedEntry(i);
    }
    dirtyFrom = Integer.MAX_VALUE;
    dirtyTo = 0;
  }

  // Hard state.

  /** Returns the newest readable hard state among the given number of copies. */
  Optional<HardState> readHardState(int copies) {
    HardStateFile newest =
        copies == 1 || hardStateFiles[0].sequence >= hardStateFiles[1].sequence
            ? hardStateFiles[0]
            : hardStateFiles[1];
    return newest.sequence == 0 ? Optional.empty() : Optional.of(newest.hardState);
  }

  /**
   * Returns whether all hard state copies satisfy the predicate. The second copy is updated only by
   * a sync.
   */
  boolean allHardStateCopiesMatch(Predicate<HardState> predicate) {
    return Arrays.stream(hardStateFiles).allMatch(slip -> predicate.test(slip.hardState));
  }

  void writeHardState(HardState hardState) {
    long next = Math.max(hardStateFiles[0].sequence, hardStateFiles[1].sequence) + 1;
    countOperation();
    hardStateFiles[0] = new HardStateFile(next, hardState);
  }

  void syncHardState() {
    if (hardStateFiles[1].sequence < hardStateFiles[0].sequence) {
      countOperation();
      hardStateFiles[1] = hardStateFiles[0];
    }
    for (int i = 0; i < COPIES; i++) {
      countOperation();
      flushedHardStateFiles[i] = hardStateFiles[i];
    }
  }

  // Cluster configuration.

  Members members() {
    return members;
  }

  int membersIndex() {
    return membersIndex;
  }

  void saveMembers(Members committed, int index) {
    members = committed;
    membersIndex = index;
  }

  // Faults.

  boolean isFull() {
    return full;
  }

  void setFull(boolean value) {
    full = value;
  }

  /** Simulates a process exit. */
  void crash() {
    operationsLeft = 0;
    torn.stream().forEach(i -> log[i] = storedEntry(i));
  }

  /**
   * Simulates a power loss. Flushed data survives, and each unflushed write may survive, be lost or
   * be torn.
   */
  @SuppressWarnings("ReferenceEquality") // An entry that was written again is dirty.
  void losePower() {
    operationsLeft = 0;
    int survivalMode = random.nextInt(4);
    for (int i = dirtyFrom; i <= dirtyTo; i++) {
      boolean survives = survivalMode == 0 || (survivalMode > 1 && random.nextBoolean());
      if (survives && log[i] != flushed[i]) {
        flushed[i] = log[i].readable() && random.nextInt(4) == 0 ? Entry.TORN : storedEntry(i);
      }
    }
    log = flushed.clone();
    dirtyFrom = Integer.MAX_VALUE;
    dirtyTo = 0;
    for (int i = 0; i < COPIES; i++) {
      if (random.nextBoolean()) {
        flushedHardStateFiles[i] = hardStateFiles[i];
      }
      hardStateFiles[i] = flushedHardStateFiles[i];
    }
  }

  /**
   * Simulates the operating system writing back all dirty data some time after the process has
   * exited.
   */
  void writeBack() {
    flushed = log.clone();
    dirtyFrom = Integer.MAX_VALUE;
    dirtyTo = 0;
    System.arraycopy(hardStateFiles, 0, flushedHardStateFiles, 0, COPIES);
  }

  /** Saves a copy of the current files so that they can be rolled back later. */
  void saveOldCopies() {
    oldLog = flushed.clone();
    oldHardStateFile = flushedHardStateFiles[0];
  }

  void damageEntry(int index) {
    log[index] = random.nextBoolean() ? Entry.TORN : Entry.ZEROS;
    flushed[index] = log[index];
  }

  void truncateLog(int from) {
    Arrays.fill(log, from, log.length, Entry.ZEROS);
    flushed = log.clone();
  }

  void rollBackLog() {
    log = Arrays.copyOf(oldLog, Math.max(oldLog.length, log.length));
    Arrays.fill(log, oldLog.length, log.length, Entry.ZEROS);
    flushed = log.clone();
  }

  void rollBackHardState(int copy) {
    hardStateFiles[copy] = oldHardStateFile;
    flushedHardStateFiles[copy] = oldHardStateFile;
  }

  void deleteHardState(int copy) {
    hardStateFiles[copy] = missingFile;
    flushedHardStateFiles[copy] = missingFile;
  }

  /** Discards a log that cannot be trusted. */
  void discardLog() {
    clear(1);
    flush();
    saveMembers(peers, 0);
  }

  /** Deletes all files, including the saved copies. */
  void removeAll() {
    log = zeros(log.length);
    flushed = zeros(log.length);
    oldLog = zeros(1);
    dirtyFrom = Integer.MAX_VALUE;
    dirtyTo = 0;
    oldHardStateFile = missingFile;
    for (int i = 0; i < COPIES; i++) {
      deleteHardState(i);
    }
    saveMembers(peers, 0);
  }
}
