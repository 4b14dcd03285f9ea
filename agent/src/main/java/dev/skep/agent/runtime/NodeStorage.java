package dev.skep.agent.runtime;

import dev.skep.agent.runtime.ImageStore.DiskUsage;
import dev.skep.agent.runtime.ImageStore.StoredImage;
import dev.skep.api.Bytes;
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
   * @param bytes the size of its writable layer, or 0 if it was not measured
   * @param logBytes the size of its log files, or 0 if they were not measured
   */
  record StoredContainer(
      @Nullable ContainerHandle task,
      String image,
      boolean running,
      boolean hasAnonymousVolumes,
      long bytes,
      long logBytes) {}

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
   * Returns whether pulling a name would restore an image, because its registry has that content.
   *
   * @param credentials as for {@link ContainerRuntime#pullImage}
   * @throws RuntimeFailure if the registry is unreachable or rejects the request
   */
  boolean isInRegistry(String name, StoredImage image, Optional<Bytes> credentials)
      throws RuntimeFailure;
}
