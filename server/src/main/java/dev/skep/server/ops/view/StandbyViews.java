package dev.skep.server.ops.view;

import dev.skep.api.model.Standby;
import dev.skep.api.model.Volume;
import dev.skep.api.state.ClusterState;
import dev.skep.api.volume.Standbys;
import dev.skep.api.wire.rest.HealthView;
import dev.skep.api.wire.rest.ReasonView;
import dev.skep.api.wire.rest.StandbyView;
import dev.skep.controllers.health.StandbyHealth;
import java.time.Instant;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;

/** Builds the API views of standby copies. */
public final class StandbyViews {
  private StandbyViews() {}

  /** Returns the standby of each volume that needs one, sorted by the volume's name. */
  public static Map<String, StandbyView> all(ClusterState state, Instant now) {
    Map<String, StandbyView> views = new TreeMap<>();
    for (Standbys.Group group : Standbys.groups(state)) {
      HealthView health = new StandbyHealth(state, group).at(now);
      group.volumes().forEach(volume -> views.put(volume.name(), of(group, volume, health)));
    }
    return views;
  }

  private static StandbyView of(Standbys.Group group, Volume volume, HealthView health) {
    Standby standby = Standbys.of(volume);
    // A round counts only if all volumes of the group have it.
    Optional<Standby.Round> round = group.latest().map(_ -> standby.latest());
    String target = standby.target() == null ? "" : standby.target().hostname();
    return new StandbyView(
        round.map(it -> it.copy().hostname()).orElse(target),
        target,
        round.map(Standby.Round::capturedAt).orElse(null),
        round.map(it -> it.pause().toMillis()).orElse(null),
        round.map(Standby.Round::bytes).orElse(0L),
        standby.skippedRounds(),
        group.problem().map(ReasonView::of).orElse(null),
        health.is(HealthView.DEGRADED),
        health);
  }
}
