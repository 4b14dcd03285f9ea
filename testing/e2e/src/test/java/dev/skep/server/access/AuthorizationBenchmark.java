package dev.skep.server.access;

import static dev.skep.server.access.AccessFixture.SHOP_DEPLOYER;
import static dev.skep.server.access.AccessFixture.files;

import dev.skep.api.model.Access;
import dev.skep.testbed.measurement.MeasurementLog;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.function.IntFunction;
import java.util.stream.Collectors;
import java.util.stream.IntStream;

/**
 * Measures how much access control adds to a request. A client with a viewer's or deployer's token
 * alternates with an administrator, who skips {@code AccessReview} and redaction. The administrator
 * first has no token, so the difference includes token verification. The second pass gives it a
 * token, which leaves only authorization. All clients use the same socket and an in-memory store,
 * so no disk or TLS hides the difference.
 */
public final class AuthorizationBenchmark {
  private static final int OTHER_STACKS = 20;
  private static final int SERVICES_PER_STACK = 10;

  /** Number of measured pairs of reads. An equal number warms up the JVM first. */
  private static final int READ_ROUNDS = 1_500;

  /** Number of measured pairs of writes, which are much slower than reads. */
  private static final int WRITE_ROUNDS = 200;

  private static final double BUDGET = 1.05;

  /** Has no replicas, so that the controllers do not compete with the requests. */
  private static final String SERVICE =
      """
        s%1$d:
          image: web:1
          environment: {ROUND: "%2$d", MODE: production}
          secrets: [key]
          volumes: ["s%1$d_data:/data"]
          deploy: {replicas: 0}
      """;

  private final AccessFixture cluster;
  private final String baseline;

  private AuthorizationBenchmark(AccessFixture cluster, String baseline) {
    this.cluster = cluster;
    this.baseline = baseline;
  }

  /** Prints the median latencies and their ratio for each kind of request. */
  public static void main(String[] arguments) throws IOException {
    Path directory = Files.createTempDirectory("skep-bench");
    try (AccessFixture cluster = new AccessFixture(directory)) {
      IntStream.range(0, OTHER_STACKS).forEach(i -> cluster.apply("other" + i, stack(0)));
      cluster.apply("shop", stack(0));
      new AuthorizationBenchmark(cluster, "no token").run();
      cluster.authenticateAdminWithToken();
      new AuthorizationBenchmark(cluster, "admin token").run();
    } finally {
      Files.deleteIfExists(directory.resolve("peer.sock"));
      Files.deleteIfExists(directory.resolve("skep.sock"));
      Files.delete(directory);
    }
  }

  private static String stack(int round) {
    return "secrets: {key: {environment: SECRET}}\nvolumes:\n"
        + forEachService(i -> "  s" + i + "_data: {}\n")
        + "services:\n"
        + forEachService(i -> SERVICE.formatted(i, round));
  }

  private static String forEachService(IntFunction<String> text) {
    return IntStream.range(0, SERVICES_PER_STACK).mapToObj(text).collect(Collectors.joining());
  }

  private void run() {
    // The same client on both sides shows how much of each result is noise.
    measure(Access.ADMIN, "GET /skep/v1/services/shop_s1", _ -> "");
    measure(Access.VIEWER, "GET /skep/v1/services/shop_s1", _ -> "");
    measure(Access.VIEWER, "GET /services", _ -> "");
    // This response is identical for both clients, whereas redaction can shorten a viewer's.
    measure(SHOP_DEPLOYER, "GET /services/shop_s1", _ -> "");
    measure(
        SHOP_DEPLOYER,
        "PATCH /skep/v1/services/shop_s1",
        round -> "{\"flags\":{\"env-add\":[\"ROUND=" + round + "\"]}}");
    measure(SHOP_DEPLOYER, "POST /skep/v1/stacks/shop", round -> files(stack(round), false));
  }

  private void measure(Access limited, String request, IntFunction<String> body) {
    int rounds = request.startsWith("GET") ? READ_ROUNDS : WRITE_ROUNDS;
    long[][] nanos = new long[2][rounds];
    for (int i = 0; i < 4 * rounds; i++) {
      // The order is ABBA, so that neither client always follows the other.
      int client = (i + 1) / 2 % 2;
      String text = body.apply(i + 1);
      if (!request.startsWith("GET")) {
        // Otherwise, unused revisions accumulate, and each request is slower than the previous one.
        cluster.awaitControllers();
      }
      long begin = System.nanoTime();
      cluster.require(client == 0 ? Access.ADMIN : limited, request, text);
      nanos[client][i / 2 % rounds] = System.nanoTime() - begin;
    }
    double ratio = median(nanos[1]) / median(nanos[0]);
    String role = limited.isAdmin() ? baseline + " again" : limited.role().wireName();
    if (!limited.isAdmin()) {
      MeasurementLog.cost("authorization: " + request + ", " + role + " / " + baseline, ratio);
    }
    System.out.printf(
        "%s: %s %.3f ms, %s %.3f ms, %+.1f%%%s%n",
        request,
        baseline,
        median(nanos[0]) / 1e6,
        role,
        median(nanos[1]) / 1e6,
        100 * (ratio - 1),
        ratio > BUDGET ? " (exceeds the budget of 5%)" : "");
  }

  private static double median(long[] nanos) {
    return (double) Arrays.stream(nanos).sorted().toArray()[nanos.length / 2];
  }
}
