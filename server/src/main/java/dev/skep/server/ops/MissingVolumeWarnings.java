package dev.skep.server.ops;

import dev.skep.api.intent.DesiredObjects;
import dev.skep.api.intent.Problem;
import dev.skep.api.model.ContainerSpec.Mount;
import dev.skep.api.model.Stack;
import dev.skep.api.model.VolumeInventory;
import dev.skep.api.state.ClusterState;
import dev.skep.api.validation.engine.Placeholder;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/**
 * Warns about external volumes that no node has. Docker Compose refuses to start such a project,
 * whereas a node creates an empty volume, as in Swarm.
 */
final class MissingVolumeWarnings {
  private MissingVolumeWarnings() {}

  /** Returns a warning for each missing volume that the stacks mount and do not create. */
  static List<Problem> of(ClusterState state, DesiredObjects desired) {
    Set<String> external = new TreeSet<>();
    Set<String> created = new TreeSet<>();
    desired.stacks().stream()
        .flatMap(stack -> stack.services().stream())
        .flatMap(spec -> spec.task().container().mounts().stream())
        .filter(mount -> mount.type() == Mount.Type.VOLUME && !mount.source().isEmpty())
        .forEach(mount ->
            (mount.volumeLabels().containsKey(Stack.NAMESPACE_LABEL) ? created : external)
                .add(mount.source()));
    external.removeAll(created);
    return external.stream()
        .filter(name -> isMissing(state, name))
        .map(name ->
            new Problem(
                Problem.Severity.WARNING,
                "",
                0,
                0,
                ("no node reports the external volume %s, so tasks start with an empty one; if it"
                        + " should have data, check its name with 'skep volume ls'")
                    .formatted(name)))
        .toList();
  }

  private static boolean isMissing(ClusterState state, String name) {
    return Placeholder.replaceAll(name, "").equals(name)
        && state.volumeByName(name).isEmpty()
        && state.nodes().allMatch(node -> lacks(node.description().volumes(), name));
  }

  /** Returns false if the inventory is unknown or incomplete. */
  private static boolean lacks(@Nullable VolumeInventory inventory, String name) {
    return inventory != null
        && !inventory.truncated()
        && !inventory.local().contains(name)
        && !inventory.nonLocal().contains(name);
  }
}
