package dev.skep.server.daemon;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Instant;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;

/** Tests the JVM options of the distribution on a host with one core and a small heap. */
class JvmOptionsTest {
  /** Catches the error, as the store's executor does. */
  static final class Exhaust {
    public static void main(String[] arguments) {
      try {
        System.out.println(new byte[256 << 20].length);
      } catch (OutOfMemoryError e) {
        System.out.println("still running");
      }
    }
  }

  /** Starts virtual threads that keep their carriers until all of them have started. */
  static final class OccupyCarriers {
    private static final int THREADS = 16;

    public static void main(String[] arguments) throws InterruptedException {
      CountDownLatch started = new CountDownLatch(THREADS);
      Instant deadline = Instant.now().plusSeconds(60);
      for (int i = 0; i < THREADS; i++) {
        Thread.startVirtualThread(() -> {
          started.countDown();
          while (started.getCount() > 0 && Instant.now().isBefore(deadline)) {
            Thread.onSpinWait();
          }
        });
      }
      System.out.println("all started: " + started.await(30, TimeUnit.SECONDS));
    }
  }

  private static Process start(Class<?> program) throws IOException {
    return new ProcessBuilder(
            Path.of(System.getProperty("java.home"), "bin", "java").toString(),
            "@../packaging/lib/skepd.options",
            "-Xmx32m",
            "-XX:ActiveProcessorCount=1",
            "-cp",
            System.getProperty("java.class.path"),
            program.getName())
        .redirectErrorStream(true)
        .start();
  }

  @Test
  void processExitsWhenItRunsOutOfHeap() throws Exception {
    Process process = start(Exhaust.class);

    assertThat(process.getInputStream())
        .asString(StandardCharsets.UTF_8)
        .contains("OutOfMemoryError");
    assertThat(process.waitFor()).isEqualTo(3);
  }

  @Test
  void virtualThreadsRunWhileOthersOccupyMoreCarriersThanThereAreCores() throws Exception {
    Process process = start(OccupyCarriers.class);

    assertThat(process.getInputStream())
        .asString(StandardCharsets.UTF_8)
        .contains("all started: true");
    assertThat(process.waitFor()).isZero();
  }
}
