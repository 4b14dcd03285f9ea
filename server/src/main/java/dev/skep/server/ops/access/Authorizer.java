package dev.skep.server.ops.access;

import dev.skep.admission.access.AccessReview;
import dev.skep.admission.decision.ObjectLookup;
import dev.skep.api.model.Access.Role;
import dev.skep.api.state.ClusterState;
import dev.skep.api.wire.rest.AuditRecord;
import dev.skep.server.cluster.membership.NodeLifecycle;
import dev.skep.server.cluster.store.ClusterAccess;
import dev.skep.server.ops.containers.TaskContainer;
import dev.skep.server.ops.view.Redaction;

/**
 * Makes all authorization decisions for a principal. Operations can reach the node and the cluster
 * only through this class, so they cannot omit the check. {@link AccessReview} then checks each
 * change of a deployer.
 */
public final class Authorizer {
  private final NodeLifecycle lifecycle;
  private final Principal principal;
  private final AuditNotes notes = new AuditNotes();

  public Authorizer(NodeLifecycle lifecycle, Principal principal) {
    this.lifecycle = lifecycle;
    this.principal = principal;
  }

  public Principal principal() {
    return principal;
  }

  public AuditNotes notes() {
    return notes;
  }

  /** Writes to the audit log. It requires no permission, because denials are recorded too. */
  public void record(AuditRecord record) {
    lifecycle.auditLog().append(record);
  }

  /**
   * Checks a permission. Adapters also call this method to reject a client before they read its
   * request body.
   *
   * @throws OperationException with reason {@code DENIED} if the principal lacks the permission
   */
  public static void require(Principal principal, Permission permission) {
    Role role = principal.access().role();
    if (allows(role, permission)) {
      return;
    }
    if (role == Role.NONE) {
      throw new OperationException(
          OperationException.Reason.DENIED,
          "authentication required: send an access token, or use the local socket",
          "authentication required: use the client certificate of an access token, or the local socket");
    }
    String message =
        "permission denied: %s has the %s role, and this request requires the %s role"
            .formatted(
                principal.name(),
                role.wireName(),
                allows(Role.DEPLOYER, permission) ? "deployer or admin" : "admin");
    throw new OperationException(OperationException.Reason.DENIED, message, message);
  }

  private static boolean allows(Role role, Permission permission) {
    return switch (permission) {
      case NODE_READ, CLUSTER_READ -> role != Role.NONE;
      case STACK_WRITE, CLUSTER_EXEC -> role == Role.DEPLOYER || role == Role.ADMIN;
      default -> role == Role.ADMIN;
    };
  }

  public boolean allows(Permission permission) {
    return allows(principal.access().role(), permission);
  }

  public NodeLifecycle node(Permission permission) {
    require(principal, permission);
    return lifecycle;
  }

  /** Returns the cluster. Also fails if this node is not an active manager. */
  public ClusterAccess cluster(Permission permission) {
    return node(permission).cluster();
  }

  /** Returns the filter for the values that the principal may not see. */
  public Redaction redaction() {
    return new Redaction(principal.access());
  }

  /** Returns the container of a task, provided that the principal may enter it. */
  public TaskContainer container(String task) {
    ClusterState state = cluster(Permission.CLUSTER_EXEC).store().state();
    AccessReview.checkTask(state, principal.access(), ObjectLookup.task(state, task));
    return TaskContainer.of(state, task);
  }

  /** Starts an administrator's request that changes the cluster's desired state. */
  public ChangeRequest change() {
    return change(Permission.CLUSTER_WRITE);
  }

  /** Starts a request that changes stacks or their objects, which deployers can also send. */
  public ChangeRequest changeStacks() {
    return change(Permission.STACK_WRITE);
  }

  /** Starts a request that changes one stack. */
  public ChangeRequest changeStack(String name) {
    ChangeRequest change = changeStacks();
    AccessReview.checkStack(principal.access(), name);
    return change.withTarget(name, "");
  }

  private ChangeRequest change(Permission permission) {
    return ChangeRequest.of(cluster(permission), principal, notes);
  }
}
