package dev.skep.server.ops.status;

import dev.skep.api.model.WarningReason;
import dev.skep.api.state.ClusterState;
import dev.skep.api.state.SlotVolumes;
import dev.skep.api.wire.rest.StatusView.Warning;
import java.util.List;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** Names the data of anonymous volumes that a service has continued without. */
final class SlotVolumeWarnings {
  /** Maximum number of volumes to report. A lost node can leave one for each of its tasks. */
  private static final int MAX_VOLUMES = 10;

  private SlotVolumeWarnings() {}

  static Stream<Warning> of(ClusterState state) {
    List<SlotVolumes.Copy> copies = SlotVolumes.leftBehind(state);
    String others =
        copies.stream()
            .skip(MAX_VOLUMES)
            .map(copy -> copy.node().meta().name())
            .distinct()
            .sorted()
            .collect(Collectors.joining(", "));
    String message =
        "%d more anonymous volumes have stayed behind on %s; to list them, run 'skep volume ls'"
            .formatted(copies.size() - MAX_VOLUMES, others);
    return Stream.concat(
        describe(copies),
        others.isEmpty()
            ? Stream.empty()
            : Stream.of(Warning.of(WarningReason.VOLUME_LEFT_BEHIND, message)));
  }

  private static Stream<Warning> describe(List<SlotVolumes.Copy> copies) {
    return copies.stream()
        .limit(MAX_VOLUMES)
        .map(copy ->
            Warning.of(
                WarningReason.VOLUME_LEFT_BEHIND,
                ("task %1$s.%2$s has continued without its data in volume %3$s on node %4$s%5$s; to"
                        + " use that data, mount the volume as an external one; if the service does"
                        + " not need it, run 'skep volume rm --force --node %4$s %3$s'")
                    .formatted(
                        copy.name().service(),
                        copy.name().slot(),
                        copy.name(),
                        copy.node().meta().name(),
                        copy.node().isDown() ? ", which is down" : "")));
  }
}
