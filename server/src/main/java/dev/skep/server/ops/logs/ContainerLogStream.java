package dev.skep.server.ops.logs;

import dev.skep.agent.docker.DockerEngine;
import dev.skep.agent.docker.EngineApiException;
import dev.skep.agent.runtime.RuntimeFailure;
import dev.skep.server.engineproxy.EngineAddress;
import io.vertx.core.Context;
import io.vertx.core.buffer.Buffer;
import java.io.InterruptedIOException;
import java.io.UncheckedIOException;
import java.util.Optional;
import java.util.concurrent.Semaphore;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Streams the log of one container from its engine, with backpressure. A virtual thread reads the
 * response. All other code runs on a single event loop.
 */
final class ContainerLogStream {
  /** Number of buffered bytes above which reading is paused until lines are consumed. */
  private static final int HIGH_WATERMARK_BYTES = 32 * 1024;

  private static final int LOW_WATERMARK_BYTES = 8 * 1024;

  private final Context loop;
  private final LogDecoder decoder;
  private final Listener listener;

  /** The number of bytes that the reader may still pass to the event loop. */
  private final Semaphore window = new Semaphore(HIGH_WATERMARK_BYTES);

  /**
   * Bytes that the event loop has not taken yet, guarded by this object. The engine sends each line
   * as a chunk, and one task for each would cost more than decoding it.
   */
  private Buffer received = Buffer.buffer(0);

  /** Bytes that arrived during a pause. They are returned to the window when the pause ends. */
  private int withheldBytes;

  private @Nullable Thread reader;
  private boolean responded;
  private boolean paused;
  private boolean ended;
  private boolean corrupt;

  /** Receives notifications about the progress of the stream. */
  interface Listener {
    /** Called when the response starts and whenever more data arrives. */
    void onData();

    /**
     * Called from {@link #next} when reading resumes after a pause, which means that more data may
     * arrive soon.
     */
    void onResume();

    /** Called when the stream has ended. Lines that were already received can still be read. */
    void onEnd(Optional<ReadFailure> readFailure);

    /**
     * Called from {@link #next} when the stream contains an error or invalid data, which can be
     * after {@link #onEnd}. No more lines follow.
     */
    void onInvalid(String message);
  }

  /**
   * The reason why a log could not be read, or could not be read to the end.
   *
   * @param status the HTTP status of the engine's response; 0 if there was no response or it was
   *     interrupted
   * @param partial whether part of the log may have been received
   */
  record ReadFailure(int status, boolean partial, String message) {}

  ContainerLogStream(Context loop, LogDecoder decoder, Listener listener) {
    this.loop = loop;
    this.decoder = decoder;
    this.listener = listener;
  }

  /** Sends the log request to the engine. */
  void open(EngineAddress engine, String path) {
    start(() -> new DockerEngine(engine.toUri(), DockerEngine.Timeouts.defaults()), path);
  }

  /** Sends the log request to a node's daemon. */
  void openOnDaemon(EngineAddress daemon, String path) {
    start(() -> DockerEngine.unversioned(daemon.toUri()), path);
  }

  private void start(Supplier<DockerEngine> client, String path) {
    reader = Thread.ofVirtual().name("skep-logs").start(() -> read(client, path));
  }

  /** Each log has its own client, so followed logs cannot exhaust a shared connection pool. */
  private void read(Supplier<DockerEngine> client, String path) {
    try (DockerEngine engine = client.get()) {
      engine.download(path, () -> loop.runOnContext(_ -> onChunk(Buffer.buffer())), this::passOn);
      loop.runOnContext(_ -> end(null));
    } catch (RuntimeFailure e) {
      loop.runOnContext(
          _ -> end(new ReadFailure(EngineApiException.statusOf(e), responded, describe(e))));
    }
  }

  private String describe(RuntimeFailure failure) {
    return responded ? "the connection was closed" : EngineApiException.messageOf(failure);
  }

  private void passOn(byte[] chunk) {
    try {
      window.acquire(chunk.length);
    } catch (InterruptedException e) {
      throw new UncheckedIOException(new InterruptedIOException("the log was closed"));
    }
    if (append(chunk)) {
      loop.runOnContext(_ -> onChunk(takeReceived()));
    }
  }

  /** Returns whether the chunk is the first since {@link #takeReceived}. */
  private synchronized boolean append(byte[] chunk) {
    return received.appendBytes(chunk).length() == chunk.length;
  }

  private synchronized Buffer takeReceived() {
    Buffer bytes = received;
    received = Buffer.buffer(0);
    return bytes;
  }

  private void onChunk(Buffer chunk) {
    if (ended) {
      return;
    }
    responded = true;
    decoder.feed(chunk);
    withheldBytes += chunk.length();
    paused |= decoder.bufferedBytes() > HIGH_WATERMARK_BYTES;
    if (!paused) {
      resume();
    }
    listener.onData();
  }

  /**
   * Returns the next line if one is available. Any I/O that this triggers runs asynchronously,
   * after the method returns.
   */
  Optional<LogLine> next() {
    if (corrupt) {
      return Optional.empty();
    }
    try {
      Optional<LogLine> line = ended ? decoder.nextAfterEnd() : decoder.next();
      if (paused && (line.isEmpty() || decoder.bufferedBytes() < LOW_WATERMARK_BYTES)) {
        paused = false;
        listener.onResume();
        resume();
      }
      return line;
    } catch (LogDecoder.InvalidLogStreamException e) {
      corrupt = true;
      listener.onInvalid(String.valueOf(e.getMessage()));
      loop.runOnContext(_ -> {
        end(null);
        close();
      });
      return Optional.empty();
    }
  }

  private void resume() {
    window.release(withheldBytes);
    withheldBytes = 0;
  }

  private void end(@Nullable ReadFailure readFailure) {
    if (!ended) {
      ended = true;
      listener.onEnd(Optional.ofNullable(readFailure));
    }
  }

  /** Stops reading without notifying the listener. */
  void close() {
    ended = true;
    if (reader != null) {
      reader.interrupt();
    }
  }
}
