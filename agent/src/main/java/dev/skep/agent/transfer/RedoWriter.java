package dev.skep.agent.transfer;

import static dev.skep.agent.transfer.ChangeHistory.BLOCK_BYTES;
import static dev.skep.agent.transfer.RedoRecord.MAX_PAYLOAD_BYTES;
import static dev.skep.agent.transfer.RedoRecord.OVERHEAD_BYTES;
import static java.nio.charset.StandardCharsets.UTF_8;

import dev.skep.api.wire.codec.ApiCodec;
import dev.skep.net.netlink.FileHandle;
import dev.skep.net.netlink.OpenFile;
import java.io.IOException;
import java.io.OutputStream;
import java.lang.foreign.MemorySegment;
import java.net.ProtocolException;
import java.nio.file.Path;
import java.util.BitSet;

/**
 * Writes the {@link RedoLog} of a round on the primary. It omits each file whose changes are
 * unknown or do not fit, and the pass then compares that file.
 */
final class RedoWriter implements AutoCloseable {
  /** Allows for holes and data that alternate every KiB, the smallest block of a file system. */
  private static final int MAX_BYTES_PER_BLOCK = BLOCK_BYTES + BLOCK_BYTES / 1024 * OVERHEAD_BYTES;

  private final FileTree files;
  private final ChangeHistory history;
  private final OutputStream output;
  private final FileCopier.Meter meter;
  private final RedoRecord record;
  private long remainingBytes;

  RedoWriter(Path capture, ChangeHistory history, OutputStream output, FileCopier.Meter meter) {
    this.files = new FileTree(capture);
    this.record = new RedoRecord();
    this.history = history;
    this.output = output;
    this.meter = meter;
  }

  /**
   * Returns the line with which the standby requests the changes of a file.
   *
   * @param verify whether the log must include the checksum of the whole file
   */
  static String request(PassPlan.Base base, boolean verify) {
    return verify + " " + base.version() + " " + base.original().path();
  }

  /** Writes the log for the lines of {@link #request}, which may be from a compromised node. */
  void write(NulLines requests, long maxBytes) throws IOException {
    remainingBytes = maxBytes;
    long index = 0;
    for (String line = requests.next(); line != null; line = requests.next(), index++) {
      String[] fields = line.split(" ", 3);
      if (fields.length < 3 || !ListedFile.isInsideVolume(fields[2])) {
        throw new ProtocolException("received an invalid request for changes");
      }
      try (FileHandle file = files.find(fields[2])) {
        if (file != null && file.status().isRegular()) {
          writeFile(index, file, fields[1], Boolean.parseBoolean(fields[0]));
        }
      }
    }
    record.write(output, RedoRecord.END, 0, 0);
  }

  private void writeFile(long index, FileHandle file, String base, boolean verify)
      throws IOException {
    FileHandle.Status status = file.status();
    BitSet blocks = history.between(base, ListedFile.versionOf(status));
    if (blocks == null) {
      return;
    }
    byte[] metadata = ApiCodec.encode(FileMetadata.of(file)).getBytes(UTF_8);
    long bytes = (blocks.cardinality() + 1L) * MAX_BYTES_PER_BLOCK + metadata.length;
    if (bytes > remainingBytes || metadata.length > MAX_PAYLOAD_BYTES) {
      return;
    }
    remainingBytes -= bytes;
    record.write(output, RedoRecord.FILE, index, status.size());
    try (OpenFile content = file.open(false)) {
      writeBlocks(content, blocks, status.size());
      if (verify) {
        record.write(
            output, RedoRecord.CHECKSUM, RedoRecord.checksumOf(content, status.size(), meter), 0);
      }
    }
    record.payload(metadata.length).copyFrom(MemorySegment.ofArray(metadata));
    record.write(output, RedoRecord.METADATA, 0, metadata.length);
  }

  private void writeBlocks(OpenFile file, BitSet blocks, long size) throws IOException {
    // These are the bounds of the current or next range of data.
    long data = 0;
    long hole = 0;
    for (int block = blocks.nextSetBit(0); block >= 0; block = blocks.nextSetBit(block)) {
      long offset = (long) block * BLOCK_BYTES;
      block = blocks.nextClearBit(block);
      long end = Math.min(size, (long) block * BLOCK_BYTES);
      while (offset < end) {
        if (offset >= hole) {
          data = Math.min(size, file.nextData(offset));
          hole = file.nextHole(data);
        }
        boolean isHole = offset < data;
        long limit = isHole ? data : Math.min(hole, offset + MAX_PAYLOAD_BYTES);
        long length = Math.min(end, limit) - offset;
        if (!isHole && file.read(record.payload(length), offset) != length) {
          throw new IOException("another process has shortened a file of the capture");
        }
        meter.add(length);
        record.write(output, isHole ? RedoRecord.HOLE : RedoRecord.DATA, offset, length);
        offset += length;
      }
    }
  }

  @Override
  public void close() {
    files.close();
    record.close();
  }
}
