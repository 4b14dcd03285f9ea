package dev.skep.server.e2e.chaos;

import dev.skep.server.e2e.RouteClient;
import dev.skep.server.e2e.RouteClient.RouteReply;
import dev.skep.server.e2e.chaos.Event.AcceptedPost;
import dev.skep.server.e2e.chaos.Event.Delivery;
import dev.skep.testbed.process.Command;
import io.vertx.core.Future;
import io.vertx.core.http.StreamResetException;
import java.nio.file.Path;
import java.time.Instant;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.Stream;

/** Sends POST requests with unique IDs, and reads the log in which the services record them. */
final class Orders {
  private static final List<String> ROUTES = List.of(Workload.WEB_ROUTE, Workload.LEDGER_ROUTE);

  /** The response times in seconds. The longest outlasts the draining of a task. */
  private static final List<Integer> DELAYS = List.of(0, 2, 8);

  /** The HTTP/2 error code that promises that a request was not processed (RFC 9113, 8.7). */
  private static final long REFUSED_STREAM = 0x7;

  private final Recorder recorder;
  private final Path log;
  private final AtomicInteger lastId = new AtomicInteger();
  private final Queue<AcceptedPost> accepted = new ConcurrentLinkedQueue<>();
  private int collectedLines;

  Orders(Recorder recorder, Path shared) {
    this.recorder = recorder;
    this.log = shared.resolve("orders.log");
  }

  /** Creates the empty log. */
  void prepare() {
    ChaosCluster.write(log, "");
  }

  /** Sends a request without waiting for its response. Like a browser, it repeats a refused one. */
  void post(RouteClient client, String description) {
    int number = lastId.incrementAndGet();
    ThreadLocalRandom random = ThreadLocalRandom.current();
    String url = "https://%s/cgi-bin/order".formatted(ROUTES.get(random.nextInt(ROUTES.size())));
    String id = number + "/" + description;
    String body = "%s %d\n".formatted(id, DELAYS.get(random.nextInt(DELAYS.size())));
    Instant start = Instant.now();
    client
        .post(url, body)
        .recover(failure ->
            failure instanceof StreamResetException reset && reset.getCode() == REFUSED_STREAM
                ? client.post(url, body)
                : Future.<RouteReply>failedFuture(failure))
        .onSuccess(reply -> {
          if (reply.body().startsWith("accepted ")) {
            accepted.add(new AcceptedPost(start, id));
          }
        });
  }

  /** Places an order with {@code skep run}, which must also deliver it at most once. */
  void runOneOffTask(ChaosCluster cluster, int delaySeconds, String timeout) {
    String id = lastId.incrementAndGet() + "/skep-run";
    String script =
        "echo \"%s $(date +%%s) $HOSTNAME\" >> /shared/orders.log && sleep %d"
            .formatted(id, delaySeconds);
    Instant start = Instant.now();
    if (cluster
        .operate("run", timeout, "--entrypoint=sh", Workload.JOB, "-c", script)
        .succeeded()) {
      accepted.add(new AcceptedPost(start, id));
    }
  }

  /** Returns whether a request has been accepted since the last {@link #collect}. */
  boolean hasResponses() {
    return !accepted.isEmpty();
  }

  /** Adds the new responses and deliveries to the history. */
  synchronized void collect() {
    // The log is read last, so that it has the delivery of every response in the history.
    Stream.generate(accepted::remove).limit(accepted.size()).forEach(recorder::add);
    String text = Command.of("cat", log.toString()).run().orThrow().stdout();
    List<String> lines = text.substring(0, text.lastIndexOf('\n') + 1).lines().toList();
    for (String line : lines.subList(collectedLines, lines.size())) {
      String[] fields = line.split(" ", -1);
      // The time is missing if a fault has killed the `date` command.
      Instant time =
          fields[1].isEmpty() ? Instant.now() : Instant.ofEpochSecond(Long.parseLong(fields[1]));
      recorder.add(new Delivery(time, fields[0], fields[2]));
    }
    collectedLines = lines.size();
  }
}
