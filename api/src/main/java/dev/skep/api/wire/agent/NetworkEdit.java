package dev.skep.api.wire.agent;

import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * One edit in a diff between two lists of {@link NetworkStateLine}s. Edits are applied in sequence,
 * and any lines after the last edit are kept.
 *
 * @param keep the number of lines to keep unchanged
 * @param drop the number of lines to remove after the kept lines
 * @param add the lines to insert in place of the removed lines
 */
public record NetworkEdit(int keep, int drop, List<NetworkStateLine> add) {
  public NetworkEdit {
    add = List.copyOf(add);
  }

  /**
   * Computes the edits that transform one list of lines into another, in linear time. Unchanged
   * lines are not included.
   *
   * @param maxAdded the maximum number of lines to add. If more are needed, the edits cover only
   *     part of the difference, and the caller must compute another diff from the result.
   */
  public static List<NetworkEdit> diff(
      List<NetworkStateLine> before, List<NetworkStateLine> after, int maxAdded) {
    return new Differ(before, after, maxAdded).edits();
  }

  /**
   * Applies edits to a list of lines and returns the resulting list.
   *
   * @throws IllegalArgumentException if the edits cannot be applied to the list
   */
  public static List<NetworkStateLine> apply(
      List<NetworkStateLine> before, List<NetworkEdit> edits) {
    List<NetworkStateLine> after = new ArrayList<>(before.size());
    int position = 0;
    for (NetworkEdit edit : edits) {
      int remaining = before.size() - position;
      if (edit.keep < 0
          || edit.drop < 0
          || edit.keep > remaining
          || edit.drop > remaining - edit.keep) {
        throw new IllegalArgumentException("network edits do not match the local network state");
      }
      after.addAll(before.subList(position, position + edit.keep));
      after.addAll(edit.add);
      position += edit.keep + edit.drop;
    }
    after.addAll(before.subList(position, before.size()));
    return after;
  }

  /**
   * Computes a diff by scanning both lists together. Most changes are small and far apart, so it
   * first searches nearby for the point where the lists match again, which avoids building an
   * index.
   */
  private static final class Differ {
    /** Number of lines to search ahead for a match before falling back to an index. */
    private static final int LOOKAHEAD = 8;

    private final List<NetworkStateLine> before;
    private final List<NetworkStateLine> after;
    private @Nullable Set<NetworkStateLine> targetLines;
    private int oldIndex;
    private int newIndex;
    private int addBudget;

    Differ(List<NetworkStateLine> before, List<NetworkStateLine> after, int maxAdded) {
      int suffixLength = commonSuffixLength(before, after);
      this.before = before.subList(0, before.size() - suffixLength);
      this.after = after.subList(0, after.size() - suffixLength);
      this.addBudget = maxAdded;
    }

    private static int commonSuffixLength(List<NetworkStateLine> a, List<NetworkStateLine> b) {
      int maxLength = Math.min(a.size(), b.size());
      int suffixLength = 0;
      while (suffixLength < maxLength
          && Objects.equals(
              a.get(a.size() - 1 - suffixLength), b.get(b.size() - 1 - suffixLength))) {
        suffixLength++;
      }
      return suffixLength;
    }

    private boolean isSame(int beforeIndex, int afterIndex) {
      return beforeIndex < before.size()
          && afterIndex < after.size()
          && Objects.equals(before.get(beforeIndex), after.get(afterIndex));
    }

    List<NetworkEdit> edits() {
      List<NetworkEdit> edits = new ArrayList<>();
      int keep = keep();
      while (addBudget > 0 && (oldIndex < before.size() || newIndex < after.size())) {
        int drop = drop();
        List<NetworkStateLine> add = add();
        if (newIndex == after.size()) {
          drop += before.size() - oldIndex;
          oldIndex = before.size();
        }
        edits.add(new NetworkEdit(keep, drop, add));
        keep = keep();
      }
      return edits;
    }

    private int keep() {
      int first = oldIndex;
      while (isSame(oldIndex, newIndex)) {
        oldIndex++;
        newIndex++;
      }
      return oldIndex - first;
    }

    private int drop() {
      int first = oldIndex;
      int nearby = findNearbyMatch();
      if (nearby >= 0) {
        oldIndex += nearby;
      } else {
        Set<NetworkStateLine> index = targetLines();
        while (oldIndex < before.size() && !index.contains(before.get(oldIndex))) {
          oldIndex++;
        }
      }
      return oldIndex - first;
    }

    /**
     * Returns the number of old lines to drop before the lists match again, or -1 if there is no
     * match within the lookahead.
     */
    private int findNearbyMatch() {
      for (int distance = 1; distance <= LOOKAHEAD; distance++) {
        for (int dropped = distance; dropped >= 0; dropped--) {
          if (isSame(oldIndex + dropped, newIndex + distance - dropped)) {
            return dropped;
          }
        }
      }
      return -1;
    }

    private Set<NetworkStateLine> targetLines() {
      Set<NetworkStateLine> lines = targetLines;
      if (lines == null) {
        lines = new HashSet<>(after.subList(newIndex, after.size()));
        targetLines = lines;
      }
      return lines;
    }

    private List<NetworkStateLine> add() {
      List<NetworkStateLine> add = new ArrayList<>();
      while (addBudget > 0 && newIndex < after.size() && !isSame(oldIndex, newIndex)) {
        add.add(after.get(newIndex++));
        addBudget--;
      }
      return add;
    }
  }
}
