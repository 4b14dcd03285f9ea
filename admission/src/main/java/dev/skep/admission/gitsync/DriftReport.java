package dev.skep.admission.gitsync;

import dev.skep.admission.decision.ObjectChange;
import dev.skep.admission.diff.FieldChange;
import dev.skep.admission.diff.FieldDiff;
import dev.skep.api.Id;
import dev.skep.api.intent.ManifestKind;
import dev.skep.api.model.Event;
import dev.skep.api.model.EventReason;
import dev.skep.api.model.GitSource;
import dev.skep.api.model.GitSource.Difference;
import dev.skep.api.model.GitSync;
import dev.skep.api.model.Service;
import dev.skep.api.model.ServiceRevision;
import dev.skep.api.model.Stack;
import dev.skep.api.state.ClusterState;
import dev.skep.api.value.Kind;
import java.util.Comparator;
import java.util.List;
import java.util.Set;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** Finds the manual changes among the changes that applying a source's commit again would make. */
public record DriftReport(ClusterState state, GitSource source) {
  /** The reasons of the events that users cause. */
  private static final Set<EventReason> USER_EVENTS =
      Set.of(
          EventReason.STACK_APPLIED,
          EventReason.STACK_ROLLED_BACK,
          EventReason.STACK_REMOVED,
          EventReason.SET_APPLIED,
          EventReason.SET_REMOVED,
          EventReason.SOURCE_CREATED,
          EventReason.SOURCE_UPDATED,
          EventReason.SOURCE_REMOVED,
          EventReason.SERVICE_CREATED,
          EventReason.SERVICE_UPDATED,
          EventReason.SERVICE_ROLLED_BACK,
          EventReason.SERVICE_REMOVED,
          EventReason.NODE_UPDATED,
          EventReason.NODE_REMOVED,
          EventReason.NETWORK_CREATED,
          EventReason.NETWORK_REMOVED,
          EventReason.SECRET_CREATED,
          EventReason.CONFIG_CREATED,
          EventReason.SECRET_UPDATED,
          EventReason.CONFIG_UPDATED,
          EventReason.SECRET_REMOVED,
          EventReason.CONFIG_REMOVED,
          EventReason.CLUSTER_UPDATED);

  /**
   * Returns at most {@link GitSource#MAX_DRIFT} differences. Fields that an automatic rollback set
   * are not included.
   *
   * @param plan the changes of a dry run with the manifests of the source's latest sync
   */
  public List<Difference> of(List<ObjectChange> plan) {
    return plan.stream()
        .filter(change -> change.isChange() && change.kind() != Kind.STACK)
        // A summary names only the first difference, and a missing service is the worst one.
        .sorted(
            Comparator.comparing(
                it -> it.kind() != Kind.SERVICE || it.action() != ObjectChange.Action.CREATED))
        .flatMap(this::differences)
        .limit(GitSource.MAX_DRIFT)
        .map(this::keepAuthor)
        .toList();
  }

  private Stream<Difference> differences(ObjectChange change) {
    if (change.action() != ObjectChange.Action.UPDATED) {
      String text = change.action() == ObjectChange.Action.CREATED ? "removed" : "added";
      return Stream.of(new Difference(change.kind(), change.name(), "", text, lastAuthor(change)));
    }
    @Nullable Service service =
        change.kind() == Kind.SERVICE ? state.serviceByName(change.name()).orElse(null) : null;
    if (service == null) {
      return change.fields().stream().map(field -> difference(change, field, lastAuthor(change)));
    }
    var causes = FieldDiff.causes(state, service, appliedRevision(service));
    ServiceRevision.Cause latest = state.serviceRevision(service.revision()).orElseThrow().cause();
    return change.fields().stream()
        .flatMap(field -> {
          ServiceRevision.Cause cause = causes.apply(field.path()).orElse(latest);
          return cause.failure()
              ? Stream.empty()
              : Stream.of(difference(change, field, cause.message()));
        });
  }

  private static Difference difference(ObjectChange change, FieldChange field, String author) {
    boolean confidential =
        ManifestKind.declaring(change.kind()).map(ManifestKind::isConfidential).orElse(true);
    String text =
        field.isNonSensitive() || !confidential
            ? FieldChange.orUnset(field.after()) + " → " + FieldChange.orUnset(field.before())
            : "changed";
    return new Difference(change.kind(), change.name(), field.path(), text, author);
  }

  /** Returns the service revision that the source applied last, or null if it is unknown. */
  private @Nullable Id appliedRevision(Service service) {
    List<Stack.Revision> history =
        state
            .stackByName(Stack.nameIn(service.meta().labels()))
            .map(Stack::revisions)
            .orElse(List.of());
    return history.reversed().stream()
        .filter(revision -> source.isActor(revision.appliedBy()))
        .findFirst()
        .or(() -> history.reversed().stream().findFirst())
        .map(revision -> revision.services().get(service.meta().name()))
        .orElse(null);
  }

  /**
   * Returns the user and operation of the last event of the object, its stack, or the apply set.
   */
  private String lastAuthor(ObjectChange change) {
    long since = source.latest().map(GitSync::revision).orElse(0L);
    Predicate<Event> own =
        event -> event.kind() == change.kind() && event.name().equals(change.name());
    Predicate<Event> parent =
        event ->
            (event.kind() == Kind.STACK && change.name().startsWith(event.name() + "_"))
                || (event.kind() == Kind.SET && event.name().equals(source.spec().set()));
    return state
        .events()
        .filter(event -> event.revision() > since && own.or(parent).test(event))
        .filter(event ->
            USER_EVENTS.stream().anyMatch(event::is) && !event.actor().equals(event.source()))
        .max(Comparator.comparing(own::test).thenComparingLong(Event::number))
        .map(event -> ServiceRevision.Cause.request(event.actor(), event.source()).message())
        .orElse("");
  }

  /** The event or revision that identified the author of a known difference may be gone by now. */
  private Difference keepAuthor(Difference found) {
    return source.drift().stream()
        .filter(known -> known.withAuthor(found.author()).equals(found))
        .findFirst()
        .orElse(found);
  }
}
