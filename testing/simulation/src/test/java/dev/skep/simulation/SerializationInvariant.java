package dev.skep.simulation;

import dev.skep.api.state.ClusterState;
import dev.skep.api.state.LogEntry;
import dev.skep.api.state.Transaction;
import dev.skep.api.wire.codec.StoreCodec;
import dev.skep.controllers.runtime.DriverSettings;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.time.Instant;

/**
 * Checks that Raft log entries and snapshots survive a serialization round trip, and that entries
 * stay within the size limit. Only a sample of seeds and transactions is checked, because
 * serialization is the most expensive part of processing a transaction.
 */
final class SerializationInvariant implements Invariant {
  private static final int SEED_SAMPLE_INTERVAL = 25;
  private static final int TRANSACTION_SAMPLE_INTERVAL = 20;

  /**
   * Maximum entry size. It is twice the driver's limit, because the driver only estimates sizes and
   * a single plan may exceed the limit.
   */
  private static final int MAX_BYTES = 2 * DriverSettings.defaults().maxTransactionBytes();

  private final boolean enabled;
  private int transactions;

  SerializationInvariant(long seed) {
    enabled = seed % SEED_SAMPLE_INTERVAL == 0;
  }

  /** Checks a sample of the transactions. */
  @Override
  public void onWritten(Transaction transaction) {
    if (enabled && transactions++ % TRANSACTION_SAMPLE_INTERVAL == 0) {
      LogEntry entry = new LogEntry(transaction, Instant.EPOCH);
      byte[] written = StoreCodec.encode(entry);
      if (!StoreCodec.decodeEntry(written).equals(entry)) {
        throw new InvariantViolation(
            "log entries survive a serialization round trip", transaction.toString());
      }
      if (written.length > MAX_BYTES) {
        throw new InvariantViolation(
            "transactions stay within the size limit", written.length + " bytes");
      }
    }
  }

  /** Checks that the state can be written to a snapshot and read back unchanged. */
  @Override
  public void checkState(ClusterState state) {
    if (!enabled) {
      return;
    }
    try {
      ByteArrayOutputStream written = new ByteArrayOutputStream();
      StoreCodec.writeSnapshot(state, written);
      ClusterState read = StoreCodec.readSnapshot(new ByteArrayInputStream(written.toByteArray()));
      if (!StoreCodec.digest(read).equals(StoreCodec.digest(state))) {
        throw new InvariantViolation(
            "snapshots survive a serialization round trip",
            state + " differs after being read back");
      }
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }
}
