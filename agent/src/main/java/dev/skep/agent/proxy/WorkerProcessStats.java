package dev.skep.agent.proxy;

import dev.skep.api.Id;
import dev.skep.api.wire.rest.UpdateCountsView.Responses;
import java.io.IOException;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;

/**
 * The routes' backends in one HAProxy worker process.
 *
 * @param backends the state of each backend
 */
record WorkerProcessStats(Map<BackendName, BackendStats> backends, BrokenRequests broken) {
  /** The command that lists all backends and servers as CSV. */
  static final String COMMAND = "show stat -1 6 -1";

  WorkerProcessStats(Map<BackendName, BackendStats> backends) {
    this(backends, BrokenRequests.NONE);
  }

  /**
   * A backend.
   *
   * @param servers the servers by task ID
   * @param responseMillis the average response time of the last 1,024 requests
   */
  record BackendStats(Map<Id, ServerStats> servers, RouteCounts counts, long responseMillis) {
    /** Number of errors from which a backend without a valid response counts as misconfigured. */
    private static final int MIN_ERRORS = 5;

    /**
     * Returns whether the serving tasks have caused errors, and have never sent a response. A
     * timeout, which has a response time, does not suggest a wrong protocol.
     */
    boolean hasOnlyErrors() {
      List<ServerStats> serving = servers.values().stream().filter(ServerStats::enabled).toList();
      return counts.totalMillis() == 0
          && serving.stream().allMatch(server -> server.responses().requests() == 0)
          && serving.stream().mapToLong(ServerStats::failures).sum() >= MIN_ERRORS;
    }

    /** Returns whether several requests wait for serving tasks that have never responded. */
    boolean awaitsFirstResponse() {
      return servers.values().stream()
              .filter(server -> server.enabled() && server.responses().requests() == 0)
              .mapToLong(ServerStats::pending)
              .sum()
          > 1;
    }
  }

  /**
   * A server.
   *
   * @param enabled false if the server is in maintenance mode
   * @param requests the number of requests in progress, including WebSocket connections
   * @param weight the load-balancing weight
   * @param responses the valid responses, of which those with status 5xx are errors
   * @param retries the number of failed attempts after which the proxy tried again
   * @param failures the failed connections, timeouts, and missing or invalid responses. HAProxy
   *     counts some of them twice (findings/haproxy-counts-a-response-error-twice.sh).
   * @param attempts the requests that were sent to the server, except for protocol upgrades
   */
  record ServerStats(
      boolean enabled,
      long requests,
      long weight,
      Responses responses,
      long retries,
      long failures,
      long attempts) {
    /** Creates a server that has the default weight and has finished no request. */
    ServerStats(boolean enabled, long requests) {
      this(enabled, requests, 1, Responses.NONE, 0, 0, 0);
    }

    /** Returns about how many requests in progress have no response yet. */
    long pending() {
      return Math.clamp(attempts - responses.requests(), 0, Math.max(0, requests));
    }
  }

  /**
   * Parses the response to {@link #COMMAND}. Lines with unknown names are ignored.
   *
   * @param counters the additional counters by backend name
   * @throws IOException if the response has another format
   */
  static WorkerProcessStats parse(String csv, Map<String, BackendCounters> counters)
      throws IOException {
    if (!csv.startsWith("# pxname,svname,")) {
      throw new IOException("unexpected response to 'show stat'");
    }
    List<String> lines = csv.lines().toList();
    List<String> header = List.of(lines.getFirst().split(",", -1));
    Map<BackendName, BackendStats> backends = new LinkedHashMap<>();
    Map<Id, ServerStats> servers = new HashMap<>();
    // The line of a backend follows those of its servers.
    for (String line : lines.subList(1, lines.size())) {
      StatLine row = new StatLine(header, List.of(line.split(",", -1)));
      if (row.text("svname").equals("BACKEND")) {
        RouteCounts counts =
            row.counts(counters.getOrDefault(row.text("# pxname"), BackendCounters.ZERO));
        BackendStats stats = new BackendStats(Map.copyOf(servers), counts, row.number("rtime"));
        BackendName.parse(row.text("# pxname")).ifPresent(name -> backends.put(name, stats));
        servers.clear();
      } else {
        ServerStats server =
            new ServerStats(
                !row.text("status").startsWith("MAINT"),
                row.number("scur"),
                row.number("uweight"),
                row.responses(),
                row.number("wretr") + row.number("wredis"),
                row.counts(BackendCounters.ZERO).errors(),
                row.number("stot") - row.number("hrsp_1xx"));
        Id.tryParse(row.text("svname")).ifPresent(task -> servers.put(task, server));
      }
    }
    return new WorkerProcessStats(backends);
  }

  /** Returns whether one of the tasks has a request in progress. */
  boolean hasRequests(Set<Id> tasks) {
    return backends.values().stream()
        .flatMap(backend -> backend.servers().entrySet().stream())
        .anyMatch(server -> server.getValue().requests() > 0 && tasks.contains(server.getKey()));
  }

  private record StatLine(List<String> header, List<String> values) {
    String text(String column) {
      int index = header.indexOf(column);
      return index < 0 || index >= values.size() ? "" : values.get(index);
    }

    long number(String column) throws IOException {
      try {
        return text(column).isEmpty() ? 0 : Long.parseLong(text(column));
      } catch (NumberFormatException e) {
        throw new IOException("invalid " + column + " in the response to 'show stat'", e);
      }
    }

    /** The status classes of a server include only the responses that it has sent itself. */
    Responses responses() throws IOException {
      return counts(BackendCounters.ZERO).responses();
    }

    RouteCounts counts(BackendCounters counters) throws IOException {
      return new RouteCounts(
          number("hrsp_2xx"),
          number("hrsp_3xx"),
          number("hrsp_4xx"),
          number("hrsp_5xx"),
          number("econ") + number("eresp"),
          counters.totalMillis(),
          counters.isolatedErrors());
    }
  }
}
