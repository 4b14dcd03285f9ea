package dev.skep.api.wire.agent;

import com.fasterxml.jackson.annotation.JsonSubTypes;
import com.fasterxml.jackson.annotation.JsonSubTypes.Type;
import com.fasterxml.jackson.annotation.JsonTypeInfo;
import dev.skep.api.Bytes;
import dev.skep.api.Id;
import dev.skep.api.model.DiskPressure;
import dev.skep.api.model.HostPathInventory;
import dev.skep.api.model.Node;
import dev.skep.api.model.Node.Departure.Kind;
import dev.skep.api.model.NodeNetworkStatus;
import dev.skep.api.model.Task;
import dev.skep.api.model.VolumeInventory;
import dev.skep.api.value.ClusterTime;
import dev.skep.api.value.Immutable;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * A message of the agent session protocol. Types and fields may be added, but their meaning never
 * changes. A peer ignores unknown message types, so a sender must not rely on getting a response to
 * a newly added type.
 */
@JsonTypeInfo(use = JsonTypeInfo.Id.NAME, property = "type")
@JsonSubTypes({
  @Type(value = SessionMessage.Hello.class, name = "hello"),
  @Type(value = SessionMessage.Heartbeat.class, name = "heartbeat"),
  @Type(value = SessionMessage.Describe.class, name = "describe"),
  @Type(value = SessionMessage.DepartureNotice.class, name = "departure-notice"),
  @Type(value = SessionMessage.DepartureAck.class, name = "departure-ack"),
  @Type(value = SessionMessage.Reports.class, name = "reports"),
  @Type(value = SessionMessage.Welcome.class, name = "welcome"),
  @Type(value = SessionMessage.Redirect.class, name = "redirect"),
  @Type(value = SessionMessage.Assignments.class, name = "assignments"),
  @Type(value = SessionMessage.ReportsAck.class, name = "reports-ack"),
  @Type(value = SessionMessage.Managers.class, name = "managers"),
  @Type(value = SessionMessage.LeaseRequest.class, name = "lease-request"),
  @Type(value = SessionMessage.LeaseGrant.class, name = "lease-grant"),
  @Type(value = SessionMessage.Networks.class, name = "networks"),
  @Type(value = SessionMessage.LaggingNodes.class, name = "lagging-nodes"),
  @Type(value = SessionMessage.ProxyUpdate.class, name = "proxy-update"),
  @Type(value = SessionMessage.AssignedHooks.class, name = "assigned-hooks"),
  @Type(value = SessionMessage.ImageUsageRequest.class, name = "image-usage-request"),
  @Type(value = SessionMessage.UnusedImages.class, name = "unused-images"),
  @Type(value = SessionMessage.ImageFetchRequest.class, name = "image-fetch-request"),
  @Type(value = SessionMessage.ImageFetchResult.class, name = "image-fetch-result"),
  @Type(value = SessionMessage.ImageFetchStatus.class, name = "image-fetch-status"),
  @Type(value = SessionMessage.RequestedPulls.class, name = "requested-pulls"),
  @Type(value = SessionMessage.PullReport.class, name = "pull-report"),
  @Type(value = SessionMessage.NetworkReport.class, name = "network-report"),
  @Type(value = SessionMessage.VolumeReport.class, name = "volume-report"),
  @Type(value = SessionMessage.HostPathRequest.class, name = "host-path-request"),
  @Type(value = SessionMessage.HostPathReport.class, name = "host-path-report"),
  @Type(value = SessionMessage.DiskReport.class, name = "disk-report"),
  @Type(value = SessionMessage.AssignedVolumes.class, name = "assigned-volumes"),
  @Type(value = SessionMessage.EngineTunnelRequest.class, name = "engine-tunnel-request"),
  @Type(value = SessionMessage.TunnelRejected.class, name = "tunnel-rejected"),
  @Type(value = SessionMessage.ConnectEngine.class, name = "connect-engine"),
  @Type(value = SessionMessage.PortTunnelRequest.class, name = "port-tunnel-request"),
  @Type(value = SessionMessage.ConnectPort.class, name = "connect-port"),
  @Type(value = SessionMessage.DaemonTunnelRequest.class, name = "daemon-tunnel-request"),
  @Type(value = SessionMessage.ConnectDaemon.class, name = "connect-daemon"),
  @Type(value = SessionMessage.TransferTunnelRequest.class, name = "transfer-tunnel-request"),
  @Type(value = SessionMessage.ConnectTransfer.class, name = "connect-transfer")
})
public sealed interface SessionMessage {
  /**
   * The agent's first message, which identifies the node and describes its host. The node ID must
   * match the ID in the node's certificate.
   *
   * @param process a random ID generated at each daemon start, used to detect two machines with the
   *     same identity; null for builds that do not send it
   * @param engineError see {@link Heartbeat}
   * @param networkSegments the digests of the network state segments that the node has from an
   *     earlier session
   * @param departure the kind of the {@link DepartureNotice} that this daemon process has begun to
   *     send, or null if it is not about to exit
   * @param terminated the tasks that have terminated although the managers may count them as
   *     running. The leader commits these statuses before it opens the session. They are also sent
   *     as {@link Reports}, because release 0.1.0 ignores this field.
   */
  record Hello(
      Id node,
      Node.Description description,
      @Nullable Id process,
      String engineError,
      List<String> networkSegments,
      @Nullable Kind departure,
      List<TaskReport> terminated)
      implements SessionMessage {
    public Hello {
      networkSegments = List.copyOf(networkSegments);
      terminated = List.copyOf(terminated);
    }

    /** Creates the first message of a node that has an available engine and no network state. */
    public Hello(Id node, Node.Description description, @Nullable Id process) {
      this(node, description, process, "", List.of(), null, List.of());
    }

    /** Returns a copy with the given terminated tasks. */
    public Hello withTerminated(List<TaskReport> tasks) {
      return new Hello(node, description, process, engineError, networkSegments, departure, tasks);
    }
  }

  /** Sent by the agent to replace the description from its {@link Hello}. */
  record Describe(Node.Description description) implements SessionMessage {}

  /**
   * Sent by the agent before its daemon exits as planned. It is repeated until a {@link
   * DepartureAck} is complete.
   */
  record DepartureNotice(Kind kind) implements SessionMessage {}

  /**
   * The response to a {@link DepartureNotice} from a leader that has a quorum.
   *
   * @param complete whether the daemon can exit, because its restart is recorded or because its
   *     tasks have stopped for the shutdown
   * @param extendsLeases whether the restart has extended the node's leases. The daemon then also
   *     waits for a {@link LeaseGrant} with the extension.
   */
  record DepartureAck(boolean complete, boolean extendsLeases) implements SessionMessage {
    /** Creates a response that extends no leases. */
    public DepartureAck(boolean complete) {
      this(complete, false);
    }

    /** Returns the response for a node with the given committed status. */
    public static DepartureAck of(Kind kind, Node.Status status) {
      boolean down = status.state() == Node.State.DOWN;
      return new DepartureAck(
          switch (kind) {
            case RESTART -> down || status.hasDeparture(kind);
            case SHUTDOWN -> down && status.hasDeparture(kind);
          },
          status.hasDeparture(Kind.RESTART) && status.leasesExtendedAt() != null);
    }
  }

  /**
   * Sent by the agent once per heartbeat period.
   *
   * @param networkRevision the revision of the latest {@link Networks} that the node has applied,
   *     or 0 if it has applied none
   * @param conflictingPorts the routing mesh ports that another process on the host already uses;
   *     see {@link Node.Description}
   * @param engineError why the container engine cannot run tasks, because it does not respond or
   *     its disk has failed, or an empty string
   * @param clockSkewSeconds how far the host's clock is ahead of the cluster's time, negative if it
   *     is behind, or 0 if the difference is within {@link ClusterTime#TOLERANCE}
   */
  record Heartbeat(
      long networkRevision,
      List<Node.Port> conflictingPorts,
      String engineError,
      long clockSkewSeconds)
      implements SessionMessage {
    public Heartbeat {
      conflictingPorts = List.copyOf(conflictingPorts);
    }

    /** Creates a heartbeat that reports no problems. */
    public Heartbeat(long networkRevision) {
      this(networkRevision, List.of(), "", 0);
    }

    /** Returns a copy with the given clock skew, in seconds. */
    public Heartbeat withClockSkewSeconds(long seconds) {
      return new Heartbeat(networkRevision, conflictingPorts, engineError, seconds);
    }
  }

  /**
   * Sent by the agent to report task status changes.
   *
   * @param number the sequence number of the report in this session, starting at 1
   * @param tasks the changed task statuses, at most {@link #MAX_REPORTS}
   */
  record Reports(long number, List<TaskReport> tasks) implements SessionMessage {
    /**
     * Maximum number of task reports per message. Additional reports are sent in later messages.
     */
    public static final int MAX_REPORTS = 1_000;

    public Reports {
      tasks = List.copyOf(tasks);
    }
  }

  /** Sent by the agent at the start of a session and whenever the node's volumes change. */
  record VolumeReport(VolumeInventory volumes) implements SessionMessage {}

  /**
   * Sent by the leader at the start of a session and after each change, if the cluster has host
   * paths to inspect. It replaces the previous message.
   *
   * @param paths the sources of the services' writable bind mounts
   * @param known the paths in the node's stored report, which it keeps reporting if they have files
   */
  record HostPathRequest(List<String> paths, List<String> known) implements SessionMessage {
    public HostPathRequest {
      paths = Immutable.list(paths);
      known = Immutable.list(known);
    }
  }

  /** Sent by the agent after a {@link HostPathRequest}, and whenever its findings change. */
  record HostPathReport(HostPathInventory hostPaths) implements SessionMessage {}

  /**
   * Sent by the agent when disk pressure begins, changes or ends.
   *
   * @param pressure the condition, or null if no disk is nearly full
   */
  record DiskReport(@Nullable DiskPressure pressure) implements SessionMessage {}

  /**
   * Sent by the leader at the start of a session and after each change, before the assignments of
   * the tasks that it names. It replaces the previous message.
   */
  record AssignedVolumes(List<AssignedVolume> volumes) implements SessionMessage {
    public AssignedVolumes {
      volumes = List.copyOf(volumes);
    }
  }

  /** Sent by the agent at the start of a session and whenever the node's network status changes. */
  record NetworkReport(NodeNetworkStatus status) implements SessionMessage {}

  /** The status of one task, as observed by its node. */
  record TaskReport(Id task, Task.Status status) {}

  /**
   * The leader's response to a {@link Hello}.
   *
   * @param time the cluster's time when the message was sent; null for builds that do not send it
   * @param reconnectWindowMillis the period over which the nodes spread their reconnections after
   *     they lose the leader, or 0 if they reconnect immediately
   * @param featureLevel the cluster's feature level
   * @param nodeName the name of the receiving node, or empty if it is unchanged or the leader runs
   *     skep 0.1
   */
  record Welcome(
      Duration heartbeatPeriod,
      Duration lease,
      List<ManagerAddress> managers,
      @Nullable Instant time,
      long reconnectWindowMillis,
      int featureLevel,
      String nodeName)
      implements SessionMessage {
    public Welcome {
      managers = List.copyOf(managers);
    }
  }

  /**
   * The response to a {@link Hello} from a manager that is not the leader.
   *
   * @param leaderAddress the host:port of the leader's session endpoint, or empty if there is
   *     currently no leader
   */
  record Redirect(String leaderAddress, List<ManagerAddress> managers) implements SessionMessage {
    public Redirect {
      managers = List.copyOf(managers);
    }
  }

  /** Sent by the leader when the list of managers changes. */
  record Managers(List<ManagerAddress> managers) implements SessionMessage {
    public Managers {
      managers = List.copyOf(managers);
    }
  }

  /** A manager's node ID and the address of its session endpoint. */
  record ManagerAddress(Id node, String address) {}

  /**
   * Sent by the leader to specify the tasks that the node must run.
   *
   * @param number the sequence number of this message in the session, starting at 1; the agent
   *     reconnects if it detects a gap
   * @param complete whether {@code put} is the full set, in which case all other tasks must be
   *     removed
   * @param put the new or changed tasks
   * @param removed the IDs of the tasks that the node must remove, stopping them if they are
   *     running
   * @param payloads the secrets, configs, and registry credentials that {@code put} refers to and
   *     that have not been sent in this session yet
   */
  record Assignments(
      long number,
      boolean complete,
      List<AssignedTask> put,
      List<Id> removed,
      List<Payload> payloads)
      implements SessionMessage {
    public Assignments {
      put = List.copyOf(put);
      removed = List.copyOf(removed);
      payloads = List.copyOf(payloads);
    }
  }

  /**
   * The content of a secret, config, or registry login, identified by its digest. It must never be
   * logged.
   */
  record Payload(String digest, Bytes content) {}

  /**
   * Sent by the leader to confirm that all reports up to the given sequence number are committed.
   */
  record ReportsAck(long number) implements SessionMessage {}

  /**
   * Sent by the agent once per heartbeat period to renew the leases of tasks that must not run
   * without contact with a manager.
   *
   * @param number the sequence number of the request in this session, starting at 1
   * @param tasks the IDs of the tasks that need a lease, at most {@link #MAX_TASKS}
   */
  record LeaseRequest(long number, List<Id> tasks) implements SessionMessage {
    /** Maximum number of tasks per lease request. It is far more than a node runs in practice. */
    public static final int MAX_TASKS = 10_000;

    public LeaseRequest {
      tasks = List.copyOf(tasks);
    }
  }

  /**
   * The leader's response to a lease request. The listed tasks may run for one lease duration,
   * measured from when the request was sent. The leader bases its decision on cluster state that is
   * at least as recent as the request.
   *
   * @param number the sequence number of the request
   * @param tasks the IDs of the requested tasks that should keep running
   * @param extension the minimum duration of the leases while the node restarts skepd, or null
   */
  record LeaseGrant(long number, List<Id> tasks, @Nullable Duration extension)
      implements SessionMessage {
    public LeaseGrant {
      tasks = List.copyOf(tasks);
    }

    /** Creates a grant without an extension. */
    public LeaseGrant(long number, List<Id> tasks) {
      this(number, tasks, null);
    }

    /** Returns for how long a task with the given lease duration may run. */
    public Duration durationOf(Duration lease) {
      return extension != null && extension.compareTo(lease) > 0 ? extension : lease;
    }
  }

  /**
   * Sent by the agent when disk usage is high, to check whether images that no local task uses are
   * still needed.
   *
   * @param images the image references as they appear in service specs, at most {@link #MAX_IMAGES}
   */
  record ImageUsageRequest(List<String> images) implements SessionMessage {
    /** Maximum number of images per request. Additional images are included in the next request. */
    public static final int MAX_IMAGES = 1_000;

    public ImageUsageRequest {
      images = List.copyOf(images);
    }
  }

  /**
   * The leader's response to {@link ImageUsageRequest}. It lists the images that no service uses or
   * can roll back to.
   */
  record UnusedImages(List<String> images) implements SessionMessage {
    public UnusedImages {
      images = List.copyOf(images);
    }
  }

  /**
   * Requests that the leader copies a pushed image to the node's engine. A busy leader ignores the
   * request, so the node repeats it until it receives an {@link ImageFetchResult}.
   */
  record ImageFetchRequest(String image) implements SessionMessage {}

  /**
   * The progress of an {@link ImageFetchRequest}.
   *
   * @param waitingFor the stacks or stack groups whose transfers delay the request, or an empty
   *     list if the transfer has started
   */
  record ImageFetchStatus(String image, List<String> waitingFor) implements SessionMessage {
    public ImageFetchStatus {
      waitingFor = Immutable.list(waitingFor);
    }
  }

  /**
   * The leader's response to {@link ImageFetchRequest}.
   *
   * @param error why the image was not copied, or empty if the node now has it
   */
  record ImageFetchResult(String image, String error) implements SessionMessage {
    public ImageFetchResult {
      error = Immutable.string(error);
    }
  }

  /**
   * Sent by the leader at the start of a session and whenever the images that the node must pull
   * for updates change. It replaces all earlier requests.
   *
   * @param templates for each request, a task as the node would receive it, but with the request's
   *     ID and without a slot
   * @param payloads the registry credentials that have not been sent in this session yet
   */
  record RequestedPulls(List<AssignedTask> templates, List<Payload> payloads)
      implements SessionMessage {
    public RequestedPulls {
      templates = List.copyOf(templates);
      payloads = List.copyOf(payloads);
    }
  }

  /**
   * Sent by the agent with the results of all current {@link RequestedPulls} that have finished.
   */
  record PullReport(List<PullResult> results) implements SessionMessage {
    public PullReport {
      results = List.copyOf(results);
    }
  }

  /**
   * The result of one requested image pull.
   *
   * @param error why the node does not have the image, or an empty string if it does
   * @param missingPath the source of a bind mount that the node lacks, or an empty string
   */
  record PullResult(Id request, Id service, String error, String missingPath) {
    public PullResult {
      error = Task.Status.sanitize(error);
      missingPath = Task.Status.sanitize(Immutable.string(missingPath));
    }

    /** Creates the result of a node that has the sources of all bind mounts. */
    public PullResult(Id request, Id service, String error) {
      this(request, service, error, "");
    }
  }

  /**
   * Sent by the leader to update the node's networks. The state is a list of lines that starts in
   * each session with only the reused segments. The node keeps its current configuration until the
   * new state is complete.
   *
   * @param number the sequence number of this message in the session, starting at 1; the agent
   *     reconnects if it detects a gap
   * @param revision the cluster revision that the list now reflects, or 0 if more edits follow
   * @param port the UDP port for VXLAN traffic between nodes
   * @param encryptionPort the UDP port for WireGuard traffic between nodes
   * @param edits the edits to the list that resulted from the previous message, adding at most
   *     {@link #MAX_LINES} lines
   * @param reusedSegments in the first message, the digests from the node's {@link Hello} whose
   *     segments, in this order, form the list to which the edits apply
   */
  record Networks(
      long number,
      long revision,
      int port,
      int encryptionPort,
      List<NetworkEdit> edits,
      List<String> reusedSegments)
      implements SessionMessage {
    /** Maximum number of added lines per message, which limits a message to about 400 kB. */
    public static final int MAX_LINES = 2_000;

    public Networks {
      edits = List.copyOf(edits);
      reusedSegments = List.copyOf(reusedSegments);
    }

    /** Creates a message that reuses nothing from an earlier session. */
    public Networks(
        long number, long revision, int port, int encryptionPort, List<NetworkEdit> edits) {
      this(number, revision, port, encryptionPort, edits, List.of());
    }
  }

  /**
   * Sent by the leader when the set of nodes that are slow to apply their networks changes. Probes
   * to and from these nodes can fail although the data path works. A session starts with no nodes.
   *
   * @param nodes the IDs of at most {@link #MAX_NODES} nodes, which can include the receiver
   */
  record LaggingNodes(List<Id> nodes) implements SessionMessage {
    /** Maximum number of nodes, which limits the traffic when a whole cluster is slow. */
    public static final int MAX_NODES = 100;

    public LaggingNodes {
      nodes = List.copyOf(nodes);
    }
  }

  /**
   * Sent by the leader to a node that has a proxy task, before the task's assignment and whenever
   * the configuration changes. It replaces the previous configuration, and must never be logged.
   *
   * @param certificates the PEM files and maintenance pages that this configuration refers to,
   *     except those that the previous configuration of this session also referred to
   */
  record ProxyUpdate(ProxyConfig config, List<Payload> certificates) implements SessionMessage {

    public ProxyUpdate {
      certificates = List.copyOf(certificates);
    }
  }

  /**
   * Sent by the leader at the start of a session and after each change, with the hooks of the
   * floating addresses for which the node is a candidate. It replaces the previous message.
   */
  record AssignedHooks(List<AssignedHook> hooks) implements SessionMessage {
    public AssignedHooks {
      hooks = Immutable.list(hooks);
    }
  }

  /**
   * Sent by a manager's agent to request that a node open a reverse tunnel to that manager. Each
   * kind of target has its own message type, so that an older node ignores an unknown kind instead
   * of connecting to the wrong target.
   */
  sealed interface TunnelRequest extends SessionMessage {
    /**
     * Returns the random single-use token that the node presents to authenticate the tunnel
     * connection.
     */
    String token();

    /** Returns the ID of the node that must open the connection. */
    Id node();
  }

  /** Requests a tunnel to the node's Docker Engine. */
  record EngineTunnelRequest(String token, Id node) implements TunnelRequest {}

  /** Requests a tunnel to a port in a container. */
  record PortTunnelRequest(String token, Id node, ContainerPort port) implements TunnelRequest {}

  /** Requests a tunnel to the node's daemon API, as served on its local socket. */
  record DaemonTunnelRequest(String token, Id node) implements TunnelRequest {}

  /** Requests a tunnel to the socket on which the node sends and receives volumes. */
  record TransferTunnelRequest(String token, Id node) implements TunnelRequest {}

  /** A port inside a container. The listener may be bound to the container's loopback address. */
  record ContainerPort(String container, int port) {}

  /**
   * Sent by the leader when it cannot forward a tunnel request to the target node.
   *
   * @param token the token of the request
   * @param reason a human-readable explanation
   * @param retryable whether the node is expected to reconnect, so that the request can be repeated
   */
  record TunnelRejected(String token, String reason, boolean retryable) implements SessionMessage {
    /**
     * The reason if the leader has closed the node's session to have its certificate renewed. Do
     * not reword it: release 0.1.0 has no {@code retryable} field, and uses this text instead.
     */
    public static final String RENEWING = "it is renewing its certificate; try again";

    public TunnelRejected {
      retryable |= reason.equals(RENEWING);
    }
  }

  /**
   * Sent by the leader to instruct a node to connect to a manager, present the token, and relay the
   * connection to the requested target.
   */
  sealed interface TunnelCommand extends SessionMessage {
    /** Returns the token of the tunnel request. */
    String token();

    /** Returns the manager that requested the tunnel. */
    ManagerAddress manager();
  }

  /** Instructs the node to open a tunnel to its Docker Engine. */
  record ConnectEngine(String token, ManagerAddress manager) implements TunnelCommand {}

  /** Instructs the node to open a tunnel to its daemon API. */
  record ConnectDaemon(String token, ManagerAddress manager) implements TunnelCommand {}

  /** Instructs the node to open a tunnel to its socket for volume transfers. */
  record ConnectTransfer(String token, ManagerAddress manager) implements TunnelCommand {}

  /** Instructs the node to open a tunnel to a port in a container. */
  record ConnectPort(String token, ManagerAddress manager, ContainerPort port)
      implements TunnelCommand {}
}
