package dev.skep.server.daemon;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import dev.skep.api.state.FeatureLevel;
import dev.skep.api.value.SkepVersion;
import dev.skep.api.wire.rest.ClusterVersionView;
import dev.skep.api.wire.rest.SwarmUpdateRequest;
import dev.skep.cli.client.DaemonException;
import dev.skep.server.NextRelease;
import dev.skep.server.SkepdCommand;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Arrays;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.stream.Stream;
import org.awaitility.core.ConditionFactory;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.AfterTestExecutionCallback;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;

/** Upgrades and downgrades real skepd processes between this build and {@link NextRelease}. */
class FeatureLevelIT {
  private static final int OLD = FeatureLevel.supported();
  private static final int NEW = OLD + 1;
  private static final String SET_BANNER = NextRelease.BANNER_PATH + "?text=hello";
  private static final String FINALIZE = "/cluster/finalize";

  private final Path files;
  private final List<String> current = SkepdCommand.commandLine();
  private final List<String> next;
  private final Map<SkepdProcess, String> names = new LinkedHashMap<>();
  private int replicas;

  @RegisterExtension
  final AfterTestExecutionCallback printLogsOnFailure =
      context ->
          context
              .getExecutionException()
              .ifPresent(_ -> names.keySet().forEach(daemon -> System.out.println(daemon.log())));

  FeatureLevelIT(@TempDir Path files) {
    this.files = files;
    NextRelease.compile(files.resolve("next"));
    this.next = SkepdCommand.withOverlay(files.resolve("next"));
  }

  @AfterEach
  void close() {
    names.keySet().forEach(SkepdProcess::close);
  }

  @Test
  void clusterCreatedByNextReleaseRejectsThisBuild() throws Exception {
    SkepdProcess manager = launch("m", next);
    manager.init();
    assertThat(versions(manager))
        .isEqualTo(
            new ClusterVersionView(
                NEW,
                List.of(
                    new ClusterVersionView.NodeVersion(
                        manager.info().nodeId(), "m", NextRelease.VERSION, NEW)),
                false,
                null));
    assertThat(manager.skep("info").stdout()).contains("Feature Level: " + NEW);
    manager.api.post(SET_BANNER);

    String recipient = manager.skep("backup", "keygen", "-o", "key").orThrow().stdout().strip();
    manager.skep("backup", "create", "-r", recipient, "-o", "backup.age").orThrow();
    assertThat(manager.skep("backup", "verify", "-i", "key", "backup.age").stderr())
        .contains("use skep " + NextRelease.VERSION);
    assertDowngradeIsRejected(manager);
  }

  @Test
  @Tag("scenario")
  void downgradeIsPossibleUntilUpgradeIsFinalized() throws Exception {
    SkepdProcess a = launch("a", current);
    SkepdProcess b = launch("b", current);
    SkepdProcess c = launch("c", current);
    a.init();
    b.join(a, "manager");
    c.join(a, "manager");

    replace(b, next);
    assertThat(b.info().leader()).isFalse();
    assertMixedClusterWorks(b, "node a still runs skep " + SkepVersion.current());
    replace(c, next);
    for (int attempt = 0; attempt < 5 && a.info().leader(); attempt++) {
      replace(a, current);
    }
    assertThat(a.info().leader()).isFalse();
    assertMixedClusterWorks(b.info().leader() ? b : c, "node a still runs skep");

    replace(a, next);
    eventually().until(() -> versions(a).finalizesAt() != null);
    eventually().until(() -> a.skep("events").stdout().contains("FinalizationScheduled"));
    assertThat(a.skep("status").stdout()).contains("UpgradeNotFinalized", "is finalized at about");
    assertThat(a.skep("cluster", "finalize", "--hold").orThrow().stdout()).contains("is held");
    b.compactLog();
    assertThat(versions(b).featureLevel()).isEqualTo(OLD);
    replace(b, current);
    assertMixedClusterWorks(a, "node b still runs skep");
    assertThat(b.log()).doesNotContain("discarding", "quarantine");
    replace(b, next);

    assertThat(b.skep("cluster", "version").stdout()).contains("is held");
    assertThat(b.skep("cluster", "version", "--format={{.finalizationHeld}}").text())
        .isEqualTo("true");
    assertThat(b.skep("events").stdout()).contains("NodeLevelChanged");
    assertThat(b.skep("cluster", "finalize", "--resume").stdout()).contains("at about");
    assertThat(a.api.post(FINALIZE).at("featureLevel").number()).isEqualTo(NEW);
    assertThat(b.api.post(FINALIZE).at("featureLevel").number()).isEqualTo(NEW);
    c.api.post(SET_BANNER);
    assertDowngradeIsRejected(b);

    // A manager that crashed before it saved the level finds it in the Raft log.
    Files.delete(levelFile(b));
    b.restartWith(SkepdProcess.named("b", current));
    eventually()
        .until(() ->
            b.log().contains("manager stopped: ")
                && b.log().contains("upgrade skepd on this host to"));
    replace(b, next);
    assertThat(b.api.get(NextRelease.BANNER_PATH).at("text").text()).isEqualTo("hello");
    assertThat(b.log()).doesNotContain("discarding", "quarantine");
    writeThroughEveryManager();
  }

  @Test
  @Tag("scenario")
  void outdatedWorkerCannotJoinOrReconnect() throws Exception {
    SkepdProcess manager = launch("m", next);
    SkepdProcess worker = launch("w", current);
    manager.init();
    for (String role : List.of("manager", "worker")) {
      assertThatThrownBy(() -> worker.join(manager, role))
          .hasMessageContaining("does not support feature level " + NEW);
    }
    assertThat(manager.nodes()).hasSize(1);

    worker.terminate();
    worker.restartWith(next);
    eventually().until(worker::isReady);
    worker.join(manager, "worker");
    assertDowngradeIsRejected(worker);

    Files.delete(levelFile(worker));
    worker.restartWith(current);
    eventually().until(() -> worker.info().error().contains("Upgrade skepd on this host"));
  }

  private void assertMixedClusterWorks(SkepdProcess upgraded, String finalizeError) {
    assertThatThrownBy(() -> upgraded.api.post(SET_BANNER))
        .hasMessageContainingAll("'banner' requires feature level " + NEW, "skep cluster finalize");
    // This writes the record that has the new field.
    upgraded.api.post("/swarm/update", new SwarmUpdateRequest(null, replicas % 2 == 0, null));
    writeThroughEveryManager();
    for (SkepdProcess manager : names.keySet()) {
      eventually()
          .untilAsserted(() ->
              assertThatThrownBy(() -> manager.api.post(FINALIZE))
                  .hasMessageContaining(finalizeError));
      assertThat(manager.skep("node", "ls").stdout())
          .contains(SkepVersion.current(), NextRelease.VERSION);
    }
  }

  private void writeThroughEveryManager() {
    for (SkepdProcess manager : names.keySet()) {
      manager.apply(
          "app", "services: {web: {image: 'web:1', deploy: {replicas: %s}}}".formatted(++replicas));
      eventually()
          .until(() -> names.keySet().stream().allMatch(other -> other.runningTasks() == replicas));
    }
  }

  private void assertDowngradeIsRejected(SkepdProcess node) throws Exception {
    eventually().until(() -> Files.exists(levelFile(node)));
    node.terminate();
    Map<Path, Integer> before = checksums(node.data());
    node.restartWith(current);
    assertThat(node.awaitExit()).isEqualTo(1);
    assertThat(node.log()).contains("skepd: the cluster is at feature level " + NEW);
    assertThat(checksums(node.data())).isEqualTo(before);
  }

  private static Map<Path, Integer> checksums(Path directory) throws IOException {
    Map<Path, Integer> checksums = new HashMap<>();
    try (Stream<Path> all = Files.walk(directory)) {
      for (Path file : all.filter(Files::isRegularFile).toList()) {
        checksums.put(file, Arrays.hashCode(Files.readAllBytes(file)));
      }
    }
    return checksums;
  }

  private SkepdProcess launch(String name, List<String> build) throws IOException {
    SkepdProcess daemon = SkepdProcess.launch(SkepdProcess.named(name, build), files.resolve(name));
    names.put(daemon, name);
    eventually().until(daemon::isReady);
    return daemon;
  }

  private void replace(SkepdProcess manager, List<String> build) throws Exception {
    String name = Objects.requireNonNull(names.get(manager));
    int level = build.equals(next) ? NEW : OLD;
    manager.terminate();
    manager.restartWith(SkepdProcess.named(name, build));
    eventually()
        .until(() ->
            versions(manager).nodes().stream()
                    .anyMatch(node -> node.hostname().equals(name) && node.featureLevel() == level)
                && manager.countNodes("ready") == names.size());
  }

  private static Path levelFile(SkepdProcess node) {
    return node.data().resolve("member/feature-level");
  }

  private static ClusterVersionView versions(SkepdProcess manager) {
    return manager.api.get("/cluster/version?fresh=true", ClusterVersionView.class);
  }

  private static ConditionFactory eventually() {
    return await().atMost(Duration.ofMinutes(2)).ignoreExceptionsInstanceOf(DaemonException.class);
  }
}
