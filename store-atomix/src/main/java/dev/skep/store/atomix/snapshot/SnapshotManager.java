package dev.skep.store.atomix.snapshot;

import dev.skep.store.atomix.log.DiskSpace;
import dev.skep.store.atomix.snapshot.SnapshotContent.Entry;
import dev.skep.store.atomix.snapshot.files.SnapshotChain;
import dev.skep.store.atomix.snapshot.files.StateFile;
import dev.skep.store.atomix.snapshot.files.StateFiles;
import dev.skep.store.atomix.snapshot.files.StateSnapshot;
import io.atomix.primitive.service.BackupInput;
import io.atomix.primitive.service.BackupOutput;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.EOFException;
import java.io.IOException;
import java.nio.file.NoSuchFileException;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Deque;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Saves and restores the applied state. A Raft snapshot refers to a chain of state files and
 * contains the entries applied after them. Its cost is therefore independent of the size of the
 * state, and it barely delays commits.
 *
 * <p>State files are written in the background. Accumulated entries are written as a delta, and a
 * new full snapshot is written when the deltas exceed a fraction of the previous one. This keeps
 * the amount of data written proportional to the amount committed.
 *
 * <p>This class is confined to the state machine thread, except for the background writes and
 * {@link #chain}.
 */
public final class SnapshotManager {
  private static final Logger LOG = LoggerFactory.getLogger(SnapshotManager.class);

  /**
   * Size in bytes of the recent entries that are kept in memory and in the Raft snapshot before a
   * state file is written.
   */
  public static final long MAX_TAIL_BYTES = 8 << 20;

  /**
   * Minimum number of bytes that each entry counts toward {@link #MAX_TAIL_BYTES}. An idle leader
   * periodically appends tiny entries that occupy about ten times their size in memory. With this
   * minimum, they accumulate for hours instead of weeks.
   */
  private static final int MIN_ENTRY_WEIGHT = 256;

  /**
   * Controls when a new full snapshot is written: once the total size of the deltas exceeds the
   * size of the previous full snapshot divided by this value.
   */
  private static final long DELTA_SIZE_DIVISOR = 2;

  /**
   * Number of Atomix snapshots that may still be in use: the current one, the previous one retained
   * by {@link SnapshotRetention}, and two pending ones.
   */
  private static final int RETAINED_SNAPSHOTS = 4;

  private static final long FETCH_RETRY_DELAY_MILLIS = 200;
  private static final long WRITE_RETRY_DELAY_NANOS = TimeUnit.SECONDS.toNanos(30);

  /** Fetches state files from other members. */
  @FunctionalInterface
  public interface ChainFetcher {
    Optional<SnapshotChain> fetch(long minIndex, Collection<String> peerIds)
        throws InterruptedException;
  }

  /** Writes one state file. */
  private interface PendingWrite {
    StateFile write() throws IOException;
  }

  private final AppliedState state;
  private final ReplicatedStateMachine machine;
  private final StateFiles files;
  private final ChainFetcher fetcher;
  private final Supplier<? extends Collection<String>> peers;
  private final DiskSpace disk;
  private final long tailLimit;
  private final Executor writer;
  private final Deque<Entry> tail = new ArrayDeque<>();
  private final Deque<Long> basesInUse = new ArrayDeque<>();
  private long tailBytes;
  private volatile SnapshotChain chain = SnapshotChain.EMPTY;
  private long notBeforeNanos = System.nanoTime();

  /**
   * The write whose file has not been added to the chain yet. Its result is empty if it has failed.
   * No other write may start until this field is cleared, because a delta continues the chain.
   */
  private @Nullable CompletableFuture<Optional<StateFile>> pendingWrite;

  public SnapshotManager(
      AppliedState state,
      ReplicatedStateMachine machine,
      StateFiles files,
      ChainFetcher fetcher,
      Supplier<? extends Collection<String>> peers,
      DiskSpace disk,
      long tailLimit,
      Executor writer) {
    this.state = state;
    this.machine = machine;
    this.files = files;
    this.fetcher = fetcher;
    this.peers = peers;
    this.disk = disk;
    this.tailLimit = tailLimit;
    this.writer = writer;
  }

  /**
   * Returns this member's current chain of state files (a full snapshot and its deltas). May be
   * called from any thread.
   */
  public SnapshotChain chain() {
    return chain;
  }

  /** Applies an entry, unless the state already includes it. */
  public byte[] apply(long index, byte[] payload) {
    if (index <= state.index()) {
      return new byte[0];
    }
    byte[] results = state.apply(index, payload);
    appendToTail(new Entry(index, payload));
    addWrittenFileToChain();
    if (tailBytes > tailLimit) {
      writeFile();
    }
    return results;
  }

  private void appendToTail(Entry entry) {
    tail.add(entry);
    tailBytes += weight(entry);
  }

  private static long weight(Entry entry) {
    return Math.max(MIN_ENTRY_WEIGHT, entry.payload().length);
  }

  private void writeFile() {
    long fullSnapshotBytes = chain.fullSnapshotBytes();
    if (pendingWrite != null
        || System.nanoTime() - notBeforeNanos < 0
        || disk.checkFreeSpace(2 * fullSnapshotBytes + tailBytes).isPresent()) {
      return;
    }
    boolean fullSnapshot = chain.deltaBytes() + tailBytes > fullSnapshotBytes / DELTA_SIZE_DIVISOR;
    PendingWrite pending = fullSnapshot ? fullSnapshotWrite() : deltaWrite();
    CompletableFuture<Optional<StateFile>> result = new CompletableFuture<>();
    pendingWrite = result;
    writer.execute(() -> run(pending, result));
  }

  private static void run(PendingWrite pending, CompletableFuture<Optional<StateFile>> result) {
    Optional<StateFile> file = Optional.empty();
    try {
      file = Optional.of(pending.write());
    } catch (IOException | RuntimeException e) {
      LOG.error("failed to write a state file; will retry later", e);
    } finally {
      result.complete(file);
    }
  }

  private PendingWrite fullSnapshotWrite() {
    long index = state.index();
    byte[] header = state.header().encode();
    StateSnapshot body = machine.snapshot();
    return () ->
        files.writeFullSnapshot(
            index,
            out -> {
              DataOutputStream data = new DataOutputStream(out);
              data.writeInt(header.length);
              data.write(header);
              data.flush();
              body.writeTo(out);
            });
  }

  private PendingWrite deltaWrite() {
    long after = chain.lastIndex();
    List<Entry> entries = new ArrayList<>(tail);
    return () ->
        files.writeDelta(
            after,
            entries.getLast().index(),
            out -> {
              DataOutputStream data = new DataOutputStream(out);
              for (Entry entry : entries) {
                data.writeLong(entry.index());
                data.writeInt(entry.payload().length);
                data.write(entry.payload());
              }
              data.flush();
            });
  }

  private void addWrittenFileToChain() {
    if (pendingWrite == null || !pendingWrite.isDone()) {
      return;
    }
    Optional<StateFile> finished = pendingWrite.resultNow();
    pendingWrite = null;
    if (finished.isEmpty()) {
      notBeforeNanos = System.nanoTime() + WRITE_RETRY_DELAY_NANOS;
    } else if (finished.get().index() > chain.lastIndex()) {
      chain = chain.with(finished.get());
      while (!tail.isEmpty() && tail.peek().index() <= chain.lastIndex()) {
        tailBytes -= weight(tail.remove());
      }
    }
  }

  /** Writes a Raft snapshot. */
  public void backup(BackupOutput out) throws IOException {
    addWrittenFileToChain();
    new SnapshotContent(state.index(), chain, List.copyOf(tail)).writeTo(out);
    basesInUse.add(chain.baseIndex());
    if (basesInUse.size() > RETAINED_SNAPSHOTS) {
      basesInUse.remove();
    }
    files.deleteOlderThan(basesInUse.getFirst());
  }

  /**
   * Restores a Raft snapshot, unless the local state is already at least as recent. Blocks until
   * the required state files are available, either locally or from a peer.
   */
  public void restore(BackupInput in) throws IOException, InterruptedException {
    SnapshotContent content = SnapshotContent.read(in);
    if (content.index() <= state.index()) {
      return;
    }
    load(content.chain());
    for (Entry entry : content.tail()) {
      if (entry.index() > state.index()) {
        state.apply(entry.index(), entry.payload());
        appendToTail(entry);
      }
    }
  }

  /**
   * Advances the state to the end of the given snapshot chain, using local state files or files
   * fetched from a peer.
   */
  private void load(SnapshotChain required) throws IOException, InterruptedException {
    Optional<SnapshotChain> next = Optional.of(required);
    while (state.index() < required.lastIndex()) {
      if (next.isPresent() && tryLoad(next.get())) {
        return;
      }
      next = files.chain(required.lastIndex(), Long.MAX_VALUE);
      if (next.isPresent() && tryLoad(next.get())) {
        return;
      }
      next = fetcher.fetch(required.lastIndex(), peers.get());
      if (next.isEmpty()) {
        LOG.warn(
            "waiting for another manager to provide the state up to index {}",
            required.lastIndex());
        Thread.sleep(FETCH_RETRY_DELAY_MILLIS);
      }
    }
  }

  private boolean tryLoad(SnapshotChain candidate) throws IOException {
    for (StateFile file : candidate.files()) {
      if (file.index() > state.index()) {
        try (DataInputStream in = new DataInputStream(files.open(file))) {
          load(file, in);
        } catch (NoSuchFileException e) {
          LOG.debug("state file {} must be fetched from another manager", file);
          return false;
        } catch (IOException e) {
          LOG.warn("discarding unusable state file {}: {}", file, e.getMessage());
          files.discard(file);
          return false;
        }
      }
    }
    chain = candidate;
    tail.clear();
    tailBytes = 0;
    basesInUse.clear();
    basesInUse.add(chain.baseIndex());
    return true;
  }

  private void load(StateFile file, DataInputStream in) throws IOException {
    if (file.isFullSnapshot()) {
      byte[] header = new byte[in.readInt()];
      in.readFully(header);
      machine.restore(in);
      state.restore(AppliedState.Header.decode(header));
      return;
    }
    while (true) {
      long index;
      try {
        index = in.readLong();
      } catch (EOFException e) {
        return;
      }
      byte[] payload = new byte[in.readInt()];
      in.readFully(payload);
      if (index > state.index()) {
        state.apply(index, payload);
      }
    }
  }
}
