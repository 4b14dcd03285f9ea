package dev.skep.api.engine;

import dev.skep.api.Id;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.regex.Pattern;
import java.util.stream.Collectors;

/**
 * Validates options of the built-in {@code local} volume driver in the same way as Docker Engine
 * 20.10 to 28 does when it creates a volume. Options of other drivers are not validated.
 */
public final class VolumeOptions {
  /** Name of the default volume driver. */
  public static final String LOCAL = "local";

  private static final String TYPE = "type";
  private static final String DEVICE = "device";
  private static final String MOUNT_OPTIONS = "o";
  private static final List<String> SUPPORTED_OPTIONS =
      List.of(TYPE, DEVICE, MOUNT_OPTIONS, "size");

  /** File system types whose data is on a server or in memory. */
  private static final Pattern NON_LOCAL_TYPE =
      Pattern.compile(
          "nfs4?|cifs|smb.*|ceph|glusterfs|lustre|beegfs|gfs2|ocfs2|9p|virtiofs|davfs|fuse\\..*|tmpfs|ramfs");

  private VolumeOptions() {}

  /**
   * Returns whether a volume keeps its data on the node's own disks. Returns false for network file
   * systems, tmpfs, and volume plugins.
   *
   * @param driver the volume driver; empty means {@code local}
   * @param options the options for that driver
   */
  public static boolean storesDataOnNode(String driver, Map<String, String> options) {
    return isLocal(driver)
        && (options.isEmpty()
            || !(NON_LOCAL_TYPE.matcher(options.getOrDefault(TYPE, "")).matches()
                || ("," + options.getOrDefault(MOUNT_OPTIONS, "")).contains(",addr=")));
  }

  /** Returns whether the options make a volume a file system in memory. */
  public static boolean storesDataInMemory(Map<String, String> options) {
    return List.of("tmpfs", "ramfs").contains(options.getOrDefault(TYPE, ""));
  }

  /**
   * Returns options in a form for comparison: without empty values, and with sorted mount options.
   */
  public static SortedMap<String, String> normalize(Map<String, String> options) {
    SortedMap<String, String> normalized = new TreeMap<>(options);
    normalized.values().removeIf(String::isEmpty);
    normalized.computeIfPresent(
        MOUNT_OPTIONS,
        (_, value) ->
            Arrays.stream(value.split(","))
                .map(String::strip)
                .sorted()
                .collect(Collectors.joining(",")));
    return normalized;
  }

  /** Returns a short digest that is equal for equivalent options, or empty if there are none. */
  public static Optional<String> digest(Map<String, String> options) {
    return Optional.of(normalize(options))
        .filter(normalized -> !normalized.isEmpty())
        .map(normalized -> Id.derive(new Id(0, 0), normalized.toString()).toString());
  }

  /**
   * Validates an option name. Returns an error message with a suggestion, or empty if the driver
   * supports the option.
   */
  public static Optional<String> validateOptionName(String driver, String name) {
    if (!isLocal(driver) || SUPPORTED_OPTIONS.contains(name)) {
      return Optional.empty();
    }
    String suggestion = SpellingSuggester.suggestion(name, SUPPORTED_OPTIONS);
    return Optional.of(
        "the local volume driver has no option '"
            + name
            + "'"
            + (suggestion.isEmpty()
                ? "; supported options: " + String.join(", ", SUPPORTED_OPTIONS)
                : suggestion));
  }

  /**
   * Checks that no required volume driver option is missing, since some options depend on others.
   * Returns an error message with an example, or empty if nothing is missing.
   */
  public static Optional<String> checkRequiredOptions(String driver, Map<String, String> options) {
    if (!isLocal(driver) || !SUPPORTED_OPTIONS.containsAll(options.keySet())) {
      return Optional.empty();
    }
    boolean hasMountOptions =
        has(options, TYPE) || has(options, DEVICE) || has(options, MOUNT_OPTIONS);
    for (String required : List.of(TYPE, DEVICE)) {
      if (hasMountOptions && !has(options, required)) {
        return Optional.of(
            "the local volume driver also requires the option '"
                + required
                + "', for example {type: tmpfs, device: tmpfs, o: size=64m} or {type: none, device:"
                + " /srv/data, o: bind}");
      }
    }
    return Optional.empty();
  }

  private static boolean has(Map<String, String> options, String name) {
    return !options.getOrDefault(name, "").isEmpty();
  }

  private static boolean isLocal(String driver) {
    return driver.isEmpty() || driver.equals(LOCAL);
  }
}
