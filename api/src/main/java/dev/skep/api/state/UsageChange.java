package dev.skep.api.state;

import dev.skep.api.Id;
import dev.skep.api.model.Access;
import dev.skep.api.model.Resource;
import dev.skep.api.model.Service;
import dev.skep.api.model.ServiceRevision;
import dev.skep.api.model.ServiceSpec;
import dev.skep.api.model.Stack;
import dev.skep.api.state.index.ObjectSize;
import dev.skep.api.state.index.ObjectUsage;
import dev.skep.api.state.index.Usage;
import dev.skep.api.state.index.Usage.Measure;
import dev.skep.api.value.Kind;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * The effect of a transaction on the usage. Creating it reads only the transaction's objects.
 *
 * <p>Even a change that frees space first adds a revision or a manifest. This class therefore also
 * compares the current definitions before and after the change, without their history.
 */
final class UsageChange {
  private final ClusterState state;
  private final int nodes;
  private final Map<Id, Resource> written = new LinkedHashMap<>();
  private Usage delta = Usage.NONE;

  /** The size of the definitions that the transaction replaces or removes. */
  private long oldBytes;

  /** The size of the definitions that the transaction writes. */
  private long newBytes;

  private boolean removesOrRestores;

  UsageChange(ClusterState state, List<Mutation> mutations) {
    this.state = state;
    this.nodes = state.count(Kind.NODE);
    Map<Id, Resource> deleted = new HashMap<>();
    for (Mutation mutation : mutations) {
      if (mutation instanceof Mutation.Put(Resource resource)) {
        written.put(resource.id(), resource);
      } else if (mutation instanceof Mutation.Delete(Kind kind, Id id)) {
        state.resource(kind, id).ifPresent(resource -> deleted.put(id, resource));
      }
    }
    // Volume operations protect data, so no limit delays them.
    written.values().removeIf(it -> it.kind() == Kind.VOLUME || deleted.containsKey(it.id()));
    written.values().forEach(it -> add(state.resource(it.kind(), it.id()).orElse(null), it));
    deleted.values().forEach(it -> add(it, null));
  }

  /** Returns the change of an amount, which is negative for a decrease. */
  long of(Measure measure) {
    return delta.get(measure, nodes);
  }

  Usage delta() {
    return delta;
  }

  /** Returns whether any service needs more of an amount, even if another one then needs less. */
  boolean raisesForAnyService(Measure measure) {
    return written.values().stream()
        .filter(Service.class::isInstance)
        .anyMatch(after ->
            amount(after, measure)
                > state.service(after.id()).map(before -> amount(before, measure)).orElse(0L));
  }

  /**
   * Returns what a deployer's outdated tasks use beyond their services' specs. An update that is
   * paused or blocked keeps such tasks indefinitely.
   */
  Usage heldByOutdatedTasks(Access deployer) {
    Usage held = Usage.NONE;
    for (Service before : QuotaUsage.servicesOf(state, deployer).toList()) {
      Service after = (Service) written.getOrDefault(before.id(), before);
      Usage outdated = after.isRemoving() ? Usage.NONE : QuotaUsage.ofOutdated(state, before);
      if (!outdated.equals(Usage.NONE)) {
        for (Measure measure : QuotaUsage.MEASURES) {
          long charged = Math.max(amount(before, measure), amount(after, measure));
          held = held.plus(measure, Math.max(0, outdated.get(measure, nodes) - charged));
        }
      }
    }
    return held;
  }

  /** Returns whether the current definitions become larger. */
  boolean growsDefinitions() {
    return newBytes > oldBytes;
  }

  /**
   * Returns whether the transaction removes something, lowers the number of tasks, rolls back, or
   * halves what it replaces. Each can be repeated only a few times without freeing space.
   */
  boolean isReduction() {
    return !growsDefinitions()
        && of(Measure.TASKS) <= 0
        && (removesOrRestores || of(Measure.TASKS) < 0 || newBytes <= oldBytes / 2);
  }

  /** Returns a new spec that exceeds a size and is larger than the spec that it replaces. */
  Optional<ServiceSpec> findSpecLargerThan(long bytes) {
    return written.values().stream()
        .filter(ServiceRevision.class::isInstance)
        .map(ServiceRevision.class::cast)
        .filter(revision -> {
          long size = ObjectSize.of(revision.spec());
          return size > bytes && size > ObjectSize.of(state.spec(revision.service()).orElse(null));
        })
        .map(ServiceRevision::spec)
        .findFirst();
  }

  private void add(@Nullable Resource before, @Nullable Resource after) {
    if (before != null) {
      delta = delta.minus(ObjectUsage.of(before, this::spec));
      oldBytes += definitionBytes(before);
    }
    if (after != null) {
      delta = delta.plus(ObjectUsage.of(after, this::spec));
    }
    if (after instanceof Service service
        && before instanceof Service old
        && restores(old, service)) {
      // The spec is already stored, so only what it needs for its tasks can be an increase.
      newBytes += definitionBytes(old) - taskBytes(old) + taskBytes(service);
      removesOrRestores = true;
    } else if (after != null) {
      newBytes += definitionBytes(after);
    }
    removesOrRestores |= before != null && removes(before, after);
  }

  /** Ignores the mode, because the rollback of an autoscaled service keeps its replicas. */
  private boolean restores(Service before, Service after) {
    @Nullable Id previous = before.previousRevision();
    return previous != null
        && !after.revision().equals(before.revision())
        && spec(after.revision()).withMode(spec(previous).mode()).equals(spec(previous));
  }

  private static boolean removes(Resource before, @Nullable Resource after) {
    return switch (after) {
      case null -> definesStack(before.kind());
      case Service service -> service.isRemoving();
      case Stack stack ->
          stack.isRemoving() || !((Stack) before).pruned().containsAll(stack.pruned());
      default -> false;
    };
  }

  private static boolean definesStack(Kind kind) {
    return switch (kind) {
      case STACK, SERVICE, NETWORK, SECRET, CONFIG -> true;
      default -> false;
    };
  }

  private long definitionBytes(Resource resource) {
    return switch (resource) {
      case Stack stack -> stack.isRemoving() ? 0 : 1 + ObjectSize.of(stack.manifest());
      case Service service ->
          service.isRemoving() ? 0 : ObjectSize.of(spec(service.revision())) + taskBytes(service);
      default -> definesStack(resource.kind()) ? storedBytes(resource) : 0;
    };
  }

  /** Returns the bytes of a service without its credentials, which every update can renew. */
  private long taskBytes(Service service) {
    return storedBytes(service.withLogins(List.of()));
  }

  private long storedBytes(Resource resource) {
    return amount(resource, Measure.STORED_BYTES);
  }

  private long amount(Resource resource, Measure measure) {
    return ObjectUsage.of(resource, this::spec).get(measure, nodes);
  }

  private ServiceSpec spec(Id revision) {
    return written.get(revision) instanceof ServiceRevision created
        ? created.spec()
        : state.serviceRevision(revision).orElseThrow().spec();
  }
}
