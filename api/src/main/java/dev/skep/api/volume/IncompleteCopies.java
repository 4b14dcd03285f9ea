package dev.skep.api.volume;

import dev.skep.api.Id;
import dev.skep.api.model.Node;
import dev.skep.api.model.ScheduledBackup;
import dev.skep.api.model.Standby;
import dev.skep.api.model.Volume;
import dev.skep.api.model.VolumeRestore;
import dev.skep.api.state.ClusterState;
import dev.skep.api.value.StoredVolume;
import java.util.Comparator;
import java.util.List;
import java.util.stream.Stream;

/** The rules for the incomplete copies of volumes that the nodes report. */
public final class IncompleteCopies {
  private IncompleteCopies() {}

  /**
   * An incomplete copy, as last reported by its node.
   *
   * @param name the volume's name
   * @param id the ID of the copy
   */
  public record IncompleteCopy(Node node, String name, String id) {
    /**
     * Returns whether this is a copy of a volume's current data. That is false for the download of
     * a restore, and for a copy from before a release.
     */
    public boolean isCopyOf(Volume volume) {
      return name.equals(volume.name()) && id.endsWith(idSuffix(volume));
    }
  }

  /** Returns the end of the ID of each copy of a volume, which names its {@link Volume#lineage}. */
  public static String idSuffix(Volume volume) {
    return "-of-" + volume.lineage();
  }

  /** Returns the incomplete copies on all nodes, sorted by name and node. */
  public static List<IncompleteCopy> all(ClusterState state) {
    return state
        .nodes()
        .flatMap(node ->
            Stream.ofNullable(node.description().volumes())
                .flatMap(inventory -> inventory.incomplete().entrySet().stream())
                .map(entry -> new IncompleteCopy(node, entry.getKey(), entry.getValue())))
        .sorted(Comparator.comparing(IncompleteCopy::name).thenComparing(it -> it.node().id()))
        .toList();
  }

  /**
   * Returns whether a standby or an operation in progress owns a copy. A standby does not own an
   * earlier copy on its node, which must be deleted before the standby can create its own.
   */
  public static boolean isOwned(ClusterState state, IncompleteCopy found) {
    Id node = found.node().id();
    return isOwnedByOperation(state, node, found.name())
        || state.volumeByName(found.name()).map(Volume::standby).stream()
            .flatMap(Standby::copies)
            .anyMatch(copy -> copy.id().equals(found.id()) && Standbys.isOn(state, copy, node));
  }

  /**
   * Returns whether an operation in progress owns a node's copy of a volume, so that no cleanup may
   * delete it. An operation also owns a copy that it has found there, and replaces that itself.
   */
  public static boolean isOwnedByOperation(ClusterState state, Id node, String name) {
    return state.volumeByName(name).filter(it -> it.isRelocatingTo(node)).isPresent()
        || state
            .backups()
            .flatMap(ScheduledBackup::activeRestores)
            .filter(restore -> restore.node().equals(node))
            .anyMatch(it -> it.volume().equals(name) || it.stagingVolume().equals(name));
  }

  /**
   * The staging volume of a restore that has failed before its switch, and so has no other data.
   *
   * @param restore the ID of the restore
   */
  public record FailedDownload(IncompleteCopy copy, Id restore) {
    /** Returns whether a node's engine still has this copy under its name. */
    public boolean matches(StoredVolume observed) {
      return observed.incomplete() && observed.copy().equals(copy.id());
    }
  }

  /**
   * Returns the downloads that a backup's failed restores have left on any node. Only the record of
   * a restore proves that its staging volume has no other data, so it must outlive the download.
   */
  public static List<FailedDownload> failedDownloads(ClusterState state, ScheduledBackup backup) {
    return backup.restores().stream()
        .filter(VolumeRestore::hasFailedBeforeSwitch)
        .flatMap(restore ->
            all(state).stream()
                .filter(copy -> copy.name().equals(restore.stagingVolume()))
                .filter(copy -> copy.id().startsWith(restore.id().toString()))
                .map(copy -> new FailedDownload(copy, restore.id())))
        .toList();
  }
}
