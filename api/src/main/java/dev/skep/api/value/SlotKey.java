package dev.skep.api.value;

import dev.skep.api.Id;
import org.jspecify.annotations.Nullable;

/**
 * Identifies a slot within a service: either a slot number or, for global services, a node.
 * Numbered slots sort first, in numeric order.
 *
 * @param number the slot number, or 0 for a node slot
 * @param node the node ID for a node slot, or null for a numbered slot
 */
public record SlotKey(int number, @Nullable Id node) implements Comparable<SlotKey> {

  /** Returns the key of a numbered slot. */
  public static SlotKey numbered(int number) {
    return new SlotKey(number, null);
  }

  /** Returns the key of a global service's slot on the given node. */
  public static SlotKey forNode(Id node) {
    return new SlotKey(0, node);
  }

  /** Returns whether this slot is identified by a node rather than by a number. */
  public boolean isNode() {
    return node != null;
  }

  @Override
  public int compareTo(SlotKey other) {
    if (node == null || other.node == null) {
      return node == null && other.node == null
          ? Integer.compare(number, other.number)
          : Boolean.compare(node != null, other.node != null);
    }
    int byNode = node.compareTo(other.node);
    return byNode != 0 ? byNode : Integer.compare(number, other.number);
  }

  /** Returns the slot number or the node ID. */
  @Override
  public String toString() {
    return node == null ? String.valueOf(number) : node.toString();
  }
}
