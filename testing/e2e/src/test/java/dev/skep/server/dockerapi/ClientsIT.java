package dev.skep.server.dockerapi;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import dev.skep.server.e2e.RealCluster;
import dev.skep.server.e2e.RealClusterExtension;
import dev.skep.testbed.Engines;
import dev.skep.testbed.Host;
import dev.skep.testbed.LatestDockerCli;
import dev.skep.testbed.Repository;
import dev.skep.testbed.process.Command;
import dev.skep.testbed.process.ExecResult;
import dev.skep.testbed.process.Prerequisites;
import java.net.URISyntaxException;
import java.net.URL;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/**
 * Tests third-party Docker clients from Debian and npm, each with a script that exercises its Swarm
 * features.
 */
class ClientsIT {
  private static final Duration TIMEOUT = Duration.ofMinutes(5);
  private static final Path MODULES = Repository.resolve("target", "npm");

  @RegisterExtension
  static final RealClusterExtension CLUSTER = RealClusterExtension.of(1, Engines.NEWEST);

  @BeforeAll
  static void install() {
    assumeTrue(
        Engines.configuredOr(Engines.NEWEST) == Engines.NEWEST, "runs only with the newest engine");
    Prerequisites.ensureForClients();
  }

  private static Host host() {
    return CLUSTER.get().host(1);
  }

  private static String image() {
    return CLUSTER.get().image("skep/web:1");
  }

  private static String file(String name) {
    URL found = Objects.requireNonNull(ClientsIT.class.getResource("clients/" + name), name);
    try {
      return Path.of(found.toURI()).toString();
    } catch (URISyntaxException e) {
      throw new AssertionError(e);
    }
  }

  /**
   * Runs a client on the local machine. The client's script exits with an error if any of its
   * checks fails.
   */
  private static ExecResult run(Map<String, String> extraEnvironment, String... command) {
    Map<String, String> environment = new HashMap<>(extraEnvironment);
    environment.put("DOCKER_HOST", "unix://" + RealCluster.socket(host()));
    environment.put("IMAGE", image());
    return Command.of(command).withEnvironment(environment).run(TIMEOUT).orThrow();
  }

  @Test
  void dockerPyManagesSwarmObjects() {
    run(Map.of(), "/usr/bin/python3", file("docker_py.py"));
  }

  @Test
  void dockerodeManagesSwarmObjects() {
    String[] install = {"npm", "install", "--omit=optional", "--ignore-scripts", "--no-audit"};
    Command.of(List.of(install), "--prefix", MODULES.toString(), "dockerode@5")
        .run(TIMEOUT)
        .orThrow();
    String modules = MODULES.resolve("node_modules").toString();
    run(Map.of("NODE_PATH", modules), "node", file("dockerode.js"));
  }

  @Test
  void ansiblePlaybookIsIdempotent() {
    Map<String, String> environment = Map.of("LC_ALL", "C.UTF-8", "ANSIBLE_NOCOLOR", "1");
    String[] play = {"ansible-playbook", "-i", "localhost,", file("playbook.yml")};
    assertThat(run(environment, play).stdout()).contains("changed=7");
    assertThat(run(environment, play).stdout()).contains("ok=8", "changed=0");
  }

  @Test
  void composeBuildsStartsAndStopsApplication() {
    assertThat(docker("compose", "up", "--detach", "--build")).contains("Started");
    assertThat(docker("compose", "exec", "-T", "web", "cat", "/www/built")).isEqualTo("built\n");
    assertThat(docker("compose", "logs")).contains("made by compose");
    docker("compose", "down", "--timeout", "1");
    assertThat(docker("compose", "ps", "--all", "--quiet")).isEmpty();
  }

  @Test
  void buildxBuildsImage() {
    docker("build", "--build-arg", "IMAGE", "--tag", "built:1", file("app"));
    assertThat(docker("run", "--rm", "built:1", "cat", "/www/built")).isEqualTo("built\n");
  }

  private static String docker(String... arguments) {
    Map<String, String> environment =
        Map.of(
            "IMAGE",
            image(),
            "COMPOSE_FILE",
            file("app/compose.yml"),
            "BUILDKIT_PROGRESS",
            "plain");
    ExecResult result =
        LatestDockerCli.forHost(host(), CLUSTER.get().bed())
            .run(RealCluster.socket(host()), environment, arguments)
            .orThrow();
    // Compose writes its progress to standard error.
    return arguments[1].equals("up") ? result.stderr() : result.stdout();
  }
}
