package dev.skep.server.rest;

import dev.skep.admission.decision.ObjectLookup;
import dev.skep.api.Id;
import dev.skep.api.model.Event;
import dev.skep.api.model.Service;
import dev.skep.api.model.Stack;
import dev.skep.api.state.ClusterState;
import dev.skep.api.value.Kind;
import dev.skep.api.wire.rest.WatchEntry;
import dev.skep.server.ops.view.StackViews;
import dev.skep.server.ops.view.WatchEntries;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.Predicate;
import java.util.stream.Collectors;

/**
 * Builds the API view of the event history, optionally filtered by object. A service's events
 * include those of its tasks, a stack's events include those of its services, and a node's events
 * include those of the tasks assigned to it.
 */
final class EventViews {
  private EventViews() {}

  /** Returns the events that match the request, oldest first. */
  static List<WatchEntry> of(ClusterState state, RequestContext context) {
    return state.events().filter(requestedFilter(state, context)).map(WatchEntries::of).toList();
  }

  private static Predicate<Event> requestedFilter(ClusterState state, RequestContext context) {
    Optional<String> kind = context.queryParam("kind");
    Optional<String> ref = context.queryParam("ref");
    if (kind.isEmpty() && ref.isEmpty()) {
      return event -> true;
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

  private static Predicate<Event> filterFor(
      ClusterState state, RequestContext context, String kind, String ref) {
    return switch (kind) {
      case "service" -> ofServices(Set.of(ObjectLookup.service(state, ref)));
      case "stack" -> ofStack(state, ObjectLookup.stack(state, ref));
      case "node" -> {
        Id node = NodeRoutes.node(state, context, ref).id();
        Set<Id> tasks = state.tasksOnNode(node).map(task -> task.id()).collect(Collectors.toSet());
        yield event -> event.object().equals(node) || tasks.contains(event.object());
      }
      case "task" -> of(ServiceRoutes.task(state, ref).id());
      case "network" -> of(ObjectLookup.network(state, ref).id());
      case "secret" -> of(ObjectLookup.secret(state, ref).id());
      case "config" -> of(ObjectLookup.config(state, ref).id());
      case "policy" -> of(ObjectLookup.policy(state, ref).id());
      case "notification" -> of(ObjectLookup.notification(state, ref).id());
      case "set" -> of(idByName(state, Kind.SET, ref));
      case "cluster" -> of(idByName(state, Kind.CLUSTER, ref));
      default ->
          throw ApiException.invalid(
              "invalid kind '"
                  + kind
                  + "': must be service, stack, node, task, network, secret, config, policy,"
                  + " notification, set or cluster");
    };
  }

  /** Returns the ID of an apply set or of the cluster. Both can be referenced only by name. */
  private static Id idByName(ClusterState state, Kind kind, String name) {
    return state.idByName(kind, name).orElseThrow(() -> ObjectLookup.notFound(kind, name));
  }

  private static Predicate<Event> of(Id object) {
    return event -> event.object().equals(object);
  }

  private static Predicate<Event> ofStack(ClusterState state, Stack stack) {
    Set<Service> services =
        state
            .services()
            .filter(StackViews.belongsTo(stack.meta().name()))
            .collect(Collectors.toSet());
    return of(stack.id()).or(ofServices(services));
  }

  /**
   * Matches the events of the services and their tasks. Tasks are matched by name ({@code
   * service.slot}) because they may have been deleted.
   */
  private static Predicate<Event> ofServices(Set<Service> services) {
    Set<Id> ids = services.stream().map(Service::id).collect(Collectors.toSet());
    Set<String> names =
        services.stream().map(service -> service.meta().name()).collect(Collectors.toSet());
    return event ->
        ids.contains(event.object())
            || event.kind() == Kind.TASK && names.contains(serviceOf(event.name()));
  }

  private static String serviceOf(String task) {
    int dot = task.indexOf('.');
    return dot < 0 ? task : task.substring(0, dot);
  }
}
