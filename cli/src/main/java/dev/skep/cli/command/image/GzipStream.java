package dev.skep.cli.command.image;

import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.util.zip.Deflater;
import java.util.zip.GZIPOutputStream;

/**
 * Compresses a stream with gzip at the fastest level while it is read. Compression is slowest on
 * content that does not shrink, such as JAR files and media, so most of that is stored as it is.
 */
final class GzipStream extends InputStream {
  /** Compression is worth its time if it saves a tenth of the size. */
  static final double MAX_COMPRESSED_RATIO = 0.9;

  private static final int BUFFER_BYTES = 64 * 1024;

  /** Maximum number of stored blocks between two attempts. It limits a missed saving to 1 MiB. */
  private static final int MAX_STORED_BLOCKS = 16;

  private final InputStream source;
  private final byte[] block = new byte[BUFFER_BYTES];
  private final ByteArrayOutputStream compressed = new ByteArrayOutputStream();
  private final FastGzip gzip;
  private ByteArrayInputStream pending = new ByteArrayInputStream(new byte[0]);
  private boolean finished;

  /** The number of blocks to store before the next attempt to compress one. */
  private int blocksToStore;

  /** The number of consecutive attempts that did not shrink their block. */
  private int failedAttempts;

  private static final class FastGzip extends GZIPOutputStream {
    FastGzip(OutputStream target) throws IOException {
      super(target, BUFFER_BYTES, true);
    }

    /** Writes a block and all of its output. */
    void writeBlock(byte[] block, int count, int level) throws IOException {
      def.setLevel(level);
      flush(); // The deflater would otherwise apply the new level after the block.
      write(block, 0, count);
      flush();
    }
  }

  GzipStream(InputStream source) throws IOException {
    this.source = source;
    gzip = new FastGzip(compressed);
  }

  @Override
  public int read() throws IOException {
    fill();
    return pending.read();
  }

  @Override
  public int read(byte[] buffer, int offset, int length) throws IOException {
    fill();
    return pending.read(buffer, offset, length);
  }

  private void fill() throws IOException {
    while (pending.available() == 0 && !finished) {
      int count = source.readNBytes(block, 0, block.length);
      finished = count == 0;
      if (finished) {
        gzip.finish();
      } else if (blocksToStore > 0) {
        gzip.writeBlock(block, count, Deflater.NO_COMPRESSION);
        blocksToStore--;
      } else {
        gzip.writeBlock(block, count, Deflater.BEST_SPEED);
        failedAttempts = compressed.size() < count * MAX_COMPRESSED_RATIO ? 0 : failedAttempts + 1;
        blocksToStore = Math.clamp(failedAttempts - 1L, 0, MAX_STORED_BLOCKS);
      }
      pending = new ByteArrayInputStream(compressed.toByteArray());
      compressed.reset();
    }
  }

  @Override
  public void close() throws IOException {
    try (source) {
      gzip.close();
    }
  }
}
