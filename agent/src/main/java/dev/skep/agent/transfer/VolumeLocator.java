package dev.skep.agent.transfer;

import dev.skep.agent.runtime.RuntimeFailure;
import dev.skep.agent.runtime.VolumeStore;
import dev.skep.api.model.VolumeStamp;
import dev.skep.api.value.StoredVolume;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;

/** Finds the directories of this host's volumes. Calls block. */
public interface VolumeLocator {
  /** The file next to a volume's mount point that has its stamp. */
  String STAMP_FILE = "skep-stamp";

  /**
   * Returns a volume, or empty if it does not exist. The parent of its mount point must belong to
   * the volume, and be deleted with it.
   */
  Optional<StoredVolume> find(String name) throws RuntimeFailure;

  /** Returns the directory in which new volumes are created, which is in the engine's data root. */
  Path root() throws RuntimeFailure;

  /**
   * Connects to the engine that has the volumes. The caller must close the connection.
   *
   * @throws RuntimeFailure.Rejected if the volumes are plain directories
   */
  default VolumeStore connect() throws RuntimeFailure {
    throw new RuntimeFailure.Rejected("no engine manages its volumes");
  }

  /** Returns the stamp of a volume, or empty if it has none. Plain directories have none. */
  default Optional<VolumeStamp> stamp(String name) throws RuntimeFailure {
    return Optional.empty();
  }

  /** Returns the running containers that can write to the volumes. Plain directories have none. */
  default List<VolumeWriter> writers(List<StoredVolume> volumes) throws RuntimeFailure {
    return List.of();
  }
}
