package dev.skep.admission.node;

import dev.skep.admission.decision.AdmissionWarning;
import dev.skep.admission.decision.AdmittedRequest;
import dev.skep.admission.decision.BudgetAdmission;
import dev.skep.admission.decision.ObjectLookup;
import dev.skep.admission.decision.Rejection;
import dev.skep.admission.decision.Request;
import dev.skep.admission.decision.TransactionBuilder;
import dev.skep.admission.diff.FieldDiff;
import dev.skep.admission.service.PlacementAdmission;
import dev.skep.admission.volume.DataLossWarnings;
import dev.skep.api.Id;
import dev.skep.api.model.BudgetOverride;
import dev.skep.api.model.ChangeRisk;
import dev.skep.api.model.Cluster;
import dev.skep.api.model.EventReason;
import dev.skep.api.model.Metadata;
import dev.skep.api.model.Node;
import dev.skep.api.model.Task;
import dev.skep.api.model.TaskSpec.RestartPolicy;
import dev.skep.api.state.ClusterState;
import dev.skep.api.state.FeatureLevel;
import dev.skep.api.state.Mutation;
import dev.skep.api.validation.rules.NetworkRules;
import dev.skep.api.value.Ipv4;
import dev.skep.api.value.Kind;
import dev.skep.api.value.NameRules;
import dev.skep.api.value.SealedValue;
import dev.skep.controllers.health.BudgetForecast;
import dev.skep.controllers.slots.BudgetClaim;
import dev.skep.controllers.slots.DisruptionBudget;
import dev.skep.controllers.slots.SingletonFence;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/** Admission rules for initializing the cluster and for adding, updating and removing nodes. */
public final class NodeAdmission {
  private NodeAdmission() {}

  /** Initializes an empty cluster state by creating the cluster object and the first node. */
  public static AdmittedRequest initialize(
      ClusterState state,
      Request request,
      Cluster.Spec spec,
      Cluster.Trust trust,
      NewNode firstNode) {
    return initialize(state, request, spec, trust, firstNode, null);
  }

  /**
   * Initializes an empty cluster state, with autolock on if an unlock key is given.
   *
   * @param unlockKey the encrypted unlock key, or null
   */
  public static AdmittedRequest initialize(
      ClusterState state,
      Request request,
      Cluster.Spec spec,
      Cluster.Trust trust,
      NewNode firstNode,
      @Nullable SealedValue unlockKey) {
    if (state.cluster().isPresent()) {
      throw Rejection.failedPrecondition("the cluster is already initialized");
    }
    Rejection.check("cluster", NetworkRules.checkPools(spec.addressPools(), spec.subnetSize()));
    checkPorts(spec);
    TransactionBuilder tx = new TransactionBuilder(request, "init");
    Cluster cluster =
        new Cluster(
                Metadata.of(clusterId(request.transaction()), Cluster.NAME, Map.of()), spec, trust)
            .withUnlockKey(unlockKey);
    Node node = nodeOf(firstNode);
    tx.mutate(new Mutation.RaiseFeatureLevel(FeatureLevel.of(node.description())));
    tx.create(cluster);
    tx.create(node);
    return tx.event(
            cluster,
            EventReason.CLUSTER_INITIALIZED,
            "cluster initialized with node " + node.meta().name())
        .build();
  }

  /** Returns the ID of the cluster that the given transaction creates. */
  public static Id clusterId(Id transaction) {
    return Id.derive(transaction, "cluster");
  }

  private static void checkPorts(Cluster.Spec spec) {
    checkPort("data path port", spec.dataPathPort());
    checkPort("encryption port", spec.encryptionPort());
    if (spec.dataPathPort() == spec.encryptionPort()) {
      throw Rejection.invalid(
          "the data path port and the encryption port are both %s; choose different ports"
              .formatted(spec.dataPathPort()));
    }
  }

  private static void checkPort(String name, int port) {
    if (port < Cluster.Spec.MIN_DATA_PATH_PORT || port > Cluster.Spec.MAX_DATA_PATH_PORT) {
      throw Rejection.invalid(
          "invalid %s %s: must be between %s and %s"
              .formatted(
                  name, port, Cluster.Spec.MIN_DATA_PATH_PORT, Cluster.Spec.MAX_DATA_PATH_PORT));
    }
  }

  /** Adds a joining host to the cluster as a node. */
  public static AdmittedRequest admit(ClusterState state, Request request, NewNode desired) {
    if (state.cluster().isEmpty()) {
      throw Rejection.failedPrecondition("the cluster does not exist yet; initialize it first");
    }
    if (state.node(desired.id()).isPresent()) {
      throw Rejection.alreadyExists("node " + desired.id() + " is already a member of the cluster");
    }
    FeatureLevelAdmission.checkNode(state, desired.description());
    Node node = nodeOf(desired);
    if (node.manager() != null) {
      ManagerAddressRules.check(state, node, node.manager());
    }
    TransactionBuilder tx = new TransactionBuilder(request, "join");
    tx.requireAbsent(Kind.NODE, node.id());
    tx.create(node);
    String role = node.role() == Node.Role.MANAGER ? "a manager" : "a worker";
    return tx.event(node, EventReason.NODE_JOINED, "joined as " + role).build();
  }

  /**
   * Rejects the data path address of a joining host if the other nodes use another IP family,
   * because a tunnel needs the same family at both ends. Hostnames are not checked.
   */
  public static void checkDataPathFamily(ClusterState state, String address) {
    String family = family(address);
    List<Node> known =
        state.nodesById().stream()
            .filter(node -> !family(node.dataPathAddress()).isEmpty())
            .toList();
    if (family.isEmpty()
        || known.isEmpty()
        || known.stream().anyMatch(node -> family(node.dataPathAddress()).equals(family))) {
      return;
    }
    Node other = known.getFirst();
    throw Rejection.invalid(
        ("data path address %1$s is an %2$s address, but the cluster uses %3$s for container traffic"
                + " (node %4$s has %5$s); join with --data-path-addr and an %3$s address of this host")
            .formatted(
                address,
                family,
                family(other.dataPathAddress()),
                other.meta().name(),
                other.dataPathAddress()));
  }

  private static String family(String address) {
    return address.contains(":") ? "IPv6" : Ipv4.tryParse(address).isPresent() ? "IPv4" : "";
  }

  /** Returns the hostname of a node, or its ID if another node has the same hostname. */
  private static String unambiguousName(ClusterState state, Node node) {
    String name = node.meta().name();
    return state.nodes().filter(other -> other.meta().name().equals(name)).count() == 1
        ? name
        : node.id().toString();
  }

  /** Returns the node object for a joining host. */
  public static Node nodeOf(NewNode desired) {
    return new Node(
        Metadata.of(desired.id(), desired.description().hostname(), Map.of()),
        desired.role(),
        desired.availability(),
        // The first session adds the names if the feature level permits them.
        desired.description().withNamedResources(Map.of()).withHostPaths(null),
        desired.role() == Node.Role.MANAGER ? desired.manager().orElse(null) : null,
        Node.Status.unknown(),
        desired.role() == Node.Role.MANAGER ? null : desired.manager().orElse(null),
        null,
        "");
  }

  /** Announces that skepd on a node will restart, or ends that announcement. */
  public static AdmittedRequest setRestarting(
      ClusterState state, Request request, String reference, boolean restarting) {
    Node node = ObjectLookup.node(state, reference);
    TransactionBuilder tx = new TransactionBuilder(request, "cluster upgrade");
    if (restarting || node.restartAnnouncedAt() != null) {
      Node updated = node.withRestartAnnouncedAt(restarting ? request.receivedAt() : null);
      tx.update(node, updated, false, List.of());
      tx.event(
          node,
          EventReason.NODE_UPDATED,
          "planned restart " + (restarting ? "announced" : "ended"));
    }
    return tx.build();
  }

  /** Changes a node's role, availability, labels or dedication. */
  public static AdmittedRequest update(
      ClusterState state, Request request, String reference, NodeUpdate update) {
    return update(state, request, reference, update, false);
  }

  /**
   * Updates a node. Rejects a drain that a disruption budget would block until an operator acts.
   *
   * @param ignoreBudget whether the node's drain, even one in progress, ignores disruption budgets
   */
  public static AdmittedRequest update(
      ClusterState state,
      Request request,
      String reference,
      NodeUpdate update,
      boolean ignoreBudget) {
    Node node = ObjectLookup.node(state, reference);
    Map<String, String> labels = new TreeMap<>(node.meta().labels());
    labels.putAll(update.labelsToAdd());
    update.labelsToRemove().forEach(labels::remove);
    Rejection.check(
        update.dedicated().filter(name -> !name.isEmpty()).flatMap(NameRules::validateDedication));
    Node updated =
        node.withAvailability(update.availability().orElse(node.availability()))
            .withRole(update.role().orElse(node.role()))
            .withDedicated(update.dedicated().orElse(node.dedicated()))
            .withMeta(node.meta().withLabels(labels));
    updated = BudgetOverride.revokeIfEnded(node, updated);
    TransactionBuilder tx = new TransactionBuilder(request, "node update");
    boolean drained = updated.availability() == Node.Availability.DRAIN;
    if (ignoreBudget && !drained) {
      throw Rejection.invalid("--ignore-budget applies only to a drain; add --availability drain");
    } else if (ignoreBudget && !BudgetOverride.covers(updated)) {
      updated = BudgetOverride.grant(updated);
      BudgetAdmission.recordOverride(tx, node, "the drain");
    } else if (drained && node.availability() != Node.Availability.DRAIN) {
      requireDrainable(state, request, node, false);
    }
    if (updated.equals(node)) {
      tx.reportUnchanged(node);
      return tx.build();
    }
    ManagerAdmission.checkRole(state, node, updated.role(), tx);
    PinnedTaskWarnings.checkUpdate(state, tx, node, updated);
    tx.update(node, updated, false, FieldDiff.changed(node, updated));
    PlacementAdmission.check(state, tx);
    return tx.event(node, EventReason.NODE_UPDATED, String.join(", ", differences(node, updated)))
        .build();
  }

  /**
   * Rejects the drain of a node if a disruption budget would block it until an operator acts.
   *
   * @param movesVolumes whether the pinned volumes are moved first
   */
  public static void requireDrainable(
      ClusterState state, Request request, Node node, boolean movesVolumes) {
    String name = unambiguousName(state, node);
    BudgetAdmission.requireNone(
        new BudgetForecast(state, request.receivedAt()).findDrainObstacle(node, movesVolumes),
        "drain node " + name,
        "skep node drain --ignore-budget " + (movesVolumes ? "--move-volumes " : "") + name);
  }

  /**
   * Returns a human-readable description of each difference between two versions of a node, for use
   * in events.
   */
  public static List<String> differences(Node before, Node after) {
    List<String> differences = new ArrayList<>();
    if (before.role() != after.role()) {
      differences.add("role set to " + after.role().name().toLowerCase(Locale.ROOT));
    }
    if (before.availability() != after.availability()) {
      differences.add(
          "availability set to " + after.availability().name().toLowerCase(Locale.ROOT));
    }
    if (!before.dedicated().equals(after.dedicated())) {
      differences.add(
          after.dedicated().isEmpty()
              ? "no longer dedicated"
              : "dedicated to " + after.dedicated());
    }
    Map<String, String> old = before.meta().labels();
    Map<String, String> now = after.meta().labels();
    now.forEach((key, value) -> {
      if (!value.equals(old.get(key))) {
        differences.add("label " + key + " set to " + value);
      }
    });
    old.keySet().stream()
        .filter(key -> !now.containsKey(key))
        .forEach(key -> differences.add("label " + key + " removed"));
    return differences;
  }

  /**
   * Removes a node and deletes its tasks, so that no references to the node remain. This frees
   * their slots, and replacement tasks are scheduled on other nodes.
   *
   * <p>Two kinds of tasks are kept: completed tasks of a replicated job or of a service that is not
   * restarted, which must not run again, and singleton tasks whose lease has not expired, because
   * they may still be running on the node.
   *
   * @param force whether to remove the node even if it is not down; a manager is never removed
   */
  public static AdmittedRequest remove(
      ClusterState state, Request request, String reference, boolean force) {
    return remove(state, request, reference, force, false);
  }

  /**
   * Removes a node like {@link #remove(ClusterState, Request, String, boolean)}.
   *
   * @param ignoreBudget whether to stop the tasks of a ready node regardless of their disruption
   *     budgets
   */
  public static AdmittedRequest remove(
      ClusterState state, Request request, String reference, boolean force, boolean ignoreBudget) {
    Node node = ObjectLookup.nodeToRemove(state, reference, force);
    if (node.role() == Node.Role.MANAGER) {
      throw Rejection.failedPrecondition(
          ("node %s is a cluster manager and is a member of the raft cluster. It must be demoted"
                  + " to worker before removal")
              .formatted(node.id()),
          "Run 'skep node demote %s' first.".formatted(unambiguousName(state, node)));
    }
    if (node.status().state() != Node.State.DOWN && !force) {
      throw Rejection.failedPrecondition(
          "node " + node.id() + " is not down and can't be removed",
          "Run 'skep node rm --drain %s' to move its tasks first. To remove it while they run, use --force."
              .formatted(unambiguousName(state, node)));
    }
    TransactionBuilder tx = new TransactionBuilder(request, "node rm");
    BudgetClaim claim = new BudgetClaim(state, request.receivedAt());
    List<Task> members = DisruptionBudget.tasksOn(state, node.id());
    if (ignoreBudget) {
      claim.stop(members);
      BudgetAdmission.recordOverride(tx, node, "the removal");
    } else if (node.status().state() == Node.State.READY) {
      String name = unambiguousName(state, node);
      BudgetAdmission.requireNone(
          claim.tryStop(members),
          "remove node " + name,
          "skep node rm --force --ignore-budget " + name);
    }
    BudgetAdmission.claim(tx, claim);
    state
        .tasksOnNode(node.id())
        .filter(task -> !completesSlot(state, task))
        .filter(task -> !SingletonFence.mayHoldLease(state, task))
        .map(task -> task.id())
        .sorted()
        .forEach(task -> tx.mutate(new Mutation.Delete(Kind.TASK, task)));
    DataLossWarnings.ofNodeRemoval(state, node).forEach(tx::warn);
    if (node.status().state() != Node.State.READY
        && state.floatingAddresses().anyMatch(it -> node.floatingAddress(it.id()).isPresent())) {
      tx.warn(
          new AdmissionWarning(
              ChangeRisk.ADDRESS_TAKEOVER,
              "node %s is not connected, and can keep floating addresses if its host still runs; power it off, or stop skepd and run 'skepd --cleanup' there"
                  .formatted(node.meta().name()),
              false));
    }
    tx.delete(node);
    return tx.event(node, EventReason.NODE_REMOVED, "removed" + (force ? " with --force" : ""))
        .build();
  }

  private static boolean completesSlot(ClusterState state, Task task) {
    return task.slotNode() == null
        && task.hasCompleted()
        && (task.isCompletion()
            || state
                .spec(task.service())
                .filter(spec -> spec.restart().condition() != RestartPolicy.Condition.ANY)
                .isPresent());
  }
}
