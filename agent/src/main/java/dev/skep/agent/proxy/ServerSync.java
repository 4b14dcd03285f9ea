package dev.skep.agent.proxy;

import dev.skep.agent.proxy.WorkerProcessStats.ServerStats;
import dev.skep.api.Id;
import dev.skep.api.value.Ipv4;
import dev.skep.api.wire.agent.NodeNetworks;
import dev.skep.api.wire.agent.NodeNetworks.Backend;
import dev.skep.api.wire.agent.NodeNetworks.Overlay;
import dev.skep.api.wire.agent.ProxyConfig;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;

/**
 * Decides which servers each backend needs, and returns the runtime API commands that apply this.
 *
 * <p>A stopping worker process still receives one request on each of its idle connections, but
 * rejects the commands that enable and disable servers. If its servers are outdated, an entry in
 * {@link #OVERRIDES_FILE} sends all requests of the backend to one serving task instead.
 *
 * @param serving the addresses of the tasks that accept requests, by service and task ID
 * @param draining the tasks that only finish their requests
 * @param canaries the serving tasks that are canaries
 * @param weights the weights of the tasks of services that have a canary
 * @param ports the ports of the tasks that do not use the port of their backend
 */
record ServerSync(
    Map<Id, SortedMap<Id, Ipv4>> serving,
    Set<Id> draining,
    Set<Id> canaries,
    Map<Id, Integer> weights,
    Map<BackendName, Map<Id, Integer>> ports) {
  /** The map from backend to server. The file is empty, and only the runtime API adds entries. */
  static final String OVERRIDES_FILE = "overrides.map";

  private static final String SERVER_LINE = "  server ";
  private static final String BACKEND_LINE = "backend ";

  static ServerSync of(Overlay ingress) {
    Map<Id, SortedMap<Id, Ipv4>> serving = new HashMap<>();
    Set<Id> draining = new HashSet<>();
    Set<Id> canaries = new HashSet<>();
    Map<Id, Integer> weights = new HashMap<>();
    for (NodeNetworks.Service service : ingress.services()) {
      canaries.addAll(CanaryWeights.tasks(service, Backend.State.CANARY));
      weights.putAll(CanaryWeights.of(service));
      for (Backend task : service.tasks()) {
        if (task.state() == Backend.State.SERVING || task.state() == Backend.State.CANARY) {
          serving
              .computeIfAbsent(service.id(), _ -> new TreeMap<>())
              .put(task.id(), task.address());
        } else if (task.state() == Backend.State.DRAINING) {
          draining.add(task.id());
        }
      }
    }
    return new ServerSync(serving, draining, canaries, weights, Map.of());
  }

  /** Returns a copy in which the old tasks of an update keep the ports that their routes had. */
  ServerSync withEarlierPorts(ProxyConfig config) {
    Map<BackendName, Map<Id, Integer>> earlier = new HashMap<>();
    config.hosts().stream()
        .flatMap(host -> host.routes().stream())
        .forEach(entry ->
            entry
                .earlierPorts()
                .forEach(it ->
                    earlier
                        .computeIfAbsent(BackendName.of(entry), _ -> new HashMap<>())
                        .put(it.task(), it.port())));
    return new ServerSync(serving, draining, canaries, weights, earlier);
  }

  /** Returns a main configuration file in which the servers are replaced by the serving tasks. */
  String withServers(String config) {
    StringBuilder result = new StringBuilder();
    for (String line : config.lines().filter(text -> !text.startsWith(SERVER_LINE)).toList()) {
      result.append(line).append('\n');
      if (line.startsWith(BACKEND_LINE)) {
        BackendName.parse(line.substring(BACKEND_LINE.length()))
            .ifPresent(backend ->
                tasks(backend)
                    .keySet()
                    .forEach(
                        task -> result.append(SERVER_LINE + weightedServer(backend, task) + "\n")));
      }
    }
    return result.toString();
  }

  /**
   * Returns the commands for the current worker process. New servers are enabled before old ones
   * are disabled. A server is deleted in a later pass, when it has no requests.
   */
  List<String> commands(WorkerProcessStats worker) {
    List<String> commands = new ArrayList<>();
    worker
        .backends()
        .forEach((backend, stats) -> {
          commands.addAll(weightCommands(backend, stats.servers()));
          for (Id task : tasks(backend).keySet()) {
            ServerStats server = stats.servers().get(task);
            if (server == null) {
              commands.add(addServer(backend, task));
            }
            if (server == null || !server.enabled()) {
              commands.add("enable server " + backend + "/" + task);
            }
          }
          new TreeMap<>(stats.servers())
              .forEach((task, server) -> {
                if (!tasks(backend).containsKey(task) && server.enabled()) {
                  commands.add("disable server " + backend + "/" + task);
                }
              });
        });
    return commands;
  }

  private List<String> weightCommands(BackendName backend, Map<Id, ServerStats> servers) {
    return tasks(backend).keySet().stream()
        .filter(task -> servers.containsKey(task) && servers.get(task).weight() != weight(task))
        .map(task -> "set server %s/%s weight %s".formatted(backend, task, weight(task)))
        .toList();
  }

  private int weight(Id task) {
    return weights.getOrDefault(task, 1);
  }

  /** Returns the commands that delete unused servers. They fail while a connection remains. */
  List<String> deletions(WorkerProcessStats worker) {
    List<String> commands = new ArrayList<>();
    worker
        .backends()
        .forEach((backend, stats) ->
            stats
                .servers()
                .forEach((task, server) -> {
                  boolean needed = tasks(backend).containsKey(task) || draining.contains(task);
                  if (!needed && !server.enabled() && server.requests() == 0) {
                    commands.add("del server " + backend + "/" + task);
                  }
                }));
    return commands;
  }

  /**
   * Returns the commands for a stopping worker process.
   *
   * @param map the path of {@link #OVERRIDES_FILE}
   * @param overrides the entries of that map in the worker process
   */
  List<String> overrideCommands(
      WorkerProcessStats worker, String map, Map<BackendName, Id> overrides) {
    List<String> commands = new ArrayList<>();
    worker
        .backends()
        .forEach((backend, stats) -> {
          SortedMap<Id, Ipv4> tasks = tasks(backend);
          Id override = overrides.get(backend);
          List<Id> inUse =
              override != null
                  ? List.of(override)
                  : stats.servers().entrySet().stream()
                      .filter(server -> server.getValue().enabled())
                      .map(Map.Entry::getKey)
                      .toList();
          if (tasks.isEmpty() || (!inUse.isEmpty() && tasks.keySet().containsAll(inUse))) {
            return;
          }
          Id target = Collections.min(tasks.keySet(), Comparator.comparing(canaries::contains));
          if (!stats.servers().containsKey(target)) {
            commands.add(addServer(backend, target));
          }
          commands.add(
              "%s map %s %s %s".formatted(override == null ? "add" : "set", map, backend, target));
        });
    return commands;
  }

  /** Parses the response to {@code show map}, whose lines are a pointer, a key and a value. */
  static Map<BackendName, Id> parseOverrides(String response) {
    Map<BackendName, Id> overrides = new HashMap<>();
    response
        .lines()
        .map(line -> line.split(" ", -1))
        .filter(fields -> fields.length == 3)
        .forEach(fields ->
            BackendName.parse(fields[1])
                .ifPresent(backend ->
                    Id.tryParse(fields[2]).ifPresent(task -> overrides.put(backend, task))));
    return overrides;
  }

  private SortedMap<Id, Ipv4> tasks(BackendName backend) {
    SortedMap<Id, Ipv4> tasks = serving.get(backend.service());
    return tasks == null || backend.port() == 0 ? Collections.emptySortedMap() : tasks;
  }

  private String addServer(BackendName backend, Id task) {
    return "add server " + backend + "/" + weightedServer(backend, task);
  }

  private String weightedServer(BackendName backend, Id task) {
    return server(backend, task) + (weight(task) == 1 ? "" : " weight " + weight(task));
  }

  private String server(BackendName backend, Id task) {
    return "%s %s:%s %s"
        .formatted(
            task,
            tasks(backend).get(task),
            ports.getOrDefault(backend, Map.of()).getOrDefault(task, backend.port()),
            backend.transport().serverOptions());
  }
}
