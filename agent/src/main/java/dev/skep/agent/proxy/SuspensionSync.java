package dev.skep.agent.proxy;

import dev.skep.agent.proxy.MasterSocket.WorkerProcess;
import dev.skep.api.validation.rules.RouteRules;
import dev.skep.api.wire.agent.ProxyConfig;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.function.Predicate;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;

/**
 * Applies the suspensions to a worker process that has loaded an earlier configuration. Such a
 * process still accepts a request on each idle connection, and keeps its WebSocket connections.
 *
 * @param versions the version of each suspended host's suspension
 * @param hosts the host of each suspended route, by {@link BackendName#routeKey}
 */
record SuspensionSync(SortedMap<String, Long> versions, Map<String, String> hosts) {
  /**
   * The extension of the map from suspended host to version. No other map has it, and an agent of
   * skep 0.1 keeps such a file after a downgrade.
   */
  static final String EXTENSION = ".list";

  /** How long the requests from before a suspension can continue. */
  static final Duration GRACE_PERIOD = Duration.ofSeconds(10);

  /** The value in the map that suspends a host without exceptions. */
  private static final String OUTDATED = "outdated";

  private static final Pattern MAP =
      Pattern.compile("(?m)^([0-9]{1,9}) \\([^ ]+" + Pattern.quote(EXTENSION) + "\\)");
  private static final Pattern ENTRY =
      Pattern.compile("(?m)^0x[0-9a-f]+ ([a-z0-9.*-]+) ([a-z0-9]+)$");
  private static final Pattern STREAM =
      Pattern.compile("(?m)^(0x[0-9a-f]{1,16}): .{0,200} be=([0-9a-z_]+) ");

  static SuspensionSync of(ProxyConfig config) {
    SortedMap<String, Long> versions = new TreeMap<>();
    Map<String, String> hosts = new HashMap<>();
    for (ProxyConfig.VirtualHost host : config.hosts()) {
      if (host.suspension() != null && RouteRules.isHost(host.name())) {
        versions.put(host.name(), host.suspension().version());
        host.routes().forEach(entry -> hosts.put(BackendName.routeKey(entry.route()), host.name()));
      }
    }
    return new SuspensionSync(versions, hosts);
  }

  /**
   * Updates a worker process, and returns the hosts for which it has requests from before their
   * suspension.
   *
   * @param overdue selects the hosts whose requests are aborted
   */
  Set<String> apply(MasterSocket socket, WorkerProcess worker, Predicate<String> overdue)
      throws IOException {
    Map<String, String> loaded = updateMap(socket, worker);
    Set<String> outdated = new HashSet<>(versions.keySet());
    outdated.removeIf(host -> String.valueOf(versions.get(host)).equals(loaded.get(host)));
    Set<String> draining = new HashSet<>();
    Matcher stream = STREAM.matcher(outdated.isEmpty() ? "" : socket.send(worker, "show sess"));
    while (stream.find()) {
      String host = BackendName.parse(stream.group(2)).map(it -> hosts.get(it.route())).orElse("");
      if (outdated.contains(host)) {
        draining.add(host);
        if (overdue.test(host)) {
          socket.send(worker, "shutdown session " + stream.group(1));
        }
      }
    }
    return draining;
  }

  /** Returns the map's entries after the update. A process from skep 0.1 has no such map. */
  private Map<String, String> updateMap(MasterSocket socket, WorkerProcess worker)
      throws IOException {
    String maps = socket.send(worker, "show map");
    if (!maps.startsWith("# id")) {
      throw new IOException("unexpected response to 'show map'");
    }
    Matcher found = MAP.matcher(maps);
    if (!found.find()) {
      return Map.of();
    }
    String map = "map #" + found.group(1);
    for (String command : commands(map, entries(socket.send(worker, "show " + map)))) {
      socket.send(worker, command);
    }
    Map<String, String> entries = entries(socket.send(worker, "show " + map));
    if (!commands(map, entries).isEmpty()) {
      throw new IOException("a change of the suspended hosts had no effect");
    }
    return entries;
  }

  private List<String> commands(String map, Map<String, String> entries) {
    List<String> commands = new ArrayList<>();
    versions.forEach((host, version) -> {
      String value = entries.get(host);
      if (!OUTDATED.equals(value) && !version.toString().equals(value)) {
        commands.add("%s %s %s %s".formatted(value == null ? "add" : "set", map, host, OUTDATED));
      }
    });
    entries.keySet().stream()
        .filter(host -> !versions.containsKey(host))
        .forEach(host -> commands.add("del %s %s".formatted(map, host)));
    return commands;
  }

  private static Map<String, String> entries(String response) {
    return ENTRY
        .matcher(response)
        .results()
        .collect(Collectors.toMap(it -> it.group(1), it -> it.group(2), (first, _) -> first));
  }
}
