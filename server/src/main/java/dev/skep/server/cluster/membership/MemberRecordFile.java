package dev.skep.server.cluster.membership;

import java.io.IOException;
import java.util.function.UnaryOperator;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Holds the {@link MemberRecord} in memory and persists changes to disk. */
public final class MemberRecordFile {
  private static final Logger LOG = LoggerFactory.getLogger(MemberRecordFile.class);

  private final MemberFiles files;
  private MemberRecord record;

  public MemberRecordFile(MemberFiles files) throws IOException {
    this.files = files;
    this.record = files.record();
  }

  public synchronized MemberRecord get() {
    return record;
  }

  /**
   * Updates the record. A failed write is only logged, because the managers will send the addresses
   * again.
   */
  public synchronized void update(UnaryOperator<MemberRecord> change) {
    MemberRecord changed = change.apply(record);
    if (changed.equals(record)) {
      return;
    }
    record = changed;
    try {
      files.save(changed);
    } catch (IOException e) {
      LOG.warn("failed to save the manager addresses: {}", e.toString());
    }
  }
}
