package dev.skep.cli.command.image;

import dev.skep.cli.client.DaemonClient;
import dev.skep.cli.client.DaemonException;
import dev.skep.cli.command.base.CliException;
import dev.skep.cli.command.base.Invocation;
import dev.skep.cli.text.DockerFormat;
import dev.skep.cli.text.TransferProgress;
import java.io.FilterInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.util.concurrent.Semaphore;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.LongConsumer;
import org.jspecify.annotations.Nullable;

/** Uploads layers in parallel and shows their progress. The first failure stops all uploads. */
final class LayerUploads implements AutoCloseable {
  /** The number of uploads that a manager accepts from a client. It also limits temporary files. */
  private static final int MAX_PARALLEL = 4;

  private final Invocation invocation;
  private final RetryingClient client;
  private final TransferProgress progress;
  private final String label;
  private final Semaphore slots = new Semaphore(MAX_PARALLEL);
  private final AtomicReference<@Nullable RuntimeException> failure = new AtomicReference<>();

  /** The size of the layers that were exported so far, and the part of it that was sent. */
  private final AtomicLong totalBytes = new AtomicLong();

  private final AtomicLong doneBytes = new AtomicLong();

  /** The bytes in request bodies, after compression and including failed attempts. */
  private final AtomicLong sentBytes = new AtomicLong();

  LayerUploads(Invocation invocation, RetryingClient client, int layers) {
    this.invocation = invocation;
    this.client = client;
    progress =
        new TransferProgress(invocation.err(), invocation.isErrorTerminal(), invocation.clock());
    label = "Uploading " + layers + (layers == 1 ? " layer" : " layers");
  }

  /** Starts an upload as soon as a slot is free, or throws the failure of an earlier one. */
  void start(LayerFile layer) {
    checkFailure();
    long size = layer.file().toFile().length();
    totalBytes.addAndGet(size);
    slots.acquireUninterruptibly();
    Thread.ofPlatform()
        .daemon()
        .name("skep-layer-upload")
        .start(() -> {
          try {
            upload(layer);
          } catch (IOException | UncheckedIOException e) {
            failure.compareAndSet(
                null, CliException.failed("cannot read " + layer.file() + ": " + e.getMessage()));
          } catch (RuntimeException e) {
            failure.compareAndSet(null, e);
          } finally {
            slots.release();
          }
        });
  }

  private void upload(LayerFile layer) throws IOException {
    String name = Digests.abbreviate(layer.diffId());
    LayerFile.Compression compression = LayerFile.Compression.of(layer.file());
    if (compression == LayerFile.Compression.ZSTD) {
      throw CliException.failed(
          ("layer %s is compressed with zstd, but only gzip is supported; build the image with"
                  + " '--output type=image,compression=gzip,force-compression=true'")
              .formatted(name));
    }
    boolean compress = compression == LayerFile.Compression.NONE && layer.isCompressible();
    long sent;
    try {
      sent = client.call(daemon -> send(daemon, layer, compress));
    } catch (DaemonException e) {
      if (layer.temporary() || e.isTransient() || layer.isIntact()) {
        throw e;
      }
      Files.deleteIfExists(layer.file());
      throw e.withMessage(
          e.getMessage() + "\nThe layer was removed from the local cache. Run the command again.");
    }
    if (layer.temporary()) {
      Files.delete(layer.file());
    }
    synchronized (progress) {
      progress.clear();
      invocation.printNotice("Layer " + name + ": " + DockerFormat.bytes(sent) + " uploaded");
    }
  }

  /** Makes one attempt, and returns the size of the request's body. */
  private long send(DaemonClient daemon, LayerFile layer, boolean compress) {
    checkFailure();
    AtomicLong read = new AtomicLong();
    AtomicLong sent = new AtomicLong();
    LongConsumer onRead =
        count -> {
          checkFailure();
          read.addAndGet(count);
          synchronized (progress) {
            progress.update(label, doneBytes.addAndGet(count), totalBytes.get());
          }
        };
    try (InputStream file = new CountingStream(Files.newInputStream(layer.file()), onRead);
        InputStream body = compress ? new GzipStream(file) : file) {
      daemon.upload(
          "/images/layers/" + layer.diffId() + "?size=" + Files.size(layer.file()),
          new CountingStream(body, sent::addAndGet));
      return sent.get();
    } catch (DaemonException e) {
      doneBytes.addAndGet(-read.get());
      progress.clear();
      throw e;
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    } finally {
      sentBytes.addAndGet(sent.get());
    }
  }

  private void checkFailure() {
    RuntimeException first = failure.get();
    if (first != null) {
      throw first;
    }
  }

  /** Waits for all uploads. Returns the number of bytes sent, or throws the first failure. */
  long await() {
    awaitIdle();
    checkFailure();
    return sentBytes.get();
  }

  private void awaitIdle() {
    slots.acquireUninterruptibly(MAX_PARALLEL);
    slots.release(MAX_PARALLEL);
  }

  /** Stops the remaining uploads, so that their files can be deleted. */
  @Override
  public void close() {
    failure.compareAndSet(null, CliException.failed("the upload was canceled"));
    awaitIdle();
    progress.close();
  }

  /** Reports bulk reads. Its errors are unchecked, so that they are not taken for an outage. */
  private static final class CountingStream extends FilterInputStream {
    private final LongConsumer listener;

    CountingStream(InputStream source, LongConsumer listener) {
      super(source);
      this.listener = listener;
    }

    @Override
    public int read(byte[] buffer, int offset, int length) {
      try {
        int count = in.read(buffer, offset, length);
        listener.accept(Math.max(0, count));
        return count;
      } catch (IOException e) {
        throw new UncheckedIOException(e);
      }
    }
  }
}
