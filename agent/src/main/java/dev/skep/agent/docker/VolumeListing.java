package dev.skep.agent.docker;

import static dev.skep.agent.docker.EngineModel.orEmpty;

import com.fasterxml.jackson.annotation.JsonProperty;
import dev.skep.agent.runtime.RuntimeFailure;
import dev.skep.agent.runtime.VolumeStore;
import dev.skep.api.engine.VolumeOptions;
import dev.skep.api.model.Volume;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * The volumes in a response of {@code GET /volumes} or {@code GET /system/df}.
 *
 * <p>The engine cannot rename a volume or change its labels. An incomplete copy is therefore marked
 * by a second, empty volume whose name contains the ID in the copy's {@link #COPY_LABEL}.
 *
 * @param volumes the volumes, or null if there are none or if they are in {@code usage}
 * @param usage the volumes in the disk usage format of API 1.52 and later
 */
record VolumeListing(
    @JsonProperty("Volumes") @Nullable List<Entry> volumes,
    @JsonProperty("VolumeUsage") @Nullable Usage usage) {
  /** The label that holds the ID of the copy that created a volume. */
  static final String COPY_LABEL = "dev.skep.volume-copy";

  /**
   * The request for all volumes with their sizes. Engines before version 23 ignore the query and
   * also measure images and containers.
   */
  static final String WITH_SIZES = "/system/df?type=volume&verbose=true";

  private static final String MARKER_PREFIX = "skep-incomplete-";

  VolumeListing {
    requireNames(orEmpty(volumes));
  }

  record Usage(@JsonProperty("Items") @Nullable List<Entry> items) {
    Usage {
      requireNames(orEmpty(items));
    }
  }

  record UsageData(@JsonProperty("Size") long size) {}

  /** A volume, which is also the response of {@code GET /volumes/NAME}. */
  record Entry(
      @JsonProperty("Name") String name,
      @JsonProperty("Driver") @Nullable String driver,
      @JsonProperty("Mountpoint") @Nullable String mountpoint,
      @JsonProperty("Labels") @Nullable Map<String, String> labels,
      @JsonProperty("Options") @Nullable Map<String, String> options,
      @JsonProperty("UsageData") @Nullable UsageData usageData) {
    Entry {
      requireValues(orEmpty(labels).values());
      requireValues(orEmpty(options).values());
    }

    /** Returns the volume with the given name, or empty if the engine does not have it. */
    static Optional<Entry> find(DockerEngine engine, String name) throws RuntimeFailure {
      return engine.find("/volumes/" + EnginePaths.segment(name), Entry.class);
    }

    /** Returns whether the volume is a copy whose marker still exists on its engine. */
    boolean isIncomplete(DockerEngine engine) throws RuntimeFailure {
      return !copy().isEmpty() && find(engine, markerOf(copy())).isPresent();
    }

    /** Returns whether a prune can delete the volume. It skips volumes with driver options. */
    boolean isPrunable() {
      return isLocal() && orEmpty(options).isEmpty();
    }

    boolean isLocal() {
      return VolumeOptions.storesDataOnNode(orEmpty(driver), orEmpty(options));
    }

    /** Returns the ID of the copy that created the volume, or an empty string. */
    String copy() {
      return orEmpty(labels).getOrDefault(COPY_LABEL, "");
    }
  }

  /** Returns the name of the volume that marks a copy as incomplete. */
  static String markerOf(String copy) {
    return MARKER_PREFIX + copy;
  }

  /** Returns all volumes except for anonymous volumes and markers. */
  List<Entry> named() {
    return all().stream()
        .filter(volume -> !volume.name().startsWith(MARKER_PREFIX))
        .filter(volume -> !Volume.isAnonymous(volume.name()))
        .toList();
  }

  /** Returns the names of the volumes that are incomplete copies. */
  Set<String> incomplete() {
    Set<String> names = all().stream().map(Entry::name).collect(Collectors.toSet());
    return named().stream()
        .filter(volume -> !volume.copy().isEmpty() && names.contains(markerOf(volume.copy())))
        .map(Entry::name)
        .collect(Collectors.toSet());
  }

  /** Returns the names of the markers whose copies do not exist. */
  List<String> orphanedMarkers() {
    Set<String> used =
        all().stream().map(volume -> markerOf(volume.copy())).collect(Collectors.toSet());
    return all().stream()
        .map(Entry::name)
        .filter(name -> name.startsWith(MARKER_PREFIX) && !used.contains(name))
        .filter(name -> !name.startsWith(VolumeStore.PARKED_PREFIX))
        .toList();
  }

  private static void requireNames(List<Entry> volumes) {
    requireValues(volumes);
    requireValues(volumes.stream().map(Entry::name).toList());
  }

  /** Makes decoding fail if a value is null. The response can come from a compromised worker. */
  private static void requireValues(Collection<?> values) {
    values.forEach(value -> Objects.requireNonNull(value, "a value is null"));
  }

  /** Returns all volumes, including anonymous volumes and markers. */
  List<Entry> all() {
    return orEmpty(usage == null || usage.items() == null ? volumes : usage.items());
  }
}
