package dev.skep.server.rest;

import dev.skep.admission.decision.ObjectLookup;
import dev.skep.api.Id;
import dev.skep.api.engine.SpellingSuggester;
import dev.skep.api.intent.ManifestKind;
import dev.skep.api.model.EventReason;
import dev.skep.api.model.Resource;
import dev.skep.api.state.ClusterState;
import dev.skep.api.state.EventScope;
import dev.skep.api.state.HistoryEntry;
import dev.skep.api.value.Kind;
import dev.skep.api.wire.rest.WatchEntry;
import dev.skep.server.ops.view.WatchEntries;
import dev.skep.server.ops.view.WatchFilter;
import java.time.Instant;
import java.time.format.DateTimeParseException;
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
    Optional<String> kind = context.queryParam("kind");
    Optional<String> ref = context.queryParam("ref");
    WatchFilter filter = filter(state, context, ref.filter(_ -> kind.isEmpty()));
    Predicate<HistoryEntry> selected = filter::accepts;
    if (kind.isPresent()) {
      String name =
          ref.orElseThrow(() ->
              ApiException.invalid(
                  "ref is required: specify the %s by ID or name, for example ref=web"
                      .formatted(kind.get())));
      selected = selected.and(filterFor(state, context, kind.get(), name));
    }
    return history(state, context, selected);
  }

  /**
   * Returns the filter that the query parameters describe, apart from the times.
   *
   * @param target the object, in the syntax of {@link WatchTargets#resolve}
   * @throws ApiException if the object or a reason is unknown
   */
  static WatchFilter filter(ClusterState state, RequestContext context, Optional<String> target) {
    Set<String> reasons =
        context.routing().queryParam("reason").stream()
            .flatMap(list -> Stream.of(list.split(",", -1)))
            .map(String::strip)
            .collect(Collectors.toSet());
    reasons.forEach(reason -> checkReason(state, reason));
    return new WatchFilter(
        target.map(ref -> WatchTargets.matcher(state, ref)),
        context.isSet("summary"),
        context.isSet("warnings"),
        reasons);
  }

  /** The history can contain the reasons of a leader that runs a later release. */
  private static void checkReason(ClusterState state, String reason) {
    if (EventReason.named(reason).isEmpty()
        && state.history().entries().noneMatch(entry -> entry.event().reason().equals(reason))) {
      String hint =
          SpellingSuggester.suggestion(
              reason, Stream.of(EventReason.values()).map(EventReason::wireName).toList());
      throw ApiException.invalid(
          "unknown event reason '%s'%s"
              .formatted(
                  reason,
                  hint.isEmpty()
                      ? ": use one from the event reference, such as TaskFailed"
                      : hint));
    }
  }

  /**
   * Returns the selected entries whose occurrences overlap the period from the parameter {@code
   * since} to the parameter {@code until}, oldest first.
   */
  static List<WatchEntry> history(
      ClusterState state, RequestContext context, Predicate<HistoryEntry> selected) {
    Instant since = time(context, "since").orElse(Instant.MIN);
    Instant until = time(context, "until").orElse(Instant.MAX);
    if (until.isBefore(since)) {
      throw ApiException.invalid(
          "until (%s) must not be before since (%s)".formatted(until, since));
    }
    return Stream.concat(state.history().entries(), foldedTaskEvents(state, context))
        .filter(entry -> !entry.event().at().isBefore(since) && !entry.start().isAfter(until))
        .filter(selected)
        .sorted(HistoryEntry.OLDEST_FIRST)
        .map(WatchEntries::of)
        .toList();
  }

  private static Optional<Instant> time(RequestContext context, String name) {
    try {
      return context.queryParam(name).map(Instant::parse);
    } catch (DateTimeParseException e) {
      throw ApiException.invalid(
          "invalid %s '%s': use a time such as 2026-01-31T12:00:00Z"
              .formatted(name, e.getParsedString()));
    }
  }

  /**
   * Returns the recent events that are no longer in the history, if the request is for one task.
   * The history may have folded that task's events into those of a later task.
   */
  private static Stream<HistoryEntry> foldedTaskEvents(ClusterState state, RequestContext context) {
    if (!context.queryParam("kind").orElse("").equals("task")
        && !context.queryParam("ref").orElse("").startsWith(WatchTargets.TASK_PREFIX)) {
      return Stream.empty();
    }
    Set<Long> retained =
        state.history().entries().map(entry -> entry.event().number()).collect(Collectors.toSet());
    return state
        .events()
        .filter(event -> !retained.contains(event.number()))
        .map(event -> HistoryEntry.of(event, EventScope.standalone(event.object())));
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
      case "volume" -> {
        String name = context.ops().volumes().resolve(ref);
        yield entry -> entry.event().kind() == Kind.VOLUME && entry.event().name().equals(name);
      }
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
