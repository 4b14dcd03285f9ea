package dev.skep.agent.transfer;

import static dev.skep.agent.transfer.DataPages.PAGE_BYTES;

import dev.skep.net.netlink.FileHandle;
import dev.skep.net.netlink.OpenFile;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.net.ProtocolException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import org.jspecify.annotations.Nullable;

/**
 * Sends the content of a batch of sparse files to a {@link SparseReceiver}. rsync cannot do that
 * without reading the holes. The exchange has three streams, and the last two run concurrently:
 *
 * <ol>
 *   <li>For each name, the source sends the file's size and the index of its first name. The size
 *       is {@link #END} unless the name refers to a regular file.
 *   <li>For each first name, the target sends the offset and digest of its {@link DataPages}.
 *   <li>For each first name, the source sends the offset and length of each range that differs. The
 *       page follows a positive length, and a negative length denotes a hole.
 * </ol>
 */
final class SparseSender implements AutoCloseable {
  /** The offset that ends the entries of a file. */
  static final long END = Long.MAX_VALUE;

  private final TransferLink link;
  private final FileTree files;
  private final DataPages pages;
  private final long bytesPerSecond;
  private final byte[] page = new byte[PAGE_BYTES];

  /** The {@link System#nanoTime} before which the bandwidth limit allows no further page. */
  private long nextPageAt = System.nanoTime();

  private record Inode(long fileSystem, long number) {}

  private record Original(String path, long size) {}

  /**
   * Creates a sender.
   *
   * @param bytesPerSecond the bandwidth limit, or 0 for none
   * @param meter receives the length of each read
   */
  SparseSender(TransferLink link, Path directory, long bytesPerSecond, FileCopier.Meter meter) {
    this.link = link;
    this.files = new FileTree(directory);
    this.pages = new DataPages(meter);
    this.bytesPerSecond = bytesPerSecond;
  }

  /** Sends the files with the given paths, which may be from a compromised node. */
  void send(List<String> paths) throws IOException {
    if (!paths.stream().allMatch(ListedFile::isInsideVolume)) {
      throw new ProtocolException("received a request for a file outside the volume");
    }
    List<Original> originals = new ArrayList<>();
    link.writeStream(output -> originals.addAll(describe(paths, new DataOutputStream(output))));
    DataInputStream digests = new DataInputStream(link.readStream());
    link.writeStream(output -> {
      for (Original original : originals) {
        sendChanges(original, digests, new DataOutputStream(output));
      }
    });
    requireEnd(digests);
  }

  /** Consumes the end of a stream. */
  static void requireEnd(DataInputStream stream) throws IOException {
    if (stream.read() >= 0) {
      throw new ProtocolException("received pages of more files than the batch has");
    }
  }

  private List<Original> describe(List<String> paths, DataOutputStream output) throws IOException {
    List<Original> originals = new ArrayList<>();
    Map<Inode, Integer> firstNames = new HashMap<>();
    for (int index = 0; index < paths.size(); index++) {
      long size = END;
      @Nullable Integer first = null;
      try (FileHandle file = files.find(paths.get(index))) {
        FileHandle.@Nullable Status status = file == null ? null : file.status();
        if (status != null && status.isRegular()) {
          size = status.size();
          first = firstNames.putIfAbsent(new Inode(status.fileSystem(), status.inode()), index);
        }
      }
      output.writeLong(size);
      output.writeInt(first == null ? index : first);
      if (size != END && first == null) {
        originals.add(new Original(paths.get(index), size));
      }
    }
    return originals;
  }

  private void sendChanges(Original original, DataInputStream digests, DataOutputStream output)
      throws IOException {
    long held = digests.readLong();
    try (FileHandle file = files.find(original.path())) {
      // If a task has removed the file, the verification rejects the copy.
      if (file != null && file.status().isRegular()) {
        try (OpenFile content = file.open(false)) {
          DataPages.Cursor cursor = pages.of(content, 0, original.size());
          while (cursor.advance()) {
            held = clearBefore(cursor.offset(), held, digests, output);
            boolean equal = false;
            if (held == cursor.offset()) {
              equal = digests.readLong() == cursor.digest();
              held = digests.readLong();
            }
            if (!equal) {
              sendPage(cursor, output);
            }
          }
        }
      }
    }
    if (clearBefore(original.size(), held, digests, output) != END) {
      throw new ProtocolException("received a page outside its file");
    }
    output.writeLong(END);
  }

  /**
   * Sends one hole for the target's pages before an offset.
   *
   * @param held the offset of the target's next page, whose digest has not been read
   * @return the offset of the target's first remaining page
   */
  private static long clearBefore(
      long offset, long held, DataInputStream digests, DataOutputStream output) throws IOException {
    long next = held;
    while (next < offset) {
      digests.readLong();
      next = digests.readLong();
    }
    if (held < offset) {
      output.writeLong(held);
      output.writeLong(held - offset);
    }
    return next;
  }

  private void sendPage(DataPages.Cursor cursor, DataOutputStream output) throws IOException {
    if (bytesPerSecond > 0) {
      long now = System.nanoTime();
      LockSupport.parkNanos(nextPageAt - now);
      // A short backlog is kept, because a thread cannot sleep for the time of a single page.
      nextPageAt =
          Math.max(nextPageAt, now - TimeUnit.MILLISECONDS.toNanos(100))
              + TimeUnit.SECONDS.toNanos(cursor.length()) / bytesPerSecond;
    }
    cursor.content().get(page, 0, cursor.length());
    output.writeLong(cursor.offset());
    output.writeLong(cursor.length());
    output.write(page, 0, cursor.length());
  }

  @Override
  public void close() {
    files.close();
    pages.close();
  }
}
