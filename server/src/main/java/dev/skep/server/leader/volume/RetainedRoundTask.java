package dev.skep.server.leader.volume;

import dev.skep.admission.volume.StandbyAdmission;
import dev.skep.api.Id;
import dev.skep.api.model.DivergedCopy;
import dev.skep.api.model.Node;
import dev.skep.api.model.Standby;
import dev.skep.api.model.Volume;
import dev.skep.api.state.Change;
import dev.skep.api.state.ClusterState;
import dev.skep.api.volume.Standbys;
import dev.skep.server.leader.runtime.LeaderTask;
import dev.skep.server.leader.runtime.NextStep;
import dev.skep.server.leader.runtime.TermContext;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.stream.Collectors;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Turns the {@linkplain Standby#retained retained} rounds of a volume into diverged copies, which
 * users can mount and delete. This also frees the volume's name on their nodes. It deletes no data.
 */
public final class RetainedRoundTask implements LeaderTask<RetainedRoundTask.Key> {
  /** Delay after a failure. Changes do not shorten it, so that no node is queried in a loop. */
  private static final Duration RETRY_DELAY = Duration.ofSeconds(5);

  private static final Logger LOG = LoggerFactory.getLogger(RetainedRoundTask.class);

  private final NodeVolumes.Connector connector;
  private final StandbyCopies copies;

  /** A retained round on a node that is ready. */
  public record Key(String volume, Standby.Round round) {
    @Override
    public String toString() {
      return volume + " on " + round.copy().hostname();
    }
  }

  public RetainedRoundTask(NodeVolumes.Connector connector, StandbyCopies copies) {
    this.connector = connector;
    this.copies = copies;
  }

  @Override
  public String name() {
    return "retained-round";
  }

  @Override
  public Set<Key> keys(ClusterState state) {
    return state
        .standbyVolumes()
        .flatMap(volume ->
            Standbys.of(volume).retained().stream()
                .filter(round ->
                    state
                        .node(round.copy().node())
                        .filter(it -> it.status().state() == Node.State.READY)
                        .isPresent())
                .map(round -> new Key(volume.name(), round)))
        .collect(Collectors.toSet());
  }

  @Override
  public boolean affects(Change change, ClusterState state) {
    return change.resource() instanceof Node
        || (change.resource() instanceof Volume && !Standbys.isRoundResult(change));
  }

  @Override
  public Activity start(Key key, TermContext context) {
    AtomicBoolean logged = new AtomicBoolean();
    return () -> {
      try {
        Optional<String> name = setAside(key, context);
        context.commitWithRetry(
            StandbyAdmission.OPERATION,
            (state, request) ->
                StandbyAdmission.recordSetAside(state, request, key.volume(), key.round(), name));
        return NextStep.ON_CHANGE;
      } catch (VolumeException e) {
        if (!logged.getAndSet(true)) {
          LOG.warn(
              "cannot rename the standby copy of volume {}; will retry: {}", key, e.getMessage());
        }
        context.sleep(RETRY_DELAY);
        return NextStep.NOW;
      }
    };
  }

  /** Returns the new name, or empty if the copy no longer holds any round. */
  private Optional<String> setAside(Key key, TermContext context) throws InterruptedException {
    Standby.Copy copy = key.round().copy();
    var target = new StandbyCopies.Target(copy.node(), key.volume(), copy.id(), context.term());
    String name = DivergedCopy.nameAt(key.volume(), key.round().capturedAt());
    boolean begun;
    try (NodeVolumes node = NodeVolumes.connect(connector, context.confirmedState(), copy.node())) {
      begun = node.get(volumes -> volumes.inspect(name)).isPresent();
    }
    if (!begun) {
      List<Id> held = copies.rounds(target).stream().map(StandbyCopies.Round::capture).toList();
      if (held.isEmpty()) {
        return Optional.empty();
      }
      copies.promote(
          target, held.contains(key.round().capture()) ? key.round().capture() : held.getFirst());
    }
    copies.setAside(target, name);
    return Optional.of(name);
  }
}
