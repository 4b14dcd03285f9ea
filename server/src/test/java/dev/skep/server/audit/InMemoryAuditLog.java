package dev.skep.server.audit;

import dev.skep.api.wire.rest.AuditRecord;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;

/** An audit log for tests that have no data directory. */
public final class InMemoryAuditLog implements AuditLog {
  private final List<AuditRecord> records = new ArrayList<>();

  @Override
  public synchronized void append(AuditRecord record) {
    records.add(record.withAt(Instant.now()));
  }

  @Override
  public synchronized CompletionStage<List<AuditRecord>> read(AuditQuery query) {
    return CompletableFuture.completedStage(query.select(records.stream()));
  }
}
