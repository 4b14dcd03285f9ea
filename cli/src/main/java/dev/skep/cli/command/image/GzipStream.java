package dev.skep.cli.command.image;

import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.util.zip.Deflater;
import java.util.zip.GZIPOutputStream;

/** Compresses a stream with gzip at the fastest level while it is read. */
final class GzipStream extends InputStream {
  private static final int BUFFER_BYTES = 64 * 1024;

  private final InputStream source;
  private final byte[] block = new byte[BUFFER_BYTES];
  private final ByteArrayOutputStream compressed = new ByteArrayOutputStream();
  private final GZIPOutputStream gzip;
  private ByteArrayInputStream pending = new ByteArrayInputStream(new byte[0]);
  private boolean finished;

  private static final class FastGzip extends GZIPOutputStream {
    FastGzip(OutputStream target) throws IOException {
      super(target, BUFFER_BYTES);
      def.setLevel(Deflater.BEST_SPEED);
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
      int count = source.read(block);
      finished = count < 0;
      if (finished) {
        gzip.finish();
      } else {
        gzip.write(block, 0, count);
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
