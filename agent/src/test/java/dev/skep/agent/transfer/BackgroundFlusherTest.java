package dev.skep.agent.transfer;

import static dev.skep.agent.transfer.BackgroundFlusher.FLUSH_BYTES;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import java.util.concurrent.CountDownLatch;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.Test;

class BackgroundFlusherTest {
  @Test
  void flushesOnlyAfterEnoughNewData() throws InterruptedException {
    AtomicLong received = new AtomicLong(FLUSH_BYTES - 1);
    AtomicLong flushes = new AtomicLong();
    var flusher = new BackgroundFlusher(received::getAndIncrement, flushes::incrementAndGet);

    await().until(() -> received.get() > FLUSH_BYTES + 1);
    flusher.stop();

    assertThat(flushes).hasValue(1);
  }

  @Test
  void stopReportsAFailedFlush() throws InterruptedException {
    CountDownLatch started = new CountDownLatch(1);
    var flusher =
        new BackgroundFlusher(
            () -> FLUSH_BYTES,
            () -> {
              started.countDown();
              throw new IllegalStateException("write error");
            });
    started.await();

    assertThatThrownBy(flusher::stop).hasMessage("write error");
  }
}
