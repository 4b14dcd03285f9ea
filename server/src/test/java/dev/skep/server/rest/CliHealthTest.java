package dev.skep.server.rest;

import static org.assertj.core.api.Assertions.assertThat;

import dev.skep.server.rest.CliFixture.CliResult;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests {@code skep status}, {@code skep wait} and the listed conditions with real controllers. */
class CliHealthTest {
  private final CliFixture cli;

  CliHealthTest(@TempDir Path directory) {
    cli = new CliFixture(directory);
  }

  @AfterEach
  void stop() {
    cli.close();
  }

  private void apply(String image) throws IOException {
    cli.write(
        "stack.yml",
        """
        name: shop
        services:
          web:
            image: %s
            deploy:
              replicas: 2
              update_config: {monitor: 500ms, failure_action: pause}
              restart_policy: {delay: 10ms}
        """
            .formatted(image));
    cli.runOk("apply", "-f", "stack.yml");
  }

  @Test
  void healthyStackBecomesDegradedWhenItsUpdateFails() throws IOException {
    apply("web:1");
    assertThat(cli.runOk("wait", "stack", "shop"))
        .isEqualTo("stack shop is Healthy: 1/1 services are healthy\n");
    assertThat(cli.runOk("status"))
        .startsWith(
            "Cluster:        Healthy\nQuorum:         1 of 1 manager reachable, none can fail")
        .contains("the fullest is 40% full, on node-1; 1 node not checked");

    apply(InMemoryManager.BROKEN_IMAGE);

    CliResult wait = cli.skep("wait", "stack", "shop");
    assertThat(wait.code()).isEqualTo(3);
    assertThat(wait.err()).contains("stack shop is Degraded (UpdatePaused): shop_web: ");
    assertThat(cli.runOk("stack", "ls")).contains("Degraded (UpdatePaused)");
    assertThat(cli.runOk("describe", "service", "shop_web"))
        .contains("Health:\t\tDegraded (UpdatePaused) since ");
    assertThat(cli.skep("status").out()).contains("'skep service update shop_web'");
  }

  @Test
  void crashLoopFailsStatusAndWait() throws IOException {
    apply(InMemoryManager.BROKEN_IMAGE);
    cli.runOk("wait", "service", "--for", "degraded");

    assertThat(cli.runOk("service", "ls", "--format", "{{.Health}} {{.Reason}}"))
        .isEqualTo("Degraded CrashLoop\n");
    CliResult status = cli.skep("status");
    assertThat(status.code()).isEqualTo(1);
    assertThat(status.out())
        .contains("service shop_web: Degraded (CrashLoop)", "non-zero exit (1)")
        .containsOnlyOnce("skep service logs --tail 50 shop_web");
    assertThat(cli.skep("wait", "service", "shop_web", "--timeout", "0s").code()).isEqualTo(3);
    assertThat(cli.skep("wait", "service", "missing").code()).isEqualTo(1);
    assertThat(cli.skep("wait", "secret").code()).isEqualTo(2);
  }

  @Test
  void waitsForANodeToFail() {
    cli.runOk("wait", "node");
    cli.manager().failNode(InMemoryManager.OTHER);
    // Skip most of the grace period, in steps that the driver does not treat as a stall.
    for (int i = 0; i < 40; i++) {
      cli.manager().skipTime(Duration.ofMillis(200));
    }
    assertThat(cli.runOk("wait", "node", "node-2", "--for", "degraded"))
        .startsWith("node node-2 is Degraded (");
  }

  @Test
  void warningAboutAChangeHasAReason() throws IOException {
    cli.write(
        "stack.yml",
        "services: {web: {image: web, deploy: {placement: {constraints: [node.labels.a == b]}}}}");
    assertThat(cli.runOk("apply", "-f", "stack.yml", "--stack", "shop", "-o", "json"))
        .contains("\"NoEligibleNode\"");
  }
}
