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
   * Returns the room in bytes for layers that no task on the node waits for. They must not bring a
   * node near disk pressure. A node that is already there must still receive the next release, so a
   * client can add a quarter of the remaining space in an hour.
   *
   * @param recentBytes the size of the layers that the client has added in the last hour
   */
  static long optionalRoom(ImageSpaceView space, long recentBytes) {
    return Math.max(space.spareBytes(), space.maxBytes() / 4 - recentBytes);
  }

  /**
   * Checks that the engine can still write this many bytes, and withholds them from other loads
   * until this one is closed. It replaces an earlier reservation.
   */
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
        left -=
            !other.getKey().equals(this) && other.getKey().node.equals(node) ? other.getValue() : 0;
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
