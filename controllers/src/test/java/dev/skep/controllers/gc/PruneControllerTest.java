package dev.skep.controllers.gc;

import static org.assertj.core.api.Assertions.assertThat;

import dev.skep.api.Id;
import dev.skep.api.model.Blob;
import dev.skep.api.model.ContainerSpec;
import dev.skep.api.model.ContainerSpec.FileReference;
import dev.skep.api.model.IsolationPolicy;
import dev.skep.api.model.Metadata;
import dev.skep.api.model.Network;
import dev.skep.api.model.Secret;
import dev.skep.api.model.Service;
import dev.skep.api.model.Stack;
import dev.skep.api.model.Task;
import dev.skep.api.model.TaskSpec;
import dev.skep.api.state.Change;
import dev.skep.api.state.Mutation;
import dev.skep.api.state.Samples;
import dev.skep.api.state.SpecModifier;
import dev.skep.api.state.TransactionOutcome;
import dev.skep.api.value.Kind;
import dev.skep.api.value.PayloadVersion;
import dev.skep.api.value.TaskState;
import dev.skep.controllers.ClusterFixture;
import dev.skep.controllers.Plan;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;

/**
 * Tests the garbage collection of resources that were pruned from a stack, and of old secret and
 * config versions.
 */
class PruneControllerTest {
  private static final PruneController PRUNE = new PruneController();
  private static final PayloadVersionGcController VERSIONS = new PayloadVersionGcController();
  private static final ServiceGcController SERVICES = new ServiceGcController();
  private static final Id SHOP = Samples.id("shop");
  private static final Id WEB = Samples.id("web");
  private static final Id KEY = Samples.id("key");
  private static final Id NET = Samples.id("shop_net");
  private static final Map<String, String> SHOP_LABELS = Map.of(Stack.NAMESPACE_LABEL, "shop");

  private static Stack shop(List<Stack.PayloadEntry> secrets, List<Stack.PrunedResource> pruned) {
    Stack.Revision revision =
        new Stack.Revision(
            1,
            ClusterFixture.START,
            Map.of(),
            List.of(),
            secrets,
            List.of(),
            "",
            List.of(),
            "",
            "",
            List.of(),
            List.of(),
            Stack.RevisionStatus.INITIAL);
    return new Stack(
        Metadata.of(SHOP, "shop", Map.of()), "", List.of(revision), null, pruned, null, "");
  }

  private static Network network(Map<String, String> labels) {
    Network.Spec spec = new Network.Spec("overlay", false, false, false, Map.of(), List.of());
    return new Network(Metadata.of(NET, "shop_net", labels), spec);
  }

  private static ClusterFixture withSecretVersions(ClusterFixture fixture, String... digests) {
    List<PayloadVersion> versions =
        List.of(digests).stream()
            .map(digest -> new PayloadVersion(digest, Samples.id("blob of " + digest), 1))
            .toList();
    versions.forEach(version ->
        fixture.put(new Blob(Metadata.of(version.blob(), "", Map.of()), Samples.encrypted("x"))));
    return fixture.put(new Secret(Metadata.of(KEY, "shop_key", SHOP_LABELS), versions, ""));
  }

  private static SpecModifier usesSecretVersion(String digest) {
    FileReference file = new FileReference("shop_key", KEY, digest, "key", "0", "0", 0444, "");
    return spec ->
        spec.withTask(
            spec.task().withContainer(ContainerSpec.of("web:1").secrets(List.of(file)).build()));
  }

  private static SpecModifier attached() {
    return spec ->
        spec.withTask(
            new TaskSpec(
                spec.task().container(),
                spec.task().resources(),
                spec.task().restart(),
                spec.task().placement(),
                List.of(new TaskSpec.NetworkAttachment("shop_net", List.of())),
                0,
                IsolationPolicy.keep()));
  }

  private static SpecModifier detached() {
    return spec ->
        spec.withTask(
            new TaskSpec(
                spec.task().container(),
                spec.task().resources(),
                spec.task().restart(),
                spec.task().placement(),
                List.of(),
                0,
                IsolationPolicy.keep()));
  }

  private static Stack.PayloadEntry secretEntry(String digest) {
    return new Stack.PayloadEntry("shop_key", SHOP_LABELS, KEY, digest);
  }

  private static List<String> digests(ClusterFixture fixture) {
    return fixture.state().secret(KEY).orElseThrow().versions().stream()
        .map(PayloadVersion::digest)
        .toList();
  }

  @Test
  void deletesPrunedNetworkAfterLastAttachedServiceIsDeleted() {
    ClusterFixture fixture =
        ClusterFixture.nodes().put(network(SHOP_LABELS)).service("web", 1, attached());
    fixture.put(shop(List.of(), List.of(new Stack.PrunedResource(Kind.NETWORK, NET))));
    fixture.assertSettled(PRUNE, SHOP);
    fixture.removeService("web").assertSettled(PRUNE, SHOP);
    fixture.reconcile(SERVICES, WEB).reconcile(PRUNE, SHOP);
    assertThat(fixture.state().network(NET)).isEmpty();
    assertThat(fixture.events())
        .endsWith("StackPruned shop: deleted unused objects: network shop_net");
    fixture.assertSettled(PRUNE, SHOP);
  }

  @Test
  void keepsNetworkThatIsNotPrunedOrNoLongerOwnedByStack() {
    ClusterFixture fixture =
        ClusterFixture.nodes().put(network(SHOP_LABELS)).put(shop(List.of(), List.of()));
    fixture.assertSettled(PRUNE, SHOP);
    fixture.put(network(Map.of()));
    fixture.put(shop(List.of(), List.of(new Stack.PrunedResource(Kind.NETWORK, NET))));
    fixture.assertSettled(PRUNE, SHOP);
  }

  @Test
  void keepsPrunedSecretWhileStackOrServiceRevisionReferencesIt() {
    List<Stack.PrunedResource> pruned = List.of(new Stack.PrunedResource(Kind.SECRET, KEY));
    ClusterFixture fixture =
        withSecretVersions(ClusterFixture.nodes(), "a").service("web", 1, usesSecretVersion("a"));
    fixture.put(shop(List.of(secretEntry("a")), pruned)).assertSettled(PRUNE, SHOP);
    fixture.put(shop(List.of(), pruned)).assertSettled(PRUNE, SHOP);
    fixture.removeService("web").reconcile(SERVICES, WEB).reconcile(PRUNE, SHOP);
    assertThat(fixture.state().secret(KEY)).isEmpty();
  }

  @Test
  void deletesOldSecretVersionOnceNoRevisionReferencesIt() {
    ClusterFixture fixture =
        withSecretVersions(ClusterFixture.nodes(), "a", "b", "c", "d")
            .service("web", 1, usesSecretVersion("a"));
    fixture.put(shop(List.of(secretEntry("b")), List.of()));
    fixture.reconcile(VERSIONS, KEY);
    assertThat(digests(fixture)).containsExactly("a", "b", "d");
    fixture.assertSettled(VERSIONS, KEY);

    fixture.put(shop(List.of(), List.of())).reconcile(VERSIONS, KEY);
    assertThat(digests(fixture)).containsExactly("a", "d");

    fixture.updateService("web", usesSecretVersion("d")).assertSettled(VERSIONS, KEY);
    fixture
        .updateService("web", SpecModifier.replicas(2))
        .reconcile(SERVICES, WEB)
        .reconcile(VERSIONS, KEY);
    assertThat(digests(fixture)).containsExactly("d");
  }

  @Test
  void keepsPrunedNetworkWhileNeededByRunningTaskOrForRollback() {
    ClusterFixture fixture =
        ClusterFixture.nodes("a").put(network(SHOP_LABELS)).service("web", 1, attached());
    fixture.put(shop(List.of(), List.of(new Stack.PrunedResource(Kind.NETWORK, NET))));
    fixture.tasks("web", "1 running@a").updateService("web", detached());
    fixture.assertSettled(PRUNE, SHOP);
    fixture.updateService("web", SpecModifier.replicas(2)).assertSettled(PRUNE, SHOP);
    fixture.reportTask(fixture.newestTask("web", 1), TaskState.SHUTDOWN).reconcile(PRUNE, SHOP);
    assertThat(fixture.state().network(NET)).isEmpty();
  }

  @Test
  void reconcilesStackWhenTaskTerminatesOrRollbackTargetChanges() {
    ClusterFixture fixture =
        ClusterFixture.nodes("a").put(network(SHOP_LABELS)).service("web", 1, attached());
    fixture.put(shop(List.of(), List.of(new Stack.PrunedResource(Kind.NETWORK, NET))));
    fixture.tasks("web", "1 running@a").updateService("web", detached());
    Task running = fixture.newestTask("web", 1);
    Task terminated = running.withStatus(Task.Status.of(TaskState.FAILED, "failed"));
    assertThat(PRUNE.affectedKeys(new Change.Updated(running, terminated), fixture.state()))
        .containsExactly(SHOP);
    assertThat(PRUNE.affectedKeys(new Change.Updated(running, running), fixture.state())).isEmpty();
    Service before = fixture.service("web");
    fixture.updateService("web", SpecModifier.replicas(2));
    assertThat(
            PRUNE.affectedKeys(new Change.Updated(before, fixture.service("web")), fixture.state()))
        .containsExactly(SHOP);
  }

  @Test
  void rejectsDeletionOfNetworkNeededByTaskOrForRollback() {
    ClusterFixture fixture =
        ClusterFixture.nodes("a").put(network(SHOP_LABELS)).service("web", 1, attached());
    fixture.tasks("web", "1 running@a").updateService("web", detached());
    Plan deletion = Plan.of(List.of(new Mutation.Delete(Kind.NETWORK, NET)));
    assertThat(fixture.tryCommit(deletion))
        .isEqualTo(
            new TransactionOutcome.Rejected(
                "network 'shop_net' is in use by tasks of service web that have not terminated"));
    fixture.reportTask(fixture.newestTask("web", 1), TaskState.SHUTDOWN);
    assertThat(fixture.tryCommit(deletion))
        .isEqualTo(
            new TransactionOutcome.Rejected(
                "network 'shop_net' is needed to roll back service web"));
    fixture.updateService("web", SpecModifier.replicas(2)).commit(deletion);
  }
}
