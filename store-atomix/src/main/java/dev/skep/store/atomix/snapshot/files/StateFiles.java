package dev.skep.store.atomix.snapshot.files;

import dev.skep.api.util.AtomicFile;
import dev.skep.store.atomix.log.FileChannels;
import java.io.BufferedInputStream;
import java.io.BufferedOutputStream;
import java.io.FilterOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.nio.ByteBuffer;
import java.nio.channels.Channels;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;
import java.util.zip.CRC32C;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Manages a member's state files, which are stored in a dedicated directory. Each file consists of
 * a header (magic number, format version, index, body length and CRC-32C of the body) and a body.
 * Reads are thread-safe. Only one thread at a time may write files, and only one at a time may
 * receive them.
 */
public final class StateFiles {
  private static final Logger LOG = LoggerFactory.getLogger(StateFiles.class);
  private static final int MAGIC = 0x534b494d;
  private static final int FORMAT = 1;
  private static final int HEADER_BYTES = 2 * Integer.BYTES + 2 * Long.BYTES + Integer.BYTES;
  private static final int BUFFER_BYTES = 1 << 16;

  /**
   * Maximum number of bytes to write between syncs. Syncing a full snapshot in one step would delay
   * syncs of the Raft log on the same disk, and therefore delay commits.
   */
  private static final int MAX_UNFLUSHED_BYTES = 4 << 20;

  private final Path directory;

  /**
   * Opens the state files in a directory.
   *
   * @param directory the directory, which is created if it does not exist
   */
  public StateFiles(Path directory) throws IOException {
    this.directory = directory;
    Files.createDirectories(directory);
  }

  /** Returns all state files in ascending index order. */
  public List<StateFile> list() throws IOException {
    List<StateFile> found = new ArrayList<>();
    try (Stream<Path> files = Files.list(directory)) {
      for (Path file : (Iterable<Path>) files::iterator) {
        try {
          StateFile.fromFileName(file.getFileName().toString(), Files.size(file))
              .ifPresent(found::add);
        } catch (NoSuchFileException e) {
          LOG.debug("{} was renamed or deleted by another thread", file);
        }
      }
    }
    found.sort(Comparator.comparingLong(StateFile::index));
    return found;
  }

  private Path path(StateFile file) {
    return directory.resolve(file.name());
  }

  /** Writes a full snapshot. */
  public StateFile writeFullSnapshot(long index, StateSnapshot snapshot) throws IOException {
    return write(new StateFile(StateFile.FULL_SNAPSHOT, index, 0), snapshot);
  }

  /**
   * Writes a delta that contains the log entries from {@code after} (exclusive) to {@code index}
   * (inclusive).
   */
  public StateFile writeDelta(long after, long index, StateSnapshot entries) throws IOException {
    return write(new StateFile(after, index, 0), entries);
  }

  /** Writes a file. When this method returns, the file is durable under its final name. */
  private StateFile write(StateFile file, StateSnapshot snapshot) throws IOException {
    Path tempFile = directory.resolve("writing.part");
    try (FileChannel channel =
        FileChannel.open(
            tempFile,
            StandardOpenOption.CREATE,
            StandardOpenOption.TRUNCATE_EXISTING,
            StandardOpenOption.WRITE)) {
      channel.position(HEADER_BYTES);
      ChecksumOutputStream body = new ChecksumOutputStream(channel);
      OutputStream buffered = new BufferedOutputStream(body, BUFFER_BYTES);
      snapshot.writeTo(buffered);
      buffered.flush();
      ByteBuffer header = ByteBuffer.allocate(HEADER_BYTES);
      header.putInt(MAGIC).putInt(FORMAT).putLong(file.index()).putLong(body.length);
      header.putInt((int) body.crc.getValue()).flip();
      FileChannels.writeFully(channel, header, 0);
      channel.force(true);
    }
    return publish(tempFile, file);
  }

  private StateFile publish(Path tempFile, StateFile file) throws IOException {
    AtomicFile.rename(tempFile, path(file));
    return new StateFile(file.previousIndex(), file.index(), Files.size(path(file)));
  }

  /** Reads a chunk of a file to send to a peer. */
  public byte[] readChunk(StateFile file, long offset, int maxBytes) throws IOException {
    try (FileChannel channel = FileChannel.open(path(file), StandardOpenOption.READ)) {
      int length = Math.clamp(channel.size() - offset, 0, maxBytes);
      ByteBuffer buffer = ByteBuffer.allocate(length);
      FileChannels.readFully(channel, buffer, offset);
      return buffer.array();
    }
  }

  /** Supplies the contents of a peer's file in chunks. */
  @FunctionalInterface
  public interface ChunkSource {
    /** Returns the chunk at the given offset. The result is empty only at the end of the file. */
    byte[] read(long offset) throws IOException;
  }

  /**
   * Downloads and stores a peer's file, unless it already exists locally.
   *
   * @throws IOException if the file cannot be fetched or stored, or if it is corrupt
   */
  public StateFile receive(StateFile remoteFile, ChunkSource chunks) throws IOException {
    if (list().contains(remoteFile)) {
      return remoteFile;
    }
    Path tempFile = directory.resolve("receiving.part");
    try (FileChannel channel =
        FileChannel.open(
            tempFile,
            StandardOpenOption.CREATE,
            StandardOpenOption.TRUNCATE_EXISTING,
            StandardOpenOption.WRITE)) {
      long position = 0;
      long flushed = 0;
      while (position < remoteFile.bytes()) {
        byte[] bytes = chunks.read(position);
        if (bytes.length == 0) {
          throw new IOException(
              remoteFile.name()
                  + " is truncated: received "
                  + position
                  + " bytes, expected "
                  + remoteFile.bytes());
        }
        FileChannels.writeFully(channel, ByteBuffer.wrap(bytes), position);
        position += bytes.length;
        if (position - flushed >= MAX_UNFLUSHED_BYTES) {
          channel.force(false);
          flushed = position;
        }
      }
      channel.force(true);
    }
    try (InputStream body = open(tempFile, remoteFile.index())) {
      body.transferTo(OutputStream.nullOutputStream());
    }
    return publish(tempFile, remoteFile);
  }

  /**
   * Verifies a file's checksum and opens its body for reading.
   *
   * @throws IOException if the file is missing or corrupt
   */
  public InputStream open(StateFile file) throws IOException {
    return open(path(file), file.index());
  }

  private static InputStream open(Path file, long index) throws IOException {
    verify(file, index);
    InputStream in = new BufferedInputStream(Files.newInputStream(file), BUFFER_BYTES);
    in.skipNBytes(HEADER_BYTES);
    return in;
  }

  /**
   * Finds a chain of intact state files that covers at least the given log index. Files fetched
   * from another manager may end at a different index than the files that a Raft snapshot refers
   * to, but they are equally usable.
   *
   * @param maxIndex the highest log index that the chain may include
   */
  public Optional<SnapshotChain> chain(long minIndex, long maxIndex) throws IOException {
    List<StateFile> all = list();
    for (StateFile snapshot : all.reversed()) {
      if (snapshot.isFullSnapshot() && snapshot.index() <= maxIndex && isIntact(snapshot)) {
        SnapshotChain chain = new SnapshotChain(List.of(snapshot));
        for (StateFile delta : all) {
          if (delta.previousIndex() == chain.lastIndex()
              && delta.index() <= maxIndex
              && isIntact(delta)) {
            chain = chain.with(delta);
          }
        }
        if (chain.lastIndex() >= minIndex) {
          return Optional.of(chain);
        }
      }
    }
    return Optional.empty();
  }

  /** Returns whether a file exists, is complete and has a valid checksum. Reads the entire file. */
  public boolean isIntact(StateFile file) {
    try {
      verify(path(file), file.index());
      return Files.size(path(file)) == file.bytes();
    } catch (IOException e) {
      return false;
    }
  }

  private static void verify(Path file, long index) throws IOException {
    try (FileChannel channel = FileChannel.open(file, StandardOpenOption.READ)) {
      ByteBuffer header = ByteBuffer.allocate(HEADER_BYTES);
      FileChannels.readFully(channel, header, 0);
      header.flip();
      if (header.remaining() < HEADER_BYTES
          || header.getInt() != MAGIC
          || header.getInt() != FORMAT
          || header.getLong() != index
          || header.getLong() != channel.size() - HEADER_BYTES) {
        throw new IOException(file + " is truncated or has an unsupported format");
      }
      int stored = header.getInt();
      CRC32C crc = new CRC32C();
      ByteBuffer buffer = ByteBuffer.allocateDirect(BUFFER_BYTES);
      long position = HEADER_BYTES;
      while (position < channel.size()) {
        buffer.clear();
        position += channel.read(buffer, position);
        crc.update(buffer.flip());
      }
      if ((int) crc.getValue() != stored) {
        throw new IOException(file + " is corrupt: checksum mismatch");
      }
    }
  }

  /**
   * Deletes obsolete state files, keeping those needed by any snapshot chain whose base index is at
   * least {@code base}.
   */
  public void deleteOlderThan(long base) {
    try {
      for (StateFile file : list()) {
        if (file.isFullSnapshot() ? file.index() < base : file.index() <= base) {
          Files.deleteIfExists(path(file));
        }
      }
    } catch (IOException e) {
      LOG.warn("failed to delete old state files in {}", directory, e);
    }
  }

  /** Deletes a corrupt file so that it is not used again. */
  public void discard(StateFile file) throws IOException {
    Files.deleteIfExists(path(file));
  }

  private static final class ChecksumOutputStream extends FilterOutputStream {
    final CRC32C crc = new CRC32C();
    long length;

    private final FileChannel channel;
    private int unflushed;

    ChecksumOutputStream(FileChannel channel) {
      super(Channels.newOutputStream(channel));
      this.channel = channel;
    }

    @Override
    public void write(int b) throws IOException {
      write(new byte[] {(byte) b}, 0, 1);
    }

    @Override
    public void write(byte[] bytes, int offset, int count) throws IOException {
      out.write(bytes, offset, count);
      crc.update(bytes, offset, count);
      length += count;
      unflushed += count;
      if (unflushed >= MAX_UNFLUSHED_BYTES) {
        channel.force(false);
        unflushed = 0;
      }
    }
  }
}
