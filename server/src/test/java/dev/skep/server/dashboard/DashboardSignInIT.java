package dev.skep.server.dashboard;

import static org.assertj.core.api.Assertions.assertThat;

import dev.skep.api.model.Access;
import dev.skep.api.model.Cluster;
import dev.skep.api.model.DashboardSpec;
import dev.skep.api.model.Task;
import dev.skep.api.state.Mutation;
import dev.skep.api.value.TaskState;
import dev.skep.server.gateway.DashboardServer;
import dev.skep.testbed.ReservedPorts;
import dev.skep.testbed.process.Prerequisites;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests the dashboard in a real browser, on the HTTPS port of a manager. */
class DashboardSignInIT {
  private static final String FORM =
      "document.querySelector('#token') && document.querySelector('button:enabled')";

  @Test
  void tokenOpensTheRequestedPageUntilTheUserSignsOut(@TempDir Path directory) throws Exception {
    Prerequisites.ensureForBrowser();
    try (DashboardFixture bed = new DashboardFixture(directory);
        DashboardServer server = bed.createServer();
        Chromium browser = new Chromium(directory)) {
      String url = enable(bed, server);
      String token = bed.createToken("ann", Access.ADMIN);
      bed.apply("shop", "services: {web: {image: web}}");
      // DashboardServerIT verifies the certificate.
      browser.ignoreCertificateErrors();
      browser.open(url + "/#/task/" + runningTask(bed).id());
      browser.awaitPage("the form", FORM);

      submit(browser, "pässwörd€");
      browser.awaitText("check that you copied the whole token");
      submit(browser, token.substring(0, token.length() - 25) + "0".repeat(25));
      browser.awaitText("The token belongs to another cluster, or was revoked; check the address");
      assertThat(AccessibilityChecker.violations(browser)).isEmpty();
      browser.discardConsoleMessages("status of 401");

      submit(browser, " " + token);
      browser.awaitPage("the event stream", "document.querySelector('.connection.connected')");
      browser.awaitText("token:ann");
      browser.click("Open terminal");
      browser.await("a prompt", "/^[#$]/m.test(document.querySelector('.xterm-rows')?.innerText)");
      assertThat(browser.consoleMessages()).isEmpty();
      assertThat(browser.evaluate("document.cookie + JSON.stringify(localStorage)").text())
          .matches("\\{\"skep-session-key\":\"[0-9a-f]{48}\"}");
      assertThat(browser.evaluate("fetch('/skep/v1/whoami').then(it => it.status)").number())
          .as("a request with only the cookie")
          .isEqualTo(401);

      // A link from another site also leads here, because the browser omits the cookie.
      browser.evaluate("location.assign('/sign-in#/nodes')");
      browser.awaitPage(
          "the dashboard",
          "location.hash === '#/nodes' && document.querySelector('.identity button')");

      browser.evaluate("document.querySelector('.identity button').click()");
      browser.awaitPage("the form", FORM);
      assertThat(browser.evaluate("localStorage.length").number()).isZero();
    }
  }

  private static String enable(DashboardFixture bed, DashboardServer server) throws IOException {
    int port = ReservedPorts.reserve();
    Cluster cluster = bed.state().cluster().orElseThrow();
    DashboardSpec spec = new DashboardSpec(port, List.of("127.0.0.1"), "", "");
    bed.commit(new Mutation.Put(cluster.withSpec(cluster.spec().withDashboard(spec))));
    return server.update(bed.state()).urls().getFirst();
  }

  private static Task runningTask(DashboardFixture bed) {
    return Awaitility.await("a running task")
        .atMost(Duration.ofSeconds(60))
        .until(
            () -> bed.state().tasks().filter(task -> task.state() == TaskState.RUNNING).findAny(),
            Optional::isPresent)
        .orElseThrow();
  }

  private static void submit(Chromium browser, String token) {
    browser.fill("#token", token);
    browser.confirm();
  }
}
