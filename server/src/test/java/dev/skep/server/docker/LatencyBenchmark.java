package dev.skep.server.docker;

import dev.skep.server.client.HttpReply;
import dev.skep.server.cluster.RealCluster;
import dev.skep.testbed.Engines;
import dev.skep.testbed.Host;
import dev.skep.testbed.TestBed;
import dev.skep.testbed.figures.FigureLog;
import io.vertx.core.Vertx;
import io.vertx.core.buffer.Buffer;
import io.vertx.core.http.HttpClientAgent;
import io.vertx.core.http.HttpMethod;
import io.vertx.core.http.RequestOptions;
import io.vertx.core.net.SocketAddress;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.function.IntFunction;

/**
 * How long a client of Docker's API waits, through skep and for the engine itself, by turns in one
 * run: on one host whose engine is in a swarm of its own. Needs root, and makes a bed of hosts.
 */
public final class LatencyBenchmark {
  private static final int WARM_UP = 50;

  /** Without tasks: they would be started while the next request is timed. */
  private static final String SERVICE =
      """
      {"Name":"timed-%d","Mode":{"Replicated":{"Replicas":0}},
       "TaskTemplate":{"ContainerSpec":{"Image":"web:1"}}}\
      """;

  private final Vertx vertx = Vertx.vertx();
  private final HttpClientAgent client = vertx.createHttpClient();

  private LatencyBenchmark() {}

  /**
   * Prints the medians, and the slowest tenth.
   *
   * @param arguments how many requests of each kind
   */
  public static void main(String[] arguments) throws IOException {
    int rounds = Integer.parseInt(arguments[0]);
    Path folder = Files.createTempDirectory("skep");
    try (TestBed bed =
        TestBed.builder(folder.resolve("b"))
            .hosts(1)
            .engines(Engines.NEWEST)
            .liveRestore(false)
            .start()) {
      Host host = bed.host(1);
      host.docker("swarm", "init", "--advertise-addr", host.address()).orThrow();
      RealCluster.on(bed);
      new LatencyBenchmark().measure(host.dockerSocket(), RealCluster.socket(host), rounds);
    } finally {
      Files.delete(folder);
    }
  }

  private void measure(Path engine, Path skep, int rounds) {
    compare(
        "services/create",
        rounds,
        round -> post(engine, round).millis(),
        round -> post(skep, round).millis());
    compare(
        "containers/json",
        rounds,
        _ -> ask(engine, HttpMethod.GET, "/containers/json", "").millis(),
        _ -> ask(skep, HttpMethod.GET, "/containers/json", "").millis());
    client.close().await();
    vertx.close().await();
  }

  private record Answer(double millis, HttpReply reply) {}

  private Answer post(Path socket, int round) {
    return ask(socket, HttpMethod.POST, "/services/create", SERVICE.formatted(round));
  }

  private Answer ask(Path socket, HttpMethod method, String path, String body) {
    RequestOptions options =
        new RequestOptions()
            .setServer(SocketAddress.domainSocketAddress(socket.toString()))
            .setHost("docker")
            .setMethod(method)
            .setURI(path)
            .putHeader("Content-Type", "application/json");
    long begin = System.nanoTime();
    HttpReply reply = HttpReply.to(vertx, client, options, Buffer.buffer(body)).await();
    double millis = (System.nanoTime() - begin) / 1e6;
    if (!reply.isOk()) {
      throw new IllegalStateException(path + ": " + reply.status() + " " + reply.body());
    }
    return new Answer(millis, reply);
  }

  private static void compare(
      String what, int rounds, IntFunction<Double> engine, IntFunction<Double> skep) {
    double[] direct = new double[rounds];
    double[] through = new double[rounds];
    for (int round = -WARM_UP; round < rounds; round++) {
      double first = engine.apply(round + WARM_UP);
      double second = skep.apply(round + WARM_UP);
      if (round >= 0) {
        direct[round] = first;
        through[round] = second;
      }
    }
    System.out.printf("%s: engine %s, skep %s%n", what, text(direct), text(through));
    FigureLog.cost("latency: " + what + " / the engine", median(through) / median(direct));
  }

  private static double median(double[] millis) {
    return Arrays.stream(millis).sorted().toArray()[millis.length / 2];
  }

  private static String text(double[] millis) {
    Arrays.sort(millis);
    return "%.2f ms (slowest tenth %.2f)"
        .formatted(median(millis), millis[millis.length - 1 - millis.length / 10]);
  }
}
