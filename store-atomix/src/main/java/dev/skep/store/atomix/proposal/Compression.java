package dev.skep.store.atomix.proposal;

import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.zip.Deflater;
import java.util.zip.DeflaterOutputStream;
import java.util.zip.InflaterInputStream;

/**
 * Compresses large commands in the zlib format (RFC 1950). A stack with thousands of services is
 * highly repetitive, so compression reduces the data that each member must write to about one
 * tenth.
 */
public final class Compression {

  private Compression() {}

  /**
   * Creates the proposal for a command, compressing the command if that makes it smaller. Takes
   * about 10 ms per MiB.
   */
  static Proposal.Command toProposal(byte[] command) {
    byte[] compressed = compress(command);
    return compressed.length < command.length
        ? new Proposal.Command(compressed, true)
        : new Proposal.Command(command);
  }

  private static byte[] compress(byte[] command) {
    ByteArrayOutputStream compressed = new ByteArrayOutputStream(command.length / 4);
    Deflater deflater = new Deflater(Deflater.BEST_SPEED);
    try (DeflaterOutputStream out = new DeflaterOutputStream(compressed, deflater)) {
      out.write(command);
    } catch (IOException e) {
      throw new UncheckedIOException("failed to compress a command", e);
    } finally {
      deflater.end();
    }
    return compressed.toByteArray();
  }

  /** Decompresses a command. */
  public static byte[] decompress(byte[] compressed) {
    try (InflaterInputStream in = new InflaterInputStream(new ByteArrayInputStream(compressed))) {
      return in.readAllBytes();
    } catch (IOException e) {
      throw new IllegalArgumentException("compressed command is corrupt", e);
    }
  }
}
