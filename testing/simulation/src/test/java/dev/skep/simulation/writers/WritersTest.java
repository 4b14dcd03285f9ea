package dev.skep.simulation.writers;

import static org.assertj.core.api.Assertions.assertThat;

import dev.skep.admission.applyset.ApplyOptions;
import dev.skep.admission.applyset.ApplySetAdmission;
import dev.skep.admission.decision.AdmittedRequest;
import dev.skep.admission.decision.ObjectLookup;
import dev.skep.admission.node.NodeAdmission;
import dev.skep.admission.node.NodeUpdate;
import dev.skep.admission.payload.PayloadAdmission;
import dev.skep.admission.payload.StagedPayloads;
import dev.skep.admission.service.JobAdmission;
import dev.skep.admission.service.OneOffAdmission;
import dev.skep.admission.service.RebalanceAdmission;
import dev.skep.admission.service.ServiceAdmission;
import dev.skep.admission.stack.StackAdmission;
import dev.skep.admission.volume.BackupAdmission;
import dev.skep.api.Bytes;
import dev.skep.api.Id;
import dev.skep.api.intent.DesiredNetwork;
import dev.skep.api.intent.DesiredObjects;
import dev.skep.api.intent.DesiredPayload;
import dev.skep.api.intent.DesiredStack;
import dev.skep.api.model.ApplySet;
import dev.skep.api.model.ApplySet.Member;
import dev.skep.api.model.Cluster;
import dev.skep.api.model.ContainerSpec;
import dev.skep.api.model.Failover;
import dev.skep.api.model.FloatingAddress;
import dev.skep.api.model.FloatingAddressStatus;
import dev.skep.api.model.GitSync;
import dev.skep.api.model.IsolationPolicy;
import dev.skep.api.model.JobSpec;
import dev.skep.api.model.Metadata;
import dev.skep.api.model.Network;
import dev.skep.api.model.Node;
import dev.skep.api.model.NodeNetworkStatus;
import dev.skep.api.model.ReasonCode;
import dev.skep.api.model.RemovedStack;
import dev.skep.api.model.Resource;
import dev.skep.api.model.RolloutOutcome;
import dev.skep.api.model.Route;
import dev.skep.api.model.RouteCertificate;
import dev.skep.api.model.Service;
import dev.skep.api.model.ServiceSpec;
import dev.skep.api.model.ServiceSpec.Mode;
import dev.skep.api.model.ServiceSpec.UpdatePolicy.FailureAction;
import dev.skep.api.model.Stack;
import dev.skep.api.model.Standby;
import dev.skep.api.model.StandbySpec;
import dev.skep.api.model.Task;
import dev.skep.api.model.TaskSpec;
import dev.skep.api.model.TaskSpec.Amount;
import dev.skep.api.model.TaskSpec.Placement;
import dev.skep.api.model.TaskSpec.RestartPolicy;
import dev.skep.api.model.TaskSpec.RestartPolicy.Condition;
import dev.skep.api.model.UpdateStatus;
import dev.skep.api.model.Volume;
import dev.skep.api.model.VolumeInventory;
import dev.skep.api.state.AddressReports;
import dev.skep.api.state.Mutation;
import dev.skep.api.state.Samples;
import dev.skep.api.state.SpecModifier;
import dev.skep.api.value.Kind;
import dev.skep.api.value.PayloadVersion;
import dev.skep.api.value.SlotVolumeName;
import dev.skep.api.value.TaskState;
import dev.skep.simulation.writers.WriterTable.Row;
import java.lang.reflect.RecordComponent;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/**
 * Tests that every system-managed field of every resource kind is written by exactly one
 * controller.
 */
class WritersTest {
  /**
   * The only writer that is not a controller. Task status reports from nodes are committed as they
   * arrive.
   */
  private static final String SESSION_WRITER = "its node's session";

  /**
   * Fields that hold the user-specified desired state. Admission writes them, except for
   * bookkeeping values that are set at commit time.
   */
  private static final Set<String> SPEC_FIELDS =
      Set.of(
          "Cluster.spec",
          "Cluster.trust",
          "Cluster.lastAllocation",
          "Cluster.logins",
          "Cluster.recovery",
          "Cluster.unlockKey",
          "Token.hash",
          "Token.certificateHash",
          "Token.access",
          "Token.createdBy",
          "Token.expiresAt",
          "Token.session",
          "Token.owner",
          "IdentityProvider.spec",
          "IdentityProvider.problem",
          "Node.role",
          "Node.availability",
          "Node.manager",
          "Node.standby",
          "Node.restartAnnouncedAt",
          "Node.dedicated",
          "Service.revision",
          "Service.previousRevision",
          "Service.number",
          "Service.rollout",
          "Service.changes",
          "Service.removingSince",
          "Service.logins",
          "Service.oneOffOf",
          "ServiceRevision.service",
          "ServiceRevision.number",
          "ServiceRevision.spec",
          "Service.review",
          "Service.routeFailures",
          "Service.hostPaths",
          "Service.tag",
          "ServiceRevision.cause",
          "ServiceRevision.deployer",
          "Network.spec",
          "Secret.versions",
          "Secret.templateDriver",
          "Config.versions",
          "Config.templateDriver",
          "Policy.schema",
          "Policy.message",
          "Policy.enforce",
          "Policy.appliesTo",
          "Notification.spec",
          "Notification.lastSentEvent",
          "Notification.problem",
          "Notification.alertState",
          "Notification.heartbeatProblem",
          "GitSource.spec",
          "GitSource.generation",
          "GitSource.forcedGeneration",
          "GitSource.abandonedVolumes",
          "GitSource.pollRequests",
          "GitSource.syncs",
          "GitSource.error",
          "GitSource.drift",
          "GitSource.reported",
          "GitSource.reportProblem",
          "DecryptionKey.recipient",
          "DecryptionKey.identity",
          "DecryptionKey.stacks",
          "Ingress.spec",
          "FloatingAddress.spec",
          "FloatingAddress.routerId",
          "FloatingAddress.generation",
          "FloatingAddress.restoredAt",
          "Ingress.startsProxy",
          "RouteSuspension.allow",
          "RouteCertificate.issued",
          "RouteCertificate.order",
          "RouteCertificate.failure",
          "AcmeAccount.publicKey",
          "AcmeAccount.privateKey",
          "AcmeAccount.thumbprint",
          "Volume.node",
          "Volume.hostname",
          "Volume.provisional",
          "Volume.missing",
          "Volume.generation",
          "Volume.lineage",
          "Volume.stamped",
          "Volume.newer",
          "Volume.networks",
          "Volume.restore",
          "Volume.releasedNodes",
          "Volume.diverged",
          "Volume.position",
          "Volume.former",
          "Volume.promotedRound",
          "Volume.releaseRevision",
          "Volume.standby",
          "ScheduledBackup.spec",
          "ScheduledBackup.results",
          "ScheduledBackup.restores",
          "ScheduledBackup.lastSnapshots",
          "ScheduledBackup.retentionDeferredSince",
          "ScheduledBackup.verification",
          // Written together with the history when a run succeeds.
          "ScheduledBackup.lastSuccess",
          "Stack.manifest",
          "Stack.revisions",
          "Stack.removingSince",
          "Stack.source",
          "ApplySet.members",
          "Stack.pruned",
          "RemovedStack.manifest",
          "RemovedStack.revisions",
          "RemovedStack.services",
          "RemovedStack.logins",
          "RemovedStack.networks",
          "RemovedStack.secrets",
          "RemovedStack.configs",
          "RemovedStack.removedBy",
          "RemovedStack.sizeBytes",
          "RemovedStack.ttl",
          "RemovedStack.stack",
          "VolumeCleanup.stack",
          "Blob.content");

  /** Immutable fields that identify a task and its purpose. */
  private static final Set<String> IDENTITY_FIELDS =
      Set.of(
          "Task.service",
          "Task.slot",
          "Task.slotNode",
          "Task.partOfRollout",
          "Task.moveTarget",
          "Task.canary",
          "Task.displacement",
          "Task.precedingFailures",
          "Task.abandonedInRevision",
          // Written together with the node when the task is assigned.
          "Task.namedResources",
          // Written together with the desired state when the task is evicted.
          "Task.eviction");

  private static final String SHOP = "shop";
  private static final Map<String, String> LABELS = Map.of(Stack.NAMESPACE_LABEL, SHOP);
  private static final Member PRUNED_NETWORK =
      new Member(Kind.NETWORK, Samples.id("left"), List.of(), true);
  private static final Member PRUNED_SECRET =
      new Member(Kind.SECRET, Samples.id("gone"), List.of(), true);
  private static final Node N1 = Samples.node("n1");
  private static final Node N2 = Samples.node("n2");

  private final List<Row> table = WriterTable.read();

  @Test
  void findsTableInPackageDocumentation() {
    assertThat(table).hasSizeGreaterThan(10);
  }

  @Test
  void everyWriteCaseHasOneWriter() {
    assertThat(table).extracting(Row::writeCase).doesNotHaveDuplicates();
  }

  @Test
  void everyResourceFieldIsUserSpecifiedOrListedInTable() {
    Set<String> written =
        table.stream()
            .map(row -> row.writeCase().target())
            .filter(target -> target.contains(".") && !target.endsWith(".waitingOn"))
            .collect(Collectors.toSet());
    Set<String> fields = fields().collect(Collectors.toSet());
    Set<String> systemFields =
        fields.stream().filter(f -> !SPEC_FIELDS.contains(f)).collect(Collectors.toSet());
    assertThat(fields).containsAll(SPEC_FIELDS).containsAll(IDENTITY_FIELDS);
    assertThat(systemFields.stream().filter(f -> !IDENTITY_FIELDS.contains(f)))
        .hasSameElementsAs(written);
  }

  private static Stream<String> fields() {
    return Arrays.stream(Resource.class.getPermittedSubclasses())
        .flatMap(kind ->
            kind.isSealed() ? Arrays.stream(kind.getPermittedSubclasses()) : Stream.of(kind))
        .flatMap(kind ->
            Arrays.stream(kind.getRecordComponents())
                .map(RecordComponent::getName)
                .filter(name -> !name.equals("meta"))
                .map(name -> kind.getSimpleName() + "." + name));
  }

  @Test
  void controllerWritesMatchTableExactly() {
    Set<Row> controllerRows =
        table.stream()
            .filter(row -> !row.writer().equals(SESSION_WRITER))
            .collect(Collectors.toSet());
    assertThat(runScenario().recordedWrites()).hasSameElementsAs(controllerRows);
  }

  /**
   * Runs a scenario in which every write in the table occurs, and returns the resulting cluster.
   */
  private static RecordingCluster runScenario() {
    RecordingCluster cluster = new RecordingCluster();
    cluster.commit(
        List.of(
            new Mutation.Put(Samples.cluster()),
            new Mutation.Put(N1.withStatus(Node.Status.unknown())),
            new Mutation.Put(N2.withDescription(Node.Description.unknown("n2")))));
    cluster.observeNode(N1, Duration.ofDays(3));
    cluster.observeNode(N2, Duration.ofMinutes(1));
    exhaustNetwork(cluster);
    PayloadVersion content = staged(cluster, "digest");
    apply(
        cluster,
        staged(cluster, "earlier digest"),
        web("web:1", 3),
        unschedulableService(),
        dependentService());
    apply(cluster, content, web("web:2", 3), unschedulableService(), dependentService());
    cluster.advanceTime(Duration.ofSeconds(10));
    cluster.settle();
    apply(
        cluster,
        content,
        withRollbackOnFailure(web(RecordingCluster.BROKEN + ":1", 3)),
        unschedulableService());
    cluster.advanceTime(Duration.ofSeconds(10));
    cluster.settle();
    cluster.report(firstRunningTask(cluster), TaskState.FAILED);
    cluster.settle();
    cluster.commit(List.of(new Mutation.Put(nodeWithDiskLabel("ssd"))));
    cluster.settle();
    cluster.commit(List.of(new Mutation.Put(nodeWithDiskLabel("hdd"))));
    cluster.settle();
    cluster.advanceTime(Duration.ofMinutes(2));
    cluster.settle();
    cluster.advanceTime(Cluster.Spec.DEFAULT_ORPHAN_TIMEOUT);
    cluster.settle();
    for (int replicas = Stack.MAX_REVISIONS; replicas > 0; replicas--) {
      apply(cluster, content, web("web:2", replicas));
    }
    apply(cluster, content, SpecModifier.constraints("node.hostname != n9").apply(web("web:2", 1)));
    cluster.request((state, request) ->
        OneOffAdmission.create(state, request, "shop_web", container -> container));
    runOtherModes(cluster, content);
    failUpdateWithoutRollbackTarget(cluster);
    resumeProbation(cluster);
    adoptAndTakeOverVolume(cluster);
    reportMissingStandby(cluster);

    runBackupAndReleaseHolds(cluster);
    cancelFailover(cluster);
    concludeSync(cluster);
    addAndRemoveRoute(cluster);
    runTriggeredJob(cluster);
    rebalanceOntoNewNode(cluster);
    expireStack(cluster);
    cluster.request((state, request) -> StackAdmission.remove(state, request, SHOP));
    cluster.commit(
        List.of(
            new Mutation.Put(set(Member.of(Samples.cluster()), PRUNED_NETWORK, PRUNED_SECRET))));
    cluster.settle();
    cluster.commit(List.of(new Mutation.Put(set(PRUNED_NETWORK))));
    cluster.settle();
    cluster.advanceTime(RemovedStack.RETENTION);
    cluster.settle();
    assertThat(Stream.of(Kind.TASK, Kind.SERVICE, Kind.SERVICE_REVISION, Kind.STACK, Kind.BLOB))
        .allSatisfy(kind -> assertThat(cluster.count(kind)).isZero());
    switchOverDrainedVolume(cluster);
    holdAddressDespiteConflict(cluster);
    handOverSlotVolume(cluster);
    return cluster;
  }

  private static Node nodeWithDiskLabel(String disk) {
    return N1.withMeta(N1.meta().withLabels(Map.of("disk", disk)));
  }

  /** Creates and then removes a service that has more tasks than its network has addresses. */
  private static void exhaustNetwork(RecordingCluster cluster) {
    Network.Spec small =
        new Network.Spec("overlay", false, false, false, Map.of(), List.of("10.7.0.0/29"));
    Network network = new Network(Metadata.of(Samples.id("small"), "small", Map.of()), small);
    List<Mutation> mutations = new ArrayList<>(List.of(new Mutation.Put(network)));
    mutations.addAll(
        Samples.create(
            SpecModifier.applyAll(
                Samples.spec("crowd", 5),
                SpecModifier.networks("small"),
                SpecModifier.ports(SpecModifier.ingressPort(80, 0)))));
    cluster.commit(mutations);
    cluster.settle();
    cluster.commit(
        List.of(
            new Mutation.Put(
                cluster.state().service(Samples.id("crowd")).orElseThrow().markRemoving())));
    cluster.settle();
  }

  /**
   * Runs a service in each of the other modes, lets a job fail and restart, and drains and
   * reactivates a node.
   */
  private static void runOtherModes(RecordingCluster cluster, PayloadVersion content) {
    Placement anywhere = Placement.unconstrained();
    ServiceSpec globalService =
        service("shop_each", 1, "web:1", anywhere).withMode(new Mode.Global());
    SpecModifier oversizedReservation =
        SpecModifier.reservation(new Amount(Long.MAX_VALUE / 2, 0, 0, Map.of()));
    ServiceSpec globalJob =
        oversizedReservation.apply(
            service("shop_all", 1, "web:1", anywhere).withMode(new Mode.GlobalJob()));
    RestartPolicy retryOnce =
        new RestartPolicy(Condition.ANY, Duration.ofSeconds(5), 1, Duration.ZERO);
    ServiceSpec job =
        service("shop_job", 1, RecordingCluster.BROKEN + ":1", anywhere)
            .withMode(new Mode.ReplicatedJob(1, 2));
    apply(cluster, content, globalService, globalJob, SpecModifier.restart(retryOnce).apply(job));
    cluster.advanceTime(Duration.ofSeconds(10));
    cluster.settle();
    setAvailability(cluster, Node.Availability.DRAIN);
    setAvailability(cluster, Node.Availability.ACTIVE);
  }

  private static void setAvailability(RecordingCluster cluster, Node.Availability availability) {
    cluster.request((state, request) ->
        NodeAdmission.update(
            state, request, N1.id().toString(), NodeUpdate.availability(availability)));
    cluster.settle();
  }

  private static ApplySet set(Member... members) {
    return new ApplySet(Metadata.of(Samples.id("set"), "set", Map.of()), List.of(members));
  }

  private static Task firstRunningTask(RecordingCluster cluster) {
    return cluster
        .state()
        .tasks()
        .filter(task -> task.state() == TaskState.RUNNING)
        .min(Comparator.comparing(Task::id))
        .orElseThrow();
  }

  private static PayloadVersion staged(RecordingCluster cluster, String digest) {
    AdmittedRequest admitted =
        cluster.request(
            (state, request) -> PayloadAdmission.stageBlob(request, Samples.encrypted("content")));
    Id blob = PayloadAdmission.blobId(admitted.transaction().id());
    return new PayloadVersion(digest, blob, 7);
  }

  private static void apply(
      RecordingCluster cluster, PayloadVersion content, ServiceSpec... services) {
    Network.Spec overlay = new Network.Spec("overlay", false, false, false, Map.of(), List.of());
    List<DesiredPayload> payload =
        List.of(new DesiredPayload("shop_file", LABELS, false, Bytes.EMPTY));
    DesiredStack desired =
        new DesiredStack(
            SHOP,
            "",
            List.of(services),
            List.of(new DesiredNetwork("shop_net", LABELS, false, overlay)),
            payload,
            payload);
    Map<String, PayloadVersion> staged = Map.of("shop_file", content);
    cluster.request((state, request) ->
        ApplySetAdmission.apply(
            state,
            request,
            DesiredObjects.of(desired),
            new StagedPayloads(staged, staged),
            ApplyOptions.defaults()));
    cluster.settle();
  }

  private static ServiceSpec web(String image, long replicas) {
    return service("shop_web", replicas, image, TaskSpec.Placement.unconstrained());
  }

  private static void failUpdateWithoutRollbackTarget(RecordingCluster cluster) {
    cluster.request(
        (state, request) -> ServiceAdmission.create(state, request, Samples.spec("lone", 1)));
    Service lone = ObjectLookup.service(cluster.state(), "lone");
    UpdateStatus failed =
        UpdateStatus.updating(lone.revision(), Instant.EPOCH, 1)
            .awaitingRollback(ReasonCode.TASK_FAILED.of("task", ""));
    cluster.commit(List.of(new Mutation.ReportUpdate(lone.id(), failed)));
    cluster.settle();
    cluster.request((state, request) -> ServiceAdmission.remove(state, request, "lone"));
  }

  private static void resumeProbation(RecordingCluster cluster) {
    cluster.request(
        (state, request) -> ServiceAdmission.create(state, request, Samples.spec("late", 1)));
    cluster.settle();
    cluster.request((state, request) ->
        ServiceAdmission.update(state, request, "late", SpecModifier.image("web:2")::apply));
    cluster.settle();
    cluster.advanceTime(Duration.ofSeconds(20));
    cluster.settle();
    Service late = ObjectLookup.service(cluster.state(), "late");
    UpdateStatus.Probation suspended =
        new UpdateStatus.Probation(cluster.state().time().plusSeconds(300), null);
    UpdateStatus done = Objects.requireNonNull(late.update()).withProbation(suspended);
    cluster.commit(List.of(new Mutation.ReportUpdate(late.id(), done)));
    cluster.report(
        cluster.state().tasksOfService(late.id()).filter(Task::isServing).findAny().orElseThrow(),
        TaskState.FAILED);
    cluster.settle();
    cluster.request((state, request) -> ServiceAdmission.remove(state, request, "late"));
  }

  /** Scales a service with a volume down to one replica, and lets its host join with a new ID. */
  private static void adoptAndTakeOverVolume(RecordingCluster cluster) {
    ServiceSpec spec = SpecModifier.volume("data").apply(Samples.spec("db", 2));
    cluster.request((state, request) -> ServiceAdmission.create(state, request, spec));
    cluster.settle();
    cluster.request((state, request) -> ServiceAdmission.scale(state, request, "db", 1));
    cluster.settle();
    cluster.request((state, request) -> ServiceAdmission.remove(state, request, "db"));
    cluster.settle();
    Volume volume = cluster.state().volumeByName("data").orElseThrow();
    Node again =
        N2.withMeta(N2.meta().withId(Samples.id("n2 again")))
            .withDescription(
                N2.description().withVolumes(VolumeInventory.of(List.of("data"), List.of())));
    cluster.commit(List.of(new Mutation.Put(volume.boundTo(N2)), new Mutation.Put(again)));
    cluster.settle();
  }

  /** Lets a node report the volume of a slot, and makes the slot's task leave that node. */
  private static void handOverSlotVolume(RecordingCluster cluster) {
    ServiceSpec spec = Samples.spec("cache", 1);
    cluster.commit(List.of(new Mutation.Put(Samples.node("spare"))));
    cluster.request((state, request) -> ServiceAdmission.create(state, request, spec));
    cluster.settle();
    Id service = cluster.state().serviceByName("cache").orElseThrow().id();
    Task task = cluster.state().tasksOfService(service).findFirst().orElseThrow();
    Node node = Optional.ofNullable(task.node()).flatMap(cluster.state()::node).orElseThrow();
    String name =
        SlotVolumeName.of("cache", service, task.slotKey(), task.id(), "/data").toString();
    VolumeInventory inventory = VolumeInventory.of(List.of(name), List.of());
    cluster.observeNode(
        node.withDescription(node.description().withVolumes(inventory)), Duration.ofDays(3));
    cluster.settle();
    cluster.commit(
        List.of(
            new Mutation.Put(
                cluster
                    .state()
                    .node(node.id())
                    .orElseThrow()
                    .withAvailability(Node.Availability.DRAIN))));
    cluster.settle();
  }

  private static void cancelFailover(RecordingCluster cluster) {
    Failover failover = new Failover(Samples.id("round"), Instant.EPOCH, true, false, false, false);
    Volume.Move move = new Volume.Move(N2.id(), Samples.id("failover")).withFailover(failover);
    Volume volume = Volume.bound(Metadata.of(Samples.id("returned"), "returned", Map.of()), N1);
    cluster.commit(List.of(new Mutation.Put(volume.withMove(move))));
    cluster.settle();
  }

  /** Drains the node of a volume whose standby has no node at first. */
  private static void switchOverDrainedVolume(RecordingCluster cluster) {
    Node drained = Samples.node("primary").withAvailability(Node.Availability.DRAIN);
    Node primary =
        drained.withDescription(
            drained.description().withVolumes(VolumeInventory.of(List.of("paired"), List.of())));
    Node standby = Samples.node("standby");
    cluster.commit(
        Samples.create(
            SpecModifier.volume("paired")
                .apply(Samples.spec("paired", 0))
                .withStandby(StandbySpec.every(Duration.ofMinutes(1)))));
    Volume volume = Volume.bound(Metadata.of(Samples.id("paired"), "paired", Map.of()), primary);
    for (Node node : List.of(primary, standby)) {
      cluster.observeNode(node, Duration.ofMinutes(1));
      cluster.commit(List.of(new Mutation.Put(node)));
    }
    cluster.settle();
    cluster.commit(List.of(new Mutation.Put(volume)));
    cluster.settle();
    Standby.Copy copy = new Standby.Copy(standby.id(), "standby", "copy");
    cluster.commit(List.of(new Mutation.Put(volume.withStandby(Standby.NONE.withTarget(copy)))));
    cluster.settle();
  }

  private static void reportMissingStandby(RecordingCluster cluster) {
    ServiceSpec spec =
        SpecModifier.volume("data")
            .apply(Samples.spec("guarded", 0))
            .withStandby(StandbySpec.every(Duration.ofMinutes(1)));
    cluster.commit(Samples.create(spec));
    Volume volume = cluster.state().volumeByName("data").orElseThrow();
    Standby failed = Standby.NONE.withProblem(ReasonCode.NO_ELIGIBLE_NODE.of());
    cluster.commit(List.of(new Mutation.Put(volume.withStandby(failed))));
    cluster.settle();
    cluster.request((state, request) -> ServiceAdmission.remove(state, request, "guarded"));
    cluster.settle();
  }

  private static void runBackupAndReleaseHolds(RecordingCluster cluster) {
    Volume.Hold obsolete = new Volume.Hold(Samples.id("ended"), null);
    Volume unbound = Volume.unbound(Metadata.of(Samples.id("unbound"), "unbound", Map.of()));
    cluster.commit(
        List.of(
            new Mutation.Put(Samples.backup("nightly", "data")),
            new Mutation.Put(cluster.state().volumeByName("data").orElseThrow().withHold(obsolete)),
            new Mutation.Put(unbound.withHold(obsolete))));
    cluster.request((state, request) -> BackupAdmission.run(state, request, "nightly"));
    cluster.settle();
  }

  private static void runTriggeredJob(RecordingCluster cluster) {
    ServiceSpec spec =
        SpecModifier.constraints("node.hostname == none")
            .apply(Samples.spec("report", 1))
            .withMode(new ServiceSpec.Mode.ReplicatedJob(0, 0))
            .withJob(JobSpec.DEFAULTS.withTimeout(Duration.ofSeconds(1)));
    cluster.request((state, request) -> ServiceAdmission.create(state, request, spec));
    cluster.request((state, request) -> JobAdmission.run(state, request, "report"));
    cluster.settle();
    cluster.advanceTime(Duration.ofSeconds(1));
    cluster.settle();
    cluster.request((state, request) -> ServiceAdmission.remove(state, request, "report"));
    cluster.settle();
  }

  private static void addAndRemoveRoute(RecordingCluster cluster) {
    ServiceSpec spec = Samples.spec("site", 1).withRoutes(List.of(Route.of("site.test", 80)));
    cluster.request((state, request) -> ServiceAdmission.create(state, request, spec));
    cluster.settle();
    Metadata meta = Metadata.of(Samples.id("certificate"), "site.test", Map.of());
    cluster.commit(List.of(new Mutation.Put(new RouteCertificate(meta, null, null, null))));
    cluster.request((state, request) -> ServiceAdmission.remove(state, request, "site"));
    cluster.settle();
  }

  private static void holdAddressDespiteConflict(RecordingCluster cluster) {
    Id id = Samples.id("front");
    FloatingAddress address =
        new FloatingAddress(
            Metadata.of(id, "front", Map.of()),
            new FloatingAddress.Spec("10.9.0.1", "", List.of(), null),
            1);
    Node node = Samples.node("holder");
    cluster.commit(List.of(new Mutation.Put(node), new Mutation.Put(address)));
    long version =
        AddressReports.versionOf(
            cluster.state(), cluster.state().floatingAddresses().findAny().orElseThrow());
    FloatingAddressStatus status =
        FloatingAddressStatus.ready(id, version)
            .withHeldSince(Instant.EPOCH)
            .withProblem(ReasonCode.ADDRESS_IN_USE.of("10.9.0.1", ""));
    NodeNetworkStatus network =
        NodeNetworkStatus.healthy(1500).withFloatingAddresses(List.of(status));
    cluster.observeNode(
        node.withDescription(node.description().withNetwork(network)), Duration.ofMinutes(1));
    cluster.settle();
  }

  private static void rebalanceOntoNewNode(RecordingCluster cluster) {
    cluster.request(
        (state, request) -> ServiceAdmission.create(state, request, Samples.spec("wide", 4)));
    cluster.settle();
    Node added = Samples.node("n3");
    cluster.commit(List.of(new Mutation.Put(added)));
    cluster.observeNode(added, Duration.ofDays(30));
    cluster.request((state, request) ->
        RebalanceAdmission.start(request, List.of(ObjectLookup.service(state, "wide"))));
    cluster.settle();
    cluster.request((state, request) -> ServiceAdmission.remove(state, request, "wide"));
    cluster.settle();
  }

  /** Lets a stack expire after a postponement, while another service uses its volume. */
  private static void expireStack(RecordingCluster cluster) {
    Duration ttl = Duration.ofMinutes(1);
    ServiceSpec spec = Samples.spec("pr_web", 0).withLabels(Map.of(Stack.NAMESPACE_LABEL, "pr"));
    DesiredStack desired =
        new DesiredStack("pr", "", List.of(spec), List.of(), List.of(), List.of());
    cluster.request((state, request) ->
        ApplySetAdmission.apply(
            state,
            request,
            DesiredObjects.of(desired),
            StagedPayloads.none(),
            ApplyOptions.defaults().withTtl(ttl)));
    cluster.request((state, request) ->
        ServiceAdmission.create(
            state, request, SpecModifier.volume("pr_data").apply(Samples.spec("guest", 0))));
    Id owner = cluster.state().stackByName("pr").map(Stack::expiry).orElseThrow().owner();
    Node holder = Samples.node("n4");
    VolumeInventory volumes =
        VolumeInventory.of(List.of("pr_data"), List.of()).withOwners(Map.of("pr_data", owner));
    cluster.commit(
        List.of(
            new Mutation.Put(holder.withDescription(holder.description().withVolumes(volumes)))));
    cluster.advanceTime(ttl.multipliedBy(3));
    cluster.restartObservation();
    cluster.settle();
    cluster.advanceTime(ttl);
    cluster.settle();
    cluster.request((state, request) -> ServiceAdmission.remove(state, request, "guest"));
    cluster.settle();
  }

  private static void concludeSync(RecordingCluster cluster) {
    GitSync open = Samples.sync(RolloutOutcome.PROGRESSING);
    cluster.commit(List.of(new Mutation.Put(Samples.source("prod").withSyncs(List.of(open)))));
    cluster.settle();
  }

  private static ServiceSpec withRollbackOnFailure(ServiceSpec spec) {
    return SpecModifier.onFailure(FailureAction.ROLLBACK, 0).apply(spec);
  }

  /** Returns a service whose constraint initially matches no node. */
  private static ServiceSpec unschedulableService() {
    List<String> constraints = List.of("node.labels.disk == ssd");
    return service(
        "shop_lost", 1, "web:1", new TaskSpec.Placement(constraints, List.of(), 0, List.of()));
  }

  /**
   * Returns a service whose tasks are prepared but wait for the service from {@link
   * #unschedulableService}.
   */
  private static ServiceSpec dependentService() {
    ServiceSpec spec = service("shop_waits", 1, "web:1", TaskSpec.Placement.unconstrained());
    return SpecModifier.dependsOn(
            new ServiceSpec.Dependency(
                "shop_lost", ServiceSpec.Dependency.Condition.SERVICE_STARTED, true, false))
        .apply(spec);
  }

  private static ServiceSpec service(
      String name, long replicas, String image, TaskSpec.Placement placement) {
    ServiceSpec sample = Samples.spec(name, replicas);
    TaskSpec task =
        new TaskSpec(
            ContainerSpec.of(image).build(),
            TaskSpec.Resources.none(),
            TaskSpec.RestartPolicy.defaults(),
            placement,
            List.of(),
            0,
            IsolationPolicy.keep());
    return new ServiceSpec(
        name,
        LABELS,
        task,
        sample.mode(),
        sample.update(),
        sample.rollback(),
        sample.endpoint(),
        List.of());
  }
}
