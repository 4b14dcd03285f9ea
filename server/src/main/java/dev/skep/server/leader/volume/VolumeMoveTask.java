package dev.skep.server.leader.volume;

import dev.skep.api.model.Volume;
import dev.skep.api.state.Change;
import dev.skep.api.state.ClusterState;
import dev.skep.api.volume.VolumeMoves;
import dev.skep.api.volume.VolumeOperation.Moving;
import dev.skep.api.wire.rest.VolumeView;
import dev.skep.controllers.Observations;
import dev.skep.server.leader.runtime.LeaderTask;
import dev.skep.server.leader.runtime.TermContext;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.Collectors;

/**
 * Performs the volume moves that are in progress. The key of a move is the name of its first
 * volume, so a later move of the same volumes waits until the earlier one has ended its last step.
 * This class is thread-safe.
 */
public final class VolumeMoveTask implements LeaderTask<String> {
  private final NodeVolumes.Connector connector;
  private final VolumeTransfer transfer;
  private final StandbyCopies standbyCopies;
  private final Map<String, VolumeView.MoveStatus> statuses = new ConcurrentHashMap<>();
  private volatile Observations observations = Observations.none();

  public VolumeMoveTask(
      NodeVolumes.Connector connector, VolumeTransfer transfer, StandbyCopies standbyCopies) {
    this.standbyCopies = standbyCopies;
    this.connector = connector;
    this.transfer = transfer;
  }

  /** Receives the latest observations of the nodes, which include the results of image pulls. */
  public void observe(Observations latest) {
    observations = latest;
  }

  /** Returns the status of the move with the given first volume, if this manager performs it. */
  public Optional<VolumeView.MoveStatus> status(String name) {
    return Optional.ofNullable(statuses.get(name));
  }

  void setStatus(String name, VolumeView.MoveStatus status) {
    statuses.put(name, status);
  }

  void clearStatus(String name) {
    statuses.remove(name);
  }

  NodeVolumes.Connector connector() {
    return connector;
  }

  VolumeTransfer transfer() {
    return transfer;
  }

  StandbyCopies standbyCopies() {
    return standbyCopies;
  }

  Observations observations() {
    return observations;
  }

  @Override
  public String name() {
    return "volume-move";
  }

  @Override
  public Set<String> keys(ClusterState state) {
    return state
        .volumes()
        .flatMap(volume -> Moving.of(volume).stream())
        .map(it -> VolumeMoves.of(state, it.move().attempt()).getFirst().name())
        .collect(Collectors.toSet());
  }

  @Override
  public boolean affects(Change change, ClusterState state) {
    return (change.resource() instanceof Volume volume && volume.isRelocating())
        || (change instanceof Change.Updated(Volume before, _) && before.isRelocating());
  }

  @Override
  public Activity start(String name, TermContext context) {
    return new MoveActivity(context, this, name);
  }
}
