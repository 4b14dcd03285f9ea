package dev.skep.server.audit;

import dev.skep.api.wire.rest.AuditRecord;
import java.util.List;
import java.util.concurrent.CompletionStage;

/** The audit log of one node. Implementations are thread-safe and non-blocking. */
public interface AuditLog {
  /** Adds a record with the current time. Storage failures are logged, and never thrown. */
  void append(AuditRecord record);

  /** Returns the latest records that match a query, oldest first. */
  CompletionStage<List<AuditRecord>> read(AuditQuery query);
}
