package dev.skep.server.engineproxy;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/**
 * Checks that the proxy applies backpressure to large transfers instead of buffering them, so that
 * the writer is never far ahead of the reader.
 */
@Timeout(120)
class BackpressureTest {
  private static final int CHUNK_COUNT = 800;
  private static final int CHUNK_SIZE = 64 * 1024;

  /**
   * Maximum number of bytes in flight. Allows for four socket buffers and the data that the proxy
   * is processing.
   */
  private static final long MAX_BYTES_IN_FLIGHT = 4L * 1024 * 1024;

  private final ExecutorService threads = Executors.newVirtualThreadPerTaskExecutor();
  @TempDir private Path files;
  private ProxyFixture bed;

  @BeforeEach
  void start() throws IOException {
    bed = new ProxyFixture(files);
  }

  @AfterEach
  void stop() throws IOException {
    threads.close();
    bed.close();
  }

  @Test
  void appliesBackpressureToArchiveDownload() throws IOException {
    try (RawConnection client = bed.client()) {
      client.send("GET /containers/c/archive HTTP/1.1\r\nHost: d\r\n\r\n");
      RawConnection engine = bed.engine.next();
      engine.readHead();
      engine.send(
          "HTTP/1.1 200 OK\r\nContent-Length: " + (long) CHUNK_COUNT * CHUNK_SIZE + "\r\n\r\n");
      client.readHead();
      transfer(engine, client);
    }
  }

  @Test
  void appliesBackpressureToImageUpload() throws IOException {
    try (RawConnection client = bed.client()) {
      client.send(
          "POST /images/load HTTP/1.1\r\nHost: d\r\nContent-Length: "
              + (long) CHUNK_COUNT * CHUNK_SIZE
              + "\r\n\r\n");
      RawConnection engine = bed.engine.next();
      engine.readHead();
      transfer(client, engine);
      engine.send("HTTP/1.1 200 OK\r\nContent-Length: 0\r\n\r\n");
      assertThat(client.readHead()).startsWith("http/1.1 200 ok");
    }
  }

  @Test
  void appliesBackpressureToExecInBothDirections() throws IOException {
    try (RawConnection client = bed.client()) {
      client.send("POST /exec/e/start HTTP/1.1\r\nHost: d\r\nContent-Length: 2\r\n\r\n{}");
      RawConnection engine = bed.engine.next();
      engine.readHead();
      engine.readString(2);
      engine.send("HTTP/1.1 200 OK\r\n\r\n");
      client.readHead();
      CompletableFuture<Void> in =
          CompletableFuture.runAsync(() -> transfer(client, engine), threads);
      transfer(engine, client);
      in.join();
    }
  }

  /** Writes to one connection as fast as possible while reading from the other. */
  private void transfer(RawConnection from, RawConnection to) {
    byte[] chunk = new byte[CHUNK_SIZE];
    new Random(1).nextBytes(chunk);
    AtomicLong written = new AtomicLong();
    CompletableFuture<Void> writer =
        CompletableFuture.runAsync(
            () -> {
              for (int i = 0; i < CHUNK_COUNT; i++) {
                send(from, chunk);
                written.addAndGet(CHUNK_SIZE);
              }
            },
            threads);
    for (long i = 0; i < CHUNK_COUNT; i++) {
      assertThat(written.get() - i * CHUNK_SIZE).isLessThan(MAX_BYTES_IN_FLIGHT);
      assertThat(Arrays.equals(read(to), chunk)).as("chunk %d is unchanged", i).isTrue();
    }
    writer.join();
  }

  private static void send(RawConnection to, byte[] chunk) {
    try {
      to.send(chunk);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  private static byte[] read(RawConnection from) {
    try {
      return from.in().readNBytes(CHUNK_SIZE);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }
}
