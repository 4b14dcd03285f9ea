package dev.skep.api.wire.agent;

import static org.assertj.core.api.Assertions.assertThat;

import dev.skep.api.model.FloatingAddressStatus.Readiness;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

class AddressPriorityTest {
  @Test
  void eachArgumentOutweighsAllLaterOnes() {
    List<Integer> priorities = new ArrayList<>();
    for (Readiness readiness : List.of(Readiness.DEGRADED, Readiness.LEAVING, Readiness.READY)) {
      for (boolean holding : List.of(false, true)) {
        for (boolean hasLeader : List.of(false, true)) {
          for (int held = 3; held >= 0; held--) {
            for (int rank = 4; rank >= 0; rank--) {
              priorities.add(AddressPriority.of(readiness, holding, hasLeader, held, rank));
            }
          }
        }
      }
    }

    assertThat(priorities).isSorted().doesNotHaveDuplicates().startsWith(1).endsWith(240);
  }

  @Test
  void aHolderWithManyAddressesAndAHighRankKeepsItsAddress() {
    assertThat(AddressPriority.of(Readiness.READY, true, false, 15, 1000))
        .isGreaterThan(AddressPriority.of(Readiness.READY, false, true, 0, 0));
  }

  @Test
  void anUnableNodeHasNoPriority() {
    assertThat(AddressPriority.of(Readiness.UNABLE, true, true, 0, 0)).isZero();
  }
}
