package dev.skep.testbed.process;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import org.junit.jupiter.api.Test;

class ProcessIdentityTest {
  @Test
  void parsesStatWhenCommandNameResemblesOtherFields() {
    String stat =
        "4711 (a) R 1 (b) S 1 4711 4711 0 -1 4194560 1 0 0 0 2 0 0 0 20 0 1 0 987654 3000 8";
    assertThat(ProcessIdentity.ofStat(stat, "boot"))
        .isEqualTo(new ProcessIdentity(4711, 987654, "boot"));
  }

  @Test
  void roundTripsThroughString() {
    ProcessIdentity self = ProcessIdentity.self();
    assertThat(ProcessIdentity.parse(self + "\n")).isEqualTo(self);
  }

  @Test
  void isAliveOnlyIfStartTimeAndBootIdMatch() {
    ProcessIdentity self = ProcessIdentity.self();
    assertThat(self.isAlive()).isTrue();
    assertThat(new ProcessIdentity(self.pid(), self.startTicks() + 1, self.bootId()).isAlive())
        .isFalse();
    assertThat(new ProcessIdentity(self.pid(), self.startTicks(), "another boot").isAlive())
        .isFalse();
  }

  @Test
  void killedProcessIsNotAlive() throws IOException {
    Process sleep = new ProcessBuilder("sleep", "60").start();
    ProcessIdentity identity = ProcessIdentity.of(sleep.pid()).orElseThrow();
    identity.signal("KILL");
    assertThat(Wait.until(Command.DEFAULT_TIMEOUT, () -> !identity.isAlive())).isTrue();
  }
}
