package dev.skep.store.atomix.log;

import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Optional;

/**
 * Persists a member's hard state, which includes its vote and the last log position that it
 * acknowledged. The rules based on this state are in {@link HardState}.
 *
 * <p>Atomix clears its vote whenever it learns of a leader, so a delayed vote request could receive
 * a second vote in the same term and produce two leaders. In addition, the log can be temporarily
 * empty after a snapshot is installed, and Atomix would then vote for any candidate. The recorded
 * snapshot position defines what a candidate must have in that case.
 */
public final class HardStateStore implements AutoCloseable {
  private static final int FORMAT = 2;

  private final MirroredFile file;
  private final boolean missingAtStartup;
  private volatile HardState hardState;
  private boolean synced = true;

  private HardStateStore(MirroredFile file, HardState hardState, boolean missingAtStartup) {
    this.file = file;
    this.hardState = hardState;
    this.missingAtStartup = missingAtStartup;
  }

  /**
   * Opens a node's hard state file.
   *
   * @throws CorruptLogException if the file belongs to another node
   */
  public static HardStateStore open(Path path, String node) throws IOException {
    MirroredFile file = MirroredFile.open(path);
    Optional<byte[]> stored = file.content();
    if (stored.isEmpty()) {
      return new HardStateStore(file, HardState.initial(node), true);
    }
    HardState hardState = decode(stored.get(), path);
    if (!hardState.node().equals(node)) {
      file.close();
      throw new CorruptLogException(
          path.toString(),
          "the file belongs to node " + hardState.node() + ", but this is node " + node);
    }
    return new HardStateStore(file, hardState, false);
  }

  /**
   * Returns whether no hard state existed when the store was opened, either because none was ever
   * written or because both copies were lost.
   */
  public boolean wasMissingAtStartup() {
    return missingAtStartup;
  }

  /** Returns the current hard state. May be called from any thread. */
  public HardState hardState() {
    return hardState;
  }

  /** Records a vote. The vote is durable when this method returns. */
  public void recordVote(long term, String candidate) throws IOException {
    persist(hardState.withVote(term, candidate));
  }

  /** Records that a snapshot was installed. */
  public void recordSnapshot(long index, long leaderTerm) throws IOException {
    persist(hardState.withInstalledSnapshot(index, leaderTerm));
  }

  /**
   * Records the end of the log before it is acknowledged. The write survives a process crash, but
   * it survives a power failure only after {@link #sync}. That call is deferred until the member is
   * idle, to avoid two syncs per entry.
   */
  public void recordAcknowledged(LogPosition end) throws IOException {
    if (!end.equals(hardState.acknowledged())) {
      write(hardState.withAcknowledged(end));
    }
  }

  /** Records that the log ends before the last acknowledged position. */
  public void recordDataLoss(LogPosition end) throws IOException {
    persist(hardState.withDataLoss(end));
  }

  /** Permanently accepts the loss of the missing entries. */
  public void acceptDataLoss(LogPosition end) throws IOException {
    persist(hardState.withLossAccepted(end));
  }

  /**
   * Writes the initial hard state when this member starts to participate in the cluster.
   *
   * @param term the term of the leader that admitted this member, or zero when bootstrapping a
   *     cluster
   */
  public void initialize(long term) throws IOException {
    write(hardState.withAdmission(term));
    sync();
  }

  /** Syncs the data written by {@link #recordAcknowledged} to disk. */
  public void sync() throws IOException {
    if (!synced) {
      file.force();
      synced = true;
    }
  }

  private void persist(HardState next) throws IOException {
    if (!next.equals(hardState)) {
      write(next);
      sync();
    }
  }

  private void write(HardState next) throws IOException {
    ByteArrayOutputStream bytes = new ByteArrayOutputStream();
    DataOutputStream out = new DataOutputStream(bytes);
    out.writeByte(FORMAT);
    out.writeUTF(next.node());
    out.writeLong(next.term());
    out.writeUTF(next.votedFor().orElse(""));
    out.writeLong(next.snapshotIndex());
    out.writeLong(next.snapshotLeaderTerm());
    write(next.acknowledged(), out);
    write(next.lost(), out);
    synced = false;
    file.write(bytes.toByteArray());
    hardState = next;
  }

  private static void write(LogPosition position, DataOutputStream out) throws IOException {
    out.writeLong(position.term());
    out.writeLong(position.index());
  }

  private static HardState decode(byte[] bytes, Path path) throws IOException {
    DataInputStream in = new DataInputStream(new ByteArrayInputStream(bytes));
    if (in.readByte() != FORMAT) {
      throw new CorruptLogException(
          path.toString(), "the file was written by an incompatible version of skep");
    }
    String node = in.readUTF();
    long term = in.readLong();
    String vote = in.readUTF();
    return new HardState(
        node,
        term,
        vote.isEmpty() ? Optional.empty() : Optional.of(vote),
        in.readLong(),
        in.readLong(),
        new LogPosition(in.readLong(), in.readLong()),
        new LogPosition(in.readLong(), in.readLong()));
  }

  @Override
  public void close() throws IOException {
    try (file) {
      sync();
    }
  }
}
