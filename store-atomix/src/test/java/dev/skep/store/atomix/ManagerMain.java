package dev.skep.store.atomix;

import dev.skep.api.Id;
import dev.skep.api.model.Node;
import dev.skep.api.state.Mutation;
import dev.skep.api.state.Samples;
import dev.skep.api.state.Transaction;
import dev.skep.api.store.Leadership;
import dev.skep.api.store.ManagerAlarm;
import dev.skep.api.value.Kind;
import dev.skep.store.atomix.raft.StartMode;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.io.PrintStream;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.CompletionStage;
import java.util.stream.Collectors;

/**
 * Runs a manager in a separate process that is controlled through standard input. Each input line
 * contains a request number, a command and arguments. Each response is a line that starts with the
 * request number. The process exits at the end of the input.
 *
 * <p>The arguments are the directory that contains {@code keys.p12}, the node ID, and {@code
 * id=port} for every manager.
 */
final class ManagerMain {
  private final AtomixStore store;
  private final PrintStream out;

  private ManagerMain(AtomixStore store, PrintStream out) {
    this.store = store;
    this.out = out;
  }

  public static void main(String[] arguments) throws Exception {
    Path directory = Path.of(arguments[0]);
    Id self = Id.parse(arguments[1]);
    Map<Id, InetSocketAddress> addresses = new HashMap<>();
    for (String peer : Arrays.copyOfRange(arguments, 2, arguments.length)) {
      String[] parts = peer.split("=");
      addresses.put(
          Id.parse(parts[0]),
          new InetSocketAddress(InetAddress.ofLiteral("127.0.0.1"), Integer.parseInt(parts[1])));
    }
    StoreSettings settings =
        TestManager.settings(
            self,
            directory.resolve("store"),
            TestAuthority.read(directory.resolve("keys.p12")),
            addresses);
    int segment = Integer.getInteger("skep.test.segment", settings.raft().segmentBytes());
    AtomixStore store =
        TestManager.open(
            settings
                .withName(directory.getFileName().toString())
                .withRaft(settings.raft().withSegmentBytes(segment)),
            new MemberListener() {
              @Override
              public void onRemoved() {
                System.exit(3);
              }

              @Override
              public void onFailed(Throwable cause) {
                cause.printStackTrace();
                Runtime.getRuntime().halt(4);
              }
            });
    Set<String> all = addresses.keySet().stream().map(Id::toString).collect(Collectors.toSet());
    StartMode bootstrap = new StartMode.Bootstrap(all);
    store
        .start(
            Boolean.getBoolean("skep.test.restart")
                ? new StartMode.Join(bootstrap.peersOf(settings.self().toString()))
                : bootstrap)
        .exceptionally(error -> {
          error.printStackTrace();
          return null;
        });
    new ManagerMain(store, System.out).serve();
    store.close();
    System.exit(0);
  }

  private void serve() throws IOException {
    BufferedReader in =
        new BufferedReader(new InputStreamReader(System.in, StandardCharsets.UTF_8));
    for (String line = in.readLine(); line != null; line = in.readLine()) {
      String[] tokens = line.split(" ");
      String requestId = tokens[0];
      switch (tokens[1]) {
        case "put" ->
            respondAsync(
                requestId,
                store
                    .commit(put(tokens[2], tokens[3], tokens[4]))
                    .thenApply(committed -> "ok " + committed.revision()));
        case "decide" -> respondAsync(requestId, decide(tokens));
        case "view" -> respond(requestId, view(store.leadership().view()));
        case "latest" ->
            respondAsync(requestId, store.latest().thenApply(state -> state.revision().toString()));
        case "revision" -> respond(requestId, store.state().revision().toString());
        case "alarms" ->
            respond(
                requestId,
                store.alarms().all().stream().map(ManagerAlarm::name).toList().toString());
        case "digest" -> respond(requestId, store.digest());
        case "bench" -> Thread.ofVirtual().start(() -> bench(requestId, tokens));
        case "fill" -> Thread.ofVirtual().start(() -> fill(requestId, tokens));
        case "disturb" -> Thread.ofVirtual().start(() -> measureDuringOverwrite(requestId, tokens));
        case "large" -> Thread.ofVirtual().start(() -> commitLarge(requestId, tokens));
        case "describe" -> respondAsync(requestId, store.describe());
        case "count" -> respond(requestId, "" + store.state().count(Kind.NODE));
        case "dump" -> {
          Files.write(Path.of(tokens[2]), dump());
          respond(requestId, "ok");
        }
        default -> respond(requestId, "unknown command");
      }
    }
  }

  private static String view(Leadership.View view) {
    return view.term()
        + " "
        + view.leader().map(Id::toString).orElse("-")
        + " "
        + (view.isSelf() ? "leader" : "follower");
  }

  /**
   * Creates a transaction that writes a node with the value as a label. The caller supplies the
   * transaction ID so that it can retry the write.
   */
  private static Transaction put(String transaction, String key, String value) {
    Node node = Samples.node(key);
    Map<String, String> labels = Map.of("value", value);
    return Transaction.of(
        Id.parse(transaction),
        List.of(new Mutation.Put(node.withMeta(node.meta().withLabels(labels)))));
  }

  /**
   * Commits a write in the current leader term, and reports whether the local state already
   * included the given revision.
   */
  private CompletionStage<String> decide(String[] tokens) {
    Leadership.View view = store.leadership().view();
    if (!view.isSelf()) {
      return CompletableFuture.completedStage("follower");
    }
    return store
        .latestInTerm()
        .thenCompose(state ->
            store
                .commit(put(tokens[3], tokens[4], tokens[5]).withTerm(view.term()))
                .thenApply(committed ->
                    state.revision().value() >= Long.parseLong(tokens[2])
                        ? "ok " + committed.revision()
                        : "decided on " + state.revision()));
  }

  /** Returns the key, last write revision and value of every object, sorted by key. */
  private List<String> dump() {
    return store
        .state()
        .nodes()
        .map(Node::meta)
        .map(meta -> meta.name() + " " + meta.version() + " " + meta.labels().get("value"))
        .sorted()
        .toList();
  }

  private void bench(String requestId, String[] tokens) {
    try {
      CommitLoad load = new CommitLoad(store, Integer.parseInt(tokens[4]));
      respond(
          requestId, load.run(Integer.parseInt(tokens[2]), Integer.parseInt(tokens[3])).toString());
    } catch (InterruptedException e) {
      respond(requestId, "interrupted");
    }
  }

  private void fill(String requestId, String[] tokens) {
    try {
      new LargeState(store, Integer.parseInt(tokens[2])).fill();
      respond(requestId, "ok");
    } catch (InterruptedException e) {
      respond(requestId, "interrupted");
    }
  }

  private void measureDuringOverwrite(String requestId, String[] tokens) {
    try {
      List<Double> millis =
          new LargeState(store, Integer.parseInt(tokens[2]))
              .measureDuringOverwrite(Integer.parseInt(tokens[3]));
      respond(
          requestId,
          "%d commits, p50 %.1f ms, p99 %.1f ms, max %.1f ms"
              .formatted(
                  millis.size(),
                  millis.get(millis.size() / 2),
                  millis.get(millis.size() * 99 / 100),
                  millis.getLast()));
    } catch (InterruptedException e) {
      respond(requestId, "interrupted");
    }
  }

  private void commitLarge(String requestId, String[] tokens) {
    LargeState.LargeCommitLatencies latencies =
        new LargeState(store, 1).commitLarge(Integer.parseInt(tokens[2]));
    List<Double> millis = latencies.smallMillis();
    respond(
        requestId,
        "%.0f ms, %d concurrent small commits, p50 %.1f ms, p99 %.1f ms, max %.1f ms"
            .formatted(
                latencies.largeMillis(),
                millis.size(),
                millis.get(millis.size() / 2),
                millis.get(millis.size() * 99 / 100),
                millis.getLast()));
  }

  private void respondAsync(String requestId, CompletionStage<String> result) {
    result.whenComplete((text, error) -> {
      Throwable cause = error instanceof CompletionException e ? e.getCause() : error;
      respond(
          requestId,
          cause == null
              ? text
              : "error " + cause.getClass().getSimpleName() + " " + cause.getMessage());
    });
  }

  private synchronized void respond(String requestId, String text) {
    out.println(requestId + " " + text.replace('\n', ' '));
    out.flush();
  }
}
