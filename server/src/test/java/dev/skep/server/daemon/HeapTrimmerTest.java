package dev.skep.server.daemon;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

class HeapTrimmerTest {
  private long millis;
  private int period;

  /**
   * Returns the zero-based indexes of the periods after which the heap trimmer triggers a garbage
   * collection. All arguments are CPU times in milliseconds.
   */
  private List<Integer> collections(int cost, int... periods) {
    List<Integer> collected = new ArrayList<>();
    HeapTrimmer trimmer =
        new HeapTrimmer(
            () -> Duration.ofMillis(millis),
            () -> {
              millis += cost;
              collected.add(period);
            });
    for (period = 0; period < periods.length; period++) {
      millis += periods[period];
      trimmer.trimIfIdle();
    }
    return collected;
  }

  @Test
  void collectsGarbageOnceAfterEachBusyPeriod() {
    assertThat(collections(50, 2000, 2000, 100, 100, 100, 900, 100, 100)).containsExactly(2, 6);
  }

  @Test
  void expensiveCollectionIsNotRepeatedAfterLightLoad() {
    assertThat(collections(800, 2000, 100, 100, 1000, 100, 8000, 100)).containsExactly(1, 6);
  }
}
