package dev.skep.server.ops.logs;

import dev.skep.api.Id;
import dev.skep.api.model.Node;
import dev.skep.api.state.ClusterState;
import dev.skep.api.util.Futures;
import dev.skep.api.wire.rest.NodeLog;
import dev.skep.server.ops.daemons.NodeApiClient;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.regex.Pattern;

/**
 * The logs that the nodes have for a {@link LogSelector}.
 *
 * @param entries the logs, ordered by the creation of their containers
 * @param gaps the reasons why the listing may be incomplete
 */
public record LogListing(List<Entry> entries, List<LogGap> gaps) {
  /** A listing without logs. */
  public static final LogListing EMPTY = new LogListing(List.of(), List.of());

  /** Maximum number of logs, which bounds the memory of a request to about 10 MB. */
  static final int MAX_ENTRIES = 20_000;

  /** A node lists its archive from memory, but it has to connect first and may be busy. */
  private static final Duration TIMEOUT = Duration.ofSeconds(8);

  /** Past failures only add to a description, which must not wait long for a failing node. */
  private static final Duration FAILURES_TIMEOUT = Duration.ofSeconds(2);

  private static final Pattern NAME = Pattern.compile("[\\w.-]{1,100}");
  private static final Id UNKNOWN = new Id(0, 0);

  /** A log, and the task to which it is attributed. */
  public record Entry(LoggedTask task, NodeLog log) {}

  /** Queries all nodes. The stage does not fail: a node that does not respond results in a gap. */
  static CompletionStage<LogListing> fetch(
      NodeApiClient daemons, ClusterState state, LogSelector selector) {
    Duration timeout = selector.failed() ? FAILURES_TIMEOUT : TIMEOUT;
    var query =
        new NodeApiClient.Query<>(selector.path(), NodeLog.Page.class, "archived logs", timeout);
    Collector collector = new Collector();
    List<CompletableFuture<?>> pending = new ArrayList<>();
    for (Node node : state.nodes().toList()) {
      Optional<String> unreachable = LogGap.NodeUnreachable.reason(state, node.id());
      if (unreachable.isPresent()) {
        collector.addGap(node, unreachable.get());
        continue;
      }
      pending.add(
          daemons
              .get(node.id(), query)
              .thenAcceptAsync(page ->
                  collector.add(node, page.logs().stream().filter(selector::matches).toList()))
              .exceptionally(failure -> {
                collector.addGap(node, String.valueOf(Futures.unwrap(failure).getMessage()));
                return null;
              })
              .toCompletableFuture());
    }
    return CompletableFuture.allOf(pending.toArray(CompletableFuture[]::new))
        .thenApply(_ -> collector.result());
  }

  /** Combines the responses of the nodes, which are not trusted. */
  private static final class Collector {
    private final Map<String, Entry> entries = new HashMap<>();
    private final List<LogGap> gaps = new ArrayList<>();

    synchronized void add(Node node, List<NodeLog> logs) {
      for (NodeLog log : logs) {
        if (entries.size() >= MAX_ENTRIES) {
          addGap(
              node,
              "a request can select at most %d archived logs; narrow it with --since and --until"
                  .formatted(MAX_ENTRIES));
          return;
        }
        if (NAME.matcher(log.name()).matches() && NAME.matcher(log.container()).matches()) {
          Id task = Id.tryParse(log.task()).orElse(UNKNOWN);
          Id service = Id.tryParse(log.serviceId()).orElse(UNKNOWN);
          entries.putIfAbsent(
              log.container(),
              new Entry(
                  new LoggedTask(task, service, node.id(), log.name(), node.meta().name()), log));
        }
      }
    }

    synchronized void addGap(Node node, String reason) {
      gaps.add(new LogGap.Unlisted(node.meta().name(), OutputExcerpt.of(reason)));
    }

    synchronized LogListing result() {
      return new LogListing(
          entries.values().stream()
              .sorted(Comparator.comparing(it -> it.log().createdAt()))
              .toList(),
          List.copyOf(gaps));
    }
  }
}
