package dev.skep.api.state;

import dev.skep.api.Id;
import dev.skep.api.model.Event;
import dev.skep.api.model.EventReason;
import dev.skep.api.model.Node;
import dev.skep.api.model.RebalanceStatus;
import dev.skep.api.model.Resource;
import dev.skep.api.model.ServiceRevision;
import dev.skep.api.model.Task;
import dev.skep.api.model.UpdateStatus;
import dev.skep.api.model.Volume;
import dev.skep.api.state.Transaction.Precondition;
import dev.skep.api.value.Kind;
import dev.skep.api.value.TaskState;
import java.time.Instant;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * Applies one transaction to a state atomically. If the transaction is rejected, only its outcome
 * is recorded. The methods that apply individual mutations return the reason to reject the
 * transaction, or null on success.
 */
final class Commit {
  private final ClusterState before;
  private final StateDraft draft;

  Commit(ClusterState before) {
    this.before = before;
    draft = new StateDraft(before);
  }

  ApplyResult apply(LogEntry entry) {
    Transaction tx = entry.transaction();
    Optional<TransactionOutcome> previousOutcome = before.outcomeOf(tx.id());
    if (previousOutcome.isPresent()) {
      return new ApplyResult(before, previousOutcome.get(), List.of());
    }
    if (tx.term() != Transaction.ANY_TERM && tx.term() != before.term() && !startsTerm(tx)) {
      return reject(tx.id(), new TransactionOutcome.StaleTerm(tx.term(), before.term()));
    }
    for (Precondition precondition : tx.preconditions()) {
      @Nullable String conflict = conflict(precondition);
      if (conflict != null) {
        return reject(tx.id(), new TransactionOutcome.Conflicted(conflict));
      }
    }
    draft.begin(entry.proposedAt());
    for (Mutation mutation : tx.mutations()) {
      @Nullable String rejection = apply(mutation);
      if (rejection != null) {
        return reject(tx.id(), new TransactionOutcome.Rejected(rejection));
      }
    }
    @Nullable String duplicate = new UniquenessRules(draft).checkWritten(tx.mutations());
    if (duplicate != null) {
      return reject(tx.id(), new TransactionOutcome.Rejected(duplicate));
    }
    AddressHistory.record(before, draft);
    TransactionOutcome outcome = new TransactionOutcome.Accepted(draft.revision());
    return new ApplyResult(draft.finish(tx.id(), outcome), outcome, draft.changes());
  }

  /**
   * Records a rejected transaction in the deduplication window so that a retry gets the same
   * outcome.
   */
  private ApplyResult reject(Id transaction, TransactionOutcome outcome) {
    return new ApplyResult(new StateDraft(before).finish(transaction, outcome), outcome, List.of());
  }

  private static boolean startsTerm(Transaction tx) {
    return tx.mutations().stream()
        .anyMatch(m -> m instanceof Mutation.StartTerm start && start.term() == tx.term());
  }

  private @Nullable String conflict(Precondition precondition) {
    long actual =
        draft.find(precondition.kind(), precondition.id()).map(r -> r.meta().version()).orElse(0L);
    if (actual == precondition.version()) {
      return null;
    }
    String object = precondition.kind().displayName() + " " + precondition.id();
    return actual == 0
        ? object + " no longer exists"
        : precondition.version() == 0
            ? object + " already exists"
            : object + " is at version " + actual + ", expected " + precondition.version();
  }

  private @Nullable String apply(Mutation mutation) {
    return switch (mutation) {
      case Mutation.Put put -> put(put.resource());
      case Mutation.Delete delete -> delete(delete.kind(), delete.id());
      case Mutation.AssignTask assign -> assign(assign);
      case Mutation.SetDesiredState change -> setDesiredState(change);
      case Mutation.SetTaskRevision change -> setTaskRevision(change);
      case Mutation.ReportTask report -> report(report);
      case Mutation.ReportNode report -> report(report);
      case Mutation.DescribeNode describe -> describe(describe);
      case Mutation.ReportUpdate report -> report(report);
      case Mutation.ReportRebalance report -> report(report);
      case Mutation.ReportRoutes report -> report(report);
      case Mutation.AllocateNetwork allocate -> new Allocations(draft).apply(allocate);
      case Mutation.AllocateLoadBalancers allocate -> new Allocations(draft).apply(allocate);
      case Mutation.AllocateService allocate -> new Allocations(draft).apply(allocate);
      case Mutation.AllocateTask allocate -> new Allocations(draft).apply(allocate);
      case Mutation.SetWaitReason wait -> {
        draft.setWaitReason(wait.kind(), wait.object(), wait.reason());
        yield null;
      }
      case Mutation.EmitEvent emit -> {
        draft.emit(emit.event());
        yield null;
      }
      case Mutation.StartTerm start -> startTerm(start);
      case Mutation.RaiseFeatureLevel raise -> raiseFeatureLevel(raise.level());
    };
  }

  /** Checks the nodes again, because one may have joined or been downgraded since admission. */
  private @Nullable String raiseFeatureLevel(int level) {
    for (Node node : before.nodesById()) {
      Optional<String> outdated = FeatureLevel.checkNode(node.description(), level);
      if (outdated.isPresent()) {
        return outdated.get();
      }
    }
    return draft.raiseFeatureLevel(level);
  }

  private @Nullable String put(Resource resource) {
    Optional<Resource> existing = draft.find(resource.kind(), resource.id());
    @Nullable String rejection = PutRules.check(draft, resource, existing);
    if (rejection == null) {
      rejection = new UniquenessRules(draft).check(resource);
    }
    if (rejection != null) {
      return rejection;
    }
    Resource stamped =
        new CommitStamp(
                draft.revision(),
                draft.time(),
                draft::revisionOf,
                service -> ServiceConvergence.hasConverged(before, service, draft.time()))
            .apply(
                resource instanceof Volume volume
                    ? new VolumeRules(draft).withRevisions(volume)
                    : resource,
                existing);
    if (existing.isPresent()) {
      draft.replace(existing.get(), stamped);
    } else {
      draft.insert(stamped);
    }
    return null;
  }

  private @Nullable String delete(Kind kind, Id id) {
    Optional<Resource> existing = draft.find(kind, id);
    if (existing.isEmpty()) {
      return null;
    }
    Resource resource = existing.get();
    @Nullable String rejection = new DeleteRules(draft).checkDeletion(resource);
    if (rejection == null) {
      if (resource instanceof Node node) {
        detachCompletions(node);
        new Allocations(draft).releaseNode(node);
      }
      draft.remove(resource);
      if (resource instanceof Task task) {
        new VolumeRules(draft).afterDeletion(task);
        HostPathHistory.afterDeletion(draft, task);
      }
    }
    return rejection;
  }

  /**
   * Detaches completed tasks from a node that is being deleted, so that they still count as
   * completions.
   */
  private void detachCompletions(Node node) {
    List<Task> completions =
        draft
            .tasksOnNode(node.id())
            .filter(Task::hasCompleted)
            .sorted(Comparator.comparing(Task::id))
            .toList();
    completions.forEach(task -> draft.replace(task, task.withNode(null)));
  }

  private @Nullable String assign(Mutation.AssignTask assign) {
    Optional<Task> found =
        draft.findTask(assign.task()).filter(task -> task.state() != TaskState.NEW);
    if (found.isEmpty() || found.get().node() != null || !found.get().shouldRun()) {
      return null;
    }
    Task task = found.get();
    Optional<Node> node = draft.findNode(assign.node());
    if (node.isEmpty()) {
      return "node " + assign.node() + " does not exist";
    }
    @Nullable String rejection =
        Capacity.check(
            node.get(), draft.reservations(assign.node()), draft.specOf(task.revision()));
    if (rejection == null) {
      rejection = new VolumeRules(draft).bind(task, node.get(), assign.volumes());
    }
    if (rejection == null) {
      Task.Status status = Task.Status.of(TaskState.ASSIGNED, assign.message());
      Task assigned =
          Capacity.withNamedResources(
              draft, node.get(), AddressHistory.withSlotAddresses(draft, task));
      draft.replace(
          task, assigned.withNode(node.get().id()).withStatus(status.withAt(draft.time())));
      draft.setWaitReason(Kind.TASK, task.id(), null);
    }
    return rejection;
  }

  private @Nullable String setDesiredState(Mutation.SetDesiredState change) {
    Id id = change.task();
    TaskState desired = change.desired();
    Optional<Task> task = draft.findTask(id).filter(t -> desired.isAfter(t.desired()));
    task.ifPresent(t -> {
      Task changed = t.withDesired(desired);
      if (change.eviction() != null) {
        changed = changed.withEviction(change.eviction());
      }
      if (t.shouldRun() && !changed.shouldRun()) {
        changed = changed.withMeta(t.meta().withUpdatedAt(draft.time()));
      }
      // Do not require that the task was meant to run before this change, because that is already
      // false for a completed job task that is lost with its node.
      if (t.abandonedInRevision() == 0 && !changed.shouldRun()) {
        changed = changed.withAbandonedInRevision(draft.revision().value());
      }
      draft.replace(t, changed);
    });
    if (task.isPresent() && desired.isTerminal() && desired != TaskState.COMPLETE) {
      draft.setWaitReason(Kind.TASK, id, null);
    }
    return null;
  }

  private @Nullable String setTaskRevision(Mutation.SetTaskRevision change) {
    @Nullable Task task = draft.findTask(change.task()).orElse(null);
    if (task == null || task.revision().equals(change.revision())) {
      return null;
    }
    if (draft.find(Kind.SERVICE_REVISION, change.revision()).orElse(null)
            instanceof ServiceRevision next
        && next.service().equals(task.service())
        && next.spec().hasSameTaskConfigExceptConstraints(draft.specOf(task.revision()))) {
      draft.replace(task, task.withRevision(next.id()));
      return null;
    }
    return "task " + task.id() + " cannot be moved to service revision " + change.revision();
  }

  private @Nullable String report(Mutation.ReportTask report) {
    Optional<Task> found =
        draft
            .findTask(report.task())
            .filter(t -> report.node() == null || report.node().equals(t.node()))
            .filter(t -> !t.state().isAfter(report.status().state()))
            // A node that no longer has the container reports SHUTDOWN, but the task still
            // counts as completed.
            .filter(t -> t.state() != TaskState.COMPLETE);
    found.ifPresent(task -> {
      Task.Status committed = report.status().withTimestampsFrom(task.status(), draft.time());
      if (!committed.equals(task.status())) {
        Task reported = task.withStatus(committed);
        draft.replace(task, reported);
        new VolumeRules(draft).afterReport(task, reported, report.node() != null);
        TaskEvents.afterReport(draft, task, reported);
        if (reported.state() == TaskState.COMPLETE) {
          draft.setWaitReason(Kind.TASK, task.id(), null);
        }
      }
    });
    return null;
  }

  private @Nullable String startTerm(Mutation.StartTerm start) {
    @Nullable String rejection = draft.startTerm(start);
    if (rejection == null && start.term() > before.term()) {
      before.nodesById().stream()
          .flatMap(node -> draft.findNode(node.id()).stream())
          .filter(node -> node.status().state() == Node.State.READY)
          .forEach(this::markUnknown);
    }
    return rejection;
  }

  private void markUnknown(Node node) {
    String message = Node.Status.LEADER_CHANGED;
    Node.Status unknown =
        node.status().withState(Node.State.UNKNOWN).withMessage(message).withClockSkewed(false);
    draft.replace(node, node.withStatus(unknown));
    draft.emit(Event.of("managers", node, EventReason.NODE_UNKNOWN, message));
  }

  private @Nullable String report(Mutation.ReportNode report) {
    draft
        .findNode(report.node())
        .ifPresent(node -> {
          Node.Status status =
              report.status().withLeasesExtendedAt(leasesExtendedAt(node, report.status()));
          if (!node.status().equalsIgnoringHistory(status)) {
            draft.replace(node, node.withStatus(withHistory(status, node.status())));
          }
        });
    return null;
  }

  /**
   * Extends the leases of a node's singletons when it announces a restart, or when a recovery may
   * have lost that announcement. Only a report that the node is ready can end the extension, and
   * only after it has expired.
   */
  private @Nullable Instant leasesExtendedAt(Node node, Node.Status reported) {
    Node.Status previous = node.status();
    boolean restarts =
        reported.hasDeparture(Node.Departure.Kind.RESTART)
            && !previous.hasDeparture(Node.Departure.Kind.RESTART);
    boolean recovered =
        reported.reconnectBy() != null && !reported.reconnectBy().equals(previous.reconnectBy());
    if (draft.featureLevel() >= FeatureLevel.RESTART_LEASES
        && (restarts || recovered)
        && draft.tasksOnNode(node.id()).anyMatch(new DeleteRules(draft)::mayOutliveNode)) {
      return draft.time();
    }
    boolean ends =
        reported.state() == Node.State.READY
            && reported.leasesExtendedAt() == null
            && !previous.mayUseExtendedLeases(draft.time());
    return ends ? null : previous.leasesExtendedAt();
  }

  private @Nullable String describe(Mutation.DescribeNode describe) {
    draft
        .findNode(describe.node())
        .ifPresent(node -> {
          // A description that was planned before a rename must not undo it.
          Node described =
              node.withDescription(
                  draft.featureLevel() >= FeatureLevel.NODE_RENAME
                      ? describe.description().withHostname(node.description().hostname())
                      : describe.description());
          if (!described.equals(node)) {
            draft.replace(node, described);
            new VolumeRules(draft).afterInventory(node, described);
          }
        });
    return null;
  }

  private @Nullable String report(Mutation.ReportUpdate report) {
    UpdateStatus update = report.update().clampStartTime(draft.time());
    draft
        .findService(report.service())
        .filter(service -> service.revision().equals(update.revision()))
        .filter(service -> !update.equals(service.update()))
        .ifPresent(service -> draft.replace(service, service.withUpdate(update)));
    return null;
  }

  private Node.Status withHistory(Node.Status reported, Node.Status previous) {
    Node.Status status = reported.withHistoryFrom(previous, draft.time());
    return before.settings().autoRebalance()
        ? status.withArrivalFrom(previous, draft.time())
        : status;
  }

  private @Nullable String report(Mutation.ReportRebalance report) {
    RebalanceStatus status = report.rebalance().stamped(draft.time());
    draft
        .findService(report.service())
        .filter(service -> !status.equals(service.rebalance()))
        .ifPresent(service -> draft.replace(service, service.withRebalance(status)));
    return null;
  }

  private @Nullable String report(Mutation.ReportRoutes report) {
    draft
        .findService(report.service())
        .filter(service -> !report.failures().equals(service.routeFailures()))
        .ifPresent(service -> draft.replace(service, service.withRouteFailures(report.failures())));
    return null;
  }
}
