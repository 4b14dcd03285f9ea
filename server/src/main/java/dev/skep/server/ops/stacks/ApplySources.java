package dev.skep.server.ops.stacks;

import dev.skep.admission.applyset.Provenance;
import dev.skep.admission.decision.Rejection;
import dev.skep.admission.stack.ProjectCheck.Project;
import dev.skep.api.intent.DesiredStack;
import dev.skep.api.intent.ObjectName;
import dev.skep.api.model.ApplySet;
import dev.skep.api.model.ApplySet.Origin;
import dev.skep.api.model.GitSourceSpec;
import dev.skep.api.state.ClusterState;
import dev.skep.api.value.Kind;
import dev.skep.api.value.SourceLocation;
import dev.skep.api.wire.json.Position;
import dev.skep.api.wire.rest.ApplyRequest;
import dev.skep.manifests.ReadResult;
import dev.skep.manifests.composespec.StackName;
import dev.skep.manifests.kinds.ApplySetReader;
import dev.skep.manifests.kinds.DefaultStackName;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * Says where the objects of an apply come from.
 *
 * @param provenance limits what an apply set prunes
 * @param projects the project of each stack, by the stack's name
 */
record ApplySources(Provenance provenance, Map<String, Project> projects) {
  private static final String STDIN = "-";

  /** Returns the sources of a request for a single stack. */
  static ApplySources ofStack(ApplyRequest request, ReadResult.Accepted accepted) {
    checkLocations(request);
    String stack = accepted.stack().name();
    ApplyRequest.File first = request.files().getFirst();
    boolean derived =
        request.stack().isEmpty()
            && DefaultStackName.of(request.directory()).equals(stack)
            && accepted.sources().stream()
                .noneMatch(file -> StackName.find(file, accepted.inputs()).isPresent());
    return new ApplySources(
        Provenance.UNKNOWN, Map.of(stack, new Project(directoryOf(request, first), derived)));
  }

  /** Returns the sources of a request for an apply set. */
  static ApplySources ofSet(
      ClusterState state, String set, ApplyRequest request, ReadResult.Accepted accepted) {
    checkLocations(request);
    Map<String, ApplyRequest.File> files = new HashMap<>();
    request.files().forEach(file -> files.putIfAbsent(file.name(), file));
    Map<ObjectName, Origin> origins = new HashMap<>();
    Map<ObjectName, String> foundIn = new HashMap<>();
    Map<String, Project> projects = new HashMap<>();
    List<String> sources =
        new ArrayList<>(request.sources().stream().map(ApplyRequest.Source::location).toList());
    // Standard input has no location, so its first object identifies it.
    Origin stdin = null;
    for (ObjectName object : accepted.state().names()) {
      ApplyRequest.File file = files.get(fileOf(accepted, object));
      if (file == null) {
        continue;
      }
      Optional<Origin> origin = originOf(request, file);
      if (origin.isPresent() && file.name().equals(STDIN)) {
        if (stdin == null) {
          stdin = new Origin("stdin:" + object + "/" + STDIN, "");
          sources.add(stdin.source());
        }
        origin = Optional.of(stdin);
      }
      origin.ifPresent(it -> origins.put(object, it));
      if (!file.named()) {
        foundIn.put(object, file.name());
      }
      if (object.kind() == Kind.STACK) {
        boolean derived =
            request.stack().isEmpty()
                && (set.equals(ApplySet.DEFAULT_NAME) || !owns(state, set, object.name()))
                && isNamedAfter(SourceLocation.parent(file.path()), object, accepted);
        projects.put(object.name(), new Project(directoryOf(request, file), derived));
      }
    }
    return new ApplySources(new Provenance(sources, origins, foundIn), projects);
  }

  /**
   * Returns the sources of a Git sync. Its objects have no origin, so that the source keeps pruning
   * them after its URL or path has changed.
   */
  static ApplySources ofSync(ClusterState state, GitSourceSpec spec, ReadResult.Accepted accepted) {
    String repository = SourceLocation.ofRepository(spec.url());
    Map<String, Project> projects = new HashMap<>();
    for (DesiredStack stack : accepted.state().stacks()) {
      ObjectName object = new ObjectName(Kind.STACK, stack.name());
      String directory =
          SourceLocation.parent(SourceLocation.resolve(repository, fileOf(accepted, object)));
      boolean derived =
          state.gitSources().noneMatch(source -> owns(state, source.spec().set(), stack.name()))
              && isNamedAfter(directory.replaceFirst("\\.git$", ""), object, accepted);
      projects.put(stack.name(), new Project(directory, derived));
    }
    List<String> sources = List.of(SourceLocation.resolve(repository, spec.path()));
    return new ApplySources(new Provenance(sources, Map.of(), Map.of()), projects);
  }

  private static void checkLocations(ApplyRequest request) {
    if (request.sources().size() > ApplySetReader.MAX_FILES
        || request.sources().stream()
            .map(ApplyRequest.Source::location)
            .anyMatch(it -> it.isEmpty() || it.length() > SourceLocation.MAX_LENGTH)) {
      throw Rejection.invalid(
          "'sources' can have at most %d items, whose locations must have 1 to %d characters"
              .formatted(ApplySetReader.MAX_FILES, SourceLocation.MAX_LENGTH));
    }
  }

  private static String fileOf(ReadResult.Accepted accepted, ObjectName object) {
    return accepted.definitionOf(object.kind(), object.name()).map(Position::file).orElse("");
  }

  /** A file that is in several sources belongs to the outermost one. */
  private static Optional<Origin> originOf(ApplyRequest request, ApplyRequest.File file) {
    return request.sources().stream()
        .filter(source ->
            !source.path().isEmpty() && SourceLocation.isWithin(file.path(), source.path()))
        .min(Comparator.comparingInt(source -> source.path().length()))
        .map(source ->
            new Origin(
                source.location(),
                file.path().substring(source.path().length()).replaceFirst("^/", "")));
  }

  private static String directoryOf(ApplyRequest request, ApplyRequest.File file) {
    return originOf(request, file)
        .map(origin -> SourceLocation.parent(origin.location()))
        .filter(it -> it.length() <= SourceLocation.MAX_LENGTH)
        .orElse("");
  }

  private static boolean isNamedAfter(
      String directory, ObjectName stack, ReadResult.Accepted accepted) {
    String name = fileOf(accepted, stack);
    return DefaultStackName.of(directory).equals(stack.name())
        && accepted.sources().stream()
            .filter(file -> file.name().equals(name))
            .noneMatch(file ->
                ApplySetReader.isNative(file.text())
                    || StackName.find(file, accepted.inputs()).isPresent());
  }

  private static boolean owns(ClusterState state, String set, String stack) {
    return state
        .stackByName(stack)
        .flatMap(it ->
            state
                .idByName(Kind.SET, set)
                .flatMap(state::applySet)
                .flatMap(owner -> owner.member(Kind.STACK, it.id())))
        .isPresent();
  }
}
