package dev.skep.server.ops.view;

import dev.skep.api.model.RebalanceStatus;
import dev.skep.api.model.Service;
import dev.skep.api.state.ClusterState;
import dev.skep.api.wire.rest.RebalanceView;
import dev.skep.controllers.task.RebalancePlan;
import java.util.Locale;
import org.jspecify.annotations.Nullable;

/** Renders the rebalance status and the planned moves of services. */
public final class RebalanceViews {
  private RebalanceViews() {}

  /** Returns the view of a service that exists in the state. */
  public static RebalanceView of(ClusterState state, Service service) {
    RebalancePlan plan = RebalancePlan.of(state, service, RebalancePlan.MAX_MOVES);
    String name = service.meta().name();
    @Nullable RebalanceStatus status = service.rebalance();
    return new RebalanceView(
        service.id().toString(),
        name,
        status == null ? "none" : status.state().name().toLowerCase(Locale.ROOT),
        status == null ? 0 : status.moved(),
        status == null ? "" : status.message(),
        plan.moves().stream()
            .map(move ->
                new RebalanceView.PlannedMove(
                    move.task().shortName(name),
                    move.source().meta().name(),
                    move.target().meta().name()))
            .toList(),
        plan.skipped());
  }
}
