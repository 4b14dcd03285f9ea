package dev.skep.server.leader.volume;

import dev.skep.api.model.Volume;
import dev.skep.api.state.Change;
import dev.skep.api.state.ClusterState;
import dev.skep.server.leader.runtime.LeaderTask;
import dev.skep.server.leader.runtime.TermContext;
import java.util.Set;
import java.util.stream.Collectors;

/**
 * Performs the volume moves that are in progress. The keys are the names of the volumes, so a later
 * move of a volume waits until the earlier one has cleaned up.
 */
public final class VolumeMoveTask implements LeaderTask<String> {
  private final NodeVolumes.Connector connector;

  public VolumeMoveTask(NodeVolumes.Connector connector) {
    this.connector = connector;
  }

  @Override
  public String name() {
    return "volume-move";
  }

  @Override
  public Set<String> keys(ClusterState state) {
    return state
        .volumes()
        .filter(volume -> volume.move() != null)
        .map(Volume::name)
        .collect(Collectors.toSet());
  }

  @Override
  public boolean affects(Change change, ClusterState state) {
    return (change.resource() instanceof Volume volume && volume.move() != null)
        || (change instanceof Change.Updated(Volume before, _) && before.move() != null);
  }

  @Override
  public Activity start(String name, TermContext context) {
    return new MoveActivity(context, connector, name);
  }
}
