package dev.skep.agent.docker;

import static dev.skep.agent.docker.EngineModel.orEmpty;

import dev.skep.agent.runtime.RuntimeFailure;
import dev.skep.api.engine.PluginNames;
import dev.skep.api.engine.VolumeOptions;
import dev.skep.api.model.ContainerSpec.Mount;
import dev.skep.api.model.Stack;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.TreeSet;
import java.util.stream.Stream;

/**
 * A volume that already exists on the node. The engine reuses it for any mount with the same name,
 * even if the mount specifies a different driver or options. The agent checks for such mismatches
 * first, so that a task never uses the wrong data.
 *
 * @param name the volume name
 * @param driver the volume driver reported by the engine
 * @param options the driver options, or an empty map if the engine does not report them
 * @param stack the stack that created the volume, or empty if it is unknown
 */
record ExistingVolume(String name, String driver, Map<String, String> options, String stack) {
  /** Returns the volume with the given name, if it exists on the node. */
  static Optional<ExistingVolume> find(DockerEngine engine, String name) throws RuntimeFailure {
    return VolumeListing.Entry.find(engine, name)
        .map(found ->
            new ExistingVolume(
                name,
                Objects.requireNonNullElse(found.driver(), VolumeOptions.LOCAL),
                orEmpty(found.options()),
                Stack.nameIn(orEmpty(found.labels()))));
  }

  /**
   * Returns why the mount cannot use this volume, including a suggested fix, or empty if it can.
   * The message lists option names but not values, which may contain passwords.
   *
   * @param host the node's hostname
   */
  Optional<String> findMismatch(Mount mount, String host) {
    if (isNameCollision(Stack.nameIn(mount.volumeLabels()))) {
      return Optional.of(
          ("volume %s already exists on %s and belongs to stack %s: use a different name, or"
                  + " declare it as external to share it")
              .formatted(name, host, stack));
    }
    List<String> mismatched = new ArrayList<>();
    String desired = mount.volumeDriver().isEmpty() ? VolumeOptions.LOCAL : mount.volumeDriver();
    if (!PluginNames.areSame(desired, driver)) {
      mismatched.add("driver");
    }
    // The engine does not report the options of a plugin volume that was created through another
    // engine.
    if (desired.equals(VolumeOptions.LOCAL) || !options.isEmpty()) {
      mismatched.addAll(differences(mount.volumeOptions()));
    }
    return mismatched.isEmpty()
        ? Optional.empty()
        : Optional.of(
            ("volume %s already exists on %s with different options: to keep its data, restore the"
                    + " options or declare it as external; for a new volume, use a different name"
                    + " (mismatched: %s)")
                .formatted(name, host, String.join(", ", mismatched)));
  }

  /**
   * Returns whether two stacks derive the same name, as {@code a} and {@code a_b} do for {@code
   * a_b_data}. Admission decides about other names, which stacks may have shared for a long time.
   */
  private boolean isNameCollision(String otherStack) {
    return !stack.equals(otherStack)
        && Stream.of(stack, otherStack).allMatch(it -> !it.isEmpty() && name.startsWith(it + "_"));
  }

  private List<String> differences(Map<String, String> mountOptions) {
    Map<String, String> desired = VolumeOptions.normalize(mountOptions);
    Map<String, String> actual = VolumeOptions.normalize(options);
    TreeSet<String> names = new TreeSet<>(desired.keySet());
    names.addAll(actual.keySet());
    return names.stream().filter(it -> !Objects.equals(desired.get(it), actual.get(it))).toList();
  }
}
