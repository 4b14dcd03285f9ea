package dev.skep.cli.command.image;

import dev.skep.cli.client.ClientCryptography;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.io.RandomAccessFile;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HexFormat;
import java.util.zip.GZIPInputStream;

/**
 * An exported layer on the local disk.
 *
 * @param diffId the digest of the uncompressed tar archive
 * @param file the archive, which can be compressed
 * @param temporary whether the receiver must delete the file, because it is not part of the cache
 */
record LayerFile(String diffId, Path file, boolean temporary) {
  private static final int BUFFER_BYTES = 64 * 1024;

  /** The number of blocks that predict the effect of compression. */
  private static final int SAMPLES = 16;

  /** The size from which hashing with the JDK takes longer than loading the native library. */
  private static final long NATIVE_HASH_BYTES = 8 << 20;

  /** The format of a layer's file. */
  enum Compression {
    NONE,
    GZIP,
    ZSTD;

    /** Detects the format from the magic numbers in RFC 1952 and RFC 8878. */
    static Compression of(Path file) throws IOException {
      try (InputStream in = Files.newInputStream(file)) {
        String magic = HexFormat.of().formatHex(in.readNBytes(4));
        return magic.startsWith("1f8b08") ? GZIP : magic.equals("28b52ffd") ? ZSTD : NONE;
      }
    }
  }

  /**
   * Returns whether gzip is likely to save a tenth of the size. It is slowest on content that is
   * already compressed, such as JAR files and media.
   */
  boolean isCompressible() throws IOException {
    long size = Files.size(file);
    if (size <= (long) SAMPLES * BUFFER_BYTES) {
      return true;
    }
    byte[] sample = new byte[BUFFER_BYTES];
    long compressed = 0;
    try (RandomAccessFile in = new RandomAccessFile(file.toFile(), "r")) {
      for (int i = 0; i < SAMPLES; i++) {
        in.seek(size / SAMPLES * i);
        in.readFully(sample);
        try (InputStream gzip = new GzipStream(new ByteArrayInputStream(sample))) {
          compressed += gzip.transferTo(OutputStream.nullOutputStream());
        }
      }
    }
    return compressed < GzipStream.MAX_COMPRESSED_RATIO * SAMPLES * BUFFER_BYTES;
  }

  /** Returns whether the file can be read, and matches the diff ID. */
  boolean isIntact() {
    try {
      return diffIdOf(file).equals(diffId);
    } catch (IOException e) {
      return false;
    }
  }

  /** Computes the diff ID of a plain or gzipped layer. */
  static String diffIdOf(Path file) throws IOException {
    if (Files.size(file) >= NATIVE_HASH_BYTES) {
      ClientCryptography.load();
    }
    boolean gzip = Compression.of(file) == Compression.GZIP;
    try (InputStream stored = Files.newInputStream(file);
        InputStream plain = gzip ? new GZIPInputStream(stored, BUFFER_BYTES) : stored) {
      return Digests.of(plain);
    }
  }
}
