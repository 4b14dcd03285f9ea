package dev.skep.admission.service;

import dev.skep.api.Id;
import dev.skep.api.model.ServiceSpec;
import dev.skep.api.model.ServiceSpec.UpdatePolicy.Order;
import dev.skep.api.model.Task;
import dev.skep.api.model.Volume;
import dev.skep.api.state.ClusterState;
import dev.skep.api.state.DataMount;
import dev.skep.api.state.DataMount.Storage;
import dev.skep.api.state.SlotVolumes;
import dev.skep.api.state.TaskData;
import java.util.List;
import java.util.stream.Stream;

/** Explains how a change affects the anonymous volumes of a service. */
final class AnonymousVolumeWarnings {
  private AnonymousVolumeWarnings() {}

  /** Returns a warning if a removed service with the same name has left anonymous volumes. */
  static Stream<String> ofCreation(ClusterState state, String service) {
    List<Volume> left = SlotVolumes.ofServiceName(state, service);
    String others = left.size() > 1 ? " (and %d more)".formatted(left.size() - 1) : "";
    return left.stream()
        .limit(1)
        .map(volume ->
            ("service %s starts with new anonymous volumes; the data of the removed service remains"
                    + " in volume %s%s, which you can mount as an external volume, or delete with"
                    + " 'skep volume rm'")
                .formatted(service, volume.name(), others));
  }

  /** Returns the warnings for a change that replaces the tasks of a service. */
  static Stream<String> of(ClusterState state, Id service, ServiceSpec next) {
    TaskData data = TaskData.of(state, service, next);
    Stream<String> order =
        data.kept(Storage.ANONYMOUS_VOLUME).stream()
            .filter(_ -> next.update().order() == Order.START_FIRST)
            .filter(_ -> !next.defaulted().updateOrder())
            .limit(1)
            .map(mount ->
                ("service %s uses stop-first instead of start-first, because its next task gets the"
                        + " anonymous volume at %s; if it does not need that data, declare the path"
                        + " disposable under 'x-skep.data'")
                    .formatted(next.name(), mount.target()));
    Stream<String> replaced =
        data.mounts().stream()
            .filter(mount -> mount.storage() != Storage.ANONYMOUS_VOLUME && mount.isKept())
            .flatMap(mount -> ofReplacement(state, service, next, mount));
    return Stream.concat(order, replaced);
  }

  private static Stream<String> ofReplacement(
      ClusterState state, Id service, ServiceSpec next, DataMount mount) {
    return state
        .tasksOfService(service)
        .filter(Task::shouldRun)
        .flatMap(task -> SlotVolumes.of(state, task).stream())
        .filter(volume -> SlotVolumes.nameOf(volume).isFor(mount.target()))
        .map(Volume::name)
        .filter(name -> !name.equals(mount.source()))
        .sorted()
        .limit(1)
        .map(name ->
            ("service %s mounts %s at %s, so it starts without the data that it has there now; that"
                    + " data remains in volume %s, which you can mount as an external volume instead")
                .formatted(next.name(), mount.source(), mount.target(), name));
  }
}
