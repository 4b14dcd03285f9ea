package dev.skep.controllers.rollback;

import static org.assertj.core.api.Assertions.assertThat;

import dev.skep.api.Id;
import dev.skep.api.model.Access;
import dev.skep.api.model.ChangeOutcome;
import dev.skep.api.model.ContainerSpec.Mount;
import dev.skep.api.model.Metadata;
import dev.skep.api.model.Quota;
import dev.skep.api.model.Reason;
import dev.skep.api.model.ReasonCode;
import dev.skep.api.model.Route;
import dev.skep.api.model.Service;
import dev.skep.api.model.ServiceRevision;
import dev.skep.api.model.ServiceSpec;
import dev.skep.api.model.ServiceSpec.PublishedPort;
import dev.skep.api.model.ServiceSpec.UpdatePolicy.FailureAction;
import dev.skep.api.model.Stack;
import dev.skep.api.model.Token;
import dev.skep.api.model.UpdateStatus;
import dev.skep.api.model.UpdateStatus.State;
import dev.skep.api.model.Volume;
import dev.skep.api.state.Mutation;
import dev.skep.api.state.PreviousSpec;
import dev.skep.api.state.Samples;
import dev.skep.api.state.SpecModifier;
import dev.skep.api.state.TransactionOutcome;
import dev.skep.api.value.Protocol;
import dev.skep.api.value.TaskState;
import dev.skep.controllers.ClusterFixture;
import dev.skep.controllers.Plan;
import dev.skep.controllers.rollingupdate.RollingUpdateController;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import org.junit.jupiter.api.Test;

class RollbackControllerTest {
  private static final RollbackController ROLLBACK = new RollbackController();
  private static final RollingUpdateController UPDATE = new RollingUpdateController();
  private static final Id WEB = Samples.id("web");

  private final ClusterFixture fixture =
      ClusterFixture.nodes("a", "b")
          .service(
              "web",
              2,
              SpecModifier.image("web:1"),
              SpecModifier.onFailure(FailureAction.ROLLBACK, 0))
          .tasks("web", "1 running@a", "2 running@a")
          .updateService("web", SpecModifier.image("web:2"));
  private final long updatedAt = fixture.state().revision().value();

  private ClusterFixture failUpdate() {
    fixture.reconcile(UPDATE, WEB).reportTask(fixture.oldestTask("web", 1), TaskState.SHUTDOWN);
    return fixture
        .placeTask(fixture.newestTask("web", 1), "b", TaskState.FAILED)
        .reconcile(UPDATE, WEB);
  }

  private UpdateStatus status() {
    return Objects.requireNonNull(fixture.service("web").update());
  }

  private ServiceSpec spec() {
    return fixture.state().spec(WEB).orElseThrow();
  }

  private String image() {
    return spec().task().container().image();
  }

  private ChangeOutcome outcome() {
    return ChangeOutcome.of(fixture.service("web"), updatedAt);
  }

  @Test
  void ignoresUpdateThatHasNotFailed() {
    fixture.reconcile(UPDATE, WEB).assertSettled(ROLLBACK, WEB);
  }

  @Test
  void failedUpdateAppearsInProgressUntilRollbackStarts() {
    failUpdate().assertSettled(UPDATE, WEB);
    assertThat(status().state()).isEqualTo(State.FAILED);
    assertThat(status().state().wireName()).isEqualTo("updating");
    assertThat(outcome().state()).isEqualTo(ChangeOutcome.State.CURRENT);
    assertThat(image()).isEqualTo("web:2");
  }

  @Test
  void newLeaderRestoresPreviousSpecWithoutPausing() {
    failUpdate().newLeader().reconcile(ROLLBACK, WEB).assertSettled(ROLLBACK, WEB);
    assertThat(image()).isEqualTo("web:1");
    assertThat(status().state()).isEqualTo(State.ROLLBACK_STARTED);
    assertThat(outcome().state()).isEqualTo(ChangeOutcome.State.FAILED);
    assertThat(outcome().message())
        .startsWith("update rolled back due to failure or early termination of task ");
    assertThat(fixture.events())
        .anyMatch(event -> event.startsWith("UpdateRolledBack web"))
        .noneMatch(event -> event.contains("Paused"));
  }

  @Test
  void concurrentUpdateByUserTakesPrecedence() {
    Plan stale = failUpdate().plan(ROLLBACK, WEB);
    fixture.updateService("web", SpecModifier.image("web:3"));
    assertThat(fixture.tryCommit(stale)).isInstanceOf(TransactionOutcome.Conflicted.class);
    fixture.assertSettled(ROLLBACK, WEB);
    assertThat(image()).isEqualTo("web:3");
  }

  @Test
  void policyChangeBeforeRollbackAppliesToFailure() {
    failUpdate().updateService("web", SpecModifier.onFailure(FailureAction.PAUSE, 0));
    fixture.assertSettled(ROLLBACK, WEB);
    fixture.reconcile(UPDATE, WEB);
    assertThat(status().state()).isEqualTo(State.PAUSED);
  }

  @Test
  void scalingBeforeRollbackDoesNotClearFailure() {
    failUpdate().updateService("web", SpecModifier.replicas(3)).reconcile(UPDATE, WEB);
    assertThat(status().state()).isEqualTo(State.FAILED);
  }

  /** Adds a volume to a service with one replica, and binds it. */
  private static ClusterFixture withAddedVolume() {
    ClusterFixture cluster =
        ClusterFixture.nodes("a")
            .service("web", 1, SpecModifier.onFailure(FailureAction.ROLLBACK, 0))
            .updateService("web", SpecModifier.volume("data"));
    Metadata meta = Metadata.of(Samples.id("data"), "data", Map.of());
    return cluster.put(Volume.bound(meta, Samples.node("a")));
  }

  private static UpdateStatus failAndReconcile(ClusterFixture cluster) {
    Reason failure = ReasonCode.TASK_FAILED.of("t", "");
    UpdateStatus failed =
        UpdateStatus.rollingBack(cluster.service("web").revision(), cluster.now(), failure)
            .awaitingRollback(failure);
    cluster.apply(new Mutation.ReportUpdate(WEB, failed)).reconcile(ROLLBACK, WEB);
    return Objects.requireNonNull(cluster.service("web").update());
  }

  @Test
  void rollsBackTheUpdateThatAddedAVolume() {
    assertThat(failAndReconcile(withAddedVolume()).state()).isEqualTo(State.ROLLBACK_STARTED);
  }

  @Test
  void pausesAForcedUpdateWhoseRollbackWouldUnmountABoundVolume() {
    ClusterFixture cluster = withAddedVolume();
    Id withoutVolume = cluster.service("web").previousRevision();
    // Admission keeps the rollback target of a forced update.
    cluster.updateService("web", spec -> spec.withTask(spec.task().withForceUpdate(1)));
    cluster.put(cluster.service("web").withPreviousRevision(withoutVolume));

    UpdateStatus status = failAndReconcile(cluster);

    assertThat(status.state()).isEqualTo(State.PAUSED);
    assertThat(status.message()).contains("task t; not rolled back", "bound volume");
  }

  @Test
  void pausesUpdateIfThereIsNoPreviousSpec() {
    failUpdate().put(fixture.service("web").withPreviousRevision(null)).reconcile(ROLLBACK, WEB);
    assertThat(status().state()).isEqualTo(State.PAUSED);
    assertThat(status().message())
        .isEqualTo(
            "update paused due to failure or early termination of task "
                + fixture.newestTask("web", 1).id());
    assertThat(image()).isEqualTo("web:2");
  }

  /** Replaces the update with one that also restricts a port to a loopback address. */
  private PublishedPort restrictPort(PublishedPort.PublishMode mode) {
    PublishedPort open = new PublishedPort(Protocol.TCP, 80, 8080, mode);
    PublishedPort restricted = open.withHostIp("127.0.0.1");
    fixture
        .updateService("web", SpecModifier.image("web:1"), spec -> spec.withPorts(List.of(open)))
        .updateService(
            "web", SpecModifier.image("web:2"), spec -> spec.withPorts(List.of(restricted)));
    return restricted;
  }

  @Test
  void keepsLoopbackAddress() {
    PublishedPort restricted = restrictPort(PublishedPort.PublishMode.INGRESS);
    failUpdate().reconcile(ROLLBACK, WEB);
    assertThat(image()).isEqualTo("web:1");
    assertThat(spec().endpoint().ports()).containsExactly(restricted);
  }

  @Test
  void pausesUpdateIfPreviousSpecCannotKeepLoopbackAddress() {
    restrictPort(PublishedPort.PublishMode.HOST);
    failUpdate().reconcile(ROLLBACK, WEB);
    assertThat(image()).isEqualTo("web:2");
    assertThat(status().message()).contains("would open a loopback port");
  }

  @Test
  void previousSpecOnPredefinedNetworkIsDeployable() {
    fixture.updateService("web", SpecModifier.networks("host"));
    fixture.updateService("web", SpecModifier.image("web:3"));
    assertThat(
            PreviousSpec.of(fixture.state(), fixture.service("web"))
                .flatMap(spec -> RollbackSpec.of(fixture.state(), spec)))
        .isPresent();
  }

  @Test
  void ignoresServiceThatIsBeingRemoved() {
    failUpdate().removeService("web").assertSettled(ROLLBACK, WEB);
  }

  private static final Access DEPLOYER =
      Access.deployer(List.of("shop"), Access.Grant.EXTERNAL_NETWORKS);
  private static final SpecModifier IN_SHOP =
      SpecModifier.labels(Map.of(Stack.NAMESPACE_LABEL, "shop"));
  private static final SpecModifier BIND =
      SpecModifier.mount(Mount.of(Mount.Type.BIND, "/srv", "/srv", false));

  private static SpecModifier route(String host, String path) {
    return spec -> spec.withRoutes(List.of(Route.of(host, 80).withPath(path)));
  }

  /** Creates a service in the stack shop, and updates it to a spec without the setting. */
  private static ClusterFixture afterRemoving(SpecModifier setting) {
    ServiceSpec plain =
        SpecModifier.applyAll(Samples.spec("web", 1), IN_SHOP, SpecModifier.image("web:2"));
    return ClusterFixture.nodes("a")
        .service("web", 1, IN_SHOP, setting)
        .updateService("web", _ -> plain);
  }

  private static ClusterFixture withToken(ClusterFixture cluster, Access access) {
    Metadata meta = Metadata.of(Samples.id("ci"), "ci", Map.of());
    return cluster.put(new Token(meta, access, "hash", "", "root", null));
  }

  private static void assertPauses(ClusterFixture cluster, String reason) {
    UpdateStatus status = failAndReconcile(cluster);
    assertThat(status.state()).isEqualTo(State.PAUSED);
    assertThat(status.message()).contains("task t; not rolled back", reason);
  }

  @Test
  void doesNotRegainARouteOnTheHostOfAnotherStack() {
    ClusterFixture cluster = withToken(afterRemoving(route("pay.test", "/login")), DEPLOYER);
    assertPauses(
        cluster.service("pay", 1, route("pay.test", "/")), "host pay.test has routes outside");
  }

  @Test
  void restoresARouteThatTheDeployerCouldAdd() {
    ClusterFixture cluster = withToken(afterRemoving(route("pay.test", "/login")), DEPLOYER);
    assertThat(failAndReconcile(cluster).state()).isEqualTo(State.ROLLBACK_STARTED);
  }

  @Test
  void doesNotRestoreAPrivilegeThatAnAdministratorRemoved() {
    assertPauses(withToken(afterRemoving(BIND), DEPLOYER), "requires the grant 'bind-mounts'");
  }

  @Test
  void doesNotRestoreReplicasBeyondTheQuota() {
    SpecModifier many = spec -> spec.withMode(new ServiceSpec.Mode.Replicated(5_001));
    assertPauses(withToken(afterRemoving(many), DEPLOYER), "5001 tasks, and the quota is 5000");
  }

  @Test
  void ignoresTheDeployersOfOtherStacks() {
    ClusterFixture cluster = withToken(afterRemoving(BIND), Access.deployer(List.of("blog")));
    assertThat(failAndReconcile(cluster).state()).isEqualTo(State.ROLLBACK_STARTED);
  }

  @Test
  void appliesTheLimitsOfADeployerWhoseTokenHasEnded() {
    ClusterFixture cluster = afterRemoving(BIND);
    ServiceSpec spec = cluster.state().spec(WEB).orElseThrow();
    ServiceRevision written =
        ServiceRevision.of(Samples.id("written"), WEB, 3, spec).withDeployer(DEPLOYER);
    Service service = cluster.service("web");
    cluster.apply(
        new Mutation.Put(written),
        new Mutation.Put(
            service.startRollout(written).withPreviousRevision(service.previousRevision())));
    assertPauses(cluster, "requires the grant 'bind-mounts'");
  }

  @Test
  void doesNotTakeAPortThatAnotherServicePublishesInHostMode() {
    ClusterFixture cluster = afterRemoving(SpecModifier.ports(SpecModifier.ingressPort(80, 8080)));
    assertPauses(
        cluster.service("db", 1, SpecModifier.hostPort(8080)),
        "port 8080/tcp is in use by service db");
  }

  @Test
  void doesNotRestoreARouteWhileAnotherServiceHasThePortOfTheProxy() {
    ClusterFixture cluster = afterRemoving(route("shop.test", "/"));
    assertPauses(
        cluster.service("edge", 1, SpecModifier.hostPort(443)),
        "port 443/tcp is in use by service edge");
  }

  @Test
  void doesNotRestoreMoreTasksThanTheQuotaAllows() {
    Access limited =
        new Access(
            DEPLOYER.role(),
            DEPLOYER.stacks(),
            DEPLOYER.grants(),
            List.of(),
            new Quota(3, 0, 0, 0));
    assertPauses(withToken(afterRemoving(SpecModifier.replicas(5)), limited), "quota exceeded");
  }
}
