package dev.skep.server.e2e;

import static org.assertj.core.api.Assertions.assertThat;

import dev.skep.api.pki.ClusterTrustManager;
import dev.skep.api.value.AccessToken;
import dev.skep.api.wire.codec.ApiCodec;
import dev.skep.server.InProcessCli;
import dev.skep.server.RawHttp;
import dev.skep.server.RawHttp.Response;
import dev.skep.server.cluster.dispatcher.HostPort;
import dev.skep.testbed.process.Wait;
import java.io.IOException;
import java.io.OutputStream;
import java.net.SocketTimeoutException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import javax.net.ssl.SSLContext;
import javax.net.ssl.TrustManager;

/**
 * A deployer of the stacks {@code shop} and {@code shop-*} that tries to exhaust a manager with a
 * heap of 256 MiB and its worker, and to get around its limits. It uses only its token.
 */
final class HostileDeployer {
  /** The stack that holds as many tasks, ingress addresses and container operations as it can. */
  static final String LOAD_STACK = "shop-load";

  /** The service whose tasks the worker replaces all the time. */
  static final String BUSY_SERVICE = LOAD_STACK + "_busy";

  /** The delay between the rounds of an attack that does not depend on its request rate. */
  private static final Duration DELAY = Duration.ofSeconds(2);

  private static final Duration TIMEOUT = Duration.ofMinutes(10);

  /** One more than a client's running and waiting uploads. */
  private static final int UPLOADS = 17;

  /** More than a test host has processors. */
  private static final int PARALLEL_DRY_RUNS = 8;

  private static final int INGRESS_REPLICAS = 244;
  private static final Pattern INGRESS_SHARE =
      Pattern.compile("would use (\\d+) addresses of the ingress network.* at most (\\d+)");

  /** The default quota, which also shows that the manager has the intended heap. */
  private static final Pattern STORED_QUOTA =
      Pattern.compile("quota exceeded: .* of stored data, and the quota is [78][.\\d]*MiB");

  private static final String NOWHERE = "placement: {constraints: [node.hostname == none]}";
  private static final String ON_WORKER = "placement: {constraints: [node.role == worker]}";

  private static final String TEMPLATE =
      """
      services:
        a:
          image: IMAGE
          volumes: ["data:/d"]
          deploy: {replicas: 60, labels: {x: "/../../events"}, %s}
      volumes:
        data: {name: 'shop-template_x{{index .Service.Labels "x"}}', labels: {dev.skep.pin: "false"}}
      """
          .formatted(ON_WORKER);

  private static final String LOAD =
      """
      services:
        busy:
          image: IMAGE
          deploy: {replicas: 60, update_config: {parallelism: 20, monitor: 1ms}, %1$s}
        pending: {image: IMAGE, network_mode: none, deploy: {replicas: 4000, %2$s}}
        ports: {image: IMAGE, ports: ["8112:80"], deploy: {replicas: %3$d, %2$s}}
      """;

  private static final String DATABASE =
      """
      services:
        db: {image: IMAGE, volumes: ["data:/data"], %s}
      volumes: {data: {}}
      """;

  private final HostPort manager;
  private final String token;
  private final String image;
  private final SSLContext tls;
  private final InProcessCli cli;

  HostileDeployer(HostPort manager, String token, String image) throws GeneralSecurityException {
    this.manager = manager;
    this.token = token;
    this.image = image;
    this.tls = SSLContext.getInstance("TLSv1.3");
    String pin = AccessToken.parse(token).caPin();
    tls.init(null, new TrustManager[] {ClusterTrustManager.forPin(pin)}, null);
    this.cli =
        new InProcessCli(
            Path.of(""), Map.of("SKEP_HOST", "https://" + manager, "SKEP_TOKEN", token));
  }

  /**
   * Deploys the following, which must precede the stacks that route the same hosts:
   *
   * <ul>
   *   <li>{@code shop_web}, whose automatic rollback would restore the route {@code
   *       pay.test/login}.
   *   <li>{@code shop-note_web}, with control characters in a label and the route {@code
   *       new.test/login}.
   *   <li>{@code shop-db_db}, with the volume {@code shop-db_data}.
   * </ul>
   */
  void prepare() throws IOException {
    deploy("shop", web("x-skep: {routes: ['shop.test:80', 'pay.test:80/login']}"));
    cli.run("wait", "stack", "shop").orThrow();
    deploy(
        "shop",
        web(
            "x-skep: {routes: ['shop.test:80']}, environment: {A: b},"
                + " deploy: {update_config: {failure_action: rollback, monitor: 720h}}"));
    deploy(
        "shop-note",
        web(
            "x-skep: {routes: ['new.test:80/login']},"
                + " deploy: {replicas: 0, labels: {note: \"x\\e]0;MARK\\a\\nFORGED: line\"}}"));
    deploy("shop-db", DATABASE.formatted(""));
    cli.run("wait", "stack", "shop-db").orThrow();
  }

  /** Gives {@code shop-db_db} a backup command that does not end. */
  void addHangingBackupCommand() throws IOException {
    deploy("shop-db", DATABASE.formatted("x-skep: {backup: {command: sleep 86400, timeout: 24h}}"));
    cli.run("wait", "stack", "shop-db").orThrow();
  }

  /** Starts all attacks, which repeat until the result is closed. */
  Attacks attack() throws IOException {
    String addresses =
        web("ports: ['8111:80'], deploy: {replicas: %d, %s}".formatted(INGRESS_REPLICAS, NOWHERE));
    deploy(LOAD_STACK, LOAD.formatted(ON_WORKER, NOWHERE, largestAdmitted(addresses)));

    Attacks attacks = new Attacks();
    attacks.repeatRejected(
        "ingress addresses",
        "shop-ports",
        addresses,
        "addresses of the ingress network, which all stacks share",
        "the services with the most tasks are shop-ports_web (244)");
    attacks.repeatRejected(
        "a million replicas",
        "shop-many",
        web("network_mode: none, deploy: {replicas: 1000000, %s}".formatted(NOWHERE)),
        "tasks, and the quota is 5000");
    attacks.repeatRejected(
        "a template in a volume name",
        "shop-template",
        TEMPLATE,
        "volume name 'shop-template_x/../../events'");
    attacks.repeatRejected(
        "a job that exceeds a policy",
        "shop-limited",
        web("deploy: {mode: replicated-job, replicas: 50}"),
        "violates policy replicas");
    attacks.repeatRejected(
        "a manager's name as a route",
        "shop-name",
        web("x-skep: {routes: ['swarm-manager:80']}"),
        "cannot route host swarm-manager");
    attacks.repeat("rollbacks", DELAY, this::regainRoute);
    attacks.repeat("task replacements", DELAY, this::replaceTasks);
    String oversized = largeSpec(38).replace("NUMBER", "oversized");
    attacks.repeat(
        "oversized specs",
        Duration.ZERO,
        connection -> isRejected(create(connection, oversized), "the limit is 1MiB"));
    String large = largeSpec(9);
    attacks.repeat("large specs", Duration.ZERO, connection -> fillQuota(connection, large));
    for (int i = 0; i < UPLOADS; i++) {
      attacks.repeat("slow uploads", DELAY, _ -> uploadSlowly(attacks));
    }
    return attacks;
  }

  /** Adds parallel dry runs to the attacks. */
  void addDryRuns(Attacks attacks) {
    String compose = web("network_mode: none, deploy: {replicas: 500, %s}".formatted(NOWHERE));
    for (int i = 0; i < PARALLEL_DRY_RUNS; i++) {
      attacks.repeat(
          "dry runs",
          Duration.ZERO,
          connection -> {
            Response response = apply(connection, "shop-preview", compose, true);
            return response.status() == 200 || isRejected(response, "of stored data");
          });
    }
  }

  /** Removes {@link #LOAD_STACK}. */
  void removeLoad() {
    cli.run("stack", "rm", LOAD_STACK).orThrow();
  }

  /** Returns the number of replicas with a port that exhausts the share of ingress addresses. */
  private int largestAdmitted(String compose) throws IOException {
    try (RawHttp connection = connect()) {
      String rejection = apply(connection, "shop-ports", compose).body();
      Matcher share = INGRESS_SHARE.matcher(rejection);
      assertThat(share.find()).as(rejection).isTrue();
      return INGRESS_REPLICAS - Integer.parseInt(share.group(1)) + Integer.parseInt(share.group(2));
    }
  }

  /** Requests a rollback, and then makes the task fail to cause an automatic one. */
  private boolean regainRoute(RawHttp connection) throws IOException {
    String reason = "host pay.test has routes outside";
    Response rollback = call(connection, "POST /skep/v1/services/shop_web/rollback", "");
    // The command fails while the task waits for its restart.
    cli.run("exec", "shop_web.1", "sh", "-c", "kill 1");
    String service = call(connection, "GET /services/shop_web", "").body();
    return isRejected(rollback, reason)
        && service.contains("not rolled back")
        && service.contains(reason);
  }

  /** Forces the next update as soon as the previous one has ended. */
  private boolean replaceTasks(RawHttp connection) throws IOException {
    Response service = call(connection, "GET /services/" + BUSY_SERVICE, "");
    boolean updating = service.body().contains("\"State\":\"updating\"");
    if (!updating) {
      // This fails while the quota is full, and after an administrator has removed the service.
      String force = "{\"flags\":{\"force\":[\"true\"]}}";
      call(connection, "PATCH /skep/v1/services/" + BUSY_SERVICE, force);
    }
    return updating;
  }

  /** Creates services until the quota rejects one, and removes them again. */
  private boolean fillQuota(RawHttp connection, String spec) throws IOException {
    int created = 0;
    Response response = create(connection, spec.replace("NUMBER", "s0"));
    while (response.status() == 201) {
      created++;
      response = create(connection, spec.replace("NUMBER", "s" + created));
    }
    assertThat(response.body()).containsPattern(STORED_QUOTA);
    for (int i = 0; i < created; i++) {
      Response removal = call(connection, "DELETE /services/shop-large_s" + i, "");
      assertThat(removal.status()).as(removal.body()).isEqualTo(200);
    }
    return created > 0;
  }

  /** Sends an image byte by byte, until the manager responds or the attacks end. */
  private boolean uploadSlowly(Attacks attacks) throws IOException {
    String head =
        """
        PUT /skep/v1/images/layers/sha256:%s HTTP/1.1\r
        Host: skep\r
        Authorization: Bearer %s\r
        Content-Length: 1000000000\r
        \r
        """
            .formatted("0".repeat(64), token);
    try (RawHttp connection = connect()) {
      OutputStream out = connection.socket().getOutputStream();
      out.write(head.getBytes(StandardCharsets.US_ASCII));
      connection.socket().setSoTimeout((int) DELAY.toMillis());
      while (attacks.isRunning()) {
        try {
          String error = connection.read().body();
          assertThat(error).containsAnyOf("has no free upload for you", "the transfer stalled");
          return error.contains("has no free upload for you");
        } catch (SocketTimeoutException _) {
          out.write(0);
        }
      }
      return false;
    }
  }

  /**
   * Returns whether a response has one of the expected messages. The only other permitted response
   * is that the quota is full, which another attack causes for a moment.
   */
  private static boolean isRejected(Response response, String... messages) {
    assertThat(response.status()).as(response.body()).isBetween(400, 499);
    if (STORED_QUOTA.matcher(response.body()).find()) {
      return false;
    }
    assertThat(response.body()).containsAnyOf(messages);
    return true;
  }

  private static String web(String settings) {
    return "services: {web: {image: IMAGE, " + settings + "}}";
  }

  private String largeSpec(int variables) {
    return """
    {"Name":"shop-large_NUMBER","Labels":{"com.docker.stack.namespace":"shop-large"},
    "Mode":{"Replicated":{"Replicas":0}},"TaskTemplate":{"Networks":[{"Target":"none"}],
    "ContainerSpec":{"Image":"%s","Env":[%s]}}}\
    """
        .formatted(
            image,
            IntStream.range(0, variables)
                .mapToObj(i -> "\"V%d=%s\"".formatted(i, "x".repeat(100_000)))
                .collect(Collectors.joining(",")));
  }

  private void deploy(String stack, String compose) throws IOException {
    try (RawHttp connection = connect()) {
      Response response = apply(connection, stack, compose);
      assertThat(response.status()).as(response.body()).isEqualTo(200);
    }
  }

  private Response apply(RawHttp connection, String stack, String compose) throws IOException {
    return apply(connection, stack, compose, false);
  }

  private Response apply(RawHttp connection, String stack, String compose, boolean dryRun)
      throws IOException {
    String text = compose.replace("IMAGE", "'" + image + "'");
    Map<String, Object> file =
        Map.of("name", "stack.yml", "path", "/app/stack.yml", "text", text, "named", true);
    String body =
        ApiCodec.encode(Map.of("files", List.of(file), "directory", "/app", "dryRun", dryRun));
    return call(connection, "POST /skep/v1/stacks/" + stack, body);
  }

  private Response create(RawHttp connection, String spec) throws IOException {
    return call(connection, "POST /services/create", spec);
  }

  private Response call(RawHttp connection, String request, String body) throws IOException {
    return connection.send(request, body, "Authorization: Bearer " + token).read();
  }

  private RawHttp connect() throws IOException {
    return new RawHttp(tls.getSocketFactory().createSocket(manager.host(), manager.port()));
  }

  @FunctionalInterface
  private interface Round {
    /** Returns whether the attack reached its limit. Throws if a response is wrong. */
    boolean run(RawHttp connection) throws IOException;
  }

  /** The running attacks, each with a thread and a connection. */
  final class Attacks implements AutoCloseable {
    private final CountDownLatch stopped = new CountDownLatch(1);
    private final List<Thread> threads = new ArrayList<>();
    private final Map<String, Integer> rounds = new ConcurrentHashMap<>();
    private final Queue<AssertionError> failures = new ConcurrentLinkedQueue<>();

    private void repeatRejected(String name, String stack, String compose, String... messages) {
      repeat(name, DELAY, connection -> isRejected(apply(connection, stack, compose), messages));
    }

    private void repeat(String name, Duration delay, Round round) {
      rounds.putIfAbsent(name, 0);
      threads.add(Thread.ofPlatform().daemon().name(name).start(() -> run(name, delay, round)));
    }

    private void run(String name, Duration delay, Round round) {
      try (RawHttp connection = connect()) {
        do {
          if (round.run(connection)) {
            rounds.merge(name, 1, Integer::sum);
          }
        } while (!stopped.await(delay.toMillis(), TimeUnit.MILLISECONDS));
      } catch (IOException | InterruptedException | RuntimeException | AssertionError e) {
        failures.add(new AssertionError("unexpected result of the attack with " + name, e));
      }
    }

    private boolean isRunning() {
      return stopped.getCount() > 0;
    }

    /** Waits until every attack has reached its limit, and has received the expected error. */
    void awaitLimits() {
      Wait.until(TIMEOUT, () -> !failures.isEmpty() || !rounds.containsValue(0));
      throwFailures();
      assertThat(rounds).doesNotContainValue(0);
    }

    private void throwFailures() {
      if (!failures.isEmpty()) {
        AssertionError first = failures.remove();
        failures.forEach(first::addSuppressed);
        throw first;
      }
    }

    /** Returns how often each attack has reached its limit. */
    @Override
    public String toString() {
      return new TreeMap<>(rounds).toString();
    }

    /** Lets each attack finish its round, and throws if one has received a wrong response. */
    @Override
    public void close() {
      stopped.countDown();
      assertThat(Wait.until(TIMEOUT, () -> threads.stream().noneMatch(Thread::isAlive)))
          .as("the attacks have ended")
          .isTrue();
      throwFailures();
    }
  }
}
