package dev.skep.api.state;

import dev.skep.api.Id;
import dev.skep.api.model.AcmeAccount;
import dev.skep.api.model.ApplySet;
import dev.skep.api.model.Cluster;
import dev.skep.api.model.Config;
import dev.skep.api.model.DisruptionSpec;
import dev.skep.api.model.Event;
import dev.skep.api.model.FloatingAddress;
import dev.skep.api.model.GitSource;
import dev.skep.api.model.IdentityProvider;
import dev.skep.api.model.Ingress;
import dev.skep.api.model.Network;
import dev.skep.api.model.Node;
import dev.skep.api.model.Payload;
import dev.skep.api.model.ProxyService;
import dev.skep.api.model.Reason;
import dev.skep.api.model.Resource;
import dev.skep.api.model.Route;
import dev.skep.api.model.RouteCertificate;
import dev.skep.api.model.RouteSuspension;
import dev.skep.api.model.ScheduledBackup;
import dev.skep.api.model.Secret;
import dev.skep.api.model.Service;
import dev.skep.api.model.ServiceRevision;
import dev.skep.api.model.ServiceRoute;
import dev.skep.api.model.ServiceSpec;
import dev.skep.api.model.Stack;
import dev.skep.api.model.StackDependency;
import dev.skep.api.model.Task;
import dev.skep.api.model.Token;
import dev.skep.api.model.Volume;
import dev.skep.api.state.Snapshot.WaitReasonEntry;
import dev.skep.api.state.index.AddressBlock;
import dev.skep.api.state.index.Indexes;
import dev.skep.api.state.index.NetworkUsage;
import dev.skep.api.state.index.NodeReservations;
import dev.skep.api.state.index.PersistentIterators;
import dev.skep.api.state.index.UsageIndex;
import dev.skep.api.value.Kind;
import dev.skep.api.value.Protocol;
import dev.skep.api.value.SlotKey;
import io.vavr.collection.Map;
import java.time.Instant;
import java.util.Comparator;
import java.util.Iterator;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * An immutable view of the entire cluster at one revision. {@link #apply} returns the next state,
 * which shares all unchanged data with this one. A state is therefore cheap to retain and compare,
 * and safe to read from any thread.
 *
 * <p>Streams are unordered unless a method states otherwise. A planner whose result depends on the
 * order must sort them.
 */
public final class ClusterState {
  /**
   * Number of transaction outcomes retained to deduplicate retries. Retries arrive within seconds,
   * and this size covers ten seconds at 1,000 commits per second.
   */
  public static final int TRANSACTION_WINDOW = 10_000;

  /** Maximum number of events that {@link #events} returns. The oldest are dropped first. */
  public static final int MAX_EVENTS = 1_000;

  /** The initial state, before any commit. */
  public static final ClusterState EMPTY = new ClusterState(StateTables.EMPTY, Indexes.EMPTY);

  private final StateTables tables;
  private final Indexes indexes;
  private final SortedNodes sortedNodes;

  ClusterState(StateTables tables, Indexes indexes) {
    this(tables, indexes, new SortedNodes(tables.resources().of(Kind.NODE)));
  }

  private ClusterState(StateTables tables, Indexes indexes, SortedNodes sortedNodes) {
    this.tables = tables;
    this.indexes = indexes;
    this.sortedNodes = sortedNodes;
  }

  /** Creates the successor of this state from the given tables and indexes. */
  ClusterState next(StateTables newTables, Indexes newIndexes) {
    return new ClusterState(
        newTables, newIndexes, sortedNodes.of(newTables.resources().of(Kind.NODE)));
  }

  StateTables tables() {
    return tables;
  }

  Indexes indexes() {
    return indexes;
  }

  /**
   * Applies a Raft log entry atomically. This method is pure and deterministic.
   *
   * @throws UnknownFeatureException if the entry raises the feature level beyond what this build
   *     supports
   */
  public ApplyResult apply(LogEntry entry) {
    return new Commit(this).apply(entry);
  }

  /** Returns the revision of this state, which is the number of accepted transactions. */
  public Revision revision() {
    return tables.revision();
  }

  /** Returns the term of the most recent leader, or 0 if there has been no leader. */
  public long term() {
    return tables.term();
  }

  /** Returns the node ID of the most recent leader, or empty if there has been no leader. */
  public Optional<Id> leader() {
    return Optional.ofNullable(tables.leader());
  }

  /** Returns the cluster's {@linkplain FeatureLevel feature level}, which never decreases. */
  public int featureLevel() {
    return tables.featureLevel();
  }

  /** Returns the commit time of this state. Commit times never decrease within a term. */
  public Instant time() {
    return tables.time();
  }

  /** Returns the cluster resource, or empty if the cluster has not been initialized. */
  public Optional<Cluster> cluster() {
    Iterator<Resource> clusters = tables.resources().of(Kind.CLUSTER).valuesIterator();
    return clusters.hasNext() ? Optional.of((Cluster) clusters.next()) : Optional.empty();
  }

  /** Returns the resource with the given kind and ID, or empty if it does not exist. */
  public Optional<Resource> resource(Kind kind, Id id) {
    return Optional.ofNullable(tables.resources().find(kind, id));
  }

  /** Returns all resources of the given kind. */
  public Stream<Resource> resources(Kind kind) {
    return PersistentIterators.stream(tables.resources().of(kind).valuesIterator());
  }

  /** Returns the number of resources of the given kind. */
  public int count(Kind kind) {
    return tables.resources().of(kind).size();
  }

  public Optional<Node> node(Id id) {
    return find(Kind.NODE, id, Node.class);
  }

  public Stream<Node> nodes() {
    return findAll(Kind.NODE, Node.class);
  }

  /** Returns all nodes, sorted by ID. The list is cached until a node changes. */
  public List<Node> nodesById() {
    return sortedNodes.list();
  }

  public Optional<Service> service(Id id) {
    return find(Kind.SERVICE, id, Service.class);
  }

  /** Returns all services, including those that are being removed. */
  public Stream<Service> services() {
    return findAll(Kind.SERVICE, Service.class);
  }

  public Optional<ServiceRevision> serviceRevision(Id id) {
    return find(Kind.SERVICE_REVISION, id, ServiceRevision.class);
  }

  /** Returns all retained revisions of a service. */
  public Stream<ServiceRevision> revisionsOf(Id service) {
    return resolveAll(
        Kind.SERVICE_REVISION, indexes.revisions().get(service), ServiceRevision.class);
  }

  /** Returns the current spec of a service, or empty if the service does not exist. */
  public Optional<ServiceSpec> spec(Id service) {
    return service(service).flatMap(s -> serviceRevision(s.revision())).map(ServiceRevision::spec);
  }

  public Optional<Task> task(Id id) {
    return find(Kind.TASK, id, Task.class);
  }

  public Stream<Task> tasks() {
    return findAll(Kind.TASK, Task.class);
  }

  /** Returns the tasks of a service, sorted by slot. */
  public Stream<Task> tasksOfService(Id service) {
    return resolveAll(Kind.TASK, indexes.tasks().forService(service), Task.class);
  }

  /** Returns the tasks in one slot of a service, including terminated tasks. */
  public Stream<Task> tasksInSlot(Id service, SlotKey slot) {
    return resolveAll(Kind.TASK, indexes.tasks().inSlot(service, slot), Task.class);
  }

  /** Returns the tasks that are assigned to a node, including terminated tasks. */
  public Stream<Task> tasksOnNode(Id node) {
    return resolveAll(Kind.TASK, indexes.tasks().byNode().get(node), Task.class);
  }

  /** Returns the tasks that should run but have not been assigned to a node. */
  public Stream<Task> unassignedTasks() {
    return servicesWithUnassignedTasks().flatMap(this::unassignedTasks);
  }

  /** Returns the IDs of the services that have tasks waiting to be scheduled. */
  public Stream<Id> servicesWithUnassignedTasks() {
    return indexes.tasks().unassigned().keys();
  }

  /** Returns the tasks of a service that are waiting to be scheduled. */
  public Stream<Task> unassignedTasks(Id service) {
    return resolveAll(Kind.TASK, indexes.tasks().unassigned().get(service), Task.class);
  }

  /** Returns the tasks of a service that are waiting for address allocation. */
  public Stream<Task> newTasks(Id service) {
    return resolveAll(Kind.TASK, indexes.tasks().awaitingAddresses().get(service), Task.class);
  }

  /** Returns the IDs of the services that have tasks waiting for address allocation. */
  public Stream<Id> servicesWithNewTasks() {
    return indexes.tasks().awaitingAddresses().keys();
  }

  /**
   * Returns the services whose allocated virtual IPs and ports do not match their specs, excluding
   * services that are being removed.
   */
  public Stream<Service> servicesNeedingAllocation() {
    return resolveAll(
        Kind.SERVICE,
        PersistentIterators.stream(indexes.ports().needingAllocation().iterator()),
        Service.class);
  }

  /** Returns the networks that are waiting for subnet allocation. */
  public Stream<Network> networksWithoutAddresses() {
    return resolveAll(
        Kind.NETWORK,
        PersistentIterators.stream(indexes.networks().unallocated().iterator()),
        Network.class);
  }

  /**
   * Returns the networks for which a per-node load balancer address must be allocated or released.
   * Networks that have no subnet yet are excluded.
   */
  public Stream<Network> networksNeedingLoadBalancerChanges() {
    return PersistentIterators.stream(indexes.allocations().outOfSync().iterator())
        .flatMap(name -> networkByName(name).stream())
        .filter(network -> network.status() != null);
  }

  /** Returns the allocated IP addresses of a network and the nodes that participate in it. */
  public NetworkUsage networkUsage(String network) {
    return indexes.allocations().usage(network);
  }

  /** Returns the address blocks that belong to networks. */
  public Stream<AddressBlock> addressBlocks() {
    return indexes.networks().blocks();
  }

  /** Returns whether a network already uses the given VNI. */
  public boolean isVniTaken(int vni) {
    return indexes.networks().vnis().containsKey(vni);
  }

  /**
   * Returns whether any service publishes the given port in host mode, ignoring services that are
   * being removed.
   */
  public boolean isHostPortPublished(Protocol protocol, int port) {
    return indexes.ports().host().containsKey(new Node.Port(protocol, port));
  }

  /** Returns the amounts that count toward quotas and the cluster's limits. */
  public UsageIndex usage() {
    return indexes.usage();
  }

  /** Returns the resources and host ports that a node's tasks have reserved. */
  public NodeReservations reservations(Id node) {
    return indexes.tasks().reservationsOf(node);
  }

  /**
   * Returns the ID of the service that publishes the given port through the routing mesh, if any.
   */
  public Optional<Id> ingressPortOwner(Protocol protocol, int port) {
    return indexes.ports().ingress(protocol, port);
  }

  public Optional<Network> network(Id id) {
    return find(Kind.NETWORK, id, Network.class);
  }

  public Optional<Secret> secret(Id id) {
    return find(Kind.SECRET, id, Secret.class);
  }

  public Optional<Config> config(Id id) {
    return find(Kind.CONFIG, id, Config.class);
  }

  /** Returns the secret or config with the given kind and ID, if it exists. */
  public Optional<Payload> payload(Kind kind, Id id) {
    return find(kind, id, Payload.class);
  }

  public Optional<Stack> stack(Id id) {
    return find(Kind.STACK, id, Stack.class);
  }

  public Optional<GitSource> gitSource(Id id) {
    return find(Kind.GITSOURCE, id, GitSource.class);
  }

  /** Returns the Git source that manages a stack, unless it is suspended. */
  public Optional<GitSource> gitSourceOf(Stack stack) {
    return gitSourcesOf(stack).filter(source -> !source.spec().suspend()).findFirst();
  }

  /** Returns the Git sources whose apply set has a stack, including suspended ones. */
  public Stream<GitSource> gitSourcesOf(Stack stack) {
    return gitSources()
        .filter(source ->
            idByName(Kind.SET, source.spec().set())
                .flatMap(this::applySet)
                .flatMap(set -> set.member(Kind.STACK, stack.id()))
                .isPresent());
  }

  public Stream<GitSource> gitSources() {
    return resources(Kind.GITSOURCE).map(GitSource.class::cast);
  }

  public Optional<ScheduledBackup> backup(Id id) {
    return find(Kind.BACKUP, id, ScheduledBackup.class);
  }

  public Stream<ScheduledBackup> backups() {
    return resources(Kind.BACKUP).map(ScheduledBackup.class::cast);
  }

  /**
   * Returns whether a task is in the slot of a node that is down. A global service keeps such a
   * task in case it is still running, but does not count it or wait for it.
   */
  public boolean awaitsNode(Task task) {
    return task.slotNode() != null && node(task.slotNode()).filter(Node::isDown).isPresent();
  }

  /** Returns the identity provider with the given ID. */
  public Optional<IdentityProvider> identityProvider(Id id) {
    return find(Kind.IDENTITYPROVIDER, id, IdentityProvider.class);
  }

  /** Returns all identity providers, sorted by name. */
  public Stream<IdentityProvider> identityProviders() {
    return findAll(Kind.IDENTITYPROVIDER, IdentityProvider.class)
        .sorted(Comparator.comparing(provider -> provider.meta().name()));
  }

  /** Returns the token with the given ID, which may have expired. */
  public Optional<Token> token(Id id) {
    return find(Kind.TOKEN, id, Token.class);
  }

  /** Returns all tokens, including sessions and expired tokens. */
  public Stream<Token> tokens() {
    return findAll(Kind.TOKEN, Token.class);
  }

  /** Returns the proxy's settings, or the defaults if the cluster has no Ingress. */
  public Ingress.Spec ingress() {
    return findAll(Kind.INGRESS, Ingress.class)
        .findAny()
        .map(Ingress::spec)
        .orElse(Ingress.Spec.DEFAULTS);
  }

  public Optional<FloatingAddress> floatingAddress(Id id) {
    return find(Kind.FLOATINGADDRESS, id, FloatingAddress.class);
  }

  /** Returns the floating addresses, sorted by name. */
  public Stream<FloatingAddress> floatingAddresses() {
    return findAll(Kind.FLOATINGADDRESS, FloatingAddress.class)
        .sorted(Comparator.comparing(address -> address.meta().name()));
  }

  /** Returns the hosts that have a route. Services that are being removed have no routes. */
  public Stream<String> routedHosts() {
    return indexes.routes().hosts();
  }

  /** Returns the routes of a host, sorted by path. */
  public List<ServiceRoute> routes(String host) {
    return indexes.routes().get(host);
  }

  /** Returns all routes, sorted by host and then by path. */
  public List<ServiceRoute> routes() {
    return routedHosts().sorted().flatMap(host -> routes(host).stream()).toList();
  }

  /** Returns the suspensions, sorted by host. A suspension can outlive the routes of its host. */
  public Stream<RouteSuspension> suspensions() {
    return findAll(Kind.ROUTE_SUSPENSION, RouteSuspension.class)
        .sorted(Comparator.comparing(RouteSuspension::host));
  }

  /** Returns the suspension of an exact or wildcard host. */
  public Optional<RouteSuspension> suspension(String host) {
    return idByName(Kind.ROUTE_SUSPENSION, host)
        .flatMap(id -> find(Kind.ROUTE_SUSPENSION, id, RouteSuspension.class));
  }

  /** Returns the routes of a service that would forward requests if they were not suspended. */
  public Stream<Route> suspendedRoutes(ServiceSpec spec) {
    return spec.routes().stream()
        .filter(route -> route.forwards() && suspension(route.host()).isPresent());
  }

  /** Returns the Ingress and the suspensions, if they need the proxy even without a route. */
  public Stream<Resource> proxyDependents() {
    boolean exists = idByName(Kind.SERVICE, ProxyService.NAME).isPresent();
    return Stream.concat(
        findAll(Kind.INGRESS, Ingress.class).filter(ingress -> exists || ingress.startsProxy()),
        resources(Kind.ROUTE_SUSPENSION));
  }

  /** Returns whether the proxy service must exist. */
  public boolean needsProxy() {
    return routedHosts().findAny().isPresent() || proxyDependents().findAny().isPresent();
  }

  /** Returns the record with one of the {@link CertificateNames}. It can outlive its routes. */
  public Optional<RouteCertificate> certificate(String name) {
    return idByName(Kind.CERTIFICATE, name)
        .flatMap(id -> find(Kind.CERTIFICATE, id, RouteCertificate.class));
  }

  /** Returns the cluster's ACME account key, or empty if no route has needed it yet. */
  public Optional<AcmeAccount> acmeAccount() {
    return findAll(Kind.ACME_ACCOUNT, AcmeAccount.class).findAny();
  }

  public Optional<ApplySet> applySet(Id id) {
    return find(Kind.SET, id, ApplySet.class);
  }

  /**
   * Returns the ID of the resource with the given kind and unique name. Nodes cannot be looked up
   * this way because their names are not unique.
   */
  public Optional<Id> idByName(Kind kind, String name) {
    return indexes.idByName(kind, name);
  }

  /** Returns the service with the given name, or empty if it does not exist or is being removed. */
  public Optional<Service> serviceByName(String name) {
    return idByName(Kind.SERVICE, name).flatMap(this::service);
  }

  /** Returns the network with the given name, if it exists. */
  public Optional<Network> networkByName(String name) {
    return idByName(Kind.NETWORK, name).flatMap(this::network);
  }

  /** Returns the stack with the given name, if it exists. */
  public Optional<Stack> stackByName(String name) {
    return idByName(Kind.STACK, name).flatMap(this::stack);
  }

  /** Returns the record of the volume with the given name, which may be bound or unbound. */
  public Optional<Volume> volumeByName(String name) {
    return idByName(Kind.VOLUME, name).flatMap(id -> find(Kind.VOLUME, id, Volume.class));
  }

  /** Returns the volumes that are bound to a node or were released. */
  public Stream<Volume> volumes() {
    return findAll(Kind.VOLUME, Volume.class);
  }

  /** Returns the names of the stacks that have a service which is not being removed. */
  public Set<String> activeStackNames() {
    return activeServices()
        .flatMap(service -> Stream.ofNullable(service.meta().labels().get(Stack.NAMESPACE_LABEL)))
        .collect(Collectors.toSet());
  }

  /**
   * Returns the services that are not being removed. The jobs of one-off tasks are omitted, because
   * they are not part of a stack's definition or health.
   */
  public Stream<Service> activeServices() {
    return services().filter(service -> !service.isRemoving() && !service.isOneOff());
  }

  /** Returns the jobs of a service's one-off tasks, including those that are being removed. */
  public Stream<Service> oneOffsOf(Id service) {
    return resolveAll(Kind.SERVICE, indexes.oneOffs().get(service), Service.class);
  }

  /** Returns the tasks of a service, followed by its one-off tasks. */
  public Stream<Task> tasksIncludingOneOffs(Id service) {
    return Stream.concat(
        tasksOfService(service), oneOffsOf(service).flatMap(job -> tasksOfService(job.id())));
  }

  /** Returns the current specs of the services that are not being removed. */
  public Stream<ServiceSpec> activeSpecs() {
    return activeServices().flatMap(service -> spec(service.id()).stream());
  }

  /**
   * Returns the services that mount a local volume in any slot and are not being removed, including
   * the jobs of one-off tasks.
   */
  public Stream<Service> servicesMounting(String volume) {
    return resolveAll(Kind.SERVICE, indexes.possibleUsersOf(volume), Service.class)
        .filter(it -> VolumeUse.isMountedBy(it.id(), spec(it.id()).orElseThrow(), volume));
  }

  /** Returns the active services in a spec's disruption group, or none if it has no group. */
  public Stream<Service> disruptionGroup(ServiceSpec spec) {
    return resolveAll(
        Kind.SERVICE,
        DisruptionSpec.groupKey(spec).stream().flatMap(indexes.disruptionGroups()::get),
        Service.class);
  }

  /**
   * Returns whether an active service of a stack sets {@code x-skep.placement}.
   *
   * @param stack the stack's name, or an empty string for the services that have no stack
   */
  public boolean hasPlacementExtensions(String stack) {
    return indexes.placements().get(stack).findAny().isPresent();
  }

  /** Returns the active services of a stack for which {@link Service#wasRolledBack} is true. */
  public Stream<Service> rolledBackServices(String stack) {
    return resolveAll(Kind.SERVICE, indexes.rollbacks().get(stack), Service.class);
  }

  /** Returns the services that ask for a standby and are not being removed. */
  public Stream<Service> standbyServices() {
    return resolveAll(Kind.SERVICE, indexes.standbys().get(Kind.SERVICE), Service.class);
  }

  /** Returns the volumes that have a standby, or {@link Volume#hasGivenUpSwitchover}. */
  public Stream<Volume> standbyVolumes() {
    return resolveAll(Kind.VOLUME, indexes.standbys().get(Kind.VOLUME), Volume.class);
  }

  /** Returns the slot volumes with the given {@link dev.skep.api.value.SlotVolumeName#owner}. */
  public Stream<Volume> slotVolumes(String owner) {
    return resolveAll(Kind.VOLUME, indexes.slotVolumes().get(owner), Volume.class);
  }

  /** Returns the cluster's settings, or the defaults if the cluster has not been initialized. */
  public Cluster.Spec settings() {
    return cluster().map(Cluster::spec).orElseGet(Cluster.Spec::defaults);
  }

  /**
   * Returns the services that depend on the named service, either in their current spec or in an
   * earlier spec whose tasks may still be waiting to start.
   */
  public Stream<Service> dependents(String name) {
    Stream<Id> services =
        resolveAll(Kind.SERVICE_REVISION, indexes.dependents().get(name), ServiceRevision.class)
            .map(ServiceRevision::service)
            .distinct();
    return resolveAll(Kind.SERVICE, services, Service.class);
  }

  /**
   * Returns the active services whose current spec names a service in {@code with} or {@code
   * apart}.
   */
  public Stream<Service> servicesWithAffinityTo(String name) {
    return resolveAll(Kind.SERVICE, indexes.affinities().get(name).sorted(), Service.class);
  }

  /** Returns the names for which {@link #servicesWithAffinityTo} has a result. */
  public Stream<String> affinityTargets() {
    return indexes.affinities().keys();
  }

  /** Returns whether {@link #servicesWithAffinityTo} has a result. */
  public boolean isAffinityTarget(String name) {
    return indexes.affinities().containsKey(name);
  }

  /**
   * Returns the {@link #dependents} of a service, and the services that depend on any part of its
   * stack. Most services have none, and tasks change often, so that case is fast.
   */
  public List<Service> allDependents(Service service) {
    String name = service.meta().name();
    String stack = Indexes.stackKey(Stack.nameIn(service.meta().labels()));
    return indexes.dependents().containsKey(name) || indexes.dependents().containsKey(stack)
        ? Stream.concat(dependents(name), dependents(stack)).toList()
        : List.of();
  }

  /** Returns the active services that an item of {@code x-skep.depends_on} selects, by name. */
  public List<Service> servicesOf(StackDependency dependency) {
    return activeServices()
        .filter(service -> dependency.stack().equals(Stack.nameIn(service.meta().labels())))
        .filter(service -> spec(service.id()).filter(dependency::selects).isPresent())
        .sorted(Comparator.comparing(service -> service.meta().name()))
        .toList();
  }

  /** Returns the existing services that the tasks of a spec wait for, in any stack. */
  public Stream<Service> dependenciesOf(ServiceSpec spec) {
    return Stream.concat(
        spec.dependencies().stream().flatMap(it -> serviceByName(it.service()).stream()),
        StackDependency.of(spec).flatMap(it -> servicesOf(it).stream()));
  }

  /**
   * Returns an object's wait reason, which explains why it is not progressing, or empty if none is
   * recorded.
   */
  public Optional<Reason> waitReason(Id object) {
    return Optional.ofNullable(tables.waitReasons().getOrElse(object, null))
        .map(WaitReasonEntry::reason);
  }

  /** Returns the message of an object's wait reason, or an empty string if none is recorded. */
  public String waitMessage(Id object) {
    return waitReason(object).map(Reason::message).orElse("");
  }

  /** Returns the event history for users, which folds repeats and is bounded for each object. */
  public EventHistory history() {
    return tables.history();
  }

  /**
   * Returns every occurrence of the most recent events, oldest first and with consecutive numbers.
   * Notifications are delivered from this sequence.
   */
  public Stream<Event> events() {
    return tables.events().toJavaStream();
  }

  /** Returns the outcome of a transaction, or empty if it is not in the deduplication window. */
  public Optional<TransactionOutcome> outcomeOf(Id transaction) {
    return tables.window().outcomeOf(transaction);
  }

  private <T extends Resource> Optional<T> find(Kind kind, Id id, Class<T> type) {
    @Nullable Resource resource = tables.resources().find(kind, id);
    return resource == null ? Optional.empty() : Optional.of(type.cast(resource));
  }

  private <T extends Resource> Stream<T> resolveAll(Kind kind, Stream<Id> ids, Class<T> type) {
    Map<Id, Resource> resources = tables.resources().of(kind);
    return ids.mapMulti((id, consumer) -> {
      @Nullable Resource resource = resources.getOrElse(id, null);
      if (resource != null) {
        consumer.accept(type.cast(resource));
      }
    });
  }

  private <T extends Resource> Stream<T> findAll(Kind kind, Class<T> type) {
    return resources(kind).map(type::cast);
  }

  @Override
  public String toString() {
    return "ClusterState[revision " + revision() + ", term " + term() + "]";
  }
}
