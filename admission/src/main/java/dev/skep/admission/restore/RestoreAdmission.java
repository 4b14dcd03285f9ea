package dev.skep.admission.restore;

import dev.skep.admission.decision.AdmittedRequest;
import dev.skep.admission.decision.Request;
import dev.skep.admission.decision.TransactionBuilder;
import dev.skep.admission.node.ManagerAdmission;
import dev.skep.admission.node.NewNode;
import dev.skep.admission.node.NodeAdmission;
import dev.skep.admission.service.ServiceAdmission;
import dev.skep.admission.stack.ExpiryRules;
import dev.skep.admission.volume.BackupAdmission;
import dev.skep.admission.volume.MoveAdmission;
import dev.skep.api.Id;
import dev.skep.api.model.Cluster;
import dev.skep.api.model.Event;
import dev.skep.api.model.EventReason;
import dev.skep.api.model.FloatingAddress;
import dev.skep.api.model.GitSource;
import dev.skep.api.model.GitSourceSpec;
import dev.skep.api.model.Node;
import dev.skep.api.model.Reason;
import dev.skep.api.model.ReasonCode;
import dev.skep.api.model.Resource;
import dev.skep.api.model.ScheduledBackup;
import dev.skep.api.model.Service;
import dev.skep.api.model.Task;
import dev.skep.api.model.Token;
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
import dev.skep.api.value.Kind;
import dev.skep.api.value.SealedValue;
import dev.skep.api.value.TaskState;
import dev.skep.api.volume.VolumeBinding;
import dev.skep.api.volume.VolumeOperation.Relocation;
import java.time.Duration;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.function.BiFunction;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Derives the first state of a cluster that may have lost commits, because it is restored from a
 * backup or forced on one manager. Both get the same protection:
 *
 * <ul>
 *   <li>Revisions and event numbers are skipped, and the cluster gets a new recovery ID.
 *   <li>The other managers become workers. They are presumed lost, so their tasks are replaced
 *       after the usual grace period.
 *   <li>The workers keep their tasks until they reconnect or a timeout expires.
 *   <li>Each node may have volumes that the state does not list, until it reconnects. That includes
 *       the remaining manager.
 *   <li>Volume moves, failovers, backup runs, volume restores and one-off tasks are canceled.
 *   <li>A volume whose first container did not exist yet counts as created by a lost commit.
 *   <li>Expiring stacks start their lifetime again, and no existing volume is deleted with them.
 * </ul>
 */
public final class RestoreAdmission {
  /**
   * Minimum number of skipped revisions. One more is skipped for each millisecond since the state
   * was current, which exceeds the number of commits that were lost. Clients and nodes resume from
   * revisions, so a revision must never name two different states.
   */
  private static final long MIN_SKIPPED_REVISIONS = 1_000_000;

  /**
   * How long the workers of a forced cluster are awaited. They know the manager's address, so they
   * need only the time to try those of the lost managers.
   */
  private static final Duration FORCED_RECONNECT_TIMEOUT = Duration.ofMinutes(2);

  private static final String OPERATION = "restore";
  private static final String COPY_PREFIX = "copy-of-";

  private final Request request;
  private ClusterState state;

  private RestoreAdmission(ClusterState state, Request request) {
    this.state = state;
    this.request = request;
  }

  /**
   * Describes a loss of commits.
   *
   * @param since a time before all lost commits
   * @param event the event that reports the recovery
   * @param cause why the operations in progress fail
   * @param manager the ID of the only manager afterward, which need not be in the state yet
   * @param deadline the time until which the workers are awaited
   * @param advice the end of the status message of an awaited node
   */
  private record Loss(
      Instant since, Event event, Reason cause, Id manager, Instant deadline, String advice) {}

  /**
   * Returns the state of a restored cluster, in which a new node is the only manager. The previous
   * node of its host is removed, and passes on its labels and dedication.
   *
   * @param reconnectTimeout how long the workers are awaited
   * @throws dev.skep.admission.decision.RejectedException if the manager's addresses are unusable
   */
  public static ClusterState restore(
      Backup backup, Request request, NewNode manager, Duration reconnectTimeout) {
    String message = "restored from a backup that was created at " + format(backup.createdAt());
    Loss loss =
        new Loss(
            backup.createdAt(),
            Event.of(OPERATION, backup.cluster(), EventReason.CLUSTER_RESTORED, message),
            ReasonCode.CLUSTER_RESTORED.of(),
            manager.id(),
            request.receivedAt().plus(reconnectTimeout),
            "; run 'skep swarm reconnect %s' on it"
                .formatted(manager.manager().orElseThrow().apiAddress()));
    RestoreAdmission restore =
        new RestoreAdmission(afterLoss(backup.state(), request, loss), request);
    List<Node> previous =
        backup.state().nodesById().stream().filter(node -> isSameHost(node, manager)).toList();
    restore.restrictFloatingAddresses();
    restore.suspendBackups();
    restore.apply((state, step) -> NodeAdmission.admit(state, step, manager));
    restore.awaitManager(loss.deadline(), manager.id());
    if (previous.size() == 1) {
      restore.replace(previous.getFirst(), manager.id());
    }
    return restore.state;
  }

  /**
   * Returns a restored state that accepts none of the backup's tokens, sessions and join tokens,
   * because a lost commit may have revoked any of them. A token expires instead of being deleted,
   * so that an administrator can see which ones to create again.
   *
   * @param joinSecrets creates the secret of a new join token
   */
  public static ClusterState invalidateTokens(
      ClusterState restored, Request request, Supplier<SealedValue> joinSecrets) {
    RestoreAdmission restore = new RestoreAdmission(restored, request);
    for (Token token : restored.tokens().toList()) {
      // This host's clock may be ahead, so its time could make the token valid again later.
      restore.write(tx -> tx.update(token, token.withExpiresAt(token.meta().createdAt())));
    }
    for (Node.Role role : Node.Role.values()) {
      restore.apply(
          (state, step) -> ManagerAdmission.rotateJoinToken(state, step, role, joinSecrets.get()));
    }
    return restore.state;
  }

  /**
   * Returns a restored state for a test, which must not report on behalf of the original cluster.
   * It has no notifications, and its Git sources neither sync nor report commit statuses. The
   * original's nodes are renamed, so that advice about them, such as to power one off, names no
   * real host.
   */
  public static ClusterState isolate(ClusterState restored, Request request) {
    RestoreAdmission restore = new RestoreAdmission(restored, request);
    for (Resource notification : restored.resources(Kind.NOTIFICATION).toList()) {
      restore.write(tx -> tx.delete(notification));
    }
    for (GitSource source : restored.gitSources().toList()) {
      GitSourceSpec spec = source.spec().withSuspend(true).withReportStatus(null);
      restore.write(tx -> tx.update(source, source.reconfigure(spec)));
    }
    for (Node node : restored.nodesById().stream().filter(it -> it.manager() == null).toList()) {
      Node.Status status = node.status().withMessage("the node belongs to the original cluster");
      restore.write(tx -> {
        tx.update(node, node.withMeta(node.meta().withName(COPY_PREFIX + node.meta().name())));
        tx.mutate(new Mutation.ReportNode(node.id(), status));
      });
    }
    for (Volume volume : restored.volumes().filter(it -> it.node() != null).toList()) {
      restore.write(tx -> tx.update(volume, volume.withHostname(COPY_PREFIX + volume.hostname())));
    }
    return restore.state;
  }

  /**
   * Returns the state of a forced new cluster, which has no term.
   *
   * @param state the last state of the remaining manager
   * @param manager the ID of that manager
   */
  public static ClusterState forceNewCluster(ClusterState state, Request request, Id manager) {
    @Nullable Cluster cluster = state.cluster().orElse(null);
    if (cluster == null) {
      // The initialization was interrupted, and continues when the manager starts.
      return Snapshot.fork(state, state.revision());
    }
    Instant now = Collections.max(List.of(request.receivedAt(), state.time()));
    String message = "forced a new cluster from the state of " + format(state.time());
    Loss loss =
        new Loss(
            state.time(),
            Event.of(OPERATION, cluster, EventReason.CLUSTER_FORCED, message),
            ReasonCode.CLUSTER_FORCED.of(),
            manager,
            now.plus(FORCED_RECONNECT_TIMEOUT),
            "");
    return afterLoss(state, request, loss);
  }

  private static ClusterState afterLoss(ClusterState last, Request request, Loss loss) {
    long skipped =
        MIN_SKIPPED_REVISIONS
            + Math.max(0, Duration.between(loss.since(), request.receivedAt()).toMillis());
    Revision revision = new Revision(last.revision().value() + skipped);
    RestoreAdmission recovery = new RestoreAdmission(Snapshot.fork(last, revision), request);
    recovery.emit(loss.event(), skipped);
    recovery.cancelVolumeMoves(loss.cause());
    recovery.cancelBackups(loss.cause());
    recovery.releaseProvisionalBindings();
    recovery.removeOneOffTasks();
    recovery.ruleOutFailbacks();
    recovery.apply(
        (state, step) -> ExpiryRules.afterRestore(state, new TransactionBuilder(step, OPERATION)));
    recovery.awaitNodes(loss);
    recovery.apply((state, step) -> ManagerAdmission.demoteOthers(state, step, loss.manager()));
    return recovery.state;
  }

  /** Skips event numbers too, because webhook receivers discard a number that they have seen. */
  private void emit(Event event, long skipped) {
    Event numbered =
        event
            .withActor(request.requester())
            .withNumber(state.events().mapToLong(Event::number).max().orElse(0) + skipped);
    apply((_, step) -> {
      TransactionBuilder tx = new TransactionBuilder(step, OPERATION);
      tx.mutate(new Mutation.EmitEvent(numbered));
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
   * A lost commit may have finished a move. Repeating it would overwrite the volume that is in use
   * with the outdated source.
   */
  private void cancelVolumeMoves(Reason cause) {
    for (Volume volume : state.volumes().sorted(Comparator.comparing(Volume::id)).toList()) {
      Relocation.of(volume)
          .ifPresent(it ->
              apply((current, step) -> MoveAdmission.abort(current, step, it.attempt(), cause)));
    }
  }

  /** A lost commit may have finished a restore. Repeating it would replace newer data. */
  private void cancelBackups(Reason cause) {
    for (ScheduledBackup backup :
        state.backups().sorted(Comparator.comparing(ScheduledBackup::id)).toList()) {
      apply((_, step) -> BackupAdmission.abortAll(step, backup, cause));
    }
  }

  /**
   * A lost commit may have dropped a provisional or unreported binding. The volume that replaced it
   * has another ID, so its stamp would not reveal that the binding is outdated. The tasks are
   * placed again, unless they perform one-time work, which may have run since.
   */
  private void releaseProvisionalBindings() {
    for (Volume volume :
        state
            .volumes()
            .filter(volume -> volume.awaitsFirstMount() || isUnreported(volume))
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

  /** Until its node has listed a volume, a deletion of that volume cannot be detected. */
  private boolean isUnreported(Volume volume) {
    return VolumeBinding.of(volume) instanceof VolumeBinding.Unstamped
        && volume.generation() == volume.lineage()
        && Optional.ofNullable(volume.node())
            .flatMap(state::node)
            .filter(node -> node.description().lacksLocalVolume(volume.name()))
            .isPresent();
  }

  /** A lost commit may have finished and removed a one-off task, so its node would run it again. */
  private void removeOneOffTasks() {
    for (Service job :
        state
            .services()
            .filter(Service::isOneOff)
            .sorted(Comparator.comparing(Service::id))
            .toList()) {
      apply((current, step) -> {
        TransactionBuilder tx = new TransactionBuilder(step, OPERATION);
        ServiceAdmission.remove(tx, job);
        current
            .tasksOfService(job.id())
            .forEach(task -> tx.mutate(new Mutation.SetDesiredState(task.id(), TaskState.REMOVE)));
        return tx.build();
      });
    }
  }

  /** A lost commit may have let a task write to a promoted copy. */
  private void ruleOutFailbacks() {
    apply((current, step) -> {
      TransactionBuilder tx = new TransactionBuilder(step, OPERATION);
      current
          .volumes()
          .filter(it -> it.former() != null)
          .sorted(Comparator.comparing(Volume::id))
          .forEach(it -> tx.update(it, it.withFormer(null)));
      return tx.build();
    });
  }

  /** The original cluster may still run; see {@link FloatingAddress#admits}. */
  private void restrictFloatingAddresses() {
    for (FloatingAddress address :
        state.floatingAddresses().filter(it -> it.restoredAt() == null).toList()) {
      apply((current, step) -> {
        TransactionBuilder tx = new TransactionBuilder(step, OPERATION);
        tx.update(address, address.withRestoredAt(current.time()));
        return tx.build();
      });
    }
  }

  private void suspendBackups() {
    for (ScheduledBackup backup :
        state.backups().sorted(Comparator.comparing(ScheduledBackup::id)).toList()) {
      apply((_, step) -> BackupAdmission.suspendAfterRestore(step, backup));
    }
  }

  private void awaitNodes(Loss loss) {
    String message =
        "waiting until %s for the node to reconnect%s"
            .formatted(format(loss.deadline()), loss.advice());
    apply((current, step) -> {
      TransactionBuilder tx = new TransactionBuilder(step, OPERATION);
      for (Node node : current.nodesById()) {
        Node.Status unknown = new Node.Status(Node.State.UNKNOWN, message, node.status().address());
        Node.Status status;
        if (node.id().equals(loss.manager())) {
          status = unknown.withReconnectBy(loss.deadline());
        } else if (node.isDown()) {
          status = node.status().withReconnectBy(step.receivedAt());
        } else if (node.role() == Node.Role.MANAGER) {
          status =
              unknown
                  .withMessage("the node was a manager before the cluster was recovered")
                  .withReconnectBy(step.receivedAt());
        } else {
          status = unknown.withReconnectBy(loss.deadline());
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
      tx.update(
          node,
          node.withMeta(node.meta().withLabels(previous.meta().labels()))
              .withDedicated(previous.dedicated()));
      return tx.build();
    });
  }

  private void write(Consumer<TransactionBuilder> change) {
    apply((_, step) -> {
      TransactionBuilder tx = new TransactionBuilder(step, OPERATION);
      change.accept(tx);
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
