package dev.skep.manifests.kinds;

import dev.skep.manifests.input.UnixPath;
import dev.skep.manifests.yaml.Limits;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Set;
import java.util.TreeMap;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/**
 * Separates the manifests of a directory from the files that they use as content. A file in a used
 * path is content, whatever it contains, with two exceptions:
 *
 * <ul>
 *   <li>A file that the user specified, or that has skep's {@code apiVersion}, is a manifest.
 *   <li>A path that includes the project itself, as in {@code build: .}, evidently has manifests
 *       too. The files in it that resemble one remain manifests.
 * </ul>
 */
final class ContentFiles {
  /** Matches the keys of which a Compose file needs one to run a container. */
  static final Pattern WORKLOAD_KEY =
      Pattern.compile("\\b(?:image|build|extends|include)[\"']? *:");

  /** Also matches a misspelled key, so that it is reported. */
  private static final Pattern SKEP_VERSION =
      Pattern.compile("(?m)(?:^|[{,\\uFEFF]\\s*+)[\"']?api\\w*+[\"']? *: *[\"']?skep\\.dev/");

  private static final Pattern SERVICES_KEY =
      Pattern.compile("(?m)(?:^|[{,\\uFEFF]\\s*+)[\"']?(?:services|jobs|include)[\"']? *:");
  private static final Pattern COMPOSE_NAME =
      Pattern.compile("(?i)/(?:docker-)?(?:compose|stack)\\.[^/]*+$");

  /** The files that can be content, by path. */
  private final NavigableMap<String, ManifestFile> candidates = new TreeMap<>();

  private final Set<ManifestFile> likelyManifests = new HashSet<>();

  /** The files that each file uses, provided that it is a manifest itself. */
  private final Map<ManifestFile, Set<ManifestFile>> uses = new HashMap<>();

  ContentFiles(List<ManifestFile> files) {
    for (ManifestFile file : files) {
      boolean certain = file.explicit() || matches(SKEP_VERSION, file);
      if (!certain) {
        candidates.put(file.path(), file);
      }
      if (certain
          || file.isFileList()
          || !file.readError().isEmpty()
          || COMPOSE_NAME.matcher(file.path()).find()
          || definesServices(file)) {
        likelyManifests.add(file);
      }
    }
  }

  /** A file that is too large for a manifest is not searched. */
  private static boolean matches(Pattern pattern, ManifestFile file) {
    return file.text().length() <= Limits.MAX_CHARACTERS && pattern.matcher(file.text()).find();
  }

  /** Returns whether a file has a top-level key under which Compose files define services. */
  static boolean hasServicesKey(ManifestFile file) {
    return matches(SERVICES_KEY, file);
  }

  /** Returns whether a file appears to be a Compose file that can be deployed alone. */
  static boolean definesServices(ManifestFile file) {
    return hasServicesKey(file) && matches(WORKLOAD_KEY, file);
  }

  /** Returns whether a file's name or text suggests a manifest. The file is not parsed. */
  boolean resemblesManifest(ManifestFile file) {
    return likelyManifests.contains(file);
  }

  /**
   * Records that a manifest uses files or directories as content.
   *
   * @param project the directory of the manifest's project
   * @param paths normalized absolute paths
   */
  void add(ManifestFile user, String project, Set<String> paths) {
    for (String path : paths) {
      boolean includesProject =
          UnixPath.isWithin(project, path) || UnixPath.isWithin(user.path(), path);
      within(path)
          .filter(
              file -> !includesProject || !(resemblesManifest(file) || isOverride(file, project)))
          .forEach(file -> exclude(user, file));
    }
  }

  private static boolean isOverride(ManifestFile file, String project) {
    return file.directory().equals(project) && hasServicesKey(file);
  }

  private Stream<ManifestFile> within(String path) {
    // A .env file that is also an env_file still selects its project's files.
    // The character after '/' is '0'.
    return Stream.concat(
        Stream.ofNullable(candidates.get(path)).filter(file -> !file.isFileList()),
        candidates.subMap(path + "/", path + "0").values().stream());
  }

  /** Records that a file is not a manifest if {@code user} is one. */
  void exclude(ManifestFile user, ManifestFile file) {
    if (!file.equals(user) && candidates.containsKey(file.path())) {
      uses.computeIfAbsent(user, _ -> new HashSet<>()).add(file);
    }
  }

  /** Returns the files that are not manifests. Files that use each other remain manifests. */
  Set<ManifestFile> find() {
    Set<ManifestFile> content = new HashSet<>();
    Set<ManifestFile> undecided = new HashSet<>(uses.keySet());
    while (true) {
      Set<ManifestFile> used = new HashSet<>();
      undecided.forEach(user -> used.addAll(uses.getOrDefault(user, Set.of())));
      List<ManifestFile> manifests =
          undecided.stream().filter(user -> !used.contains(user)).toList();
      if (manifests.isEmpty()) {
        used.removeAll(undecided);
        content.addAll(used);
        return content;
      }
      manifests.forEach(user -> content.addAll(uses.getOrDefault(user, Set.of())));
      manifests.forEach(undecided::remove);
      undecided.removeAll(content);
    }
  }
}
