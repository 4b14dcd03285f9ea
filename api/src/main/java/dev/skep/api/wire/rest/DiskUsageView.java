package dev.skep.api.wire.rest;

import dev.skep.api.value.Immutable;
import dev.skep.api.value.Strings;
import java.util.Comparator;
import java.util.List;
import java.util.stream.Stream;

/**
 * The disks of a node, and what uses them.
 *
 * @param disks the file systems that the node could measure
 * @param totals the size of each kind of item, largest first; their names and notes are empty
 * @param largest the largest items, largest first and at most {@link #MAX_ITEMS}
 * @param error why the sizes are missing or incomplete, or empty
 */
public record DiskUsageView(List<Disk> disks, List<Item> totals, List<Item> largest, String error) {
  /** Maximum length of each list. It fits on a screen. */
  public static final int MAX_ITEMS = 15;

  private static final int MAX_TEXT_LENGTH = 300;

  /** Limits all lists and strings, because they can come from a compromised worker. */
  public DiskUsageView {
    disks = Immutable.list(disks).stream().limit(MAX_ITEMS).toList();
    totals = Immutable.list(totals).stream().limit(MAX_ITEMS).toList();
    largest = Immutable.list(largest).stream().limit(MAX_ITEMS).toList();
    error = line(error);
  }

  /** Returns the view of a node that was not measured. */
  public static DiskUsageView unavailable(String error) {
    return new DiskUsageView(List.of(), List.of(), List.of(), error);
  }

  /** Returns this view with the only item of a further kind, at its position in both lists. */
  public DiskUsageView with(Item item) {
    Item total = new Item(item.kind(), "", item.bytes(), "");
    return new DiskUsageView(disks, insert(totals, total), insert(largest, item), error);
  }

  private static List<Item> insert(List<Item> items, Item item) {
    return Stream.concat(items.stream(), Stream.of(item))
        .sorted(Comparator.comparingLong(Item::inodes).thenComparingLong(Item::bytes).reversed())
        .toList();
  }

  private static String line(String text) {
    return Strings.storedLine(Immutable.string(text), MAX_TEXT_LENGTH);
  }

  /**
   * A filesystem of a node.
   *
   * @param holds what the node stores on it, such as {@code images, volumes}
   * @param usedBytes the used space
   * @param freeBytes the available space
   * @param usedPercent the used space, as {@code df} reports it
   * @param inodesPercent the used inodes, or 0 if their number is not limited
   */
  public record Disk(
      String holds, long usedBytes, long freeBytes, int usedPercent, int inodesPercent) {
    public Disk {
      holds = line(holds);
    }
  }

  /**
   * Something that uses disk space.
   *
   * @param kind {@code image}, {@code container}, {@code log}, {@code volume}, {@code volume
   *     capture}, {@code archived logs}, or {@code layer store}
   * @param name the name of the image, task or volume
   * @param bytes the size; a layer counts for each image that has it
   * @param inodes the number of inodes of a task's container or a volume, or 0 if they were not
   *     counted because they are not scarce; items with more inodes are listed first
   * @param keptBecause why skep does not remove it under disk pressure, or empty if it can
   */
  public record Item(String kind, String name, long bytes, long inodes, String keptBecause) {
    /** Creates an item whose inodes were not counted. */
    public Item(String kind, String name, long bytes, String keptBecause) {
      this(kind, name, bytes, 0, keptBecause);
    }

    public Item {
      kind = line(kind);
      name = line(name);
      keptBecause = line(keptBecause);
    }
  }
}
