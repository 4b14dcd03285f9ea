package dev.skep.server.prometheus;

import static org.assertj.core.api.Assertions.assertThat;

import dev.skep.api.model.BackupSpec;
import dev.skep.api.model.FloatingAddress;
import dev.skep.api.model.GitCommit;
import dev.skep.api.model.GitSource;
import dev.skep.api.model.GitSourceSpec;
import dev.skep.api.model.GitSync;
import dev.skep.api.model.Metadata;
import dev.skep.api.model.Node;
import dev.skep.api.model.NodeNetworkStatus;
import dev.skep.api.model.NodeNetworkStatus.Condition;
import dev.skep.api.model.RolloutOutcome;
import dev.skep.api.model.ScheduledBackup;
import dev.skep.api.model.ServiceSpec;
import dev.skep.api.model.Standby;
import dev.skep.api.model.StandbySpec;
import dev.skep.api.model.Task;
import dev.skep.api.model.Volume;
import dev.skep.api.state.Mutation;
import dev.skep.api.state.Samples;
import dev.skep.api.state.SpecModifier;
import dev.skep.api.state.Transaction;
import dev.skep.api.store.InMemoryStore;
import dev.skep.api.value.Kind;
import dev.skep.api.value.TaskState;
import dev.skep.api.wire.rest.RouteView;
import dev.skep.controllers.health.ClusterHealth;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

class ClusterMetricsTest {
  private static Node cutOff(String name) {
    List<Condition> conditions =
        List.of(
            new Condition(Condition.Type.PEER_UNREACHABLE, "over VXLAN"),
            new Condition(Condition.Type.PEER_UNREACHABLE, "over WireGuard"));
    Node node = Samples.node(name);
    return node.withDescription(
        node.description().withNetwork(NodeNetworkStatus.healthy(1500).withConditions(conditions)));
  }

  @Test
  void exportsHealthConditionsAsLabels() {
    InMemoryStore store = new InMemoryStore(Samples.id("a"), () -> Instant.EPOCH, Runnable::run);
    store.commit(Transaction.of(Samples.id("1"), List.of(new Mutation.Put(cutOff("a")))));
    store.commit(Transaction.of(Samples.id("2"), Samples.create(Samples.spec("web", 0))));
    assertThat(ClusterMetrics.of(new ClusterHealth(store.state(), Instant.EPOCH), List.of()))
        .filteredOn(gauge -> gauge.getMetadata().getName().endsWith("_health"))
        .flatExtracting(gauge -> gauge.getDataPoints())
        .extracting(point -> point.getLabels().get("state") + " " + point.getLabels().get("reason"))
        .containsExactly("Degraded NetworkProblem", "Healthy ScaledToZero");
  }

  @Test
  void exportsHealthCommitAndDriftOfGitSources() {
    String commit = "1a".repeat(20);
    GitSync sync =
        new GitSync(
            1,
            new GitCommit(commit, "", ""),
            1,
            false,
            Instant.EPOCH,
            1,
            "digest",
            RolloutOutcome.CONVERGED,
            "",
            List.of(),
            List.of(),
            List.of(),
            List.of(),
            Duration.ZERO,
            "");
    GitSource source =
        GitSource.of(
                Metadata.of(Samples.id("prod"), "prod", Map.of()),
                GitSourceSpec.of("https://example.com/a.git", "prod"))
            .withSyncs(List.of(sync))
            .withDrift(List.of(new GitSource.Difference(Kind.SERVICE, "web", "", "removed", "")));
    InMemoryStore store = new InMemoryStore(Samples.id("a"), () -> Instant.EPOCH, Runnable::run);
    store.commit(Transaction.of(Samples.id("1"), List.of(new Mutation.Put(source))));

    assertThat(ClusterMetrics.of(new ClusterHealth(store.state(), Instant.EPOCH), List.of()))
        .filteredOn(gauge -> gauge.getMetadata().getName().startsWith("skep_gitsource_"))
        .flatExtracting(gauge -> gauge.getDataPoints())
        .extracting(point -> point.getLabels() + " " + point.getValue())
        .containsExactly(
            "{reason=\"Drifted\",source=\"prod\",state=\"Degraded\"} 1.0",
            "{commit=\"" + commit + "\",outcome=\"Converged\",source=\"prod\"} 1.0",
            "{source=\"prod\"} 1.0");
  }

  @Test
  void exportsHealthOfEachRouteAndExpiryOfEachHost() {
    Instant expiry = Instant.ofEpochSecond(9);
    List<RouteView> routes =
        Stream.of("a.test", "a.test/api")
            .map(name ->
                new RouteView(
                    name, "", "web", "", 80, "", "acme", "", expiry, "ready", "", "", null))
            .toList();

    assertThat(ClusterMetrics.routes(routes))
        .flatExtracting(gauge -> gauge.getDataPoints())
        .extracting(point -> point.getLabels() + " " + point.getValue())
        .containsExactly(
            "{reason=\"\",route=\"a.test\",service=\"web\",state=\"ready\"} 1.0",
            "{reason=\"\",route=\"a.test/api\",service=\"web\",state=\"ready\"} 1.0",
            "{host=\"a.test\"} 9.0");
  }

  @Test
  void exportsEachConditionTypeOnceForNodesThatAreNotDown() {
    Node down = cutOff("b").withStatus(new Node.Status(Node.State.DOWN, "", ""));

    assertThat(ClusterMetrics.networkConditions(List.of(cutOff("a"), down)).getDataPoints())
        .extracting(point -> point.getLabels().get("node") + " " + point.getLabels().get("type"))
        .containsExactly("a peer-unreachable");
  }

  @Test
  void exportsTheAgeAndPauseOfEachStandbyCopy() {
    InMemoryStore store = new InMemoryStore(Samples.id("a"), () -> Instant.EPOCH, Runnable::run);
    ServiceSpec spec =
        SpecModifier.volume("data")
            .apply(Samples.spec("db", 1))
            .withStandby(StandbySpec.every(Duration.ofMinutes(1)));
    Standby.Copy copy = new Standby.Copy(Samples.id("b"), "b", "copy");
    Standby.Round round =
        new Standby.Round(
            copy, Samples.id("r"), Instant.ofEpochSecond(9), Duration.ofMillis(40), 1);
    Volume volume =
        Volume.bound(Metadata.of(Samples.id("data"), "data", Map.of()), Samples.node("a"))
            .withStandby(new Standby(copy, round, null, 3));
    store.commit(Transaction.of(Samples.id("1"), Samples.create(spec)));
    store.commit(
        Transaction.of(
            Samples.id("2"),
            Stream.of(Samples.node("a"), Samples.node("b"), volume)
                .<Mutation>map(Mutation.Put::new)
                .toList()));

    ClusterHealth later = new ClusterHealth(store.state(), Instant.ofEpochSecond(600));
    assertThat(ClusterMetrics.of(later, List.of()))
        .filteredOn(gauge -> gauge.getMetadata().getName().startsWith("skep_standby_"))
        .flatExtracting(gauge -> gauge.getDataPoints())
        .extracting(point -> point.getLabels() + " " + point.getValue())
        .containsExactly(
            "{reason=\"StandbyStale\",state=\"Degraded\",volume=\"data\"} 1.0",
            "{node=\"b\",volume=\"data\"} 9.0",
            "{volume=\"data\"} 0.04",
            "{volume=\"data\"} 3.0");
  }

  @Test
  void exportsHealthAndLastSuccessOfEachBackup() {
    ScheduledBackup backup =
        ScheduledBackup.of(
                Metadata.of(Samples.id("nightly"), "nightly", Map.of()),
                BackupSpec.of(BackupSpec.Repository.of("/backups", "missing")))
            .withLastSuccess(Instant.ofEpochSecond(9));
    InMemoryStore store = new InMemoryStore(Samples.id("a"), () -> Instant.EPOCH, Runnable::run);
    store.commit(Transaction.of(Samples.id("1"), List.of(new Mutation.Put(backup))));

    assertThat(ClusterMetrics.of(new ClusterHealth(store.state(), Instant.EPOCH), List.of()))
        .filteredOn(gauge -> gauge.getMetadata().getName().startsWith("skep_backup_"))
        .flatExtracting(gauge -> gauge.getDataPoints())
        .extracting(point -> point.getLabels() + " " + point.getValue())
        .satisfiesExactly(
            health -> assertThat(health).contains("nightly", "Degraded"),
            success -> assertThat(success).isEqualTo("{backup=\"nightly\"} 9.0"),
            verification -> assertThat(verification).isEqualTo("{backup=\"nightly\"} 0.0"));
  }

  @Test
  void completedJobNeedsNoReplicas() {
    InMemoryStore store = new InMemoryStore(Samples.id("a"), () -> Instant.EPOCH, Runnable::run);
    Task task = Samples.task("migrate", 0).withDesired(TaskState.COMPLETE);
    store.commit(
        Transaction.of(
            Samples.id("1"),
            Samples.create(
                Samples.spec("migrate", 1).withMode(new ServiceSpec.Mode.ReplicatedJob(1, 1)))));
    store.commit(
        Transaction.of(
            Samples.id("2"), List.of(new Mutation.Put(Samples.node("a")), new Mutation.Put(task))));
    store.commit(
        Transaction.of(
            Samples.id("3"),
            List.of(
                new Mutation.AssignTask(task.id(), Samples.id("a"), ""),
                new Mutation.ReportTask(
                    task.id(), Samples.id("a"), Task.Status.of(TaskState.COMPLETE, "")))));

    assertThat(ClusterMetrics.of(new ClusterHealth(store.state(), Instant.EPOCH), List.of()))
        .filteredOn(gauge -> gauge.getMetadata().getName().equals("skep_service_replicas_desired"))
        .flatExtracting(gauge -> gauge.getDataPoints())
        .extracting(point -> point.getValue())
        .containsExactly(0.0);
  }

  @Test
  void exportsHealthAndStandbysOfFloatingAddresses() {
    FloatingAddress address =
        new FloatingAddress(
            Metadata.of(Samples.id("public"), "public", Map.of()),
            new FloatingAddress.Spec("10.9.0.1", "", List.of(), null),
            1);
    InMemoryStore store = new InMemoryStore(Samples.id("a"), () -> Instant.EPOCH, Runnable::run);
    store.commit(Transaction.of(Samples.id("1"), List.of(new Mutation.RaiseFeatureLevel(2))));
    store.commit(Transaction.of(Samples.id("2"), List.of(new Mutation.Put(address))));

    assertThat(ClusterMetrics.of(new ClusterHealth(store.state(), Instant.EPOCH), List.of()))
        .filteredOn(gauge -> gauge.getMetadata().getName().startsWith("skep_floatingaddress_"))
        .flatExtracting(gauge -> gauge.getDataPoints())
        .extracting(point -> point.getLabels() + " " + point.getValue())
        .containsExactly(
            "{address=\"10.9.0.1\",name=\"public\",reason=\"NoHolder\",state=\"Degraded\"} 1.0",
            "{name=\"public\"} 0.0");
  }
}
