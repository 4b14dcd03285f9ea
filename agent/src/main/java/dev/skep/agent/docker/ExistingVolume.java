package dev.skep.agent.docker;

import dev.skep.agent.runtime.RuntimeFailure;
import dev.skep.api.engine.VolumeOptions;
import dev.skep.api.model.ContainerSpec.Mount;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeSet;

/**
 * A volume that a node has already. An engine takes it for a mount of the same name, whatever
 * driver and options the mount asks for; so it is compared before, lest a task runs on other data
 * than its service says.
 *
 * @param name of the volume
 * @param driver as the engine tells it
 * @param options of the driver; none where the engine does not know them
 */
record ExistingVolume(String name, String driver, Map<String, String> options) {
  /** Marks what a stack declares; an external volume has no labels there. */
  private static final String STACK = "com.docker.stack.namespace";

  private static final String LATEST = ":latest";
  private static final String MOUNT_OPTIONS = "o";

  /** The volume of a name, if the node has it. */
  static Optional<ExistingVolume> find(DockerEngine engine, String name) throws RuntimeFailure {
    return engine
        .find(EngineRequest.get("/volumes/" + name))
        .map(found ->
            new ExistingVolume(
                name,
                found.at("Driver").isNull() ? VolumeOptions.LOCAL : found.at("Driver").text(),
                found.at("Options").pairs()));
  }

  /** Whether a mount says what its volume is to be like, instead of taking what there is. */
  static boolean isDescribed(Mount mount) {
    return mount.type() == Mount.Type.VOLUME
        && !mount.source().isEmpty()
        && (!mount.volumeDriver().isEmpty()
            || !mount.volumeOptions().isEmpty()
            || mount.volumeLabels().containsKey(STACK));
  }

  /**
   * Why a mount cannot have this volume, with the way out; empty when it can. Options are named and
   * not repeated: there may be a password in them.
   *
   * @param host the node's name
   */
  Optional<String> problem(Mount mount, String host) {
    List<String> different = new ArrayList<>();
    String wanted = mount.volumeDriver().isEmpty() ? VolumeOptions.LOCAL : mount.volumeDriver();
    if (!plain(wanted).equals(plain(driver))) {
      different.add("driver");
    }
    // Engines do not know the options of a plugin's volume that another engine has made.
    if (wanted.equals(VolumeOptions.LOCAL) || !options.isEmpty()) {
      different.addAll(differences(mount.volumeOptions()));
    }
    return different.isEmpty()
        ? Optional.empty()
        : Optional.of(
            ("volume %s exists on %s with other options: remove it or give it another name%s "
                    + "(different: %s)")
                .formatted(
                    name,
                    host,
                    isPlain(mount) ? ", or declare it as external to use it as it is" : "",
                    String.join(", ", different)));
  }

  private static boolean isPlain(Mount mount) {
    return mount.volumeDriver().isEmpty() && mount.volumeOptions().isEmpty();
  }

  private List<String> differences(Map<String, String> wanted) {
    TreeSet<String> names = new TreeSet<>(wanted.keySet());
    names.addAll(options.keySet());
    return names.stream()
        .filter(option -> !isSame(option, text(wanted, option), text(options, option)))
        .toList();
  }

  /** The order of mount options says nothing. */
  private static boolean isSame(String option, String one, String other) {
    return one.equals(other) || option.equals(MOUNT_OPTIONS) && sorted(one).equals(sorted(other));
  }

  private static List<String> sorted(String mountOptions) {
    return Arrays.stream(mountOptions.split(",")).map(String::strip).sorted().toList();
  }

  private static String text(Map<String, String> options, String name) {
    return options.getOrDefault(name, "");
  }

  private static String plain(String driver) {
    return driver.endsWith(LATEST)
        ? driver.substring(0, driver.length() - LATEST.length())
        : driver;
  }
}
