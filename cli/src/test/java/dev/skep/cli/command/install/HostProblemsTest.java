package dev.skep.cli.command.install;

import static org.assertj.core.api.Assertions.assertThatThrownBy;

import org.junit.jupiter.api.Test;

class HostProblemsTest {
  @Test
  void problemOfSeveralHostsIsListedOnce() {
    HostProblems problems = new HostProblems();
    problems.add("host-10", "wrong checksum");
    problems.add("host-2", "wrong checksum");
    problems.add("host-2", "no VXLAN");

    assertThatThrownBy(problems::requireChecksPassed)
        .hasMessageContaining(":\n  host-2, host-10: wrong checksum\n  host-2: no VXLAN\nFix");
  }
}
