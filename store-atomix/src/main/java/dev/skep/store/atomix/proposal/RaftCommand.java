package dev.skep.store.atomix.proposal;

import dev.skep.store.atomix.log.RaftSettings;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;

/** The payload of a Raft log entry. Its encoding is part of the on-disk log format. */
public sealed interface RaftCommand {
  /** Maximum size of an encoded entry. See {@link RaftSettings#MAX_ENTRY_BYTES}. */
  int MAX_BYTES = RaftSettings.MAX_ENTRY_BYTES - 1024;

  /** Encoding overhead in bytes for each command in a batch. */
  int COMMAND_OVERHEAD = Integer.BYTES;

  /** Encoding overhead in bytes for each entry. */
  int OVERHEAD = 1 + 2 * Integer.BYTES;

  /**
   * Commands to apply in order. An empty batch acts as a barrier.
   *
   * @param interleaved whether this batch is interleaved with the fragments of a large command; if
   *     false, any fragments received so far belong to an abandoned command
   */
  record Batch(List<byte[]> commands, boolean interleaved) implements RaftCommand {}

  /**
   * A fragment of a command that is too large for one entry. The command is applied with its last
   * fragment.
   *
   * @param compressed whether the reassembled command is compressed by {@link Compression}
   */
  record Fragment(int part, int parts, byte[] bytes, boolean compressed) implements RaftCommand {}

  /**
   * Sets the desired members of the cluster.
   *
   * @param onlyIfUnset whether to ignore this command if the members have already been set
   */
  record Members(Set<String> ids, boolean onlyIfUnset) implements RaftCommand {}

  /** Adds or removes a member. */
  record MemberChange(String id, boolean add) implements RaftCommand {}

  byte BATCH = 1;
  byte FRAGMENT = 2;
  byte MEMBERS = 3;
  byte MEMBER_CHANGE = 4;
  byte INTERLEAVED_BATCH = 5;
  byte COMPRESSED_FRAGMENT = 6;

  static byte[] encode(RaftCommand entry) {
    return switch (entry) {
      case Batch batch -> {
        int size = OVERHEAD;
        for (byte[] command : batch.commands) {
          size += COMMAND_OVERHEAD + command.length;
        }
        ByteBuffer out = ByteBuffer.allocate(size);
        out.put(batch.interleaved ? INTERLEAVED_BATCH : BATCH).putInt(batch.commands.size());
        batch.commands.forEach(command -> out.putInt(command.length).put(command));
        yield toByteArray(out);
      }
      case Fragment fragment ->
          toByteArray(
              ByteBuffer.allocate(OVERHEAD + fragment.bytes.length)
                  .put(fragment.compressed ? COMPRESSED_FRAGMENT : FRAGMENT)
                  .putInt(fragment.part)
                  .putInt(fragment.parts)
                  .put(fragment.bytes));
      case Members members -> {
        byte[] ids = String.join("\n", new TreeSet<>(members.ids)).getBytes(StandardCharsets.UTF_8);
        yield toByteArray(
            ByteBuffer.allocate(2 + ids.length)
                .put(MEMBERS)
                .put((byte) (members.onlyIfUnset ? 1 : 0))
                .put(ids));
      }
      case MemberChange change -> {
        byte[] id = change.id.getBytes(StandardCharsets.UTF_8);
        yield toByteArray(
            ByteBuffer.allocate(2 + id.length)
                .put(MEMBER_CHANGE)
                .put((byte) (change.add ? 1 : 0))
                .put(id));
      }
    };
  }

  private static byte[] toByteArray(ByteBuffer out) {
    byte[] bytes = new byte[out.flip().remaining()];
    out.get(bytes);
    return bytes;
  }

  /**
   * Decodes an entry.
   *
   * @throws IllegalArgumentException if the entry has a type that this version does not support
   */
  static RaftCommand decode(byte[] bytes) {
    ByteBuffer in = ByteBuffer.wrap(bytes);
    byte kind = in.get();
    return switch (kind) {
      case BATCH, INTERLEAVED_BATCH -> {
        int count = in.getInt();
        List<byte[]> commands = new ArrayList<>(count);
        for (int i = 0; i < count; i++) {
          byte[] command = new byte[in.getInt()];
          in.get(command);
          commands.add(command);
        }
        yield new Batch(commands, kind == INTERLEAVED_BATCH);
      }
      case FRAGMENT, COMPRESSED_FRAGMENT ->
          new Fragment(in.getInt(), in.getInt(), readRemaining(in), kind == COMPRESSED_FRAGMENT);
      case MEMBERS -> {
        boolean onlyIfUnset = in.get() == 1;
        String ids = new String(readRemaining(in), StandardCharsets.UTF_8);
        yield new Members(Set.of(ids.split("\n")), onlyIfUnset);
      }
      case MEMBER_CHANGE -> {
        boolean add = in.get() == 1;
        yield new MemberChange(new String(readRemaining(in), StandardCharsets.UTF_8), add);
      }
      default ->
          throw new IllegalArgumentException(
              "this version of skep does not support Raft log entry type " + kind);
    };
  }

  private static byte[] readRemaining(ByteBuffer in) {
    byte[] bytes = new byte[in.remaining()];
    in.get(bytes);
    return bytes;
  }
}
