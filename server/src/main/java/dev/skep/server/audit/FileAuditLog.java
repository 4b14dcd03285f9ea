package dev.skep.server.audit;

import dev.skep.api.wire.rest.AuditRecord;
import java.nio.file.Path;
import java.time.InstantSource;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;

/** An audit log in a directory, with separate files for changes and for rejected requests. */
public final class FileAuditLog implements AuditLog, AutoCloseable {
  /** The size at which a file is rotated. A query reads one file at a time into memory. */
  private static final long MAX_FILE_BYTES = 2 << 20;

  /** Number of files for changes, which retain about 100,000 records. */
  private static final int CHANGE_FILES = 16;

  /** Number of files for rejected requests, which retain about 25,000 records. */
  private static final int REJECTION_FILES = 4;

  private final RecordFiles changes;
  private final RecordFiles rejections;
  private final RejectionLimiter limiter = new RejectionLimiter();
  private final InstantSource clock;
  private final Executor afterPeriod;

  /** Opens the log. The directory is created when the first record is written. */
  public FileAuditLog(Path directory, InstantSource clock) {
    this(
        directory,
        clock,
        MAX_FILE_BYTES,
        CompletableFuture.delayedExecutor(RejectionLimiter.PERIOD.toSeconds(), TimeUnit.SECONDS));
  }

  FileAuditLog(Path directory, InstantSource clock, long maxFileBytes, Executor afterPeriod) {
    this.changes = new RecordFiles(directory.resolve("changes.jsonl"), CHANGE_FILES, maxFileBytes);
    this.rejections =
        new RecordFiles(directory.resolve("rejected.jsonl"), REJECTION_FILES, maxFileBytes);
    this.clock = clock;
    this.afterPeriod = afterPeriod;
  }

  @Override
  public synchronized void append(AuditRecord record) {
    AuditRecord timed = record.withAt(clock.instant());
    if (!timed.isRejection()) {
      changes.append(timed);
      return;
    }
    if (limiter.isIdle()) {
      afterPeriod.execute(this::endPeriod);
    }
    if (limiter.admit(timed)) {
      rejections.append(timed);
    }
  }

  private synchronized void endPeriod() {
    limiter.reset().forEach(rejections::append);
  }

  @Override
  public synchronized CompletionStage<List<AuditRecord>> read(AuditQuery query) {
    List<AuditRecord> pending = limiter.summaries();
    return changes
        .read(query)
        .thenCombine(
            rejections.read(query),
            (changed, rejected) ->
                query.select(Stream.of(changed, rejected, pending).flatMap(List::stream)));
  }

  /** Writes the pending records, blocking for at most a few seconds. */
  @Override
  public void close() {
    endPeriod();
    changes.close();
    rejections.close();
  }
}
