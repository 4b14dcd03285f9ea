package dev.skep.server.dashboard;

import static org.assertj.core.api.Assertions.assertThat;

import dev.skep.api.Id;
import dev.skep.api.model.NodeNetworkStatus;
import dev.skep.api.model.NodeNetworkStatus.Condition;
import dev.skep.api.wire.rest.NodeView;
import dev.skep.api.wire.rest.TaskView;
import dev.skep.cli.client.DaemonClient;
import dev.skep.server.rest.InMemoryManager;
import dev.skep.testbed.process.Prerequisites;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledIfSystemProperty;
import org.junit.jupiter.api.io.TempDir;

/**
 * Regenerates the screenshots in {@code docs/images} from a simulated five-node cluster, and writes
 * the remaining views to {@code target/screenshots}. Runs only with {@code
 * -Dskep.screenshots=true}.
 */
@EnabledIfSystemProperty(named = "skep.screenshots", matches = "true")
class DashboardScreenshotsTest {
  private static final int WIDTH = 1360;
  private static final Path DOCS = Path.of("../docs/images");
  private static final Path REVIEW = Path.of("target/screenshots");

  /** The screenshots that the documentation uses. The others are taken only for visual review. */
  private static final Set<String> DOCUMENTED =
      Set.of(
          "cluster",
          "configuration",
          "events",
          "failure",
          "node-down",
          "rollout",
          "services",
          "stack",
          "terminal");

  private static final String SHOP =
      """
      services:
        web:
          image: registry.example.com/shop/web:4.2.0
          ports: ["443:8443"]
          networks: [frontend]
          deploy:
            replicas: 5
            resources: {reservations: {cpus: "0.25", memory: 256M}}
        api:
          image: registry.example.com/shop/api:%s
          networks: [frontend, backend]
          command: [serve, --port, "8080"]
          environment: {DATABASE_HOST: db, LOG_LEVEL: info}
          ports: ["8080:8080"]
          volumes: ["/etc/ssl/certs:/etc/ssl/certs:ro"]
          secrets: [db_password, stripe_api_key]
          configs: [{source: api_config, target: /etc/app/config.yml}]
          healthcheck: {test: "curl -f localhost:8080/healthz", interval: 10s, retries: 3}
          deploy:
            replicas: 6
            update_config: {parallelism: 1, delay: 2s, monitor: 1s, order: start-first}
            placement: {constraints: [node.labels.disk != hdd], preferences: [spread: node.labels.zone]}
            resources: {reservations: {cpus: "0.5", memory: 768M}, limits: {cpus: "2", memory: 1G}}
        worker:
          image: registry.example.com/shop/worker:2.7.1
          networks: [backend]
          deploy:
            replicas: %d
            placement: {constraints: [node.role == worker]}
            resources: {reservations: {cpus: "0.5", memory: 512M}}
        db:
          image: postgres:17
          volumes: ["db-data:/var/lib/postgresql/data"]
          secrets: [db_password]
          networks: [backend]
          deploy:
            placement: {constraints: [node.role == worker, node.labels.disk == nvme]}
            resources: {reservations: {cpus: "1", memory: 2G}}
        cache:
          image: redis:7.4
          networks: [backend]
          deploy: {replicas: 2}
      networks: {frontend: {}, backend: {internal: true}}
      volumes: {db-data: {}}
      secrets: {db_password: {external: true}, stripe_api_key: {external: true}}
      configs: {api_config: {external: true}}
      """;

  private static final String BILLING =
      """
      services:
        invoices:
          image: registry.example.com/billing/invoices:1.4.0
          secrets: [db_password]
          healthcheck: {test: "curl -f localhost:8080/healthz", interval: 10s}
          deploy: {restart_policy: {delay: 1s}}
      secrets: {db_password: {external: true}}
      """;

  private static final String MONITORING =
      """
      services:
        node-exporter: {image: "prom/node-exporter:v1.8.2", deploy: {mode: global}}
        prometheus: {image: "prom/prometheus:v3.1.0"}
        grafana: {image: "grafana/grafana:11.4.0", ports: ["3000:3000"]}
      """;

  private static final List<String> ACCESS_LOG =
      List.of(
          "GET /v1/products?page=2 200 14ms",
          "POST /v1/cart/items 201 23ms",
          "GET /v1/products/8841 200 6ms",
          "POST /v1/orders 201 87ms",
          "GET /v1/orders/10293 200 9ms",
          "GET /healthz 200 1ms");

  private DashboardFixture fixture;
  private DaemonClient client;
  private Chromium browser;
  private Id lastWorker;

  @BeforeEach
  void startCluster(@TempDir Path directory) throws IOException, InterruptedException {
    Prerequisites.ensureForBrowser();
    InMemoryManager manager = new InMemoryManager("prod-mgr-1", "prod-worker-1");
    fixture = new DashboardFixture(directory, manager);
    client = new DaemonClient(fixture.socket());
    lastWorker = manager.join("prod-worker-2");
    label(InMemoryManager.SELF, "eu-1a", "ssd");
    label(manager.joinManager("prod-mgr-2", "10.0.0.12"), "eu-1b", "ssd");
    label(manager.joinManager("prod-mgr-3", "10.0.0.13"), "eu-1c", "ssd");
    label(InMemoryManager.OTHER, "eu-1a", "nvme");
    label(lastWorker, "eu-1b", "ssd");
    fixture.createPayload("secret", "db_password", "x".repeat(32));
    fixture.createPayload("secret", "stripe_api_key", "x".repeat(107));
    fixture.createPayload("config", "api_config", "x".repeat(1800));
    fixture.apply("monitoring", MONITORING);
    fixture.apply("shop", SHOP.formatted("2.7.1", 2));
    browser = new Chromium(directory);
    browser.setColorScheme("light");
    browser.open(fixture.link());
  }

  @AfterEach
  void stopCluster() throws IOException {
    try (DashboardFixture _ = fixture;
        Chromium _ = browser) {
      // Either resource can be null if startup failed, which try-with-resources tolerates.
    }
  }

  @Test
  void capturesDocumentationScreenshots() throws IOException {
    fixture.apply("shop", SHOP.formatted("2.7.1", 3));
    captureCluster();
    captureRollout();
    captureStack();
    captureTerminal();
    captureNodeFailure();
    captureServiceFailure();
    captureLists();
    captureNode();
    assertThat(browser.consoleMessages()).isEmpty();
  }

  private void captureCluster() throws IOException {
    show("", 660);
    browser.awaitText("3/3");
    awaitAllTasksRunning();
    capture("cluster");
  }

  private void captureRollout() throws IOException {
    fixture.apply("shop", SHOP.formatted("2.8.0", 3));
    writeAccessLogs();
    show("service/shop_api", 900);
    browser.await(
        "four updated tasks", "document.querySelectorAll('.lane .ok:not(.old)').length === 4");
    browser.awaitText("Rolling update");
    capture("rollout");
    browser.awaitText("Last update");
    browser.setViewport(WIDTH, 640);
    browser.evaluate("scrollTo(0, document.querySelector('.configuration').offsetTop - 64)");
    capture("configuration");
  }

  private void captureStack() throws IOException {
    show("stack/shop", 900);
    browser.await("the networks", "document.querySelectorAll('.attachment').length === 6");
    browser.awaitText("Latest");
    browser.await("the events", "document.querySelector('.timeline li')");
    capture("stack");
  }

  private void captureTerminal() throws IOException {
    TaskView task = runningApiTasks().getFirst();
    show("task/" + task.id(), 760);
    browser.click("Open terminal");
    runInTerminal("head -n 4 /etc/os-release", "VERSION=");
    runInTerminal("id", "uid=");
    runInTerminal("ls --color /usr", "share");
    browser.await("the charts", "document.querySelector('.charts')");
    capture("terminal");
    runInTerminal("exit", "Shell exited");
  }

  private void captureNodeFailure() throws IOException {
    show("", 940);
    fixture.manager().failNode(lastWorker);
    browser.awaitText("1 down");
    String message =
        "large packets do not reach prod-mgr-1; set the MTU of this host's data path interface to 1400";
    fixture
        .manager()
        .reportNetwork(
            InMemoryManager.OTHER,
            NodeNetworkStatus.healthy(1500)
                .withConditions(List.of(new Condition(Condition.Type.MTU_TOO_LARGE, message))));
    fixture.manager().breakImage("registry.example.com/billing/invoices:1.4.0");
    fixture.apply("billing", BILLING);
    browser.await(
        "the failing service", "document.querySelector('.problems .error [href$=invoices]')");
    browser.await("the other services", "!document.querySelector('.problems .pending')");
    capture("node-down");
  }

  private void captureServiceFailure() throws IOException {
    show("service/billing_invoices", 580);
    browser.awaitText(DashboardFixture.HEALTH_OUTPUT);
    capture("failure");
    show("events", 560);
    browser.await("repeated events", "document.querySelector('.timeline .repeats')");
    capture("events");
  }

  private void captureLists() throws IOException {
    fixture.manager().reportVolumes(InMemoryManager.OTHER, List.of("shop_db-data", "backups"));
    for (String list : List.of("stacks", "services", "nodes", "volumes", "networks", "secrets")) {
      show(list, 620);
      browser.await(list, "document.querySelector('[aria-label=" + list + "] tbody tr')");
      capture(list);
    }
  }

  private void captureNode() throws IOException {
    show("node/prod-worker-1", 760);
    browser.await("the events", "document.querySelector('.timeline li')");
    capture("node");
    browser.click("Edit labels");
    browser.fill("[aria-label='Value 1']", "ssd");
    browser.await("the preview", "document.querySelector('dialog tbody tr')");
    capture("labels");
    browser.click("Cancel");
    browser.setColorScheme("dark");
    show("", 900);
    capture("dark");
    browser.setViewport(400, 900);
    capture("narrow");
  }

  private void label(Id node, String zone, String disk) {
    client.patch(
        "/nodes/" + node,
        new NodeView.Patch(null, null, Map.of("zone", zone, "disk", disk), List.of()));
  }

  private List<TaskView> runningApiTasks() {
    return client.list(DaemonClient.servicePath("shop_api") + "/tasks", TaskView.class).stream()
        .filter(task -> task.state().equals("running"))
        .toList();
  }

  private void writeAccessLogs() {
    List<TaskView> tasks = runningApiTasks();
    Instant start = Instant.now().minusSeconds(4);
    for (int i = 0; i < 2 * ACCESS_LOG.size(); i++) {
      String container = tasks.get(i % tasks.size()).containerId();
      String line = ACCESS_LOG.get((i + i / ACCESS_LOG.size()) % ACCESS_LOG.size());
      fixture.containers().write(container, 1, start.plusMillis(300L * i), line);
    }
  }

  private void runInTerminal(String command, String expectedOutput) {
    browser.await("a prompt", "/[#$]\\s*$/.test(document.querySelector('.xterm-rows')?.innerText)");
    browser.type(command + "\n");
    browser.awaitText(expectedOutput);
  }

  private void awaitAllTasksRunning() {
    browser.await(
        "all tasks to run",
        "document.querySelector('.meter') && !document.querySelector('.pending')");
  }

  private void show(String view, int height) {
    browser.setViewport(WIDTH, height);
    browser.evaluate("location.hash = '#/" + view + "'");
  }

  private void capture(String name) throws IOException {
    // The dashboard batches renders, so wait for the last one.
    browser.evaluate("new Promise(resolve => setTimeout(resolve, 500))");
    browser.saveScreenshot(
        DOCUMENTED.contains(name)
            ? DOCS.resolve(name + ".png")
            : Files.createDirectories(REVIEW).resolve(name + ".png"));
  }
}
