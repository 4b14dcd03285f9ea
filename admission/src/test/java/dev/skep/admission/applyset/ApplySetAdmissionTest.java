package dev.skep.admission.applyset;

import static org.assertj.core.api.Assertions.assertThat;

import dev.skep.admission.AdmissionFixture;
import dev.skep.admission.decision.AdmissionWarning;
import dev.skep.admission.decision.AdmittedRequest;
import dev.skep.admission.decision.Rejection;
import dev.skep.admission.decision.Request;
import dev.skep.admission.diff.FieldChange;
import dev.skep.admission.node.NodeAdmission;
import dev.skep.admission.node.NodeUpdate;
import dev.skep.admission.payload.StagedPayloads;
import dev.skep.api.Bytes;
import dev.skep.api.intent.DesiredCluster;
import dev.skep.api.intent.DesiredNetwork;
import dev.skep.api.intent.DesiredNode;
import dev.skep.api.intent.DesiredObject;
import dev.skep.api.intent.DesiredObjects;
import dev.skep.api.intent.DesiredPayload;
import dev.skep.api.intent.DesiredStack;
import dev.skep.api.intent.ManifestKind;
import dev.skep.api.intent.ObjectName;
import dev.skep.api.intent.StandalonePayload;
import dev.skep.api.model.ApplySet;
import dev.skep.api.model.ContainerSpec;
import dev.skep.api.model.ContainerSpec.FileReference;
import dev.skep.api.model.IsolationPolicy;
import dev.skep.api.model.Metadata;
import dev.skep.api.model.Network;
import dev.skep.api.model.Node;
import dev.skep.api.model.ServiceSpec;
import dev.skep.api.model.TaskSpec;
import dev.skep.api.model.TaskSpec.NetworkAttachment;
import dev.skep.api.state.ClusterState;
import dev.skep.api.state.Mutation;
import dev.skep.api.state.Samples;
import dev.skep.api.state.TransactionOutcome;
import dev.skep.api.value.Kind;
import dev.skep.api.value.PayloadVersion;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;

class ApplySetAdmissionTest {
  private static final String PROD = "prod";
  private static final Network.Spec OVERLAY =
      new Network.Spec("overlay", true, false, false, Map.of(), List.of());

  private final AdmissionFixture fixture =
      AdmissionFixture.with(
          new Mutation.Put(Samples.cluster()),
          new Mutation.Put(node("host1", Node.Role.MANAGER)),
          new Mutation.Put(node("host2", Node.Role.WORKER)));
  private final PayloadVersion firstVersion = fixture.stage("one");
  private final PayloadVersion secondVersion = fixture.stage("two");

  /**
   * The desired cluster settings. This field and the lists below represent the manifests, and each
   * test modifies them as needed.
   */
  private @Nullable DesiredCluster cluster =
      new DesiredCluster(
          Map.of("site", "north"),
          Duration.ofSeconds(2),
          3,
          null,
          null,
          null,
          null,
          null,
          null,
          null,
          null,
          null);

  private final List<DesiredNode> nodes =
      new ArrayList<>(
          List.of(
              new DesiredNode("host1", Map.of("disk", "ssd", "rack", "a"), null, null),
              new DesiredNode("host2", Map.of(), Node.Availability.DRAIN, null)));
  private final List<DesiredNetwork> networks =
      new ArrayList<>(List.of(new DesiredNetwork("shared", Map.of(), false, OVERLAY)));
  private final List<DesiredPayload> secrets =
      new ArrayList<>(List.of(new DesiredPayload("key", Map.of(), false, Bytes.utf8("one"))));
  private final List<DesiredPayload> configs =
      new ArrayList<>(List.of(new DesiredPayload("motd", Map.of(), false, Bytes.utf8("one"))));
  private final List<DesiredStack> stacks = new ArrayList<>(List.of(shop("web:1")));

  private static Node node(String name, Node.Role role) {
    Node sample = Samples.node(name).withRole(role);
    return sample.withMeta(Metadata.of(sample.id(), name, Map.of()));
  }

  /**
   * Returns a stack whose service uses the network, secret and config that are defined outside the
   * stack.
   */
  private static DesiredStack shop(String image) {
    ServiceSpec web = AdmissionFixture.inStack("shop_web", 1);
    FileReference key = new FileReference("key", null, "", "key", "0", "0", 0444, "");
    FileReference motd = new FileReference("motd", null, "", "motd", "0", "0", 0444, "");
    TaskSpec task = web.task();
    ServiceSpec attached =
        web.withTask(
            new TaskSpec(
                ContainerSpec.of(image).secrets(List.of(key)).configs(List.of(motd)).build(),
                task.resources(),
                task.restart(),
                task.placement(),
                List.of(new NetworkAttachment("shared", List.of("web"))),
                task.forceUpdate(),
                IsolationPolicy.keep()));
    DesiredPayload externalKey = new DesiredPayload("key", Map.of(), true, Bytes.EMPTY);
    DesiredPayload externalMotd = new DesiredPayload("motd", Map.of(), true, Bytes.EMPTY);
    return AdmissionFixture.stack(
        List.of(attached),
        List.of(new DesiredNetwork("shared", Map.of(), true, OVERLAY)),
        List.of(externalKey),
        List.of(externalMotd));
  }

  private DesiredObjects desiredObjects() {
    return new DesiredObjects(
        Stream.of(
                Stream.ofNullable(cluster),
                nodes.stream(),
                networks.stream(),
                secrets.stream().map(it -> new StandalonePayload(ManifestKind.SECRET, it, "")),
                configs.stream().map(it -> new StandalonePayload(ManifestKind.CONFIG, it, "")),
                stacks.stream())
            .<DesiredObject>flatMap(objects -> objects)
            .toList());
  }

  private StagedPayloads staged() {
    return new StagedPayloads(staged(secrets), staged(configs));
  }

  private Map<String, PayloadVersion> staged(List<DesiredPayload> contents) {
    Map<String, PayloadVersion> versions = new java.util.HashMap<>();
    contents.forEach(content -> {
      if (!content.external()) {
        versions.put(
            content.name(),
            content.content().equals(Bytes.utf8("one")) ? firstVersion : secondVersion);
      }
    });
    return versions;
  }

  private AdmissionFixture.Operation applyOperation(String set, boolean prune) {
    ApplyOptions options = new ApplyOptions(Optional.of(set), prune, List.of("a.yml"));
    return (state, request) ->
        ApplySetAdmission.apply(state, request, desiredObjects(), staged(), options);
  }

  private Rejection rejection(String set, boolean prune) {
    return fixture.rejection(applyOperation(set, prune));
  }

  private AdmittedRequest apply(boolean prune) {
    return fixture.request(applyOperation(PROD, prune));
  }

  private AdmittedRequest apply() {
    return apply(false);
  }

  private Node host(String name) {
    return fixture
        .state()
        .nodes()
        .filter(n -> n.meta().name().equals(name))
        .findFirst()
        .orElseThrow();
  }

  private ApplySet set() {
    return fixture
        .state()
        .idByName(Kind.SET, PROD)
        .flatMap(fixture.state()::applySet)
        .orElseThrow();
  }

  private static List<String> changed(AdmittedRequest admitted) {
    return admitted.changed().stream()
        .map(change ->
            change.kind().displayName() + " " + change.name() + " " + change.action().displayName())
        .toList();
  }

  private boolean exists(Kind kind, String name) {
    return fixture.state().idByName(kind, name).isPresent();
  }

  @Test
  void appliesAllObjectsInOneTransactionAndIsIdempotent() {
    assertThat(changed(apply()))
        .containsExactly(
            "cluster default updated",
            "node host1 updated",
            "node host2 updated",
            "network shared created",
            "secret key created",
            "config motd created",
            "service shop_web created",
            "stack shop created");
    assertThat(host("host1").meta().labels()).containsEntry("disk", "ssd");
    assertThat(host("host2").availability()).isEqualTo(Node.Availability.DRAIN);
    assertThat(fixture.state().cluster().orElseThrow().spec().heartbeatPeriod())
        .isEqualTo(Duration.ofSeconds(2));
    assertThat(fixture.spec("shop_web").task().container().secrets().getFirst().digest())
        .isEqualTo(firstVersion.digest());
    assertThat(set().members()).hasSize(7);

    assertThat(apply().changesNothing()).isTrue();
    assertThat(apply(true).changesNothing()).isTrue();
  }

  @Test
  void reportsOnlyTheChangedLabel() {
    apply();
    nodes.set(0, new DesiredNode("host1", Map.of("disk", "hdd", "rack", "a"), null, null));
    AdmittedRequest admitted = apply();
    assertThat(changed(admitted)).containsExactly("node host1 updated");
    assertThat(admitted.changed().getFirst().fields())
        .containsExactly(new FieldChange("labels.disk", "ssd", "hdd", ""));
  }

  @Test
  void removesDroppedNodeLabelButKeepsManuallySetFields() {
    apply();
    fixture.request((state, request) ->
        NodeAdmission.update(
            state,
            request,
            "host1",
            new NodeUpdate(
                java.util.Optional.empty(),
                java.util.Optional.of(Node.Availability.PAUSE),
                Map.of("hand", "made"),
                List.of())));
    nodes.set(0, new DesiredNode("host1", Map.of("disk", "ssd"), null, null));
    apply();
    assertThat(host("host1").meta().labels())
        .containsEntry("disk", "ssd")
        .containsEntry("hand", "made")
        .doesNotContainKey("rack");
    assertThat(host("host1").availability()).isEqualTo(Node.Availability.PAUSE);
  }

  @Test
  void pruningNodeRemovesOnlyItsLabels() {
    apply();
    nodes.clear();
    cluster = null;
    assertThat(apply().changesNothing()).isTrue();
    assertThat(host("host1").meta().labels()).containsKey("disk");
    assertThat(changed(apply(true)))
        .containsExactly("cluster default updated", "node host1 updated");
    assertThat(host("host1").meta().labels()).doesNotContainKeys("disk", "rack");
    assertThat(host("host2").availability()).isEqualTo(Node.Availability.DRAIN);
    assertThat(fixture.state().cluster().orElseThrow().meta().labels()).isEmpty();
    assertThat(fixture.state().cluster().orElseThrow().spec().heartbeatPeriod())
        .isEqualTo(Duration.ofSeconds(2));
  }

  @Test
  void prunesObjectsMissingFromManifests() {
    apply();
    stacks.clear();
    networks.clear();
    secrets.clear();
    configs.clear();
    assertThat(apply().changesNothing()).isTrue();
    assertThat(changed(apply(true)))
        .containsExactly(
            "service shop_web removed",
            "stack shop removed",
            "network shared removed",
            "secret key removed",
            "config motd removed");
    // The service's tasks still use these objects. They are garbage-collected after the last task
    // is deleted.
    assertThat(exists(Kind.NETWORK, "shared")).isTrue();
    assertThat(set().members().stream().filter(ApplySet.Member::pendingDeletion)).hasSize(3);
    assertThat(apply(true).changesNothing()).isTrue();
  }

  @Test
  void warningAboutPruningEverythingNamesFlagsOnlyForUsers() {
    apply();
    stacks.clear();
    Request user = fixture.nextRequest();
    Request source = new Request(user.transaction(), user.receivedAt(), "git:prod@1a2b3c4");

    assertThat(applyOperation(PROD, true).apply(fixture.state(), user).warnings())
        .extracting(AdmissionWarning::message)
        .contains(
            "--prune would remove every stack of set prod (shop); check the files, -R and --set");
    assertThat(applyOperation(PROD, true).apply(fixture.state(), source).warnings())
        .extracting(AdmissionWarning::message)
        .contains("pruning would remove every stack of set prod (shop)");
  }

  @Test
  void deletesUnusedPrunedNetworkImmediately() {
    stacks.clear();
    apply();
    networks.clear();
    assertThat(changed(apply(true))).containsExactly("network shared removed");
    assertThat(exists(Kind.NETWORK, "shared")).isFalse();
  }

  @Test
  void rejectsPruningNetworkThatIsInUse() {
    apply();
    networks.clear();
    nodes.clear();
    assertThat(rejection(PROD, true))
        .isEqualTo(
            new Rejection.FailedPrecondition(
                "network 'shared' is in use by the following service: shop_web"));
  }

  @Test
  void updatesStackServiceWhenSecretChangesInSameApply() {
    apply();
    secrets.set(0, new DesiredPayload("key", Map.of(), false, Bytes.utf8("two")));
    assertThat(changed(apply()))
        .contains("secret key updated", "service shop_web updated")
        .doesNotContain("config motd updated");
    assertThat(fixture.spec("shop_web").task().container().secrets().getFirst().digest())
        .isEqualTo(secondVersion.digest());
  }

  @Test
  void secretDeclaredWithoutContentMustAlreadyExist() {
    secrets.set(0, new DesiredPayload("key", Map.of(), true, Bytes.EMPTY));
    assertThat(rejection(PROD, false))
        .isEqualTo(
            new Rejection.Invalid(
                "secret key does not exist, so its manifest must include the content"));
    secrets.set(0, new DesiredPayload("key", Map.of(), false, Bytes.utf8("one")));
    apply();
    secrets.set(0, new DesiredPayload("key", Map.of("owner", "ops"), true, Bytes.EMPTY));
    assertThat(changed(apply())).containsExactly("secret key updated");
  }

  @Test
  void rejectsObjectOwnedByAnotherSet() {
    apply();
    stacks.clear();
    assertThat(rejection("other", false).message())
        .isEqualTo(
            "network shared belongs to set prod; use --set prod, or remove it from that"
                + " set's manifests first");
    networks.clear();
    secrets.clear();
    configs.clear();
    nodes.set(0, new DesiredNode("host1", Map.of("disk", "hdd"), null, null));
    assertThat(rejection("other", false).message())
        .isEqualTo(
            "labels.disk of node host1 is managed by set prod with a different value; change it in"
                + " that set's manifests");
  }

  @Test
  void twoSetsCanOwnDifferentLabelsOnSameNode() {
    apply();
    fixture.request((state, request) ->
        evaluate(
            state,
            request,
            "other",
            DesiredObjects.of(
                new DesiredNode("host1", Map.of("zone", "1", "rack", "a"), null, null))));
    nodes.clear();
    apply(true);
    assertThat(host("host1").meta().labels())
        .containsEntry("zone", "1")
        .containsEntry("rack", "a")
        .doesNotContainKey("disk");
  }

  @Test
  void rejectsNetworkOwnedByStack() {
    fixture.apply(
        AdmissionFixture.stack(
            List.of(),
            List.of(new DesiredNetwork("shared", AdmissionFixture.stackLabels(), false, OVERLAY)),
            List.of(),
            List.of()));
    stacks.clear();
    assertThat(rejection(PROD, false).message())
        .isEqualTo("network shared belongs to stack shop; manage it in that stack's files");
  }

  @Test
  void rejectsUnknownAndDuplicateNodes() {
    nodes.add(new DesiredNode("host9", Map.of(), null, null));
    assertThat(rejection(PROD, false)).isEqualTo(new Rejection.NotFound("node host9 not found"));
    nodes.set(2, new DesiredNode(host("host1").id().toString(), Map.of(), null, null));
    assertThat(rejection(PROD, false).message()).contains("defined twice");
    String prefix = host("host1").id().toString().substring(0, 20);
    nodes.set(2, new DesiredNode(prefix, Map.of(), null, null));
    assertThat(rejection(PROD, false))
        .isEqualTo(new Rejection.NotFound("node " + prefix + " not found"));
  }

  @Test
  void appliesSwarmSafetyChecksToRoleChangesInManifests() {
    nodes.set(1, new DesiredNode("host2", Map.of(), null, Node.Role.MANAGER));
    apply();
    assertThat(host("host2").role()).isEqualTo(Node.Role.MANAGER);
    nodes.clear();
    nodes.add(new DesiredNode("host1", Map.of(), null, Node.Role.WORKER));
    nodes.add(new DesiredNode("host2", Map.of(), null, Node.Role.WORKER));
    assertThat(rejection(PROD, false)).isInstanceOf(Rejection.FailedPrecondition.class);
  }

  @Test
  void rejectsAddressPoolChange() {
    cluster =
        new DesiredCluster(
            Map.of(),
            null,
            null,
            null,
            List.of("192.168.0.0/16"),
            null,
            null,
            null,
            null,
            null,
            null,
            null);
    assertThat(rejection(PROD, false).message())
        .startsWith("addressPools cannot be changed after the cluster is initialized");
  }

  @Test
  void removesNamedObjectsAndDefersDeletionOfThoseInUse() {
    apply();
    List<ObjectName> all =
        List.of(
            new ObjectName(Kind.CLUSTER, "default"),
            new ObjectName(Kind.NODE, "host1"),
            new ObjectName(Kind.NODE, "host2"),
            new ObjectName(Kind.NETWORK, "shared"),
            new ObjectName(Kind.SECRET, "key"),
            new ObjectName(Kind.CONFIG, "motd"),
            new ObjectName(Kind.STACK, "shop"),
            new ObjectName(Kind.CONFIG, "never was"));
    AdmittedRequest admitted =
        fixture.request((state, request) -> ApplySetAdmission.remove(state, request, PROD, all));
    assertThat(changed(admitted))
        .contains("stack shop removed", "network shared removed", "node host1 updated");
    assertThat(host("host1").meta().labels()).doesNotContainKey("disk");
    assertThat(set().members()).allMatch(ApplySet.Member::pendingDeletion).hasSize(3);
  }

  @Test
  void rejectsRemovalByAmbiguousHostname() {
    Node duplicate =
        Samples.node("twin")
            .withMeta(Metadata.of(Samples.id("twin"), "host1", Map.of()))
            .withStatus(new Node.Status(Node.State.READY, "", "10.0.0.2"));
    fixture.and(List.of(new Mutation.Put(duplicate)));
    assertThat(
            fixture.rejection((state, request) ->
                ApplySetAdmission.remove(
                    state, request, PROD, List.of(new ObjectName(Kind.NODE, "host1")))))
        .isInstanceOf(Rejection.Ambiguous.class);
  }

  @Test
  void removingAllUnusedMembersDeletesSet() {
    stacks.clear();
    nodes.clear();
    cluster = null;
    apply();
    List<ObjectName> all =
        List.of(
            new ObjectName(Kind.NETWORK, "shared"),
            new ObjectName(Kind.SECRET, "key"),
            new ObjectName(Kind.CONFIG, "motd"));
    fixture.request((state, request) -> ApplySetAdmission.remove(state, request, PROD, all));
    assertThat(fixture.state().count(Kind.SET)).isZero();
    assertThat(fixture.state().count(Kind.NETWORK)).isZero();
  }

  @Test
  void keepsPrunedSecretWhileEarlierRevisionReferencesIt() {
    apply();
    stacks.set(0, AdmissionFixture.services(AdmissionFixture.inStack("shop_web", 1)));
    secrets.clear();
    networks.clear();
    assertThat(changed(apply(true)))
        .contains("network shared removed", "secret key removed", "service shop_web updated");
    assertThat(exists(Kind.SECRET, "key")).isTrue();
    assertThat(exists(Kind.NETWORK, "shared")).isTrue();
    assertThat(set().members().stream().filter(ApplySet.Member::pendingDeletion)).hasSize(2);
  }

  private static AdmittedRequest evaluate(
      ClusterState state, Request request, String set, DesiredObjects desired) {
    return ApplySetAdmission.apply(
        state,
        request,
        desired,
        StagedPayloads.none(),
        new ApplyOptions(Optional.of(set), false, List.of()));
  }

  private static DesiredObjects network() {
    return DesiredObjects.of(new DesiredNetwork("byhand", Map.of(), false, OVERLAY));
  }

  private static DesiredObjects nodeWithDiskLabel(String disk) {
    return DesiredObjects.of(new DesiredNode("host1", Map.of("disk", disk), null, null));
  }

  @Test
  void concurrentClaimsOnSameObjectConflict() {
    Metadata meta = Metadata.of(Samples.id("byhand"), "byhand", Map.of());
    fixture.and(List.of(new Mutation.Put(new Network(meta, OVERLAY))));
    AdmittedRequest stale =
        fixture.evaluate((state, request) -> evaluate(state, request, "late", network()));
    fixture.request((state, request) -> evaluate(state, request, PROD, network()));
    assertThat(fixture.commit(stale.transaction()))
        .isInstanceOf(TransactionOutcome.Conflicted.class);
    assertThat(fixture.rejection((state, request) -> evaluate(state, request, "late", network())))
        .isInstanceOf(Rejection.AlreadyExists.class);
    assertThat(
            fixture
                .request((state, request) -> evaluate(state, request, PROD, network()))
                .changesNothing())
        .isTrue();
  }

  @Test
  void concurrentClaimsOnSameLabelConflict() {
    Node host = host("host1");
    fixture.and(
        List.of(new Mutation.Put(host.withMeta(host.meta().withLabels(Map.of("disk", "ssd"))))));
    AdmittedRequest conflicting =
        fixture.evaluate(
            (state, request) -> evaluate(state, request, "late", nodeWithDiskLabel("hdd")));
    fixture.request((state, request) -> evaluate(state, request, PROD, nodeWithDiskLabel("ssd")));
    assertThat(fixture.commit(conflicting.transaction()))
        .isInstanceOf(TransactionOutcome.Conflicted.class);
    assertThat(
            fixture.rejection(
                (state, request) -> evaluate(state, request, "late", nodeWithDiskLabel("hdd"))))
        .isInstanceOf(Rejection.FailedPrecondition.class);
  }

  @Test
  void pruningDoesNotDeleteObjectOwnedByAnotherSet() {
    stacks.clear();
    apply();
    ApplySet other =
        new ApplySet(
            Metadata.of(Samples.id("other"), "other", Map.of()),
            List.of(
                new ApplySet.Member(
                    Kind.NETWORK,
                    set().members().stream()
                        .filter(member -> member.kind() == Kind.NETWORK)
                        .findFirst()
                        .orElseThrow()
                        .object(),
                    List.of(),
                    false)));
    fixture.and(List.of(new Mutation.Put(other)));
    networks.clear();
    apply(true);
    assertThat(exists(Kind.NETWORK, "shared")).isTrue();
    assertThat(set().members()).noneMatch(member -> member.kind() == Kind.NETWORK);
  }

  @Test
  void doesNotMatchNodesByIdPrefix() {
    fixture.and(List.of(new Mutation.Put(Samples.node("another"))));
    nodes.add(new DesiredNode("0", Map.of(), null, null));
    for (int digit = 0; digit < 36; digit++) {
      String prefix = Integer.toString(digit, 36);
      nodes.set(2, new DesiredNode(prefix, Map.of(), null, null));
      assertThat(rejection(PROD, false))
          .isEqualTo(new Rejection.NotFound("node " + prefix + " not found"));
    }
  }

  @Test
  void rejectsSetThatExceedsMemberLimit() {
    stacks.clear();
    nodes.clear();
    cluster = null;
    for (int number = 0; number < ApplySet.MAX_MEMBERS; number++) {
      networks.add(new DesiredNetwork("net" + number, Map.of(), false, OVERLAY));
    }
    assertThat(rejection(PROD, false).message())
        .isEqualTo(
            "set prod would have 5003 objects, but the limit is 5000; split the manifests and apply"
                + " each part with a different --set name");
  }
}
