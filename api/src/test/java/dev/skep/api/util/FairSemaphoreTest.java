package dev.skep.api.util;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import java.util.List;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.LinkedBlockingQueue;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

@Timeout(60)
class FairSemaphoreTest {
  private final BlockingQueue<String> events = new LinkedBlockingQueue<>();

  private static int takeAll(FairSemaphore permits, String owner) {
    int count = 0;
    while (permits.tryAcquire(owner)) {
      count++;
    }
    return count;
  }

  private Thread enqueue(FairSemaphore permits, String owner) throws InterruptedException {
    Thread thread =
        Thread.startVirtualThread(() -> {
          try {
            permits.acquire(owner, Duration.ZERO, _ -> events.add("waiting"));
            events.add(owner);
          } catch (InterruptedException e) {
            events.add("interrupted");
          }
        });
    assertThat(events.take()).isEqualTo("waiting");
    return thread;
  }

  @Test
  void eachOwnerLeavesPermitsForTheNext() {
    FairSemaphore permits = new FairSemaphore(8);

    assertThat(List.of("e", "d", "c", "b", "a", "f"))
        .map(owner -> takeAll(permits, owner))
        .containsExactly(8, 4, 2, 1, 1, 0);
    assertThat(permits.holders()).containsExactly("e", "d", "c", "a", "b");
  }

  @Test
  void waitingOwnersTakeTurnsRegardlessOfTheirBacklog() throws InterruptedException {
    FairSemaphore permits = new FairSemaphore(1);
    takeAll(permits, "stuck");
    takeAll(permits, "busy");
    enqueue(permits, "busy");
    enqueue(permits, "busy");
    enqueue(permits, "other");

    String holder = "busy";
    for (String next : List.of("busy", "other", "busy")) {
      permits.release(holder);
      assertThat(events.take()).isEqualTo(next);
      holder = next;
    }
  }

  @Test
  void interruptedWaiterGetsNoPermit() throws InterruptedException {
    FairSemaphore permits = new FairSemaphore(1);
    takeAll(permits, "a");

    enqueue(permits, "a").interrupt();
    assertThat(events.take()).isEqualTo("interrupted");
    permits.release("a");

    assertThat(permits.holders()).isEmpty();
  }

  @Test
  void waitThatTimesOutLeavesTheQueue() throws InterruptedException {
    FairSemaphore permits = new FairSemaphore(1);
    assertThat(permits.tryAcquire("a", Duration.ZERO)).isTrue();
    assertThat(permits.tryAcquire("a", Duration.ofMillis(1))).isFalse();

    permits.release("a");

    assertThat(permits.holders()).isEmpty();
  }
}
