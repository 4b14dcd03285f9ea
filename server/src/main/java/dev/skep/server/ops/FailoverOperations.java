package dev.skep.server.ops;

import dev.skep.admission.decision.AdmissionWarning;
import dev.skep.admission.decision.Request;
import dev.skep.admission.volume.FailoverAdmission;
import dev.skep.admission.volume.VolumeLookup;
import dev.skep.api.Id;
import dev.skep.api.model.Failover;
import dev.skep.api.model.Node;
import dev.skep.api.model.Volume;
import dev.skep.api.state.ClusterState;
import dev.skep.api.store.Store;
import dev.skep.api.volume.Failovers;
import dev.skep.api.wire.rest.FailoverView;
import dev.skep.controllers.placement.FailoverTargets;
import java.time.Instant;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.atomic.AtomicReference;
import org.jspecify.annotations.Nullable;

/** Previews and starts the failover of a volume to its standby copy. */
public final class FailoverOperations {
  private final Authorizer authorizer;

  FailoverOperations(Authorizer authorizer) {
    this.authorizer = authorizer;
  }

  /** Returns the failover that {@link #start} would begin or find, and fails if there is none. */
  public CompletionStage<FailoverView> preview(String name) {
    Store store = authorizer.cluster(Permission.CLUSTER_READ).store();
    return VolumeOperations.blocking(() -> view(VolumeOperations.latest(store), name));
  }

  /**
   * Starts a failover, which the leader performs in the background.
   *
   * @param notBefore the earliest time of a copy to accept, or null to accept any
   * @param force whether to start although a task on the primary cannot be fenced, or a snapshot is
   *     newer
   */
  public CompletionStage<FailoverView> start(
      String name, @Nullable Instant notBefore, boolean force) {
    ChangeRequest change = authorizer.change().withForce(force);
    AtomicReference<FailoverView> started = new AtomicReference<>();
    return change
        .submitConfirmed((state, request) -> {
          started.set(view(state, name));
          return FailoverAdmission.start(state, request, name, notBefore);
        })
        .thenApply(_ -> Objects.requireNonNull(started.get()));
  }

  private static FailoverView view(ClusterState state, String name) {
    List<Volume> group = FailoverAdmission.select(state, name);
    Volume first = group.getFirst();
    Optional<Failover> running = first.failover();
    if (running.isEmpty()) {
      FailoverTargets.findObstacle(state, group)
          .ifPresent(cause -> {
            Node standby = Failovers.standby(state, group);
            throw FailoverAdmission.refusal(
                name,
                cause,
                standby.availability() == Node.Availability.ACTIVE
                    ? "Change the service or the node first."
                    : "Run 'skep node update --availability active %s' first."
                        .formatted(standby.meta().name()));
          });
    }
    Id target =
        running.isPresent()
            ? Objects.requireNonNull(first.move()).target()
            : Failovers.standby(state, group).id();
    return new FailoverView(
        group.stream().map(Volume::name).toList(),
        first.hostname(),
        target.toString(),
        VolumeLookup.hostname(state, target),
        running
            .map(Failover::capturedAt)
            .orElseGet(() -> Failovers.round(state, group).capturedAt()),
        Failovers.primary(state, group).map(node -> node.status().downSince()).orElse(null),
        FailoverAdmission.start(state, new Request(new Id(0, 0), state.time(), ""), name, null)
            .warnings()
            .stream()
            .map(AdmissionWarning::message)
            .toList());
  }
}
