package dev.skep.admission.stack;

import dev.skep.admission.decision.AdmissionWarning;
import dev.skep.admission.decision.AdmittedRequest;
import dev.skep.api.model.Stack;
import dev.skep.api.state.ClusterState;
import dev.skep.api.state.Mutation;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.stream.IntStream;

/** Warns if other files than last time change a stack, which usually means a forgotten flag. */
public final class FileListWarnings {
  private FileListWarnings() {}

  /**
   * Returns the request with a warning for each such stack.
   *
   * @param applySet whether the files are those of a whole apply set. They define other objects
   *     too, so only a missing file produces a warning.
   */
  public static AdmittedRequest addTo(
      ClusterState state, AdmittedRequest admitted, boolean applySet) {
    List<AdmissionWarning> warnings = new ArrayList<>(admitted.warnings());
    for (Mutation mutation : admitted.transaction().mutations()) {
      if (mutation instanceof Mutation.Put(Stack stack)) {
        state
            .stackByName(stack.meta().name())
            .flatMap(FileListWarnings::lastWithFiles)
            .flatMap(last -> compare(stack, last, applySet))
            .ifPresent(message -> warnings.add(new AdmissionWarning(message, false)));
      }
    }
    return admitted.withWarnings(warnings);
  }

  /** Skips the revisions whose files are unknown, such as those from the dashboard's editor. */
  private static Optional<Stack.Revision> lastWithFiles(Stack stack) {
    return stack.revisions().reversed().stream().filter(it -> !it.files().isEmpty()).findFirst();
  }

  private static Optional<String> compare(Stack stack, Stack.Revision last, boolean applySet) {
    List<String> before = last.files();
    List<String> after = stack.current().map(Stack.Revision::files).orElse(List.of());
    List<String> missing =
        before.stream().filter(a -> after.stream().noneMatch(b -> isSameFile(a, b))).toList();
    boolean same =
        applySet
            ? missing.isEmpty()
            : before.size() == after.size()
                && IntStream.range(0, before.size())
                    .allMatch(i -> isSameFile(before.get(i), after.get(i)));
    if (same || after.isEmpty()) {
      return Optional.empty();
    }
    return Optional.of(
        "stack %s was last applied from %s (revision %d), but now from %s%s; check -f, --env-file and --stack"
            .formatted(
                stack.meta().name(),
                String.join(", ", before),
                last.number(),
                String.join(", ", after),
                missing.isEmpty() || missing.size() == before.size()
                    ? ""
                    : ", without " + String.join(", ", missing)));
  }

  /** Names are relative to the working directory of their apply, so one can be longer. */
  private static boolean isSameFile(String first, String second) {
    String a = withoutPrefix(first);
    String b = withoutPrefix(second);
    return a.endsWith(b) || b.endsWith(a);
  }

  private static String withoutPrefix(String name) {
    return "/" + name.replaceFirst("^(\\.{0,2}/)++", "");
  }
}
