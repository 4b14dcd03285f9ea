package dev.skep.server.rest;

import dev.skep.admission.decision.ObjectLookup;
import dev.skep.api.Id;
import dev.skep.api.intent.ManifestKind;
import dev.skep.api.model.Resource;
import dev.skep.api.state.ClusterState;
import dev.skep.api.state.EventScope;
import dev.skep.api.state.HistoryEntry;
import dev.skep.api.value.Kind;
import dev.skep.api.wire.rest.WatchEntry;
import dev.skep.server.ops.view.WatchEntries;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Builds the API view of the event history, optionally filtered by object. A service's events
 * include those of its tasks, a stack's events include those of its services, and a node's events
 * include those of the tasks assigned to it.
 */
final class EventViews {
  private EventViews() {}

  /** Returns the events that match the request, oldest first. */
  static List<WatchEntry> of(ClusterState state, RequestContext context) {
    return Stream.concat(state.history().entries(), foldedTaskEvents(state, context))
        .filter(requestedFilter(state, context))
        .sorted(Comparator.comparingLong(entry -> entry.event().number()))
        .map(WatchEntries::of)
        .toList();
  }

  /**
   * Returns the recent events that are no longer in the history, if the request is for one task.
   * The history may have folded that task's events into those of a later task.
   */
  private static Stream<HistoryEntry> foldedTaskEvents(ClusterState state, RequestContext context) {
    if (!context.queryParam("kind").orElse("").equals("task")) {
      return Stream.empty();
    }
    Set<Long> retained =
        state.history().entries().map(entry -> entry.event().number()).collect(Collectors.toSet());
    return state
        .events()
        .filter(event -> !retained.contains(event.number()))
        .map(event -> HistoryEntry.of(event, EventScope.standalone(event.object())));
  }

  private static Predicate<HistoryEntry> requestedFilter(
      ClusterState state, RequestContext context) {
    Optional<String> kind = context.queryParam("kind");
    Optional<String> ref = context.queryParam("ref");
    if (kind.isEmpty() && ref.isEmpty()) {
      return _ -> true;
    }
    return filterFor(
        state,
        context,
        kind.orElseThrow(() ->
            ApiException.invalid(
                "kind is required: specify the kind of "
                    + ref.orElse("")
                    + ", for example kind=service")),
        ref.orElseThrow(() ->
            ApiException.invalid(
                "ref is required: specify the "
                    + kind.orElse("")
                    + " by ID or name, for example ref=web")));
  }

  private static Predicate<HistoryEntry> filterFor(
      ClusterState state, RequestContext context, String kind, String ref) {
    return switch (kind) {
      case "service" ->
          within(WatchTargets.service(ObjectLookup.service(state, ref).meta().name()));
      case "stack" -> within(WatchTargets.stack(ObjectLookup.stack(state, ref).meta().name()));
      case "node" -> within(WatchTargets.node(NodeRoutes.node(state, context, ref).id()));
      case "task" -> of(ServiceRoutes.task(state, ref).id());
      // The Ingress can be described even if it does not exist.
      case "ingress" -> entry -> entry.event().kind() == Kind.INGRESS;
      case "certificate" -> within(WatchTargets.resolve(state, "certificate/" + ref));
      // An unbound volume is not stored.
      case "volume" ->
          entry -> entry.event().kind() == Kind.VOLUME && entry.event().name().equals(ref);
      case "set" -> of(idByName(state, Kind.SET, ref));
      default -> of(ObjectLookup.named(state, storedKind(kind), Resource.class, ref).id());
    };
  }

  private static Kind storedKind(String name) {
    return ManifestKind.byDisplayName(name)
        .map(ManifestKind::storedKind)
        .orElseThrow(() ->
            ApiException.invalid(
                "invalid kind '%s': must be %s, service, task, certificate, volume or set"
                    .formatted(
                        name,
                        String.join(
                            ", ", ManifestKind.all().map(ManifestKind::displayName).toList()))));
  }

  /** Returns the ID of an object that can be referenced only by name. */
  private static Id idByName(ClusterState state, Kind kind, String name) {
    return state.idByName(kind, name).orElseThrow(() -> ObjectLookup.notFound(kind, name));
  }

  private static Predicate<HistoryEntry> of(Id object) {
    return entry -> entry.event().object().equals(object);
  }

  private static Predicate<HistoryEntry> within(Predicate<EventScope> scope) {
    return entry -> scope.test(entry.scope());
  }
}
