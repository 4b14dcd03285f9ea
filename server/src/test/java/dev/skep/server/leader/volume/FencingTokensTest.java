package dev.skep.server.leader.volume;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.skep.api.Id;
import dev.skep.api.model.Failover;
import dev.skep.api.model.Metadata;
import dev.skep.api.model.Resource;
import dev.skep.api.model.Standby;
import dev.skep.api.model.Volume;
import dev.skep.api.state.ClusterState;
import dev.skep.api.state.Revision;
import dev.skep.api.state.Samples;
import dev.skep.api.state.Snapshot;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;

class FencingTokensTest {
  private ClusterState state = ClusterState.EMPTY;
  private final FencingTokens tokens = FencingTokens.of(() -> state);

  @Test
  void tokenIncreasesAcrossElectionsAndRestores() {
    advance(10, 7);
    long first = tokens.forTerm(7);

    advance(12, 8);
    long second = tokens.forTerm(8);
    assertThat(second).isGreaterThan(first);
    assertThatThrownBy(() -> tokens.forTerm(7)).isInstanceOf(VolumeException.class);

    advance(1_000_012, 2);
    assertThat(tokens.forTerm(2)).isGreaterThan(second);
  }

  @Test
  void promotionOvertakesTheEarlierPassesOfItsTermAndYieldsToLaterOnes() {
    Id node = Samples.id("b");
    Standby.Copy copy = new Standby.Copy(node, "b", "copy");
    StandbyCopies.Target target = new StandbyCopies.Target(node, "data", copy.id(), 7);
    Volume idle =
        Volume.bound(Metadata.of(Samples.id("data"), "data", Map.of()), Samples.node("a"))
            .withStandby(Standby.NONE.withTarget(copy));
    Volume.Move move = new Volume.Move(node, Samples.id("attempt"));
    Failover failover = new Failover(Samples.id("round"), Instant.EPOCH, true, false, true, false);

    advance(10, 7, idle);
    long round = tokens.forRound(target);

    advance(11, 7, idle.withMove(move.withCopy(copy.id()).withFailover(failover)));
    long promotion = tokens.forPromotion(target);
    assertThat(promotion).isGreaterThan(round);
    assertThatThrownBy(() -> tokens.forRound(target)).isInstanceOf(VolumeException.class);
    assertThatThrownBy(() -> tokens.forMove(7, "data", node)).isInstanceOf(VolumeException.class);

    advance(12, 7, idle.withMove(move));
    assertThat(tokens.forMove(7, "data", node)).isGreaterThan(promotion);
    assertThatThrownBy(() -> tokens.forRound(target)).isInstanceOf(VolumeException.class);
    assertThatThrownBy(() -> tokens.forPromotion(target)).isInstanceOf(VolumeException.class);

    Standby.Round retained =
        new Standby.Round(copy, failover.capture(), Instant.EPOCH, Duration.ZERO, 0);
    advance(13, 7, idle.withStandby(Standby.NONE.withRetained(List.of(retained))));
    assertThat(tokens.forPromotion(target)).isGreaterThan(round);
    assertThatThrownBy(() -> tokens.forRound(target)).isInstanceOf(VolumeException.class);
  }

  private void advance(long revision, long term, Resource... resources) {
    Snapshot.Header header =
        new Snapshot.Header(
            new Revision(revision),
            term,
            new Id(0, 1),
            1,
            Instant.EPOCH,
            List.of(),
            List.of(),
            List.of(),
            List.of(),
            List.of());
    state = Snapshot.restore(header, List.of(resources));
  }
}
