package dev.skep.server.leader.image;

import dev.skep.agent.runtime.ImageArchiveStore;
import dev.skep.agent.runtime.RuntimeFailure;
import dev.skep.api.value.PushedImage;
import java.io.BufferedOutputStream;
import java.io.FilterOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.nio.channels.Channels;
import java.nio.channels.Pipe;
import java.time.Duration;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicLong;
import org.jspecify.annotations.Nullable;

/** Streams one archive through {@link ImageArchiveFilter} into an engine, and detects stalls. */
final class ImageLoad {
  /** A transfer fails if it advances by less than {@link #MIN_PROGRESS_BYTES} in this time. */
  private static final Duration STALL_TIMEOUT = Duration.ofMinutes(2);

  private static final long MIN_PROGRESS_BYTES = 1024 * 1024;

  /** Maximum time for the engine to unpack the image after it has received the archive. */
  private static final Duration UNPACK_TIMEOUT = Duration.ofMinutes(15);

  private static final int BUFFER_BYTES = 64 * 1024;

  private final AtomicLong progress = new AtomicLong();
  private volatile boolean sent;
  private volatile @Nullable IOException sourceFailure;

  private ImageLoad() {}

  /**
   * Blocks until the engine has loaded the image.
   *
   * @throws IOException if the archive is invalid, cannot be read or does not fit, or the transfer
   *     stalls
   * @throws RuntimeFailure if the target fails
   */
  static void run(
      PushedImage image, InputStream archive, ImageArchiveStore target, LoadBudget budget)
      throws IOException, RuntimeFailure, InterruptedException {
    ImageLoad transfer = new ImageLoad();
    Pipe pipe = Pipe.open();
    try (InputStream verified = Channels.newInputStream(pipe.source())) {
      FutureTask<Boolean> load =
          new FutureTask<>(() -> {
            target.load(verified);
            return true;
          });
      Thread filter =
          Thread.ofVirtual()
              .name("skep-image-filter")
              .start(() -> transfer.send(image, archive, pipe, budget));
      Thread.ofVirtual().name("skep-image-load").start(load);
      try {
        transfer.await(load);
      } finally {
        load.cancel(true);
        filter.interrupt();
      }
    }
  }

  private void send(PushedImage image, InputStream archive, Pipe pipe, LoadBudget budget) {
    try (OutputStream sink = new CountingSink(Channels.newOutputStream(pipe.sink()))) {
      try {
        ImageArchiveFilter.copy(
            image, archive, new BufferedOutputStream(sink, BUFFER_BYTES), budget);
        sent = true;
      } catch (IOException e) {
        // Record the cause before the engine sees the end of the archive and reports an error.
        if (pipe.source().isOpen()) {
          sourceFailure = e;
        }
      }
    } catch (IOException e) {
      sourceFailure = e;
    }
  }

  private void await(FutureTask<Boolean> load)
      throws IOException, RuntimeFailure, InterruptedException {
    try {
      awaitWhileProgressing(load);
    } catch (ExecutionException e) {
      if (sourceFailure == null) {
        if (e.getCause() instanceof RuntimeFailure failure) {
          throw failure;
        }
        throw new IllegalStateException(e);
      }
    }
    IOException failure = sourceFailure;
    if (failure != null) {
      throw failure;
    }
  }

  private void awaitWhileProgressing(FutureTask<Boolean> load)
      throws IOException, ExecutionException, InterruptedException {
    while (true) {
      boolean unpacking = sent;
      try {
        load.get((unpacking ? UNPACK_TIMEOUT : STALL_TIMEOUT).toSeconds(), TimeUnit.SECONDS);
        return;
      } catch (TimeoutException e) {
        if (unpacking || (!sent && progress.getAndSet(0) < MIN_PROGRESS_BYTES)) {
          throw new IOException("the transfer stalled", e);
        }
      }
    }
  }

  private final class CountingSink extends FilterOutputStream {
    CountingSink(OutputStream sink) {
      super(sink);
    }

    @Override
    public void write(byte[] bytes, int offset, int length) throws IOException {
      out.write(bytes, offset, length);
      progress.addAndGet(length);
    }
  }
}
