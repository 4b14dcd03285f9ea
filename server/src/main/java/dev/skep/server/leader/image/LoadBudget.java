package dev.skep.server.leader.image;

import dev.skep.api.Id;
import dev.skep.api.value.Quantities;
import dev.skep.api.wire.rest.ImageSpaceView;
import java.io.IOException;
import java.util.HashMap;
import java.util.Map;
import java.util.function.LongSupplier;

/** The disk space that one load of an image may use on a node. Thread-safe. */
final class LoadBudget implements AutoCloseable {
  /**
   * The bytes that engines are unpacking for this daemon's loads, which a measurement does not show
   * yet. Guarded by its own monitor.
   */
  private static final Map<LoadBudget, Long> UNPACKING = new HashMap<>();

  private final Id node;
  private final LongSupplier room;

  /** Guarded by the monitor of {@link #UNPACKING}. */
  private boolean closed;

  /** Reports that an image does not fit. Agents recognize the message, and then free space. */
  static final class NoSpaceException extends IOException {
    private static final long serialVersionUID = 1L;

    NoSpaceException(long needed, long room) {
      super(
          "no space left on device: the image needs at least %s more, and may use %s"
              .formatted(Quantities.bytes(needed), Quantities.bytes(Math.max(0, room))));
    }
  }

  /**
   * Creates a budget.
   *
   * @param room measures how many more bytes the image may use, and may block
   */
  LoadBudget(Id node, LongSupplier room) {
    this.node = node;
    this.room = room;
  }

  /**
   * Returns the room in bytes for an image that no task on the node waits for. It must not bring a
   * node near disk pressure. A node that is already there must still receive the next release, so
   * unused images can together have a quarter of the remaining space.
   *
   * @param unusedBytes the size of the node's pushed images that nothing needs
   */
  static long optionalRoom(ImageSpaceView space, long unusedBytes) {
    return Math.max(space.spareBytes(), space.maxBytes() / 4 - unusedBytes);
  }

  /** Checks that the engine can still write this many bytes. */
  void require(long bytes) throws NoSpaceException {
    check(bytes, room.getAsLong());
  }

  /** Like {@link #require}, and withholds the bytes from other loads until this one is closed. */
  void reserve(long bytes) throws NoSpaceException {
    long measured = room.getAsLong();
    synchronized (UNPACKING) {
      check(bytes, measured);
      if (!closed) {
        UNPACKING.put(this, bytes);
      }
    }
  }

  private void check(long bytes, long measured) throws NoSpaceException {
    long left = measured;
    synchronized (UNPACKING) {
      for (Map.Entry<LoadBudget, Long> other : UNPACKING.entrySet()) {
        left -= other.getKey().node.equals(node) ? other.getValue() : 0;
      }
    }
    if (bytes > left) {
      throw new NoSpaceException(bytes, left);
    }
  }

  @Override
  public void close() {
    synchronized (UNPACKING) {
      closed = true;
      UNPACKING.remove(this);
    }
  }
}
