package dev.skep.server.e2e;

import static dev.skep.server.e2e.RealCluster.containers;
import static dev.skep.server.e2e.RealCluster.skep;
import static dev.skep.server.e2e.RealCluster.skepWithInput;
import static org.assertj.core.api.Assertions.assertThat;

import dev.skep.testbed.ExampleImages;
import dev.skep.testbed.Host;
import dev.skep.testbed.Repository;
import dev.skep.testbed.process.ExecResult;
import dev.skep.testbed.process.Prerequisites;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Checks that another stack and the administrator can work while a {@link HostileDeployer} runs all
 * of its attacks. {@link HostileDeployerBenchmark} measures how much slower they are.
 */
@Tag("scenario")
class HostileDeployerIT {

  private static final String BACKUP =
      """
      apiVersion: skep.dev/v1
      kind: Backup
      metadata: {name: all}
      spec:
        repository: {url: "%s", secrets: {password: restic}}
        volumes: ["shop-db_*", "zed_*"]
        timeout: 2m
        image: %s
      """;

  private static final String NEW_HOST =
      """
      name: new
      services:
        web: {image: "${IMAGE}", x-skep: {routes: ["new.test:80"]}}
      """;

  @Test
  void otherStackAndAdministratorKeepWorking(@TempDir Path directory) throws Exception {
    Prerequisites.requireRoot("a test bed");
    try (RealCluster cluster = HostileDeployerFixture.startHosts(directory.resolve("bed"))) {
      HostileDeployerFixture fixture = new HostileDeployerFixture(cluster, Repository.PACKAGES);
      skepWithInput("password", fixture.manager(), "secret", "create", "restic", "-").orThrow();
      String restic =
          ExampleImages.BACKUP.publish(cluster.bed(), Repository.PACKAGES).get("RESTIC_IMAGE");
      Path repository = Files.createDirectory(directory.resolve("repository"));
      fixture.apply(BACKUP.formatted(repository, restic)).orThrow();
      fixture.admin("backup run --wait all").orThrow();
      fixture.deployer().addHangingBackupCommand();

      try (HostileDeployer.Attacks attacks = fixture.deployer().attack()) {
        fixture.deployer().addDryRuns(attacks);
        attacks.awaitLimits();
        CompletableFuture<ExecResult> backup =
            CompletableFuture.supplyAsync(
                () -> fixture.admin("backup run --wait all"), Thread::startVirtualThread);
        do {
          assertOtherStackUpdates(fixture);
        } while (!backup.isDone());
        assertThat(backup.join().stdout()).contains("zed_data: saved");
        assertThat(backup.join().stderr()).contains("backup command of service shop-db_db");
        assertAdministratorSeesTheTruth(fixture);
        assertAdministratorDeploys(fixture);
        assertAdministratorRemovesTheLoad(fixture);
        System.out.println("rounds of each attack: " + attacks);
      }

      for (Host host : cluster.bed().hosts()) {
        assertThat(cluster.daemon(host).isAlive()).as("skepd on %s is alive", host).isTrue();
      }
    }
  }

  private static void assertOtherStackUpdates(HostileDeployerFixture fixture) {
    List<String> before = containers(fixture.worker(), "zed_web");
    fixture.updateOtherStack();
    assertThat(containers(fixture.worker(), "zed_web"))
        .hasSize(2)
        .doesNotContainAnyElementsOf(before);
  }

  private static void assertAdministratorSeesTheTruth(HostileDeployerFixture fixture)
      throws IOException {
    assertThat(fixture.admin("status").stdout())
        .contains("shop-load_pending")
        .doesNotContain("shop-preview");
    assertThat(fixture.admin("route ls").orThrow().stdout())
        .containsPattern("pay\\.test.* pay_web")
        .doesNotContain("pay.test/login");
    assertThat(fixture.admin("describe service shop-note_web").orThrow().stdout())
        .contains("\\nFORGED: line")
        .doesNotContain("\u001b", "\u0007", "\nFORGED");
    assertThat(fixture.apply(NEW_HOST, "--dry-run").orThrow().stderr())
        .contains("shares host new.test with stack shop-note", "/login");
  }

  private static void assertAdministratorDeploys(HostileDeployerFixture fixture) {
    fixture.admin("service scale pay_web=3").orThrow();
    Host manager = fixture.manager();
    manager.docker("pull", fixture.image()).orThrow();
    manager.docker("tag", fixture.image(), "tool:1").orThrow();
    Map<String, String> engine = Map.of("DOCKER_HOST", "unix://" + manager.dockerSocket());
    String pushed = skep(manager, engine, "image", "push", "tool:1").orThrow().text();
    fixture.admin("service create --name tool --publish 8113:80 " + pushed).orThrow();
  }

  private static void assertAdministratorRemovesTheLoad(HostileDeployerFixture fixture) {
    assertThat(containers(fixture.worker(), HostileDeployer.BUSY_SERVICE)).isNotEmpty();
    fixture.admin("service rm shop-load_pending").orThrow();
    fixture.admin("stack rm " + HostileDeployer.LOAD_STACK).orThrow();
    fixture.awaitIdleWorker();
    assertThat(fixture.admin("service ls").orThrow().stdout())
        .doesNotContain(HostileDeployer.LOAD_STACK);
  }
}
