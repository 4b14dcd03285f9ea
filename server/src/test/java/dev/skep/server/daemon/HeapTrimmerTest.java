package dev.skep.server.daemon;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

class HeapTrimmerTest {
  private long millis;
  private int period;
  private long heapBytes = 100;
  private long growthPerPeriod;

  /**
   * Returns the zero-based indexes of the periods after which the heap trimmer triggers a garbage
   * collection. All arguments are CPU times in milliseconds.
   */
  private List<Integer> collections(int cost, int... periods) {
    List<Integer> collected = new ArrayList<>();
    HeapTrimmer trimmer =
        new HeapTrimmer(
            () -> Duration.ofMillis(millis),
            () -> heapBytes,
            () -> {
              millis += cost;
              heapBytes = 100;
              collected.add(period);
            });
    for (period = 0; period < periods.length; period++) {
      millis += periods[period];
      heapBytes += growthPerPeriod;
      trimmer.trimIfDue();
    }
    return collected;
  }

  @Test
  void collectsGarbageOnceAfterEachBusyPeriod() {
    assertThat(collections(50, 2000, 2000, 100, 100, 100, 900, 100, 100)).containsExactly(2, 6);
  }

  @Test
  void heartbeatsOfALeaderDoNotCountAsWork() {
    assertThat(collections(50, 2000, 500, 500, 500)).containsExactly(1);
  }

  @Test
  void collectsWhenTheHeapGrowsWithoutAnIdlePeriod() {
    growthPerPeriod = 8;

    assertThat(collections(50, 900, 900, 900, 900, 900, 900, 900)).containsExactly(2, 5);
  }

  @Test
  void collectsWhenTheHeapGrowsUnderConstantLightLoad() {
    growthPerPeriod = 8;

    assertThat(collections(20, 300, 300, 300, 300, 300, 300, 300)).containsExactly(2, 5);
  }

  @Test
  void growthDoesNotRaiseTheOverheadOfCollections() {
    growthPerPeriod = 60;

    assertThat(collections(400, 900, 900, 900, 900, 900, 900, 900)).containsExactly(0, 5);
  }

  @Test
  void expensiveCollectionIsNotRepeatedAfterLightLoad() {
    assertThat(collections(800, 2000, 100, 100, 1000, 100, 8000, 100)).containsExactly(1, 6);
  }
}
