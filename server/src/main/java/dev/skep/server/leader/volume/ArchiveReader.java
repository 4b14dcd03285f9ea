package dev.skep.server.leader.volume;

import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import org.apache.commons.compress.archivers.tar.TarArchiveEntry;
import org.apache.commons.compress.archivers.tar.TarArchiveInputStream;
import org.jspecify.annotations.Nullable;

/** Reads a tar archive from a node, which may be compromised, with limited time and memory. */
public final class ArchiveReader {
  /**
   * Maximum size of the headers of one entry, which are held in memory. It allows for a path and a
   * link target of 4 KiB each, and for extended attributes.
   */
  private static final int MAX_HEADER_BYTES = 64 * 1024;

  private final TarArchiveInputStream tar;

  /** The number of bytes that {@link #tar} may still read. */
  private long allowance;

  /** Creates a reader that does not close the stream. */
  public ArchiveReader(InputStream archive) {
    this.tar = new TarArchiveInputStream(new LimitedStream(archive), StandardCharsets.UTF_8.name());
  }

  /**
   * Returns the next entry, or null at the end. The content of the previous entry must have been
   * read completely.
   *
   * @throws IOException if the archive cannot be read or is invalid
   */
  public @Nullable TarArchiveEntry nextEntry() throws IOException {
    allowance = MAX_HEADER_BYTES;
    @Nullable TarArchiveEntry entry;
    try {
      entry = tar.getNextEntry();
    } catch (RuntimeException e) {
      throw new IOException("the archive has an invalid header", e);
    }
    // The engine never writes sparse entries, whose size is unrelated to the size of the archive.
    if (entry != null && entry.isSparse()) {
      throw new IOException("the archive has a sparse entry");
    }
    allowance = Long.MAX_VALUE;
    return entry;
  }

  /** Reads content of the current entry. Returns less than the chunk's length only at its end. */
  int read(byte[] chunk) throws IOException {
    return tar.readNBytes(chunk, 0, chunk.length);
  }

  /** Returns the content of the current entry. The caller must not close the stream. */
  public InputStream content() {
    return tar;
  }

  private final class LimitedStream extends InputStream {
    private final InputStream archive;

    LimitedStream(InputStream archive) {
      this.archive = archive;
    }

    @Override
    public int read() throws IOException {
      byte[] one = new byte[1];
      return read(one, 0, 1) < 0 ? -1 : Byte.toUnsignedInt(one[0]);
    }

    @Override
    public int read(byte[] buffer, int offset, int length) throws IOException {
      int count = archive.read(buffer, offset, length);
      allowance -= Math.max(count, 0);
      if (allowance < 0) {
        throw new IOException(
            "the archive has a header of more than " + MAX_HEADER_BYTES + " bytes");
      }
      return count;
    }
  }
}
