package dev.skep.agent.runtime;

import dev.skep.agent.runtime.ImageStore.DiskUsage;
import dev.skep.agent.runtime.ImageStore.StoredImage;
import dev.skep.api.Bytes;
import dev.skep.api.Id;
import dev.skep.api.model.DiskPressure.Content;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/** The disks of a node, and the data on them. Implementations are thread-safe. */
public interface NodeStorage {
  /**
   * A file system.
   *
   * @param contents what the node stores on it; not empty
   */
  record Disk(List<Content> contents, DiskUsage usage) {
    public Disk {
      contents = List.copyOf(contents);
    }
  }

  /**
   * A container of any owner.
   *
   * @param task the task's handle, or null if the container does not belong to a task of this node
   * @param image the engine's ID of the container's image
   * @param hasAnonymousVolumes whether removing the container would delete a volume
   * @param bytes the size of its writable layer and its deleted open files, or 0 if it was not
   *     measured
   * @param logBytes the size of its log files, or 0 if they were not measured
   */
  record StoredContainer(
      @Nullable ContainerHandle task,
      String image,
      boolean running,
      boolean hasAnonymousVolumes,
      long bytes,
      long logBytes) {
    /** Returns a copy that is not running. */
    public StoredContainer asStopped() {
      return new StoredContainer(task, image, false, hasAnonymousVolumes, bytes, logBytes);
    }
  }

  /**
   * The disk usage of some files.
   *
   * @param complete false if the measurement failed or timed out, so that these are lower bounds
   */
  record Size(long bytes, long inodes, boolean complete) {
    public static final Size ZERO = new Size(0, 0, true);

    /** Returns the sum, which is complete only if both sizes are. */
    public Size plus(Size other) {
      return new Size(bytes + other.bytes, inodes + other.inodes, complete && other.complete);
    }
  }

  /**
   * The files that a task's container has written.
   *
   * @param layer its writable layer, and the deleted files on that disk that it holds open
   * @param volumes the names of the volumes that it can write to, including anonymous ones
   */
  record TaskFootprint(
      ContainerHandle task, boolean running, Size layer, Size log, List<String> volumes) {
    public TaskFootprint {
      volumes = List.copyOf(volumes);
    }
  }

  /**
   * The files of all tasks.
   *
   * @param volumes the size of each volume on the disk for volumes by name, even if it is unused
   */
  record Footprints(List<TaskFootprint> tasks, Map<String, Size> volumes) {
    public static final Footprints NONE = new Footprints(List.of(), Map.of());

    public Footprints {
      tasks = List.copyOf(tasks);
      volumes = Map.copyOf(volumes);
    }

    /** Returns the files of a task, or empty if it has no container. */
    public Optional<TaskFootprint> find(Id task) {
      return tasks.stream().filter(it -> it.task().task().equals(task)).findFirst();
    }

    /** Returns the size of a volume, which is zero if it does not exist. */
    public Size volume(String name) {
      return volumes.getOrDefault(name, Size.ZERO);
    }
  }

  /**
   * Measures the files of all tasks and volumes, also on a full disk. The time for each container
   * and each volume is limited.
   */
  Footprints footprints() throws RuntimeFailure;

  /**
   * Measures the accessible file systems without calling the engine. The engine's directories are
   * known after {@link ContainerRuntime#describe} has succeeded.
   */
  List<Disk> disks();

  /**
   * Lists all containers, oldest first.
   *
   * @param measure whether to include sizes, which reads the metadata of all their files
   */
  List<StoredContainer> containers(boolean measure) throws RuntimeFailure;

  /**
   * Returns the size in bytes of each local volume by name. The empty name has the total of the
   * anonymous volumes. This can take minutes.
   */
  Map<String, Long> volumeSizes() throws RuntimeFailure;

  /**
   * Returns the disk usage in bytes of the captures and earlier standby rounds of each volume, by
   * name. Blocks that reflinks share count for each file. This can take minutes.
   */
  Map<String, Long> captureSizes();

  /**
   * Returns whether pulling a name would restore an image, because its registry has that content.
   *
   * @param credentials as for {@link ContainerRuntime#pullImage}
   * @throws RuntimeFailure if the registry is unreachable or rejects the request
   */
  boolean isInRegistry(String name, StoredImage image, Optional<Bytes> credentials)
      throws RuntimeFailure;
}
