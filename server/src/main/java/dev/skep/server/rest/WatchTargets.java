package dev.skep.server.rest;

import dev.skep.admission.decision.ObjectLookup;
import dev.skep.api.Id;
import dev.skep.api.engine.SpellingSuggester;
import dev.skep.api.intent.ManifestKind;
import dev.skep.api.state.ClusterState;
import dev.skep.api.state.EventScope;
import dev.skep.api.state.HistoryEntry;
import dev.skep.api.value.Kind;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.BiPredicate;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** Resolves the name of the object to watch. */
final class WatchTargets {
  /** The kinds that a name without a kind can refer to, in order of precedence. */
  private static final List<Kind> IMPLICIT_KINDS =
      Stream.of(
              Stream.of(Kind.STACK, Kind.SERVICE),
              ManifestKind.all().filter(ManifestKind::hasHealth).map(ManifestKind::storedKind),
              Stream.of(Kind.CERTIFICATE))
          .flatMap(kinds -> kinds)
          .distinct()
          .toList();

  static final String TASK_PREFIX = Kind.TASK.argumentName() + "/";

  private WatchTargets() {}

  /**
   * Returns a matcher for the ID and scope of the objects that a watch selects. Unlike {@link
   * #resolve}, it supports a single task, which has the same scope as other tasks of its service.
   */
  static BiPredicate<Id, EventScope> matcher(ClusterState state, String target) {
    if (target.startsWith(TASK_PREFIX)) {
      Set<Id> tasks = tasks(state, target.substring(TASK_PREFIX.length()));
      return (object, _) -> tasks.contains(object);
    }
    Predicate<EventScope> matcher = resolve(state, target);
    return (_, scope) -> matcher.test(scope);
  }

  /**
   * Returns the ID of an existing task, or else those of the deleted tasks with that name or ID.
   */
  private static Set<Id> tasks(ClusterState state, String ref) {
    try {
      return Set.of(ServiceRoutes.task(state, ref).id());
    } catch (ApiException e) {
      Set<Id> deleted = deleted(state, Kind.TASK, ref);
      if (deleted.isEmpty()) {
        throw e;
      }
      return deleted;
    }
  }

  /** Returns the IDs of the deleted objects that have events, and the given name or ID. */
  private static Set<Id> deleted(ClusterState state, Kind kind, String ref) {
    return candidates(state, List.of(kind))
        .filter(it -> it.matches(ref) && state.resource(kind, it.id()).isEmpty())
        .map(Candidate::id)
        .collect(Collectors.toSet());
  }

  /**
   * Returns a matcher for the events of an object. A deleted object is found for as long as the
   * history has one of its events. A name also matches the deleted objects that had it.
   *
   * @param target a name, an ID or a unique ID prefix, optionally preceded by the kind, as in
   *     {@code node/web}
   * @throws ApiException if no object matches
   */
  static Predicate<EventScope> resolve(ClusterState state, String target) {
    Optional<Kind> explicit =
        Kind.withEvents().filter(kind -> target.startsWith(kind.argumentName() + "/")).findFirst();
    List<Kind> kinds = explicit.map(List::of).orElse(IMPLICIT_KINDS);
    String ref = explicit.isPresent() ? target.substring(target.indexOf('/') + 1) : target;
    return candidates(state, kinds)
        .filter(candidate -> candidate.name().equals(ref))
        .findFirst()
        .map(candidate -> byName(state, candidate))
        .or(() ->
            Optional.of(stack(ref))
                .filter(_ -> kinds.contains(Kind.STACK) && isStackLabel(state, ref)))
        .or(() ->
            Optional.of(service(ref))
                .filter(it ->
                    kinds.contains(Kind.SERVICE)
                        && !ref.isEmpty()
                        && state.history().entries().map(HistoryEntry::scope).anyMatch(it)))
        .or(() -> byId(state, kinds, ref))
        .orElseThrow(() -> notFound(state, kinds, ref));
  }

  /** Matches a stack, its services and their tasks, and its networks, secrets and configs. */
  static Predicate<EventScope> stack(String name) {
    return scope -> scope.stack().equals(name);
  }

  /** Matches a service and its tasks. */
  static Predicate<EventScope> service(String name) {
    return scope -> scope.service().equals(name);
  }

  /** Matches a node and the tasks that are assigned to it. */
  static Predicate<EventScope> node(Id id) {
    return scope -> id.equals(scope.node());
  }

  /** A stack from {@code docker stack deploy} has no object, but only labels on its services. */
  private static boolean isStackLabel(ClusterState state, String name) {
    return state.activeStackNames().contains(name)
        || state.history().entries().anyMatch(entry -> entry.scope().stack().equals(name));
  }

  private record Candidate(Kind kind, Id id, String name, boolean exists) {
    boolean matches(String ref) {
      return name.equals(ref) || id.toString().equals(ref);
    }
  }

  /** Returns the existing objects, followed by the objects that have events. */
  private static Stream<Candidate> candidates(ClusterState state, List<Kind> kinds) {
    return Stream.concat(
        kinds.stream()
            .flatMap(state::resources)
            .map(found -> new Candidate(found.kind(), found.id(), found.meta().name(), true)),
        state
            .history()
            .entries()
            .map(HistoryEntry::event)
            .filter(event -> kinds.contains(event.kind()))
            .map(event -> new Candidate(event.kind(), event.object(), event.name(), false)));
  }

  private static Predicate<EventScope> byName(ClusterState state, Candidate candidate) {
    Set<Id> earlier = deleted(state, candidate.kind(), candidate.name());
    return switch (candidate.kind()) {
      case STACK -> stack(candidate.name());
      case SERVICE -> service(candidate.name());

      // Hostnames are not unique, so the lookup selects the current node or rejects the name.
      case NODE ->
          node(candidate.exists()
                  ? ObjectLookup.node(state, candidate.name()).id()
                  : candidate.id())
              .or(scope -> scope.node() != null && earlier.contains(scope.node()));
      default -> scope -> scope.owner().equals(candidate.id()) || earlier.contains(scope.owner());
    };
  }

  private static Optional<Predicate<EventScope>> byId(
      ClusterState state, List<Kind> kinds, String prefix) {
    List<Candidate> matches =
        candidates(state, kinds)
            .filter(candidate -> candidate.exists() && candidate.id().toString().startsWith(prefix))
            .limit(2)
            .toList();
    if (matches.size() > 1) {
      throw ApiException.invalid("ID prefix '" + prefix + "' is ambiguous: use the full ID");
    }
    return matches.stream()
        .findFirst()
        .or(() -> candidates(state, kinds).filter(it -> it.matches(prefix)).findFirst())
        .map(match -> match.kind() == Kind.NODE ? node(match.id()) : byName(state, match));
  }

  private static ApiException notFound(ClusterState state, List<Kind> kinds, String ref) {
    List<String> names = candidates(state, kinds).map(Candidate::name).distinct().toList();
    String hint = SpellingSuggester.nameSuggestion(ref, names);
    if (kinds.size() > 1 && ref.contains("/")) {
      String known = Kind.withEvents().map(Kind::argumentName).collect(Collectors.joining(", "));
      return ApiException.notFound("unknown kind in '%s': use one of %s".formatted(ref, known));
    }
    String kind = kinds.size() == 1 ? kinds.getFirst().displayName() : "stack, service or node";
    return ApiException.notFound("no such " + kind + ": " + ref + hint);
  }
}
