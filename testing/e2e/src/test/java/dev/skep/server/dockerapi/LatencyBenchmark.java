package dev.skep.server.dockerapi;

import dev.skep.server.e2e.RealCluster;
import dev.skep.server.httpclient.BufferedResponse;
import dev.skep.testbed.Engines;
import dev.skep.testbed.Host;
import dev.skep.testbed.TestBed;
import dev.skep.testbed.measurement.MeasurementLog;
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
 * Compares the latency of Docker API requests sent to skep with that of requests sent directly to
 * the engine. Requests alternate between the two on a single host, whose engine runs a single-node
 * Docker Swarm. The benchmark creates a test bed and therefore requires root.
 */
public final class LatencyBenchmark {
  private static final int WARM_UP = 50;

  /**
   * The spec of a service with no replicas. Otherwise, its tasks would start while the next request
   * is being timed.
   */
  private static final String SERVICE =
      """
      {"Name":"timed-%d","Mode":{"Replicated":{"Replicas":0}},
       "TaskTemplate":{"ContainerSpec":{"Image":"web:1"}}}\
      """;

  private final Vertx vertx = Vertx.vertx();
  private final HttpClientAgent client = vertx.createHttpClient();

  private LatencyBenchmark() {}

  /**
   * Prints the median and 90th percentile latencies.
   *
   * @param arguments the number of requests of each kind
   */
  public static void main(String[] arguments) throws IOException {
    int rounds = Integer.parseInt(arguments[0]);
    Path directory = Files.createTempDirectory("skep");
    try (TestBed bed =
        TestBed.builder(directory.resolve("b"))
            .hosts(1)
            .engines(Engines.NEWEST)
            .liveRestore(false)
            .start()) {
      Host host = bed.host(1);
      host.docker("swarm", "init", "--advertise-addr", host.address()).orThrow();
      RealCluster.on(bed);
      new LatencyBenchmark().measure(host.dockerSocket(), RealCluster.socket(host), rounds);
    } finally {
      Files.delete(directory);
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
        _ -> send(engine, HttpMethod.GET, "/containers/json", "").millis(),
        _ -> send(skep, HttpMethod.GET, "/containers/json", "").millis());
    client.close().await();
    vertx.close().await();
  }

  private record TimedResponse(double millis, BufferedResponse reply) {}

  private TimedResponse post(Path socket, int round) {
    return send(socket, HttpMethod.POST, "/services/create", SERVICE.formatted(round));
  }

  private TimedResponse send(Path socket, HttpMethod method, String path, String body) {
    RequestOptions options =
        new RequestOptions()
            .setServer(SocketAddress.domainSocketAddress(socket.toString()))
            .setHost("docker")
            .setMethod(method)
            .setURI(path)
            .putHeader("Content-Type", "application/json");
    long begin = System.nanoTime();
    BufferedResponse reply =
        BufferedResponse.send(vertx, client, options, Buffer.buffer(body)).await();
    double millis = (System.nanoTime() - begin) / 1e6;
    if (!reply.isOk()) {
      throw new IllegalStateException(path + ": " + reply.status() + " " + reply.body());
    }
    return new TimedResponse(millis, reply);
  }

  private static void compare(
      String name, int rounds, IntFunction<Double> engine, IntFunction<Double> skep) {
    double[] direct = new double[rounds];
    double[] viaSkep = new double[rounds];
    for (int round = -WARM_UP; round < rounds; round++) {
      double first = engine.apply(round + WARM_UP);
      double second = skep.apply(round + WARM_UP);
      if (round >= 0) {
        direct[round] = first;
        viaSkep[round] = second;
      }
    }
    System.out.printf("%s: engine %s, skep %s%n", name, summarize(direct), summarize(viaSkep));
    MeasurementLog.cost("latency: " + name + " / the engine", median(viaSkep) / median(direct));
  }

  private static double median(double[] millis) {
    return Arrays.stream(millis).sorted().toArray()[millis.length / 2];
  }

  private static String summarize(double[] millis) {
    Arrays.sort(millis);
    return "%.2f ms (p90 %.2f)"
        .formatted(median(millis), millis[millis.length - 1 - millis.length / 10]);
  }
}
