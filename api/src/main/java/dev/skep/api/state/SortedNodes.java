package dev.skep.api.state;

import dev.skep.api.Id;
import dev.skep.api.model.Node;
import dev.skep.api.model.Resource;
import dev.skep.api.state.index.PersistentIterators;
import io.vavr.collection.Map;
import java.util.Comparator;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The nodes of a state, sorted by ID. The list is sorted lazily and shared by all states that have
 * the same nodes. Every scheduling decision iterates over the nodes in this order, and nodes change
 * far less often than tasks.
 */
final class SortedNodes {
  private final Map<Id, Resource> nodes;

  /**
   * The cached sorted list. Racy initialization is safe because the result is immutable and always
   * the same.
   */
  private @Nullable List<Node> sorted;

  SortedNodes(Map<Id, Resource> nodes) {
    this.nodes = nodes;
  }

  /**
   * Returns the sorted view for another state's nodes, reusing this instance if they are unchanged.
   */
  @SuppressWarnings("ReferenceEquality") // Unchanged values are the same instance.
  SortedNodes of(Map<Id, Resource> newNodes) {
    return newNodes == nodes ? this : new SortedNodes(newNodes);
  }

  List<Node> list() {
    @Nullable List<Node> result = sorted;
    if (result == null) {
      result =
          PersistentIterators.stream(nodes.valuesIterator())
              .map(Node.class::cast)
              .sorted(Comparator.comparing(Node::id))
              .toList();
      sorted = result;
    }
    return result;
  }
}
