package dev.skep.server.leader.volume;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.skep.api.Id;
import dev.skep.api.state.ClusterState;
import dev.skep.api.state.Revision;
import dev.skep.api.state.Snapshot;
import java.time.Instant;
import java.util.List;
import org.junit.jupiter.api.Test;

class FencingTokensTest {
  private ClusterState state = ClusterState.EMPTY;
  private final FencingTokens tokens = new FencingTokens(() -> state);

  @Test
  void tokenIsConstantInATermAndIncreasesAcrossElectionsAndRestores() {
    advance(10, 7, 1);
    long first = tokens.applyAsLong(7);
    advance(11, 7, 1);
    assertThat(tokens.applyAsLong(7)).isEqualTo(first);

    advance(12, 8, 1);
    long second = tokens.applyAsLong(8);
    assertThat(second).isGreaterThan(first);
    assertThatThrownBy(() -> tokens.applyAsLong(7)).isInstanceOf(VolumeException.class);

    advance(1_000_012, 2, 2);
    assertThat(tokens.applyAsLong(2)).isGreaterThan(second);
  }

  private void advance(long revision, long term, int leader) {
    Snapshot.Header header =
        new Snapshot.Header(
            new Revision(revision),
            term,
            new Id(0, leader),
            1,
            Instant.EPOCH,
            List.of(),
            List.of(),
            List.of(),
            List.of());
    state = Snapshot.restore(header, List.of());
  }
}
