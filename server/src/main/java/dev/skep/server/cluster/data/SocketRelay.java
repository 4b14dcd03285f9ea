package dev.skep.server.cluster.data;

import java.io.IOException;
import java.lang.foreign.Arena;
import java.nio.ByteBuffer;
import java.nio.channels.SocketChannel;
import java.util.function.LongConsumer;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Copies the ciphertext between two nodes, with one platform thread for each direction. */
final class SocketRelay {
  /** The buffers are outside the heap, so only the kernel copies the data. */
  private static final int BUFFER_BYTES = 128 << 10;

  private static final Logger LOG = LoggerFactory.getLogger(SocketRelay.class);

  private final AcceptedSocket first;
  private final AcceptedSocket second;
  private final LongConsumer onForwarded;

  SocketRelay(AcceptedSocket first, AcceptedSocket second, LongConsumer onForwarded) {
    this.first = first;
    this.second = second;
    this.onForwarded = onForwarded;
  }

  /**
   * Starts the relay. It closes both sockets when both directions have ended, or one has failed.
   */
  void start() {
    startThread(this::run);
  }

  private static Thread startThread(Runnable task) {
    return Thread.ofPlatform().daemon().name("skep-data-relay").start(task);
  }

  private void run() {
    try (first;
        second) {
      SocketChannel one = first.upgrade();
      SocketChannel other = second.upgrade();
      one.configureBlocking(true);
      other.configureBlocking(true);
      Thread reverse = startThread(() -> copy(other, one));
      copy(one, other);
      reverse.join();
    } catch (IOException | InterruptedException e) {
      LOG.debug("cannot relay a data connection: {}", e.toString());
    }
  }

  private void copy(SocketChannel from, SocketChannel to) {
    try (Arena arena = Arena.ofConfined()) {
      ByteBuffer buffer = arena.allocate(BUFFER_BYTES).asByteBuffer();
      while (from.read(buffer.clear()) >= 0) {
        onForwarded.accept(buffer.flip().remaining());
        while (buffer.hasRemaining()) {
          to.write(buffer);
        }
      }
      to.shutdownOutput();
    } catch (IOException e) {
      LOG.debug("a relayed data connection was lost: {}", e.toString());
      first.close();
      second.close();
    }
  }
}
