package dev.skep.server.audit;

import static java.nio.charset.StandardCharsets.UTF_8;

import dev.skep.api.wire.codec.ApiCodec;
import dev.skep.api.wire.rest.AuditRecord;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.StandardOpenOption;
import java.nio.file.attribute.PosixFilePermissions;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicReference;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A series of rotated files with one JSON record per line. All file access happens in order on one
 * background thread, so a slow disk never delays a request.
 */
final class RecordFiles implements AutoCloseable {
  /** Maximum number of records that wait for the disk, which covers a stall of several seconds. */
  private static final int MAX_QUEUED = 20_000;

  private static final Duration CLOSE_TIMEOUT = Duration.ofSeconds(5);
  private static final Logger LOG = LoggerFactory.getLogger(RecordFiles.class);

  private final Path current;
  private final int maxFiles;
  private final long maxFileBytes;

  /** Summarizes the records that were lost since the last successful write. */
  private final AtomicReference<@Nullable AuditRecord> lost = new AtomicReference<>();

  private final ThreadPoolExecutor thread =
      new ThreadPoolExecutor(
          1,
          1,
          0,
          TimeUnit.SECONDS,
          new LinkedBlockingQueue<>(MAX_QUEUED),
          Thread.ofVirtual().name("audit").factory());

  /**
   * Creates the series. No file exists until the first record is written.
   *
   * @param current the newest file; older files have the suffixes {@code .1}, {@code .2} and so on
   */
  RecordFiles(Path current, int maxFiles, long maxFileBytes) {
    this.current = current;
    this.maxFiles = maxFiles;
    this.maxFileBytes = maxFileBytes;
  }

  void append(AuditRecord record) {
    try {
      thread.execute(() -> write(record));
    } catch (RejectedExecutionException e) {
      reportLoss(record, thread.isShutdown() ? "the daemon is stopping" : "the disk is too slow");
    }
  }

  /** Returns the latest matching records, including all that were appended before this call. */
  CompletionStage<List<AuditRecord>> read(AuditQuery query) {
    // Unlike supplyAsync, this reports a full queue through the stage.
    return CompletableFuture.completedStage(query)
        .thenApplyAsync(this::readNewestFirst, thread)
        .thenApply(found ->
            query.select(Stream.concat(found.reversed().stream(), Stream.ofNullable(lost.get()))));
  }

  private void write(AuditRecord record) {
    try {
      Files.createDirectories(current.resolveSibling(""));
      if (Files.exists(current) && Files.size(current) >= maxFileBytes) {
        rotate();
      }
      writeLoss();
      appendLine(ApiCodec.encode(record));
    } catch (IOException e) {
      reportLoss(record, e.toString());
    }
  }

  private void writeLoss() throws IOException {
    @Nullable AuditRecord loss = lost.get();
    if (loss != null) {
      appendLine(ApiCodec.encode(loss));
      lost.updateAndGet(now ->
          now == null || now.count() == loss.count()
              ? null
              : now.withCount(now.count() - loss.count()));
    }
  }

  private void appendLine(String line) throws IOException {
    try (FileChannel file =
        FileChannel.open(
            current,
            Set.of(StandardOpenOption.CREATE, StandardOpenOption.READ, StandardOpenOption.WRITE),
            PosixFilePermissions.asFileAttribute(PosixFilePermissions.fromString("rw-------")))) {
      long size = file.size();
      // A crash or a full disk can leave a partial line, which must not corrupt this one.
      ByteBuffer last = ByteBuffer.allocate(1);
      boolean partial = size > 0 && file.read(last, size - 1) == 1 && last.get(0) != '\n';
      ByteBuffer bytes = ByteBuffer.wrap(((partial ? "\n" : "") + line + "\n").getBytes(UTF_8));
      while (bytes.hasRemaining()) {
        size += file.write(bytes, size);
      }
    }
  }

  private void rotate() throws IOException {
    for (int age = maxFiles - 1; age > 0; age--) {
      if (Files.exists(file(age - 1))) {
        Files.move(file(age - 1), file(age), StandardCopyOption.ATOMIC_MOVE);
      }
    }
  }

  private Path file(int age) {
    return age == 0 ? current : current.resolveSibling(current.getFileName() + "." + age);
  }

  /** Logs only the first of consecutive losses, because the disk may be full. */
  private void reportLoss(AuditRecord record, String reason) {
    AuditRecord loss =
        new AuditRecord(record.at(), "", "", "", "", AuditRecord.LOST, 0, reason, record.count());
    if (lost.getAndUpdate(old -> old == null ? loss : loss.withCount(old.count() + loss.count()))
        == null) {
      LOG.warn("cannot write audit records to {}: {}", current, reason);
    }
  }

  private List<AuditRecord> readNewestFirst(AuditQuery query) {
    List<AuditRecord> found = new ArrayList<>();
    for (int age = 0; age < maxFiles && found.size() < query.limit(); age++) {
      lines(file(age)).reversed().stream()
          .flatMap(line -> decode(line).stream())
          .filter(query::matches)
          .limit(query.limit() - found.size())
          .forEachOrdered(found::add);
    }
    return found;
  }

  private static List<String> lines(Path file) {
    try {
      // Unlike readAllLines, this tolerates a line that ends in the middle of a character.
      return Files.exists(file)
          ? new String(Files.readAllBytes(file), UTF_8).lines().toList()
          : List.of();
    } catch (IOException e) {
      throw new UncheckedIOException("cannot read the audit log " + file, e);
    }
  }

  private static Optional<AuditRecord> decode(String line) {
    try {
      return Optional.ofNullable(ApiCodec.decode(line, AuditRecord.class));
    } catch (IllegalArgumentException e) {
      return Optional.empty(); // The line is partial.
    }
  }

  /** Writes the queued records, blocking for at most a few seconds. */
  @Override
  public void close() {
    thread.shutdown();
    try {
      if (!thread.awaitTermination(CLOSE_TIMEOUT.toMillis(), TimeUnit.MILLISECONDS)) {
        LOG.warn("timed out writing audit records to {} while stopping", current);
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }
}
