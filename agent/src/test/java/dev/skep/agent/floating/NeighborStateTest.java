package dev.skep.agent.floating;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import java.util.Set;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class NeighborStateTest {
  private static final List<String> CANDIDATES = List.of("c");

  /** In each probe, a candidate (c), a foreign machine (f), or no machine (-) responds. */
  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          leader                  | f--          | true  | false
          leader                  | f---         | false | false
          isolated                | cccccccccccc | false | false
          booted                  | c            | false | true
          booted                  | c-c          | false | false
          booted leader           | c            | false | false
          holding isolated        | ------       | false | false
          holding isolated        | c-c          | false | false
          holding isolated        | cc           | false | true
          holding isolated        | ff           | true  | false
          holding isolated leader | cccc         | false | false
          holding isolated leader | ccccc        | false | true
          holding                 | ccccccc      | false | false
          holding                 | cccccccc     | false | true
          holding leader          | cccccccccccc | false | false
          """)
  void probesFindForeignMachinesAndSecondHolders(
      String node, String probes, boolean foreign, boolean yielding) {
    NeighborState state = NeighborState.initial(node.contains("booted"));
    for (int i = 0; i < probes.length(); i++) {
      Set<String> responders =
          probes.charAt(i) == '-' ? Set.of() : Set.of(probes.substring(i, i + 1));
      state =
          state.next(
              responders,
              CANDIDATES,
              node.contains("holding"),
              node.contains("leader"),
              node.contains("isolated"));
    }
    assertThat(state.findForeign(CANDIDATES).isPresent()).isEqualTo(foreign);
    assertThat(state.yielding()).isEqualTo(yielding);
  }
}
