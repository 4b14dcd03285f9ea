package dev.skep.server.ops.volumes;

import dev.skep.admission.volume.FailoverAdmission;
import dev.skep.admission.volume.VolumeLookup;
import dev.skep.api.model.Volume;
import dev.skep.api.state.ClusterState;
import dev.skep.api.store.Store;
import dev.skep.api.volume.Failovers;
import dev.skep.api.wire.rest.FailoverView;
import dev.skep.server.ops.access.Authorizer;
import dev.skep.server.ops.access.ChangeRequest;
import dev.skep.server.ops.access.Permission;
import java.time.Instant;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.atomic.AtomicReference;
import java.util.stream.Stream;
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
   * @param force whether to accept the risks that the preview names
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
    FailoverAdmission.Preview preview = FailoverAdmission.preview(state, name);
    List<Volume> group = preview.group();
    return new FailoverView(
        group.stream().map(Volume::name).toList(),
        group.getFirst().hostname(),
        preview.target().toString(),
        VolumeLookup.hostname(state, preview.target()),
        preview.capturedAt(),
        Failovers.primary(state, group).map(node -> node.status().downSince()).orElse(null),
        Stream.concat(
                preview.warnings().stream(), FailoverAdmission.describeOtherData(state, group))
            .toList());
  }
}
