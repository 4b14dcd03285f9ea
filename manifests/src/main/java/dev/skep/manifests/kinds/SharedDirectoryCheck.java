package dev.skep.manifests.kinds;

import dev.skep.api.intent.DesiredPayload;
import dev.skep.api.intent.DesiredStack;
import dev.skep.api.model.ContainerSpec.FileReference;
import dev.skep.api.model.ServiceSpec;
import dev.skep.api.value.FileArchive;
import dev.skep.api.value.Kind;
import dev.skep.manifests.ReadResult;
import dev.skep.manifests.input.ReferencedFiles;
import dev.skep.manifests.input.UnixPath;
import dev.skep.manifests.tree.Problems;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.stream.Collectors;

/**
 * Rejects a writable relative directory that several stacks of an apply set mount, because each
 * stack would get its own copy.
 */
final class SharedDirectoryCheck {
  private record Use(String stack, String path) {}

  private final List<Use> all = new ArrayList<>();
  private final List<Use> writable = new ArrayList<>();

  /**
   * Checks a stack against the earlier ones.
   *
   * @param directory the stack's absolute project directory
   */
  void add(ReadResult.Accepted read, String directory, ReferencedFiles files, Problems problems) {
    DesiredStack stack = read.stack();
    Set<String> volumes =
        stack.services().stream()
            .flatMap(ServiceSpec::files)
            .filter(file -> !file.fillsVolume().isEmpty())
            .map(FileReference::name)
            .collect(Collectors.toSet());
    for (DesiredPayload secret : stack.secrets()) {
      String source = secret.labels().getOrDefault(FileArchive.LABEL, "");
      if (source.isEmpty()) {
        continue;
      }
      Use use = new Use(stack.name(), files.realPath(UnixPath.clean(directory + "/" + source)));
      boolean isVolume = volumes.contains(secret.name());
      (isVolume ? all : writable)
          .stream()
              .filter(other -> !other.stack().equals(use.stack()))
              .filter(other ->
                  UnixPath.isWithin(use.path(), other.path())
                      || UnixPath.isWithin(other.path(), use.path()))
              .findFirst()
              .ifPresent(other ->
                  problems.error(
                      read.definitionOf(Kind.SECRET, secret.name()).orElseThrow(),
                      "stack %s also mounts files of %s, but each stack would get its own copy; use separate directories, or a volume with the same 'name' in both stacks"
                          .formatted(other.stack(), source)));
      all.add(use);
      if (isVolume) {
        writable.add(use);
      }
    }
  }
}
