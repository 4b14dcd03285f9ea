package dev.skep.agent.logs;

import dev.skep.agent.runtime.LogStore;
import dev.skep.agent.runtime.RuntimeFailure;
import dev.skep.api.wire.rest.NodeLog;
import java.io.FileOutputStream;
import java.io.FilterOutputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.attribute.FileTime;
import java.nio.file.attribute.PosixFilePermissions;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.Collection;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SequencedMap;
import java.util.Set;
import java.util.function.Function;
import java.util.stream.Collectors;
import java.util.zip.Deflater;
import java.util.zip.GZIPOutputStream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Stores the logs of removed containers in a directory that only its owner can read. This class is
 * thread-safe, and its methods may block.
 *
 * <p>When the archive is full, the stack that uses the most space loses a log, so that no stack can
 * displace the logs of the others. The first failures of a service are deleted last.
 */
public final class LogArchive implements LogStore {
  /** How long a log is kept, which is as long as a removed stack can be restored. */
  public static final Duration RETENTION = Duration.ofDays(7);

  /** Maximum size of the archive, enough for a few gigabytes of typical output. */
  private static final long MAX_BYTES = 256L << 20;

  /** The archive also uses at most a twentieth of its file system. */
  private static final int DISK_DIVISOR = 20;

  /** One log can use at most a quarter of the archive. */
  private static final int LOG_DIVISOR = 4;

  /** The free space that only small logs can use is a tenth of the file system, up to this size. */
  private static final long MAX_RESERVE_BYTES = 1L << 30;

  private static final int RESERVE_DIVISOR = 10;

  /** The compressed size of a log that is archived even if the disk is nearly full. */
  private static final long SMALL_LOG_BYTES = 64 * 1024;

  /** A smaller file counts as this size, which limits the archive to 8,192 files. */
  static final long MIN_CHARGE_BYTES = 32 * 1024;

  /** A purge must be remembered only until the stack's containers have been removed. */
  private static final int MAX_PURGES = 1_000;

  private static final String TEMPORARY_SUFFIX = ".tmp";
  private static final int BUFFER_BYTES = 32 * 1024;
  private static final Logger LOG = LoggerFactory.getLogger(LogArchive.class);

  private final Path directory;
  private final InstantSource clock;
  private final SpaceMeter space;

  /** The logs by container ID. They are loaded on first use. */
  private final Map<String, ArchivedLog> index = new HashMap<>();

  private boolean loaded;

  /** The time of each stack's latest purge, oldest first. */
  private final SequencedMap<String, Instant> purges = new LinkedHashMap<>();

  /** The size and the free space of a file system, in bytes. */
  record Space(long total, long usable) {}

  @FunctionalInterface
  interface SpaceMeter {
    Space measure(Path directory);
  }

  /** Writes a container's log. */
  @FunctionalInterface
  public interface Content {
    /** Writes the engine's log stream, and returns whether the log is worth keeping. */
    boolean writeTo(OutputStream out) throws IOException, RuntimeFailure;
  }

  /**
   * Creates an archive without accessing the disk.
   *
   * @param directory created with the first log, but only if its parent exists
   */
  public LogArchive(Path directory, InstantSource clock) {
    this(directory, clock, LogArchive::measure);
  }

  LogArchive(Path directory, InstantSource clock, SpaceMeter space) {
    this.directory = directory;
    this.clock = clock;
    this.space = space;
  }

  private static Space measure(Path directory) {
    var file = directory.toFile();
    return new Space(file.getTotalSpace(), file.getUsableSpace());
  }

  /**
   * Stores a log, and deletes others if the archive is full. After a failure, nothing has changed.
   *
   * @throws IOException if the log is too large or cannot be written
   * @throws RuntimeFailure if the content cannot be read
   */
  public void add(NodeLog log, Content content) throws IOException, RuntimeFailure {
    createDirectory();
    Space disk = space.measure(directory);
    long limit = Math.min(MAX_BYTES, disk.total() / DISK_DIVISOR);
    long reserve = Math.min(MAX_RESERVE_BYTES, disk.total() / RESERVE_DIVISOR);
    long available = Math.max(SMALL_LOG_BYTES, disk.usable() - reserve);
    // The new file has the permissions rw-------.
    Path temporary = Files.createTempFile(directory, "", TEMPORARY_SUFFIX);
    try {
      if (write(temporary, log, content, Math.min(limit / LOG_DIVISOR, available))) {
        commit(temporary, log, limit);
      }
    } finally {
      Files.deleteIfExists(temporary);
    }
  }

  private synchronized void createDirectory() throws IOException {
    // Loading deletes temporary files, so it must precede the first write.
    load();
    if (!Files.isDirectory(directory)) {
      Files.createDirectory(
          directory,
          PosixFilePermissions.asFileAttribute(PosixFilePermissions.fromString("rwx------")));
    }
  }

  private static boolean write(Path file, NodeLog log, Content content, long maxBytes)
      throws IOException, RuntimeFailure {
    try (FileOutputStream raw = new FileOutputStream(file.toFile());
        FastGzipStream out = new FastGzipStream(new SizeLimitedStream(raw, maxBytes))) {
      ArchivedLog.writeHeader(log, out);
      if (!content.writeTo(out)) {
        return false;
      }
      out.finish();
      raw.getFD().sync();
      return true;
    }
  }

  private synchronized void commit(Path temporary, NodeLog log, long limit) throws IOException {
    if (isPurged(log)) {
      return;
    }
    Path file = directory.resolve(ArchivedLog.fileName(log));
    Instant now = clock.instant();
    long size = Files.size(temporary);
    Files.setLastModifiedTime(temporary, FileTime.from(now));
    Files.move(temporary, file, StandardCopyOption.ATOMIC_MOVE);
    index.put(log.container(), new ArchivedLog(log, file, size, now));
    while (charge(index.values()) > limit) {
      delete(leastValuable());
    }
  }

  /** Returns all logs that have not expired, in no particular order. */
  public synchronized List<NodeLog> list() {
    deleteExpired();
    return index.values().stream().map(ArchivedLog::log).toList();
  }

  /** Returns the log of a container, or empty if it is not in the archive. */
  public synchronized Optional<ArchivedLog> find(String container) {
    load();
    return Optional.ofNullable(index.get(container));
  }

  /** Deletes the logs that are older than {@link #RETENTION}. */
  public synchronized void deleteExpired() {
    load();
    Instant cutoff = clock.instant().minus(RETENTION);
    index.values().stream()
        .filter(it -> it.archivedAt().isBefore(cutoff))
        .toList()
        .forEach(this::delete);
  }

  /**
   * Deletes the logs of a stack, and discards those of its existing containers when they arrive.
   */
  public synchronized void purge(String stack) {
    load();
    purges.putLast(stack, clock.instant());
    if (purges.size() > MAX_PURGES) {
      purges.pollFirstEntry();
    }
    index.values().stream()
        .filter(it -> it.log().stack().equals(stack))
        .toList()
        .forEach(this::delete);
  }

  /** Returns whether a log's stack was purged after its container was created. */
  public synchronized boolean isPurged(NodeLog log) {
    return log.createdAt().isBefore(purges.getOrDefault(log.stack(), Instant.MIN));
  }

  @Override
  public synchronized long sizeBytes() {
    load();
    return index.values().stream().mapToLong(ArchivedLog::sizeBytes).sum();
  }

  @Override
  public synchronized long free(long bytes) {
    long size = sizeBytes();
    if (bytes >= size) {
      List.copyOf(index.values()).forEach(this::delete);
      return size;
    }
    long freed = 0;
    while (freed < bytes) {
      ArchivedLog log = leastValuable();
      delete(log);
      freed += log.sizeBytes();
    }
    return freed;
  }

  private ArchivedLog leastValuable() {
    List<ArchivedLog> logs = largest(largest(index.values(), NodeLog::stack), NodeLog::service);
    List<ArchivedLog> failures = logs.stream().filter(it -> !it.log().error().isEmpty()).toList();
    Set<Path> firstFailures =
        FirstFailures.bySeries(failures, it -> it.log().endedAt(), it -> it.log().error()).stream()
            .flatMap(List::stream)
            .map(ArchivedLog::file)
            .collect(Collectors.toSet());
    return Collections.min(
        logs,
        Comparator.comparing((ArchivedLog it) -> firstFailures.contains(it.file()))
            .thenComparing(it -> it.log().endedAt()));
  }

  /** Groups logs by an owner, and returns the group that uses the most space. */
  private static List<ArchivedLog> largest(
      Collection<ArchivedLog> logs, Function<NodeLog, String> owner) {
    return logs.stream()
        .collect(Collectors.groupingBy(it -> owner.apply(it.log())))
        .values()
        .stream()
        .map(group -> Map.entry(charge(group), group))
        .max(Map.Entry.comparingByKey())
        .orElseThrow()
        .getValue();
  }

  private static long charge(Collection<ArchivedLog> logs) {
    return logs.stream().mapToLong(it -> Math.max(MIN_CHARGE_BYTES, it.sizeBytes())).sum();
  }

  private void delete(ArchivedLog log) {
    index.remove(log.log().container());
    try {
      Files.deleteIfExists(log.file());
    } catch (IOException e) {
      LOG.warn("cannot delete the archived log {}: {}", log.file(), e.toString());
    }
  }

  private void load() {
    if (loaded) {
      return;
    }
    loaded = true;
    if (!Files.isDirectory(directory)) {
      return;
    }
    try (DirectoryStream<Path> files = Files.newDirectoryStream(directory)) {
      files.forEach(this::load);
    } catch (IOException e) {
      LOG.warn("cannot list the archived logs in {}: {}", directory, e.toString());
    }
  }

  private void load(Path file) {
    try {
      if (file.toString().endsWith(TEMPORARY_SUFFIX)) {
        Files.delete(file);
      } else {
        ArchivedLog.load(file).ifPresent(log -> index.put(log.log().container(), log));
      }
    } catch (IOException e) {
      LOG.warn("cannot read the archived log {}: {}", file, e.toString());
    }
  }

  /** Compresses at the fastest level, because the removal of a container waits for it. */
  private static final class FastGzipStream extends GZIPOutputStream {
    FastGzipStream(OutputStream out) throws IOException {
      super(out, BUFFER_BYTES);
      def.setLevel(Deflater.BEST_SPEED);
    }
  }

  private static final class SizeLimitedStream extends FilterOutputStream {
    private final long maxBytes;
    private long written;

    SizeLimitedStream(OutputStream out, long maxBytes) {
      super(out);
      this.maxBytes = maxBytes;
    }

    @Override
    public void write(byte[] bytes, int offset, int length) throws IOException {
      written += length;
      if (written > maxBytes) {
        throw new IOException("the compressed log exceeds " + maxBytes + " bytes");
      }
      out.write(bytes, offset, length);
    }
  }
}
