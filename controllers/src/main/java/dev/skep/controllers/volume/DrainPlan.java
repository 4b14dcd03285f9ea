package dev.skep.controllers.volume;

import dev.skep.api.model.Node;
import java.util.List;

/**
 * The moves that take the pinned volumes off a node before it is drained.
 *
 * @param moves the moves in the order in which they run, starting with those in progress
 * @param unpinned the names of the bound volumes that stay, because no service is pinned to them
 * @param obstacles a message with a remedy for each group of volumes that cannot move; the plan
 *     must not be started unless this list is empty
 */
public record DrainPlan(List<Move> moves, List<String> unpinned, List<String> obstacles) {
  public DrainPlan {
    moves = List.copyOf(moves);
    unpinned = List.copyOf(unpinned);
    obstacles = List.copyOf(obstacles);
  }

  /**
   * Volumes that move to the same node with one stop of their services.
   *
   * @param volumes the names of the volumes, sorted
   * @param services the names of the services and jobs that are pinned to them, sorted
   * @param bytes the space that the volumes need on the target, or 0 if it was not measured
   * @param started whether the move of one of the volumes is in progress
   */
  public record Move(
      List<String> volumes, List<String> services, Node target, long bytes, boolean started) {
    public Move {
      volumes = List.copyOf(volumes);
      services = List.copyOf(services);
    }
  }

  /**
   * The result of checking whether a volume can be copied to a node.
   *
   * @param neededBytes the space that the copy needs
   * @param availableBytes the space that the node can use for it
   * @param problem why the node cannot receive the volume regardless of its size, or empty
   */
  public record Space(long neededBytes, long availableBytes, String problem) {
    /** The result for a copy that is assumed to fit. */
    public static final Space UNMEASURED = new Space(0, Long.MAX_VALUE, "");
  }

  /** Provides the measurements. A planner requests them only for the targets that it prefers. */
  @FunctionalInterface
  public interface Measurements {
    /** Returns the space for a copy of a volume on a node. */
    Space of(String volume, Node target);
  }
}
