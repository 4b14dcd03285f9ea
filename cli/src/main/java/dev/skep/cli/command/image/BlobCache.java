package dev.skep.cli.command.image;

import dev.skep.cli.command.base.Invocation;
import dev.skep.cli.platform.PrivateFiles;
import dev.skep.cli.platform.UserDirectories;
import java.io.Closeable;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.io.UncheckedIOException;
import java.nio.channels.FileChannel;
import java.nio.channels.OverlappingFileLockException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.StandardOpenOption;
import java.nio.file.attribute.BasicFileAttributes;
import java.nio.file.attribute.FileTime;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * A private directory with the manifests, configurations and layers of recently pushed images, by
 * digest. It has the OCI image layout, so BuildKit writes only the blobs that it lacks.
 *
 * <p>One command at a time uses the directory. If it is locked or not writable, a command gets an
 * empty temporary directory instead, which costs time and nothing else.
 */
final class BlobCache implements AutoCloseable {
  /** Maximum total size between two commands. It holds several typical images. */
  static final long MAX_BYTES = 2L << 30;

  /** Maximum size of a manifest or configuration. Registries have the same limit for manifests. */
  static final int MAX_METADATA_BYTES = 4 << 20;

  /** The size that a smaller file counts as, which limits the number of files to 8,192. */
  private static final long MIN_FILE_BYTES = 256 << 10;

  /** Buffer size for copying a layer. Reads of this size bypass the buffers of the streams. */
  private static final int COPY_BYTES = 256 << 10;

  private final Invocation invocation;
  private final Path directory;
  private final Optional<Closeable> lock;
  private final Invocation.InterruptRegistry.Registration onInterrupt;

  private BlobCache(Invocation invocation, Path directory, Optional<Closeable> lock)
      throws IOException {
    this.invocation = invocation;
    this.directory = directory;
    this.lock = lock;
    deleteTree(scratch());
    Files.createDirectories(scratch());
    Files.createDirectories(blobs());
    // BuildKit adds each export to the index, and fails if a crash has truncated it.
    Files.deleteIfExists(directory.resolve("index.json"));
    onInterrupt = invocation.interrupts().register(this::cleanUp);
  }

  /** Locks the user's cache, or creates a temporary one. */
  static BlobCache open(Invocation invocation) throws IOException {
    Optional<Path> shared =
        UserDirectories.cache(invocation.environment()).map(cache -> cache.resolve("images"));
    if (shared.isPresent()) {
      try {
        return lock(invocation, shared.get());
      } catch (IOException | OverlappingFileLockException e) {
        // Use a temporary directory.
      }
    }
    return new BlobCache(
        invocation, PrivateFiles.createTempDirectory("skep-images"), Optional.empty());
  }

  private static BlobCache lock(Invocation invocation, Path directory) throws IOException {
    PrivateFiles.createDirectories(directory);
    FileChannel file =
        FileChannel.open(
            directory.resolve("lock"), StandardOpenOption.CREATE, StandardOpenOption.WRITE);
    try {
      if (file.tryLock() == null) {
        throw new IOException(directory + " is in use");
      }
      return new BlobCache(invocation, directory, Optional.of(file));
    } catch (IOException | OverlappingFileLockException e) {
      file.close();
      throw e;
    }
  }

  Path directory() {
    return directory;
  }

  private Path blobs() {
    return directory.resolve("blobs", "sha256");
  }

  /** Returns the directory for temporary files, in which BuildKit also keeps unfinished blobs. */
  private Path scratch() {
    return directory.resolve("ingest");
  }

  /** Returns whether an image of this size fits, and takes at most half of the free space. */
  boolean hasRoomFor(long bytes) {
    return bytes <= MAX_BYTES && bytes <= directory.toFile().getUsableSpace() / 2;
  }

  /** Returns the file of a blob without verifying it, and marks it as recently used. */
  Optional<Path> find(String digest) throws IOException {
    if (!Digests.isValid(digest)) {
      return Optional.empty();
    }
    Path file = blobs().resolve(Digests.hex(digest));
    if (!Files.isRegularFile(file)) {
      return Optional.empty();
    }
    // The file system's clock sets the times of new blobs, so this is not the command's clock.
    Files.setLastModifiedTime(file, FileTime.from(Instant.now()));
    return Optional.of(file);
  }

  /** Returns a manifest or configuration. A file that does not match its digest is deleted. */
  Optional<byte[]> read(String digest) throws IOException {
    Optional<Path> file = find(digest);
    if (file.isEmpty() || Files.size(file.get()) > MAX_METADATA_BYTES) {
      return Optional.empty();
    }
    byte[] content = Files.readAllBytes(file.get());
    if (!Digests.of(content).equals(digest)) {
      Files.delete(file.get());
      return Optional.empty();
    }
    return Optional.of(content);
  }

  /** Adds a blob without verifying it, unless it exists. */
  void add(String digest, InputStream content) throws IOException {
    if (find(digest).isEmpty()) {
      Files.move(
          spool(content), blobs().resolve(Digests.hex(digest)), StandardCopyOption.ATOMIC_MOVE);
    }
  }

  /** Creates an empty file, which is deleted when the cache is closed. */
  Path createTempFile() throws IOException {
    return Files.createTempFile(scratch(), "skep", ".tmp");
  }

  /** Copies a stream to a file, which is deleted when the cache is closed. */
  Path spool(InputStream content) throws IOException {
    Path file = createTempFile();
    try (OutputStream out = Files.newOutputStream(file)) {
      byte[] buffer = new byte[COPY_BYTES];
      for (int count = content.read(buffer); count >= 0; count = content.read(buffer)) {
        out.write(buffer, 0, count);
      }
    } catch (IOException e) {
      throw new IOException("cannot copy a layer to " + directory + ": " + e.getMessage(), e);
    }
    return file;
  }

  /** Deletes the temporary files and the least recently used blobs, and releases the lock. */
  @Override
  public void close() throws IOException {
    onInterrupt.close();
    cleanUp();
    if (lock.isPresent()) {
      lock.get().close();
    }
  }

  private void cleanUp() {
    try {
      if (lock.isPresent()) {
        deleteTree(scratch());
        trim();
      } else {
        deleteTree(directory);
      }
    } catch (IOException | UncheckedIOException e) {
      invocation.printNotice("warning: cannot clean up " + directory + ": " + e.getMessage());
    }
  }

  private void trim() throws IOException {
    record Blob(Path file, BasicFileAttributes attributes) {}
    List<Blob> all = new ArrayList<>();
    try (Stream<Path> files = Files.list(blobs())) {
      for (Path file : files.toList()) {
        all.add(new Blob(file, Files.readAttributes(file, BasicFileAttributes.class)));
      }
    }
    all.sort(Comparator.comparing(blob -> blob.attributes().lastModifiedTime()));
    long kept = 0;
    for (Blob blob : all.reversed()) {
      long size = Math.max(MIN_FILE_BYTES, blob.attributes().size());
      if (kept + size <= MAX_BYTES) {
        kept += size;
      } else {
        Files.deleteIfExists(blob.file());
      }
    }
  }

  private static void deleteTree(Path root) throws IOException {
    if (Files.exists(root)) {
      try (Stream<Path> files = Files.walk(root)) {
        for (Path file : files.toList().reversed()) {
          Files.deleteIfExists(file);
        }
      }
    }
  }
}
