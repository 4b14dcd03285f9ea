package dev.skep.api.state;

import dev.skep.api.model.Access;
import dev.skep.api.model.Cluster;
import dev.skep.api.model.Network;
import dev.skep.api.model.Quota;
import dev.skep.api.model.Route;
import dev.skep.api.model.ServiceSpec.PublishedPort;
import dev.skep.api.state.index.ObjectSize;
import dev.skep.api.state.index.Usage;
import dev.skep.api.state.index.Usage.Measure;
import dev.skep.api.value.Cidr;
import dev.skep.api.value.Kind;
import dev.skep.api.value.Quantities;
import java.util.List;
import java.util.Optional;
import java.util.function.ToLongFunction;
import java.util.stream.Stream;

/**
 * Checks a change against the {@linkplain ClusterLimits cluster's limits}, a deployer's {@link
 * Quota}, and its share of the pools that all stacks use (docs/guides/quotas.md).
 *
 * <p>Only an increase is checked, so removals and reductions also work above a limit.
 */
public final class CapacityLimits {
  private static final String STORED_REMEDY = "remove unused services, configs or secrets";

  private final ClusterState state;
  private final Access access;
  private final UsageChange change;
  private final ClusterLimits limits;
  private final int nodes;

  /**
   * Measures what mutations change.
   *
   * @param access the requester's rights, which must permit the mutations. Only the cluster's
   *     limits apply to an administrator.
   */
  public CapacityLimits(ClusterState state, Access access, List<Mutation> mutations) {
    this.state = state;
    this.access = access;
    this.change = new UsageChange(state, mutations);
    this.limits = ClusterLimits.of(state);
    this.nodes = state.count(Kind.NODE);
  }

  /** Returns a message that names the limit that the change would exceed, or empty if none. */
  public Optional<String> findProblem() {
    if (change.delta().equals(Usage.NONE)) {
      return Optional.empty();
    }
    return checkSpecSize()
        .or(this::checkDeployer)
        .or(this::checkCluster)
        .or(() ->
            checkNodeCost(
                Measure.PORTS,
                ClusterLimits.MAX_PORTS,
                "published ports",
                "publish fewer ports, or use the host network for a large range"))
        .or(() ->
            checkNodeCost(
                Measure.ROUTE_TARGETS,
                ClusterLimits.MAX_ROUTE_TARGETS,
                "route targets (routes multiplied by their replicas)",
                "use fewer replicas, or replace routes with a wildcard host"))
        .or(() ->
            checkNodeCost(
                Measure.LARGE_SPEC_BYTES,
                limits.largeSpecBytes(),
                "bytes of large specs (multiplied by their replicas)",
                "move large values to configs or secrets"));
  }

  /** Returns whether the change can increase the usage, as opposed to a removal or a reduction. */
  public boolean mayIncreaseUsage() {
    return Stream.of(Measure.values())
        .filter(measure -> measure != Measure.STORED_BYTES || !change.isReduction())
        .anyMatch(measure -> change.of(measure) > 0);
  }

  private Optional<String> checkSpecSize() {
    return change
        .findSpecLargerThan(ClusterLimits.MAX_SPEC_BYTES)
        .map(spec ->
            "the spec of service %s has a size of %s, and the limit is %s; move large values to configs or secrets"
                .formatted(
                    spec.name(),
                    Quantities.bytes(ObjectSize.of(spec)),
                    Quantities.bytes(ClusterLimits.MAX_SPEC_BYTES)));
  }

  private Optional<String> checkDeployer() {
    if (access.isAdmin()) {
      return Optional.empty();
    }
    Usage own = state.usage().ofDeployer(access);
    Quota quota = limits.quotaOf(access);
    return Stream.of(
            checkQuota(own, Measure.TASKS, quota.tasks(), "run fewer tasks"),
            checkQuota(own, Measure.NANO_CPUS, quota.nanoCpus(), "reserve less"),
            checkQuota(own, Measure.MEMORY_BYTES, quota.memoryBytes(), "reserve less"),
            checkOutdatedTasks(own, quota),
            checkQuota(own, Measure.STORED_BYTES, quota.storedBytes(), STORED_REMEDY)
                .filter(_ -> !change.isReduction()),
            checkBlobs(own, quota.storedBytes(), 2, "quota exceeded: your stacks"),
            checkPools(own))
        .flatMap(Optional::stream)
        .findFirst();
  }

  private Optional<String> checkQuota(Usage own, Measure measure, long limit, String remedy) {
    return findExcess(own, measure, limit)
        .map(amount ->
            "quota exceeded: your stacks (%s) would %s, and the quota is %s; %s, or ask an administrator for a larger quota"
                .formatted(
                    String.join(", ", access.stacks()),
                    describe(measure, amount),
                    format(measure, limit),
                    remedy));
  }

  private Optional<String> checkOutdatedTasks(Usage own, Quota quota) {
    List<Measure> raised =
        QuotaUsage.MEASURES.stream()
            .filter(measure ->
                QuotaUsage.limit(quota, measure) > 0 && change.raisesForAnyService(measure))
            .toList();
    Usage held = raised.isEmpty() ? Usage.NONE : change.heldByOutdatedTasks(access);
    Usage total = own.plus(change.delta()).plus(held);
    return raised.stream()
        .filter(measure ->
            held.get(measure, nodes) > 0
                && total.get(measure, nodes) > QuotaUsage.limit(quota, measure))
        .findFirst()
        .map(measure ->
            "quota exceeded: your stacks (%s) would %s, including the tasks that an update has not replaced yet, and the quota is %s; wait for the update, or roll it back"
                .formatted(
                    String.join(", ", access.stacks()),
                    describe(measure, total.get(measure, nodes)),
                    format(measure, QuotaUsage.limit(quota, measure))));
  }

  private Optional<String> checkCluster() {
    // An administrator can still deploy a fix after a manager with a smaller heap has joined.
    boolean checksBytes = access.isAdmin() ? change.growsDefinitions() : !change.isReduction();
    return checkTotal(Measure.TASKS, limits.tasks(), "run fewer tasks")
        .or(() ->
            checkTotal(Measure.STORED_BYTES, limits.storedBytes(), STORED_REMEDY)
                .filter(_ -> checksBytes))
        .or(() ->
            checkBlobs(
                state.usage().total(),
                permitted(limits.storedBytes()),
                1,
                "cluster limit exceeded: the cluster"));
  }

  /** Checks a limit that protects the nodes, and a deployer's share of it. */
  private Optional<String> checkNodeCost(Measure measure, long limit, String unit, String remedy) {
    Optional<String> problem =
        findExcess(state.usage().total(), measure, limit)
            .map(amount ->
                "cluster limit exceeded: the cluster would have %s %s, and the limit is %s; %s"
                    .formatted(amount, unit, limit, remedy));
    return problem.isPresent() || access.isAdmin()
        ? problem
        : checkShare(
            state.usage().ofDeployer(access),
            usage -> usage.get(measure, nodes),
            limit,
            unit,
            remedy);
  }

  private long permitted(long limit) {
    return access.isAdmin() ? limit : ClusterLimits.forDeployers(limit);
  }

  private Optional<String> checkTotal(Measure measure, long limit, String remedy) {
    return findExcess(state.usage().total(), measure, permitted(limit))
        .map(amount ->
            "cluster limit exceeded: the cluster would %s, and the limit%s is %s; %s, or %s"
                .formatted(
                    describe(measure, amount),
                    access.isAdmin() ? "" : " for deployers",
                    format(measure, permitted(limit)),
                    remedy,
                    limits.remedy()));
  }

  /**
   * Limits the blobs that no current object refers to: content that was staged for a request that
   * has not been committed, that was deleted recently, or that belongs to a removed stack.
   */
  private Optional<String> checkBlobs(Usage usage, long storedLimit, int factor, String subject) {
    long unused =
        usage.plus(change.delta()).get(Measure.BLOB_BYTES, nodes)
            - usage.get(Measure.STORED_BYTES, nodes);
    if (change.of(Measure.BLOB_BYTES) <= 0 || unused / factor <= storedLimit) {
      return Optional.empty();
    }
    return Optional.of(
        ("%s would hold %s of new and recently removed secrets and configs, and the limit on stored"
                + " data is %s; send less, try again in 10 minutes, or delete removed stacks with"
                + " 'skep stack rm --purge NAME'")
            .formatted(subject, Quantities.bytes(unused), Quantities.bytes(storedLimit)));
  }

  /** Returns the amount after the change if it increases and exceeds a limit other than 0. */
  private Optional<Long> findExcess(Usage usage, Measure measure, long limit) {
    long amount = usage.plus(change.delta()).get(measure, nodes);
    return limit > 0 && change.of(measure) > 0 && amount > limit
        ? Optional.of(amount)
        : Optional.empty();
  }

  private Optional<String> checkPools(Usage own) {
    Cluster.Spec settings = state.settings();
    Cidr pool = settings.pools().getFirst();
    long subnet = settings.ingressSubnet().size();
    long attachable = Cidr.containing(pool.first(), settings.attachableSubnetSize(pool)).size();
    return checkShare(
            own,
            usage -> usage.get(Measure.INGRESS_ADDRESSES, nodes),
            ingressCapacity() - nodes,
            "addresses of the ingress network",
            "reduce the number of replicas that have ports or routes, or ask an administrator for a"
                + " larger ingress network")
        .or(() ->
            checkShare(
                own,
                usage -> usage.get(Measure.ROUTES, nodes),
                Route.MAX_PER_CLUSTER,
                "routes",
                "remove unused routes"))
        .or(() ->
            checkShare(
                own,
                usage -> usage.get(Measure.DYNAMIC_PORTS, nodes),
                PublishedPort.LAST_DYNAMIC_PORT - PublishedPort.FIRST_DYNAMIC_PORT + 1,
                "ports of the range for automatic assignment",
                "publish fewer ports, or choose numbers below " + PublishedPort.FIRST_DYNAMIC_PORT))
        .or(() ->
            checkShare(
                own,
                usage ->
                    subnet * usage.get(Measure.SUBNETS, nodes)
                        + attachable * usage.get(Measure.ATTACHABLE_SUBNETS, nodes),
                settings.pools().stream().mapToLong(Cidr::size).sum(),
                "addresses of the pools for networks",
                "remove unused networks"));
  }

  private long ingressCapacity() {
    return state
        .networkByName(Network.INGRESS)
        .map(Network::status)
        .map(status -> status.subnets().stream().mapToLong(Network.Subnet::capacity).sum())
        .orElseGet(() -> Network.Subnet.of(state.settings().ingressSubnet()).capacity());
  }

  /**
   * A deployer can take three quarters of what the others leave, so several deployers do not
   * exhaust a pool either. The others' amount includes autoscaling maximums that they may never
   * reach, so a sixteenth of the pool is always permitted if it is really free.
   */
  private Optional<String> checkShare(
      Usage own, ToLongFunction<Usage> amount, long capacity, String unit, String remedy) {
    long before = amount.applyAsLong(own);
    long after = amount.applyAsLong(own.plus(change.delta()));
    long others = amount.applyAsLong(state.usage().total()) - before;
    long share = Math.max(capacity / 16, (capacity - others) * 3 / 4);
    return after <= before || after <= share
        ? Optional.empty()
        : Optional.of(
            "fair share exceeded: your stacks (%s) would use %s %s, which all stacks share, and can use at most %s; %s"
                .formatted(String.join(", ", access.stacks()), after, unit, share, remedy));
  }

  private static String describe(Measure measure, long amount) {
    String text = format(measure, amount);
    return switch (measure) {
      case TASKS -> "have up to " + text + " tasks";
      case NANO_CPUS -> "reserve " + text + " CPUs";
      case MEMORY_BYTES -> "reserve " + text + " of memory";
      default -> "have " + text + " of stored data";
    };
  }

  private static String format(Measure measure, long amount) {
    return switch (measure) {
      case TASKS -> String.valueOf(amount);
      case NANO_CPUS -> Quantities.cpus(amount);
      default -> Quantities.bytes(amount);
    };
  }
}
