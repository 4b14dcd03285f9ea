package dev.skep.agent;

import static org.assertj.core.api.Assertions.assertThat;

import dev.skep.api.util.FairSemaphore;
import java.time.Instant;
import org.junit.jupiter.api.Test;

class EngineContentionTest {
  private Instant now = Instant.EPOCH;
  private final EngineContention contention = new EngineContention(() -> now, 2);
  private final FairSemaphore permits = new FairSemaphore(8, contention::limit);

  /** Returns how many permits an owner can hold now. */
  private int available(String owner) {
    int count = 0;
    while (permits.tryAcquire(owner)) {
      count++;
    }
    for (int i = 0; i < count; i++) {
      permits.release(owner);
    }
    return count;
  }

  @Test
  void onlyBusyStackIsNotLimited() {
    contention.recordChange("busy");
    contention.recordChange("busy");

    assertThat(available("busy")).isEqualTo(8);
  }

  @Test
  void busyStackIsLimitedWhileAnotherChangesContainers() {
    contention.recordChange("busy");
    contention.recordChange("other");
    assertThat(available("busy")).isEqualTo(2);

    now = now.plus(EngineContention.WINDOW).minusSeconds(1);
    contention.recordChange("busy");
    assertThat(available("busy")).isEqualTo(2);

    now = now.plusSeconds(1);
    contention.recordChange("busy");
    assertThat(available("busy")).isEqualTo(8);
  }

  @Test
  void limitEndsWhenTheClockIsSetBack() {
    contention.recordChange("busy");
    contention.recordChange("other");

    now = now.minusSeconds(3_600);

    assertThat(available("busy")).isEqualTo(8);
  }
}
