package dev.skep.agent.transfer;

import static dev.skep.agent.transfer.DataPages.PAGE_BYTES;
import static dev.skep.agent.transfer.SparseSender.END;

import dev.skep.net.netlink.FileHandle;
import dev.skep.net.netlink.OpenFile;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.lang.foreign.Arena;
import java.lang.foreign.MemorySegment;
import java.net.ProtocolException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * Gives the copies of a batch the size, content, and hard links that a {@link SparseSender}
 * describes. The sender may be compromised, and can change only the files of the batch. Only the
 * thread that created a receiver may use it.
 */
final class SparseReceiver implements AutoCloseable {
  private final TransferLink link;
  private final Path directory;
  private final FileTree files;
  private final DiskBudget disk;
  private final LocalMirror.Cancellation cancellation;
  private final FileCopier.Meter meter;
  private final Arena arena = Arena.ofConfined();
  private final MemorySegment page = arena.allocate(PAGE_BYTES);
  private final byte[] bytes = new byte[PAGE_BYTES];
  private volatile @Nullable Exception digestFailure;
  private volatile boolean closed;

  /** A file, with all of its paths. */
  private record Copy(List<String> paths, long size) {}

  SparseReceiver(
      TransferLink link, Path directory, DiskBudget disk, LocalMirror.Cancellation cancellation) {
    this.link = link;
    this.directory = directory;
    this.files = new FileTree(directory);
    this.disk = disk;
    this.cancellation = cancellation;
    this.meter = disk.meter(cancellation);
  }

  /** Receives the files with the given paths. It skips those whose directory does not exist. */
  void receive(List<String> paths) throws IOException, InterruptedException {
    List<Copy> copies = readDescriptions(paths);
    disk.require(0);
    for (Copy copy : copies) {
      cancellation.check();
      prepare(copy);
    }
    Thread digests =
        Thread.ofPlatform().daemon().name("skep-transfer-output").start(() -> sendDigests(copies));
    try {
      DataInputStream changes = new DataInputStream(link.readStream());
      for (Copy copy : copies) {
        try (OpenFile content = open(files, copy, true)) {
          applyChanges(changes, content, copy.size());
        }
      }
      SparseSender.requireEnd(changes);
    } catch (IOException e) {
      @Nullable Exception cause = digestFailure;
      if (cause instanceof RuntimeException failure) {
        throw failure;
      }
      throw cause instanceof IOException failure ? failure : e;
    }
    digests.join();
  }

  private List<Copy> readDescriptions(List<String> paths) throws IOException {
    Map<Integer, Copy> copies = new LinkedHashMap<>();
    DataInputStream input = new DataInputStream(link.readStream());
    for (int index = 0; index < paths.size(); index++) {
      long size = input.readLong();
      int first = input.readInt();
      if (size == END) {
        continue;
      } else if (first == index) {
        copies.put(index, new Copy(new ArrayList<>(), size));
      }
      @Nullable Copy copy = copies.get(first);
      if (copy == null || size < 0 || paths.get(index).equals(ListedFile.ROOT)) {
        throw new ProtocolException("received an invalid description of a file");
      }
      copy.paths().add(paths.get(index));
    }
    SparseSender.requireEnd(input);
    return List.copyOf(copies.values());
  }

  /** Keeps the present inode unless a write to it would also change a file outside the copy. */
  private void prepare(Copy copy) {
    String first = copy.paths().getFirst();
    FileHandle.@Nullable Status present = statusOf(first);
    if (present != null && !present.isRegular()) {
      return;
    }
    try (FileHandle parent = files.find(FileTree.parentOf(first))) {
      if (parent == null || !parent.status().isDirectory()) {
        return;
      }
      String name = FileTree.nameOf(first);
      if (present == null) {
        parent.createFile(name);
      } else if (present.links() > copy.paths().stream().filter(it -> isAt(it, present)).count()) {
        parent.unlink(name);
        parent.createFile(name);
      }
      copy.paths().stream().skip(1).forEach(path -> link(path, parent, first));
    }
    try (OpenFile content = open(files, copy, true)) {
      if (content != null) {
        // This always changes the ctime, so the checkpoint no longer matches a copy that differs.
        content.setSize(copy.size());
      }
    }
  }

  private void link(String path, FileHandle origin, String first) {
    FileHandle.@Nullable Status present = statusOf(path);
    if (present != null && (!present.isRegular() || isAt(first, present))) {
      return;
    }
    @Nullable FileHandle parent = files.parent(path);
    if (parent != null && parent.status().isDirectory()) {
      if (present != null) {
        parent.unlink(FileTree.nameOf(path));
      }
      parent.link(FileTree.nameOf(path), origin, FileTree.nameOf(first));
    }
  }

  private boolean isAt(String path, FileHandle.Status file) {
    FileHandle.@Nullable Status found = statusOf(path);
    return found != null && found.inode() == file.inode();
  }

  private FileHandle.@Nullable Status statusOf(String path) {
    try (FileHandle file = files.find(path)) {
      return file == null ? null : file.status();
    }
  }

  private static @Nullable OpenFile open(FileTree tree, Copy copy, boolean writable) {
    try (FileHandle file = tree.find(copy.paths().getFirst())) {
      return file == null || !file.status().isRegular() ? null : file.open(writable);
    }
  }

  /** Has its own thread, so that a batch needs neither round trips nor memory for each page. */
  private void sendDigests(List<Copy> copies) {
    FileCopier.Meter progress =
        _ -> {
          if (closed) {
            throw new IOException("the batch has failed");
          }
          cancellation.check();
        };
    try (FileTree tree = new FileTree(directory);
        DataPages pages = new DataPages(progress)) {
      link.writeStream(stream -> {
        DataOutputStream output = new DataOutputStream(stream);
        for (Copy copy : copies) {
          try (OpenFile content = open(tree, copy, false)) {
            if (content != null) {
              writeDigests(pages.of(content, 0, copy.size()), output);
            }
          }
          output.writeLong(END);
        }
      });
    } catch (IOException | RuntimeException e) {
      if (!closed) {
        // The receiving thread then fails too, and reports this cause.
        digestFailure = e;
        link.close();
      }
    }
  }

  private static void writeDigests(DataPages.Cursor cursor, DataOutputStream output)
      throws IOException {
    while (cursor.advance()) {
      output.writeLong(cursor.offset());
      output.writeLong(cursor.digest());
    }
  }

  private void applyChanges(DataInputStream changes, @Nullable OpenFile content, long size)
      throws IOException {
    long end = 0;
    for (long offset = changes.readLong(); offset != END; offset = changes.readLong()) {
      long value = changes.readLong();
      long length = Math.abs(value);
      if (offset < end
          || offset % PAGE_BYTES != 0
          || value > PAGE_BYTES
          || length <= 0
          || length > size - offset) {
        throw new ProtocolException("received a page that is out of order or outside its file");
      }
      end = offset + length;
      meter.add(0);
      if (value > 0) {
        changes.readFully(bytes, 0, (int) length);
        if (content != null) {
          content.write(page.copyFrom(MemorySegment.ofArray(bytes)).asSlice(0, length), offset);
        }
      } else if (content != null && !content.punchHole(offset, length)) {
        writeZeros(content, offset, end);
      }
    }
  }

  private void writeZeros(OpenFile content, long start, long end) throws IOException {
    page.fill((byte) 0);
    try (DataPages pages = new DataPages(meter)) {
      DataPages.Cursor cursor = pages.of(content, start, end);
      while (cursor.advance()) {
        content.write(page.asSlice(0, cursor.length()), cursor.offset());
      }
    }
  }

  @Override
  public void close() {
    closed = true;
    files.close();
    arena.close();
  }
}
