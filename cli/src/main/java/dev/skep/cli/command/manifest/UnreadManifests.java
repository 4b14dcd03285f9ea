package dev.skep.cli.command.manifest;

import dev.skep.api.value.Kind;
import dev.skep.api.wire.rest.ApplySetDeleteRequest;
import dev.skep.api.wire.rest.ChangeReport;
import dev.skep.api.wire.rest.ChangeReport.ObjectChange;
import dev.skep.cli.command.base.CliException;
import dev.skep.manifests.ReadOptions;
import dev.skep.manifests.ReadResult;
import dev.skep.manifests.input.ClientPaths;
import dev.skep.manifests.input.Environment;
import dev.skep.manifests.input.Inputs;
import dev.skep.manifests.kinds.ApplySetReader;
import dev.skep.manifests.kinds.DamagedManifests;
import dev.skep.manifests.kinds.DefaultStackName;
import dev.skep.manifests.kinds.ManifestFile;
import dev.skep.manifests.support.FeatureCheck;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.SortedMap;
import java.util.function.BiFunction;
import java.util.stream.Collectors;

/**
 * The files in the specified directories that a command skips. Pruning would remove their objects
 * although the manifests still exist. The maps have the display names by absolute path.
 *
 * @param nested the manifests in subdirectories, if the command is not recursive
 * @param others the files with other extensions, such as {@code stack.ymal}
 * @param skipped the files that were found, but not read as manifests
 * @param inputs the inputs of the manifests that were read
 * @param environment the variables for the names of stacks
 */
record UnreadManifests(
    SortedMap<Path, String> nested,
    SortedMap<Path, String> others,
    List<ManifestFile> skipped,
    Inputs inputs,
    Environment environment) {
  /** Maximum number of objects to list in the error message. */
  private static final int MAX_LISTED = 10;

  private static final ReadOptions OPTIONS = new ReadOptions("", "", FeatureCheck.SKIPPED);

  boolean isEmpty() {
    return nested.isEmpty() && others.isEmpty() && skipped.isEmpty();
  }

  /**
   * Rejects a plan that prunes an object which one of these manifests defines.
   *
   * @param read the objects of the manifests that the command has read
   * @throws CliException if the plan prunes such an object
   */
  void checkNotPruned(ChangeReport plan, List<ApplySetDeleteRequest.Item> read) {
    Set<ApplySetDeleteRequest.Item> pruned = new HashSet<>();
    for (ObjectChange change : plan.changes()) {
      // Pruning a node or the cluster removes labels, which is reported as an update.
      // A service of other manifests is updated only because its secret or config has changed.
      if (change.action().equals("removed")
          || change.action().equals("updated")
              && !change.kind().equals(Kind.SERVICE.displayName())) {
        pruned.add(
            change.stack().isEmpty()
                ? new ApplySetDeleteRequest.Item(change.kind(), change.name())
                : stack(change.stack()));
      }
    }
    read.forEach(pruned::remove);
    check(
        pruned,
        nested,
        this::objectsIn,
        "subdirectories, which were not read",
        "Use -R to include subdirectories.");
    check(
        pruned,
        others,
        this::probe,
        "files whose names do not end in .yml or .yaml",
        "Rename the files. To prune their objects, delete the files or list them in .skepignore.");
    Set<String> objects =
        pruned.stream().map(item -> item.kind() + " " + item.name()).collect(Collectors.toSet());
    String obstacles =
        skipped.stream()
            .flatMap(file ->
                DamagedManifests.findObstacle(file, objects, environment, inputs)
                    .map(message -> file.name() + ": " + message)
                    .stream())
            .limit(MAX_LISTED)
            .collect(Collectors.joining("\n"));
    if (!obstacles.isEmpty()) {
      throw CliException.failed(obstacles);
    }
  }

  private static void check(
      Set<ApplySetDeleteRequest.Item> pruned,
      SortedMap<Path, String> files,
      BiFunction<Path, String, List<ApplySetDeleteRequest.Item>> objects,
      String location,
      String remedy) {
    List<String> lines = new ArrayList<>();
    files.forEach((path, name) -> {
      if (!pruned.isEmpty()) {
        objects.apply(path, name).stream()
            .filter(pruned::remove)
            .forEach(item -> lines.add("  %s %s (%s)\n".formatted(item.kind(), item.name(), name)));
      }
    });
    if (!lines.isEmpty()) {
      int omitted = lines.size() - MAX_LISTED;
      throw CliException.failed(
          "--prune would remove objects that are defined in "
              + location
              + ":\n"
              + lines.stream().limit(MAX_LISTED).collect(Collectors.joining())
              + (omitted > 0 ? "  and " + omitted + " more\n" : "")
              + "Nothing was changed. "
              + remedy);
    }
  }

  /** Returns the objects of a file. An invalid file counts as the Compose file of its directory. */
  private List<ApplySetDeleteRequest.Item> objectsIn(Path path, String name) {
    return ApplySetReader.readNames(List.of(read(path, name)), environment, OPTIONS)
            instanceof ReadResult.Accepted accepted
        ? ManifestUpload.objects(accepted.state())
        : List.of(stack(DefaultStackName.of(ClientPaths.toUnix(path.resolveSibling("")))));
  }

  /** Returns the objects that a file of any type would define if it were read as a manifest. */
  private List<ApplySetDeleteRequest.Item> probe(Path path, String name) {
    try {
      return ApplySetReader.probe(read(path, name), environment, OPTIONS)
          .map(ManifestUpload::objects)
          .orElse(List.of());
    } catch (CliException _) {
      // An unrelated file, such as a private key or a large archive, must not prevent the apply.
      return List.of();
    }
  }

  private static ManifestFile read(Path path, String name) {
    return ManifestFiles.manifest(name, ManifestFiles.readFile(name, path), path, false);
  }

  private static ApplySetDeleteRequest.Item stack(String name) {
    return new ApplySetDeleteRequest.Item(Kind.STACK.displayName(), name);
  }
}
