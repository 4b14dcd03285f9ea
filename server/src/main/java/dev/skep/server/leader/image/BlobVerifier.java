package dev.skep.server.leader.image;

import dev.skep.api.value.Quantities;
import dev.skep.api.wire.rest.LayerStoreView;
import dev.skep.api.wire.rest.LayerStoreView.Blob;
import dev.skep.server.leader.image.LayerTransfers.Layer;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.io.PushbackInputStream;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.util.Arrays;
import java.util.HexFormat;
import java.util.regex.Pattern;
import java.util.zip.CRC32;
import java.util.zip.DataFormatException;
import java.util.zip.Inflater;

/**
 * Verifies an untrusted blob as a stream.
 *
 * <p>All images share the first upload of a layer, so that upload must work in every engine. The
 * gzip decoder is therefore stricter than the JDK's, which ignores trailing bytes and accepts
 * headers that engines reject.
 */
final class BlobVerifier {
  private static final int CHUNK_BYTES = 64 * 1024;
  private static final int MAGIC_BYTES = 6;
  private static final String MISMATCH = "its content is incomplete or does not match its digest";

  /** Bytes after which other threads get a turn, because virtual threads are not preempted. */
  private static final int YIELD_BYTES = 1 << 20;

  /** The start of gzip, zstd, bzip2 and xz streams, which an engine would decompress unchecked. */
  private static final Pattern COMPRESSED =
      Pattern.compile("(1f8b08|28b52ffd|5.2a4d18|425a68|fd377a585a00).*");

  // The gzip format is specified in RFC 1952.
  private static final byte[] GZIP_MAGIC = {0x1f, (byte) 0x8b, 8};
  private static final int FLAG_TEXT = 1;
  private static final int FLAG_EXTRA = 4;
  private static final int FLAG_NAME = 8;
  private static final int FLAG_COMMENT = 16;
  private static final int MAX_HEADER_STRING_BYTES = 255;

  private final PushbackInputStream input;
  private final OutputStream plain;
  private final long maxUnpackedBytes;
  private final MessageDigest storedDigest = sha256();
  private final MessageDigest plainDigest = sha256();
  private final ByteArrayOutputStream start = new ByteArrayOutputStream();
  private final byte[] chunk = new byte[CHUNK_BYTES];
  private final boolean compressed;
  private long storedBytes;
  private long unpackedBytes;

  /** Reports content that is not the expected blob. */
  static final class InvalidBlobException extends IOException {
    private static final long serialVersionUID = 1L;

    InvalidBlobException(String message) {
      super(message);
    }
  }

  private BlobVerifier(
      InputStream source, OutputStream stored, OutputStream plain, long maxUnpackedBytes)
      throws IOException {
    this.plain = plain;
    this.maxUnpackedBytes = Math.min(maxUnpackedBytes, LayerStoreView.MAX_LAYER_BYTES);
    PushbackInputStream peeked = new PushbackInputStream(source, GZIP_MAGIC.length);
    byte[] magic = peeked.readNBytes(GZIP_MAGIC.length);
    peeked.unread(magic);
    this.compressed = Arrays.equals(magic, GZIP_MAGIC);
    this.input = new PushbackInputStream(new CopyingStream(peeked, stored), CHUNK_BYTES);
  }

  /**
   * Reads a blob to its end, and leaves all streams open. The outputs receive unverified bytes.
   *
   * @param stored receives the bytes as they are read
   * @param plain receives the uncompressed bytes
   * @throws InvalidBlobException if the content does not match the digest or is too large
   */
  static Blob copy(
      String digest,
      InputStream source,
      OutputStream stored,
      OutputStream plain,
      long maxUnpackedBytes)
      throws IOException {
    return new BlobVerifier(source, stored, plain, maxUnpackedBytes).verify(digest);
  }

  /**
   * Reads a holder's copy to its end, and fails unless it is exactly as described. Only a copy
   * whose description is not trusted is inflated.
   */
  static Blob copy(Layer layer, InputStream source, OutputStream stored) throws IOException {
    Blob blob = layer.blob();
    if (layer.trusted()) {
      return copyStored(source, stored, blob.bytes()).require(blob);
    } else if (!copy(
            blob.digest(), source, stored, OutputStream.nullOutputStream(), blob.unpackedBytes())
        .equals(blob)) {
      throw new InvalidBlobException("its file was modified");
    }
    return blob;
  }

  /** The digest and the size of a blob as it is stored. */
  record Checksum(String digest, long bytes) {
    /** Returns a trusted description if it matches, and throws otherwise. */
    Blob require(Blob blob) throws InvalidBlobException {
      if (!digest.equals(blob.storedDigest()) || bytes != blob.bytes()) {
        throw new InvalidBlobException(MISMATCH);
      }
      return blob;
    }
  }

  /** Copies and hashes a blob without inflating it. Fails if it is larger than the limit. */
  @SuppressWarnings("ThreadPriorityCheck") // See YIELD_BYTES.
  static Checksum copyStored(InputStream source, OutputStream stored, long maxBytes)
      throws IOException {
    MessageDigest digest = sha256();
    byte[] chunk = new byte[CHUNK_BYTES];
    long bytes = 0;
    for (int count; (count = source.readNBytes(chunk, 0, chunk.length)) > 0; ) {
      bytes += count;
      if (bytes > maxBytes) {
        throw new InvalidBlobException(MISMATCH);
      } else if (bytes % YIELD_BYTES == 0) {
        Thread.yield();
      }
      digest.update(chunk, 0, count);
      stored.write(chunk, 0, count);
    }
    return new Checksum(format(digest.digest()), bytes);
  }

  /** Returns the digest of some bytes in the form {@code sha256:HEX}. */
  static String digestOf(byte[] content) {
    return format(sha256().digest(content));
  }

  private Blob verify(String digest) throws IOException {
    if (compressed) {
      inflate();
    } else {
      for (int count = input.read(chunk); count >= 0; count = input.read(chunk)) {
        accept(chunk, count);
      }
    }
    if (COMPRESSED.matcher(HexFormat.of().formatHex(start.toByteArray())).matches()) {
      throw new InvalidBlobException("it is compressed twice, or in a format other than gzip");
    } else if (!format(plainDigest.digest()).equals(digest)) {
      throw new InvalidBlobException(MISMATCH);
    }
    return new Blob(
        digest, compressed ? format(storedDigest.digest()) : digest, storedBytes, unpackedBytes);
  }

  @SuppressWarnings("ThreadPriorityCheck") // See YIELD_BYTES.
  private void accept(byte[] bytes, int count) throws IOException {
    if (unpackedBytes % YIELD_BYTES + count >= YIELD_BYTES) {
      Thread.yield();
    }
    unpackedBytes += count;
    // No compressor adds this much. Every image with the layer would be charged for the padding.
    if (storedBytes > unpackedBytes + unpackedBytes / 8 + 2 * CHUNK_BYTES) {
      throw new InvalidBlobException("its gzip stream is much larger than its content");
    }
    if (unpackedBytes > maxUnpackedBytes) {
      throw new InvalidBlobException(
          "it is larger than " + Quantities.bytes(maxUnpackedBytes) + " after decompression");
    }
    start.write(bytes, 0, Math.min(count, MAGIC_BYTES - start.size()));
    plainDigest.update(bytes, 0, count);
    plain.write(bytes, 0, count);
  }

  private void inflate() throws IOException {
    byte[] output = new byte[CHUNK_BYTES];
    try (Inflater inflater = new Inflater(true)) {
      for (int next = input.read(); next >= 0; next = input.read()) {
        input.unread(next);
        readHeader();
        inflater.reset();
        CRC32 checksum = new CRC32();
        int filled = 0;
        while (!inflater.finished()) {
          int count = inflater.inflate(output);
          checksum.update(output, 0, count);
          accept(output, count);
          if (count == 0 && !inflater.finished() && inflater.needsInput()) {
            filled = input.read(chunk);
            require(filled >= 0);
            inflater.setInput(chunk, 0, filled);
          }
        }
        input.unread(chunk, filled - inflater.getRemaining(), inflater.getRemaining());
        ByteBuffer trailer = read(2 * Integer.BYTES);
        require(trailer.getInt() == (int) checksum.getValue());
        require(trailer.getInt() == (int) inflater.getBytesWritten());
      }
    } catch (DataFormatException e) {
      require(false);
    }
  }

  private void readHeader() throws IOException {
    require(Arrays.equals(read(GZIP_MAGIC.length).array(), GZIP_MAGIC));
    // The flags are followed by a time and two bytes that describe the compressor.
    int flags = read(7).get();
    require((flags & ~(FLAG_TEXT | FLAG_EXTRA | FLAG_NAME | FLAG_COMMENT)) == 0);
    if ((flags & FLAG_EXTRA) != 0) {
      read(Short.toUnsignedInt(read(Short.BYTES).getShort()));
    }
    for (int strings = Integer.bitCount(flags & (FLAG_NAME | FLAG_COMMENT));
        strings > 0;
        strings--) {
      for (int length = 0; read(1).get() != 0; length++) {
        require(length < MAX_HEADER_STRING_BYTES);
      }
    }
  }

  private ByteBuffer read(int count) throws IOException {
    byte[] bytes = input.readNBytes(count);
    require(bytes.length == count);
    return ByteBuffer.wrap(bytes).order(ByteOrder.LITTLE_ENDIAN);
  }

  private static void require(boolean valid) throws InvalidBlobException {
    if (!valid) {
      throw new InvalidBlobException("its gzip stream is incomplete or corrupt");
    }
  }

  private static String format(byte[] digest) {
    return "sha256:" + HexFormat.of().formatHex(digest);
  }

  private static MessageDigest sha256() {
    try {
      return MessageDigest.getInstance("SHA-256");
    } catch (NoSuchAlgorithmException e) {
      throw new IllegalStateException(e);
    }
  }

  /** Counts and hashes all bytes that are read, and writes them to another stream. */
  private final class CopyingStream extends InputStream {
    private final InputStream source;
    private final OutputStream copy;

    CopyingStream(InputStream source, OutputStream copy) {
      this.source = source;
      this.copy = copy;
    }

    @Override
    public int read() throws IOException {
      byte[] one = new byte[1];
      return read(one, 0, 1) < 0 ? -1 : Byte.toUnsignedInt(one[0]);
    }

    @Override
    public int read(byte[] buffer, int offset, int length) throws IOException {
      int count = source.read(buffer, offset, length);
      if (count > 0) {
        storedBytes += count;
        if (storedBytes > LayerStoreView.MAX_LAYER_BYTES) {
          throw new InvalidBlobException(
              "it is larger than " + Quantities.bytes(LayerStoreView.MAX_LAYER_BYTES));
        }
        if (compressed) {
          storedDigest.update(buffer, offset, count);
        }
        copy.write(buffer, offset, count);
      }
      return count;
    }
  }
}
