package dev.skep.api.model;

import com.fasterxml.jackson.annotation.JsonInclude;
import dev.skep.api.Id;
import dev.skep.api.SinceLevel;
import dev.skep.api.Withers;
import dev.skep.api.value.Cidr;
import dev.skep.api.value.ClusterTime;
import dev.skep.api.value.Immutable;
import dev.skep.api.value.Protocol;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * A host that is a member of the cluster.
 *
 * @param meta the metadata; the name is the hostname at the join or the result of a rename, and the
 *     labels are the node labels that placement constraints match
 * @param role the desired role
 * @param availability whether the node accepts tasks
 * @param description the host description reported by the agent
 * @param manager the addresses at which other managers reach this manager, or null for a worker
 * @param status the status observed by the managers
 * @param standby the addresses that a worker would use as a manager if it were promoted, or null
 *     for a manager
 * @param restartAnnouncedAt when an administrator announced a restart of skepd, which extends the
 *     node's grace period for a limited time, or null if no restart is announced
 * @param dedicated the name that a service must request to run on this node, or empty if the node
 *     is not dedicated; only administrators set it
 */
@Withers
public record Node(
    Metadata meta,
    Role role,
    Availability availability,
    Description description,
    @Nullable Manager manager,
    Status status,
    @Nullable Manager standby,
    @Nullable Instant restartAnnouncedAt,
    @SinceLevel(2) String dedicated)
    implements Resource, NodeBuilder.With {
  /** The label in which {@code skep cluster maintain} and {@code upgrade} store their progress. */
  public static final String MAINTENANCE_LABEL = "dev.skep.maintenance";

  /** The start of the operator in that label while the deb waits to restart a manager. */
  public static final String PACKAGE_OPERATOR = "skepd-upgrade@";

  public Node {
    dedicated = Immutable.string(dedicated);
  }

  /**
   * Returns the address that receives container traffic from other nodes, or an empty string if the
   * node has never connected.
   */
  public String dataPathAddress() {
    return description.dataPathAddress.isEmpty() ? status.address : description.dataPathAddress;
  }

  /** Returns the address ranges that the host uses for anything other than cluster networks. */
  public List<Cidr> hostRoutes() {
    return description.network == null ? List.of() : description.network.routes();
  }

  /**
   * Returns whether new tasks can be scheduled on this node. The node must be ready and active, and
   * must not be temporarily excluded from scheduling because it is flapping.
   */
  public boolean acceptsTasks() {
    return status.state() == State.READY
        && status.heldUntil() == null
        && availability == Availability.ACTIVE;
  }

  /** Returns whether the leader has marked this node as down. */
  public boolean isDown() {
    return status.state() == State.DOWN;
  }

  /**
   * Returns whether the node has neither connected nor been marked down since the cluster was
   * restored or forced, so that its tasks are unconfirmed.
   */
  public boolean isAwaited() {
    return status.reconnectBy() != null && !isDown();
  }

  /** Returns the node's network problems, or none if it is down, because they are then stale. */
  public List<NodeNetworkStatus.Condition> networkConditions() {
    return isDown() ? List.of() : description.networkConditions();
  }

  /** Returns the node's last report about a floating address, even if the node is down. */
  public Optional<FloatingAddressStatus> floatingAddress(Id address) {
    return description.network == null
        ? Optional.empty()
        : description.network.floatingAddresses().stream()
            .filter(status -> status.id().equals(address))
            .findFirst();
  }

  /** Returns whether the node last reported a nearly full disk. */
  public boolean hasDiskPressure() {
    return description.diskPressure != null;
  }

  /** Returns whether this manager has installed a package, and has not finished its restart. */
  public boolean hasPendingPackage() {
    return role == Role.MANAGER
        && meta.labels().getOrDefault(MAINTENANCE_LABEL, "").contains(PACKAGE_OPERATOR);
  }

  /** Returns whether the host has announced a shutdown, and has not connected again since. */
  public boolean isShuttingDown() {
    return status.hasDeparture(Departure.Kind.SHUTDOWN);
  }

  /** Returns whether the node is drained, by a user or for the shutdown of its host. */
  public boolean isDrained() {
    return availability == Availability.DRAIN || isShuttingDown();
  }

  /** Returns whether this is a drained worker, which is a node's last state before its removal. */
  public boolean isDrainedWorker() {
    return role == Role.WORKER && availability == Availability.DRAIN;
  }

  /** Returns whether this node's tasks must be rescheduled because the node is down or drained. */
  public boolean evictsTasks() {
    return isDown() || isDrained();
  }

  /** The role of a node in the cluster. */
  public enum Role {
    WORKER,
    MANAGER
  }

  /** The scheduling availability of a node. */
  public enum Availability {
    /** The node accepts new tasks. */
    ACTIVE,
    /** The node keeps its existing tasks but does not accept new ones. */
    PAUSE,
    /** The node's tasks are moved to other nodes. */
    DRAIN
  }

  /** The state of a node, as observed by the managers. */
  public enum State {
    /** The node has not contacted the current leader yet. */
    UNKNOWN,
    /** The node has shut down, sends no heartbeats, or has had no engine for too long. */
    DOWN,
    /** The node has sent a heartbeat within the lease period. */
    READY,
    /**
     * The node's agent or engine is unavailable, but its tasks are not replaced yet. This is also
     * the state of a node that is stopping its tasks for a shutdown.
     */
    DISCONNECTED
  }

  /**
   * A node's announcement that its daemon is about to exit.
   *
   * @param kind why the daemon exits
   * @param since the time at which the leader recorded the announcement
   */
  public record Departure(Kind kind, Instant since) {
    /** The reason why a daemon exits. */
    public enum Kind {
      /** Only skepd restarts, and the containers keep running. */
      RESTART,
      /** The host powers off or reboots. */
      SHUTDOWN
    }
  }

  /**
   * The status of a node, as observed by the managers.
   *
   * @param state the node's state
   * @param message a human-readable reason for the state, or empty if there is none
   * @param address the source address of the node's session, or empty if it has never connected
   * @param heldUntil the time until which a ready node receives no new tasks because it recently
   *     went down too often, or null if it is not on hold
   * @param downTimes the commit times at which the node recently went down, oldest first and at
   *     most {@link #MAX_DOWN_TIMES}; they are assigned at commit
   * @param reconnectBy the time until which the node is not marked down although it has no session,
   *     because the cluster was restored or forced. It remains set until the node has listed its
   *     volumes and is ready, because the stored ones can be outdated until then. Otherwise null.
   * @param arrivedAt the commit time at which the node joined or returned after being down; null if
   *     it is down or {@linkplain Cluster.Spec#autoRebalance automatic rebalancing} was off
   * @param clockSkewed whether the message reports that the node's clock differs from the cluster's
   *     time
   * @param departure the announced restart or shutdown from which the node has not returned, or
   *     null if there is none
   * @param leasesExtendedAt the commit time of the restart that has extended the leases of the
   *     node's singletons to {@link IsolationPolicy#RESTART_LEASE}, or null if the node has been
   *     ready since they expired
   */
  @Withers
  public record Status(
      State state,
      String message,
      String address,
      @Nullable Instant heldUntil,
      List<Instant> downTimes,
      @Nullable Instant reconnectBy,
      @Nullable Instant arrivedAt,
      boolean clockSkewed,
      @Nullable Departure departure,
      @SinceLevel(2) @Nullable Instant leasesExtendedAt)
      implements NodeStatusBuilder.With {
    /**
     * Maximum number of outages recorded per node. A node that reaches this number is excluded from
     * scheduling for the maximum duration.
     */
    public static final int MAX_DOWN_TIMES = 6;

    /** Docker Swarm's message for a node that has not contacted the current leader. */
    public static final String LEADER_CHANGED =
        "Node moved to \"unknown\" state due to leadership change in cluster";

    public Status {
      downTimes = Immutable.list(downTimes);
    }

    /** Creates a status without an arrival time, which is assigned at commit. */
    public Status(
        State state,
        String message,
        String address,
        @Nullable Instant heldUntil,
        List<Instant> downTimes,
        @Nullable Instant reconnectBy) {
      this(state, message, address, heldUntil, downTimes, reconnectBy, null, false, null, null);
    }

    /** Creates the status of a node that is not awaited after a restore. */
    public Status(
        State state,
        String message,
        String address,
        @Nullable Instant heldUntil,
        List<Instant> downTimes) {
      this(state, message, address, heldUntil, downTimes, null);
    }

    /** Creates a node status without a temporary scheduling exclusion. */
    public Status(State state, String message, String address) {
      this(state, message, address, null, List.of());
    }

    /** Returns the status of a newly admitted node. */
    public static Status unknown() {
      return new Status(State.UNKNOWN, "", "");
    }

    /**
     * Returns the status of a ready node.
     *
     * @param skewSeconds how far the node's clock is ahead of the cluster's time, negative if it is
     *     behind, or 0 if the difference is not worth reporting
     */
    public static Status ready(String address, long skewSeconds) {
      String message =
          skewSeconds == 0
              ? ""
              : "clock is " + ClusterTime.describeSkew(skewSeconds) + "; check NTP on this host";
      return new Status(State.READY, message, address).withClockSkewed(skewSeconds != 0);
    }

    /** Returns whether the node has announced a departure of this kind, and has not returned. */
    public boolean hasDeparture(Departure.Kind kind) {
      return departure != null && departure.kind() == kind;
    }

    /** Returns the time, or the end of the leases that a restart has extended if that is later. */
    public Instant afterExtendedLeases(Instant time) {
      return leasesExtendedAt == null
          ? time
          : Collections.max(List.of(time, leasesExtendedAt.plus(IsolationPolicy.RESTART_LEASE)));
    }

    /**
     * Returns whether a container may still run on a lease that a restart has extended. Twice its
     * duration allows for the drift of clocks and for the time to kill the container.
     */
    public boolean mayUseExtendedLeases(Instant now) {
      return leasesExtendedAt != null
          && now.isBefore(leasesExtendedAt.plus(IsolationPolicy.RESTART_LEASE.multipliedBy(2)));
    }

    /** Returns whether the node may be missing changes. A change of leader does not count. */
    public boolean isAbsent() {
      return state == State.DOWN || state == State.DISCONNECTED || departure != null;
    }

    /** Returns whether this status equals the other, ignoring the outage history. */
    public boolean equalsIgnoringHistory(Status other) {
      return state == other.state
          && message.equals(other.message)
          && address.equals(other.address)
          && Objects.equals(heldUntil, other.heldUntil)
          && Objects.equals(reconnectBy, other.reconnectBy)
          && Objects.equals(departure, other.departure)
          && Objects.equals(leasesExtendedAt, other.leasesExtendedAt);
    }

    /**
     * Returns this status with the outage history of the previous status. If the node has just gone
     * down, the given commit time is appended. The entry of an announced shutdown is removed when
     * the node returns, because it was not an outage.
     */
    public Status withHistoryFrom(Status previous, Instant commitTime) {
      List<Instant> times = new ArrayList<>(previous.downTimes);
      if (state == State.DOWN && previous.state != State.DOWN) {
        times.add(commitTime);
      } else if (state != State.DOWN
          && previous.downSince() != null
          && previous.hasDeparture(Departure.Kind.SHUTDOWN)) {
        times.removeLast();
      }
      int excess = Math.max(0, times.size() - MAX_DOWN_TIMES);
      return withDownTimes(times.subList(excess, times.size()));
    }

    /**
     * Returns this status with the arrival time of the previous status, or with the commit time if
     * the node has just joined or returned.
     */
    public Status withArrivalFrom(Status previous, Instant commitTime) {
      if (state == State.DOWN) {
        return withArrivedAt(null);
      }
      boolean arrived = previous.state == State.DOWN || previous.address.isEmpty();
      return withArrivedAt(arrived ? commitTime : previous.arrivedAt);
    }

    /**
     * Returns the time at which the node went down, or null if the node is not down or the time is
     * unknown.
     */
    public @Nullable Instant downSince() {
      return state == State.DOWN && !downTimes.isEmpty() ? downTimes.getLast() : null;
    }
  }

  /**
   * The addresses and reachability of a manager.
   *
   * @param apiAddress the host:port address for the API and agent sessions
   * @param raftAddress the host:port address for Raft replication
   * @param reachable whether the manager has recently acknowledged Raft log entries from the
   *     leader, or null if no leader has determined this yet
   */
  @Withers
  public record Manager(String apiAddress, String raftAddress, @Nullable Boolean reachable)
      implements NodeManagerBuilder.With {
    /** Creates a manager whose reachability is unknown. */
    public Manager(String apiAddress, String raftAddress) {
      this(apiAddress, raftAddress, null);
    }

    /** Returns whether this manager has the same addresses as the other. */
    public boolean hasSameAddresses(Manager other) {
      return apiAddress.equals(other.apiAddress) && raftAddress.equals(other.raftAddress);
    }
  }

  /**
   * A host description, as reported by the agent.
   *
   * @param hostname the hostname reported by the engine or the kernel. In the cluster state, it is
   *     the value for templates, which differs from the node's name only if the host was renamed
   *     under skep 0.1
   * @param os the operating system, for example {@code linux}
   * @param architecture the CPU architecture, for example {@code x86_64}
   * @param nanoCpus the CPU capacity, in billionths of a CPU
   * @param memoryBytes the total memory, in bytes
   * @param genericResources the quantities of user-defined resources, for example {@code gpu=2}
   * @param engineVersion the container engine's version
   * @param engineLabels the labels from the engine's configuration
   * @param plugins the engine's plugins, as {@code type/name}
   * @param runtime {@code docker}, or {@code simulated} if the node does not run real containers
   * @param skepVersion the agent's version
   * @param dataPathAddress the user-configured address for container traffic from other nodes, or
   *     empty to use the session's source address
   * @param conflictingPorts the routing mesh ports that another process on this host already uses
   * @param volumes the named volumes on the engine, or null if the agent has not listed them yet
   * @param network the state of the node's networking, or null if the node does not configure
   *     cluster networks in a kernel
   * @param pullsBeforeUpdates whether the agent pulls images on request, so that updates can wait
   *     for it; false if its runtime has no images
   * @param tls the roots in the certificate chain of the node's latest session, as verified by the
   *     leader, or null if the node has never connected
   * @param featureLevel the highest feature level that the agent's version supports, or 0 if it is
   *     unknown
   * @param diskPressure the node's nearly full disk, or null if it has none
   * @param heapBytes the maximum heap size of the node's daemon, or 0 if it is unknown
   * @param namedResources the names of the generic resources that have names, by kind. Each also
   *     counts as one in {@code genericResources}.
   * @param hostPaths the sources of bind mounts, or null if the agent has not inspected any
   */
  @Withers
  public record Description(
      String hostname,
      String os,
      String architecture,
      long nanoCpus,
      long memoryBytes,
      Map<String, Long> genericResources,
      String engineVersion,
      Map<String, String> engineLabels,
      List<String> plugins,
      String runtime,
      String skepVersion,
      String dataPathAddress,
      List<Port> conflictingPorts,
      @Nullable VolumeInventory volumes,
      @Nullable NodeNetworkStatus network,
      @JsonInclude(JsonInclude.Include.NON_DEFAULT) boolean pullsBeforeUpdates,
      @Nullable Tls tls,
      int featureLevel,
      @Nullable DiskPressure diskPressure,
      long heapBytes,
      @SinceLevel(2) Map<String, List<String>> namedResources,
      @SinceLevel(3) @Nullable HostPathInventory hostPaths)
      implements NodeDescriptionBuilder.With {
    public Description {
      genericResources = Immutable.map(genericResources);
      namedResources = Immutable.map(namedResources);
      engineLabels = Immutable.map(engineLabels);
      plugins = Immutable.list(plugins);
      dataPathAddress = Immutable.string(dataPathAddress);
      conflictingPorts = Immutable.list(conflictingPorts);
    }

    /** Returns a placeholder description for a node that has not yet reported its host details. */
    public static Description unknown(String hostname) {
      return new Description(
          hostname, "", "", 0, 0, Map.of(), "", Map.of(), List.of(), "", "", "", List.of(), null,
          null, false, null, 0, null, 0, Map.of(), null);
    }

    /**
     * Returns why the node cannot use encrypted networks and how to fix it, or an empty string if
     * it can or has not reported its network status.
     */
    public String encryptionError() {
      return network == null ? "" : network.encryptionError();
    }

    /** Returns the network problems that the node last reported. */
    public List<NodeNetworkStatus.Condition> networkConditions() {
      return network == null ? List.of() : network.conditions();
    }

    /** Returns whether the conflicting ports are closed because of the limit on open files. */
    public boolean reachedOpenFileLimit() {
      return networkConditions().stream()
          .anyMatch(it -> it.type() == NodeNetworkStatus.Condition.Type.OPEN_FILE_LIMIT);
    }

    /** Returns whether the node reported a volume with this name whose data is stored on it. */
    public boolean hasLocalVolume(String name) {
      return volumes != null && volumes.local().contains(name);
    }

    /** Returns the stamp that the node reported for a local volume, or null if there is none. */
    public @Nullable VolumeStamp volumeStamp(String name) {
      return volumes == null ? null : volumes.stamps().get(name);
    }

    /** Returns whether the node reported all of its local volumes, and none has this name. */
    public boolean lacksLocalVolume(String name) {
      return volumes != null && !volumes.truncated() && !volumes.local().contains(name);
    }
  }

  /**
   * The certificates with which a node opened its latest session. Each root is identified by its
   * {@linkplain dev.skep.api.pki.CaPin pin}.
   *
   * @param issuer the root that signed the node's certificate
   * @param trustRoot the root with which the node verifies its peers
   * @param validFrom the start of the validity period of the node's certificate
   * @param validUntil the end of that period
   */
  public record Tls(String issuer, String trustRoot, Instant validFrom, Instant validUntil) {}

  /** A port on a host. */
  public record Port(Protocol protocol, int number) {
    /** Returns the port in Docker's format, for example {@code 80/tcp}. */
    @Override
    public String toString() {
      return number + "/" + protocol.wireName();
    }
  }
}
