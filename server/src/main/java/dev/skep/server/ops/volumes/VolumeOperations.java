package dev.skep.server.ops.volumes;

import dev.skep.admission.decision.AdmittedRequest;
import dev.skep.admission.decision.ObjectLookup;
import dev.skep.admission.decision.Rejection;
import dev.skep.admission.decision.Request;
import dev.skep.admission.volume.DataLossWarnings;
import dev.skep.admission.volume.MoveAdmission;
import dev.skep.admission.volume.SwitchoverAdmission;
import dev.skep.admission.volume.VolumeAdmission;
import dev.skep.admission.volume.VolumeLookup;
import dev.skep.admission.volume.VolumeReference;
import dev.skep.api.Id;
import dev.skep.api.model.Node;
import dev.skep.api.model.Volume;
import dev.skep.api.state.ClusterState;
import dev.skep.api.state.Mutation;
import dev.skep.api.state.SlotVolumes;
import dev.skep.api.store.Leadership;
import dev.skep.api.store.Store;
import dev.skep.api.value.StoredVolume;
import dev.skep.api.volume.IncompleteCopies;
import dev.skep.api.volume.VolumeMoves;
import dev.skep.api.volume.VolumeOperation.Relocation;
import dev.skep.api.wire.rest.VolumeView;
import dev.skep.api.wire.rest.VolumeView.MoveStatus;
import dev.skep.controllers.volume.RemovalPlanner;
import dev.skep.server.cluster.store.AdmissionFunction;
import dev.skep.server.cluster.store.SubmitResult;
import dev.skep.server.leader.volume.NodeVolumes;
import dev.skep.server.ops.access.Authorizer;
import dev.skep.server.ops.access.ChangeRequest;
import dev.skep.server.ops.access.ImpactReview;
import dev.skep.server.ops.access.Permission;
import dev.skep.server.ops.daemons.NodeApiClient;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Predicate;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/** Lists, moves, releases and removes the named local volumes of all nodes. */
public final class VolumeOperations {
  /** The names that the engine's local volume driver accepts. */
  private static final Pattern NAME = Pattern.compile("[a-zA-Z0-9][a-zA-Z0-9_.-]{0,254}");

  /** Maximum time that a removal waits for the node to report its new inventory. */
  private static final Duration INVENTORY_TIMEOUT = Duration.ofSeconds(5);

  private static final Duration POLL_INTERVAL = Duration.ofMillis(50);

  private static final Duration LEADER_TIMEOUT = Duration.ofSeconds(3);

  private final Authorizer authorizer;
  private final NodeVolumes.Connector connector;
  private final NodeApiClient daemons;
  private final InstantSource clock;

  public VolumeOperations(
      Authorizer authorizer,
      NodeVolumes.Connector connector,
      NodeApiClient daemons,
      InstantSource clock) {
    this.clock = clock;
    this.daemons = daemons;
    this.authorizer = authorizer;
    this.connector = connector;
  }

  /** Returns the name of the volume that a {@link VolumeReference} identifies. */
  public String resolve(String reference) {
    return VolumeReference.isMount(reference)
        ? VolumeReference.resolve(
            authorizer.cluster(Permission.CLUSTER_READ).store().state(), reference)
        : reference;
  }

  /**
   * Returns all volumes.
   *
   * @param fresh whether to read the latest state, which requires a quorum
   * @param sizes whether to query the nodes for the sizes, which can take many seconds
   */
  public CompletionStage<List<VolumeView>> list(boolean fresh, boolean sizes) {
    Store store = authorizer.cluster(Permission.CLUSTER_READ).store();
    return blocking(() -> views(fresh ? latest(store) : store.state(), _ -> sizes).all());
  }

  /** Returns one volume. See {@link #list} for the parameters. */
  public CompletionStage<VolumeView> inspect(String name, boolean fresh, boolean sizes) {
    Store store = authorizer.cluster(Permission.CLUSTER_READ).store();
    return blocking(() -> {
      ClusterState state = fresh ? latest(store) : store.state();
      // Only its engine shows the download of a restore.
      List<Node> downloads =
          IncompleteCopies.all(state).stream()
              .filter(copy -> copy.name().equals(name) && state.volumeByName(name).isEmpty())
              .map(IncompleteCopies.IncompleteCopy::node)
              .toList();
      VolumeView view =
          views(
                  state,
                  node ->
                      downloads.contains(node)
                          || (sizes && !node.description().lacksLocalVolume(name)))
              .of(name);
      if (view.copies().isEmpty()) {
        throw VolumeLookup.notFound(state, name);
      }
      return view;
    });
  }

  private VolumeViews views(ClusterState state, Predicate<Node> measured)
      throws InterruptedException {
    List<Node> nodes =
        state
            .nodes()
            .filter(node -> node.status().state() != Node.State.DOWN && measured.test(node))
            .toList();
    // Measuring can take longer than a standby copy in this state stays current.
    Instant now = clock.instant();
    return new VolumeViews(state, VolumeSizes.measure(connector, nodes), now);
  }

  /** Returns the operations that promote standby copies. */
  public FailoverOperations failovers() {
    return new FailoverOperations(authorizer);
  }

  /** Starts a move, which the leader performs in the background. */
  public CompletionStage<VolumeView.Outcome> move(
      String name,
      String node,
      boolean replace,
      long bytesPerSecond,
      boolean force,
      boolean ignoreBudget) {
    ChangeRequest change = authorizer.change().withForce(force);
    AdmissionFunction start =
        checkingRules(startMove(name, node, replace, bytesPerSecond, ignoreBudget), node);
    return blocking(() -> {
      checkEngines(latest(change.cluster().store()), start);
      SubmitResult result = change.submitConfirmed(start).toCompletableFuture().join();
      ClusterState state = result.committed().state();
      List<String> obstacles = VolumeImpact.ofMove(state, name, ObjectLookup.node(state, node));
      return new VolumeView.Outcome(
          new VolumeViews(state, VolumeSizes.NONE).of(name),
          ImpactReview.unconfirmedWarnings(result.admitted(), obstacles),
          !obstacles.isEmpty());
    });
  }

  /** Starts a move to the node of a volume's standby, or returns the one that is in progress. */
  public CompletionStage<VolumeView.Outcome> switchOver(String name, boolean ignoreBudget) {
    ChangeRequest change = authorizer.change();
    AdmissionFunction start =
        (state, request) -> SwitchoverAdmission.start(state, request, name, ignoreBudget);
    return blocking(() -> {
      checkEngines(latest(change.cluster().store()), start);
      SubmitResult result = change.submitConfirmed(start).toCompletableFuture().join();
      return outcome(
          result.committed().state(),
          name,
          ImpactReview.unconfirmedWarnings(result.admitted(), List.of()));
    });
  }

  /** Returns the operation that starts a move if its services can run on the target. */
  static AdmissionFunction startMove(
      String name, String node, boolean replace, long bytesPerSecond, boolean ignoreBudget) {
    return (state, request) -> {
      AdmittedRequest admitted =
          MoveAdmission.start(state, request, name, node, replace, bytesPerSecond, ignoreBudget);
      for (Mutation mutation : admitted.transaction().mutations()) {
        if (mutation instanceof Mutation.Put(Volume volume)) {
          VolumeImpact.requireEligible(state, volume.name(), ObjectLookup.node(state, node));
        }
      }
      return admitted;
    };
  }

  /** A drain does not use this check, because its moves can depend on each other. */
  private static AdmissionFunction checkingRules(AdmissionFunction start, String node) {
    return (state, request) -> {
      AdmittedRequest admitted = start.evaluate(state, request);
      List<String> moved =
          admitted.transaction().mutations().stream()
              .flatMap(it ->
                  it instanceof Mutation.Put(Volume volume) && volume.isRelocating()
                      ? Stream.of(volume.name())
                      : Stream.empty())
              .toList();
      return admitted.withWarnings(
          Stream.concat(
                  admitted.warnings().stream(),
                  VolumeImpact.checkRules(state, moved, ObjectLookup.node(state, node)).stream())
              .toList());
    };
  }

  /** Checks the engines of a new move, so that a move that cannot succeed is rejected. */
  void checkEngines(ClusterState state, AdmissionFunction start) {
    AdmittedRequest preview = start.evaluate(state, new Request(new Id(0, 0), state.time(), ""));
    for (Mutation mutation : preview.transaction().mutations()) {
      if (mutation instanceof Mutation.Put(Volume volume)
          && volume.node() != null
          && volume.isRelocating()) {
        String name = volume.name();
        try (NodeVolumes source = connect(state, volume.node());
            NodeVolumes target = connect(state, Relocation.of(volume).orElseThrow().target())) {
          source.requireMovable(name);
          source.requireNoStandaloneContainer(name);
          target.requireRemovable(name);
        }
      }
    }
  }

  /**
   * Returns the leader's status of a volume's move.
   *
   * @param local whether to use this manager's memory even if it is not the leader
   */
  public CompletionStage<MoveStatus> moveStatus(String name, boolean local) {
    Store store = authorizer.cluster(Permission.CLUSTER_READ).store();
    ClusterState state = store.state();
    Optional<String> first =
        state
            .volumeByName(name)
            .flatMap(Relocation::of)
            .map(move -> VolumeMoves.of(state, move.attempt()).getFirst().name());
    Leadership.View leadership = store.leadership().view();
    if (first.isEmpty() || local || leadership.isSelf() || leadership.leader().isEmpty()) {
      return CompletableFuture.completedStage(
          first
              .flatMap(volume -> authorizer.node(Permission.CLUSTER_READ).moveStatus(volume))
              .orElse(MoveStatus.UNKNOWN));
    }
    var query =
        new NodeApiClient.Query<>(
            "/volumes/" + first.get() + "/move?local=true",
            MoveStatus.class,
            "move status",
            LEADER_TIMEOUT);
    return daemons.get(leadership.leader().get(), query).exceptionally(_ -> MoveStatus.UNKNOWN);
  }

  /** Cancels a move. The volume stays on its node, and its tasks start again. */
  public CompletionStage<VolumeView.Outcome> cancelMove(String name) {
    return authorizer
        .change()
        .submit((state, request) -> MoveAdmission.cancel(state, request, name))
        .thenApplyAsync(
            result -> outcome(result.committed().state(), name, List.of()),
            Thread::startVirtualThread);
  }

  /** Gives up a volume on a lost node. Without {@code force}, that must not abandon any data. */
  public CompletionStage<VolumeView.Outcome> release(String name, boolean force) {
    ChangeRequest change = authorizer.change().withForce(force);
    return blocking(() -> {
      ClusterState state =
          commit(change, (latest, request) -> VolumeAdmission.release(latest, request, name));
      List<Id> released = state.volumeByName(name).map(Volume::releasedNodes).orElse(List.of());
      String next =
          SlotVolumes.findLatestCopy(state, name)
              .map(node ->
                  "the next task starts with a new volume, and volume %s keeps its data on node %s"
                      .formatted(name, node.meta().name()))
              .orElseGet(() -> DataLossWarnings.describeNextTask(state, name, released));
      return outcome(state, name, List.of(next));
    });
  }

  /**
   * Deletes the data of a volume.
   *
   * @param node the node whose copy to delete, or an empty string if only one node has the volume
   * @param all whether to delete the copies on all nodes
   * @param force whether to delete a copy whose data a service may still need
   */
  public CompletionStage<VolumeView.Outcome> remove(
      String name, String node, boolean all, boolean force) {
    ChangeRequest change = authorizer.change();
    checkName(name);
    Store store = change.cluster().store();
    return blocking(() -> {
      ClusterState admitted = latest(store);
      RemovalPlanner planner = new RemovalPlanner(admitted, name);
      List<Node> nodes = VolumeAdmission.selectForRemoval(admitted, name, node, all, force);
      for (Node holder : planner.order(nodes)) {
        deleteData(store, planner, holder, force);
        commit(
            change,
            (state, request) -> VolumeAdmission.recordRemoval(state, request, name, holder));
      }
      return outcome(awaitInventories(store, name, nodes), name, List.of());
    });
  }

  static void checkName(String name) {
    if (!NAME.matcher(name).matches()) {
      throw Rejection.invalid(
          "invalid volume name: only letters, digits, '_', '.' and '-' are allowed");
    }
  }

  private void deleteData(Store store, RemovalPlanner planner, Node node, boolean force) {
    String name = planner.name();
    String host = node.meta().name();
    try (NodeVolumes volumes = new NodeVolumes(connector, node)) {
      Optional<StoredVolume> observed = volumes.get(engine -> engine.inspect(name));
      ClusterState latest = latest(store);
      VolumeAdmission.selectForRemoval(latest, name, node.id().toString(), false, force);
      switch (planner.plan(latest, node.id(), observed)) {
        case RemovalPlanner.Delete(StoredVolume volume) ->
            volumes.run(engine -> engine.removeIfUnchanged(volume));
        case RemovalPlanner.Forget _ -> {}
        case RemovalPlanner.NotFound _ ->
            throw Rejection.notFound("node %s has no local volume named %s".formatted(host, name));
        case RemovalPlanner.Changed _ ->
            throw Rejection.failedPrecondition(
                "volume %s has just changed, so its copy on node %s was not deleted"
                    .formatted(name, host),
                "Check its copies with 'skep describe volume %s', and repeat the command."
                    .formatted(name));
      }
    }
  }

  /** Waits briefly for the inventories, so that the next command does not see a deleted copy. */
  private static ClusterState awaitInventories(Store store, String name, List<Node> nodes)
      throws InterruptedException {
    long start = System.nanoTime();
    while (System.nanoTime() - start < INVENTORY_TIMEOUT.toNanos()
        && nodes.stream()
            .flatMap(node -> store.state().node(node.id()).stream())
            .anyMatch(node -> node.description().hasLocalVolume(name))) {
      Thread.sleep(POLL_INTERVAL);
    }
    return store.state();
  }

  private NodeVolumes connect(ClusterState state, Id node) {
    return new NodeVolumes(connector, state.node(node).orElseThrow());
  }

  private static VolumeView.Outcome outcome(
      ClusterState state, String name, List<String> warnings) {
    return new VolumeView.Outcome(
        new VolumeViews(state, VolumeSizes.NONE).of(name), warnings, false);
  }

  private static ClusterState commit(ChangeRequest change, AdmissionFunction admission) {
    return change.submitConfirmed(admission).toCompletableFuture().join().committed().state();
  }

  static ClusterState latest(Store store) {
    return store.latest().toCompletableFuture().join();
  }

  /** Runs a blocking operation on its own thread, because engine calls can take minutes. */
  static <T> CompletionStage<T> blocking(Callable<T> operation) {
    CompletableFuture<T> result = new CompletableFuture<>();
    Thread.startVirtualThread(() -> {
      try {
        result.complete(operation.call());
      } catch (Exception e) {
        result.completeExceptionally(e);
      }
    });
    return result;
  }
}
