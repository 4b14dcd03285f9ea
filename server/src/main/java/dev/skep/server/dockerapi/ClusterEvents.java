package dev.skep.server.dockerapi;

import static dev.skep.server.ops.view.NodeViews.apiName;

import dev.skep.api.model.Node;
import dev.skep.api.model.Resource;
import dev.skep.api.model.Service;
import dev.skep.api.model.ServiceRevision;
import dev.skep.api.model.ServiceSpec.Mode;
import dev.skep.api.model.UpdateStatus;
import dev.skep.api.state.Change;
import dev.skep.api.state.ClusterState;
import dev.skep.api.store.CommitResult;
import dev.skep.api.value.Kind;
import dev.skep.api.wire.docker.ListFilters;
import dev.skep.api.wire.json.JsonObjectBuilder;
import dev.skep.api.wire.json.Mapping;
import dev.skep.api.wire.json.Tree;
import java.time.Instant;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** Converts store commits to the events that {@code docker events} shows. */
final class ClusterEvents {
  private static final Set<Kind> KINDS =
      Set.of(Kind.SERVICE, Kind.NODE, Kind.NETWORK, Kind.SECRET, Kind.CONFIG);

  private static final long NANOS_PER_SECOND = 1_000_000_000;

  private final ListFilters filters;

  /**
   * Creates a converter that returns only the events that match the filters.
   *
   * @param filters filters on {@code type}, {@code event} and {@code scope}, or on an object's ID
   *     or name with its kind as the key. Filters on containers and other engine objects match no
   *     cluster events.
   */
  ClusterEvents(ListFilters filters) {
    this.filters = filters;
  }

  List<Mapping> toEvents(CommitResult committed) {
    return committed.changes().stream().flatMap(change -> event(change, committed)).toList();
  }

  private Stream<Mapping> event(Change change, CommitResult committed) {
    return switch (change) {
      case Change.Created(Resource after) -> event("create", after, Map.of(), committed.at());
      // Report the service as removed now, even though its tasks may take a while to stop.
      case Change.Updated(Service before, Service after)
          when after.isRemoving() && !before.isRemoving() ->
          event("remove", after, Map.of(), committed.at());
      case Change.Updated(Service before, Service after) when !after.isRemoving() ->
          event(
              "update", after, changedAttributes(committed.state(), before, after), committed.at());
      case Change.Updated(Node before, Node after) ->
          event("update", after, changedAttributes(before, after), committed.at());
      case Change.Updated(Resource before, Resource after)
          when before.meta().version() != after.meta().version() ->
          event("update", after, Map.of(), committed.at());
      case Change.Deleted(Resource before) when !(before instanceof Service) ->
          event("remove", before, Map.of(), committed.at());
      default -> Stream.empty();
    };
  }

  private Stream<Mapping> event(
      String action, Resource resource, Map<String, String> attributes, Instant timestamp) {
    if (!KINDS.contains(resource.kind()) || !matchesFilters(action, resource)) {
      return Stream.empty();
    }
    Map<String, Tree> actorAttributes = new LinkedHashMap<>();
    actorAttributes.put("name", Tree.of(resource.meta().name()));
    attributes.forEach((name, value) -> actorAttributes.put(name, Tree.of(value)));
    return Stream.of(
        new JsonObjectBuilder()
            .put("Type", Tree.of(resource.kind().displayName()))
            .put("Action", Tree.of(action))
            .put("Actor.ID", Tree.of(resource.id().toString()))
            .put("Actor.Attributes", Tree.of(actorAttributes))
            .put("scope", Tree.of("swarm"))
            .put("time", Tree.of(timestamp.getEpochSecond()))
            .put(
                "timeNano",
                Tree.of(timestamp.getEpochSecond() * NANOS_PER_SECOND + timestamp.getNano()))
            .build());
  }

  private boolean matchesFilters(String action, Resource resource) {
    String kind = resource.kind().displayName();
    return filters.valuesByKey().keySet().stream()
        .allMatch(key ->
            switch (key) {
              case "type" -> filters.matchesExactly(key, kind);
              case "event" -> filters.matchesExactly(key, action);
              case "scope" -> filters.matchesExactly(key, "swarm");
              case "label" -> filters.matchesLabels(key, resource.meta().labels());
              default ->
                  key.equals(kind)
                      && (filters.matchesExactly(key, resource.meta().name())
                          || filters.matchesPrefix(key, resource.id().toString()));
            });
  }

  private static Map<String, String> changedAttributes(
      ClusterState state, Service before, Service after) {
    Map<String, String> changes = new TreeMap<>();
    addIfChanged("updatestate", wireName(before.update()), wireName(after.update()), changes);
    addIfChanged("replicas", replicas(state, before), replicas(state, after), changes);
    return changes;
  }

  private static String wireName(@Nullable UpdateStatus update) {
    return update == null ? "" : update.state().wireName();
  }

  private static String replicas(ClusterState state, Service service) {
    return state
        .serviceRevision(service.revision())
        .map(ServiceRevision::spec)
        .filter(spec -> spec.mode() instanceof Mode.Replicated)
        .map(spec -> String.valueOf(((Mode.Replicated) spec.mode()).replicas()))
        .orElse("");
  }

  private static Map<String, String> changedAttributes(Node before, Node after) {
    Map<String, String> changes = new TreeMap<>();
    addIfChanged(
        "state", apiName(before.status().state()), apiName(after.status().state()), changes);
    addIfChanged(
        "availability", apiName(before.availability()), apiName(after.availability()), changes);
    addIfChanged("role", apiName(before.role()), apiName(after.role()), changes);
    return changes;
  }

  private static void addIfChanged(
      String name, String before, String after, Map<String, String> changes) {
    if (!before.equals(after)) {
      if (!before.isEmpty()) {
        changes.put(name + ".old", before);
      }
      if (!after.isEmpty()) {
        changes.put(name + ".new", after);
      }
    }
  }
}
