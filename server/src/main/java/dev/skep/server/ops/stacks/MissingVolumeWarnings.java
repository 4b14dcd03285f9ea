package dev.skep.server.ops.stacks;

import dev.skep.admission.decision.AdmissionWarning;
import dev.skep.admission.decision.AdmittedRequest;
import dev.skep.api.engine.Placeholder;
import dev.skep.api.intent.DesiredObjects;
import dev.skep.api.model.ChangeRisk;
import dev.skep.api.model.ContainerSpec.Mount;
import dev.skep.api.model.ServiceSpec;
import dev.skep.api.model.Stack;
import dev.skep.api.state.ClusterState;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.Stream;

/**
 * Warns about external volumes that no node reports. Docker Compose refuses to start such a
 * project, whereas a node creates an empty volume, as in Swarm.
 *
 * <p>A node that is down counts with its last report. A volume that exists but has not been
 * reported counts as missing, because the scheduler would not find it either.
 */
final class MissingVolumeWarnings {
  private MissingVolumeWarnings() {}

  /**
   * Returns the request with a warning for each missing volume that the stacks mount and do not
   * create.
   *
   * @param requiresForce whether a volume requires force, unless a service already mounts it
   */
  static AdmittedRequest addTo(
      ClusterState state, DesiredObjects desired, AdmittedRequest admitted, boolean requiresForce) {
    Set<String> external = new TreeSet<>();
    Set<String> created = new TreeSet<>();
    desired.stacks().stream()
        .flatMap(stack -> stack.services().stream())
        .flatMap(MissingVolumeWarnings::namedVolumes)
        .forEach(mount ->
            (mount.volumeLabels().containsKey(Stack.NAMESPACE_LABEL) ? created : external)
                .add(mount.source()));
    external.removeAll(created);
    Stream<AdmissionWarning> warnings =
        external.stream()
            .filter(name -> isMissing(state, name))
            .map(name ->
                new AdmissionWarning(
                    ChangeRisk.VOLUME_MISSING,
                    ("no node reports the external volume %s, so tasks would start with an empty"
                            + " one; check its name with 'skep volume ls', and that its node is ready")
                        .formatted(name),
                    requiresForce && !isMounted(state, name)));
    return admitted.withWarnings(Stream.concat(admitted.warnings().stream(), warnings).toList());
  }

  private static Stream<Mount> namedVolumes(ServiceSpec spec) {
    return spec.task().container().mounts().stream()
        .filter(mount -> mount.type() == Mount.Type.VOLUME && !mount.source().isEmpty());
  }

  private static boolean isMounted(ClusterState state, String name) {
    return state
        .activeServices()
        .flatMap(service -> state.spec(service.id()).stream())
        .flatMap(MissingVolumeWarnings::namedVolumes)
        .anyMatch(mount -> mount.source().equals(name));
  }

  private static boolean isMissing(ClusterState state, String name) {
    return Placeholder.replaceAll(name, "").equals(name)
        && state.volumeByName(name).isEmpty()
        && state
            .nodes()
            .flatMap(node -> Stream.ofNullable(node.description().volumes()))
            .noneMatch(it -> it.local().contains(name) || it.nonLocal().contains(name));
  }
}
