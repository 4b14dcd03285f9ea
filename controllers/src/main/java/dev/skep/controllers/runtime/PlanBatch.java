package dev.skep.controllers.runtime;

import dev.skep.api.Id;
import dev.skep.api.model.Reason;
import dev.skep.api.model.ReasonCode;
import dev.skep.api.model.Service;
import dev.skep.api.model.Stack;
import dev.skep.api.model.Task;
import dev.skep.api.model.Volume;
import dev.skep.api.state.Mutation;
import dev.skep.api.state.Transaction.Precondition;
import dev.skep.api.value.Kind;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.stream.Stream;

/** A group of plans that are based on the same state and are committed as one transaction. */
final class PlanBatch {
  private final int maxPlans;
  private final int maxBytes;
  private final List<WorkItem<?, ?>> workItems = new ArrayList<>();
  private final Set<Precondition> preconditions = new LinkedHashSet<>();
  private final List<Mutation> mutations = new ArrayList<>();

  /**
   * IDs of the tasks created in this batch. A replacement task has the same ID regardless of which
   * controller creates it, and must be created only once.
   */
  private final Set<Id> createdTasks = new HashSet<>();

  /** IDs of the nodes to which this batch assigns tasks. */
  private final Set<Id> assignedNodes = new HashSet<>();

  private final Set<Id> describedNodes = new HashSet<>();

  private final Set<String> boundVolumes = new HashSet<>();

  /** IDs of the services and stacks that this batch replaces, for example to roll them back. */
  private final Set<Id> replacedObjects = new HashSet<>();

  /**
   * IDs of the services and stacks that a plan in this batch creates tasks for or requires to be
   * unchanged.
   */
  private final Set<Id> requiredObjects = new HashSet<>();

  private boolean deletesTaskDependency;
  private boolean reliesOnFreeNode;
  private int bytes;

  PlanBatch(int maxPlans, int maxBytes) {
    this.maxPlans = maxPlans;
    this.maxBytes = maxBytes;
  }

  boolean isEmpty() {
    return workItems.isEmpty();
  }

  boolean isFull() {
    return workItems.size() >= maxPlans || bytes >= maxBytes;
  }

  List<WorkItem<?, ?>> workItems() {
    return workItems;
  }

  List<Precondition> preconditions() {
    return List.copyOf(preconditions);
  }

  List<Mutation> mutations() {
    return mutations;
  }

  /**
   * Adds a plan if it fits and does not conflict with the batch. The first plan is always accepted.
   * A plan is deferred in these cases, because each plan is valid alone but the combination might
   * not be:
   *
   * <ul>
   *   <li>It creates a task that another plan in the batch also creates.
   *   <li>One plan creates tasks and another deletes an object that tasks can use, such as a
   *       network.
   *   <li>One plan assigns tasks to a node and another changes the description, and possibly the
   *       capacity, of that node.
   *   <li>One plan stops a task because a node has room for its replacement, and another creates or
   *       assigns tasks that could take that room.
   *   <li>It binds a volume that another plan in the batch also binds.
   *   <li>It allocates addresses after a plan that assigns a task with a volume. That task takes
   *       the free address that its slot has kept, which the allocator also uses in a full network.
   *   <li>It stores a volume that an earlier plan can change as a side effect, for example by
   *       reporting that its node no longer has it, or that another node has a newer copy. The
   *       stored value would undo that change.
   *   <li>One plan replaces a service or stack that another creates tasks for or requires to be
   *       unchanged. The store checks all preconditions before it applies the first mutation.
   * </ul>
   *
   * @return whether the plan was added
   */
  boolean add(
      WorkItem<?, ?> work, List<Precondition> planPreconditions, List<Mutation> planMutations) {
    int size = planPreconditions.size() * MutationSize.PRECONDITION;
    for (Mutation mutation : planMutations) {
      size += MutationSize.estimate(mutation);
    }
    if (!isEmpty() && bytes + size > maxBytes) {
      return false;
    }
    List<Id> tasks = tasksOf(planMutations);
    if (tasks.stream().anyMatch(createdTasks::contains)) {
      return false;
    }
    boolean deletes = planMutations.stream().anyMatch(PlanBatch::deletesTaskDependency);
    if ((deletes && !createdTasks.isEmpty()) || (deletesTaskDependency && !tasks.isEmpty())) {
      return false;
    }
    boolean relies = planMutations.stream().anyMatch(PlanBatch::reliesOnFreeNode);
    if ((relies && !(createdTasks.isEmpty() && assignedNodes.isEmpty()))
        || (reliesOnFreeNode && !tasks.isEmpty())) {
      return false;
    }
    if (planMutations.stream().anyMatch(this::conflictsOnNode)) {
      return false;
    }
    List<String> volumes = planMutations.stream().flatMap(PlanBatch::volumesOf).toList();
    if (volumes.stream().anyMatch(boundVolumes::contains)) {
      return false;
    }
    if (!boundVolumes.isEmpty() && planMutations.stream().anyMatch(PlanBatch::allocatesAddress)) {
      return false;
    }
    List<Id> replaced = planMutations.stream().flatMap(PlanBatch::replacedObject).toList();
    List<Id> required = requiredObjects(planPreconditions, planMutations);
    if (replaced.stream().anyMatch(requiredObjects::contains)
        || required.stream().anyMatch(replacedObjects::contains)) {
      return false;
    }
    replacedObjects.addAll(replaced);
    requiredObjects.addAll(required);
    boundVolumes.addAll(volumes);
    planMutations.forEach(this::trackNode);
    reliesOnFreeNode |= relies;
    deletesTaskDependency |= deletes;
    createdTasks.addAll(tasks);
    bytes += size;
    workItems.add(work);
    preconditions.addAll(planPreconditions);
    mutations.addAll(planMutations);
    return true;
  }

  private static boolean allocatesAddress(Mutation mutation) {
    return mutation instanceof Mutation.AllocateTask
        || mutation instanceof Mutation.AllocateService
        || mutation instanceof Mutation.AllocateLoadBalancers;
  }

  private static boolean reliesOnFreeNode(Mutation mutation) {
    return mutation instanceof Mutation.SetWaitReason(_, _, Reason reason)
        && reason != null
        && reason.is(ReasonCode.PLACEMENT_RULE_VIOLATED);
  }

  private boolean conflictsOnNode(Mutation mutation) {
    return switch (mutation) {
      case Mutation.AssignTask assign -> reliesOnFreeNode || describedNodes.contains(assign.node());
      case Mutation.DescribeNode describe -> assignedNodes.contains(describe.node());
      case Mutation.Put(Volume volume) ->
          !describedNodes.isEmpty()
              || (volume.awaitsFirstMount()
                  && mutations.stream().anyMatch(PlanBatch::canConfirmVolume));
      default -> false;
    };
  }

  private static boolean canConfirmVolume(Mutation mutation) {
    return mutation instanceof Mutation.ReportTask
        || (mutation instanceof Mutation.Delete delete && delete.kind() == Kind.TASK);
  }

  private void trackNode(Mutation mutation) {
    switch (mutation) {
      case Mutation.AssignTask assign -> assignedNodes.add(assign.node());
      case Mutation.DescribeNode describe -> describedNodes.add(describe.node());
      default -> {}
    }
  }

  private static Stream<String> volumesOf(Mutation mutation) {
    return switch (mutation) {
      case Mutation.AssignTask assign -> assign.volumes().stream();
      case Mutation.Put(Volume volume) -> Stream.of(volume.name());
      default -> Stream.empty();
    };
  }

  private static boolean deletesTaskDependency(Mutation mutation) {
    return mutation instanceof Mutation.Delete(Kind kind, Id ignored) && kind != Kind.TASK;
  }

  private static List<Id> tasksOf(List<Mutation> planMutations) {
    List<Id> tasks = new ArrayList<>();
    for (Mutation mutation : planMutations) {
      if (mutation instanceof Mutation.Put(Task task)) {
        tasks.add(task.id());
      }
    }
    return tasks;
  }

  private static Stream<Id> replacedObject(Mutation mutation) {
    return switch (mutation) {
      case Mutation.Put(Service service) -> Stream.of(service.id());
      case Mutation.Put(Stack stack) -> Stream.of(stack.id());
      default -> Stream.empty();
    };
  }

  private static List<Id> requiredObjects(
      List<Precondition> preconditions, List<Mutation> mutations) {
    return Stream.concat(
            preconditions.stream()
                .filter(precondition ->
                    precondition.kind() == Kind.SERVICE || precondition.kind() == Kind.STACK)
                .map(Precondition::id),
            mutations.stream()
                .flatMap(mutation ->
                    mutation instanceof Mutation.Put(Task task)
                        ? Stream.of(task.service())
                        : Stream.empty()))
        .toList();
  }
}
