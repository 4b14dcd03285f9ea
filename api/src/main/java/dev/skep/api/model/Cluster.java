package dev.skep.api.model;

import com.fasterxml.jackson.annotation.JsonInclude;
import dev.skep.api.Id;
import dev.skep.api.Withers;
import dev.skep.api.value.Cidr;
import dev.skep.api.value.Immutable;
import dev.skep.api.value.Protocol;
import dev.skep.api.value.RegistryLogin;
import dev.skep.api.value.SealedValue;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * The cluster resource. Exactly one instance exists.
 *
 * @param meta the metadata; the name is always {@code default}, as in Swarm
 * @param spec the user-configurable settings
 * @param trust the certificate authority and the join secrets
 * @param lastAllocation the most recent network allocation, or null if there has been none;
 *     updating it does not change the version
 * @param logins the registry credentials that apply to all services, one entry per registry
 * @param unlockKey the encrypted key that unlocks the managers, or null if autolock is off
 * @param recovery a random ID of the last restore or forced recovery, or null if there was none
 */
@Withers
public record Cluster(
    Metadata meta,
    Spec spec,
    Trust trust,
    @Nullable NetworkAllocation lastAllocation,
    List<RegistryLogin> logins,
    @Nullable SealedValue unlockKey,
    @Nullable Id recovery)
    implements Resource, ClusterBuilder.With {
  /** The name of the cluster resource. */
  public static final String NAME = "default";

  public Cluster {
    logins = Immutable.list(logins);
  }

  /** Creates a cluster that has no network allocations, registry credentials or unlock key. */
  public Cluster(Metadata meta, Spec spec, Trust trust) {
    this(meta, spec, trust, null, List.of(), null, null);
  }

  /**
   * The most recently allocated subnet and VNI. Allocation continues from these values, so freed
   * subnets and VNIs are reused last. This matters because an unresponsive node, or a node with a
   * leftover container, may still be using a deleted network.
   *
   * @param subnet the last subnet allocated from the pool, or null if all networks have had
   *     user-specified subnets
   * @param vni the last allocated VXLAN network identifier
   */
  public record NetworkAllocation(@Nullable Cidr subnet, int vni) {}

  /**
   * The cluster's settings.
   *
   * @param heartbeatPeriod the interval between agent heartbeats
   * @param missedHeartbeats the number of missed heartbeats after which a node is marked down;
   *     Swarm uses 3
   * @param taskHistoryLimit the number of tasks retained per slot, including the running task; a
   *     negative value retains all tasks
   * @param addressPools the CIDR blocks from which network subnets are allocated, in order of use
   * @param subnetSize the prefix length of allocated subnets
   * @param certificateExpiry the validity period of node certificates
   * @param orphanedAfter how long a node must be down before its tasks are orphaned (see {@link
   *     #orphanTimeout}); null means {@link #DEFAULT_ORPHAN_TIMEOUT}
   * @param dataPathPort the UDP port for container traffic between nodes, from {@link
   *     #MIN_DATA_PATH_PORT} to {@link #MAX_DATA_PATH_PORT}; 0 means {@link
   *     #DEFAULT_DATA_PATH_PORT}
   * @param encryptionPort the UDP port for the WireGuard tunnels of encrypted networks, in the same
   *     range; 0 means {@link #DEFAULT_ENCRYPTION_PORT}
   * @param swarmSettings Swarm settings that have no effect in skep, keyed by their path in Swarm's
   *     spec, for example {@code Raft.SnapshotInterval}. They are stored because Docker clients
   *     compare them with the values that they sent. The keys that start with {@code Finalization.}
   *     hold the progress of an upgrade instead, which must be stored at the previous feature
   *     level.
   * @param encryptNetworks whether all networks are encrypted, regardless of their options
   * @param autoRebalance whether services are rebalanced after a node has joined or returned
   * @param drainTimeout how long one-time work can finish before it is evicted (see {@link
   *     #effectiveDrainTimeout}); null means {@link #DEFAULT_DRAIN_TIMEOUT}
   * @param logLimitBytes the default size limit of a container's log; 0 means no limit, and null
   *     means {@link #DEFAULT_LOG_LIMIT_BYTES}
   * @param dashboard how the managers serve the dashboard, or null if they do not
   */
  @Withers
  public record Spec(
      Duration heartbeatPeriod,
      int missedHeartbeats,
      int taskHistoryLimit,
      List<String> addressPools,
      int subnetSize,
      Duration certificateExpiry,
      @Nullable Duration orphanedAfter,
      int dataPathPort,
      int encryptionPort,
      Map<String, Long> swarmSettings,
      boolean encryptNetworks,
      @JsonInclude(JsonInclude.Include.NON_DEFAULT) boolean autoRebalance,
      @Nullable Duration drainTimeout,
      @Nullable Long logLimitBytes,
      @Nullable DashboardSpec dashboard)
      implements ClusterSpecBuilder.With {
    /**
     * Default data path port. It is the IANA port for VXLAN (RFC 7348) and also Swarm's default.
     */
    public static final int DEFAULT_DATA_PATH_PORT = 4_789;

    /**
     * Default encryption port. Swarm uses it for gossip, whatever its data path port is, so a
     * firewall that was opened for Swarm allows it.
     */
    public static final int DEFAULT_ENCRYPTION_PORT = 7_946;

    /**
     * Lowest allowed data path or encryption port. As in Swarm, the allowed range excludes
     * privileged and ephemeral ports.
     */
    public static final int MIN_DATA_PATH_PORT = 1_024;

    public static final int MAX_DATA_PATH_PORT = 49_151;

    /** Default time that a node must be down before its tasks are orphaned, as in Swarm. */
    public static final Duration DEFAULT_ORPHAN_TIMEOUT = Duration.ofHours(24);

    /** Default drain timeout. It is shorter than the time that the CLI waits for a drain. */
    public static final Duration DEFAULT_DRAIN_TIMEOUT = Duration.ofMinutes(4);

    /** Maximum drain timeout, so that a job that hangs cannot keep a node forever. */
    public static final Duration MAX_DRAIN_TIMEOUT = Duration.ofHours(24);

    /** Default size limit of a container's log, which holds about 200,000 typical lines. */
    public static final long DEFAULT_LOG_LIMIT_BYTES = 30L << 20;

    /** An attachable network is 2^3 times as large as other networks. */
    private static final int ATTACHABLE_EXTRA_BITS = 3;

    /** Only a pool with at least 2^10 subnets provides larger subnets for attachable networks. */
    private static final int LARGE_POOL_BITS = 10;

    public Spec {
      addressPools = Immutable.list(addressPools);
      swarmSettings = Immutable.map(swarmSettings);
      dataPathPort = dataPathPort == 0 ? DEFAULT_DATA_PATH_PORT : dataPathPort;
      encryptionPort = encryptionPort == 0 ? DEFAULT_ENCRYPTION_PORT : encryptionPort;
      dashboard = dashboard != null && dashboard.enabled() ? dashboard : null;
    }

    /**
     * Returns the default settings. They match Swarm's, except that the heartbeat period is one
     * second.
     */
    public static Spec defaults() {
      return new Spec(
          Duration.ofSeconds(1),
          3,
          5,
          List.of("10.0.0.0/8"),
          24,
          Duration.ofDays(90),
          null,
          0,
          0,
          Map.of(),
          false,
          false,
          null,
          null,
          null);
    }

    /** Returns the dashboard's settings, which are {@link DashboardSpec#OFF} if there are none. */
    public DashboardSpec effectiveDashboard() {
      return dashboard == null ? DashboardSpec.OFF : dashboard;
    }

    /**
     * Returns the size limit in bytes for the log of a container if neither its service nor its
     * engine sets one, or 0 for no limit.
     */
    public long effectiveLogLimitBytes() {
      return logLimitBytes == null ? DEFAULT_LOG_LIMIT_BYTES : logLimitBytes;
    }

    /** Returns how long a task that performs one-time work can finish before it is evicted. */
    public Duration effectiveDrainTimeout() {
      return drainTimeout == null ? DEFAULT_DRAIN_TIMEOUT : drainTimeout;
    }

    /**
     * Returns the heartbeat lease duration, which is how long a node is considered alive after its
     * last heartbeat.
     */
    public Duration lease() {
      return heartbeatPeriod.multipliedBy(missedHeartbeats);
    }

    /** Returns the address pools from which network subnets are allocated, in order of use. */
    public List<Cidr> pools() {
      return addressPools.stream().map(Cidr::parse).toList();
    }

    /**
     * Returns the first subnet of the first pool, which is reserved for the ingress network, as in
     * Swarm.
     */
    public Cidr ingressSubnet() {
      Cidr pool = pools().getFirst();
      return Cidr.containing(pool.first(), Math.max(subnetSize, pool.prefix()));
    }

    /**
     * Returns the prefix length of the subnets that attachable networks get from a pool. They are
     * larger if the pool has room, because each node reserves addresses for standalone containers.
     */
    public int attachableSubnetSize(Cidr pool) {
      return subnetSize - pool.prefix() >= LARGE_POOL_BITS
          ? subnetSize - ATTACHABLE_EXTRA_BITS
          : Math.max(subnetSize, pool.prefix());
    }

    /** Returns whether the nodes use a port to exchange container traffic. */
    public boolean isTunnelPort(Protocol protocol, int port) {
      return protocol == Protocol.UDP && (port == dataPathPort || port == encryptionPort);
    }

    /** Returns how long a node must be down before its tasks are orphaned. */
    public Duration orphanTimeout() {
      return orphanedAfter == null ? DEFAULT_ORPHAN_TIMEOUT : orphanedAfter;
    }
  }

  /**
   * The cluster's certificate authority and join secrets.
   *
   * @param caCertificate the PEM-encoded root certificate that nodes trust; it changes when a
   *     rotation ends
   * @param caKey the encrypted private key of the root certificate
   * @param workerSecret the encrypted secret that forms the last part of the worker join token
   * @param managerSecret the encrypted secret that forms the last part of the manager join token
   * @param crossCertificates the PEM-encoded roots, newest first, each signed by the next one. They
   *     let a client that trusts an earlier root verify a manager. Empty before the first rotation.
   * @param rotation the root rotation that is in progress, or null if there is none
   */
  @Withers
  public record Trust(
      String caCertificate,
      SealedValue caKey,
      SealedValue workerSecret,
      SealedValue managerSecret,
      List<String> crossCertificates,
      @Nullable Rotation rotation)
      implements ClusterTrustBuilder.With {
    public Trust {
      crossCertificates = Immutable.list(crossCertificates);
    }

    /** Creates the certificate authority of a new cluster. */
    public Trust(
        String caCertificate,
        SealedValue caKey,
        SealedValue workerSecret,
        SealedValue managerSecret) {
      this(caCertificate, caKey, workerSecret, managerSecret, List.of(), null);
    }

    /** Returns the PEM-encoded root certificate that signs new node certificates. */
    public String signingCertificate() {
      return rotation == null ? caCertificate : rotation.caCertificate();
    }

    /** Returns the encrypted private key of the {@linkplain #signingCertificate signing root}. */
    public SealedValue signingKey() {
      return rotation == null ? caKey : rotation.caKey();
    }
  }

  /**
   * A root rotation. When it ends, its values replace those with the same names in {@link Trust}.
   *
   * @param startedAt the time at which the rotation was requested
   */
  public record Rotation(
      String caCertificate,
      SealedValue caKey,
      SealedValue workerSecret,
      SealedValue managerSecret,
      Instant startedAt) {}
}
