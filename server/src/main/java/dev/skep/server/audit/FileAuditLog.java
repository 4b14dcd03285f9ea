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

/**
 * An audit log in a directory. Changes, rejections of known clients and rejections of anonymous
 * clients have separate files, so that a flood of one kind cannot displace the others.
 */
public final class FileAuditLog implements AuditLog, AutoCloseable {
  /** The size at which a file is rotated. A query reads one file at a time into memory. */
  private static final long MAX_FILE_BYTES = 2 << 20;

  /** Number of files for changes, which retain about 100,000 records. */
  private static final int CHANGE_FILES = 16;

  /** Number of files for each kind of rejection, which retain about 25,000 records. */
  private static final int REJECTION_FILES = 4;

  private final RecordFiles changes;
  private final RecordFiles rejections;
  private final RecordFiles anonymous;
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
    this.anonymous =
        new RecordFiles(directory.resolve("anonymous.jsonl"), REJECTION_FILES, maxFileBytes);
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
      storeRejection(timed);
    }
  }

  private synchronized void endPeriod() {
    limiter.reset().forEach(this::storeRejection);
  }

  private void storeRejection(AuditRecord record) {
    (record.user().equals(AuditRecord.ANONYMOUS) ? anonymous : rejections).append(record);
  }

  @Override
  public synchronized CompletionStage<List<AuditRecord>> read(AuditQuery query) {
    CompletionStage<List<AuditRecord>> all = CompletableFuture.completedStage(limiter.summaries());
    for (RecordFiles files : List.of(changes, rejections, anonymous)) {
      all =
          all.thenCombine(
              files.read(query), (a, b) -> query.select(Stream.concat(a.stream(), b.stream())));
    }
    return all;
  }

  /** Writes the pending records, blocking for at most a few seconds. */
  @Override
  public void close() {
    endPeriod();
    changes.close();
    rejections.close();
    anonymous.close();
  }
}
