package dev.skep.server.daemon;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;

class OutOfHeapTest {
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

  @Test
  void processWithTheShippedOptionsExitsWhenItRunsOutOfHeap() throws Exception {
    Process process =
        new ProcessBuilder(
                Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                "@../packaging/lib/skepd.options",
                "-Xmx32m",
                "-cp",
                System.getProperty("java.class.path"),
                Exhaust.class.getName())
            .redirectErrorStream(true)
            .start();

    assertThat(process.getInputStream())
        .asString(StandardCharsets.UTF_8)
        .contains("OutOfMemoryError");
    assertThat(process.waitFor()).isEqualTo(3);
  }
}
