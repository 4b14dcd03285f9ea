package dev.skep.simulation;

import dev.skep.api.Id;
import dev.skep.api.model.Node;
import dev.skep.api.state.Change;
import dev.skep.api.state.ClusterState;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.HashMap;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * Checks that a node that went down three times in ten minutes enters a hold-down period when it
 * reconnects, and that the period does not end early. {@link PlacementInvariant} checks that no
 * tasks are assigned to such a node.
 */
final class FlapDampingInvariant implements Invariant {
  private static final int OUTAGE_THRESHOLD = 3;

  /**
   * Window in which outages are counted. It is slightly shorter than the production window, because
   * a plan is committed some time after it is computed.
   */
  private static final Duration WINDOW = Duration.ofMinutes(9);

  private final Map<Id, Deque<Instant>> outages = new HashMap<>();

  @Override
  public void check(Commit commit) {
    Instant now = commit.committed().at();
    if (now.isBefore(commit.before().time())) {
      // The cluster's time was set back, so the recorded times are no longer comparable.
      outages.clear();
      return;
    }
    for (Change change : commit.committed().changes()) {
      if (change instanceof Change.Updated(Node before, Node after)) {
        checkTransition(before, after, now);
      }
    }
  }

  @Override
  public void onClusterRestored(ClusterState lost, ClusterState restored) {
    outages.clear();
  }

  private void checkTransition(Node before, Node after, Instant now) {
    boolean wasDown = before.status().state() == Node.State.DOWN;
    boolean isDown = after.status().state() == Node.State.DOWN;
    Deque<Instant> times = outages.computeIfAbsent(after.id(), id -> new ArrayDeque<>());
    @Nullable Instant heldUntil = before.status().heldUntil();
    if (before.isShuttingDown() || after.isShuttingDown()) {
      // A shutdown is not an outage, and DepartureInvariant checks the node's return. It also
      // replaces the record of an outage that it ends.
      if (wasDown && !before.isShuttingDown()) {
        times.pollLast();
      }
    } else if (isDown && !wasDown) {
      times.add(now);
    } else if (wasDown && !isDown) {
      times.removeIf(time -> time.isBefore(now.minus(WINDOW)));
      if (times.size() >= OUTAGE_THRESHOLD && after.status().heldUntil() == null) {
        throw violation(after, "returned without being held back after outages at " + times);
      }
    } else if (!isDown && heldUntil != null && after.status().heldUntil() == null) {
      if (now.isBefore(heldUntil)) {
        throw violation(
            after, "should be held back until " + heldUntil + ", but was released at " + now);
      }
    }
  }

  private static InvariantViolation violation(Node node, String description) {
    return new InvariantViolation("flapping nodes are held back", node.id() + " " + description);
  }
}
