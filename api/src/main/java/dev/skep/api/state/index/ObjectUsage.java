package dev.skep.api.state.index;

import dev.skep.api.Id;
import dev.skep.api.model.Blob;
import dev.skep.api.model.Network;
import dev.skep.api.model.Payload;
import dev.skep.api.model.ProxyService;
import dev.skep.api.model.Resource;
import dev.skep.api.model.RolloutSpec;
import dev.skep.api.model.Route;
import dev.skep.api.model.Service;
import dev.skep.api.model.ServiceRevision;
import dev.skep.api.model.ServiceSpec;
import dev.skep.api.model.ServiceSpec.Mode;
import dev.skep.api.model.ServiceSpec.PublishedPort;
import dev.skep.api.model.ServiceSpec.UpdatePolicy;
import dev.skep.api.model.Stack;
import dev.skep.api.model.TaskSpec;
import dev.skep.api.model.Volume;
import dev.skep.api.state.index.Usage.Measure;
import dev.skep.api.value.PayloadVersion;
import java.util.function.Function;

/**
 * Computes what one object uses. A service is charged in advance for everything that controllers
 * can create for it, so that the controllers that create tasks do not have to check a limit.
 */
public final class ObjectUsage {
  /** Size in bytes of an object's index entries and status. */
  private static final int OVERHEAD = 512;

  /** Size in bytes of a service's status and change history. */
  private static final int SERVICE_STATUS = 1024;

  /** Size in bytes of a task or of a volume's record. */
  private static final int RECORD = 512;

  /** Number of stored tasks per slot that the limit on tasks covers, as by the default history. */
  private static final int INCLUDED_HISTORY = 5;

  /**
   * Size in bytes of the task template that the limit on tasks covers. Assignments and the Docker
   * API's task lists contain the template once for each task.
   */
  private static final int INCLUDED_TEMPLATE = 16 * 1024;

  private ObjectUsage() {}

  /** Returns the name of the stack that an object is charged to, or empty if there is none. */
  public static String stackOf(Resource resource) {
    return switch (resource) {
      case Stack stack -> stack.meta().name();
      case ServiceRevision revision -> Stack.nameIn(revision.spec().labels());
      case Blob blob -> blob.meta().labels().getOrDefault(Blob.OWNER_LABEL, "");
      default -> Stack.nameIn(resource.meta().labels());
    };
  }

  /**
   * Returns what an object uses. Tasks are charged to their service. The other kinds that use
   * nothing have their own limits.
   */
  public static Usage of(Resource resource, Function<Id, ServiceSpec> specOfRevision) {
    return switch (resource) {
      case Service service -> ofService(service, specOfRevision);
      case ServiceRevision revision -> stored(ObjectSize.of(revision.spec()));
      case Stack stack -> stored(ObjectSize.of(stack));
      case Payload payload -> stored(ObjectSize.of(payload) + contentBytes(payload));
      case Network network ->
          stored(ObjectSize.of(network.meta()) + ObjectSize.of(network.spec()))
              .plus(
                  network.allowsStandaloneContainers()
                      ? Measure.ATTACHABLE_SUBNETS
                      : Measure.SUBNETS,
                  network.spec().subnets().isEmpty() ? 1 : 0);
      case Volume _ -> stored(0);
      case Blob blob -> Usage.NONE.plus(Measure.BLOB_BYTES, ObjectSize.of(blob));
      default -> Usage.NONE;
    };
  }

  private static Usage stored(long bytes) {
    return Usage.NONE.plus(Measure.STORED_BYTES, OVERHEAD + bytes);
  }

  private static long contentBytes(Resource holder) {
    return holder.contents().stream().mapToLong(PayloadVersion::sizeBytes).sum();
  }

  private static Usage ofService(Service service, Function<Id, ServiceSpec> specOfRevision) {
    Usage own = stored(SERVICE_STATUS + ObjectSize.of(service.meta()) + contentBytes(service));
    return service.isRemoving() ? own : own.plus(ofTasks(specOfRevision.apply(service.revision())));
  }

  private static Usage ofTasks(ServiceSpec spec) {
    boolean global = spec.mode() instanceof Mode.Global || spec.mode() instanceof Mode.GlobalJob;
    long tasks = maxTasks(spec) + canaryTasks(spec);
    Usage usage =
        ofReservations(spec, tasks, global)
            .plus(Measure.STORED_BYTES, bytesPerTask(spec), tasks, global)
            .plus(
                Measure.STORED_BYTES,
                bytesPerFinishedSlot(spec),
                finishedSlots(spec, tasks),
                global)
            .plus(
                Measure.LARGE_SPEC_BYTES,
                templateExcess(spec),
                tasks + finishedSlots(spec, tasks),
                false)
            .plus(Measure.ROUTES, spec.routes().size())
            .plus(
                Measure.ROUTE_TARGETS,
                spec.routes().stream().filter(Route::forwards).count(),
                tasks,
                global)
            .plus(
                Measure.PORTS,
                ProxyService.isProxy(spec.name()) ? 0 : spec.endpoint().ports().size())
            .plus(
                Measure.DYNAMIC_PORTS,
                spec.endpoint().ports().stream().filter(PublishedPort::usesDynamicRange).count());
    return spec.addressedNetworks().contains(Network.INGRESS)
        ? usage.plus(ofIngress(spec, tasks, global))
        : usage;
  }

  /** Returns a number of tasks with the CPU and memory that they reserve. */
  public static Usage ofReservations(ServiceSpec spec, long tasks, boolean onEachNode) {
    TaskSpec.Amount reserved = spec.task().resources().reservations();
    return Usage.NONE
        .plus(Measure.TASKS, 1, tasks, onEachNode)
        .plus(Measure.NANO_CPUS, reserved.nanoCpus(), tasks, onEachNode)
        .plus(Measure.MEMORY_BYTES, reserved.memoryBytes(), tasks, onEachNode);
  }

  /** Returns the most tasks that run at the same time, on each node for a global service. */
  private static long maxTasks(ServiceSpec spec) {
    return switch (spec.mode()) {
      // A service that is scaled to 0 is not autoscaled.
      case Mode.Replicated replicated ->
          spec.autoscale() == null || replicated.replicas() == 0
              ? replicated.replicas()
              : Math.max(replicated.replicas(), spec.autoscale().max());
      case Mode.ReplicatedJob job ->
          spec.isTriggeredJob() ? 1 : Math.min(job.maxConcurrent(), job.totalCompletions());
      case Mode.Global _, Mode.GlobalJob _ -> 1;
    };
  }

  private static long canaryTasks(ServiceSpec spec) {
    return spec.replicas().orElse(0) == 0
        ? 0
        : spec.canary().map(RolloutSpec.Canary::replicas).orElse(0);
  }

  /** Returns the number of additional slots in which a job keeps its finished tasks. */
  private static long finishedSlots(ServiceSpec spec, long tasks) {
    if (spec.job() != null) {
      return spec.job().history();
    }
    return spec.mode() instanceof Mode.ReplicatedJob job ? job.totalCompletions() - tasks : 0;
  }

  private static long bytesPerTask(ServiceSpec spec) {
    long history = Math.max(0, spec.task().restart().requiredHistory() - INCLUDED_HISTORY);
    return RECORD * (history + volumesPerSlot(spec)) + templateExcess(spec);
  }

  private static long bytesPerFinishedSlot(ServiceSpec spec) {
    if (!spec.isJob()) {
      return 0;
    }
    long history = Math.max(1, spec.task().restart().requiredHistory());
    return RECORD * (history + volumesPerSlot(spec)) + templateExcess(spec);
  }

  private static long templateExcess(ServiceSpec spec) {
    return Math.max(
        0, ObjectSize.of(spec.task()) + ObjectSize.of(spec.labels()) - INCLUDED_TEMPLATE);
  }

  /** Returns the number of mounts whose template can name another volume in each slot. */
  private static long volumesPerSlot(ServiceSpec spec) {
    return spec.task().container().mounts().stream()
        .filter(mount -> mount.source().contains("{{"))
        .count();
  }

  private static Usage ofIngress(ServiceSpec spec, long tasks, boolean global) {
    Usage addresses =
        Usage.NONE
            .plus(Measure.INGRESS_ADDRESSES, 1, tasks, global)
            .plus(Measure.INGRESS_ADDRESSES, spec.vipNetworks().contains(Network.INGRESS) ? 1 : 0);
    if (spec.isJob() || spec.update().order() != UpdatePolicy.Order.START_FIRST) {
      return addresses;
    }
    int parallelism = spec.update().parallelism();
    return parallelism == 0
        ? addresses.plus(Measure.INGRESS_ADDRESSES, 1, tasks, global)
        : addresses.plus(
            Measure.INGRESS_ADDRESSES, global ? parallelism : Math.min(parallelism, tasks));
  }
}
