package dev.skep.api.wire.agent;

import dev.skep.api.model.VolumeInventory;
import dev.skep.api.model.VolumeStamp;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.UnaryOperator;
import java.util.stream.Collectors;

/**
 * The stamps that an agent has written to existing volumes, for as long as it does not know whether
 * the leader has recorded them. A volume that loses such a stamp was re-created, and must not get
 * it again. The agent treats it as deleted until the leader has noticed. This class is thread-safe.
 */
public final class WrittenStamps {
  private final Map<String, VolumeStamp> written = new ConcurrentHashMap<>();

  /** Records that the stamp of the instructions is on disk. */
  public void add(AssignedVolume volume) {
    if (volume.requirement() == AssignedVolume.Requirement.EXISTS && volume.stamp() != null) {
      written.put(volume.name(), volume.stamp());
    }
  }

  /** Forgets the stamps that the latest instructions confirm or replace. */
  public void retain(List<AssignedVolume> assigned) {
    written
        .entrySet()
        .removeIf(entry ->
            assigned.stream()
                .noneMatch(volume ->
                    volume.name().equals(entry.getKey())
                        && volume.requirement() == AssignedVolume.Requirement.EXISTS
                        && entry.getValue().equals(volume.stamp())));
  }

  /**
   * Returns the function that removes the re-created volumes from an inventory. It applies only to
   * an inventory that is read after this call, because an earlier one can lack a new stamp.
   */
  public UnaryOperator<VolumeInventory> filter() {
    Set<String> stamped = Set.copyOf(written.keySet());
    return found ->
        found.without(
            stamped.stream()
                .filter(name -> !found.stamps().containsKey(name))
                .collect(Collectors.toSet()));
  }
}
