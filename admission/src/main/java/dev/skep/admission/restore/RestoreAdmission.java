package dev.skep.admission.restore;

import dev.skep.admission.decision.AdmittedRequest;
import dev.skep.admission.decision.Request;
import dev.skep.admission.decision.TransactionBuilder;
import dev.skep.admission.node.ManagerAdmission;
import dev.skep.admission.node.NewNode;
import dev.skep.admission.node.NodeAdmission;
import dev.skep.admission.stack.ExpiryRules;
import dev.skep.admission.volume.BackupAdmission;
import dev.skep.admission.volume.MoveAdmission;
import dev.skep.api.Id;
import dev.skep.api.model.Event;
import dev.skep.api.model.Node;
import dev.skep.api.model.ReasonCode;
import dev.skep.api.model.ScheduledBackup;
import dev.skep.api.model.Task;
import dev.skep.api.model.Volume;
import dev.skep.api.state.ApplyResult;
import dev.skep.api.state.Backup;
import dev.skep.api.state.ClusterState;
import dev.skep.api.state.LogEntry;
import dev.skep.api.state.Mutation;
import dev.skep.api.state.OneTimeWork;
import dev.skep.api.state.Revision;
import dev.skep.api.state.Snapshot;
import dev.skep.api.state.Transaction;
import dev.skep.api.state.TransactionOutcome;
import dev.skep.api.state.VolumeUse;
import dev.skep.api.value.TaskState;
import java.time.Duration;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.Comparator;
import java.util.List;
import java.util.Objects;
import java.util.function.BiFunction;
import org.jspecify.annotations.Nullable;

/** Derives the first state of a restored cluster from the state in a backup. */
public final class RestoreAdmission {
  /**
   * Minimum number of revisions that a restore skips. One more is skipped for each millisecond
   * since the backup, which exceeds the number of commits that were lost. Clients and nodes resume
   * from revisions, so a revision must never name two different states.
   */
  private static final long MIN_SKIPPED_REVISIONS = 1_000_000;

  private static final String OPERATION = "restore";

  private final Request request;
  private ClusterState state;

  private RestoreAdmission(ClusterState state, Request request) {
    this.state = state;
    this.request = request;
  }

  /**
   * Returns the state in which a new node is the only manager.
   *
   * <ul>
   *   <li>The previous managers become workers. They are presumed lost, so their tasks are replaced
   *       after the usual grace period.
   *   <li>The workers keep their tasks until they reconnect or the timeout expires.
   *   <li>Each node may have volumes that the backup does not list, until it reconnects. That
   *       includes the new node.
   *   <li>The previous node of the new manager's host is removed, and passes on its labels.
   *   <li>Volume moves, backup runs and volume restores are canceled.
   *   <li>A volume whose first container did not exist yet counts as created after the backup.
   *   <li>Expiring stacks start their lifetime again, and no existing volume is deleted with them.
   * </ul>
   *
   * @param reconnectTimeout how long the workers are awaited
   * @throws dev.skep.admission.decision.RejectedException if the manager's addresses are unusable
   */
  public static ClusterState restore(
      Backup backup, Request request, NewNode manager, Duration reconnectTimeout) {
    Instant now = request.receivedAt();
    long skipped =
        MIN_SKIPPED_REVISIONS + Math.max(0, Duration.between(backup.createdAt(), now).toMillis());
    Revision revision = new Revision(backup.state().revision().value() + skipped);
    RestoreAdmission restore =
        new RestoreAdmission(Snapshot.fork(backup.state(), revision), request);
    List<Node> previous =
        backup.state().nodesById().stream().filter(node -> isSameHost(node, manager)).toList();
    restore.recordRestore(backup, skipped);
    restore.cancelVolumeMoves();
    restore.cancelBackups();
    restore.releaseProvisionalBindings();
    restore.apply(
        (state, step) -> ExpiryRules.afterRestore(state, new TransactionBuilder(step, OPERATION)));
    restore.awaitWorkers(now.plus(reconnectTimeout), manager);
    restore.apply((state, step) -> ManagerAdmission.demoteOthers(state, step, manager.id()));
    restore.apply((state, step) -> NodeAdmission.admit(state, step, manager));
    restore.awaitManager(now.plus(reconnectTimeout), manager.id());
    if (previous.size() == 1) {
      restore.replace(previous.getFirst(), manager.id());
    }
    return restore.state;
  }

  /** Skips event numbers too, because webhook receivers discard a number that they have seen. */
  private void recordRestore(Backup backup, long skipped) {
    String message = "restored from a backup that was created at " + format(backup.createdAt());
    Event event =
        Event.of(OPERATION, backup.cluster(), "ClusterRestored", message)
            .withActor(request.requester())
            .withNumber(state.events().mapToLong(Event::number).max().orElse(0) + skipped);
    apply((_, step) -> {
      TransactionBuilder tx = new TransactionBuilder(step, OPERATION);
      tx.mutate(new Mutation.EmitEvent(event));
      return tx.build();
    });
  }

  /**
   * Hostnames need not be unique, so a worker, which may be running, must also match by address.
   */
  private static boolean isSameHost(Node node, NewNode manager) {
    String addressPrefix = node.status().address() + ":";
    return node.meta().name().equals(manager.description().hostname())
        && (node.role() == Node.Role.MANAGER
            || manager.manager().orElseThrow().apiAddress().startsWith(addressPrefix));
  }

  /**
   * A move may have finished after the backup. Repeating it would overwrite the volume that is in
   * use with the outdated source.
   */
  private void cancelVolumeMoves() {
    for (Volume volume : state.volumes().sorted(Comparator.comparing(Volume::id)).toList()) {
      Volume.@Nullable Move move = volume.move();
      if (move != null) {
        apply((current, step) ->
            MoveAdmission.abort(current, step, move.attempt(), ReasonCode.CLUSTER_RESTORED.of()));
      }
    }
  }

  /** A volume restore may have finished after the backup. Repeating it would replace newer data. */
  private void cancelBackups() {
    for (ScheduledBackup backup :
        state.backups().sorted(Comparator.comparing(ScheduledBackup::id)).toList()) {
      apply((_, step) -> BackupAdmission.abortAll(step, backup, ReasonCode.CLUSTER_RESTORED.of()));
    }
  }

  /**
   * A provisional binding may have been dropped after the backup. The volume that replaced it has
   * another ID, so its stamp would not reveal that the binding is outdated. The tasks are placed
   * again, unless they perform one-time work, which may have run since.
   */
  private void releaseProvisionalBindings() {
    for (Volume volume :
        state
            .volumes()
            .filter(Volume::provisional)
            .sorted(Comparator.comparing(Volume::id))
            .toList()) {
      List<Task> users =
          VolumeUse.usersOn(state, Objects.requireNonNull(volume.node()), volume.name());
      if (users.stream().noneMatch(task -> OneTimeWork.isPerformedBy(state, task.service()))) {
        apply((_, step) -> {
          TransactionBuilder tx = new TransactionBuilder(step, OPERATION);
          users.forEach(
              task -> tx.mutate(new Mutation.SetDesiredState(task.id(), TaskState.REMOVE)));
          tx.update(volume, volume.released(List.of()));
          return tx.build();
        });
      }
    }
  }

  private void awaitWorkers(Instant deadline, NewNode manager) {
    String message =
        "waiting until %s for the node to reconnect; run 'skep swarm reconnect %s' on it"
            .formatted(format(deadline), manager.manager().orElseThrow().apiAddress());
    apply((current, step) -> {
      TransactionBuilder tx = new TransactionBuilder(step, OPERATION);
      for (Node node : current.nodesById()) {
        Node.Status unknown = new Node.Status(Node.State.UNKNOWN, message, node.status().address());
        Node.Status status;
        if (node.isDown()) {
          status = node.status().withReconnectBy(step.receivedAt());
        } else if (node.role() == Node.Role.MANAGER) {
          status =
              unknown
                  .withMessage("the node was a manager before the cluster was restored")
                  .withReconnectBy(step.receivedAt());
        } else {
          status = unknown.withReconnectBy(deadline);
        }
        tx.mutate(new Mutation.ReportNode(node.id(), status));
      }
      return tx.build();
    });
  }

  private void awaitManager(Instant deadline, Id manager) {
    apply((current, step) -> {
      TransactionBuilder tx = new TransactionBuilder(step, OPERATION);
      Node.Status status = current.node(manager).orElseThrow().status();
      tx.mutate(new Mutation.ReportNode(manager, status.withReconnectBy(deadline)));
      return tx.build();
    });
  }

  /** Removes a node, so that its hostname and labels refer only to the new node of that host. */
  private void replace(Node previous, Id successor) {
    apply((current, step) -> NodeAdmission.remove(current, step, previous.id().toString(), true));
    apply((current, step) -> {
      Node node = current.node(successor).orElseThrow();
      TransactionBuilder tx = new TransactionBuilder(step, OPERATION);
      tx.update(node, node.withMeta(node.meta().withLabels(previous.meta().labels())));
      return tx.build();
    });
  }

  private void apply(BiFunction<ClusterState, Request, AdmittedRequest> admission) {
    Id id = Id.derive(request.transaction(), OPERATION, state.revision().value());
    Transaction transaction =
        admission
            .apply(state, new Request(id, request.receivedAt(), request.requester()))
            .transaction();
    ApplyResult result = state.apply(new LogEntry(transaction, request.receivedAt()));
    if (!(result.outcome() instanceof TransactionOutcome.Accepted)) {
      throw new IllegalStateException("a step of the restore was rejected: " + result.outcome());
    }
    state = result.state();
  }

  private static String format(Instant time) {
    return time.truncatedTo(ChronoUnit.SECONDS).toString();
  }
}
