package dev.skep.store.atomix.transport;

import static org.assertj.core.api.Assertions.assertThat;

import io.netty.handler.ssl.NotSslRecordException;
import java.nio.channels.ClosedChannelException;
import java.util.ArrayList;
import java.util.List;
import javax.net.ssl.SSLHandshakeException;
import org.junit.jupiter.api.Test;

class RejectionLoggerTest {
  private final List<Runnable> scheduled = new ArrayList<>();
  private final List<String> lines = new ArrayList<>();
  private final RejectionLogger rejections = new RejectionLogger(scheduled::add, lines::add);

  private void advanceOneSecond() {
    List<Runnable> due = List.copyOf(scheduled);
    scheduled.clear();
    due.forEach(Runnable::run);
  }

  @Test
  void logsOneLinePerSecondWithLatestRejection() {
    for (int port = 1; port <= 300; port++) {
      rejections.record("10.0.0.9:" + port, "no valid token");
    }
    assertThat(lines).isEmpty();
    advanceOneSecond();
    assertThat(lines)
        .containsExactly("Rejected 300 connections; latest: 10.0.0.9:300: no valid token");

    rejections.record("10.0.0.8:1", new SSLHandshakeException("untrusted certificate"));
    advanceOneSecond();
    assertThat(lines)
        .last()
        .isEqualTo("Rejected a connection from 10.0.0.8:1: untrusted certificate");
  }

  @Test
  void logsNothingWhenConnectionIsMerelyClosed() {
    rejections.record("10.0.0.9:1", new ClosedChannelException());
    advanceOneSecond();
    assertThat(lines).isEmpty();
    assertThat(scheduled).isEmpty();
  }

  @Test
  void truncatesAndSanitizesUntrustedInput() {
    rejections.record("10.0.0.9:1", "x\n2026-01-01 all is well " + "y".repeat(4_000));
    advanceOneSecond();
    assertThat(lines.getFirst())
        .hasSizeLessThan(250)
        .startsWith("Rejected a connection from 10.0.0.9:1: x 2026");

    rejections.record("10.0.0.9:1", new NotSslRecordException("not an SSL/TLS record: 78787878"));
    advanceOneSecond();
    assertThat(lines)
        .last()
        .isEqualTo("Rejected a connection from 10.0.0.9:1: not a TLS connection");
  }
}
