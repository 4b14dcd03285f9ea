package dev.skep.server.leader.volume;

import dev.skep.admission.volume.MoveAdmission;
import dev.skep.admission.volume.VolumeLookup;
import dev.skep.api.Id;
import dev.skep.api.model.Node;
import dev.skep.api.model.Volume;
import dev.skep.api.state.ClusterState;
import dev.skep.api.state.VolumeUse;
import dev.skep.api.store.StoreException;
import dev.skep.api.value.StoredVolume;
import dev.skep.server.leader.runtime.TermContext;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.Future;
import java.util.concurrent.FutureTask;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Performs one move during one leader term. A second thread makes the copy, while the calling
 * thread watches for reasons to give up. If the term ends, the next leader starts the copy again.
 */
final class MoveJob {
  private static final Duration RETRY_DELAY = Duration.ofSeconds(1);

  /** Time that a node has to become reachable. Nodes reconnect within seconds of an election. */
  private static final Duration CONNECT_TIMEOUT = Duration.ofSeconds(30);

  /** Time without progress after which a move fails, so that its services resume. */
  private static final Duration STALL_TIMEOUT = Duration.ofMinutes(10);

  private static final Logger LOG = LoggerFactory.getLogger(MoveJob.class);

  private final TermContext context;
  private final NodeVolumes.Connector connector;
  private final String name;
  private final Id source;
  private final Volume.Move move;
  private @Nullable Thread copier;
  private boolean copied;
  private volatile String step = "";
  private volatile boolean replaced;
  private volatile long lastProgressNanos = System.nanoTime();

  MoveJob(
      TermContext context,
      NodeVolumes.Connector connector,
      String name,
      Id source,
      Volume.Move move) {
    this.context = context;
    this.connector = connector;
    this.name = name;
    this.source = source;
    this.move = move;
  }

  /** Blocks until the move or the term has ended. */
  void run() throws InterruptedException {
    FutureTask<Boolean> copy =
        new FutureTask<>(this::copy) {
          @Override
          protected void done() {
            context.wakeUp();
          }
        };
    copier = Thread.ofVirtual().name("skep-volume-copy").start(copy);
    Optional<String> failure;
    try {
      failure = supervise(copy);
    } finally {
      copy.cancel(true);
    }
    copied = failure.isEmpty();
    record(
        failure.map(reason ->
            replaced ? reason + "; the target's earlier copy was already deleted" : reason));
  }

  /** Waits for the copy, and returns why it did not succeed. */
  private Optional<String> supervise(FutureTask<Boolean> copy) throws InterruptedException {
    Optional<String> obstacle = findObstacle();
    while (obstacle.isEmpty() && !copy.isDone()) {
      context.await(
          _ -> copy.isDone() || findObstacle().isPresent(),
          STALL_TIMEOUT.minusNanos(System.nanoTime() - lastProgressNanos));
      obstacle = findObstacle();
    }
    if (obstacle.isPresent() || copy.state() == Future.State.SUCCESS) {
      return obstacle;
    } else if (copy.exceptionNow() instanceof VolumeException expected) {
      return Optional.of(String.valueOf(expected.getMessage()));
    }
    LOG.error("failed to copy volume {}", name, copy.exceptionNow());
    return Optional.of("internal error; see the leader's skepd log for details");
  }

  private Optional<String> findObstacle() {
    if (!isCurrent()) {
      return Optional.of("the move has ended");
    }
    if (System.nanoTime() - lastProgressNanos > STALL_TIMEOUT.toNanos()) {
      return Optional.of("no progress for " + STALL_TIMEOUT.toMinutes() + " minutes while " + step);
    }
    ClusterState state = state();
    return Stream.of(source, move.target())
        .filter(id -> state.node(id).filter(node -> !isDown(node)).isEmpty())
        .map(id -> "node " + VolumeLookup.hostname(state, id) + " is down")
        .findFirst()
        .or(() ->
            state
                .node(move.target())
                .filter(node -> node.availability() != Node.Availability.ACTIVE)
                .map(node -> "node " + node.meta().name() + " no longer accepts tasks"));
  }

  private boolean copy() throws InterruptedException {
    await("stopping the tasks", state -> VolumeUse.usersOn(state, source, name).isEmpty());
    String id = move.attempt() + "-" + context.term();
    try (NodeVolumes from = connect(source);
        NodeVolumes to = connect(move.target())) {
      requireReplaceable(to);
      step = "copying the files";
      new VolumeCopy(name, from, to, this::recordProgress).run(id);
      // The node lists the copy only after flushing it to disk. A replaced volume must disappear
      // from the inventory first, or it would be mistaken for the copy.
      await("waiting for the node's volume list", state -> !isListed(state));
      to.run(volumes -> volumes.markComplete(id));
    }
    await(
        "flushing the copy to disk",
        state -> !node(move.target()).description().lacksLocalVolume(name));
    return true;
  }

  private boolean isListed(ClusterState state) {
    return state.node(move.target()).filter(n -> n.description().hasLocalVolume(name)).isPresent();
  }

  /** Checks that the volume on the target, if there is one, may be deleted. */
  private void requireReplaceable(NodeVolumes target) throws InterruptedException {
    Optional<StoredVolume> existing = target.get(volumes -> volumes.inspect(name));
    if (existing.isEmpty()) {
      return;
    }
    StoredVolume volume = existing.get();
    if (!volume.local() || !(move.replace() || volume.incomplete() || isOwnCopy(volume))) {
      throw target.failure("a volume named " + name + " already exists", false);
    }
    // A deposed leader must not delete a copy that its successor has put into use.
    if (latest().flatMap(state -> MoveAdmission.moving(state, name, move)).isEmpty()) {
      throw new VolumeException("the managers lost their quorum", true);
    }
    replaced = !volume.incomplete() && !isOwnCopy(volume);
  }

  private boolean isOwnCopy(StoredVolume volume) {
    return volume.copy().startsWith(move.attempt().toString());
  }

  /** Connects to a node, and retries for a while as long as no other move is waiting. */
  private NodeVolumes connect(Id node) throws InterruptedException {
    long start = System.nanoTime();
    while (true) {
      try (NodeVolumes probe = new NodeVolumes(connector, node(node))) {
        probe.get(volumes -> volumes.inspect(name));
        return new NodeVolumes(connector, node(node));
      } catch (VolumeException e) {
        boolean superseded =
            state().volumeByName(name).map(Volume::move).filter(m -> !m.equals(move)).isPresent();
        if (!e.isUnreachable()
            || superseded
            || System.nanoTime() - start > CONNECT_TIMEOUT.toNanos()) {
          throw e;
        }
      }
      context.sleep(RETRY_DELAY);
    }
  }

  private void await(String description, Predicate<ClusterState> condition)
      throws InterruptedException {
    step = description;
    recordProgress();
    context.await(condition);
    recordProgress();
  }

  private void recordProgress() {
    lastProgressNanos = System.nanoTime();
  }

  /** Commits the result, but only in this term, because the next leader replaces the copy. */
  private void record(Optional<String> failure) throws InterruptedException {
    context.commitWithRetry(
        MoveAdmission.OPERATION,
        (state, request) ->
            failure.isPresent()
                ? MoveAdmission.abort(state, request, name, move, failure.get())
                : MoveAdmission.complete(state, request, name, move));
  }

  /**
   * Deletes the helper containers and the copy of a move that has been aborted. The copy is kept
   * unless the original is known to exist, because it might be all that is left of the data.
   */
  void cleanUp() throws InterruptedException {
    if (copier == null || copied) {
      return;
    }
    copier.join();
    boolean aborted =
        latest()
            .flatMap(state -> state.volumeByName(name))
            .filter(volume -> source.equals(volume.node()) && !move.equals(volume.move()))
            .isPresent();
    if (aborted) {
      boolean originalExists =
          cleanUp(
              source,
              volumes -> {
                volumes.detach(name);
                return volumes.inspect(name).isPresent();
              });
      cleanUp(
          move.target(),
          volumes -> {
            volumes.detach(name);
            if (originalExists && volumes.inspect(name).filter(this::isOwnCopy).isPresent()) {
              volumes.remove(name);
            }
            return true;
          });
    }
  }

  /** Returns the result of the action, or false if it fails. */
  private boolean cleanUp(Id node, NodeVolumes.Query<Boolean> action) throws InterruptedException {
    try (NodeVolumes volumes = connect(node)) {
      return volumes.get(action);
    } catch (VolumeException e) {
      LOG.warn("cannot clean up after the failed move of volume {}: {}", name, e.getMessage());
      return false;
    }
  }

  /** Returns the confirmed state, or empty if there is no quorum. */
  private Optional<ClusterState> latest() throws InterruptedException {
    try {
      return Optional.of(context.confirmedState());
    } catch (StoreException _) {
      return Optional.empty();
    }
  }

  private boolean isCurrent() {
    return MoveAdmission.moving(state(), name, move).isPresent();
  }

  private Node node(Id id) {
    return state()
        .node(id)
        .orElseThrow(() -> new VolumeException("node " + id + " has left the cluster", false));
  }

  private static boolean isDown(Node node) {
    return node.status().state() == Node.State.DOWN;
  }

  private ClusterState state() {
    return context.state();
  }
}
