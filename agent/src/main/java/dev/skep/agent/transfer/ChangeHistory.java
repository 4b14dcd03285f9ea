package dev.skep.agent.transfer;

import dev.skep.api.util.AtomicFile;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.BitSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import java.util.zip.CRC32;
import org.jspecify.annotations.Nullable;

/**
 * The blocks that the latest captures have changed in each file. An entry leads from one {@link
 * ListedFile#version} to the next, so a change that was not recorded breaks the chain.
 */
final class ChangeHistory {
  /** The unit of a change. It is the page size of common databases. */
  static final int BLOCK_BYTES = 8 * 1024;

  /**
   * Limits the memory for the bitmaps of a capture. It is enough for changed files of 512 GiB in
   * total.
   */
  static final int MAX_BYTES = 8 << 20;

  /** The number of captures by which a standby can be behind. */
  private static final int MAX_CAPTURES = 8;

  /** The entries by their later version, newest first. */
  private final Map<String, Entry> entries = new LinkedHashMap<>();

  /**
   * The change of one file in one capture.
   *
   * @param age the number of later captures
   */
  record Entry(String from, String to, BitSet blocks, int age) {}

  /** Returns the history in a file, or null if it is missing or damaged. */
  static @Nullable ChangeHistory read(Path file) throws IOException {
    byte[] content = Files.exists(file) ? Files.readAllBytes(file) : new byte[0];
    int length = content.length - Integer.BYTES;
    if (length < 0 || ByteBuffer.wrap(content).getInt(length) != checksum(content, length)) {
      return null;
    }
    ChangeHistory history = new ChangeHistory();
    DataInputStream input = new DataInputStream(new ByteArrayInputStream(content, 0, length));
    while (input.available() > 0) {
      String from = input.readUTF();
      String to = input.readUTF();
      BitSet blocks = BitSet.valueOf(input.readNBytes(input.readInt()));
      history.entries.putIfAbsent(to, new Entry(from, to, blocks, input.readInt()));
    }
    return history;
  }

  /** Writes the entries of a new capture, followed by the earlier ones that fit the limits. */
  void write(Path file, List<Entry> latest, int maxBytes) throws IOException {
    ByteArrayOutputStream content = new ByteArrayOutputStream();
    DataOutputStream output = new DataOutputStream(content);
    Stream<Entry> earlier =
        entries.values().stream().map(it -> new Entry(it.from, it.to, it.blocks, it.age + 1));
    for (Entry entry : Stream.concat(latest.stream(), earlier).toList()) {
      byte[] blocks = entry.blocks.toByteArray();
      if (entry.age < MAX_CAPTURES && content.size() + blocks.length <= maxBytes) {
        output.writeUTF(entry.from);
        output.writeUTF(entry.to);
        output.writeInt(blocks.length);
        output.write(blocks);
        output.writeInt(entry.age);
      }
    }
    output.writeInt(checksum(content.toByteArray(), content.size()));
    AtomicFile.writeWithoutSync(file, content.toByteArray());
  }

  /** Returns the blocks that can differ between two versions of a file, or null if unknown. */
  @Nullable BitSet between(String from, String to) {
    BitSet blocks = new BitSet();
    String version = to;
    for (int step = 0; !version.equals(from); step++) {
      Entry entry = entries.get(version);
      if (entry == null || step == MAX_CAPTURES) {
        return null;
      }
      blocks.or(entry.blocks);
      version = entry.from;
    }
    return blocks;
  }

  private static int checksum(byte[] content, int length) {
    CRC32 crc = new CRC32();
    crc.update(content, 0, length);
    return (int) crc.getValue();
  }
}
