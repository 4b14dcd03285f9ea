package dev.skep.api.wire.rest;

import dev.skep.api.value.Immutable;
import java.util.List;

/**
 * The result of testing the network between all nodes.
 *
 * @param nodes the number of nodes in the cluster
 * @param tested the number of nodes that probed their peers
 * @param problems the problems that were found
 * @param skipped the nodes that cannot be tested, for example because they are simulated
 */
public record NetworkCheckView(
    int nodes, int tested, List<Finding> problems, List<Finding> skipped) {
  public NetworkCheckView {
    problems = Immutable.list(problems);
    skipped = Immutable.list(skipped);
  }

  /**
   * A finding about one or more nodes.
   *
   * @param type the {@code type} of a {@link NodeView.Condition}, {@code clock-skew}, {@code
   *     no-response}, or {@code not-tested}
   * @param nodes the hostnames of the affected nodes, starting with the most likely cause
   * @param message what is wrong and how to fix it
   */
  public record Finding(String type, List<String> nodes, String message) {
    public Finding {
      nodes = Immutable.list(nodes);
    }
  }
}
