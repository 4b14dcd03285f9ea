package dev.skep.manifests.kinds;

import dev.skep.api.intent.DesiredObjects;
import dev.skep.api.intent.ObjectName;
import dev.skep.api.wire.json.Mapping;
import dev.skep.manifests.ReadOptions;
import dev.skep.manifests.ReadResult;
import dev.skep.manifests.input.Environment;
import dev.skep.manifests.input.Inputs;
import dev.skep.manifests.input.Source;
import dev.skep.manifests.support.FeatureCheck;
import dev.skep.manifests.tree.Problems;
import dev.skep.manifests.yaml.YamlReader;
import java.util.Collections;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.regex.Pattern;
import java.util.stream.Collectors;

/**
 * Finds the skipped YAML files that may define objects which are about to be pruned. A truncated
 * manifest cannot be distinguished from an application's template, so such a file is used as
 * content but prevents pruning.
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

  /** Matches a complete version line, which in a skipped file is that of another program. */
  private static final Pattern FOREIGN_VERSION =
      Pattern.compile("(?m)^apiVersion: *+[\\w./\"'-]*\\d");

  private DamagedManifests() {}

  /**
   * Returns the files that were not read as manifests.
   *
   * @param result the result of {@link ApplySetReader#read} for the files
   */
  public static List<ManifestFile> skipped(List<ManifestFile> files, ReadResult result) {
    Set<String> read = result.sources().stream().map(Source::name).collect(Collectors.toSet());
    return files.stream().filter(file -> !read.contains(file.name())).toList();
  }

  /**
   * Returns why a skipped file prevents pruning, without the file's name.
   *
   * @param pruned describes the objects that would be pruned, such as {@code stack blog}
   * @param inputs the inputs of the manifests that were read
   */
  public static Optional<String> findObstacle(
      ManifestFile file, Set<String> pruned, Environment environment, Inputs inputs) {
    if (pruned.isEmpty()) {
      return Optional.empty();
    }
    Optional<DesiredObjects> defined =
        ContentFiles.hasServicesKey(file)
            ? ApplySetReader.probe(file, environment, new ReadOptions("", "", FeatureCheck.SKIPPED))
            : Optional.empty();
    if (defined.isPresent()) {
      return defined.get().names().stream()
          .map(ObjectName::toString)
          .filter(pruned::contains)
          .findFirst()
          .map(
              "this skipped file defines %s, so nothing was pruned; name the file in a Stack manifest to keep the stack, or list it in .skepignore"
                  ::formatted);
    }
    return inputs.files().containsKey(file.path()) || !mayBeManifest(file)
        ? Optional.empty()
        : Optional.of(
            "this skipped file may be a damaged manifest that defined %s, so nothing was pruned; repair the file, or list it in .skepignore if it is not a manifest"
                .formatted(Collections.min(pruned)));
  }

  private static boolean mayBeManifest(ManifestFile file) {
    if (FOREIGN_VERSION.matcher(file.text()).find()) {
      return false;
    }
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
        || ContentFiles.WORKLOAD_KEY.matcher(file.text()).find();
  }
}
