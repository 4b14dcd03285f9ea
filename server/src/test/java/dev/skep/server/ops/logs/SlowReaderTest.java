package dev.skep.server.ops.logs;

import static org.assertj.core.api.Assertions.assertThat;

import dev.skep.server.engineproxy.EngineAddress;
import dev.skep.server.http.UnixListener;
import io.vertx.core.Context;
import io.vertx.core.Vertx;
import io.vertx.core.VertxOptions;
import io.vertx.core.buffer.Buffer;
import io.vertx.core.http.HttpServerResponse;
import java.nio.file.Path;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests backpressure when the engine produces logs faster than the client reads them. */
class SlowReaderTest {
  private static final String TIME = "2026-12-21T16:24:20.865428705Z ";
  private static final int LINE_BYTES = 1024;
  private static final long MAX_SENT_BYTES = 64 << 20;

  private final Vertx vertx = Vertx.vertx(new VertxOptions().setEventLoopPoolSize(1));

  /** The number of bytes that the engine has sent. */
  private final AtomicLong sent = new AtomicLong();

  private final CompletableFuture<Void> stalled = new CompletableFuture<>();

  @AfterEach
  void stop() {
    vertx.close().await();
  }

  /**
   * Writes until the connection is full, and completes {@link #stalled} once writing has stalled.
   */
  private void write(HttpServerResponse response) {
    String text = TIME + "a".repeat(LINE_BYTES) + "\n";
    Buffer line = Buffer.buffer().appendInt(1 << 24).appendInt(text.length()).appendString(text);
    // The queue of a closed connection never becomes full.
    while (!response.writeQueueFull() && sent.get() < MAX_SENT_BYTES) {
      response.write(line.copy());
      sent.addAndGet(line.length());
    }
    response.drainHandler(_ -> write(response));
    long before = sent.get();
    vertx.setTimer(
        500,
        _ -> {
          if (sent.get() == before) {
            stalled.complete(null);
          }
        });
  }

  @Test
  void slowReaderAppliesBackpressureToEngine(@TempDir Path directory) throws Exception {
    Path socket = directory.resolve("engine.sock");
    UnixListener.listen(
            vertx,
            socket,
            request -> {
              if (request.path().equals("/_ping")) {
                request.response().end("OK");
              } else {
                write(request.response().setChunked(true));
              }
            })
        .await();
    LogDecoder decoder = new LogDecoder(LogDecoderTest.TASK, true, false);
    Context loop = vertx.getOrCreateContext();
    ContainerLogStream log =
        new ContainerLogStream(
            loop,
            decoder,
            new ContainerLogStream.Listener() {
              @Override
              public void onData() {}

              @Override
              public void onResume() {}

              @Override
              public void onInvalid(String message) {}

              @Override
              public void onEnd(Optional<ContainerLogStream.ReadFailure> rejection) {}
            });
    loop.runOnContext(_ -> log.open(EngineAddress.parse("unix://" + socket), "/containers/a/logs"));
    stalled.get(60, TimeUnit.SECONDS);
    assertThat(sent.get())
        .as("bytes buffered between the engine and the reader")
        .isLessThan(4 << 20);
    long before = sent.get();

    CompletableFuture<Void> more = new CompletableFuture<>();
    vertx.setPeriodic(
        10,
        _ ->
            loop.runOnContext(_ -> {
              while (log.next().isPresent()) {
                // Read and discard the available lines.
              }
              if (sent.get() > 2 * before) {
                more.complete(null);
              }
            }));
    more.get(60, TimeUnit.SECONDS);
  }
}
