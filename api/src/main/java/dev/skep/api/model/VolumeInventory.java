package dev.skep.api.model;

import dev.skep.api.value.Immutable;
import java.util.Collection;
import java.util.List;

/**
 * The named volumes on a node's Docker Engine, as last reported by its agent. The inventory can be
 * stale, especially if the node is down.
 *
 * @param local the names of the volumes whose data is stored on the node, sorted
 * @param nonLocal the names of the other volumes, such as NFS, plugin, and tmpfs volumes, sorted
 * @param truncated whether names were omitted because a list exceeded {@link #MAX_NAMES}
 */
public record VolumeInventory(List<String> local, List<String> nonLocal, boolean truncated) {
  /** Maximum number of names in each list, because every change is written to the Raft log. */
  public static final int MAX_NAMES = 1_000;

  /** The inventory of a node that has no named volumes. */
  public static final VolumeInventory EMPTY = new VolumeInventory(List.of(), List.of(), false);

  public VolumeInventory {
    local = Immutable.list(local);
    nonLocal = Immutable.list(nonLocal);
  }

  /** Creates an inventory from names in any order, and truncates it if it is too large. */
  public static VolumeInventory of(Collection<String> local, Collection<String> nonLocal) {
    return new VolumeInventory(
        local.stream().sorted().limit(MAX_NAMES).toList(),
        nonLocal.stream().sorted().limit(MAX_NAMES).toList(),
        local.size() > MAX_NAMES || nonLocal.size() > MAX_NAMES);
  }
}
