package dev.skep.server.dashboard;

import static org.assertj.core.api.Assertions.assertThat;

import dev.skep.server.e2e.RealCluster;
import dev.skep.testbed.Host;
import dev.skep.testbed.process.Prerequisites;
import java.io.IOException;
import java.nio.file.Path;

/**
 * An end-to-end scenario that uses the dashboard of a real cluster in a real browser, from the
 * first deployment to the failure of the manager that serves it. The page is never reloaded.
 */
public final class DashboardScenario implements AutoCloseable {
  /** Name of the stack that the scenario deploys and leaves running. */
  public static final String STACK = "shop";

  private static final String MANIFEST =
      """
      services:
        web:
          image: %s
          deploy:
            replicas: 4
            update_config: {parallelism: 2, monitor: 500ms}
            rollback_config: {parallelism: 0, monitor: 500ms}
        clock:
          image: %s
          command: [sh, -c, "while sleep 1; do date; done"]
          stop_signal: SIGKILL
          deploy: {replicas: 3}
      """;

  private static final String NEWEST_LINE = "document.querySelector('.lines').lastElementChild";

  private final RealCluster cluster;
  private final Host dashboardHost;
  private final Chromium browser;

  /**
   * Opens the dashboard.
   *
   * @param dashboardHost the host that runs {@code skep dashboard}; the scenario kills and restarts
   *     its manager
   * @param directory the directory for the browser's files
   */
  public DashboardScenario(RealCluster cluster, Host dashboardHost, Path directory)
      throws IOException, InterruptedException {
    this.cluster = cluster;
    this.dashboardHost = dashboardHost;
    Prerequisites.ensureForBrowser();
    browser = new Chromium(directory);
    browser.setViewport(1280, 800);
    browser.setColorScheme("light");
    browser.open(new DashboardCommandRunner(RealCluster.socket(dashboardHost)).link());
  }

  /** Runs the scenario. Each step depends on the previous ones. */
  public void run() throws IOException {
    browser.evaluate("window.theSamePage = true");
    deploy();
    update();
    rollBack();
    assertAccessible("", "service/shop_web", "stack/shop");
    assertThat(browser.consoleMessages()).isEmpty();
    followLogsDuringManagerFailure();
    observeHostFailure();
    recoverHost();
    assertThat(browser.evaluate("window.theSamePage").isTrue()).isTrue();
  }

  private void show(String view) {
    browser.evaluate("location.hash = '#/" + view + "'");
  }

  private void awaitRunning(String service) {
    browser.await(
        "all replicas of " + service,
        "[...document.querySelectorAll('.services li')]"
            + ".some(it => it.innerText.replaceAll(/\\s/g, '') === '"
            + service
            + "')");
  }

  private void deploy() {
    show("apply");
    browser.await("the form", "document.querySelector('form.apply')");
    browser.fill("form.apply input", STACK);
    String web = cluster.image("skep/web:1");
    browser.fill("textarea", MANIFEST.formatted(web, cluster.image("skep/pause:1")));
    browser.confirm();
    browser.awaitText("skep apply -f shop.yml -s shop");
    browser.confirm();
    browser.awaitText("Revision 1");
    awaitRunning("web4/4");
    awaitRunning("clock3/3");
  }

  private void update() {
    show("service/shop_web");
    browser.click("Update image");
    browser.fill("dialog input", cluster.image("skep/web:2"));
    browser.confirm();
    browser.await(
        "old and new tasks",
        "document.querySelectorAll('.lane .old').length >= 4"
            + " && document.querySelector('.image').innerText.endsWith('skep/web:2')");
    browser.awaitText("Last update");
  }

  private void rollBack() {
    browser.click("Roll back");
    browser.awaitText("skep service rollback shop_web");
    browser.confirm();
    browser.awaitText("Last rollback");
    browser.await(
        "the previous image", "document.querySelector('.image').innerText.endsWith('skep/web:1')");
  }

  private void assertAccessible(String... views) throws IOException {
    for (String view : views) {
      show(view);
      browser.await("the view", "document.querySelector('main h1')");
      assertThat(AccessibilityChecker.violations(browser)).as(view).isEmpty();
    }
  }

  private void followLogsDuringManagerFailure() {
    show("service/shop_clock");
    browser.await("a log line", NEWEST_LINE);
    cluster.daemon(dashboardHost).kill();
    browser.awaitText("Reconnected");
    browser.evaluate("void (window.newest = " + NEWEST_LINE + ")");
    browser.await("the next log line", NEWEST_LINE + " !== window.newest");
  }

  private void observeHostFailure() {
    dashboardHost.cutLink();
    show("");
    browser.awaitText("1 down");
    browser.await(
        "the host's tasks to disappear",
        "document.querySelectorAll('[aria-label=\""
            + dashboardHost.name()
            + "\"] .tasks .ok').length === 0");
    awaitRunning("web4/4");
    awaitRunning("clock3/3");
  }

  private void recoverHost() {
    dashboardHost.healLink();
    cluster.startDaemon(dashboardHost);
    int hosts = cluster.bed().hosts().size();
    cluster.await(
        "all nodes to be ready", () -> RealCluster.countNodes(dashboardHost, "Ready") == hosts);
  }

  @Override
  public void close() throws IOException {
    browser.close();
  }
}
