package dev.skep.admission;

import dev.skep.admission.applyset.ApplyOptions;
import dev.skep.admission.applyset.ApplySetAdmission;
import dev.skep.admission.applyset.ObjectName;
import dev.skep.admission.decision.AdmissionResult;
import dev.skep.admission.decision.AdmittedRequest;
import dev.skep.admission.decision.ObjectLookup;
import dev.skep.admission.decision.RejectedException;
import dev.skep.admission.decision.Rejection;
import dev.skep.admission.decision.Request;
import dev.skep.admission.decision.TransactionBuilder;
import dev.skep.admission.network.NetworkAdmission;
import dev.skep.admission.node.ClusterAdmission;
import dev.skep.admission.node.ManagerAddressRules;
import dev.skep.admission.node.ManagerAdmission;
import dev.skep.admission.node.NewNode;
import dev.skep.admission.node.NodeAdmission;
import dev.skep.admission.node.NodeUpdate;
import dev.skep.admission.notification.NotificationAdmission;
import dev.skep.admission.payload.NewPayload;
import dev.skep.admission.payload.PayloadAdmission;
import dev.skep.admission.payload.StagedPayloads;
import dev.skep.admission.registry.RegistryAdmission;
import dev.skep.admission.registry.StagedLogins;
import dev.skep.admission.service.ServiceAdmission;
import dev.skep.admission.service.ServiceEdit;
import dev.skep.admission.stack.StackAdmission;
import dev.skep.api.Id;
import dev.skep.api.intent.DesiredNetwork;
import dev.skep.api.intent.DesiredObjects;
import dev.skep.api.model.Blob;
import dev.skep.api.model.Cluster;
import dev.skep.api.model.Metadata;
import dev.skep.api.model.Node;
import dev.skep.api.model.Notification;
import dev.skep.api.model.Resource;
import dev.skep.api.model.ServiceSpec;
import dev.skep.api.state.ClusterState;
import dev.skep.api.value.Kind;
import dev.skep.api.value.RegistryName;
import dev.skep.api.value.SealedValue;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.function.Supplier;
import java.util.function.UnaryOperator;

/**
 * Entry point for all admission operations. Each operation takes a cluster state and a request, and
 * returns a transaction or a rejection without side effects. Objects are referenced by name or ID,
 * as users specify them. A reference to an unknown object results in a rejection.
 */
public final class Admission {
  private Admission() {}

  /** Runs an admission operation and converts a thrown rejection into a return value. */
  private static AdmissionResult decide(Supplier<AdmittedRequest> operation) {
    try {
      return operation.get();
    } catch (RejectedException rejected) {
      return rejected.rejection();
    }
  }

  /** Initializes an empty cluster state by creating the cluster object and the first node. */
  public static AdmissionResult initialize(
      ClusterState state,
      Request request,
      Cluster.Spec spec,
      Cluster.Trust trust,
      NewNode firstNode) {
    return decide(() -> NodeAdmission.initialize(state, request, spec, trust, firstNode));
  }

  /** Returns the ID that {@link #initialize} assigns to the cluster in the given transaction. */
  public static Id clusterId(Id transaction) {
    return NodeAdmission.clusterId(transaction);
  }

  /** Updates the cluster's settings and labels. */
  public static AdmissionResult updateCluster(
      ClusterState state, Request request, UnaryOperator<Cluster> edit) {
    return decide(() -> {
      Cluster cluster = state.cluster().orElseThrow();
      return ClusterAdmission.update(request, cluster, edit.apply(cluster));
    });
  }

  /** Adds a joining host to the cluster as a node. */
  public static AdmissionResult admitNode(ClusterState state, Request request, NewNode node) {
    return decide(() -> NodeAdmission.admit(state, request, node));
  }

  /** Changes a node's role, availability or labels. */
  public static AdmissionResult updateNode(
      ClusterState state, Request request, String node, NodeUpdate update) {
    return decide(
        () -> NodeAdmission.update(state, request, ObjectLookup.node(state, node), update));
  }

  /**
   * Makes a manager that is leaving the cluster a worker. Unlike a regular demotion, this is never
   * rejected.
   */
  public static AdmissionResult stepDown(ClusterState state, Request request, Id node) {
    return decide(() -> ManagerAdmission.stepDown(state, request, node));
  }

  /** Records that a demoted node is no longer a Raft member. */
  public static AdmissionResult retireManager(ClusterState state, Request request, Id node) {
    return decide(() -> ManagerAdmission.retire(state, request, node));
  }

  /** Records the Raft and API addresses that a promoted node uses as a manager. */
  public static AdmissionResult registerManagerAddresses(
      ClusterState state, Request request, Id node, Node.Manager addresses) {
    return decide(() -> ManagerAdmission.registerAddresses(state, request, node, addresses));
  }

  /**
   * Reverts the promotion of a node that cannot serve as a manager at its advertised addresses, and
   * records the reason in an event.
   */
  public static AdmissionResult rejectPromotion(
      ClusterState state, Request request, Id node, String reason) {
    return decide(() -> ManagerAdmission.rejectPromotion(state, request, node, reason));
  }

  /** Records whether the leader can replicate the Raft log to a manager. */
  public static AdmissionResult recordManagerReachability(
      ClusterState state, Request request, Id node, boolean reachable) {
    return decide(() -> ManagerAdmission.recordReachability(state, request, node, reachable));
  }

  /**
   * Records the delivery progress and the current error of each notification, and emits an event
   * when deliveries start to fail. Notifications that were deleted or changed in the meantime are
   * skipped.
   */
  public static AdmissionResult recordDeliveries(
      ClusterState state, Request request, List<Notification> notifications) {
    return decide(() -> NotificationAdmission.recordDeliveries(state, request, notifications));
  }

  /**
   * Returns whether a manager currently counts toward the quorum, according to the cluster state.
   */
  public static boolean countsTowardQuorum(ClusterState state, Node manager) {
    return ManagerAdmission.countsTowardQuorum(state, manager);
  }

  /**
   * Checks whether a host can serve as a manager at its advertised addresses.
   *
   * @return the rejection, or empty if the addresses are acceptable
   */
  public static Optional<Rejection> checkManagerAddresses(ClusterState state, NewNode desired) {
    try {
      desired
          .manager()
          .ifPresent(addresses ->
              ManagerAddressRules.check(state, NodeAdmission.nodeOf(desired), addresses));
      return Optional.empty();
    } catch (RejectedException rejected) {
      return Optional.of(rejected.rejection());
    }
  }

  /**
   * Demotes all managers except {@code self}. Used for disaster recovery after the other managers
   * have been lost permanently.
   */
  public static AdmissionResult demoteOtherManagers(ClusterState state, Request request, Id self) {
    return decide(() -> ManagerAdmission.demoteOthers(state, request, self));
  }

  /** Replaces the join token secret for a node role. */
  public static AdmissionResult rotateJoinToken(
      ClusterState state, Request request, Node.Role role, SealedValue secret) {
    return decide(() -> ManagerAdmission.rotateJoinToken(state, request, role, secret));
  }

  /**
   * Removes a node from the cluster, together with the tasks that are still assigned to it.
   * Managers cannot be removed.
   *
   * @param force whether to remove the node even if it is not down
   */
  public static AdmissionResult removeNode(
      ClusterState state, Request request, String node, boolean force) {
    return decide(
        () -> NodeAdmission.remove(state, request, ObjectLookup.node(state, node), force));
  }

  /**
   * Applies manifests in a single transaction. Stacks are always applied; other objects are applied
   * only if the options name an apply set. Applying the same manifests again changes nothing.
   */
  public static AdmissionResult apply(
      ClusterState state,
      Request request,
      DesiredObjects desired,
      StagedPayloads staged,
      ApplyOptions options) {
    return decide(() -> ApplySetAdmission.apply(state, request, desired, staged, options));
  }

  /**
   * Removes objects that an apply set created, in a single transaction. If terminating services
   * still use an object, its deletion is deferred until they have been deleted. For nodes and the
   * cluster, only the labels that the set owns are removed.
   *
   * @param objects the objects to remove; objects that do not exist are ignored
   */
  public static AdmissionResult removeFromSet(
      ClusterState state, Request request, String set, List<ObjectName> objects) {
    return decide(() -> ApplySetAdmission.remove(state, request, set, objects));
  }

  /**
   * Rolls a stack back to an earlier revision in a single transaction. The result is recorded as a
   * new revision.
   *
   * @param targetRevision the number of the target revision, or empty for the previous revision
   */
  public static AdmissionResult rollbackStack(
      ClusterState state, Request request, String stack, OptionalLong targetRevision) {
    return decide(() ->
        StackAdmission.rollback(state, request, ObjectLookup.stack(state, stack), targetRevision));
  }

  /** Removes a stack and all objects that it created. */
  public static AdmissionResult removeStack(ClusterState state, Request request, String stack) {
    return decide(() -> StackAdmission.remove(state, request, stack));
  }

  /**
   * Schedules the remaining objects of a stack that has no services for removal. They are deleted
   * as soon as the stack's last tasks have terminated.
   *
   * @param kind the kind of the stack object that {@code ref} identifies
   */
  public static AdmissionResult removeStackLeftovers(
      ClusterState state, Request request, Kind kind, String ref) {
    return decide(() ->
        StackAdmission.removeLeftovers(
            state, request, ObjectLookup.named(state, kind, Resource.class, ref)));
  }

  /**
   * Deletes the record of a stack whose objects have all been removed individually through the
   * Docker API.
   */
  public static AdmissionResult deleteStackRecord(
      ClusterState state, Request request, String stack) {
    return decide(() -> StackAdmission.deleteRecord(state, request, stack));
  }

  /**
   * Creates a standalone service, that is, one that is not defined in a stack file. A name is
   * generated if the spec has none.
   */
  public static AdmissionResult createService(
      ClusterState state, Request request, ServiceSpec desired) {
    return decide(() -> ServiceAdmission.create(state, request, desired));
  }

  /**
   * Updates a service. Tasks that already match the new spec are not replaced, and a paused update
   * is resumed. The name and the mode of the service cannot be changed.
   */
  public static AdmissionResult updateService(
      ClusterState state, Request request, String service, ServiceEdit edit) {
    return decide(
        () -> ServiceAdmission.update(state, request, ObjectLookup.service(state, service), edit));
  }

  /**
   * Updates a service like {@link #updateService}, but increments its version even if nothing
   * changes, as Swarm clients expect.
   */
  public static AdmissionResult touchService(
      ClusterState state, Request request, String service, ServiceEdit edit) {
    AdmissionResult result = updateService(state, request, service, edit);
    return result instanceof AdmittedRequest admitted && admitted.changesNothing()
        ? decide(() -> ServiceAdmission.touch(request, ObjectLookup.service(state, service)))
        : result;
  }

  /** Changes the replica count of a service. */
  public static AdmissionResult scale(
      ClusterState state, Request request, String service, long replicas) {
    return decide(() ->
        ServiceAdmission.scale(state, request, ObjectLookup.service(state, service), replicas));
  }

  /**
   * Reverts a service to its previous spec, using its rollback policy. A second rollback undoes the
   * first.
   */
  public static AdmissionResult rollbackService(
      ClusterState state, Request request, String service) {
    return decide(
        () -> ServiceAdmission.rollback(state, request, ObjectLookup.service(state, service)));
  }

  /** Removes a service; its tasks stop in the background. */
  public static AdmissionResult removeService(ClusterState state, Request request, String service) {
    return decide(() -> ServiceAdmission.remove(request, ObjectLookup.service(state, service)));
  }

  /**
   * Creates a standalone secret or config from content previously stored with {@link #stageBlob}.
   */
  public static AdmissionResult createPayload(
      ClusterState state, Request request, NewPayload desired) {
    return decide(() -> PayloadAdmission.create(state, request, desired));
  }

  /** Replaces the labels of a secret or config. No other field can be changed. */
  public static AdmissionResult relabelPayload(
      Request request, Resource payload, Map<String, String> labels) {
    return decide(() -> PayloadAdmission.relabel(request, payload, labels));
  }

  /** Removes a secret. The request is rejected if the secret is in use. */
  public static AdmissionResult removeSecret(ClusterState state, Request request, String secret) {
    return decide(
        () -> PayloadAdmission.remove(state, request, ObjectLookup.secret(state, secret)));
  }

  /** Removes a config. The request is rejected if the config is in use. */
  public static AdmissionResult removeConfig(ClusterState state, Request request, String config) {
    return decide(
        () -> PayloadAdmission.remove(state, request, ObjectLookup.config(state, config)));
  }

  /**
   * Stores encrypted content as an unreferenced blob with the ID {@link #blobId}. This is the only
   * operation that emits no event, because it merely prepares for a later request.
   */
  public static AdmissionResult stageBlob(Request request, SealedValue content) {
    TransactionBuilder tx = new TransactionBuilder(request, "stage");
    tx.create(new Blob(Metadata.of(blobId(request.transaction()), "", Map.of()), content));
    return tx.build();
  }

  /** Returns the ID that {@link #stageBlob} assigns to the blob in the given transaction. */
  public static Id blobId(Id transaction) {
    return Id.derive(transaction, "blob");
  }

  /** Stores cluster-wide credentials for pulling images from a registry. */
  public static AdmissionResult logInToRegistry(
      ClusterState state, Request request, RegistryName registry, StagedLogins logins) {
    return decide(() -> RegistryAdmission.login(state, request, registry, logins));
  }

  /** Removes all stored credentials for a registry. */
  public static AdmissionResult logOutOfRegistry(
      ClusterState state, Request request, RegistryName registry) {
    return decide(() -> RegistryAdmission.logout(state, request, registry));
  }

  /** Creates a network that does not belong to a stack. */
  public static AdmissionResult createNetwork(
      ClusterState state, Request request, DesiredNetwork desired) {
    return decide(() -> NetworkAdmission.create(state, request, desired));
  }

  /** Removes a network. The request is rejected if the network is in use. */
  public static AdmissionResult removeNetwork(ClusterState state, Request request, String network) {
    return decide(
        () -> NetworkAdmission.remove(state, request, ObjectLookup.network(state, network)));
  }
}
