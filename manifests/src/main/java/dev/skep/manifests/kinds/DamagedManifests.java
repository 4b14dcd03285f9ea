package dev.skep.manifests.kinds;

import dev.skep.api.wire.json.Mapping;
import dev.skep.manifests.ReadResult;
import dev.skep.manifests.input.Source;
import dev.skep.manifests.tree.Problems;
import dev.skep.manifests.yaml.YamlReader;
import java.util.List;
import java.util.Set;
import java.util.stream.Collectors;

/**
 * Finds the mounted YAML files that may be damaged manifests. A truncated manifest cannot be
 * distinguished from an application's template, so such a file is mounted but prevents pruning.
 */
public final class DamagedManifests {
  /** The top-level keys with which a manifest can start, in addition to {@code x-} keys. */
  private static final Set<String> FIRST_KEYS =
      Set.of(
          "name",
          "version",
          "services",
          "jobs",
          "networks",
          "volumes",
          "secrets",
          "configs",
          "metadata",
          "spec");

  private DamagedManifests() {}

  /**
   * Returns the files that were skipped because a service mounts them, and that may be damaged
   * manifests.
   *
   * @param result the result of {@link ApplySetReader#read} for the files
   */
  public static List<ManifestFile> find(List<ManifestFile> files, ReadResult result) {
    Set<String> read = result.sources().stream().map(Source::name).collect(Collectors.toSet());
    return files.stream()
        .filter(file -> !read.contains(file.name()) && mayBeManifest(file))
        .toList();
  }

  /**
   * Returns the error message for such a file, without its name.
   *
   * @param pruned describes an object that would be pruned, such as {@code stack blog}
   */
  public static String describe(String pruned) {
    return ("this mounted file may be a damaged manifest that defined %s, so nothing was pruned;"
            + " repair the file, or list it in .skepignore if it is not a manifest")
        .formatted(pruned);
  }

  private static boolean mayBeManifest(ManifestFile file) {
    Problems problems = new Problems();
    List<Mapping> documents =
        new YamlReader(problems).readAll(file.name(), file.text()).orElse(List.of());
    Set<String> keys =
        documents.stream()
            .flatMap(document -> document.entries().keySet().stream())
            .collect(Collectors.toSet());
    return problems.hasErrors()
        || keys.stream().allMatch(key -> FIRST_KEYS.contains(key) || key.startsWith("x-"))
        // The key that identifies a complete manifest can be misspelled.
        || keys.contains("kind")
        || ApplySetReader.WORKLOAD_KEY.matcher(file.text()).find();
  }
}
