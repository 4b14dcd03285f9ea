package dev.skep.admission.stack;

import dev.skep.admission.decision.AdmissionWarning;
import dev.skep.admission.decision.AdmittedRequest;
import dev.skep.admission.decision.ObjectChange;
import dev.skep.admission.decision.Rejection;
import dev.skep.api.intent.DesiredStack;
import dev.skep.api.model.ChangeRisk;
import dev.skep.api.model.ServiceSpec;
import dev.skep.api.model.Stack;
import dev.skep.api.state.ClusterState;
import dev.skep.api.state.FeatureLevel;
import dev.skep.api.state.Mutation;
import dev.skep.api.value.ImageName;
import dev.skep.api.value.Kind;
import dev.skep.api.value.SourceLocation;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Keeps a project from replacing the stack of another one whose directory has the same name. Each
 * stack records the location of the project that last changed it.
 */
public final class ProjectCheck {
  /** The fields that differ between two releases of a project without making it another one. */
  private static final Set<String> RELEASE_FIELDS =
      Set.of("image", "deploy.replicas", "force_update", "local image ID");

  /**
   * The project that defines a stack.
   *
   * @param location the location of its directory, or empty if it is not known
   * @param namedByDirectory whether the stack's name is only that of the directory
   */
  public record Project(String location, boolean namedByDirectory) {}

  private final DesiredStack desired;
  private final List<ServiceSpec> deployed;
  private final List<ObjectChange> changes;

  private ProjectCheck(ClusterState state, DesiredStack desired, AdmittedRequest admitted) {
    this.desired = desired;
    deployed =
        StackServices.of(state, desired.name()).stream()
            .flatMap(service -> state.spec(service.id()).stream())
            .toList();
    Set<String> names =
        Stream.concat(deployed.stream(), desired.services().stream())
            .map(ServiceSpec::name)
            .collect(Collectors.toSet());
    changes =
        admitted.changed().stream()
            .filter(change -> change.kind() == Kind.SERVICE && names.contains(change.name()))
            .toList();
  }

  /**
   * Checks the stacks of an apply, and returns it with their locations.
   *
   * @param projects the project of each stack, by the stack's name
   */
  public static AdmittedRequest review(
      ClusterState state,
      AdmittedRequest admitted,
      List<DesiredStack> stacks,
      Map<String, Project> projects) {
    List<AdmissionWarning> warnings = new ArrayList<>(admitted.warnings());
    for (DesiredStack stack : stacks) {
      Project project = projects.get(stack.name());
      if (project != null && project.namedByDirectory()) {
        String recorded = state.stackByName(stack.name()).map(Stack::source).orElse("");
        new ProjectCheck(state, stack, admitted)
            .check(recorded, project.location())
            .ifPresent(warnings::add);
      }
    }
    if (state.featureLevel() < FeatureLevel.SOURCE_LOCATIONS) {
      return admitted.withWarnings(warnings);
    }
    List<Mutation> mutations =
        admitted.transaction().mutations().stream().map(it -> withSource(it, projects)).toList();
    return admitted
        .withWarnings(warnings)
        .withTransaction(admitted.transaction().withMutations(mutations));
  }

  private static Mutation withSource(Mutation mutation, Map<String, Project> projects) {
    if (mutation instanceof Mutation.Put(Stack stack)) {
      Project project = projects.get(stack.meta().name());
      if (project != null && !project.location().isEmpty()) {
        return new Mutation.Put(stack.withSource(project.location()));
      }
    }
    return mutation;
  }

  /** Rejects another project. Without both locations, that is a guess, which force can override. */
  private Optional<AdmissionWarning> check(String recorded, String location) {
    if (deployed.isEmpty() || changes.isEmpty()) {
      return Optional.empty();
    }
    String remedy =
        "give this project its own name with --stack, or with 'name' in its Compose file. If it is the same project, name it %s in the same way"
            .formatted(desired.name());
    if (recorded.isEmpty() || location.isEmpty()) {
      String message =
          "stack %s may belong to another project whose directory has the same name, because these files remove or replace %s; %s"
              .formatted(desired.name(), String.join(", ", replaced()), remedy);
      boolean onlyRemoves =
          changes.stream().allMatch(it -> it.action() == ObjectChange.Action.REMOVED);
      return 2 * replaced().size() >= deployed.size() && !onlyRemoves
          ? Optional.of(new AdmissionWarning(ChangeRisk.FILES_CHANGED, message, true))
          : Optional.empty();
    }
    // Outside a repository, a copy of the same project has another location too.
    if (!recorded.equals(location)
        && ((SourceLocation.isInRepository(recorded) && SourceLocation.isInRepository(location))
            || !replaced().isEmpty()
            || overwritesSettings())) {
      throw Rejection.failedPrecondition(
          "stack %s was applied from %s, and these files are from %s, which has the same directory name; %s"
              .formatted(desired.name(), recorded, location, remedy),
          "Nothing was changed.");
    }
    return Optional.empty();
  }

  /** Returns the deployed services that the files omit or define with an unrelated image. */
  private List<String> replaced() {
    return deployed.stream()
        .filter(old ->
            desired.services().stream()
                .noneMatch(next ->
                    next.name().equals(old.name()) && repositoryOf(next).equals(repositoryOf(old))))
        .map(ServiceSpec::name)
        .sorted()
        .toList();
  }

  private boolean overwritesSettings() {
    return changes.stream()
        .filter(change -> change.action() == ObjectChange.Action.UPDATED)
        .flatMap(change -> change.fields().stream())
        .anyMatch(field ->
            !field.before().isEmpty()
                && field.setBy().isEmpty()
                && !RELEASE_FIELDS.contains(field.path()));
  }

  private static String repositoryOf(ServiceSpec spec) {
    return ImageName.of(spec.task().container().image()).repository();
  }
}
