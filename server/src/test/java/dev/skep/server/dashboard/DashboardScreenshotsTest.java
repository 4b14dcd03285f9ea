package dev.skep.server.dashboard;

import static org.assertj.core.api.Assertions.assertThat;

import dev.skep.api.Id;
import dev.skep.api.model.NodeNetworkStatus;
import dev.skep.api.model.NodeNetworkStatus.Condition;
import dev.skep.api.wire.rest.NodeView;
import dev.skep.api.wire.rest.TaskView;
import dev.skep.cli.client.DaemonClient;
import dev.skep.server.leader.volume.FakeVolumeStore;
import dev.skep.server.rest.InMemoryManager;
import dev.skep.testbed.process.Prerequisites;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.util.ArrayList;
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
 * every page at two widths to {@code target/screenshots}. Runs only with {@code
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
          "restore",
          "rollout",
          "services",
          "stack",
          "terminal");

  private static final String SHOP =
      """
      services:
        web:
          image: registry.example.com/shop/web:4.2.0
          ports: ["8443:8443"]
          networks: [frontend]
          healthcheck: {test: "curl -fk https://localhost:8443"}
          deploy:
            replicas: 5
            update_config: {order: start-first, failure_action: rollback}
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
            update_config: {parallelism: 1, delay: 2s, monitor: 1s, order: start-first, failure_action: rollback}
            placement: {constraints: [node.labels.disk != hdd], preferences: [spread: node.labels.zone]}
            resources: {reservations: {cpus: "0.5", memory: 768M}, limits: {cpus: "2", memory: 1G}}
        worker:
          image: registry.example.com/shop/worker:2.7.1
          healthcheck: {test: worker ping}
          networks: [backend]
          deploy:
            replicas: %d
            placement: {constraints: [node.role == worker]}
            resources: {reservations: {cpus: "0.5", memory: 512M}}
        db:
          image: postgres:17
          healthcheck: {test: pg_isready}
          volumes: ["db-data:/var/lib/postgresql/data"]
          secrets: [db_password]
          networks: [backend]
          deploy:
            placement: {constraints: [node.role == worker, node.labels.disk == nvme]}
            resources: {reservations: {cpus: "1", memory: 2G}}
        cache:
          image: redis:7.4
          healthcheck: {test: redis-cli ping}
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
        node-exporter:
          image: prom/node-exporter:v1.8.2
          healthcheck: {test: "wget --spider localhost:9100"}
          deploy: {mode: global}
        prometheus:
          image: prom/prometheus:v3.1.0
          healthcheck: {test: "wget --spider localhost:9090/-/healthy"}
        grafana:
          image: grafana/grafana:11.4.0
          ports: ["3000:3000"]
          healthcheck: {test: "wget --spider localhost:3000/api/health"}
          deploy: {replicas: 2, update_config: {order: start-first, failure_action: rollback}}
      """;

  /** With these objects, the cluster meets the production checklist. */
  private static final String OPERATIONS =
      """
      apiVersion: skep.dev/v1
      kind: Backup
      metadata: {name: nightly}
      spec:
        schedule: 30 2 * * *
        repository: {url: "s3:s3.example.com/backups", secrets: {password: restic_password}}
        volumes: ["shop_*"]
        cluster: {recipients: [age1l62u5ftfwcn44dy5zu7x9j3pcrwkj6erzl6wethp82y6q8d629aqu2va7u]}
        retention: {daily: 7, weekly: 4}
      ---
      apiVersion: skep.dev/v1
      kind: Notification
      metadata: {name: chat}
      spec: {alerts: true, url: "https://chat.example.com/hooks/operations"}
      """;

  private static final String PLATFORM =
      """
      name: docs
      services:
        site:
          image: registry.example.com/docs/site:%s
          x-skep: {routes: [{host: docs.example.com, port: 80, tls: none}]}
        search:
          image: registry.example.com/docs/search:3.1
          volumes: ["index:/data"]
          x-skep: {standby: {every: 5m}}
      volumes: {index: {}}
      ---
      apiVersion: skep.dev/v1
      kind: GitSource
      metadata: {name: production}
      spec: {url: "https://git.example.com/platform/production.git", suspend: true}
      """
          .formatted("amd64-" + "3f1c9a27b0de5846".repeat(4));

  private static final String PAGES =
      """
      stacks stack/shop services service/shop_api secrets secret/db_password configs
      config/api_config gitsources gitsource/production apply/shop routes networks volumes
      volume/shop_db-data volume/docs_index backups backup/nightly nodes node/prod-mgr-1 events
      tokens audit route/docs.example.com
      """;

  private static final List<Integer> REVIEW_WIDTHS = List.of(1440, 390);
  private static final int MAX_REVIEW_HEIGHT = 2400;

  /** A JavaScript condition that is true if the page or a list does not fit into a width. */
  private static final String OVERFLOWS =
      "document.documentElement.scrollWidth > %d || [...document.querySelectorAll('.table .panel')]"
          + ".some(it => it.scrollWidth > it.clientWidth)";

  private static final List<String> ACCESS_LOG =
      List.of(
          "GET /v1/products?page=2 200 14ms",
          "POST /v1/cart/items 201 23ms",
          "GET /v1/products/8841 200 6ms",
          "POST /v1/orders 201 87ms",
          "GET /v1/orders/10293 200 9ms",
          "GET /healthz 200 1ms");

  private final List<String> overflowing = new ArrayList<>();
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
    fixture.recordWeek("shop_api", "docs.example.com");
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
    awaitConvergedRevisions(1);
    fixture.apply("shop", SHOP.formatted("2.7.1", 3));
    awaitConvergedRevisions(2);
    addOperations();
    captureCluster();
    captureRollout();
    captureStack();
    captureTerminal();
    captureNodeFailure();
    captureServiceFailure();
    captureEveryPage();
    captureDialogs();
    captureNode();
    assertThat(overflowing).as("pages that scroll sideways").isEmpty();
    assertThat(browser.consoleMessages()).isEmpty();
  }

  private void awaitConvergedRevisions(int count) {
    show("stack/shop", 900);
    browser.await(
        "the revision to converge",
        "document.querySelectorAll('[aria-label=Revisions] .ok').length === " + count);
  }

  private void addOperations() throws IOException {
    fixture.startBackups();
    FakeVolumeStore volumes = fixture.manager().volumes(InMemoryManager.OTHER);
    volumes.put("shop_db-data", FakeVolumeStore.archive("x".repeat(24 << 20), _ -> {}));
    volumes.put("uploads", FakeVolumeStore.archive("x".repeat(3 << 20), _ -> {}));
    fixture.createPayload("secret", "restic_password", "x".repeat(44));
    fixture.applySet("operations", OPERATIONS);
    fixture.skep("backup run --wait nightly");
  }

  private void captureCluster() throws IOException {
    show("", 640);
    browser.awaitText("3/3");
    awaitAllTasksRunning();
    capture("cluster");
  }

  private void captureRollout() throws IOException {
    fixture.apply("shop", SHOP.formatted("2.8.0", 3));
    writeAccessLogs();
    show("service/shop_api", 940);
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
    show("stack/shop", 940);
    browser.await("the networks", "document.querySelectorAll('.attachment').length === 6");
    browser.awaitText("Latest");
    browser.await("the events", "document.querySelector('.timeline li')");
    capture("stack");
  }

  private void captureTerminal() throws IOException {
    TaskView task = runningApiTasks().getFirst();
    show("task/" + task.id(), 800);
    browser.click("Open terminal");
    runInTerminal("head -n 4 /etc/os-release", "VERSION=");
    runInTerminal("id", "uid=");
    runInTerminal("ls --color /usr", "share");
    browser.await("the charts", "document.querySelector('.charts')");
    capture("terminal");
    runInTerminal("exit", "Shell exited");
  }

  private void captureNodeFailure() throws IOException {
    show("", 980);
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
    show("service/billing_invoices", 620);
    browser.awaitText(DashboardFixture.HEALTH_OUTPUT);
    capture("failure");
    show("events", 600);
    browser.await("repeated events", "document.querySelector('.timeline .repeats')");
    capture("events");
  }

  /** Adds the objects that only the remaining pages show. */
  private void addAdministrationData() throws IOException {
    fixture.applySet("platform", PLATFORM);
    fixture.skep("backup run --wait nightly");
    fixture.skep("volume restore -d shop_db-data");
    fixture.skep("token create anna --role admin --ttl 30d");
    fixture.skep("token create grafana --role viewer");
    fixture.skep("token create shop-ci --role deployer --stack shop --stack shop-* --ttl 90d");
  }

  /** Captures each whole page for review, at the widths of a laptop and a phone. */
  private void captureEveryPage() throws IOException {
    addAdministrationData();
    List<String> pages = new ArrayList<>(List.of(PAGES.strip().split("\\s+", -1)));
    pages.addAll(List.of("", "task/" + runningApiTasks().getFirst().id()));
    for (String page : pages) {
      review(page, page.isEmpty() ? "overview" : page.replace('/', '-'));
    }
    show("services", 820);
    browser.awaitText("docs_site");
    capture("services");
  }

  private void captureDialogs() throws IOException {
    show("secret/db_password", 900);
    browser.click("Update");
    browser.fill("dialog textarea", "correct horse battery staple");
    browser.confirm();
    reviewDialog("secret-update", ".diff");
    show("secrets", 900);
    browser.click("Create secret");
    reviewDialog("secret-create", "textarea");
    show("volume/shop_db-data", 700);
    browser.click("Restore");
    browser.await("the snapshots", "document.querySelector('[name=snapshot]')");
    browser.evaluate("document.querySelector('[name=snapshot]').click()");
    capture("restore");
    reviewDialog("restore", "[name=confirmation]");
    show("tokens", 900);
    browser.click("Create token");
    browser.fill("[name=name]", "blog-ci");
    browser.fill("[name=role]", "deployer");
    reviewDialog("token-create", "[name=stacks]");
    browser.fill("[name=stacks]", "blog");
    browser.confirm();
    reviewDialog("token-created", ".token");
  }

  private void review(String page, String name) throws IOException {
    show(page, 900);
    browser.await(
        name,
        "document.querySelector('main h1') && !/(Loading|easuring)…/.test(document.body.innerText)");
    for (int width : REVIEW_WIDTHS) {
      browser.setViewport(width, 800);
      awaitLastRender();
      long height = browser.evaluate("document.documentElement.scrollHeight").number();
      browser.setViewport(width, (int) Math.min(height, MAX_REVIEW_HEIGHT));
      capture(width + "-" + name);
      if (browser.evaluate(OVERFLOWS.formatted(width)).isTrue()) {
        overflowing.add(width + "-" + name);
      }
    }
  }

  private void reviewDialog(String name, String selector) throws IOException {
    browser.await(name, "document.querySelector('dialog " + selector + "')");
    for (int width : REVIEW_WIDTHS) {
      browser.setViewport(width, 900);
      capture(width + "-" + name);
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

  /** The dashboard batches renders. */
  private void awaitLastRender() {
    browser.evaluate("new Promise(resolve => setTimeout(resolve, 500))");
  }

  private void capture(String name) throws IOException {
    awaitLastRender();
    browser.saveScreenshot(
        DOCUMENTED.contains(name)
            ? DOCS.resolve(name + ".png")
            : Files.createDirectories(REVIEW).resolve(name + ".png"));
  }
}
