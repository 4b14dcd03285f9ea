package dev.skep.server.ops.stacks;

import dev.skep.admission.decision.ObjectLookup;
import dev.skep.admission.service.RebalanceAdmission;
import dev.skep.api.model.Service;
import dev.skep.api.model.ServiceSpec.Mode;
import dev.skep.api.state.ClusterState;
import dev.skep.api.wire.rest.RebalanceView;
import dev.skep.controllers.slots.ServiceSlots;
import dev.skep.controllers.task.RebalancePlan;
import dev.skep.server.ops.access.Authorizer;
import dev.skep.server.ops.access.ChangeRequest;
import dev.skep.server.ops.view.RebalanceViews;
import java.util.Comparator;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Function;

/** Starts and previews rebalances. A service that no move would improve is not changed. */
public final class RebalanceOperations {
  private final Authorizer authorizer;

  public RebalanceOperations(Authorizer authorizer) {
    this.authorizer = authorizer;
  }

  /** Rebalances one service. A deployer can select only the services of its own stacks. */
  public CompletionStage<RebalanceView.StartResponse> rebalance(String ref, boolean dryRun) {
    ChangeRequest change = authorizer.changeStacks();
    return start(
        change,
        dryRun,
        state -> {
          Service service = ObjectLookup.service(state, ref);
          change.requireManaged(service);
          return List.of(service);
        });
  }

  /** Rebalances all replicated services. */
  public CompletionStage<RebalanceView.StartResponse> rebalanceAll(boolean dryRun) {
    return start(
        authorizer.change(),
        dryRun,
        state ->
            state
                .activeServices()
                .filter(service -> ServiceSlots.hasMode(state, service.id(), Mode.Replicated.class))
                .sorted(Comparator.comparing(service -> service.meta().name()))
                .toList());
  }

  private static CompletionStage<RebalanceView.StartResponse> start(
      ChangeRequest change, boolean dryRun, Function<ClusterState, List<Service>> selection) {
    Function<ClusterState, RebalanceView.StartResponse> plan =
        state ->
            new RebalanceView.StartResponse(
                selection.apply(state).stream()
                    .map(service -> RebalanceViews.of(state, service))
                    .toList());
    return dryRun
        ? change.evaluate(plan.andThen(CompletableFuture::completedStage))
        : change
            .submit((state, request) ->
                RebalanceAdmission.start(request, uneven(state, selection.apply(state))))
            .thenApply(submitted -> plan.apply(submitted.committed().state()));
  }

  private static List<Service> uneven(ClusterState state, List<Service> services) {
    return services.stream()
        .filter(service -> !RebalancePlan.of(state, service, 1).moves().isEmpty())
        .toList();
  }
}
