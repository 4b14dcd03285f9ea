package dev.skep.admission.gitsync;

import dev.skep.admission.decision.AdmissionWarning;
import dev.skep.admission.decision.AdmittedRequest;
import dev.skep.admission.decision.ObjectChange;
import dev.skep.admission.diff.FieldChange;
import dev.skep.api.model.ApplySet;
import dev.skep.api.model.ChangeRisk;
import dev.skep.api.model.GitSource;
import dev.skep.api.model.Stack;
import dev.skep.api.state.ClusterState;
import dev.skep.api.value.Kind;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/** Warns about manual changes that a Git source will revert. Suspended sources revert nothing. */
public final class DriftWarnings {
  private DriftWarnings() {}

  /** Returns the request with one warning for each source whose objects it changes or removes. */
  public static AdmittedRequest addTo(ClusterState state, AdmittedRequest admitted) {
    List<AdmissionWarning> warnings = new ArrayList<>(admitted.warnings());
    state
        .gitSources()
        .filter(source -> !source.spec().suspend())
        .forEach(source -> {
          List<String> objects =
              state.idByName(Kind.SET, source.spec().set()).flatMap(state::applySet).stream()
                  .flatMap(set -> set.members().stream())
                  .flatMap(member -> findChanged(state, member, admitted).stream())
                  .toList();
          if (!objects.isEmpty()) {
            warnings.add(
                new AdmissionWarning(
                    ChangeRisk.MANAGED_ELSEWHERE, describe(source, objects), false));
          }
        });
    return admitted.withWarnings(warnings);
  }

  /** Returns the kind and name of a member if the request changes the part that its set owns. */
  private static Optional<String> findChanged(
      ClusterState state, ApplySet.Member member, AdmittedRequest admitted) {
    return state
        .resource(member.kind(), member.object())
        .map(object -> object.meta().name())
        .filter(name ->
            admitted.changes().stream()
                .anyMatch(change -> change.isChange() && affects(state, change, member, name)))
        .map(name -> member.kind().displayName() + " " + name);
  }

  private static boolean affects(
      ClusterState state, ObjectChange change, ApplySet.Member member, String name) {
    Stream<String> paths = change.fields().stream().map(FieldChange::path);
    if (change.kind() == Kind.SERVICE) {
      // An apply keeps a forced update, so a restart is not drift.
      return member.kind() == Kind.STACK
          && state
              .serviceByName(change.name())
              .filter(service -> Stack.nameIn(service.meta().labels()).equals(name))
              .isPresent()
          && (change.action() == ObjectChange.Action.REMOVED
              || paths.anyMatch(path -> !path.endsWith("force_update")));
    }
    boolean ownsFields = member.kind() == Kind.NODE || member.kind() == Kind.CLUSTER;
    return change.kind() == member.kind()
        && change.name().equals(name)
        && (!ownsFields || paths.anyMatch(member.fields()::contains));
  }

  private static String describe(GitSource source, List<String> objects) {
    return "%s %s managed by Git source %3$s, whose %4$s reverts this change; commit the change, or run 'skep git suspend %3$s'"
        .formatted(
            objects.getFirst(),
            objects.size() == 1 ? "is" : "and " + (objects.size() - 1) + " more are",
            source.meta().name(),
            source.spec().selfHeal() ? "self-healing" : "next commit");
  }
}
