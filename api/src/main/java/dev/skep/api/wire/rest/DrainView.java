package dev.skep.api.wire.rest;

import dev.skep.api.value.Immutable;
import java.util.List;
import java.util.Map;

/**
 * The remaining steps of a drain that moves a node's pinned volumes first.
 *
 * @param nodeId the ID of the node
 * @param node the hostname of the node
 * @param moves the moves that have not finished, in order. Except in a dry run or while a service
 *     is starting, the first one is in progress, and the node is set to drain if there is none.
 * @param starting the names of the volumes that have left the node, and whose services have not
 *     started yet. If there is one, the next move has not begun.
 * @param unpinned the names of the bound volumes that stay, because no service is pinned to them
 * @param warnings the consequences that the user should know about
 */
public record DrainView(
    String nodeId,
    String node,
    List<Move> moves,
    List<String> starting,
    List<String> unpinned,
    List<String> warnings) {
  public DrainView {
    moves = Immutable.list(moves);
    starting = Immutable.list(starting);
    unpinned = Immutable.list(unpinned);
    warnings = Immutable.list(warnings);
  }

  /**
   * Volumes that move to the same node with one stop of their services.
   *
   * @param volumes the names of the volumes
   * @param services the names of the services and jobs that are pinned to them
   * @param nodeId the ID of the node that receives the data
   * @param node the hostname of that node
   * @param bytes the space that the volumes need on that node, or 0 if it was not measured
   * @param replaces the names of the volumes whose copies on that node are deleted
   */
  public record Move(
      List<String> volumes,
      List<String> services,
      String nodeId,
      String node,
      long bytes,
      List<String> replaces) {
    public Move {
      volumes = Immutable.list(volumes);
      services = Immutable.list(services);
      replaces = Immutable.list(replaces);
    }
  }

  /**
   * A request for the next step of a drain.
   *
   * @param replace whether a move may delete a previous copy of the volume on its target
   * @param bytesPerSecond the bandwidth limit while the tasks run, at least 1024, or 0 (the
   *     default) for none
   * @param replaces the copies that {@code replace} may delete, as the ID of the node by the
   *     volume's name. A step deletes no other copy. A dry run ignores this, and proposes them in
   *     the {@code replaces} of its moves.
   */
  public record Request(boolean replace, long bytesPerSecond, Map<String, String> replaces) {
    public Request {
      replaces = Immutable.map(replaces);
    }
  }
}
