package dev.skep.cli.command.image;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.Test;

class ProgressStreamTest {
  @Test
  void reportsTotalEveryFiveSeconds() throws IOException {
    AtomicLong seconds = new AtomicLong();
    List<Long> reports = new ArrayList<>();
    try (ProgressStream stream =
        new ProgressStream(
            new ByteArrayInputStream(new byte[120]),
            () -> Instant.ofEpochSecond(seconds.get()),
            reports::add)) {
      while (seconds.incrementAndGet() <= 12) {
        assertThat(stream.readNBytes(10)).hasSize(10);
      }
    }

    assertThat(reports).containsExactly(50L, 100L);
  }
}
