package dev.skep.server.dashboard;

import static dev.skep.server.rest.InMemoryManager.SELF;
import static org.assertj.core.api.Assertions.assertThat;

import dev.skep.api.Id;
import dev.skep.api.model.Access;
import dev.skep.api.model.ApplySet;
import dev.skep.api.model.BackupSpec;
import dev.skep.api.model.GitCommit;
import dev.skep.api.model.GitSource;
import dev.skep.api.model.GitSourceSpec;
import dev.skep.api.model.GitSync;
import dev.skep.api.model.JobHistory;
import dev.skep.api.model.Metadata;
import dev.skep.api.model.Node;
import dev.skep.api.model.RolloutOutcome;
import dev.skep.api.model.SavedSnapshot;
import dev.skep.api.model.ScheduledBackup;
import dev.skep.api.model.Standby;
import dev.skep.api.model.Verification;
import dev.skep.api.model.Volume;
import dev.skep.api.model.VolumeRestore;
import dev.skep.api.state.ClusterState;
import dev.skep.api.state.Mutation;
import dev.skep.api.value.Kind;
import dev.skep.api.value.TaskState;
import dev.skep.api.wire.json.Tree;
import dev.skep.server.InProcessCli;
import dev.skep.server.leader.volume.FakeVolumeStore;
import dev.skep.server.rest.InMemoryManager;
import dev.skep.testbed.process.Prerequisites;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.Callable;
import java.util.function.Consumer;
import org.awaitility.Awaitility;
import org.awaitility.core.ConditionTimeoutException;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Tests the dashboard in a real browser, served through {@code skep dashboard} as it is for users.
 */
class DashboardIT {
  private static final String SHOP =
      """
      services:
        web:
          image: shop/web:4.2
          ports: ["8080:80"]
          x-skep: {routes: [shop.test, {host: old.test, tls: none}]}
          networks: [front, back]
          deploy:
            replicas: 6
            update_config: {monitor: 10ms}
            rollback_config: {monitor: 10ms}
            resources: {reservations: {cpus: "0.5", memory: 768M}}
        cart: {image: "shop/cart:1.9", networks: [back], deploy: {replicas: 4}}
        db: {image: "postgres:17", networks: [back]}
        report:
          image: shop/report:1.0
          networks: [back]
          deploy: {placement: {constraints: [node.labels.disk == ssd]}}
      networks: {front: {}, back: {}}
      """;

  /** A JavaScript condition that is true when the terminal shows a root or user shell prompt. */
  private static final String PROMPT =
      "/^[#$]/m.test(document.querySelector('.xterm-rows')?.innerText)";

  private static final String XSS_PAYLOAD = "<img src=x onerror=console.log(1)>";

  private static DashboardFixture bed;
  private static Chromium browser;
  private static Id lost;

  @BeforeAll
  static void start(@TempDir Path directory) throws IOException, InterruptedException {
    Prerequisites.ensureForBrowser();
    bed = new DashboardFixture(directory);
    lost = bed.manager().join("node-3");
    bed.manager().join("node-4");
    bed.apply("shop", SHOP);
    browser = new Chromium(directory);
    browser.setViewport(1280, 800);
    browser.setColorScheme("light");
    browser.open(bed.link());
  }

  @AfterAll
  static void stop() throws IOException {
    try (DashboardFixture _ = bed;
        Chromium _ = browser) {
      // Either resource can be null if startup failed, which try-with-resources tolerates.
    }
  }

  @AfterEach
  void assertConsoleIsEmpty() {
    // The label form can request a preview of its incomplete input, which the manager rejects.
    List<String> messages = browser.consoleMessages();
    browser.discardConsoleMessages("");
    assertThat(messages)
        .filteredOn(message -> !message.matches(".*status of 400 .*/nodes/.*[?&]dryRun=true"))
        // The page of a service can poll just after a test has removed the service.
        .filteredOn(message ->
            !message.matches(
                ".*status of 404 .*/(routes\\?service=\\w+|metric-history.*|events.*&since=.*)"))
        .isEmpty();
  }

  private static void show(String view) {
    browser.evaluate("location.hash = '#/" + view + "'");
  }

  private static void await(String description, Callable<Boolean> condition) {
    Awaitility.await(description).atMost(Duration.ofSeconds(60)).until(condition);
  }

  /** Returns the ID of a running task that the other tests do not move. */
  private static String runningTask() {
    ClusterState state = bed.manager().store().state();
    // The previous test may have just removed a service or a replica.
    return state
        .tasks()
        .filter(
            task -> task.shouldRun() && !state.service(task.service()).orElseThrow().isRemoving())
        .filter(task -> task.slot() == 1 && task.state() == TaskState.RUNNING)
        .filter(task -> InMemoryManager.SELF.equals(task.node()))
        .findFirst()
        .orElseThrow()
        .id()
        .toString();
  }

  private static String runningOn(String node) {
    return "document.querySelectorAll('[aria-label=\"" + node + "\"] .tasks .ok').length";
  }

  @Test
  void showsNodeFailureAndRescheduledTasks() {
    show("");
    browser.await("tasks", runningOn("node-3") + " > 0");
    bed.manager().failNode(lost);
    browser.awaitText("1 down");
    browser.await("the node's tasks to disappear", runningOn("node-3") + " === 0");
    browser.await(
        "all replicas to run again",
        "[...document.querySelectorAll('.services li')]"
            + ".some(it => it.innerText.replaceAll(/\\s/g, '') === 'web6/6')");
  }

  @Test
  void showsUpdateProgressPerSlotAndRollsBack() {
    show("service/shop_web");
    browser.click("Update image");
    browser.fill("dialog input", "shop/web:5");
    browser.awaitText("skep service update --image shop/web:5 shop_web");
    browser.confirm();
    browser.awaitText("Last update");
    browser.await("old and new tasks", "document.querySelectorAll('.lane .old').length >= 6");
    browser.click("Roll back");
    browser.awaitText("skep service rollback shop_web");
    browser.confirm();
    browser.awaitText("Last rollback");
    browser.await(
        "the previous image", "document.querySelector('.image').innerText === 'shop/web:4.2'");
  }

  @Test
  void showsTheScheduleOfAJobAndStartsARun() throws Exception {
    bed.apply("tools", "jobs: {sweep: {image: sweep, triggers: {schedule: '15 4 29 2 *'}}}");
    show("service/tools_sweep");
    browser.awaitText("15 4 29 2 *");

    browser.click("Run now");
    browser.awaitText("skep job run tools_sweep");
    browser.confirm();

    browser.await(
        "the run", "document.querySelector('table.list')?.innerText.includes('succeeded')");
  }

  @Test
  void showsDiffBeforeApplyAndRollsStackBackToRevision() {
    show("apply/shop");
    browser.await("the manifest", "document.querySelector('textarea')?.value.includes('cart')");
    String manifest = browser.evaluate("document.querySelector('textarea').value").text();
    browser.fill("textarea", manifest.replace("replicas: 4", "replicas: 5"));
    browser.confirm();
    browser.awaitText("deploy.replicas");
    browser.confirm();
    browser.awaitText("Revision 2");
    browser.await("networks", "document.querySelectorAll('.attachment').length >= 5");
    // The service report cannot be scheduled, so the first revision does not converge.
    browser.click("Deploy anyway");
    browser.awaitText("skep stack rollback shop --to 1");
    browser.awaitText("the target did not converge");
    browser.awaitText("deploy.replicas");
    browser.confirm();
    browser.awaitText("Revision 3");
  }

  @Test
  void followsTaskLogsAndEscapesHtml() {
    String container = runningTask();
    bed.containers().write(container, 1, 1, "hello " + XSS_PAYLOAD);
    show("task/" + container);
    browser.awaitText("hello " + XSS_PAYLOAD);
    bed.containers().write(container, 1, 2, "\u001b[31mone more\u001b[0m");
    browser.awaitText("one more");
    assertThat(browser.evaluate("document.querySelectorAll('main img').length"))
        .isEqualTo(Tree.of(0));
  }

  @Test
  void searchesLogsByTimeRange() {
    String container = runningTask();
    bed.containers().write(container, 1, 1, "a needle");
    bed.containers().write(container, 1, 2, "some hay");
    show("task/" + container);
    browser.awaitText("some hay");

    browser.evaluate(
        "document.querySelector('.logs input[name=since]').value = '2025-01-01T00:00'");
    browser.evaluate("document.querySelector('.logs form').requestSubmit()");

    browser.awaitText("Lines received: 2.");
    browser.awaitText("a needle");
  }

  /** Browsers open at most six HTTP connections per host, shared by all windows. */
  @Test
  void manyOpenLogStreamsDoNotBlockApiRequests() {
    String container = runningTask();
    bed.containers().write(container, 1, 1, "seen everywhere");
    browser.evaluate(
        """
        import('/dashboard/api.js').then(({ follow }) => {
          globalThis.lines = 0;
          const log = () => follow(() => '/logs?follow=true&task=%s', { line: () => lines++ });
          globalThis.logs = Array.from({ length: 9 }, log);
        })
        """
            .formatted(container));
    browser.await("a line in each log stream", "lines >= 9");
    assertThat(browser.evaluate("fetch('/skep/v1/info').then(response => response.ok)").isTrue())
        .isTrue();
    browser.evaluate("logs.forEach(stop => stop())");
  }

  @Test
  void terminalOpensShellInTask() throws IOException {
    show("task/" + runningTask());
    browser.click("Open terminal");
    browser.await("a prompt", PROMPT);
    browser.type("stty size; printf '\\033[31m%s\\033[0m\\n' $((6*7))done\n");
    browser.awaitText("42done");
    String size = "document.querySelector('.xterm-rows').innerText.match(/^(\\d+) (\\d+)$/m)";
    assertThat(browser.evaluate("Number(" + size + "[2])").number()).isGreaterThan(80);
    assertThat(AccessibilityChecker.violations(browser)).isEmpty();
    browser.setColorScheme("dark");
    browser.await(
        "the dark theme",
        "getComputedStyle(document.querySelector('.xterm-rows')).color === getComputedStyle(document.body).color");
    assertThat(AccessibilityChecker.contrastViolations(browser)).as("in dark mode").isEmpty();
    browser.setColorScheme("light");
    browser.evaluate("document.querySelector('.screen').style.height = '200px'");
    await(
        "the new size",
        () -> bed.shells().requests.stream().anyMatch(it -> it.matches(".*[?]h=(9|1[0-2])&.*")));
    browser.type("seq 200\n");
    browser.awaitText("\n200\n");
    // Without filtering, the pasted Ctrl-U would erase the start of the command.
    browser.evaluate(
        """
        const clipboardData = new DataTransfer();
        clipboardData.setData('text', 'echo $((6*7))\\x15pasted');
        document.activeElement.dispatchEvent(
          new ClipboardEvent('paste', { clipboardData, bubbles: true }));
        """);
    browser.type("\n");
    browser.awaitText("42pasted");
    String shiftTab =
        "new KeyboardEvent('keydown', { key: 'Tab', keyCode: 9, shiftKey: true, cancelable: true })";
    assertThat(browser.evaluate("document.activeElement.dispatchEvent(" + shiftTab + ")").isTrue())
        .as("Shift+Tab is left to the browser")
        .isTrue();
    browser.type("exit 3\n");
    browser.awaitText("Shell exited with code 3");

    browser.click("Close terminal");
    browser.click("Open terminal");
    await("a new shell", () -> bed.shells().isShellRunning());
    browser.await("a prompt", PROMPT);
    browser.type("sleep 500\n");
    browser.awaitText("sleep 500");
    show("");
    await("the shell to exit", () -> !bed.shells().isShellRunning());
  }

  /**
   * Browsers allow any page to open a WebSocket to any host, so the server must check the origin.
   */
  @Test
  void rejectsCrossOriginTerminalsAndStreams() throws IOException {
    String terminal = "/skep/v1/tasks/" + runningTask() + "/exec/e1/terminal?h=24&w=80";
    for (String path : List.of(terminal, "/skep/v1/watch", "/skep/v1/logs?service=shop_web")) {
      assertSameOriginOnly(path);
    }
  }

  private static void assertSameOriginOnly(String path) throws IOException {
    assertThat(bed.upgrade(path, "https://skep.example")).startsWith("HTTP/1.1 101 ");
    assertThat(bed.upgrade(path, "https://evil.example")).startsWith("HTTP/1.1 4");
    assertThat(bed.upgrade(path, "null")).startsWith("HTTP/1.1 4");
  }

  @Test
  void scalesServiceAndDrainsNode() {
    show("service/shop_db");
    browser.click("Scale");
    browser.fill("dialog input", "2");
    browser.awaitText("skep service scale shop_db=2");
    browser.confirm();
    browser.awaitText("2/2 running");
    browser.evaluate("document.querySelector('[aria-haspopup=dialog]').focus()");
    browser.click("Scale");
    browser.fill("dialog input", "7");
    browser.awaitText("shop_db=7");
    browser.click("Cancel");
    browser.await("the focus to be restored", "document.activeElement.textContent === 'Scale'");
    browser.click("Scale");
    browser.awaitText("shop_db=2");
    browser.click("Cancel");
    show("node/node-2");
    browser.click("Drain");
    browser.awaitText("skep node update --availability drain node-2");
    browser.await("the task list", "document.querySelector('dialog tbody tr')");
    browser.confirm();
    browser.awaitText("No tasks.");
    browser.click("Activate");
    browser.confirm();
    browser.await("the dialog to close", "!document.querySelector('dialog')");
  }

  @Test
  void changeThatLeavesServiceWithoutNodeCanBeForced() {
    String stack = "services: {web: {image: web:1, deploy: {placement: {constraints: [%s]}}}}";
    bed.apply("typo", stack.formatted("node.hostname == node-4"));
    show("service/typo_web");
    browser.awaitText("1/1 running");
    show("apply/typo");
    browser.await("the manifest", "document.querySelector('textarea')?.value.includes('node-4')");
    browser.fill("textarea", stack.formatted("node.hostname == node-44"));
    browser.confirm();
    browser.awaitText("running service typo_web would have no eligible node");
    browser.click("Apply");
    browser.awaitText("skep apply -f typo.yml -s typo --force");
    browser.click("Apply anyway");
    browser.awaitText("Revision 2");
    browser.discardConsoleMessages("Failed to load resource");
  }

  @Test
  void firstPageListsCrashLoopingServicesAndLinksToTheCause() throws IOException {
    String service = "{image: crash:1, deploy: {restart_policy: {delay: 100ms}}}";
    show("");
    bed.manager().breakImage("crash:1");
    String migration =
        "{image: %s, deploy: {mode: replicated-job}}".formatted(InMemoryManager.COMPLETING_IMAGE);
    bed.apply("loop", "services: {a: %s, b: %s, c: %s}".formatted(service, service, migration));
    try {
      for (String name : List.of("loop_a", "loop_b")) {
        browser.await(name, "document.querySelector('.problems .error [href$=" + name + "]')");
      }
      assertThat(
              browser
                  .evaluate(
                      "document.querySelector('.problems').getBoundingClientRect().bottom < innerHeight")
                  .isTrue())
          .as("the problems are visible without scrolling")
          .isTrue();
      browser.awaitText("skep service logs --tail 50 loop_a");
      browser.await(
          "the completed migration",
          "document.querySelector('nav [href$=loop_c] .count')?.innerText === 'done'");
      browser.await("hidden warnings", "document.querySelectorAll('.warnings p').length === 3");
      browser.evaluate("document.querySelector('.warnings button').click()");
      browser.awaitText("NoHealthCheck");
      browser.await(
          "warnings that do not overlap",
          """
          [...document.querySelectorAll('.warnings .warning')].map((it) => it.getBoundingClientRect())
            .every((box, i, all) => all.length > 1 && (i === 0 || box.top >= all[i - 1].bottom))
          """);
      bed.timeOutFailureRequests(1);
      browser.click("loop_b");
      browser.awaitText(DashboardFixture.HEALTH_OUTPUT);
      browser.await("the logs", "document.querySelector('.failure').innerText.includes('FATAL')");
      browser.await("a folded warning", "document.querySelector('.timeline .warning .repeats')");
      assertThat(AccessibilityChecker.violations(browser)).isEmpty();
      show("");
    } finally {
      bed.apply("loop", "services: {a: {image: fixed:1}, b: {image: fixed:1}}");
    }
    browser.await(
        "the problems to be resolved",
        "document.querySelector('.health') && !document.querySelector('.problems [href*=loop]')");
    // The task history is short, so a failed task can be deleted before its details are requested.
    browser.discardConsoleMessages("/failure");
  }

  @Test
  void listsCanBeSearchedAndSorted() {
    show("services");
    browser.await("the services", "document.querySelector('[aria-label=services] tbody tr')");
    browser.fill("[aria-label='Search services']", "SHOP/ replicated");
    awaitRows("shop_cart,shop_report,shop_web");
    browser.click("Tasks");
    awaitRows("shop_report,shop_cart,shop_web");
    browser.click("Tasks");
    awaitRows("shop_web,shop_cart,shop_report");
    show("routes/shop.test");
    awaitRows("https://shop.test");
    for (String view : List.of("stack/shop", "service/shop_web")) {
      show(view);
      browser.await("a route", "document.querySelector('.routes a[rel~=noopener]')");
    }
    show("networks/shop_");
    awaitRows("shop_back,shop_front");
    show("secrets/new_");
    browser.awaitText("No secrets");
    bed.createPayload("secret", "new_key", "hunter2");
    awaitRows("new_key");
  }

  @Test
  void showsExpiryHostAddressAndOutdatedSecretAndEditsWithoutAWarning(@TempDir Path directory)
      throws IOException {
    InProcessCli cli = new InProcessCli(directory, Map.of("SKEP_SOCKET", bed.socket().toString()));
    Consumer<String> skep =
        line -> assertThat(cli.run(line.split(" ")).exitCode()).as(line).isZero();
    bed.createPayload("secret", "rotated", "old");
    Files.writeString(directory.resolve("key"), "new");
    Files.writeString(
        directory.resolve("compose.yml"),
        """
        services:
          app: {image: app:1, ports: ["127.0.0.1:5432:5432"], secrets: [rotated], deploy: {replicas: 0}}
        secrets: {rotated: {external: true}}
        """);
    skep.accept("apply -f compose.yml -s preview --ttl 3d");
    skep.accept("secret update -d rotated key");
    skep.accept("service rollback -d preview_app");

    show("secrets/rotated");
    browser.awaitText("old version");
    show("service/preview_app");
    browser.awaitText("127.0.0.1:5432 → 5432/tcp");
    show("stack/preview");
    browser.awaitText("Expires in");

    show("apply/preview");
    browser.await("the manifest", "document.querySelector('textarea')?.value.includes('app:1')");
    String manifest = browser.evaluate("document.querySelector('textarea').value").text();
    browser.fill("textarea", manifest.replace("app:1", "app:2"));
    browser.confirm();
    browser.awaitText("app:2");
    assertThat(browser.evaluate("document.body.innerText").text())
        .doesNotContain("was last applied");
    browser.confirm();
    browser.awaitText("Revision 2");
    assertThat(cli.run("diff", "-f", "compose.yml", "-s", "preview").stderr())
        .doesNotContain("was last applied");
  }

  private static void awaitRows(String names) {
    browser.await(
        names,
        "[...document.querySelectorAll('.table tbody th')].map(it => it.innerText.trim()).join() === '"
            + names
            + "'");
  }

  @Test
  void servicePageShowsConfigurationAndRestartsTasks() {
    bed.createPayload("secret", "token", "hunter2");
    bed.apply(
        "full",
        """
        services:
          app:
            image: app:1
            environment: [PASSWORD=hunter2]
            volumes: ["/srv:/data:ro"]
            secrets: [token]
            healthcheck: {test: check now, interval: 90s}
            deploy:
              placement: {constraints: [node.hostname == node-4]}
              resources: {limits: {memory: 64M}}
              update_config: {monitor: 10ms}
        secrets: {token: {external: true}}
        """);
    show("service/full_app");
    browser.awaitText("1/1 running");
    browser.awaitText("full_default");
    assertThat(browser.evaluate("document.querySelector('.configuration').innerText").text())
        .contains(
            "node.hostname == node-4",
            "/srv → /data read-only",
            "token → /run/secrets/token",
            "check now",
            "1m30s",
            "64 MiB",
            "10ms")
        .doesNotContain("hunter2");
    browser.click("Restart");
    browser.awaitText("skep service update --force full_app");
    browser.confirm();
    browser.await("a new task", "document.querySelector('.lane .old + .ok')");
  }

  @Test
  void nodeLabelsCanBeAddedAndRemoved() {
    show("node/node-4");
    browser.click("Edit labels");
    browser.await("the form", "document.querySelector('dialog input')");
    browser.fill("[aria-label='Key 1']", "rack");
    browser.fill("[aria-label='Value 1']", "r 7");
    browser.awaitText("skep node update --label-add 'rack=r 7' node-4");
    browser.confirm();
    browser.await(
        "the label",
        "!document.querySelector('dialog') && document.querySelector('.labels')?.innerText === 'rack=r 7'");
    browser.click("Edit labels");
    browser.await("the form", "document.querySelector('dialog input')");
    browser.evaluate("document.querySelector('[aria-label=\"Remove label rack\"]').click()");
    browser.awaitText("skep node update --label-rm rack node-4");
    browser.confirm();
    browser.await("the label to be removed", "!document.querySelector('dialog, .labels')");
  }

  /** Signs out, and waits for the sign-in form. */
  @Test
  void gitSourceShowsItsCommitsAsTextAndCanBeSuspended() throws IOException {
    bed.commit(new Mutation.Put(sourceWithRejectedCommit()));
    show("");
    browser.await("the problem", "document.querySelector('.problems [href$=\"gitsource/prod\"]')");
    show("gitsources");
    browser.awaitText("Add the cart");
    show("gitsource/prod");
    browser.awaitText("Break " + XSS_PAYLOAD);
    browser.awaitText("shop.yml:3:5: unknown field");
    browser.awaitText("anna: service scale");
    assertThat(browser.evaluate("document.querySelectorAll('main img').length"))
        .isEqualTo(Tree.of(0));
    assertThat(AccessibilityChecker.violations(browser)).isEmpty();

    ApplySet set =
        new ApplySet(
            Metadata.of(new Id(9, 77), "prod", Map.of()),
            List.of(ApplySet.Member.of(bed.state().stackByName("shop").orElseThrow())));
    bed.commit(new Mutation.Put(set));
    show("service/shop_db");
    browser.click("Scale");
    browser.awaitText("Its next commit reverts this change");
    browser.click("Cancel");
    bed.commit(new Mutation.Delete(Kind.SET, set.id()));

    show("gitsource/prod");
    browser.awaitText("anna: service scale");
    browser.click("Sync");
    browser.awaitText("skep git sync prod");
    browser.confirm();
    browser.awaitText("fetching the repository");
    browser.click("Suspend");
    browser.awaitText("skep git suspend prod");
    browser.confirm();
    browser.awaitText("Resume");
    signedInAs(
        "bob", Access.VIEWER, () -> assertThat(actionsOf("gitsource/prod", "Syncs")).isEmpty());
  }

  @Test
  void backupShowsItsResultsAndRestores() throws IOException {
    Id node = InMemoryManager.SELF;
    Id id = Id.derive(node, "backup");
    Instant now = Instant.now();
    BackupSpec spec =
        BackupSpec.of(BackupSpec.Repository.of("/mnt/backups", "restic"))
            .withSchedule("30 2 29 2 *")
            .withVolumes(List.of("shop_*"));
    JobHistory.Run run = new JobHistory.Run(1, 0, JobHistory.State.FAILED, now, now, "disk full");
    List<ScheduledBackup.Result> results =
        List.of(
            ScheduledBackup.Result.saved(
                    new SavedSnapshot("shop_db", "4f2a9c1e", node, Instant.EPOCH, false))
                .withComplete(true),
            ScheduledBackup.Result.failed("shop_files", XSS_PAYLOAD));
    VolumeRestore restore =
        new VolumeRestore(
            id, "shop_copy", "shop_db", "0b1c2d3e", node, VolumeRestore.Phase.SUCCEEDED, now, "");
    bed.commit(
        new Mutation.Put(
            new ScheduledBackup(
                Metadata.of(id, "nightly", Map.of()),
                spec,
                JobHistory.EMPTY.withRuns(List.of(run)),
                results,
                List.of(restore),
                null,
                List.of(),
                Verification.NONE,
                null)));

    show("backups");
    browser.awaitText("never");
    show("backup/nightly");
    List.of("4f2a9c1e", XSS_PAYLOAD, "shop_copy", "disk full").forEach(browser::awaitText);
    assertThat(AccessibilityChecker.violations(browser)).isEmpty();
    bed.commit(new Mutation.Delete(Kind.BACKUP, id));
  }

  @Test
  void standbyCopyShowsItsAgeAndPause() throws IOException {
    bed.manager().volumes(SELF).put("guarded_data", FakeVolumeStore.archive("rows", _ -> {}));
    Awaitility.await()
        .until(() ->
            bed.state().node(SELF).orElseThrow().description().hasLocalVolume("guarded_data"));
    bed.apply(
        "guarded",
        """
        services:
          db:
            image: db:1
            volumes: ["data:/data"]
            x-skep: {standby: {every: 1m}}
        volumes: {data: {}}
        """);
    Volume volume =
        Awaitility.await()
            .until(() -> bed.state().volumeByName("guarded_data"), Optional::isPresent)
            .orElseThrow();
    Node other =
        bed.state()
            .nodes()
            .filter(it -> !it.id().equals(volume.node()) && !it.isDown())
            .findFirst()
            .orElseThrow();
    Standby.Copy copy = new Standby.Copy(other.id(), other.meta().name(), "copy");
    Instant captured = Instant.now().minus(Duration.ofMinutes(150));
    Standby.Round round = new Standby.Round(copy, volume.id(), captured, Duration.ofMillis(40), 1);
    bed.commit(new Mutation.Put(volume.withStandby(new Standby(copy, round, null, 3))));

    show("volumes");
    browser.awaitText("2h old, pause 40 ms");
    show("volume/" + volume.name());
    List.of("To continue from it", "current", "standby").forEach(browser::awaitText);
    assertThat(AccessibilityChecker.violations(browser)).isEmpty();
    show("service/guarded_db");
    List.of("Standby copies", "2h old, pause 40 ms", "3 rounds", "slow or stuck")
        .forEach(browser::awaitText);
    assertThat(AccessibilityChecker.violations(browser)).isEmpty();
    bed.commit(
        new Mutation.Put(bed.state().serviceByName("guarded_db").orElseThrow().markRemoving()));
  }

  private static GitSource sourceWithRejectedCommit() {
    GitSync converged =
        new GitSync(
            1,
            new GitCommit("1a".repeat(20), "Anna <anna@example.com>", "Add the cart"),
            1,
            false,
            Instant.now(),
            1,
            "digest",
            RolloutOutcome.CONVERGED,
            "",
            List.of("service shop_cart created"),
            List.of(),
            List.of(),
            List.of(),
            Duration.ZERO,
            "");
    GitSync rejected =
        converged
            .withNumber(2)
            .withCommit(new GitCommit("2b".repeat(20), XSS_PAYLOAD, "Break " + XSS_PAYLOAD))
            .withOutcome(RolloutOutcome.REJECTED)
            .withMessage("the manifests are invalid")
            .withChanges(List.of())
            .withProblems(List.of("shop.yml:3:5: unknown field " + XSS_PAYLOAD));
    GitSource.Difference scaled =
        new GitSource.Difference(
            Kind.SERVICE, "shop_cart", "deploy.replicas", "changed", "anna: service scale");
    return GitSource.of(
            Metadata.of(new Id(9, 1), "prod", Map.of()),
            GitSourceSpec.of("https://127.0.0.1:1/shop.git", "prod"))
        .withSyncs(List.of(converged, rejected))
        .withDrift(List.of(scaled));
  }

  private static void signOut() {
    browser.evaluate("fetch('/sign-out', {method: 'POST'}).then(() => {})");
    browser.open(browser.evaluate("location.origin").text() + "/");
    browser.awaitText("Sign in to skep");
    // The previous page can try to reconnect its streams after the session has ended.
    browser.discardConsoleMessages("WebSocket connection");
  }

  private static void submitToken(String token) {
    browser.fill("[name=token]", token);
    browser.click("Sign in");
  }

  /** Runs checks in a token's session, and then restores the session of the other tests. */
  private static void signedInAs(String name, Access access, Runnable checks) throws IOException {
    try {
      signOut();
      submitToken(bed.createToken(name, access));
      browser.awaitPage("the user", "document.querySelector('.identity')");
      browser.awaitText("token:" + name);
      checks.run();
    } catch (ConditionTimeoutException e) {
      throw new AssertionError(
          "page: %s%nconsole: %s"
              .formatted(
                  browser.evaluate("document.body?.innerText").text(), browser.consoleMessages()),
          e);
    } finally {
      restoreSession();
    }
  }

  private static void restoreSession() throws IOException {
    browser.open(bed.newLink());
    // The sign-in page has status 401, and Chromium suggests a username for its password field.
    browser.discardConsoleMessages("Failed to load resource");
    browser.discardConsoleMessages("[DOM]");
  }

  /** Opens a page, waits until it shows the text, and returns the labels of its actions. */
  private static String actionsOf(String view, String text) {
    show(view);
    browser.awaitText(text);
    return browser
        .evaluate("[...document.querySelectorAll('main .buttons')].map(it => it.innerText).join()")
        .text();
  }

  private static int scaleStatus() {
    String request = "fetch('/skep/v1/services/shop_web/scale', {method: 'POST', body: '%s'})";
    return Math.toIntExact(
        browser
            .evaluate(request.formatted("{\"replicas\":6}") + ".then(it => it.status)")
            .number());
  }

  @Test
  void viewerSeesNoActionsAndCannotMakeChanges() throws IOException {
    signedInAs(
        "ann",
        Access.VIEWER,
        () -> {
          assertThat(actionsOf("service/shop_web", "Configuration")).isEmpty();
          assertThat(actionsOf("stack/shop", "Revisions")).isEmpty();
          assertThat(actionsOf("node/node-1", "Availability")).isEmpty();
          assertThat(actionsOf("task/" + runningTask(), "Desired state")).isEmpty();
          assertThat(actionsOf("apply", "requires the deployer or admin role")).isEmpty();
          assertThat(scaleStatus()).isEqualTo(403);
          browser.evaluate("document.querySelector('.identity button').click()");
          browser.awaitText("Sign in to skep");
        });
  }

  @Test
  void deployerSeesActionsForItsStacksButNotForNodes() throws IOException {
    signedInAs(
        "ci",
        Access.deployer(List.of("sh*")),
        () -> {
          assertThat(actionsOf("service/shop_web", "Configuration")).contains("Scale");
          assertThat(actionsOf("node/node-1", "Availability")).isEmpty();
        });
  }

  @Test
  void signInFormExplainsAMalformedToken() throws IOException {
    try {
      signOut();
      submitToken("SKEPTKN-1-short");
      browser.awaitText("check that you copied the whole token");
    } finally {
      restoreSession();
    }
  }

  @ParameterizedTest
  @CsvSource({"401, 1", "503, 2"})
  void failedRequestForUpdatedTasksIsRetriedOnlyAfterAnOutage(int status, int requests) {
    String stack = "services: {idle: {image: 'idle:%d', deploy: {replicas: 0}}}";
    String name = "status" + status;
    bed.apply(name, stack.formatted(1));
    show("");
    browser.awaitText(name);
    browser.evaluate(
        """
        window.requests = 0;
        window.realFetch = fetch;
        window.fetch = async (url, options) =>
          /services.+tasks$/.test(url) && ++requests === 1
            ? new Response('', {status: %d})
            : realFetch(url, options);
        """
            .formatted(status));
    try {
      bed.apply(name, stack.formatted(2));

      browser.await("the requests", "requests >= " + requests);
    } finally {
      browser.evaluate("window.fetch = realFetch; 0");
    }
  }

  @Test
  void invalidRouteFallsBackToClusterView() {
    show("constructor/%");
    browser.await("the cluster", "document.querySelector('.cluster')");
  }

  @Test
  void showsManagerOutageAndReconnects() {
    show("");
    bed.stopServing();
    browser.awaitText("Disconnected");
    bed.resumeServing();
    browser.awaitText("Reconnected");
    browser.discardConsoleMessages("Failed to load resource");
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "",
        "nodes",
        "routes",
        "service/shop_web",
        "stack/shop",
        "node/node-1",
        "gitsources",
        "images",
        "events",
        "apply/shop"
      })
  void viewHasNoAccessibilityViolations(String view) throws IOException {
    show(view);
    browser.await("the view", "document.querySelector('main h1')");
    assertThat(AccessibilityChecker.violations(browser)).isEmpty();
    browser.setColorScheme("dark");
    assertThat(AccessibilityChecker.contrastViolations(browser)).as("in dark mode").isEmpty();
    browser.setColorScheme("light");
  }

  @Test
  void javaScriptUnitTestsPass() throws IOException {
    String cases = Files.readString(Path.of("src/test/javascript/dashboard.js"));
    assertThat(browser.evaluate("(async () => {" + cases + "return failures; })()").strings())
        .isEmpty();
  }
}
