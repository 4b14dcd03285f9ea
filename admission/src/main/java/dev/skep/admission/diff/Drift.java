package dev.skep.admission.diff;

import dev.skep.api.Id;
import dev.skep.api.model.Event;
import dev.skep.api.model.EventReason;
import dev.skep.api.model.Service;
import dev.skep.api.model.ServiceRevision;
import dev.skep.api.state.ClusterState;
import java.util.Comparator;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.SortedMap;
import org.jspecify.annotations.Nullable;

/**
 * Tracks how a service was modified after its stack was last applied, and by which operations.
 *
 * @param versions the revisions from the applied one to the current one; fewer than two if there is
 *     no drift
 */
record Drift(ClusterState state, Service service, List<FlattenedRevision> versions) {
  /**
   * Event reasons that indicate a service spec change. Events are filtered by reason because one
   * commit can contain events from several controllers for the same service.
   */
  private static final Set<EventReason> SPEC_CHANGE_REASONS =
      Set.of(
          EventReason.SERVICE_SCALED,
          EventReason.SERVICE_AUTOSCALED,
          EventReason.SERVICE_UPDATED,
          EventReason.SERVICE_ROLLED_BACK,
          EventReason.UPDATE_ROLLED_BACK);

  /** A service revision and its flattened Compose fields. */
  private record FlattenedRevision(ServiceRevision revision, SortedMap<String, String> fields) {}

  /**
   * Computes how a service has drifted from its last applied revision.
   *
   * @param applied the last applied revision, or null if there is none
   */
  static Drift of(ClusterState state, Service service, @Nullable Id applied) {
    List<ServiceRevision> revisions =
        applied == null || applied.equals(service.revision())
            ? List.of()
            : revisionsSince(state, service, applied);
    return new Drift(
        state,
        service,
        revisions.stream()
            .map(revision -> new FlattenedRevision(revision, ComposeFields.of(revision.spec())))
            .toList());
  }

  private static List<ServiceRevision> revisionsSince(
      ClusterState state, Service service, Id applied) {
    return state
        .serviceRevision(applied)
        .filter(base -> base.service().equals(service.id()))
        .map(base ->
            state
                .revisionsOf(service.id())
                .filter(revision -> revision.number() >= base.number())
                .sorted(Comparator.comparingLong(ServiceRevision::number))
                .toList())
        .orElse(List.of());
  }

  /**
   * Returns the operation that set a field to its current value, or an empty string if the value
   * comes from the last applied revision.
   */
  String setBy(String path) {
    return setter(path).map(this::operationOf).orElse("");
  }

  /** Returns the revision that set a field to its current value, unless it is the applied one. */
  Optional<ServiceRevision> setter(String path) {
    if (versions.size() < 2) {
      return Optional.empty();
    }
    List<FlattenedRevision> newestFirst = versions.reversed();
    String live = newestFirst.getFirst().fields().getOrDefault(path, "");
    FlattenedRevision setter = newestFirst.getFirst();
    for (FlattenedRevision version : newestFirst) {
      if (!Objects.equals(live, version.fields().getOrDefault(path, ""))) {
        return Optional.of(setter.revision());
      }
      setter = version;
    }
    return Optional.empty();
  }

  /**
   * Returns the operation that created a revision, or {@link FieldChange#MANUAL} if its event is no
   * longer retained.
   */
  private String operationOf(ServiceRevision revision) {
    return state
        .events()
        .filter(event -> event.revision() == revision.meta().version())
        .filter(event -> event.object().equals(service.id()))
        .filter(event -> SPEC_CHANGE_REASONS.stream().anyMatch(event::is))
        .map(Event::source)
        .findFirst()
        .orElse(FieldChange.MANUAL);
  }
}
