package dev.skep.agent.proxy;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

class DrainGateTest {
  private final DrainGate gate = new DrainGate();

  @Test
  void passesRevisionsThatDoNotAffectProxy() {
    assertThat(gate.add(5, false)).isFalse();
    assertThat(gate.limit(5)).isEqualTo(5);
  }

  @Test
  void holdsBackLaterRevisionsUntilEarlierOneIsConfirmed() {
    gate.add(5, false);
    gate.add(6, true);
    gate.add(7, false);
    assertThat(gate.limit(7)).isEqualTo(5);

    gate.confirm(6);
    assertThat(gate.limit(7)).isEqualTo(6);
    gate.confirm(7);
    assertThat(gate.limit(7)).isEqualTo(7);
  }

  @Test
  void ignoresTimeoutFromBeforeRestore() {
    gate.add(9, true);
    gate.add(3, true);

    assertThat(gate.confirm(9)).isFalse();
    assertThat(gate.limit(3)).isZero();
  }
}
