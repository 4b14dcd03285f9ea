package dev.skep.controllers.runtime;

import dev.skep.api.model.Event;
import dev.skep.api.model.Node;
import dev.skep.api.model.Reason;
import dev.skep.api.model.Task;
import dev.skep.api.model.VolumeInventory;
import dev.skep.api.state.Mutation;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * Estimates the size of a mutation in the Raft log, in bytes. A slight overestimate is cheaper than
 * encoding each mutation twice. If a transaction is still too large, the store rejects it and its
 * plans are retried in smaller batches.
 */
final class MutationSize {
  /**
   * Estimated size in bytes of a mutation that consists of field names, two IDs and small values.
   */
  private static final int SMALL = 128;

  private static final int TASK = 640;
  private static final int EVENT = 320;
  private static final int DESCRIPTION = 512;
  private static final int LABEL = 64;
  private static final int ID = 32;

  /**
   * Estimated size in bytes of a resource other than a task. Controllers rarely write these, but
   * they can be large.
   */
  private static final int OTHER_RESOURCE = 4096;

  /** Estimated size of a precondition, in bytes. */
  static final int PRECONDITION = 80;

  private MutationSize() {}

  static int estimate(Mutation mutation) {
    return switch (mutation) {
      case Mutation.Put(Task ignored) -> TASK;
      case Mutation.Put ignored -> OTHER_RESOURCE;
      case Mutation.Delete ignored -> SMALL;
      case Mutation.AssignTask assign ->
          SMALL + assign.message().length() + LABEL * assign.volumes().size();
      case Mutation.SetDesiredState _, Mutation.SetTaskRevision _ -> SMALL;
      case Mutation.ReportUpdate report ->
          EVENT
              + reason(report.update().reason())
              + ID * (report.update().failed().size() + report.update().pullingNodes().size());
      case Mutation.ReportRebalance report -> EVENT + report.rebalance().message().length();
      case Mutation.ReportRoutes report ->
          EVENT + report.failures().stream().mapToInt(it -> EVENT + it.route().length()).sum();
      case Mutation.ReportTask report ->
          EVENT + report.status().message().length() + report.status().error().length();
      case Mutation.ReportNode report -> SMALL + report.status().message().length();
      case Mutation.DescribeNode describe -> description(describe.description());
      case Mutation.AllocateNetwork allocate -> SMALL * (1 + allocate.subnets().size());
      case Mutation.AllocateLoadBalancers allocate ->
          SMALL
              + allocate.added().stream().mapToInt(it -> SMALL + ID * it.retained().size()).sum()
              + ID * allocate.freed().size();
      case Mutation.AllocateService allocate ->
          SMALL * (1 + allocate.endpoint().addresses().size() + allocate.endpoint().ports().size());
      case Mutation.AllocateTask allocate -> SMALL + ID * allocate.addresses().size();
      case Mutation.SetWaitReason explain -> SMALL + reason(explain.reason());
      case Mutation.EmitEvent emit -> event(emit.event());
      case Mutation.StartTerm _, Mutation.RaiseFeatureLevel _ -> SMALL;
    };
  }

  private static int event(Event event) {
    return EVENT
        + event.name().length()
        + event.actor().length()
        + event.text().length()
        + reason(event.detail());
  }

  private static int reason(@Nullable Reason reason) {
    if (reason == null) {
      return 0;
    }
    int size = SMALL;
    for (Map.Entry<String, String> argument : reason.arguments().entrySet()) {
      size += argument.getKey().length() + argument.getValue().length();
    }
    return size + reason.causes().stream().mapToInt(MutationSize::reason).sum();
  }

  private static int description(Node.Description description) {
    int entries =
        description.genericResources().size()
            + description.namedResources().values().stream().mapToInt(List::size).sum()
            + description.engineLabels().size()
            + description.plugins().size()
            + description.conflictingPorts().size();
    VolumeInventory volumes =
        Objects.requireNonNullElse(description.volumes(), VolumeInventory.EMPTY);
    int names = volumes.local().size() + volumes.nonLocal().size() + volumes.optionDigests().size();
    int pairs =
        volumes.stamps().size()
            + volumes.owners().size()
            + volumes.incomplete().size()
            + volumes.stacks().size();
    return DESCRIPTION + LABEL * (entries + names + 2 * pairs);
  }
}
