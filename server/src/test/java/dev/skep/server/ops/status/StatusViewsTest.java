package dev.skep.server.ops.status;

import static org.assertj.core.api.Assertions.assertThat;

import dev.skep.api.model.Access;
import dev.skep.api.model.BackupSpec;
import dev.skep.api.model.ContainerSpec;
import dev.skep.api.model.ContainerSpec.Mount;
import dev.skep.api.model.HealthReason;
import dev.skep.api.model.Ingress;
import dev.skep.api.model.Metadata;
import dev.skep.api.model.Node;
import dev.skep.api.model.Notification;
import dev.skep.api.model.Resource;
import dev.skep.api.model.RouteCertificate;
import dev.skep.api.model.ScheduledBackup;
import dev.skep.api.model.Secret;
import dev.skep.api.model.ServiceSpec;
import dev.skep.api.model.ServiceSpec.PublishedPort;
import dev.skep.api.model.ServiceSpec.UpdatePolicy;
import dev.skep.api.model.Stack;
import dev.skep.api.model.StackExpiry;
import dev.skep.api.model.Task;
import dev.skep.api.model.TaskSpec;
import dev.skep.api.model.Token;
import dev.skep.api.model.Volume;
import dev.skep.api.state.ClusterState;
import dev.skep.api.state.Mutation;
import dev.skep.api.state.Samples;
import dev.skep.api.state.Transaction;
import dev.skep.api.store.InMemoryStore;
import dev.skep.api.value.Protocol;
import dev.skep.api.value.PushedImage;
import dev.skep.api.wire.rest.HealthView;
import dev.skep.api.wire.rest.NodeStatusView;
import dev.skep.api.wire.rest.NodeStatusView.Certificate;
import dev.skep.api.wire.rest.NodeStatusView.Disk;
import dev.skep.api.wire.rest.StatusView;
import dev.skep.cli.text.StatusFormatter;
import dev.skep.controllers.health.ClusterHealth;
import dev.skep.controllers.health.RouteHealth;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.UnaryOperator;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/** Tests the status of a cluster with three managers. */
class StatusViewsTest {
  private static final Instant NOW = Instant.parse("2026-11-20T12:00:00Z");

  private final InMemoryStore store = new InMemoryStore(Samples.id("a"), () -> NOW, Runnable::run);

  StatusViewsTest() {
    Stream.of("a", "b", "c")
        .forEach(name -> commit(name, List.of(new Mutation.Put(Samples.node(name)))));
    Notification.Spec alerts =
        new Notification.Spec("https://a", List.of(), List.of(), List.of(), "", Map.of(), "", "")
            .withAlerts(true);
    Metadata meta = Metadata.of(Samples.id("alerts"), "alerts", Map.of());
    commit("alerts", List.of(new Mutation.Put(new Notification(meta, alerts, 0, ""))));
  }

  private void commit(String name, List<Mutation> mutations) {
    store
        .commit(Transaction.of(Samples.id("commit " + name), mutations))
        .toCompletableFuture()
        .join();
  }

  private StatusView status(boolean hasQuorum, NodeChecks checks) {
    return status(store.state(), hasQuorum, checks);
  }

  private static StatusView status(ClusterState state, boolean hasQuorum, NodeChecks checks) {
    ClusterHealth health = new ClusterHealth(state, NOW);
    RouteHealth routes = new RouteHealth(health, _ -> Optional.empty());
    return StatusViews.of(health, routes, hasQuorum, List.of(), checks);
  }

  private static List<String> reasons(StatusView status) {
    return status.problems().stream().map(problem -> problem.health().reason()).toList();
  }

  @Test
  void unreachableManagerUsesUpTheMargin() {
    assertThat(status(true, NodeChecks.NONE).quorum())
        .isEqualTo(new StatusView.Quorum(true, 3, 3, 1, "a"));
    Node lost = Samples.node("c").withManager(new Node.Manager("c:1", "c:2", false));
    commit("lost", List.of(new Mutation.Put(lost)));
    commit("web", Samples.create(Samples.spec("web", 1)));

    StatusView status = status(true, NodeChecks.NONE);

    assertThat(status.quorum()).isEqualTo(new StatusView.Quorum(true, 3, 2, 0, "a"));
    assertThat(reasons(status)).containsExactly("QuorumAtRisk", "ManagerUnreachable", "Scaling");
  }

  @Test
  void namesTheManagersWithoutAQuorum() {
    assertThat(StatusFormatter.format(status(false, NodeChecks.NONE), NOW))
        .contains(
            "cluster: Degraded (NoQuorum)",
            "at least 2 of the managers a, b, c",
            "last known state");
    StatusView unloaded = status(ClusterState.EMPTY, false, NodeChecks.NONE);
    assertThat(StatusFormatter.format(unloaded, NOW))
        .contains("NoQuorum")
        .doesNotContain("Services");
  }

  @Test
  void outputIsBounded() {
    IntStream.range(0, 210).forEach(i -> commit("s" + i, Samples.create(Samples.spec("s" + i, 1))));
    StatusView status = status(true, NodeChecks.NONE);
    assertThat(status.problems()).hasSize(StatusView.MAX_PROBLEMS);
    assertThat(StatusFormatter.format(status, NOW)).contains("and 203 more").hasLineCount(26);
  }

  @Test
  void reportsFullestDiskAndExpiringCertificates() {
    Certificate root = new Certificate("a", "root", Instant.EPOCH, NOW.plus(Duration.ofDays(30)));
    Certificate overdue = new Certificate("a", "node", NOW.minusSeconds(900), NOW.plusSeconds(100));
    Certificate valid = new Certificate("b", "node", NOW.minusSeconds(800), NOW.plusSeconds(200));
    Map<Node, NodeStatusView> reports =
        Map.of(
            Samples.node("a"),
                new NodeStatusView(
                    List.of(new Disk("a", "state", 89, 0)),
                    List.of(overdue, root),
                    null,
                    null,
                    "",
                    "",
                    List.of()),
            Samples.node("b"),
                new NodeStatusView(
                    List.of(new Disk("b", "images", 95, 0)),
                    List.of(valid, root),
                    null,
                    null,
                    "",
                    "",
                    List.of()));

    StatusView status = status(true, NodeChecks.of(reports, NOW));

    assertThat(status.problems())
        .extracting(problem -> problem.kind() + " " + problem.name())
        .containsExactly("cluster default", "certificate a");
    assertThat(status.disk()).isEqualTo(new Disk("b", "images", 95, 0));
    assertThat(status.uncheckedNodes()).isEqualTo(1);
  }

  @Test
  void lostImageKeepsTheTimeAtWhichItWasFound() {
    commit("create", Samples.create(web(new PushedImage("web", "amd64", "a".repeat(64)))));
    ClusterState state = store.state();

    var found = LostImageChecker.problems(state, _ -> true, List.of(), NOW);

    assertThat(reasons(status(true, NodeChecks.NONE.plus(found)))).contains("ImageLost");
    assertThat(LostImageChecker.problems(state, _ -> true, found, NOW.plusSeconds(10)))
        .isEqualTo(found);
    assertThat(LostImageChecker.problems(state, _ -> false, found, NOW)).isEmpty();
  }

  @Test
  void imageWithoutASpareCopyIsAWarning() {
    commit("create", Samples.create(web(new PushedImage("web", "amd64", "a".repeat(64)))));
    var findings =
        new LostImageChecker.Findings(
            List.of(), LostImageChecker.warnings(store.state(), _ -> Optional.of("b")));

    assertThat(status(true, NodeChecks.NONE.withImages(findings)).warnings())
        .singleElement()
        .satisfies(warning -> {
          assertThat(warning.reason()).isEqualTo("NoSpareImageCopy");
          assertThat(warning.message()).startsWith("only node b has image skep.invalid/web:");
        });
    assertThat(LostImageChecker.warnings(store.state(), _ -> Optional.empty())).isEmpty();
  }

  @Test
  void lostImagesDoNotHideOtherProblems() {
    HealthView lost =
        HealthView.degraded(HealthReason.IMAGE_LOST, "no reachable node has the image", NOW);
    HealthView down = HealthView.degraded(HealthReason.CRASH_LOOP, "tasks keep failing", NOW);
    List<StatusView.Problem> problems =
        Stream.concat(
                IntStream.range(0, 8)
                    .mapToObj(i -> new StatusView.Problem("service", "j" + i, "job" + i, lost)),
                Stream.of(new StatusView.Problem("service", "w", "web", down)))
            .toList();

    assertThat(StatusFormatter.format(status(true, NodeChecks.NONE.plus(problems)), NOW))
        .containsSubsequence("service web", "service job0", "and 2 more", "skep status -o json");
  }

  private static ServiceSpec web(PushedImage image) {
    ServiceSpec spec = Samples.spec("web", 0);
    return spec.withTask(
        spec.task().withContainer(spec.task().container().withImage(image.toString())));
  }

  @Test
  void warnsAboutManagersThatTolerateNoFailure() {
    assertThat(status(true, NodeChecks.NONE).warnings()).isEmpty();

    demote("c");
    StatusView two = status(true, NodeChecks.NONE);
    assertThat(two.state()).isEqualTo(HealthView.HEALTHY);
    assertThat(StatusFormatter.format(two, NOW))
        .contains(
            "Warning (EvenManagerCount): 2 managers tolerate no more failures than 1",
            "'skep node promote c'");

    demote("b");
    assertThat(warnings()).singleElement().asString().contains("'skep node promote b c'");
  }

  private List<String> warnings() {
    return status(true, NodeChecks.NONE).warnings().stream()
        .map(warning -> warning.reason() + ": " + warning.message())
        .toList();
  }

  private void put(String step, Resource... objects) {
    commit(step, Stream.of(objects).<Mutation>map(Mutation.Put::new).toList());
  }

  private static Metadata named(String name) {
    return Metadata.of(Samples.id(name), name, Map.of());
  }

  private void deployDatabase() {
    ServiceSpec spec =
        checked(Samples.spec("db", 1)).withLabels(Map.of(Stack.NAMESPACE_LABEL, "shop"));
    Mount mount = Mount.of(Mount.Type.VOLUME, "data", "/data", false);
    TaskSpec task = spec.task().withContainer(spec.task().container().withMounts(List.of(mount)));
    commit("db", Samples.create(spec.withTask(task)));
    put("bind", Samples.task("db", 1), Volume.bound(named("data"), Samples.node("a")));
  }

  private void putBackup(String step, UnaryOperator<BackupSpec> change) {
    ScheduledBackup backup = Samples.backup("nightly", "d*");
    put(step, backup.withSpec(change.apply(backup.spec())));
  }

  @Test
  void warnsAboutAPinnedVolumeUntilAScheduledBackupSavesIt() {
    deployDatabase();
    String unsaved = "VolumeNotBackedUp: no scheduled backup saves volume data;";
    assertThat(warnings()).singleElement().asString().startsWith(unsaved);
    putBackup("on request", spec -> spec);
    assertThat(warnings()).singleElement().asString().startsWith(unsaved);
    putBackup("suspended", spec -> spec.withSchedule("0 3 * * *").withSuspend(true));
    assertThat(warnings()).singleElement().asString().startsWith(unsaved);

    putBackup("scheduled", spec -> spec.withSchedule("0 3 * * *"));

    assertThat(warnings()).singleElement().asString().startsWith("BackupNotRun: backup nightly");
  }

  @Test
  void volumeOfAPreviewNeedsNoBackup() {
    deployDatabase();
    StackExpiry expiry = new StackExpiry(Samples.id("owner"), Duration.ofDays(1), NOW);
    put("preview", Stack.of(named("shop"), "services: {}", List.of()).withExpiry(expiry));

    assertThat(warnings()).isEmpty();
  }

  @Test
  void warnsAboutSecretsUntilAScheduledBackupSavesTheCluster() {
    put("secret", new Secret(named("password"), List.of(), ""));
    putBackup("volumes", spec -> spec.withSchedule("0 3 * * *"));
    assertThat(warnings()).anyMatch(warning -> warning.startsWith("ClusterNotBackedUp"));

    putBackup("cluster", spec -> spec.withSchedule("0 3 * * *").withRecipients(List.of("age1")));

    assertThat(warnings()).noneMatch(warning -> warning.startsWith("ClusterNotBackedUp"));
  }

  @Test
  void warnsAboutAFailedCertificateThatNoRouteUsesYet() {
    Ingress.Spec defaults = Ingress.Spec.DEFAULTS;
    var dns =
        new Ingress.DnsChallenge(
            "rfc2136", List.of("*.example.com"), Map.of(), Map.of(), List.of(), "lego");
    var failure = new RouteCertificate.Failure("source", "DnsFailed", "bad key", 1, NOW);
    put(
        "ingress",
        new Ingress(named("default"), defaults.withAcme(defaults.acme().withDns(dns))),
        new RouteCertificate(named("dns:*.example.com"), null, null, failure));

    assertThat(warnings())
        .containsExactly(
            "CertificateFailed: cannot obtain a certificate for *.example.com: bad key");
  }

  @Test
  void warnsAboutAnAdminTokenWithoutExpiryButDoesNotNameIt() {
    put(
        "harmless",
        new Token(named("bob"), Access.VIEWER, "h1", "", "root", null),
        new Token(named("eve"), Access.ADMIN, "h2", "", "root", NOW.plusSeconds(60)));
    assertThat(warnings()).isEmpty();

    put("permanent", new Token(named("ann"), Access.ADMIN, "h3", "", "root", null));

    assertThat(warnings())
        .singleElement()
        .asString()
        .startsWith("AdminTokenNeverExpires")
        .doesNotContain("ann");
  }

  @Test
  void warnsAboutANodeThatAMaintenanceHasLeftDrained() {
    Node drained = Samples.node("c").withAvailability(Node.Availability.DRAIN);
    put("by hand", drained);
    assertThat(warnings()).isEmpty();

    Map<String, String> labels = Map.of(Node.MAINTENANCE_LABEL, "changed");
    put("maintenance", drained.withMeta(drained.meta().withLabels(labels)));

    assertThat(warnings()).singleElement().asString().startsWith("MaintenanceUnfinished: node c");
  }

  @Test
  void warnsAboutAManagerThatWaitsForItsRestart() {
    Node node = Samples.node("c");
    Map<String, String> labels = Map.of(Node.MAINTENANCE_LABEL, "pending,,skepd-upgrade@a,,,");
    put("upgrade", node.withMeta(node.meta().withLabels(labels)));

    assertThat(warnings()).singleElement().asString().startsWith("RestartPending: a new version");
  }

  private void demote(String name) {
    Node worker = Samples.node(name).withRole(Node.Role.WORKER).withManager(null);
    commit("demote " + name, List.of(new Mutation.Put(worker)));
  }

  @Test
  void remedyAtTheEndOfALongMessageIsPrinted() {
    String message = "x".repeat(300) + "; run 'skep volume restore data'";
    HealthView health = HealthView.degraded(HealthReason.VOLUME_UNAVAILABLE, message, NOW);
    NodeChecks checks =
        NodeChecks.NONE.plus(List.of(new StatusView.Problem("service", "d", "db", health)));

    assertThat(StatusFormatter.format(status(true, checks), NOW)).contains(message);
  }

  private static ServiceSpec checked(ServiceSpec spec) {
    var check = new ContainerSpec.HealthCheck(List.of("CMD", "true"), null, null, null, null, 0);
    return spec.withTask(spec.task().withContainer(spec.task().container().withHealthCheck(check)));
  }

  private static ServiceSpec published(String name, int replicas, int port) {
    return Samples.spec(
        name,
        replicas,
        new PublishedPort(Protocol.TCP, 80, port, PublishedPort.PublishMode.INGRESS));
  }

  @Test
  void groupsTheServicesThatMissAChecklistItem() {
    UpdatePolicy safe =
        new UpdatePolicy(
            1,
            Duration.ZERO,
            UpdatePolicy.FailureAction.ROLLBACK,
            Duration.ZERO,
            0,
            UpdatePolicy.Order.START_FIRST);
    commit("good", Samples.create(checked(published("good", 2, 80)).withUpdate(safe)));
    commit(
        "job",
        Samples.create(Samples.spec("job", 1).withMode(new ServiceSpec.Mode.ReplicatedJob(1, 1))));
    assertThat(warnings()).isEmpty();

    IntStream.range(0, 5)
        .forEach(i -> commit("s" + i, Samples.create(published("s" + i, 1, 81 + i))));
    assertThat(status(true, NodeChecks.NONE).warnings())
        .allMatch(it -> it.message().contains("services s0, s1, s2 and 2 more"))
        .extracting(StatusView.Warning::reason)
        .containsExactly("NoHealthCheck", "SingleReplica");
  }

  @Test
  void doesNotAdviseASecondTaskForAServiceThatABindMountPins() {
    ServiceSpec spec = checked(published("wiki", 1, 80));
    List<Mount> mounts = List.of(Mount.of(Mount.Type.BIND, "/srv/wiki", "/data", false));
    commit(
        "wiki",
        Samples.create(
            spec.withTask(spec.task().withContainer(spec.task().container().withMounts(mounts)))));

    assertThat(warnings()).isEmpty();
  }

  @Test
  void doesNotAdviseASecondTaskForAServiceWithAVolume() {
    ServiceSpec spec = checked(published("wiki", 1, 80));
    Mount mount = Mount.of(Mount.Type.VOLUME, "uploads", "/data", false);
    commit(
        "wiki",
        Samples.create(
            spec.withTask(
                spec.task().withContainer(spec.task().container().withMounts(List.of(mount))))));
    assertThat(warnings()).isEmpty();
  }

  @Test
  void warnsIfTheOtherNodesCannotTakeOverTheReservations() {
    ServiceSpec spec = checked(Samples.spec("big", 3));
    var amount = new TaskSpec.Amount(0, 6L << 30, 0, Map.of());
    commit(
        "big",
        Samples.create(
            spec.withTask(spec.task().withResources(new TaskSpec.Resources(amount, amount)))));
    List<String> nodes = List.of("a", "b", "c");
    for (String node : nodes) {
      assertThat(warnings()).isEmpty();
      Task task = Samples.task("big", nodes.indexOf(node) + 1);
      put("task for " + node, task);
      commit("assign " + node, List.of(new Mutation.AssignTask(task.id(), Samples.id(node), "")));
    }
    assertThat(warnings()).singleElement().asString().contains("NoSpareMemory", "nodes a, b, c");
  }

  @Test
  void warnsAboutUnencryptedTrafficOnPublicAddresses() {
    Node node = Samples.node("d").withRole(Node.Role.WORKER).withManager(null);
    put("private", node.withDescription(node.description().withDataPathAddress("100.64.0.1")));
    assertThat(warnings()).isEmpty();
    commit(
        "public",
        List.of(
            new Mutation.DescribeNode(
                node.id(), node.description().withDataPathAddress("203.0.113.1"))));
    assertThat(warnings()).singleElement().asString().contains("UnencryptedNetwork", "node d");
  }

  @Test
  void remedyThatTheMessageQuotesIsNotRepeated() {
    HealthView health = HealthView.degraded(HealthReason.IMAGE_LOST, "see 'skep image ls'", NOW);
    NodeChecks checks =
        NodeChecks.NONE.plus(List.of(new StatusView.Problem("service", "d", "db", health)));
    assertThat(StatusFormatter.format(status(true, checks), NOW)).containsOnlyOnce("skep image ls");
  }
}
