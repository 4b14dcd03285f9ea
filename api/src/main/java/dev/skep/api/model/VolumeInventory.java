package dev.skep.api.model;

import dev.skep.api.Id;
import dev.skep.api.SinceLevel;
import dev.skep.api.value.Immutable;
import dev.skep.api.value.SlotVolumeName;
import java.util.Collection;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;

/**
 * The named volumes on a node's Docker Engine, as last reported by its agent. The inventory can be
 * stale, especially if the node is down.
 *
 * @param local the names of the volumes whose data is stored on the node, sorted
 * @param nonLocal the names of the other volumes, such as NFS, plugin, and tmpfs volumes, sorted
 * @param stamps the stamps of the local volumes that have one, by name
 * @param optionDigests the digests of the driver options of the local volumes that have any, by
 *     name. The options themselves can be large or confidential.
 * @param owners the {@linkplain Volume#OWNER_LABEL owners} of the local volumes and incomplete
 *     copies that have one, by name
 * @param incomplete the IDs of at most {@link #MAX_NAMES} incomplete copies, by name. No task can
 *     use these volumes, so neither list has them.
 * @param truncated whether names were omitted because a list exceeded {@link #MAX_NAMES}
 * @param stacks the stacks that created the local volumes, by volume name
 */
public record VolumeInventory(
    List<String> local,
    List<String> nonLocal,
    Map<String, VolumeStamp> stamps,
    Map<String, String> optionDigests,
    Map<String, Id> owners,
    Map<String, String> incomplete,
    boolean truncated,
    @SinceLevel(3) Map<String, String> stacks) {
  /** Maximum number of names in each list, because every change is written to the Raft log. */
  public static final int MAX_NAMES = 1_000;

  /** The inventory of a node that has no named volumes. */
  public static final VolumeInventory EMPTY =
      new VolumeInventory(
          List.of(), List.of(), Map.of(), Map.of(), Map.of(), Map.of(), false, Map.of());

  public VolumeInventory {
    local = Immutable.list(local);
    nonLocal = Immutable.list(nonLocal);
    stamps = Immutable.map(stamps);
    optionDigests = Immutable.map(optionDigests);
    owners = Immutable.map(owners);
    incomplete = Immutable.map(incomplete);
    stacks = Immutable.map(stacks);
  }

  /** Creates an inventory from names in any order, and truncates it if it is too large. */
  public static VolumeInventory of(Collection<String> local, Collection<String> nonLocal) {
    return new VolumeInventory(
        local.stream()
            // The leftovers of removed services must not displace the volumes that users have
            // named.
            .sorted(
                Comparator.comparing((String it) -> SlotVolumeName.parse(it).isPresent())
                    .thenComparing(it -> it))
            .limit(MAX_NAMES)
            .sorted()
            .toList(),
        nonLocal.stream().sorted().limit(MAX_NAMES).toList(),
        Map.of(),
        Map.of(),
        Map.of(),
        Map.of(),
        local.size() > MAX_NAMES || nonLocal.size() > MAX_NAMES,
        Map.of());
  }

  /** Returns a copy with those of the given stamps whose volumes are listed. */
  public VolumeInventory withStamps(Map<String, VolumeStamp> all) {
    return new VolumeInventory(
        local, nonLocal, listed(all), optionDigests, owners, incomplete, truncated, stacks);
  }

  /** Returns a copy with those of the given option digests whose volumes are listed. */
  public VolumeInventory withOptionDigests(Map<String, String> all) {
    return new VolumeInventory(
        local, nonLocal, stamps, listed(all), owners, incomplete, truncated, stacks);
  }

  /** Returns a copy with those of the given owners whose volumes are listed. */
  public VolumeInventory withOwners(Map<String, Id> all) {
    Map<String, Id> listed = new HashMap<>(all);
    listed.keySet().retainAll(incomplete.keySet());
    listed.putAll(listed(all));
    return new VolumeInventory(
        local, nonLocal, stamps, optionDigests, listed, incomplete, truncated, stacks);
  }

  /** Returns a copy with those of the given stacks whose volumes are listed. */
  public VolumeInventory withStacks(Map<String, String> all) {
    return new VolumeInventory(
        local, nonLocal, stamps, optionDigests, owners, incomplete, truncated, listed(all));
  }

  /** Returns a copy with the first {@link #MAX_NAMES} of the given incomplete copies. */
  public VolumeInventory withIncomplete(Map<String, String> all) {
    Map<String, String> first = new HashMap<>();
    all.keySet().stream().sorted().limit(MAX_NAMES).forEach(name -> first.put(name, all.get(name)));
    return new VolumeInventory(
        local, nonLocal, stamps, optionDigests, owners, first, truncated, stacks);
  }

  /** Returns a copy that omits the given local volumes. */
  public VolumeInventory without(Set<String> names) {
    return names.isEmpty()
        ? this
        : new VolumeInventory(
            local.stream().filter(name -> !names.contains(name)).toList(),
            nonLocal,
            stamps,
            optionDigests,
            owners,
            incomplete,
            truncated,
            stacks);
  }

  private <T> Map<String, T> listed(Map<String, T> all) {
    Map<String, T> listed = new HashMap<>(all);
    listed.keySet().retainAll(Set.copyOf(local));
    return listed;
  }
}
