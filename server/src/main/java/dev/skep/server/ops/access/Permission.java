package dev.skep.server.ops.access;

/**
 * The kinds of access that an operation can require. Only administrators have a permission, unless
 * {@link Authorizer} gives it to another role.
 */
public enum Permission {
  /** Read this node's status, usage and metrics. Every API request requires this permission. */
  NODE_READ,
  /** Change this node's membership by creating, joining or leaving a cluster, or unlock it. */
  NODE_WRITE,
  /** Send requests to a node's Docker Engine, which is equivalent to root on the host. */
  NODE_ENGINE,
  /** Read the cluster's objects, events, usage and container logs, and test its network. */
  CLUSTER_READ,
  /** Change the principal's stacks. Each change is also checked against the principal's limits. */
  STACK_WRITE,
  /** Change any part of the cluster's desired state. */
  CLUSTER_WRITE,
  /** Read or rotate the join tokens and the unlock key. */
  CLUSTER_CREDENTIALS,
  /** Read the audit log. */
  AUDIT_READ,
  /** Run commands, copy files and open ports in the containers of the principal's stacks. */
  CLUSTER_EXEC
}
