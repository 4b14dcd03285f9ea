package dev.skep.server.leader.volume;

import dev.skep.api.Id;
import dev.skep.api.model.Standby;
import dev.skep.api.model.Volume;
import dev.skep.api.state.ClusterState;
import dev.skep.api.volume.Standbys;
import dev.skep.api.volume.VolumeOperation.FailingOver;
import dev.skep.api.volume.VolumeOperation.Moving;
import java.util.function.Predicate;
import java.util.function.Supplier;
import java.util.stream.Stream;

/**
 * Issues the numbers by which a node orders the requests for a copy. A token is the revision of a
 * state in which its request was due. A node therefore rejects a delayed request once a later
 * operation has reached it, whether that has the same leader or another one.
 *
 * <p>The term would not do: it does not separate a round from the failover that interrupts it, and
 * it starts again in a restored cluster. Revisions always increase.
 */
@FunctionalInterface
public interface FencingTokens {
  /**
   * Returns the token of a request.
   *
   * @throws VolumeException if the term has ended, or the request is no longer due
   */
  long issue(long term, Predicate<ClusterState> isDue);

  /** Returns the tokens for a source of this manager's latest state. */
  static FencingTokens of(Supplier<ClusterState> states) {
    return (term, isDue) -> {
      ClusterState state = states.get();
      if (state.term() != term) {
        throw new VolumeException("the leader has changed", true);
      } else if (!isDue.test(state)) {
        throw new VolumeException("another operation has taken over the volume", true);
      }
      return state.revision().value();
    };
  }

  /** Returns the token of a request that is due throughout its term. */
  default long forTerm(long term) {
    return issue(term, _ -> true);
  }

  /** Returns the token of a round's pass, which any move or failover ends. */
  default long forRound(StandbyCopies.Target target) {
    return forVolume(
        target.term(),
        target.volume(),
        volume ->
            !volume.isRelocating()
                && Stream.ofNullable(Standbys.of(volume).target())
                    .anyMatch(copy -> copy.id().equals(target.copy())));
  }

  /** Returns the token of a move's pass to a node. */
  default long forMove(long term, String name, Id node) {
    return forVolume(
        term,
        name,
        volume -> Moving.of(volume).filter(it -> it.move().target().equals(node)).isPresent());
  }

  /** Returns the token for the promotion of a failover's copy, or of a retained round. */
  default long forPromotion(StandbyCopies.Target target) {
    return forVolume(
        target.term(),
        target.volume(),
        volume ->
            Stream.concat(
                    FailingOver.of(volume).map(it -> it.move().copy()).stream(),
                    Standbys.of(volume).retained().stream()
                        .map(Standby.Round::copy)
                        .map(Standby.Copy::id))
                .anyMatch(target.copy()::equals));
  }

  private long forVolume(long term, String name, Predicate<Volume> isDue) {
    return issue(term, state -> state.volumeByName(name).filter(isDue).isPresent());
  }
}
