package dev.skep.server.ops.watch;

import io.vertx.core.buffer.Buffer;

/** The destination of a stream of server-sent events. Implementations are thread-safe. */
public interface EventSink {
  /** Writes one or more complete events. */
  void write(Buffer text);

  /** Writes a batch of events that is shared with other clients. */
  void write(EncodedChangeBatch batch);

  /** Returns whether the write queue is full. */
  boolean isFull();

  /** Returns whether the stream has been closed. */
  boolean isClosed();

  /** Ends the stream after all pending data has been sent. */
  void end();

  /** Closes the connection immediately, discarding pending data. */
  void abort();

  /** Sets the action to run when the write queue has space again. */
  void onDrain(Runnable action);

  /** Sets the action to run when the stream ends. It may be called twice. */
  void onClose(Runnable action);
}
