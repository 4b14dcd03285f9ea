package dev.skep.server.leader.volume;

import dev.skep.api.Id;
import dev.skep.api.state.ClusterState;
import java.util.Optional;
import java.util.function.LongUnaryOperator;
import java.util.function.Supplier;

/**
 * Maps a Raft term to the number by which nodes order leaders, which is a revision of that term.
 * The term itself would not do: it starts again in a restored cluster, whose leader the standby
 * copies would then reject. Revisions always increase.
 */
public final class FencingTokens implements LongUnaryOperator {
  private final Supplier<ClusterState> states;
  private long term = -1;
  private Optional<Id> leader = Optional.empty();
  private long token;

  /** Creates the mapping from a source of this manager's latest state. */
  public FencingTokens(Supplier<ClusterState> states) {
    this.states = states;
  }

  /**
   * Returns the token of a term, which does not change while the term lasts.
   *
   * @throws VolumeException if the term has ended
   */
  @Override
  public synchronized long applyAsLong(long requested) {
    ClusterState state = states.get();
    if (state.term() != requested) {
      throw new VolumeException("the leader has changed", true);
    }
    if (term != requested || !leader.equals(state.leader())) {
      term = requested;
      leader = state.leader();
      token = state.revision().value();
    }
    return token;
  }
}
