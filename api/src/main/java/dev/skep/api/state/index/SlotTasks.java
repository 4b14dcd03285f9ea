package dev.skep.api.state.index;

import dev.skep.api.Id;
import dev.skep.api.value.SlotKey;
import io.vavr.collection.HashMap;
import io.vavr.collection.HashSet;
import io.vavr.collection.Map;
import io.vavr.collection.Set;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.function.Consumer;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The task IDs of one service, ordered by slot. The structure is persistent: an update returns a
 * new instance that shares unchanged data.
 *
 * <p>Slot numbers are small and dense, and nearly every slot has one or two tasks. Numbered slots
 * are therefore stored in a trie of small arrays, indexed by slot number. This takes about six
 * bytes per task, compared with more than 100 for a sorted map of sets, which matters with a
 * million tasks. Node slots are few and are stored in a map.
 */
final class SlotTasks {
  static final SlotTasks EMPTY = new SlotTasks(null, 0, HashMap.empty());

  private static final int BITS = 4;
  private static final int WIDTH = 1 << BITS;
  private static final int MASK = WIDTH - 1;

  /** Maximum number of tasks in an array leaf. A slot with more tasks uses a set. */
  private static final int MAX_ARRAY_SIZE = 8;

  /**
   * The root of the trie. Each inner node is an {@code Object[]} with {@link #WIDTH} children. A
   * leaf is an {@link Id}, an {@code Id[]}, or a set of IDs.
   */
  private final Object @Nullable [] root;

  /** Number of bits to shift a slot number to get its index in the root node. */
  private final int shift;

  /** The IDs of tasks in per-node slots (used by global services), keyed by node ID. */
  private final Map<Id, Set<Id>> nodeSlots;

  private SlotTasks(Object @Nullable [] root, int shift, Map<Id, Set<Id>> nodeSlots) {
    this.root = root;
    this.shift = shift;
    this.nodeSlots = nodeSlots;
  }

  boolean isEmpty() {
    return root == null && nodeSlots.isEmpty();
  }

  /** Returns the IDs of all tasks, starting with those in numbered slots. */
  Stream<Id> all() {
    return Stream.of(this).mapMulti(SlotTasks::forEach);
  }

  /**
   * Visits all task IDs with plain loops, for speed: most services are small, and every planner
   * iterates over their tasks.
   */
  private void forEach(Consumer<? super Id> action) {
    if (root != null) {
      visit(root, action);
    }
    nodeSlots.valuesIterator().forEachRemaining(tasks -> tasks.iterator().forEachRemaining(action));
  }

  @SuppressWarnings("unchecked")
  private static void visit(Object[] node, Consumer<? super Id> action) {
    for (Object child : node) {
      switch (child) {
        case null -> {}
        case Id id -> action.accept(id);
        case Id[] ids -> List.of(ids).forEach(action);
        case Object[] children -> visit(children, action);
        default -> ((HashSet<Id>) child).iterator().forEachRemaining(action);
      }
    }
  }

  /** Returns the IDs of the tasks in one slot. */
  Stream<Id> inSlot(SlotKey slot) {
    @Nullable Id node = slot.node();
    if (node != null) {
      return PersistentIterators.stream(nodeSlots.getOrElse(node, HashSet.empty()).iterator());
    }
    @Nullable Object leaf = leaf(slot.number());
    return leaf == null ? Stream.empty() : tasks(leaf);
  }

  private @Nullable Object leaf(int slot) {
    @Nullable Object node = slot >>> shift < WIDTH ? root : null;
    for (int level = shift; node != null && level >= 0; level -= BITS) {
      node = ((Object[]) node)[slot >>> level & MASK];
    }
    return node;
  }

  @SuppressWarnings("unchecked")
  private static Stream<Id> tasks(Object leaf) {
    return switch (leaf) {
      case Id id -> Stream.of(id);
      case Id[] ids -> Arrays.stream(ids);
      default -> PersistentIterators.stream(((HashSet<Id>) leaf).iterator());
    };
  }

  /** Returns a copy with a task added to a slot. */
  SlotTasks with(SlotKey slot, Id task) {
    @Nullable Id node = slot.node();
    if (node != null) {
      Set<Id> tasks = nodeSlots.getOrElse(node, HashSet.empty()).add(task);
      return new SlotTasks(root, shift, nodeSlots.put(node, tasks));
    }
    return with(slot.number(), task);
  }

  private SlotTasks with(int slot, Id task) {
    Object @Nullable [] newRoot = root;
    int level = shift;
    while (slot >>> level >= WIDTH) {
      if (newRoot != null) {
        Object[] parent = new Object[WIDTH];
        parent[0] = newRoot;
        newRoot = parent;
      }
      level += BITS;
    }
    return new SlotTasks(with(newRoot, level, slot, task), level, nodeSlots);
  }

  private static Object[] with(Object @Nullable [] node, int level, int slot, Id task) {
    Object[] changed = node == null ? new Object[WIDTH] : node.clone();
    int index = slot >>> level & MASK;
    changed[index] =
        level == 0
            ? addToLeaf(changed[index], task)
            : with((Object[]) changed[index], level - BITS, slot, task);
    return changed;
  }

  @SuppressWarnings("unchecked")
  private static Object addToLeaf(@Nullable Object leaf, Id task) {
    return switch (leaf) {
      case null -> task;
      case HashSet<?> set -> ((HashSet<Id>) set).add(task);
      default -> {
        List<Id> ids = new ArrayList<>(tasks(leaf).toList());
        if (!ids.contains(task)) {
          ids.add(task);
        }
        yield ids.size() > MAX_ARRAY_SIZE ? HashSet.ofAll(ids) : leafOf(ids);
      }
    };
  }

  private static Object leafOf(List<Id> ids) {
    return ids.size() == 1 ? ids.getFirst() : ids.toArray(Id[]::new);
  }

  /** Returns a copy with a task removed from a slot. A task that is not in the slot is ignored. */
  SlotTasks without(SlotKey slot, Id task) {
    @Nullable Id node = slot.node();
    if (node != null) {
      Set<Id> remaining = nodeSlots.getOrElse(node, HashSet.empty()).remove(task);
      return new SlotTasks(
          root,
          shift,
          remaining.isEmpty() ? nodeSlots.remove(node) : nodeSlots.put(node, remaining));
    }
    return without(slot.number(), task);
  }

  private SlotTasks without(int slot, Id task) {
    if (leaf(slot) == null || root == null) {
      return this;
    }
    Object @Nullable [] changed = without(root, shift, slot, task);
    return new SlotTasks(changed, changed == null ? 0 : shift, nodeSlots);
  }

  private static Object @Nullable [] without(Object[] node, int level, int slot, Id task) {
    Object[] changed = node.clone();
    int index = slot >>> level & MASK;
    changed[index] =
        level == 0
            ? removeFromLeaf(changed[index], task)
            : without((Object[]) changed[index], level - BITS, slot, task);
    return IntStream.range(0, WIDTH).allMatch(i -> changed[i] == null) ? null : changed;
  }

  @SuppressWarnings("unchecked")
  private static @Nullable Object removeFromLeaf(Object leaf, Id task) {
    if (leaf instanceof HashSet<?> set) {
      HashSet<Id> remaining = ((HashSet<Id>) set).remove(task);
      return remaining.size() > MAX_ARRAY_SIZE ? remaining : leafOf(remaining.toJavaList());
    }
    List<Id> remaining = tasks(leaf).filter(id -> !id.equals(task)).toList();
    return remaining.isEmpty() ? null : leafOf(remaining);
  }

  /** Compares the tasks in each slot, regardless of the trie's internal structure. */
  @Override
  public boolean equals(@Nullable Object other) {
    return other instanceof SlotTasks tasks
        && nodeSlots.equals(tasks.nodeSlots)
        && bySlot().equals(tasks.bySlot());
  }

  @Override
  public int hashCode() {
    return bySlot().hashCode() ^ nodeSlots.hashCode();
  }

  @Override
  public String toString() {
    return bySlot() + " " + nodeSlots;
  }

  private SortedMap<Integer, java.util.Set<Id>> bySlot() {
    SortedMap<Integer, java.util.Set<Id>> result = new TreeMap<>();
    if (root != null) {
      collect(root, shift, 0, result);
    }
    return result;
  }

  private static void collect(
      Object[] node, int level, int from, SortedMap<Integer, java.util.Set<Id>> result) {
    for (int i = 0; i < WIDTH; i++) {
      int slot = from | i << level;
      if (node[i] != null && level == 0) {
        result.put(slot, tasks(node[i]).collect(Collectors.toSet()));
      } else if (node[i] != null) {
        collect((Object[]) node[i], level - BITS, slot, result);
      }
    }
  }
}
