package dev.skep.api.state.index;

import dev.skep.api.Id;
import dev.skep.api.Withers;
import dev.skep.api.engine.Placeholder;
import dev.skep.api.engine.PlaceholderContext;
import dev.skep.api.model.ContainerSpec.Mount;
import dev.skep.api.model.DisruptionSpec;
import dev.skep.api.model.Network;
import dev.skep.api.model.Node;
import dev.skep.api.model.Resource;
import dev.skep.api.model.Service;
import dev.skep.api.model.ServiceRevision;
import dev.skep.api.model.ServiceSpec;
import dev.skep.api.model.Stack;
import dev.skep.api.model.StackDependency;
import dev.skep.api.model.Task;
import dev.skep.api.model.TaskSpec;
import dev.skep.api.model.Volume;
import dev.skep.api.state.StateTables;
import dev.skep.api.value.Kind;
import dev.skep.api.value.SlotVolumeName;
import io.vavr.collection.HashMap;
import io.vavr.collection.Map;
import java.util.Optional;
import java.util.function.Function;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The secondary indexes that planners use. {@link #added} and {@link #removed} keep them in sync
 * with {@link StateTables}, and they can be rebuilt from the resources.
 *
 * @param names the resource IDs, by kind and unique name
 * @param tasks the task indexes
 * @param revisions the service revision IDs, by service ID
 * @param dependents the IDs of the revisions that depend on a service or a stack, by that service's
 *     name or the {@link #stackKey}
 * @param routes the routes of the services that are not being removed, by host
 * @param standbys the IDs of the active services that ask for a standby, and of the volumes that
 *     have a standby or whose switchover has been given up, by kind
 * @param mounts the IDs of the active services, by the names of their volumes. The volume of a slot
 *     is listed under its {@link #slotKey}.
 * @param slotVolumes the IDs of the slot volumes, by {@link SlotVolumeName#owner}
 * @param affinities the IDs of the active services, by the names in their {@code with} and {@code
 *     apart} entries
 * @param placements the IDs of the active services that set {@code x-skep.placement}, by stack name
 * @param rollbacks the IDs of the active services that were rolled back, by stack name
 * @param oneOffs the IDs of the jobs of one-off tasks, by the ID of the service that they run
 * @param disruptionGroups the IDs of the active services, by {@link DisruptionSpec#groupKey}
 * @param ports the index of published ports
 * @param networks the index of subnets and VNIs
 * @param allocations the address usage of each network
 * @param usage the amounts that count toward quotas and the cluster's limits
 */
@Withers
public record Indexes(
    Map<NameKey, Id> names,
    TaskIndex tasks,
    IdMultimap<Id> revisions,
    IdMultimap<String> dependents,
    RouteIndex routes,
    IdMultimap<Kind> standbys,
    IdMultimap<String> mounts,
    IdMultimap<String> slotVolumes,
    IdMultimap<String> affinities,
    IdMultimap<String> placements,
    IdMultimap<String> rollbacks,
    IdMultimap<Id> oneOffs,
    IdMultimap<String> disruptionGroups,
    PortIndex ports,
    NetworkIndex networks,
    NetworkAllocations allocations,
    UsageIndex usage)
    implements IndexesBuilder.With {

  public static final Indexes EMPTY =
      new Indexes(
          HashMap.empty(),
          TaskIndex.EMPTY,
          IdMultimap.empty(),
          IdMultimap.empty(),
          RouteIndex.EMPTY,
          IdMultimap.empty(),
          IdMultimap.empty(),
          IdMultimap.empty(),
          IdMultimap.empty(),
          IdMultimap.empty(),
          IdMultimap.empty(),
          IdMultimap.empty(),
          IdMultimap.empty(),
          PortIndex.EMPTY,
          NetworkIndex.EMPTY,
          NetworkAllocations.EMPTY,
          UsageIndex.EMPTY);

  public record NameKey(Kind kind, String name) {}

  /**
   * Returns the name index key of a resource. Returns null for kinds without unique names and for
   * services that are being removed.
   */
  public static @Nullable NameKey nameOf(Resource resource) {
    return switch (resource.kind()) {
      case SERVICE ->
          ((Service) resource).isRemoving()
              ? null
              : new NameKey(Kind.SERVICE, resource.meta().name());
      case NODE, SERVICE_REVISION, TASK, BLOB -> null;
      default -> new NameKey(resource.kind(), resource.meta().name());
    };
  }

  public Indexes added(Resource resource, Function<Id, ServiceSpec> specOfRevision) {
    return addEntries(resource, specOfRevision).with(usage.added(resource, specOfRevision));
  }

  private Indexes addEntries(Resource resource, Function<Id, ServiceSpec> specOfRevision) {
    @Nullable NameKey key = nameOf(resource);
    Indexes base = key == null ? this : withNames(names.put(key, resource.id()));
    return switch (resource) {
      case Task task -> {
        ServiceSpec spec = specOfRevision.apply(task.revision());
        yield base.with(tasks.added(task, spec), allocations.withTask(task, spec));
      }
      case Service service -> {
        ServiceSpec spec = specOfRevision.apply(service.revision());
        yield base.withPorts(ports.added(service, spec))
            .withRoutes(routes.added(service, spec))
            .withStandbys(standbys.withAll(standbyKind(service, spec), service.id()))
            .withMounts(mounts.withAll(volumeKeys(service, spec), service.id()))
            .withAffinities(affinities.withAll(affinityTargets(service, spec), service.id()))
            .withPlacements(placements.withAll(placementKey(service, spec), service.id()))
            .withRollbacks(rollbacks.withAll(rollbackKey(service), service.id()))
            .withOneOffs(oneOffs.move(null, service.oneOffOf(), service.id()))
            .withDisruptionGroups(disruptionGroups.withAll(groupKey(service, spec), service.id()))
            .withAllocations(allocations.withService(service));
      }
      case Network network ->
          base.withNetworks(networks.added(network))
              .withAllocations(allocations.withNetwork(network));
      case Node node -> base.withAllocations(allocations.withNode(node));
      case Volume volume ->
          base.withAllocations(allocations.withVolume(volume))
              .withStandbys(standbys.withAll(standbyKind(volume), volume.id()))
              .withSlotVolumes(slotVolumes.withAll(slotOf(volume), volume.id()));
      case ServiceRevision revision ->
          base.withRevisions(revisions.with(revision.service(), revision.id()))
              .withDependents(dependents.withAll(dependencies(revision), revision.id()));
      default -> base;
    };
  }

  public Indexes removed(Resource resource, Function<Id, ServiceSpec> specOfRevision) {
    return removeEntries(resource, specOfRevision).with(usage.removed(resource, specOfRevision));
  }

  private Indexes removeEntries(Resource resource, Function<Id, ServiceSpec> specOfRevision) {
    @Nullable NameKey key = nameOf(resource);
    Indexes base = key == null ? this : withNames(names.remove(key));
    return switch (resource) {
      case Task task -> {
        ServiceSpec spec = specOfRevision.apply(task.revision());
        yield base.with(tasks.removed(task, spec), allocations.withoutTask(task, spec));
      }
      case Service service -> {
        ServiceSpec spec = specOfRevision.apply(service.revision());
        yield base.withPorts(ports.removed(service, spec))
            .withRoutes(routes.removed(service, spec))
            .withStandbys(standbys.withoutAll(standbyKind(service, spec), service.id()))
            .withMounts(mounts.withoutAll(volumeKeys(service, spec), service.id()))
            .withAffinities(affinities.withoutAll(affinityTargets(service, spec), service.id()))
            .withPlacements(placements.withoutAll(placementKey(service, spec), service.id()))
            .withRollbacks(rollbacks.withoutAll(rollbackKey(service), service.id()))
            .withOneOffs(oneOffs.move(service.oneOffOf(), null, service.id()))
            .withDisruptionGroups(
                disruptionGroups.withoutAll(groupKey(service, spec), service.id()))
            .withAllocations(allocations.withoutService(service));
      }
      case Network network ->
          base.withNetworks(networks.removed(network))
              .withAllocations(allocations.withoutNetwork(network));
      case Node node -> base.withAllocations(allocations.withoutNode(node));
      case Volume volume ->
          base.withAllocations(allocations.withoutVolume(volume))
              .withStandbys(standbys.withoutAll(standbyKind(volume), volume.id()))
              .withSlotVolumes(slotVolumes.withoutAll(slotOf(volume), volume.id()));
      case ServiceRevision revision ->
          base.withRevisions(revisions.without(revision.service(), revision.id()))
              .withDependents(dependents.withoutAll(dependencies(revision), revision.id()));
      default -> base;
    };
  }

  /**
   * Returns the indexes updated for a changed resource. Most task changes leave the indexes
   * unchanged.
   */
  public Indexes replaced(
      Resource old, Resource changed, Function<Id, ServiceSpec> specOfRevision) {
    return replaceEntries(old, changed, specOfRevision)
        .with(usage.replaced(old, changed, specOfRevision));
  }

  private Indexes replaceEntries(
      Resource old, Resource changed, Function<Id, ServiceSpec> specOfRevision) {
    return switch (old) {
      case Task before
          when changed instanceof Task after && TaskIndex.hasSameSlotAndRevision(before, after) ->
          TaskIndex.hasSameIndexEntries(before, after)
              ? this
              : replaceTask(before, after, specOfRevision.apply(after.revision()));
      case Network before when changed instanceof Network after ->
          withNetworks(networks.replaced(before, after))
              .withAllocations(allocations.withNetwork(before, after));
      // The indexes depend only on a node's ID, which does not change.
      case Node ignored -> this;
      default -> removeEntries(old, specOfRevision).addEntries(changed, specOfRevision);
    };
  }

  /** Updates the indexes for a task whose slot and revision are unchanged. */
  private Indexes replaceTask(Task before, Task after, ServiceSpec spec) {
    return with(
        tasks.replaced(before, after, spec),
        allocations.withoutTask(before, spec).withTask(after, spec));
  }

  private Indexes with(TaskIndex changed, NetworkAllocations newAllocations) {
    return new Indexes(
        names,
        changed,
        revisions,
        dependents,
        routes,
        standbys,
        mounts,
        slotVolumes,
        affinities,
        placements,
        rollbacks,
        oneOffs,
        disruptionGroups,
        ports,
        networks,
        newAllocations,
        usage);
  }

  @SuppressWarnings("ReferenceEquality") // Identity is a fast path.
  private Indexes with(UsageIndex changed) {
    return changed == usage ? this : withUsage(changed);
  }

  private static Stream<String> affinityTargets(Service service, ServiceSpec spec) {
    TaskSpec.Placement placement = spec.task().placement();
    return Stream.concat(placement.affinity().stream(), placement.antiAffinity().stream())
        .filter(_ -> !service.isRemoving())
        .map(TaskSpec.Affinity::service)
        .distinct();
  }

  private static Stream<String> slotOf(Volume volume) {
    return SlotVolumeName.parse(volume.name()).map(SlotVolumeName::owner).stream();
  }

  private static Stream<String> placementKey(Service service, ServiceSpec spec) {
    return service.isRemoving() || !spec.task().placement().hasExtensions()
        ? Stream.empty()
        : Stream.of(Stack.nameIn(service.meta().labels()));
  }

  private static Stream<String> rollbackKey(Service service) {
    return service.isRemoving() || !service.wasRolledBack()
        ? Stream.empty()
        : Stream.of(Stack.nameIn(service.meta().labels()));
  }

  private static Stream<String> volumeKeys(Service service, ServiceSpec spec) {
    return spec.task().container().mounts().stream()
        .filter(mount -> !service.isRemoving() && mount.type() == Mount.Type.VOLUME)
        .map(Mount::source)
        .flatMap(source ->
            PlaceholderContext.expandForSlot(source, service.id(), spec, 1)
                .map(name ->
                    Placeholder.usesField(source, PlaceholderContext.SLOT_FIELD)
                        ? slotKey(name)
                        : name)
                .stream());
  }

  /** Returns a key that is the same for the volumes of all slots, and is not a valid name. */
  private static String slotKey(String name) {
    StringBuilder key = new StringBuilder("#");
    name.chars().filter(it -> it < '0' || it > '9').forEach(key::appendCodePoint);
    return key.toString();
  }

  /** Returns the IDs of all active services that mount a volume, and possibly of others. */
  public Stream<Id> possibleUsersOf(String volume) {
    return Stream.concat(mounts.get(volume), mounts.get(slotKey(volume))).distinct();
  }

  private static Stream<String> groupKey(Service service, ServiceSpec spec) {
    return DisruptionSpec.groupKey(spec).filter(_ -> !service.isRemoving()).stream();
  }

  private static Stream<Kind> standbyKind(Service service, ServiceSpec spec) {
    return service.isRemoving() || spec.standby() == null
        ? Stream.empty()
        : Stream.of(Kind.SERVICE);
  }

  private static Stream<Kind> standbyKind(Volume volume) {
    return volume.standby() != null || volume.hasGivenUpSwitchover()
        ? Stream.of(Kind.VOLUME)
        : Stream.empty();
  }

  private static Stream<String> dependencies(ServiceRevision revision) {
    return Stream.concat(
        revision.spec().dependencies().stream().map(ServiceSpec.Dependency::service),
        StackDependency.of(revision.spec()).map(it -> stackKey(it.stack())).distinct());
  }

  /** Returns the key of a stack in {@link #dependents}. No service has such a name. */
  public static String stackKey(String stack) {
    return stack + "/";
  }

  public Optional<Id> idByName(Kind kind, String name) {
    return names.get(new NameKey(kind, name)).toJavaOptional();
  }
}
