package dev.skep.admission.stack;

import dev.skep.admission.decision.AdmissionWarning;
import dev.skep.admission.decision.AdmittedRequest;
import dev.skep.admission.decision.ObjectChange;
import dev.skep.api.model.ChangeRisk;
import dev.skep.api.model.Service;
import dev.skep.api.model.ServiceRevision;
import dev.skep.api.model.ServiceSpec.PublishedPort;
import dev.skep.api.model.Stack;
import dev.skep.api.state.ClusterState;
import dev.skep.api.state.Mutation;
import dev.skep.api.value.Kind;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/**
 * Warns if other files than last time change a stack, which usually means a forgotten flag or
 * another project with the same name. Force is required if a file is omitted and the apply
 * publishes a port or removes a service, route, port, or mount; if it removes a service whose
 * profile is not enabled; or if it replaces all of several services.
 */
public final class FileListWarnings {
  private FileListWarnings() {}

  /**
   * Returns the request with a warning for each such stack.
   *
   * @param applySet whether the files are those of a whole apply set. They define other objects
   *     too, so only a missing file produces a warning.
   * @param isDisabled whether the files define a service with this name in an inactive profile
   */
  public static AdmittedRequest addTo(
      ClusterState state,
      AdmittedRequest admitted,
      boolean applySet,
      Predicate<String> isDisabled) {
    List<AdmissionWarning> warnings = new ArrayList<>(admitted.warnings());
    for (Mutation mutation : admitted.transaction().mutations()) {
      if (mutation instanceof Mutation.Put(Stack stack)) {
        String name = stack.meta().name();
        List<Service> services = StackServices.of(state, name);
        List<String> removed = removedOf(services, admitted);
        List<String> harms =
            Stream.concat(removals(services, admitted), newPorts(state, name, admitted)).toList();
        state
            .stackByName(name)
            .flatMap(FileListWarnings::lastWithFiles)
            .flatMap(last -> compare(stack, last, applySet, harms))
            .ifPresent(warnings::add);
        List<String> disabled = removed.stream().filter(isDisabled).toList();
        if (!disabled.isEmpty()) {
          warnings.add(
              new AdmissionWarning(
                  ChangeRisk.OBJECTS_REMOVED,
                  "stack %s runs services of profiles that are not enabled now, so %s would be removed; check --profile"
                      .formatted(name, String.join(", ", disabled)),
                  true));
        } else if (removed.size() > 1 && removed.size() == services.size() && !applySet) {
          warnings.add(
              new AdmissionWarning(
                  ChangeRisk.OBJECTS_REMOVED,
                  "the files define none of the services of stack %s, so %s would be removed; for another project, choose a name with --stack"
                      .formatted(name, String.join(", ", removed)),
                  true));
        }
      }
    }
    return admitted.withWarnings(warnings);
  }

  private static List<String> removedOf(List<Service> services, AdmittedRequest admitted) {
    return changesOf(services, admitted)
        .filter(change -> change.action() == ObjectChange.Action.REMOVED)
        .map(ObjectChange::name)
        .toList();
  }

  /** Describes the services that are removed, and what the others lose. */
  private static Stream<String> removals(List<Service> services, AdmittedRequest admitted) {
    return changesOf(services, admitted)
        .flatMap(change ->
            change.action() == ObjectChange.Action.REMOVED
                ? Stream.of("remove service " + change.name())
                : change.removals().stream()
                    .map(removal -> "remove %s from service %s".formatted(removal, change.name())));
  }

  private static Stream<ObjectChange> changesOf(List<Service> services, AdmittedRequest admitted) {
    Set<String> names = services.stream().map(it -> it.meta().name()).collect(Collectors.toSet());
    return admitted.changes().stream()
        .filter(change -> change.kind() == Kind.SERVICE && names.contains(change.name()))
        .sorted(Comparator.comparing(ObjectChange::name));
  }

  /** Describes the ports that the stack's services begin to publish on all addresses. */
  private static Stream<String> newPorts(
      ClusterState state, String stack, AdmittedRequest admitted) {
    List<String> ports = new ArrayList<>();
    for (Mutation mutation : admitted.transaction().mutations()) {
      if (mutation instanceof Mutation.Put(ServiceRevision next)
          && stack.equals(Stack.nameIn(next.spec().labels()))) {
        Set<PublishedPort> current =
            new HashSet<>(
                state.spec(next.service()).map(spec -> spec.endpoint().ports()).orElse(List.of()));
        next.spec().endpoint().ports().stream()
            .filter(port -> port.hostIp().isEmpty() && !current.contains(port))
            .map(port ->
                "publish container port %d/%s of service %s"
                    .formatted(port.target(), port.protocol().wireName(), next.spec().name()))
            .forEach(ports::add);
      }
    }
    return ports.stream();
  }

  /** Skips the revisions whose files are unknown, such as those from the dashboard's editor. */
  private static Optional<Stack.Revision> lastWithFiles(Stack stack) {
    return stack.revisions().reversed().stream().filter(it -> !it.files().isEmpty()).findFirst();
  }

  private static Optional<AdmissionWarning> compare(
      Stack stack, Stack.Revision last, boolean applySet, List<String> harms) {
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
    boolean omitsFile = !missing.isEmpty() && missing.size() < before.size();
    // A file that was renamed or moved is not forgotten.
    boolean harmful =
        omitsFile && after.size() + missing.size() == before.size() && !harms.isEmpty();
    String message =
        "stack %s was last applied from %s (revision %d), but now from %s%s%s; check -f, --env-file and --stack"
            .formatted(
                stack.meta().name(),
                String.join(", ", before),
                last.number(),
                String.join(", ", after),
                omitsFile ? ", without " + String.join(", ", missing) : "",
                harmful ? ", which would " + String.join(", ", harms) : "");
    return Optional.of(new AdmissionWarning(ChangeRisk.FILES_CHANGED, message, harmful));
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
