package dev.skep.server.dockerapi;

import dev.skep.api.Id;
import dev.skep.api.model.Network;
import dev.skep.api.model.Resource;
import dev.skep.api.model.Service;
import dev.skep.api.state.ClusterState;
import dev.skep.api.value.Kind;
import dev.skep.api.wire.json.JsonWriter;
import dev.skep.controllers.health.TaskCounts;
import dev.skep.server.ops.view.Redaction;
import java.lang.ref.SoftReference;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import org.jspecify.annotations.Nullable;

/**
 * Serializes service lists to JSON and caches the result per service. Many tools list all services
 * every few seconds, and most services do not change between requests. The cache is dropped under
 * memory pressure.
 */
final class ServiceJsonCache {
  private static final Snapshot EMPTY = new Snapshot(List.of(), Map.of());

  /** Maximum number of clients with different rights for which lists are cached. */
  private static final int MAX_SNAPSHOTS = 8;

  private final Map<Redaction, SoftReference<Snapshot>> cache = new ConcurrentHashMap<>();

  /**
   * The cache contents after the most recent request.
   *
   * @param networks all networks at that time; if the list is unchanged, the per-service network
   *     check is skipped
   */
  private record Snapshot(List<Resource> networks, Map<Id, Entry> entries) {}

  /**
   * The cached JSON of one service.
   *
   * @param service the service instance that the JSON was built from, compared by identity
   * @param networks the networks whose addresses appear in the JSON
   */
  private record Entry(Service service, List<Optional<Network>> networks, String json) {
    @SuppressWarnings("ReferenceEquality") // Unchanged values are the same instance.
    boolean isValidFor(Service current, List<Optional<Network>> currentNetworks) {
      return service == current && networks.equals(currentNetworks);
    }
  }

  /**
   * Returns a JSON array of the given services.
   *
   * @param includeStatus whether to include task counts, which change frequently and are not cached
   */
  @SuppressWarnings("ReferenceEquality") // Unchanged values are the same instance.
  String list(
      ClusterState state, List<Service> services, Redaction redaction, boolean includeStatus) {
    Snapshot previous =
        Optional.ofNullable(cache.get(redaction)).map(SoftReference::get).orElse(EMPTY);
    List<Resource> networks = state.resources(Kind.NETWORK).toList();
    boolean sameNetworks = networks.equals(previous.networks);
    Map<Id, Entry> updated = new HashMap<>();
    if (services.size() < previous.entries.size()) {
      updated.putAll(previous.entries);
      updated.keySet().removeIf(id -> state.service(id).isEmpty());
    }
    StringBuilder json = new StringBuilder("[");
    for (Service service : services) {
      Entry cached = previous.entries.get(service.id());
      Entry entry =
          cached != null && cached.service == service && sameNetworks
              ? cached
              : entry(state, service, redaction, cached);
      updated.put(service.id(), entry);
      json.append(json.length() > 1 ? "," : "").append(entry.json);
      if (includeStatus) {
        json.setLength(json.length() - 1);
        appendStatus(json, TaskCounts.of(state, service));
      }
    }
    if (cache.size() >= MAX_SNAPSHOTS && !cache.containsKey(redaction)) {
      cache.clear();
    }
    cache.put(redaction, new SoftReference<>(new Snapshot(networks, updated)));
    return json.append(']').toString();
  }

  private static Entry entry(
      ClusterState state, Service service, Redaction redaction, @Nullable Entry cached) {
    List<Optional<Network>> networks = networks(state, service);
    return cached != null && cached.isValidFor(service, networks)
        ? cached
        : new Entry(
            service,
            networks,
            // Omit WaitingOn, because it changes independently of the service and Docker clients do
            // not use it.
            JsonWriter.compact(
                ServiceHandlers.toResponse(state, service, redaction, false).without("WaitingOn")));
  }

  private static List<Optional<Network>> networks(ClusterState state, Service service) {
    return state
        .spec(service.id())
        .map(spec ->
            spec.addressedNetworks().stream()
                .map(name -> state.idByName(Kind.NETWORK, name).flatMap(state::network))
                .toList())
        .orElse(List.of());
  }

  private static void appendStatus(StringBuilder json, TaskCounts count) {
    json.append(",\"ServiceStatus\":{\"RunningTasks\":")
        .append(count.running())
        .append(",\"DesiredTasks\":")
        .append(count.desired())
        .append(",\"CompletedTasks\":")
        .append(count.completed())
        .append("}}");
  }
}
