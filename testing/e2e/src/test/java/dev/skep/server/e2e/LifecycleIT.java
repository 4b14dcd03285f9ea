package dev.skep.server.e2e;

import static dev.skep.server.e2e.RealCluster.containers;
import static dev.skep.server.e2e.RealCluster.skep;
import static org.assertj.core.api.Assertions.assertThat;

import dev.skep.testbed.Host;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;

/** Tests a readiness check and hooks on a real engine. */
class LifecycleIT {
  @RegisterExtension static final RealClusterExtension CLUSTER = RealClusterExtension.shared();

  private static final String STACK =
      """
      x-container: &container
        image: %s
        command: [httpd, -f, -h, /etc]
        stop_signal: SIGKILL
        volumes: ["%s:/shared"]
        deploy: {placement: {constraints: [node.hostname == %s]}, update_config: {monitor: 1s}}
      services:
        client: *container
        web:
          <<: *container
          hostname: member
          post_start:
            - command: [sh, -c, "echo started >> /shared/log; until [ -e /shared/go ]; do sleep 0.1; done"]
              x-skep: {timeout: 5m}
            - command: [sh, -c, '[ "$$(id -u) $$PWD $$KEY" = "1000 /etc hook-secret" ]']
              user: "1000"
              working_dir: /etc
              environment: {KEY: hook-secret}
          pre_stop:
            - command: [sh, -c, "wget -qO /dev/null client/hostname && echo stopping >> /shared/log; until [ -e /shared/stop ]; do sleep 0.1; done"]
              x-skep: {timeout: 5m}
            - {command: sleep 1000, x-skep: {timeout: 1s}}
          x-skep:
            readiness: {test: "test ! -e /hang || sleep 1000", interval: 500ms, timeout: 2s, retries: 2}
      """;

  private final RealCluster cluster = CLUSTER.get();
  private final Host host = cluster.host(1);

  private String run(String... arguments) {
    return skep(host, arguments).orThrow().stdout();
  }

  private String inClient(String script) {
    return host.docker("exec", containers(host, "life_client").getFirst(), "sh", "-c", script)
        .stdout()
        .strip();
  }

  private boolean reaches(String name) {
    return inClient("timeout 5 wget -qO- " + name + "/hostname").equals("member");
  }

  private void awaitLog(String line) {
    cluster.await(
        "the hook to write '" + line + "'", () -> inClient("cat /shared/log").contains(line));
  }

  @Test
  void hooksAndReadinessControlWhenATaskServes(@TempDir Path files) throws IOException {
    cluster.setMissedHeartbeats(RealCluster.LENIENT_MISSED_HEARTBEATS);
    Path stack =
        Files.writeString(
            files.resolve("stack.yml"),
            STACK.formatted(cluster.image("skep/pause:1"), files, host.name()));
    assertThat(skep(host, "diff", "-f", stack.toString(), "--stack", "life").stdout())
        .contains("post_start[2].environment.KEY: digest ");
    run("apply", "-f", stack.toString(), "--stack", "life");
    run("wait", "service", "life_client");
    awaitLog("started");
    assertThat(reaches("web")).isFalse();
    inClient("touch /shared/go");
    cluster.await("the task to serve", () -> reaches("web"));
    assertThat(inClient("cat /shared/log")).isEqualTo("started");

    String container = containers(host, "life_web").getFirst();
    run("exec", "life_web", "touch", "/hang");
    cluster.await("the task to be unready", () -> !reaches("web") && !reaches("tasks.web"));
    assertThat(reaches("member") && reaches("all-tasks.web")).isTrue();
    assertThat(run("service", "ps", "life_web")).contains("not ready");
    assertThat(run("describe", "service", "life_web")).contains("NotReady", "the check timed out");
    run("exec", "life_web", "rm", "/hang");
    cluster.await("the task to be ready again", () -> reaches("web"));
    assertThat(host.docker("exec", container, "ps").orThrow().stdout())
        .doesNotContain("sleep 1000");

    run("service", "update", "--force", "--detach", "life_web");
    awaitLog("stopping");
    assertThat(reaches("member")).isTrue();
    assertThat(run("service", "ps", "--no-trunc", "life_web"))
        .contains("its pre_stop hooks can take up to 301 s");
    inClient("touch /shared/stop");
    run("wait", "service", "life_web");
    assertThat(run("service", "ps", "--no-trunc", "life_web"))
        .contains("pre_stop hook 2 timed out");
    assertThat(run("describe", "service", "life_web")).contains("PreStopFailed");
    // The last task's hook needs the client and the temporary directory.
    run("service", "rm", "life_web");
    cluster.await("the task to stop", () -> containers(host, "life_web").isEmpty());
    run("stack", "rm", "life");
  }
}
