package dev.skep.api.state;

import com.fasterxml.jackson.annotation.JsonSubTypes;
import com.fasterxml.jackson.annotation.JsonSubTypes.Type;
import com.fasterxml.jackson.annotation.JsonTypeInfo;
import dev.skep.api.Id;
import dev.skep.api.SinceLevel;
import dev.skep.api.model.Event;
import dev.skep.api.model.Network;
import dev.skep.api.model.Node;
import dev.skep.api.model.Reason;
import dev.skep.api.model.RebalanceStatus;
import dev.skep.api.model.Resource;
import dev.skep.api.model.RouteFailure;
import dev.skep.api.model.ServiceEndpoint;
import dev.skep.api.model.Task;
import dev.skep.api.model.UpdateStatus;
import dev.skep.api.value.Immutable;
import dev.skep.api.value.Ipv4;
import dev.skep.api.value.Kind;
import dev.skep.api.value.TaskState;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * A single modification of the cluster state. The type name and semantics of each mutation are part
 * of the Raft log format. A released mutation must never change, and adding one requires a new
 * {@link FeatureLevel}.
 */
@JsonTypeInfo(use = JsonTypeInfo.Id.NAME, property = "type")
@JsonSubTypes({
  @Type(value = Mutation.Put.class, name = "put"),
  @Type(value = Mutation.Delete.class, name = "delete"),
  @Type(value = Mutation.AssignTask.class, name = "assign-task"),
  @Type(value = Mutation.SetDesiredState.class, name = "set-desired-state"),
  @Type(value = Mutation.SetTaskRevision.class, name = "set-task-revision"),
  @Type(value = Mutation.ReportTask.class, name = "report-task"),
  @Type(value = Mutation.ReportNode.class, name = "report-node"),
  @Type(value = Mutation.DescribeNode.class, name = "describe-node"),
  @Type(value = Mutation.ReportUpdate.class, name = "report-update"),
  @Type(value = Mutation.ReportRebalance.class, name = "report-rebalance"),
  @Type(value = Mutation.ReportRoutes.class, name = "report-routes"),
  @Type(value = Mutation.AllocateNetwork.class, name = "allocate-network"),
  @Type(value = Mutation.AllocateLoadBalancers.class, name = "allocate-load-balancers"),
  @Type(value = Mutation.AllocateService.class, name = "allocate-service"),
  @Type(value = Mutation.AllocateTask.class, name = "allocate-task"),
  @Type(value = Mutation.SetWaitReason.class, name = "set-wait-reason"),
  @Type(value = Mutation.EmitEvent.class, name = "emit-event"),
  @Type(value = Mutation.StartTerm.class, name = "start-term"),
  @Type(value = Mutation.RaiseFeatureLevel.class, name = "raise-feature-level")
})
public sealed interface Mutation {
  /**
   * Creates a resource or replaces its spec. The version and timestamps are assigned at commit.
   * Existing allocations and node status are preserved. A service's update status is also preserved
   * if its revision does not change. A task can be created but never replaced, and it starts in the
   * NEW state if its service needs addresses.
   */
  record Put(Resource resource) implements Mutation {}

  /**
   * Deletes a resource, if it exists. When a node is deleted, its completed job tasks are retained
   * without a node so that they do not run again.
   */
  record Delete(Kind kind, Id id) implements Mutation {}

  /**
   * Assigns a pending task to a node. The transaction is rejected if the node does not exist, does
   * not have enough resources for the task's reservation, or has a host port conflict. The mutation
   * has no effect if the task was deleted, should no longer run, is still NEW, or is already
   * assigned.
   *
   * @param volumes the names of the volumes that confine the task to the node. Volumes that are not
   *     bound yet are bound to it, and the others get a new version. The transaction is rejected if
   *     one of them is bound to another node or is being moved.
   */
  record AssignTask(Id task, Id node, String message, List<String> volumes) implements Mutation {
    public AssignTask {
      volumes = Immutable.list(volumes);
    }

    /** Creates the assignment of a task that has no pinned volumes. */
    public AssignTask(Id task, Id node, String message) {
      this(task, node, message, List.of());
    }
  }

  /**
   * Advances a task's desired state. It has no effect if the state would move backward or the task
   * was deleted.
   *
   * @param eviction the cause if this change evicts the task from its node, otherwise null
   */
  record SetDesiredState(Id task, TaskState desired, Task.@Nullable EvictionCause eviction)
      implements Mutation {
    /** Creates a desired state change that has no eviction cause. */
    public SetDesiredState(Id task, TaskState desired) {
      this(task, desired, null);
    }
  }

  /**
   * Moves a task to another revision of its service without restarting it. It has no effect if the
   * task was deleted. The transaction is rejected if the revision does not exist, belongs to
   * another service, or has a task configuration that differs in more than its placement
   * constraints.
   */
  record SetTaskRevision(Id task, Id revision) implements Mutation {}

  /**
   * Updates a task's status. It has no effect if the task was deleted, is assigned to a different
   * node, or would move to an earlier state. It also confirms or drops the provisional bindings of
   * the task's volumes.
   *
   * @param node the reporting node, or null if a manager sets the status itself, for example for a
   *     task that was never assigned
   */
  record ReportTask(Id task, @Nullable Id node, Task.Status status) implements Mutation {}

  /** Updates a node's status. It has no effect if the node was deleted. */
  record ReportNode(Id node, Node.Status status) implements Mutation {}

  /** Updates a node's host description. It has no effect if the node was deleted. */
  record DescribeNode(Id node, Node.Description description) implements Mutation {}

  /**
   * Sets a service's update status. It has no effect if the service was deleted or now has a
   * different revision.
   */
  record ReportUpdate(Id service, UpdateStatus update) implements Mutation {}

  /** Sets a service's rebalance status. It has no effect if the service was deleted. */
  record ReportRebalance(Id service, RebalanceStatus rebalance) implements Mutation {}

  /** Sets a service's failing routes. It has no effect if the service was deleted. */
  @SinceLevel(2)
  record ReportRoutes(Id service, List<RouteFailure> failures) implements Mutation {
    public ReportRoutes {
      failures = Immutable.list(failures);
    }
  }

  /**
   * Allocates a VNI and subnets to a network. It has no effect if the network was deleted or is
   * already allocated. The transaction is rejected if another network uses the VNI or an
   * overlapping subnet.
   */
  record AllocateNetwork(Id network, int vni, List<Network.Subnet> subnets) implements Mutation {}

  /**
   * Releases and then allocates per-node load balancer addresses on a network. It has no effect if
   * the network was deleted. An allocation is skipped if the node was deleted or already has one
   * that differs in more than its retained blocks, and a release is skipped if the node still has
   * tasks on the network. The transaction is rejected if an address is already in use.
   *
   * @param freed the nodes that no longer need a load balancer
   */
  record AllocateLoadBalancers(Id network, List<Network.LoadBalancer> added, List<Id> freed)
      implements Mutation {}

  /**
   * Replaces a service's allocated virtual IPs and ports. It has no effect if the service was
   * deleted, is being removed, or now has a different revision. The transaction is rejected if an
   * address or port is already in use.
   */
  record AllocateService(Id service, Id revision, ServiceEndpoint endpoint) implements Mutation {}

  /**
   * Allocates one address per network to a NEW task so that it can be scheduled. It has no effect
   * if the task was deleted, should no longer run, or is not NEW. The transaction is rejected if an
   * address is already in use.
   */
  record AllocateTask(Id task, List<Ipv4> addresses) implements Mutation {}

  /**
   * Sets an object's wait reason, which explains why it is not progressing. A null value clears the
   * reason. It is also cleared when the object is deleted, or when a task is allocated addresses or
   * assigned to a node.
   */
  record SetWaitReason(Kind kind, Id object, @Nullable Reason reason) implements Mutation {}

  /** Appends an event to the size-limited event history. */
  record EmitEvent(Event event) implements Mutation {}

  /**
   * Starts a term. This is a new leader's first write, after which transactions bound to an earlier
   * term are rejected. Every ready node becomes unknown, because it may have failed while the
   * cluster had no leader.
   *
   * @param rewindsTime whether the cluster's time is set back to the proposal time of this entry;
   *     see {@link TimeRewind}
   */
  record StartTerm(long term, Id leader, boolean rewindsTime) implements Mutation {
    /** Creates the start of a term that does not set the cluster's time back. */
    public StartTerm(long term, Id leader) {
      this(term, leader, false);
    }
  }

  /**
   * Raises the cluster's feature level. It has no effect if the cluster has reached the level. The
   * transaction is rejected if a node does not support it.
   */
  record RaiseFeatureLevel(int level) implements Mutation {}
}
