package dev.skep.controllers.gc;

import static org.assertj.core.api.Assertions.assertThat;

import dev.skep.api.Id;
import dev.skep.api.model.Blob;
import dev.skep.api.model.ContainerSpec;
import dev.skep.api.model.ContainerSpec.FileReference;
import dev.skep.api.model.Metadata;
import dev.skep.api.model.Network;
import dev.skep.api.model.Node;
import dev.skep.api.model.Resource;
import dev.skep.api.model.Secret;
import dev.skep.api.model.ServiceRevision;
import dev.skep.api.model.Stack;
import dev.skep.api.model.StackRevisionBuilder;
import dev.skep.api.state.Mutation;
import dev.skep.api.state.Samples;
import dev.skep.api.state.SpecModifier;
import dev.skep.api.state.TransactionOutcome;
import dev.skep.api.value.Kind;
import dev.skep.api.value.PayloadVersion;
import dev.skep.api.value.SlotKey;
import dev.skep.api.value.TaskState;
import dev.skep.controllers.ClusterFixture;
import dev.skep.controllers.Plan;
import dev.skep.controllers.slots.SlotId;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;

/** Tests the garbage collection of services, stacks, secrets and configs. */
class ObjectGcTest {
  private static final ServiceGcController SERVICES = new ServiceGcController();
  private static final StackGcController STACKS = new StackGcController();
  private static final BlobGcController BLOBS = new BlobGcController();
  private static final Id WEB = Samples.id("web");
  private static final Id SHOP = Samples.id("shop");
  private static final Map<String, String> SHOP_LABELS = Map.of(Stack.NAMESPACE_LABEL, "shop");

  private static List<Long> revisions(ClusterFixture fixture) {
    return fixture.state().revisionsOf(WEB).map(ServiceRevision::number).sorted().toList();
  }

  private static Stack shop(Map<String, Id> services) {
    Stack.Revision revision =
        StackRevisionBuilder.builder()
            .number(1)
            .appliedAt(ClusterFixture.START)
            .services(services)
            .build();
    return Stack.of(Metadata.of(SHOP, "shop", Map.of()), "services: {}", List.of(revision));
  }

  private static Secret secret(String name) {
    PayloadVersion version = new PayloadVersion("digest", Samples.id(name + " blob"), 1);
    return new Secret(Metadata.of(Samples.id(name), name, SHOP_LABELS), List.of(version), "");
  }

  private static Blob blob(String name) {
    return new Blob(Metadata.of(Samples.id(name), "", Map.of()), Samples.encrypted("content"));
  }

  private static Network network(String name) {
    Network.Spec spec = new Network.Spec("overlay", false, false, false, Map.of(), List.of());
    return new Network(Metadata.of(Samples.id(name), name, SHOP_LABELS), spec);
  }

  private static SpecModifier usesSecret(String name) {
    FileReference file = reference(name);
    return spec ->
        spec.withTask(
            spec.task().withContainer(ContainerSpec.of("web:1").secrets(List.of(file)).build()));
  }

  private static FileReference reference(String name) {
    return new FileReference(name, Samples.id(name), "digest", name, "0", "0", 0444, "");
  }

  private static boolean exists(ClusterFixture fixture, Resource resource) {
    return fixture.state().resource(resource.kind(), resource.id()).isPresent();
  }

  @Test
  void deletesRemovedServiceOnceItsLastTaskIsDeleted() {
    ClusterFixture fixture =
        ClusterFixture.nodes("a").service("web", 1).tasks("web", "1 running@a -> remove");
    fixture.removeService("web").assertSettled(SERVICES, WEB);

    fixture
        .reportTask(fixture.newestTask("web", 1), TaskState.SHUTDOWN)
        .assertSettled(SERVICES, WEB);
    fixture.apply(new Mutation.Delete(Kind.TASK, fixture.newestTask("web", 1).id()));
    fixture.reconcile(SERVICES, WEB);

    assertThat(fixture.state().services()).isEmpty();
    assertThat(revisions(fixture)).isEmpty();
    assertThat(fixture.events())
        .containsExactly("ServiceDeleted web: deleted after its last task was removed");
  }

  /** Unlike skep, Swarm deletes the task in this case and reuses its address. */
  @Test
  void keepsNetworkOfRemovedStackWhileTaskHoldsAddress() {
    ClusterFixture fixture = ClusterFixture.nodes("a").put(network("net")).put(shop(Map.of()));
    fixture.service("web", 1, SpecModifier.labels(SHOP_LABELS), SpecModifier.networks("net"));
    fixture.tasks("web", "1 running@a -> remove").node("a", Node.State.DOWN);
    fixture.removeService("web").put(fixture.state().stack(SHOP).orElseThrow().markRemoving());
    SlotId slot = new SlotId(WEB, SlotKey.numbered(1));

    fixture.assertSettled(new TaskGcController(), slot);
    fixture.assertSettled(SERVICES, WEB);
    fixture.assertSettled(STACKS, SHOP);
    Plan prematureDeletion = Plan.of(List.of(new Mutation.Delete(Kind.NETWORK, Samples.id("net"))));
    assertThat(fixture.tryCommit(prematureDeletion))
        .isInstanceOf(TransactionOutcome.Rejected.class);

    fixture.reportTask(fixture.newestTask("web", 1), TaskState.SHUTDOWN);
    fixture
        .reconcile(new TaskGcController(), slot)
        .reconcile(SERVICES, WEB)
        .reconcile(STACKS, SHOP);
    assertThat(exists(fixture, network("net"))).isFalse();
    assertThat(fixture.state().stack(SHOP)).isEmpty();
    assertThat(fixture.state().networkUsage("net").allocatedCount()).isZero();
  }

  @Test
  void keepsActiveServiceWithoutTasks() {
    ClusterFixture.nodes().service("web", 0).assertSettled(SERVICES, WEB);
  }

  @Test
  void keepsCurrentAndPreviousRevisionsAndRevisionsUsedByTasks() {
    ClusterFixture fixture =
        ClusterFixture.nodes("a").service("web", 1).updateService("web", SpecModifier.replicas(2));
    fixture.tasks("web", "1 running@a");
    for (int replicas = 3; replicas <= 6; replicas++) {
      fixture.updateService("web", SpecModifier.replicas(replicas));
    }
    fixture.reconcile(SERVICES, WEB);
    assertThat(revisions(fixture)).containsExactly(2L, 5L, 6L);
    fixture.assertSettled(SERVICES, WEB);
  }

  @Test
  void keepsRevisionsInStackHistoryAfterServiceIsDeleted() {
    ClusterFixture fixture =
        ClusterFixture.nodes().service("web", 1, SpecModifier.labels(SHOP_LABELS));
    fixture.put(shop(Map.of("web", fixture.service("web").revision())));
    fixture
        .updateService("web", SpecModifier.replicas(2))
        .removeService("web")
        .reconcile(SERVICES, WEB);
    assertThat(fixture.state().services()).isEmpty();
    assertThat(revisions(fixture)).containsExactly(1L);

    fixture.apply(new Mutation.Delete(Kind.STACK, SHOP)).reconcile(SERVICES, WEB);
    assertThat(revisions(fixture)).isEmpty();
  }

  @Test
  void deletesRemovedStackAndItsResourcesOnceItsLastServiceIsDeleted() {
    ClusterFixture fixture =
        ClusterFixture.nodes().service("web", 1, SpecModifier.labels(SHOP_LABELS));
    fixture.put(shop(Map.of())).put(network("shop_net")).put(blob("key blob")).put(secret("key"));
    fixture.assertSettled(STACKS, SHOP);
    fixture.put(shop(Map.of()).markRemoving()).removeService("web").assertSettled(STACKS, SHOP);

    fixture.reconcile(SERVICES, WEB).reconcile(STACKS, SHOP);

    assertThat(exists(fixture, shop(Map.of()))).isFalse();
    assertThat(exists(fixture, network("shop_net"))).isFalse();
    assertThat(exists(fixture, secret("key"))).isFalse();
    assertThat(fixture.events())
        .endsWith(
            "StackDeleted shop: deleted after its last service was removed; networks, secrets and"
                + " configs deleted: 2");
  }

  @Test
  void keepsStackSecretUsedByServiceOutsideStack() {
    ClusterFixture fixture = ClusterFixture.nodes().put(blob("key blob")).put(secret("key"));
    fixture.service("other", 1, usesSecret("key")).put(shop(Map.of()).markRemoving());
    fixture.reconcile(STACKS, SHOP);
    assertThat(exists(fixture, shop(Map.of()))).isFalse();
    assertThat(exists(fixture, secret("key"))).isTrue();
  }

  @Test
  void keepsStackThatIsReappliedDuringRemoval() {
    ClusterFixture fixture = ClusterFixture.nodes().put(shop(Map.of()).markRemoving());
    Plan stalePlan = fixture.plan(STACKS, SHOP);
    fixture.put(shop(Map.of()));
    assertThat(fixture.tryCommit(stalePlan)).isInstanceOf(TransactionOutcome.Conflicted.class);
    fixture.assertSettled(STACKS, SHOP);
  }

  @Test
  void deletesUnreferencedBlobAfterTenMinutes() {
    ClusterFixture fixture =
        ClusterFixture.nodes().put(blob("key blob")).put(secret("key")).put(blob("lost"));
    assertThat(fixture.plan(BLOBS, BlobGcController.Scope.BLOBS))
        .isEqualTo(Plan.requeueAt(fixture.now().plus(Duration.ofMinutes(10))));

    fixture.advanceTime(Duration.ofMinutes(10)).reconcile(BLOBS, BlobGcController.Scope.BLOBS);

    assertThat(exists(fixture, blob("lost"))).isFalse();
    assertThat(exists(fixture, blob("key blob"))).isTrue();
    fixture.assertSettled(BLOBS, BlobGcController.Scope.BLOBS);
  }
}
