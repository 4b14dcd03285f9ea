package dev.skep.server.node.manager;

import dev.skep.admission.Admission;
import dev.skep.api.Id;
import dev.skep.api.state.ClusterState;
import dev.skep.api.state.Revision;
import dev.skep.api.store.Committed;
import dev.skep.api.store.Leadership;
import dev.skep.server.access.StoreAccess;
import dev.skep.server.node.manager.ManagerChange.Leave;
import dev.skep.server.node.manager.ManagerChange.LetIn;
import dev.skep.server.node.manager.ManagerChange.Lost;
import dev.skep.server.node.manager.ManagerChange.Reached;
import dev.skep.server.node.manager.ManagerChange.Retire;
import dev.skep.store.atomix.AtomixStore;
import dev.skep.store.atomix.raft.Contact;
import dev.skep.store.atomix.raft.MemberStatus;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Executors;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * On the leader, makes the members of the store what the state says: managers are members, and who
 * is no manager any more is not. And it writes down which managers the log reaches, whenever that
 * changes. Looks again and again, so a leader that dies half-way leaves nothing behind that the
 * next one does not finish.
 */
final class ManagerKeeper implements AutoCloseable {
  /** For what no commit tells of: that the log reaches a manager, or does not any more. */
  private static final Duration INTERVAL = Duration.ofSeconds(1);

  /** While something is about to change; who joins waits for that. */
  private static final Duration SOON = Duration.ofMillis(250);

  /** A change takes a moment to show; it is not asked for again before. */
  private static final Duration PATIENCE = Duration.ofSeconds(15);

  private static final Logger LOG = LoggerFactory.getLogger(ManagerKeeper.class);

  private final AtomixStore store;
  private final StoreAccess access;
  private final ScheduledExecutorService executor =
      Executors.newSingleThreadScheduledExecutor(
          Thread.ofPlatform().daemon().name("skep-managers").factory());
  private final Map<ManagerChange, Long> dueNanos = new HashMap<>();
  private final AtomicBoolean lookIsDue = new AtomicBoolean();
  private @Nullable Knowledge peersChecked;

  /** All that it depends on who may be a peer. */
  private record Knowledge(Revision revision, Leadership.View view) {}

  ManagerKeeper(AtomixStore store, StoreAccess access) {
    this.store = store;
    this.access = access;
  }

  void start() {
    executor.scheduleWithFixedDelay(
        this::look, INTERVAL.toMillis(), INTERVAL.toMillis(), TimeUnit.MILLISECONDS);
  }

  /** Hears of each commit; quick, on any thread. */
  void committed(Committed committed) {
    if (ManagerPeers.changesManagers(committed)) {
      lookSoon();
    }
  }

  private void lookSoon() {
    if (lookIsDue.getAndSet(true)) {
      return;
    }
    try {
      executor.schedule(
          () -> {
            lookIsDue.set(false);
            look();
          },
          SOON.toMillis(),
          TimeUnit.MILLISECONDS);
    } catch (RejectedExecutionException e) {
      LOG.debug("nobody looks after the managers any more");
    }
  }

  private void look() {
    try {
      ClusterState state = store.state();
      Knowledge known = new Knowledge(state.revision(), store.leadership().view());
      if (!known.equals(peersChecked)) {
        peersChecked = known;
        store.recheckPeers();
      }
      boolean leads = known.view().isSelf() && state.cluster().isPresent();
      if (leads && !store.troubles().hinder()) {
        Map<Id, Contact> members =
            store.managers().stream()
                .collect(Collectors.toMap(each -> Id.parse(each.id()), MemberStatus::contact));
        List<ManagerChange> wanted = ManagerChange.all(state, members);
        dueNanos.keySet().retainAll(wanted);
        wanted.forEach(this::begin);
        if (!wanted.isEmpty()) {
          lookSoon();
        }
      }
    } catch (RuntimeException e) {
      // A scheduled task that throws once never runs again.
      LOG.error("looking after the managers failed", e);
    }
  }

  private void begin(ManagerChange change) {
    long now = System.nanoTime();
    long due = dueNanos.computeIfAbsent(change, fresh -> now + grace(fresh).toNanos());
    if (now - due < 0) {
      return;
    }
    dueNanos.put(change, now + PATIENCE.toNanos());
    LOG.atInfo().addKeyValue("node", change.node()).log("{}", change.words());
    CompletionStage<?> done =
        switch (change) {
          case LetIn(Id node) -> store.addMember(node);
          case Leave(Id node) -> store.removeMember(node);
          case Retire(Id node) ->
              access.submit(
                  "managers", (state, request) -> Admission.retireManager(state, request, node));
          case Reached(Id node) -> reach(node, true);
          case Lost lost -> reach(lost.node(), false);
        };
    done.whenComplete((result, failure) -> {
      if (failure != null) {
        LOG.atWarn()
            .addKeyValue("node", change.node())
            .log("{} failed and is tried again: {}", change.words(), failure.getMessage());
      }
    });
  }

  private CompletionStage<?> reach(Id node, boolean reached) {
    return access.submit(
        "managers", (state, request) -> Admission.reachManager(state, request, node, reached));
  }

  /** Who enrols is let in before it gets its certificate; only a crash in between leaves work. */
  private static Duration grace(ManagerChange change) {
    return switch (change) {
      case LetIn ignored -> PATIENCE;
      case Lost lost -> lost.known() ? Duration.ZERO : PATIENCE;
      default -> Duration.ZERO;
    };
  }

  @Override
  public void close() {
    executor.shutdownNow();
  }
}
