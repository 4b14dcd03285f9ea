package dev.skep.server.cluster.membership.manager;

import dev.skep.admission.node.ManagerAdmission;
import dev.skep.admission.node.RotationAdmission;
import dev.skep.api.Id;
import dev.skep.api.state.ClusterState;
import dev.skep.api.state.Revision;
import dev.skep.api.store.CommitResult;
import dev.skep.api.store.Leadership;
import dev.skep.api.util.CoalescingTask;
import dev.skep.server.cluster.store.ClusterAccess;
import dev.skep.store.atomix.AtomixStore;
import dev.skep.store.atomix.raft.MemberStatus;
import dev.skep.store.atomix.raft.PeerReachability;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Runs on the leader and reconciles the Raft membership with the managers in the cluster state. It
 * also records changes in each manager's reachability, and finishes root rotations. Reconciliation
 * is periodic, so a new leader completes any change that its predecessor left unfinished.
 */
final class MembershipReconciler implements AutoCloseable {
  /**
   * Reconciliation interval. Polling is necessary because reachability changes do not produce
   * commits.
   */
  private static final Duration RECONCILE_INTERVAL = Duration.ofSeconds(1);

  /**
   * Reconciliation interval while changes are pending. It is shorter because a joining node is
   * waiting for them.
   */
  private static final Duration PENDING_CHANGE_DELAY = Duration.ofMillis(250);

  /**
   * Minimum delay before a membership change is retried, because its effect is not visible
   * immediately.
   */
  private static final Duration RETRY_DELAY = Duration.ofSeconds(15);

  private static final Logger LOG = LoggerFactory.getLogger(MembershipReconciler.class);

  private final AtomixStore store;
  private final ClusterAccess access;
  private final ScheduledExecutorService executor =
      Executors.newSingleThreadScheduledExecutor(
          Thread.ofPlatform().daemon().name("skep-managers").factory());
  private final Map<MembershipChange, Long> dueNanos = new HashMap<>();
  private final CoalescingTask reconcileTask =
      new CoalescingTask(
          run -> executor.schedule(run, PENDING_CHANGE_DELAY.toMillis(), TimeUnit.MILLISECONDS),
          this::reconcile);
  private @Nullable PeerCheckInputs lastPeerCheck;

  /** The inputs that determine which peers are authorized. */
  private record PeerCheckInputs(Revision revision, Leadership.View view) {}

  MembershipReconciler(AtomixStore store, ClusterAccess access) {
    this.store = store;
    this.access = access;
  }

  void start() {
    executor.scheduleWithFixedDelay(
        this::reconcile,
        RECONCILE_INTERVAL.toMillis(),
        RECONCILE_INTERVAL.toMillis(),
        TimeUnit.MILLISECONDS);
  }

  /** Called for each commit. This method is fast and may be called from any thread. */
  void committed(CommitResult committed) {
    if (ManagerPeers.changesManagers(committed)) {
      reconcileTask.request();
    }
  }

  private void reconcile() {
    try {
      ClusterState state = store.state();
      PeerCheckInputs inputs = new PeerCheckInputs(state.revision(), store.leadership().view());
      if (!inputs.equals(lastPeerCheck)) {
        lastPeerCheck = inputs;
        store.recheckPeers();
      }
      boolean isLeader = inputs.view().isSelf() && state.cluster().isPresent();
      if (isLeader && !store.alarms().blocksCommits()) {
        Map<Id, PeerReachability> members =
            store.managers().stream()
                .collect(
                    Collectors.toMap(member -> Id.parse(member.id()), MemberStatus::reachability));
        List<MembershipChange> changes = MembershipChange.plan(state, members);
        dueNanos.keySet().retainAll(changes);
        changes.forEach(this::applyIfDue);
        if (!changes.isEmpty()) {
          reconcileTask.request();
        }
        finishRotation(state);
      }
    } catch (RuntimeException e) {
      // An uncaught exception would cancel the periodic task.
      LOG.error("manager membership reconciliation failed", e);
    }
  }

  private void finishRotation(ClusterState state) {
    if (RotationAdmission.isComplete(state)) {
      access
          .submit("managers", RotationAdmission::finishIfComplete)
          .whenComplete((_, failure) -> {
            if (failure != null) {
              LOG.warn("failed to finish the root rotation; will retry: {}", failure.getMessage());
            }
          });
    }
  }

  private void applyIfDue(MembershipChange change) {
    long now = System.nanoTime();
    long due =
        dueNanos.computeIfAbsent(change, newChange -> now + gracePeriod(newChange).toNanos());
    if (now - due < 0) {
      return;
    }
    dueNanos.put(change, now + RETRY_DELAY.toNanos());
    LOG.atInfo().addKeyValue("node", change.node()).log("{}", change.description());
    Id node = change.node();
    CompletionStage<?> completion =
        switch (change.action()) {
          case ADD_MEMBER -> store.addMember(node);
          case REMOVE_MEMBER -> store.removeMember(node);
          case COMPLETE_DEMOTION ->
              access.submit(
                  "managers", (state, request) -> ManagerAdmission.retire(state, request, node));
          case MARK_REACHABLE -> setReachable(node, true);
          case MARK_UNREACHABLE, MARK_NEW_UNREACHABLE -> setReachable(node, false);
        };
    completion.whenComplete((result, failure) -> {
      if (failure != null) {
        LOG.atWarn()
            .addKeyValue("node", change.node())
            .log("{} failed and will be retried: {}", change.description(), failure.getMessage());
      }
    });
  }

  private CompletionStage<?> setReachable(Id node, boolean reachable) {
    return access.submit(
        "managers",
        (state, request) -> ManagerAdmission.recordReachability(state, request, node, reachable));
  }

  /**
   * Returns the delay before a membership change is first attempted. Enrollment adds a manager to
   * the Raft cluster before it issues the certificate, so the reconciler needs to add one only if
   * enrollment was interrupted by a crash.
   */
  private static Duration gracePeriod(MembershipChange change) {
    return switch (change.action()) {
      case ADD_MEMBER, MARK_NEW_UNREACHABLE -> RETRY_DELAY;
      default -> Duration.ZERO;
    };
  }

  @Override
  public void close() {
    executor.shutdownNow();
  }
}
