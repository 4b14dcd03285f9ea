package dev.skep.agent.transfer;

import dev.skep.agent.transfer.TransferMessage.ComparePages;
import dev.skep.net.netlink.FileHandle;
import dev.skep.net.netlink.OpenFile;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.lang.foreign.Arena;
import java.lang.foreign.MemorySegment;
import java.net.ProtocolException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.function.LongConsumer;
import java.util.zip.CRC32C;

/**
 * Copies the changed pages of a large file before rsync reads it. A database changes its pages in
 * place, but rsync searches each changed range for moved data byte by byte, which takes ten times
 * as much CPU time.
 *
 * <p>This is only an optimization. rsync then copies whatever a colliding checksum has hidden, and
 * the result is verified as usual. Only the thread that created a patcher may use it.
 */
final class PagePatcher implements AutoCloseable {
  /** A smaller file is not worth a round trip. */
  static final long MIN_FILE_BYTES = 1 << 20;

  private static final int PAGE_BYTES = 4096;

  /** The number of pages in one request, which limits the memory. */
  private static final int MAX_PAGES = 512;

  private final TransferLink link;
  private final FileTree files;
  private final LongConsumer onProgress;
  private final Arena arena = Arena.ofConfined();
  private final MemorySegment content = arena.allocate((long) MAX_PAGES * PAGE_BYTES);
  private final ByteBuffer sums = ByteBuffer.allocate(MAX_PAGES * Integer.BYTES);

  /** The pages that differ, each after its index in the request. */
  private final ByteBuffer changes = ByteBuffer.allocate(MAX_PAGES * (Integer.BYTES + PAGE_BYTES));

  private final CRC32C crc = new CRC32C();
  private long comparedBytes;

  /**
   * Creates either side.
   *
   * @param onProgress receives the number of bytes that have been compared
   */
  PagePatcher(TransferLink link, Path directory, LongConsumer onProgress) {
    this.link = link;
    this.files = new FileTree(directory);
    this.onProgress = onProgress;
  }

  /**
   * Updates a copy in place, if it exists. It must have no other names.
   *
   * @param size the size of the original in bytes
   */
  void update(String path, long size, DiskBudget disk) throws IOException {
    try (FileHandle handle = files.find(path)) {
      if (handle == null || !handle.status().isRegular()) {
        return;
      }
      try (OpenFile copy = handle.open(true)) {
        for (long offset = 0; size - offset >= PAGE_BYTES; offset += content.byteSize()) {
          disk.require(0);
          update(
              copy,
              new ComparePages(
                  path, offset, (int) Math.min(MAX_PAGES, (size - offset) / PAGE_BYTES)));
        }
      }
    }
  }

  private void update(OpenFile copy, ComparePages request) throws IOException {
    link.send(request);
    sums.clear();
    for (int page = 0, pages = read(copy, request); page < pages; page++) {
      sums.putInt(sum(page));
    }
    send(sums);
    receive(changes);
    while (changes.remaining() >= Integer.BYTES + PAGE_BYTES) {
      int page = changes.getInt();
      if (page < 0 || page >= request.pages()) {
        throw new ProtocolException("received a page that was not requested");
      }
      page(page).asByteBuffer().put(changes.array(), changes.position(), PAGE_BYTES);
      changes.position(changes.position() + PAGE_BYTES);
      copy.write(page(page), request.offset() + (long) page * PAGE_BYTES);
    }
  }

  /** Sends the pages of an original whose checksums differ from those of the copy. */
  void answer(ComparePages request) throws IOException {
    if (request.offset() < 0
        || request.pages() < 0
        || request.pages() > MAX_PAGES
        || !request.path().chars().allMatch(character -> character > 0 && character <= 0xff)
        || !ListedFile.isInsideVolume(request.path())) {
      throw new ProtocolException("received an invalid request for pages");
    }
    int pages = 0;
    try (FileHandle handle = files.find(request.path())) {
      if (handle != null && handle.status().isRegular()) {
        try (OpenFile original = handle.open(false)) {
          pages = read(original, request);
        }
      }
    }
    receive(sums);
    changes.clear();
    for (int page = 0; page < pages; page++) {
      if (sums.remaining() < Integer.BYTES || sums.getInt() != sum(page)) {
        changes.putInt(page).put(page(page).asByteBuffer());
      }
    }
    send(changes);
  }

  /** Reads the requested pages, and returns how many of them the file has completely. */
  private int read(OpenFile file, ComparePages request) {
    long length = (long) request.pages() * PAGE_BYTES;
    comparedBytes += length;
    onProgress.accept(comparedBytes);
    return (int) (file.read(content.asSlice(0, length), request.offset()) / PAGE_BYTES);
  }

  private MemorySegment page(int index) {
    return content.asSlice((long) index * PAGE_BYTES, PAGE_BYTES);
  }

  private int sum(int page) {
    crc.reset();
    crc.update(page(page).asByteBuffer());
    return (int) crc.getValue();
  }

  private void send(ByteBuffer buffer) throws IOException {
    link.sendStream(
        new ByteArrayInputStream(buffer.array(), buffer.arrayOffset(), buffer.position()));
  }

  private void receive(ByteBuffer buffer) throws IOException {
    buffer.clear();
    link.receiveStream(
        new OutputStream() {
          @Override
          public void write(int value) throws IOException {
            write(new byte[] {(byte) value});
          }

          @Override
          public void write(byte[] bytes, int offset, int length) throws IOException {
            if (length > buffer.remaining()) {
              throw new ProtocolException("received more pages than were requested");
            }
            buffer.put(bytes, offset, length);
          }
        });
    buffer.flip();
  }

  @Override
  public void close() {
    files.close();
    arena.close();
  }
}
