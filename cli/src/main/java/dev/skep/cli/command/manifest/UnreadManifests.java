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
import dev.skep.manifests.kinds.ApplySetReader;
import dev.skep.manifests.kinds.DefaultStackName;
import dev.skep.manifests.kinds.ManifestFile;
import dev.skep.manifests.support.FeatureCheck;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.SortedMap;
import java.util.stream.Collectors;

/**
 * The manifests in the subdirectories that a command skips because it is not recursive. Pruning
 * would remove their objects although the manifests still exist.
 *
 * @param files the display names of the manifests, by absolute path
 * @param environment the variables for the names of stacks
 */
record UnreadManifests(SortedMap<Path, String> files, Environment environment) {
  /** Maximum number of objects to list in the error message. */
  private static final int MAX_LISTED = 10;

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
      if (change.action().equals("removed") || change.action().equals("updated")) {
        pruned.add(
            change.stack().isEmpty()
                ? new ApplySetDeleteRequest.Item(change.kind(), change.name())
                : stack(change.stack()));
      }
    }
    read.forEach(pruned::remove);
    List<String> lines = new ArrayList<>();
    files.forEach((path, name) -> {
      if (!pruned.isEmpty()) {
        objectsIn(path, name).stream()
            .filter(pruned::remove)
            .forEach(item -> lines.add("  %s %s (%s)\n".formatted(item.kind(), item.name(), name)));
      }
    });
    if (!lines.isEmpty()) {
      int omitted = lines.size() - MAX_LISTED;
      throw CliException.failed(
          "--prune would remove objects that are defined in subdirectories, which were not read:\n"
              + lines.stream().limit(MAX_LISTED).collect(Collectors.joining())
              + (omitted > 0 ? "  and " + omitted + " more\n" : "")
              + "Nothing was changed. Use -R to include subdirectories.");
    }
  }

  /** Returns the objects of a file. An invalid file counts as the Compose file of its directory. */
  private List<ApplySetDeleteRequest.Item> objectsIn(Path path, String name) {
    ManifestFile file =
        ManifestFiles.manifest(name, ManifestFiles.readFile(name, path), path, false);
    ReadOptions options = new ReadOptions("", "", FeatureCheck.SKIPPED);
    return ApplySetReader.readNames(List.of(file), environment, options)
            instanceof ReadResult.Accepted accepted
        ? ManifestUpload.objects(accepted.state())
        : List.of(stack(DefaultStackName.of(ClientPaths.toUnix(path.resolveSibling("")))));
  }

  private static ApplySetDeleteRequest.Item stack(String name) {
    return new ApplySetDeleteRequest.Item(Kind.STACK.displayName(), name);
  }
}
