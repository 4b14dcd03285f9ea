package dev.skep.server.leader.volume;

import dev.skep.admission.volume.StandbyAdmission;
import dev.skep.api.Id;
import dev.skep.api.model.Node;
import dev.skep.api.model.Standby;
import dev.skep.api.model.Volume;
import dev.skep.api.state.Change;
import dev.skep.api.state.ClusterState;
import dev.skep.api.volume.Standbys;
import dev.skep.controllers.volume.RetainedRoundPlanner;
import dev.skep.server.leader.runtime.LeaderTask;
import dev.skep.server.leader.runtime.NextStep;
import dev.skep.server.leader.runtime.TermContext;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.atomic.AtomicBoolean;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Turns the {@linkplain Standby#retained retained} rounds of a volume into diverged copies, which
 * users can mount and delete. This also frees the volume's name on their nodes. It deletes no data.
 */
public final class RetainedRoundTask implements LeaderTask<RetainedRoundPlanner.Entry> {
  /** Delay after a failure. Changes do not shorten it, so that no node is queried in a loop. */
  private static final Duration RETRY_DELAY = Duration.ofSeconds(5);

  private static final Logger LOG = LoggerFactory.getLogger(RetainedRoundTask.class);

  private final NodeVolumes.Connector connector;
  private final StandbyCopies copies;

  public RetainedRoundTask(NodeVolumes.Connector connector, StandbyCopies copies) {
    this.connector = connector;
    this.copies = copies;
  }

  @Override
  public String name() {
    return "retained-round";
  }

  @Override
  public Set<RetainedRoundPlanner.Entry> keys(ClusterState state) {
    return Set.copyOf(RetainedRoundPlanner.due(state));
  }

  @Override
  public boolean affects(Change change, ClusterState state) {
    return change.resource() instanceof Node
        || (change.resource() instanceof Volume && !Standbys.isRoundResult(change));
  }

  @Override
  public Activity start(RetainedRoundPlanner.Entry key, TermContext context) {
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
  private Optional<String> setAside(RetainedRoundPlanner.Entry key, TermContext context)
      throws InterruptedException {
    Standby.Copy copy = key.round().copy();
    var target = new StandbyCopies.Target(copy.node(), key.volume(), copy.id(), context.term());
    String name = key.newName();
    boolean begun;
    try (NodeVolumes node = NodeVolumes.connect(connector, context.confirmedState(), copy.node())) {
      begun = node.get(volumes -> volumes.inspect(name)).isPresent();
    }
    List<Id> held =
        begun
            ? List.of()
            : copies.rounds(target).stream().map(StandbyCopies.Round::capture).toList();
    if (!(RetainedRoundPlanner.plan(key, begun, held)
        instanceof RetainedRoundPlanner.Rename rename)) {
      return Optional.empty();
    }
    if (rename.promote().isPresent()) {
      copies.promote(target, rename.promote().get());
    }
    copies.setAside(target, name);
    return Optional.of(name);
  }
}
