package dev.skep.server.rest;

import static org.assertj.core.api.Assertions.assertThat;

import dev.skep.api.Id;
import dev.skep.api.model.Event;
import dev.skep.api.model.Node;
import dev.skep.api.model.Node.Availability;
import dev.skep.api.model.Task;
import dev.skep.api.pki.NodeIdentity;
import dev.skep.api.value.SkepVersion;
import dev.skep.cli.client.DaemonHost;
import dev.skep.cli.command.base.ContextStore;
import dev.skep.server.cluster.pki.ClusterCa;
import dev.skep.server.cluster.pki.EcKeys;
import dev.skep.server.cluster.pki.Pem;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.KeyPair;
import java.security.SecureRandom;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.api.parallel.Execution;
import org.junit.jupiter.api.parallel.ExecutionMode;

/**
 * Tests {@code skep cluster maintain} with the manager node-1 and the workers node-2 and node-3.
 */
@Execution(ExecutionMode.CONCURRENT)
class CliMaintainTest {
  private static final String LABEL = "dev.skep.maintenance";
  private static final String REBOOT = "cluster maintain --timeout 1m --reboot node-2 node-3";
  private static final String RUN = "cluster maintain --timeout 1m node-2 node-3 --run";

  @TempDir private Path directory;
  private CliFixture cli;
  private FakeSshHosts hosts;

  @BeforeEach
  void start() throws IOException {
    cli = new CliFixture(directory);
    cli.manager().join("node-3");
    hosts = new FakeSshHosts(directory, cli.manager());
    hosts.run(0, "service create --name web --replicas 3 web:1");
  }

  @AfterEach
  void stop() {
    cli.close();
  }

  private Node node(String name) {
    return nodes().filter(node -> node.meta().name().equals(name)).findFirst().orElseThrow();
  }

  private Stream<Node> nodes() {
    return cli.manager().store().state().nodes();
  }

  private void assertInService() {
    assertThat(nodes())
        .allMatch(node -> node.availability() == Availability.ACTIVE)
        .allMatch(node -> node.meta().labels().isEmpty());
  }

  @Test
  void maintainsOneNodeAtATimeAndSpreadsTheTasksAgain() throws IOException {
    assertThat(hosts.run(0, REBOOT + " --dry-run")).contains("node-2: will reboot");
    assertThat(hosts.changes()).isEmpty();

    assertThat(hosts.run(0, REBOOT + " --run", "echo 'one'\necho two"))
        .containsSubsequence(
            "node-2: draining", "node-2: | two", "node-2: done", "node-3: draining");

    assertThat(hosts.changes())
        .containsExactly("node-2 run", "node-2 reboot", "node-3 run", "node-3 reboot");
    assertInService();
    assertThat(cli.manager().store().state().tasks().filter(Task::shouldRun).map(Task::node))
        .hasSize(3)
        .doesNotHaveDuplicates();
  }

  @Test
  void failingRequestsDoNotBlockMaintenance() throws IOException {
    cli.write(
        "blog.yml",
        """
        services:
          web:
            image: web:1
            deploy: {update_config: {monitor: 10ms}}
            x-skep: {routes: [{host: blog.test, tls: none}]}
        """);
    cli.runOk("apply", "-f", "blog.yml", "-s", "blog", "--wait");
    cli.manager().failRoute("blog.test");

    hosts.run(0, "cluster maintain --timeout 1m --reboot node-2");

    assertInService();
    assertThat(cli.runOk("service", "ls")).contains("RequestsFailing");
  }

  @Test
  void keepsTheAvailabilityThatAUserHasSet() {
    hosts.run(0, "node update --availability pause node-2");
    hosts.run(0, "node drain node-3");

    hosts.run(0, REBOOT);

    assertThat(node("node-2").availability()).isEqualTo(Availability.PAUSE);
    assertThat(node("node-3").availability()).isEqualTo(Availability.DRAIN);
  }

  @Test
  void stopsAtAFailedCommandAndSkipsFinishedNodesWhenRepeated() throws IOException {
    Files.createFile(hosts.file("node-3", "broken"));
    assertThat(hosts.run(1, RUN, "test ! -e broken")).contains("stopped at node-3");
    assertThat(node("node-3").availability()).isEqualTo(Availability.DRAIN);
    assertThat(hosts.run(1, "cluster maintain --reboot node-2"))
        .contains("node-3: its maintenance is unfinished");

    String skipped = "node-2: skipped";
    assertThat(hosts.run(0, RUN, "true", "--dry-run")).doesNotContain(skipped);
    assertThat(hosts.run(0, RUN, "test ! -e broken", "--dry-run", "--repeat"))
        .doesNotContain(skipped);
    hosts.skipTime(Duration.ofDays(2));
    assertThat(hosts.run(0, RUN, "test ! -e broken", "--dry-run")).doesNotContain(skipped);
    hosts.skipTime(Duration.ofDays(-2));

    Files.delete(hosts.file("node-3", "broken"));
    assertThat(hosts.run(0, RUN, "test ! -e broken")).contains(skipped);
    assertThat(hosts.changes()).containsExactly("node-2 run", "node-3 run", "node-3 run");
    assertInService();
  }

  @Test
  void restartByThePackageAndMaintenanceExcludeEachOther() throws IOException {
    String restart = "cluster await-restart --timeout 1m";
    Files.createFile(hosts.file("node-3", "broken"));
    hosts.run(1, RUN, "test ! -e broken");
    assertThat(hosts.run(3, restart)).contains("has not finished maintaining");
    assertThat(cli.runOk("status")).contains("installed on node-1, but");
    Files.delete(hosts.file("node-3", "broken"));
    hosts.run(0, RUN, "test ! -e broken");

    hosts.run(0, restart);
    assertThat(hosts.run(1, REBOOT)).contains("node-1");
    // After a reboot, the package continues with the lock that it has.
    hosts.run(0, restart);
    assertThat(hosts.run(3, restart + " --done")).contains("run 'systemctl restart skepd'");
    cli.manager().setDaemonVersion(SkepVersion.current());
    hosts.run(0, restart + " --done");
    assertInService();
  }

  @Test
  void restartByThePackageKeepsTheLockIfAServiceBecomesDegraded() {
    String done = "cluster await-restart --timeout 1m --done";
    String unplaceable = "service create --detach --constraint node.labels.gpu==1 --name ";
    hosts.run(0, unplaceable + "before web:1");
    hosts.run(0, "wait service before --for degraded");
    cli.manager().skipTime(Duration.ofSeconds(2));
    hosts.setTime(cli.manager().clock().instant());
    hosts.run(0, "cluster await-restart");
    cli.manager().setDaemonVersion(SkepVersion.current());
    hosts.run(0, unplaceable + "during web:1");
    hosts.run(0, "wait service during --for degraded");

    assertThat(hosts.run(3, done)).contains("service during became degraded", "--label-rm");

    hosts.run(0, "service rm during");
    hosts.run(0, done);
    assertInService();
  }

  private void writeRelease() throws IOException {
    String emptyChecksum = "e3b0c44298fc1c149afbf4c8996fb92427ae41e4649b934ca495991b7852b855";
    Files.createFile(directory.resolve("skep_0.1.1_amd64.deb"));
    Files.writeString(directory.resolve("SHA256SUMS"), emptyChecksum + "  skep_0.1.1_amd64.deb\n");
  }

  @Test
  void upgradeWithoutADrainExcludesMaintenance() throws IOException {
    writeRelease();
    String upgrade = "cluster upgrade --timeout 1m";
    Files.createFile(hosts.file("node-2", "fails-to-boot"));
    hosts.run(3, REBOOT);
    Files.delete(hosts.file("node-2", "unreachable"));

    assertThat(hosts.run(1, upgrade)).contains("has not finished its maintenance");
    assertThat(hosts.changes()).containsExactly("node-2 reboot");

    hosts.run(0, REBOOT);
    Files.createFile(hosts.file("node-3", "fails-to-install"));
    hosts.run(1, upgrade);
    assertInService();
    Files.delete(hosts.file("node-3", "fails-to-install"));
    hosts.run(0, upgrade);

    assertInService();
    assertThat(cli.manager().store().state().events().map(Event::text))
        .as("the label that makes a concurrent maintenance stop")
        .anyMatch(text -> text.matches(".*" + LABEL + ".*started,[^,]+,[^,]+,\\w+,,(?!\\w).*"));
  }

  @Test
  void upgradeDrainsEachNodeAndContinuesAfterAFailedInstallation() throws IOException {
    writeRelease();
    String upgrade = "cluster upgrade --drain --timeout 1m";
    Files.createFile(hosts.file("node-3", "fails-to-install"));

    assertThat(hosts.run(1, upgrade)).containsSubsequence("node-3: draining", "node-3: installing");
    assertThat(node("node-3").availability()).isEqualTo(Availability.DRAIN);
    assertThat(cli.manager().store().state().tasksOnNode(node("node-3").id()))
        .noneMatch(Task::shouldRun);

    Files.delete(hosts.file("node-3", "fails-to-install"));
    hosts.run(0, upgrade);

    assertThat(hosts.changes())
        .containsExactly("node-1 install", "node-2 install", "node-3 install");
    assertInService();
  }

  @Test
  void hostThatReturnsLateIsNotRebootedAgain() throws IOException {
    Files.createFile(hosts.file("node-2", "fails-to-boot"));
    assertThat(hosts.run(3, REBOOT)).contains("has not come back", "No route to host");
    assertThat(hosts.run(1, REBOOT)).contains("--label-rm " + LABEL + " node-2");
    assertThat(hosts.changes()).containsExactly("node-2 reboot");

    Files.delete(hosts.file("node-2", "unreachable"));
    hosts.run(0, REBOOT);

    assertThat(hosts.changes()).containsExactly("node-2 reboot", "node-3 reboot");
    assertInService();
  }

  @Test
  void failsIfTheHostDoesNotReboot() throws IOException {
    Files.createFile(hosts.file("node-2", "ignores-reboot"));

    assertThat(hosts.run(3, REBOOT)).contains("the host has not rebooted");
    assertThat(hosts.changes()).isEmpty();
  }

  @Test
  void pinnedServiceStopsOnlyWithConsentAndRestartsInPlace() throws IOException {
    hosts.run(0, "node drain node-1");
    hosts.run(0, "node drain node-3");
    hosts.run(0, "service create --name db --mount src=data,dst=/data db:1");
    hosts.run(0, "node update --availability active node-3");

    assertThat(hosts.run(1, REBOOT)).contains("nothing was changed", "db", "--allow-downtime");
    hosts.run(0, "node update --availability pause node-2");
    assertThat(hosts.run(1, REBOOT + " --allow-downtime")).contains("the node is paused");
    assertThat(hosts.changes()).isEmpty();

    hosts.run(0, "node update --availability active node-2");
    hosts.run(0, REBOOT + " --allow-downtime");
    assertThat(hosts.run(0, "service ps db --filter desired-state=running"))
        .containsPattern("node-2 +Running +Running");
  }

  @Test
  void blockedDrainPutsTheNodeBack() throws IOException {
    hosts.run(
        0,
        "service create --name edge --replicas 3 --replicas-max-per-node 1 --update-order start-first edge:1");

    assertThat(hosts.run(3, REBOOT)).contains("--allow-downtime", "the host was not changed");
    assertThat(hosts.changes()).isEmpty();
    assertInService();

    hosts.run(0, REBOOT + " --allow-downtime");
  }

  @Test
  void doesNotStopAllReplicasOfAServiceThatCannotBeRebalanced() throws IOException {
    hosts.run(0, "node drain node-1");
    hosts.run(0, "service create --name wiki --replicas 2 --mount src=pages,dst=/pages,ro wiki:1");

    assertThat(hosts.run(1, REBOOT)).contains("all replicas of service wiki", "start-first");
    assertThat(hosts.changes()).containsExactly("node-2 reboot");

    hosts.run(0, "service update --update-order start-first wiki");
    hosts.run(0, REBOOT);
    assertThat(hosts.changes()).containsExactly("node-2 reboot", "node-3 reboot");
  }

  @Test
  void startFirstDoesNotProtectReplicasWithAnonymousVolumes() throws IOException {
    hosts.run(0, "node drain node-1");
    hosts.run(0, "node drain node-3");
    hosts.run(
        0,
        "service create --name wiki --replicas 2 --update-order start-first --mount dst=/cache wiki:1");
    hosts.run(0, "node update --availability active node-3");

    assertThat(hosts.run(1, REBOOT)).contains("all replicas of service wiki", "disposable");
    assertThat(hosts.changes()).isEmpty();
  }

  @Test
  void degradedServiceMustBeIgnoredExplicitly() {
    hosts.run(0, "service create -d --name lost --constraint node.labels.gpu==yes lost:1");
    hosts.run(0, "wait service lost --for degraded");

    assertThat(hosts.run(1, REBOOT)).contains("nothing was changed", "--ignore lost");
    hosts.run(0, REBOOT + " --ignore lost");
  }

  @Test
  void onlyManagerRequiresConsent() throws IOException {
    assertThat(hosts.run(1, "cluster maintain --reboot"))
        .contains("--allow-quorum-loss", "the reboot would end this command");

    hosts.run(0, "cluster maintain --run true --allow-quorum-loss");
    assertThat(hosts.changes()).containsExactly("node-2 run", "node-3 run", "node-1 run");
  }

  @Test
  void runOfAnotherOperatorContinuesOnlyWithConsent() {
    String label = LABEL + "=started,2026-01-01T00:00:00Z,bob@laptop:1,digest,active,0";
    hosts.run(0, "node update --availability drain node-3 --label-add " + label);

    assertThat(hosts.run(1, REBOOT)).contains("bob@laptop:1 is maintaining", "--take-over");
    assertThat(hosts.run(0, REBOOT + " --take-over"))
        .containsSubsequence("node-3: done", "node-2: draining");
    assertInService();
  }

  @Test
  void doesNotRebootOnceAnotherOperatorHasStarted() throws IOException {
    String label = LABEL + "=started,2026-01-01T00:00:00Z,bob@laptop:1,digest,active,0";
    CompletableFuture<String> run =
        CompletableFuture.supplyAsync(() ->
            hosts.run(1, REBOOT + " --run", "touch waiting; until [ -e go ]; do sleep 0.01; done"));
    try {
      Polling.until(() -> Files.exists(hosts.file("node-2", "waiting")));
      hosts.run(0, "node update node-3 --label-add " + label);
    } finally {
      Files.createFile(hosts.file("node-2", "go"));
    }

    assertThat(run.join()).contains("bob@laptop:1 has started");
    assertThat(hosts.changes()).containsExactly("node-2 run");
  }

  @Test
  void workerThatClaimsToBeAManagerIsRejected() throws IOException {
    writeRelease();
    hosts.run(0, "swarm update --autolock");
    Files.writeString(hosts.file("node-2", "id"), node("node-1").id().toString());
    Files.createFile(hosts.file("node-2", "locked"));
    ContextStore.Context before = hosts.contexts().get("prod");

    for (String command :
        List.of("cluster maintain --run true --allow-quorum-loss", "cluster upgrade")) {
      for (String selection : List.of(" node-2", " ann@node-2", "")) {
        assertThat(hosts.run(1, command + selection)).contains("claims to be node node-1");
      }
    }
    assertThat(hosts.run(1, "node add ann@node-2")).contains("claims to be node node-1");

    assertThat(hosts.changes()).isEmpty();
    assertThat(hosts.contexts().get("prod")).isEqualTo(before);
    assertInService();
  }

  @Test
  void managerAtANewAddressMustAlreadyHaveTheUnlockKey() throws IOException {
    Files.move(directory.resolve("node-1"), directory.resolve("moved"));
    String maintain = "cluster maintain --allow-quorum-loss moved --run";
    assertThat(hosts.run(1, maintain, "true")).contains("cannot prove");
    hosts.run(0, "swarm update --autolock");
    Files.writeString(hosts.file("moved", "unlock-key"), "wrong");
    assertThat(hosts.run(1, maintain, "true")).contains("cannot prove");

    Files.writeString(hosts.file("moved", "unlock-key"), hosts.run(0, "swarm unlock-key -q"));
    hosts.run(0, maintain, "touch locked");

    assertThat(hosts.changes()).containsExactly("moved run", "moved unlock");
  }

  @Test
  void savedAddressGetsTheUnlockKeyOnlyForTheNodeThatItWasVerifiedAs() throws IOException {
    Files.move(directory.resolve("node-1"), directory.resolve("moved"));
    hosts.run(0, "swarm update --autolock");
    Files.writeString(hosts.file("moved", "unlock-key"), hosts.run(0, "swarm unlock-key -q"));
    hosts.run(0, "cluster maintain --allow-quorum-loss moved --run true");
    Files.writeString(hosts.file("moved", "unlock-key"), "wrong");
    String maintain = "cluster maintain --allow-quorum-loss --dry-run node-1 --run true";
    hosts.run(0, maintain);

    ContextStore.Context saved = hosts.contexts().get("prod");
    var address =
        (DaemonHost.Ssh) DaemonHost.parseList(saved.nodes().getOrDefault("node-1", "")).getFirst();
    hosts.contexts().save(saved.withVerified(address, "a removed node"));

    assertThat(hosts.run(1, maintain)).contains("cannot prove");
  }

  @Test
  void hostAtANewAddressMustHaveTheKeyOfItsCertificate() throws IOException {
    Files.move(directory.resolve("node-2"), directory.resolve("moved"));
    Path file = Files.createDirectory(hosts.file("moved", "member")).resolve("node.pem");
    KeyPair pair = EcKeys.generate();
    String key = Pem.of(pair.getPrivate());
    String genuine = certificate(InMemoryManager.CA, pair, "node-2");
    String maintain = "cluster maintain --run true moved";

    for (String credentials :
        List.of(
            Pem.of(EcKeys.generate().getPrivate()) + genuine,
            key + certificate(InMemoryManager.CA, pair, "node-3"),
            key
                + certificate(
                    ClusterCa.create(Instant.now(), new SecureRandom()), pair, "node-2"))) {
      Files.writeString(file, credentials);
      assertThat(hosts.run(1, maintain)).contains("cannot prove");
    }
    Files.writeString(file, key + genuine + certificate(InMemoryManager.CA, pair, "node-3"));
    hosts.run(0, maintain);

    assertThat(hosts.contexts().get("prod").nodes().get("node-2")).startsWith("ssh://moved");
  }

  @Test
  void removedHostIsNotTrustedAsTheNextNodeWithItsName() throws IOException {
    hosts.run(1, "node rm node-3");
    assertThat(hosts.contexts().get("prod").nodes()).containsKey("node-3");

    hosts.run(0, "node rm --force node-3");
    assertThat(hosts.contexts().get("prod").nodes()).containsOnlyKeys("node-1", "node-2");
    cli.runOk("node", "rename", "--force", "node-1", "node-3");
    Files.writeString(hosts.file("node-3", "id"), node("node-3").id().toString());

    assertThat(hosts.run(1, "cluster maintain --run true --allow-quorum-loss ann@node-3"))
        .contains("cannot prove");
  }

  private String certificate(ClusterCa ca, KeyPair pair, String name) {
    Id cluster = cli.manager().store().state().cluster().orElseThrow().id();
    return Pem.of(
        ca.issueCertificate(
            pair.getPublic(),
            new NodeIdentity(node(name).id(), cluster, Node.Role.WORKER),
            List.of(),
            Instant.now(),
            Duration.ofDays(1),
            new SecureRandom()));
  }

  @Test
  void addedNodeStaysPausedUntilItHasItsLabelsAndDedication() throws IOException {
    writeRelease();
    Files.createDirectory(directory.resolve("node-4"));
    Files.writeString(hosts.file("node-4", "address"), "10.0.0.4");
    Files.writeString(hosts.file("node-1", "version"), "0.1.1");
    hosts.reportInstalledVersion(node("node-1"));
    cli.manager().settledRevision();
    // The final network test times out, because it skips simulated nodes.
    String add =
        "node add --timeout 4s --advertise-addr eth0 --label disk=ssd --dedicated gpu node-4";
    // The manager needs the common pool for that test, so the CLI must not block it.
    CompletableFuture<String> run =
        CompletableFuture.supplyAsync(() -> hosts.run(3, add), Thread::startVirtualThread);
    Polling.until(() -> run.isDone() || Files.exists(hosts.file("node-4", "joining")));
    Files.writeString(hosts.file("node-4", "id"), cli.manager().join("node-4").toString());
    hosts.run(0, "node update --availability pause node-4");
    Files.copy(hosts.file("node-1", "cluster"), hosts.file("node-4", "cluster"));
    assertThat(run.join()).contains("the node is simulated");

    assertThat(hosts.changes().getLast()).contains("swarm join", "--availability=pause");
    assertThat(node("node-4").availability()).isEqualTo(Availability.ACTIVE);
    assertThat(node("node-4").dedicated()).isEqualTo("gpu");
    assertThat(node("node-4").meta().labels()).containsEntry("disk", "ssd");

    hosts.run(0, "node update --availability pause node-4");
    assertThat(hosts.run(3, add)).contains("node-4 accepts no tasks");
  }
}
