package dev.skep.server.leader.image;

import dev.skep.api.wire.codec.ApiCodec;
import dev.skep.api.wire.rest.LayerStoreView.Blob;
import java.io.FilterInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.time.Duration;
import java.util.concurrent.Callable;
import java.util.concurrent.atomic.AtomicInteger;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Sends an upload to a second node as it is read. That node keeps the content only if {@link
 * #commit} follows. If it fails or is slow, the upload continues alone, and the push copies the
 * layer later.
 */
final class UploadMirror extends FilterInputStream {
  /** Maximum time that an upload waits for the second node for each {@link #STEP_BYTES}. */
  static final Duration TIMEOUT = Duration.ofSeconds(10);

  private static final int STEP_BYTES = 1 << 20;

  /** Number of times per timeout that the watchdog samples whether the upload is waiting. */
  private static final int SAMPLES = 20;

  private static final Logger LOG = LoggerFactory.getLogger(UploadMirror.class);

  private final BlobConnection connection;
  private final BlobConnection.BlobOutput output;
  private final Thread watchdog;
  private final AtomicInteger waitingSamples = new AtomicInteger();
  private volatile boolean waiting;
  private boolean failed;
  private long stepBytes;

  /**
   * Starts the second copy.
   *
   * @param node the name of the second node
   * @param receiver makes that node receive the blob, and blocks until it is on disk
   */
  UploadMirror(
      InputStream upload,
      BlobConnection connection,
      String node,
      Callable<?> receiver,
      Duration timeout) {
    super(upload);
    this.connection = connection;
    this.output = connection.writeBlob();
    this.watchdog =
        Thread.ofVirtual().name("skep-image-mirror").start(() -> watch(node, receiver, timeout));
  }

  private void watch(String node, Callable<?> receiver, Duration timeout) {
    try (connection;
        TransferThread<?> call = TransferThread.start(receiver)) {
      while (!call.endsWithin(timeout.dividedBy(SAMPLES))) {
        if (waiting && waitingSamples.incrementAndGet() > SAMPLES) {
          throw new IOException("the transfer stalled");
        }
      }
      call.await();
    } catch (IOException e) {
      LOG.warn("cannot copy a layer to node {} during its upload: {}", node, e.getMessage());
    } catch (InterruptedException e) {
      LOG.debug("canceled the copy of a failed upload to node {}", node);
    }
  }

  @Override
  public int read() throws IOException {
    byte[] one = new byte[1];
    return read(one, 0, 1) < 0 ? -1 : Byte.toUnsignedInt(one[0]);
  }

  @Override
  public int read(byte[] buffer, int offset, int length) throws IOException {
    int count = in.read(buffer, offset, length);
    if (count > 0 && !failed) {
      waiting = true;
      try {
        output.write(buffer, offset, count);
      } catch (IOException e) {
        abandon();
      }
      waiting = false;
      stepBytes += count;
      if (stepBytes >= STEP_BYTES) {
        stepBytes = 0;
        waitingSamples.set(0);
      }
    }
    return count;
  }

  /**
   * Waits until the second copy is on disk or has failed.
   *
   * @param blob the description from the manager that has verified the upload
   */
  void commit(Blob blob) throws InterruptedException {
    waitingSamples.set(0);
    waiting = true;
    try {
      if (!failed) {
        output.end();
        connection.writeMessage(ApiCodec.encode(blob));
      }
    } catch (IOException e) {
      abandon();
    }
    watchdog.join();
  }

  /** The watchdog logs the receiver's error, which is more specific than a failed write. */
  private void abandon() {
    failed = true;
    connection.close();
  }

  /** Cancels an unfinished copy. The upload stays open. */
  @Override
  public void close() {
    watchdog.interrupt();
  }
}
