package dev.skep.testbed.image;

import java.io.ByteArrayOutputStream;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;

/**
 * Writes a POSIX ustar archive in which every entry is owned by root and has the same timestamp.
 * This class is not thread-safe.
 */
final class Tar {
  private static final int BLOCK_SIZE = 512;
  private static final int NAME_LENGTH = 100;
  private static final int CHECKSUM_OFFSET = 148;

  /** The modification time of all entries, 2026-01-01T00:00:00Z. */
  private static final long MODIFICATION_TIME = 1_767_225_600L;

  private final ByteArrayOutputStream out = new ByteArrayOutputStream();

  /** Adds a directory. Its parent directories must already have been added. */
  Tar directory(String name, int mode) {
    return entry(name + "/", mode, '5', "", new byte[0]);
  }

  Tar file(String name, int mode, byte[] content) {
    return entry(name, mode, '0', "", content);
  }

  Tar symbolicLink(String name, String target) {
    return entry(name, 0777, '2', target, new byte[0]);
  }

  /** Returns a complete archive of the entries added so far. */
  byte[] toBytes() {
    ByteArrayOutputStream archive = new ByteArrayOutputStream(out.size() + 2 * BLOCK_SIZE);
    archive.writeBytes(out.toByteArray());
    archive.writeBytes(new byte[2 * BLOCK_SIZE]);
    return archive.toByteArray();
  }

  private Tar entry(String name, int mode, char type, String target, byte[] content) {
    byte[] header = new byte[BLOCK_SIZE];
    writeString(header, 0, NAME_LENGTH, name);
    writeOctal(header, 100, 8, mode);
    writeOctal(header, 108, 8, 0); // uid
    writeOctal(header, 116, 8, 0); // gid
    writeOctal(header, 124, 12, content.length);
    writeOctal(header, 136, 12, MODIFICATION_TIME);
    header[156] = (byte) type;
    writeString(header, 157, NAME_LENGTH, target);
    writeString(header, 257, 8, "ustar\00000");
    Arrays.fill(header, CHECKSUM_OFFSET, CHECKSUM_OFFSET + 8, (byte) ' ');
    int sum = 0;
    for (byte value : header) {
      sum += value & 0xff;
    }
    writeOctal(header, CHECKSUM_OFFSET, 7, sum);
    out.writeBytes(header);
    out.writeBytes(content);
    out.writeBytes(new byte[(BLOCK_SIZE - content.length % BLOCK_SIZE) % BLOCK_SIZE]);
    return this;
  }

  private static void writeString(byte[] header, int offset, int length, String value) {
    byte[] bytes = value.getBytes(StandardCharsets.UTF_8);
    if (bytes.length > length) {
      throw new IllegalArgumentException("\"%s\" is longer than %d bytes".formatted(value, length));
    }
    System.arraycopy(bytes, 0, header, offset, bytes.length);
  }

  /** Writes a number as zero-padded octal digits followed by a NUL byte. */
  private static void writeOctal(byte[] header, int offset, int length, long value) {
    String digits = Long.toOctalString(value);
    writeString(header, offset, length - 1, "0".repeat(length - 1 - digits.length()) + digits);
  }
}
