package dev.skep.server.e2e;

import static dev.skep.server.e2e.RealCluster.containers;
import static dev.skep.server.e2e.RouteFixture.SHOP;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import com.sun.net.httpserver.HttpServer;
import dev.skep.api.model.BackupSpec;
import dev.skep.server.SkepLauncher;
import dev.skep.server.e2e.RouteClient.RouteReply;
import dev.skep.testbed.ExampleImages;
import dev.skep.testbed.Host;
import dev.skep.testbed.Repository;
import dev.skep.testbed.process.ExecResult;
import dev.skep.testbed.process.Prerequisites;
import io.vertx.core.http.HttpVersion;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Queue;
import java.util.Set;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.MethodOrderer.OrderAnnotation;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestMethodOrder;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;

/**
 * Runs the pages of {@code docs/recipes} on one cluster, from a host outside it, and checks the
 * goal of each. The recipes extend the application that the first one deploys.
 */
@Tag("scenario")
@TestMethodOrder(OrderAnnotation.class)
class RecipesIT {
  private static final Duration STEP_TIMEOUT = Duration.ofMinutes(6);

  @RegisterExtension static final RealClusterExtension CLUSTER = RealClusterExtension.of(3);

  private static final Set<String> PAGES_RUN = new HashSet<>();

  /** The path and the body of each request to the chat and the heartbeat monitor. */
  private static final Queue<String> MESSAGES = new ConcurrentLinkedQueue<>();

  @TempDir private static Path home;
  private static RealCluster cluster;
  private static RouteFixture routes;

  @SuppressWarnings("NullAway.Init")
  private static HttpServer receiver;

  private static AddressFixture address;
  private static String environment;

  /** The local replacements for the external addresses and paths in the recipes. */
  private static Map<String, String> substitutes;

  @BeforeAll
  static void start() throws IOException {
    Prerequisites.ensureForTutorial();
    Prerequisites.ensureForFloatingAddresses();
    cluster = CLUSTER.get();
    routes = new RouteFixture(cluster, Repository.PACKAGES, Duration.ofDays(90));
    address = new AddressFixture(cluster, "public", cluster.bed().spareAddress(1));
    tag(publish(ExampleImages.VOTING, "POSTGRES_IMAGE"), "postgres:15");
    tag(publish(ExampleImages.BACKUP, "RESTIC_IMAGE"), BackupSpec.DEFAULT_IMAGE);
    tag(cluster.image("skep/web:1"), "busybox:1.37-musl");
    String receiverUrl = startReceiver();
    substitutes =
        Map.of(
            "192.168.1.50",
            address.ip(),
            "https://chat.example.com",
            receiverUrl,
            "https://monitor.example.com",
            receiverUrl,
            "/mnt/nas/restic",
            Files.createDirectory(home.resolve("restic")).toString());
    Host first = cluster.host(1);
    environment =
        """
        export HOME=%s PATH=%s:$PATH DOCKER_HOST=unix://%s CURL_CA_BUNDLE=%s
        mkdir -p ~/shop; cd ~/shop; exec 2>&1
        """
            .formatted(
                home,
                SkepLauncher.install(home, RealCluster.socket(first)),
                first.dockerSocket(),
                Files.writeString(home.resolve("roots.pem"), routes.roots()));
  }

  @AfterAll
  static void stop() {
    if (receiver != null) {
      receiver.stop(0);
    }
    if (routes != null) {
      routes.close();
    }
  }

  @Test
  @Order(1)
  void deploymentIsServedByEveryNode() throws IOException {
    run("deploy.md");

    routes.awaitOnAllNodes(SHOP, reply -> reply.body().startsWith("Visit "));
    assertThat(tasks("shop_web")).hasSize(2);
  }

  @Test
  @Order(2)
  void chatAndMonitorReceiveRequests() throws IOException {
    run("alerts.md");

    assertThat(MESSAGES).anyMatch(message -> message.startsWith("/hooks/TOKEN"));
    awaitMessage("/ping/TOKEN");
    // An alert takes a minute, so a later test checks it.
    skep(
        "service create --detach --name drill --constraint node.labels.drill==true "
            + cluster.image("skep/pause:1"));
  }

  @Test
  @Order(3)
  void oldReleaseServesDuringAMigrationAndAfterAFailedOne() throws IOException {
    try (Visitor visitor = new Visitor()) {
      run("migrations.md");

      List<String> tasks = tasks("shop_web");
      ExecResult failed =
          shell(
              """
              cp web/schema.sql ~; trap 'cp ~/schema.sql web' EXIT
              echo 'drop table visits; invalid;' > web/schema.sql
              skep apply -f compose.yml --build --wait
              """);

      assertThat(failed.exitCode()).as(failed.stdout()).isEqualTo(3);
      assertThat(skep("logs shop_web-pre-start-1")).contains("syntax error");
      assertThat(tasks("shop_web")).isEqualTo(tasks);
      visitor.assertNoFailures();
    }
  }

  @Test
  @Order(4)
  void jobDeletesOnlyOldRows() throws IOException {
    sql("insert into visits (id, at) values (-1, now() - interval '91 days')");

    run("nightly-job.md");

    assertThat(sql("select min(id) from visits")).isEqualTo("1");
  }

  @Test
  @Order(5)
  void uploadsSurviveASwitchoverWhileTheSiteServes() throws IOException {
    try (Visitor visitor = new Visitor()) {
      run("uploads.md");

      visitor.assertNoFailures();
    }
    routes.awaitOnAllNodes(SHOP + "/uploads/hello.txt", reply -> reply.body().equals("Hello\n"));
  }

  @Test
  @Order(6)
  void siteServesAgainAfterMaintenance() throws IOException {
    run("maintenance-page.md");

    routes.awaitOnAllNodes(SHOP, reply -> reply.body().startsWith("Visit "));
  }

  @Test
  @Order(7)
  void snapshotHasEarlierRowsAndProductionKeepsLaterOnes() throws IOException {
    List<String> database = tasks("shop_db");
    try (Visitor visitor = new Visitor()) {
      run("yesterdays-data.md");

      visitor.assertNoFailures();
      assertThat(Files.readString(home.resolve("shop/visits.sql")))
          .contains("\n1\t")
          .doesNotContain("\n" + sql("select max(id) from visits") + "\t");
      // The visitor continues, so only the visits before the query must be in its result.
      List<String> visits = List.copyOf(visitor.visits);
      assertThat(sql("select id from visits").lines()).containsAll(visits);
    }
    assertThat(tasks("shop_db")).isEqualTo(database);
    assertThat(skep("volume ls")).doesNotContain("snapshot_data");
  }

  @Test
  @Order(8)
  void brokenReleaseReachesOnlyTheCanary() throws IOException {
    try (Visitor visitor = new Visitor()) {
      String output = run("canary.md");

      assertThat(output).containsPattern("failed \\d+ of \\d+ requests");
      assertThat(visitor.failures).isNotEmpty().hasSizeLessThan(visitor.visits.size() / 4);
    }
  }

  @Test
  @Order(9)
  void passwordRotationFailsNoRequest() throws IOException {
    List<String> database = tasks("shop_db");
    String oldUrl = skep("exec shop_web.1 cat /run/secrets/database-url");
    try (Visitor visitor = new Visitor()) {
      run("rotate-password.md");

      visitor.assertNoFailures();
    }
    assertThat(tasks("shop_db")).isEqualTo(database);
    assertThat(routes.skep("exec", "shop_web.1", "psql", "-c", "select 1", oldUrl).stderr())
        .contains("password authentication failed");
    skep("job run --wait shop_cleanup");
  }

  @Test
  @Order(10)
  void degradedServiceCausesAnAlert() {
    awaitMessage("drill");
    skep("service rm drill");
  }

  @Test
  @Order(11)
  void addressHasAHolderAndTwoStandbys() throws IOException {
    run("public-address.md");

    address.awaitStandbys(2);
  }

  @Test
  @Order(12)
  void clusteredDatabaseHasEveryAcknowledgedVisit() throws IOException {
    String image = publish(ExampleImages.PATRONI, "PATRONI_IMAGE");
    cluster.host(1).docker("pull", image).orThrow();
    shell(
            "cp -r %s .; echo FROM %s > patroni/Dockerfile"
                .formatted(Repository.resolve("examples", "patroni"), image))
        .orThrow();
    try (Visitor visitor = new Visitor()) {
      run("clustered-database.md");
      skep("service scale shop_db=0");

      int before = visitor.visits.size();
      cluster.await("a visit without the old database", () -> visitor.visits.size() > before);
      List<String> visits = List.copyOf(visitor.visits);
      assertThat(visits).doesNotHaveDuplicates();
      assertThat(routes.skep("exec", "shop_web.1", "sql", "-c", "table visits").text().lines())
          .map(row -> row.substring(0, row.indexOf('|')))
          .containsAll(visits);
    }
    routes.awaitOnAllNodes(SHOP + "/uploads/hello.txt", reply -> reply.body().equals("Hello\n"));
    skep("job run --wait shop_cleanup");
  }

  @Test
  @Order(13)
  void addressServesAfterItsNodeIsCutOff() {
    Host holder = address.awaitStandbys(2);

    holder.cutLink();

    // Any response counts, because the lost node may have the database's primary.
    try (RouteClient client =
        new RouteClient(routes.vertx(), address.ip(), HttpVersion.HTTP_1_1, routes.roots())) {
      cluster.await(
          "a response from another node",
          () -> client.send(SHOP, Map.of()).map(_ -> true).otherwise(false).await());
    } finally {
      holder.healLink();
    }
  }

  @Test
  @Order(Integer.MAX_VALUE)
  void everyRecipeWasRun() {
    assertThat(Repository.resolve("docs", "recipes").toFile().list())
        .containsExactlyInAnyOrderElementsOf(PAGES_RUN);
  }

  /**
   * Runs a recipe, and returns its output. After a failure, it restores the project's files, so
   * that the next recipe does not apply the same change.
   */
  private static String run(String page) throws IOException {
    PAGES_RUN.add(page);
    StringBuilder output = new StringBuilder();
    shell("rm -rf ~/saved; cp -a . ~/saved").orThrow();
    try {
      TutorialRunner.run(
          "docs/recipes/" + page,
          commands -> {
            ExecResult result = shell(commands);
            output.append(result.stdout());
            return result;
          });
    } catch (AssertionError | RuntimeException e) {
      shell("cp -a ~/saved/. .").orThrow();
      throw e;
    }
    return output.toString();
  }

  private static ExecResult shell(String commands) {
    String script = commands;
    for (Map.Entry<String, String> substitute : substitutes.entrySet()) {
      script = script.replace(substitute.getKey(), substitute.getValue());
    }
    Host outside = cluster.bed().registry().orElseThrow().host();
    return outside.exec(List.of("bash", "-ec", environment + script), STEP_TIMEOUT);
  }

  private static String skep(String command) {
    return routes.skep(command.split(" ")).text();
  }

  private static String sql(String statement) {
    return routes.skep("exec", "shop_db", "psql", "-qAt", "-U", "shop", "-c", statement).text();
  }

  private static List<String> tasks(String service) {
    return routes.nodes().stream().flatMap(node -> containers(node, service).stream()).toList();
  }

  private static String publish(ExampleImages images, String variable) {
    return Objects.requireNonNull(images.publish(cluster.bed(), Repository.PACKAGES).get(variable));
  }

  /** Gives an image of the test bed the name of a public image on every node. */
  private static void tag(String image, String name) {
    routes.nodes().parallelStream()
        .forEach(node -> {
          node.docker("pull", image).orThrow();
          node.docker("tag", image, name).orThrow();
        });
  }

  /** Starts the server that represents the chat and the monitor, and returns its URL. */
  private static String startReceiver() throws IOException {
    receiver = HttpServer.create(new InetSocketAddress(cluster.bed().gateway(), 0), 0);
    receiver.createContext(
        "/",
        exchange -> {
          try (exchange) {
            String body = new String(exchange.getRequestBody().readAllBytes(), UTF_8);
            MESSAGES.add(exchange.getRequestURI() + " " + body);
            exchange.sendResponseHeaders(204, -1);
          }
        });
    receiver.start();
    return "http://%s:%d".formatted(cluster.bed().gateway(), receiver.getAddress().getPort());
  }

  private static void awaitMessage(String text) {
    cluster.await(
        "a message with " + text, () -> MESSAGES.stream().anyMatch(each -> each.contains(text)));
  }

  /** Requests the home page through each node in turn, without retries. */
  private static final class Visitor implements AutoCloseable {
    private final List<RouteClient> clients =
        routes.nodes().stream().map(node -> routes.newClient(node, HttpVersion.HTTP_1_1)).toList();
    private final ScheduledExecutorService executor = Executors.newSingleThreadScheduledExecutor();
    private final AtomicInteger requests = new AtomicInteger();

    /** The IDs of the rows that successful requests have inserted. */
    final Queue<String> visits = new ConcurrentLinkedQueue<>();

    final Queue<String> failures = new ConcurrentLinkedQueue<>();

    Visitor() {
      var _ = executor.scheduleWithFixedDelay(this::visit, 0, 200, TimeUnit.MILLISECONDS);
    }

    private void visit() {
      try {
        RouteReply reply = clients.get(requests.getAndIncrement() % clients.size()).get(SHOP);
        if (reply.status() == 200) {
          visits.add(reply.body().replaceAll("\\D", ""));
        } else {
          failures.add("status " + reply.status());
        }
      } catch (Exception e) {
        // Vert.x also throws checked exceptions.
        failures.add(e.toString());
      }
    }

    /** Waits for a new request through each node, and asserts that no request has failed. */
    void assertNoFailures() {
      int target = requests.get() + clients.size();
      cluster.await("further requests", () -> requests.get() > target);
      assertThat(failures).as("failures among %d requests", requests.get()).isEmpty();
    }

    @Override
    public void close() {
      executor.close();
      clients.forEach(RouteClient::close);
    }
  }
}
