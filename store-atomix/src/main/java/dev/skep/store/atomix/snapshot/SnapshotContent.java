package dev.skep.store.atomix.snapshot;

import dev.skep.store.atomix.snapshot.files.SnapshotChain;
import dev.skep.store.atomix.snapshot.files.StateFile;
import io.atomix.primitive.service.BackupInput;
import io.atomix.primitive.service.BackupOutput;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.util.ArrayList;
import java.util.List;
import java.util.zip.CRC32C;
import java.util.zip.CheckedInputStream;
import java.util.zip.CheckedOutputStream;

/**
 * The state machine's part of a Raft snapshot: references to the state files, and the log entries
 * applied after them. Atomix snapshots have no checksum, so one is appended to this content.
 *
 * @param index the index of the last included entry
 * @param chain the state files
 * @param tail the entries that follow the state files
 */
record SnapshotContent(long index, SnapshotChain chain, List<Entry> tail) {
  /** Size of the trailer, which holds the length, the checksum and the magic number. */
  static final int TRAILER_BYTES = 3 * Integer.BYTES;

  static final int MAGIC = 0x534b4349;
  private static final int FORMAT = 2;

  /** A Raft log entry. */
  record Entry(long index, byte[] payload) {}

  void writeTo(BackupOutput backup) throws IOException {
    CheckedOutputStream checked = new CheckedOutputStream(stream(backup), new CRC32C());
    DataOutputStream out = new DataOutputStream(checked);
    out.writeInt(FORMAT);
    out.writeLong(index);
    out.writeInt(chain.files().size());
    for (StateFile file : chain.files()) {
      out.writeLong(file.previousIndex());
      out.writeLong(file.index());
      out.writeLong(file.bytes());
    }
    out.writeInt(tail.size());
    for (Entry entry : tail) {
      out.writeLong(entry.index);
      out.writeInt(entry.payload.length);
      out.write(entry.payload);
    }
    backup.writeInt(out.size());
    backup.writeInt((int) checked.getChecksum().getValue());
    backup.writeInt(MAGIC);
  }

  /**
   * Reads and verifies the content.
   *
   * @throws IOException if the content is corrupt or has an unsupported format
   */
  static SnapshotContent read(BackupInput backup) throws IOException {
    CheckedInputStream checked = new CheckedInputStream(stream(backup), new CRC32C());
    DataInputStream in = new DataInputStream(checked);
    long index = readIndex(in);
    SnapshotChain chain = readChain(in);
    List<Entry> tail = new ArrayList<>();
    for (int remaining = in.readInt(); remaining > 0; remaining--) {
      long entry = in.readLong();
      tail.add(new Entry(entry, in.readNBytes(in.readInt())));
    }
    backup.readInt();
    if (backup.readInt() != (int) checked.getChecksum().getValue()) {
      throw new IOException("the snapshot at index " + index + " is corrupt");
    }
    return new SnapshotContent(index, chain, tail);
  }

  private static long readIndex(DataInputStream in) throws IOException {
    int format = in.readInt();
    if (format != FORMAT) {
      throw new IOException("this version of skep does not support snapshot format " + format);
    }
    return in.readLong();
  }

  private static SnapshotChain readChain(DataInputStream in) throws IOException {
    List<StateFile> files = new ArrayList<>();
    for (int remaining = in.readInt(); remaining > 0; remaining--) {
      files.add(new StateFile(in.readLong(), in.readLong(), in.readLong()));
    }
    return new SnapshotChain(files);
  }

  /** Reads only the snapshot chain from content whose checksum has already been verified. */
  static SnapshotChain chainOf(InputStream content) throws IOException {
    DataInputStream in = new DataInputStream(content);
    readIndex(in);
    return readChain(in);
  }

  private static OutputStream stream(BackupOutput backup) {
    return new OutputStream() {
      @Override
      public void write(int value) {
        backup.writeByte(value);
      }

      @Override
      public void write(byte[] bytes, int offset, int length) {
        if (length == bytes.length) {
          backup.writeBytes(bytes);
        } else {
          for (int i = offset; i < offset + length; i++) {
            backup.writeByte(bytes[i]);
          }
        }
      }
    };
  }

  private static InputStream stream(BackupInput backup) {
    return new InputStream() {
      @Override
      public int read() {
        return backup.readByte() & 0xff;
      }

      @Override
      public int read(byte[] bytes, int offset, int length) {
        System.arraycopy(backup.readBytes(length), 0, bytes, offset, length);
        return length;
      }
    };
  }
}
