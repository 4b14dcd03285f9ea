package dev.skep.api.wire.codec;

import dev.skep.api.state.Backup;
import dev.skep.api.state.UnknownFeatureException;
import java.io.ByteArrayInputStream;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.time.Instant;
import java.util.zip.GZIPInputStream;
import java.util.zip.GZIPOutputStream;

/**
 * Encodes the content of a backup file. The result contains the cluster key, so it must be
 * encrypted before it is stored.
 *
 * <p>The content is compressed with gzip. It consists of the format name, the skep version, the
 * creation time and the cluster key, followed by a {@linkplain StoreCodec#writeSnapshot snapshot}.
 * The format name and the skep version stay first in all future formats.
 */
public final class BackupCodec {
  private static final String FORMAT_PREFIX = "skep-backup/";
  private static final String FORMAT = FORMAT_PREFIX + 1;
  private static final int BUFFER_BYTES = 64 * 1024;
  private static final String DAMAGED = "its content is incomplete or is not a skep backup";

  private BackupCodec() {}

  /** Writes a backup. This method does not close the stream. */
  public static void write(Backup backup, OutputStream out) throws IOException {
    GZIPOutputStream compressed = new GZIPOutputStream(out, BUFFER_BYTES);
    DataOutputStream data = new DataOutputStream(compressed);
    data.writeUTF(FORMAT);
    data.writeUTF(backup.skepVersion());
    data.writeLong(backup.createdAt().toEpochMilli());
    data.writeUTF(backup.clusterKey());
    StoreCodec.writeSnapshot(backup.state(), data);
    compressed.finish();
  }

  /**
   * Reads a backup and verifies its checksum.
   *
   * @throws IllegalArgumentException if the content is damaged or requires a newer version; the
   *     message is a clause for users that contains no key
   */
  public static Backup read(byte[] content) {
    try {
      // Verify the checksum first, so that damage is not reported as an unknown feature.
      try (InputStream in = decompress(content)) {
        in.transferTo(OutputStream.nullOutputStream());
      }
      try (DataInputStream in = new DataInputStream(decompress(content))) {
        return read(in);
      }
    } catch (IOException e) {
      throw new IllegalArgumentException(DAMAGED, e);
    }
  }

  private static InputStream decompress(byte[] content) throws IOException {
    return new GZIPInputStream(new ByteArrayInputStream(content), BUFFER_BYTES);
  }

  private static Backup read(DataInputStream in) throws IOException {
    String format = in.readUTF();
    if (!format.startsWith(FORMAT_PREFIX)) {
      throw new IOException("unknown format");
    }
    String version = in.readUTF().replaceAll("\\p{Cc}", " ");
    String unsupported =
        "it has a format that this version of skep cannot read; use skep " + version;
    if (!format.equals(FORMAT)) {
      throw new IllegalArgumentException(unsupported);
    }
    Instant createdAt = Instant.ofEpochMilli(in.readLong());
    String clusterKey = in.readUTF();
    try {
      return new Backup(createdAt, version, clusterKey, StoreCodec.readSnapshot(in));
    } catch (UnknownFeatureException e) {
      throw new IllegalArgumentException(unsupported, e);
    }
  }
}
