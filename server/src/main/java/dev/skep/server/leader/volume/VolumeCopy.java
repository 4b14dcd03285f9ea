package dev.skep.server.leader.volume;

import dev.skep.agent.runtime.VolumeStore.Archive;
import dev.skep.api.model.Volume;
import dev.skep.api.value.StoredVolume;
import java.io.FilterInputStream;
import java.io.IOException;
import java.util.List;
import java.util.Optional;

/**
 * Copies the files of a volume from one node to another through this manager, and verifies them.
 * The source is only read. All methods block and throw {@link VolumeException}.
 *
 * @param volume the binding of the original
 * @param source the node that has the volume
 * @param target the node that receives the copy
 * @param onProgress called whenever data has been transferred
 */
record VolumeCopy(Volume volume, NodeVolumes source, NodeVolumes target, Runnable onProgress) {
  /**
   * Creates a verified but incomplete copy. The target must not have the volume.
   *
   * @param copy the unique ID of the copy
   */
  void create(String copy) {
    StoredVolume original = source.requireMovable(volume.name());
    target.run(volumes -> volumes.createCopy(original, copy));
    run(copy, true)
        .ifPresent(difference -> {
          throw mismatch(difference);
        });
  }

  /** Compares the existing copy with the given ID with the original, and returns a difference. */
  Optional<String> findDifference(String copy) {
    return run(copy, false);
  }

  /** Returns the exception for a copy that differs from the original. */
  static VolumeException mismatch(String difference) {
    return new VolumeException("verification failed: " + difference, false);
  }

  private Optional<String> run(String copy, boolean write) {
    Optional<String> difference;
    try {
      difference = writeAndCompare(copy, write);
    } catch (VolumeException e) {
      // A deleted copy shows up as an error of whichever call comes next.
      if (!e.isUnreachable()) {
        target.requireCopy(volume.name(), copy);
      }
      throw e;
    }
    difference.ifPresent(_ -> target.requireCopy(volume.name(), copy));
    return difference;
  }

  private Optional<String> writeAndCompare(String copy, boolean write) {
    String name = volume.name();
    Archive from = source.get(volumes -> volumes.attach(name, false));
    Archive to = target.get(volumes -> volumes.attach(name, write));
    // An archive becomes unusable if its volume is replaced. After these checks, the original is
    // therefore the bound one, and a deposed leader cannot write to the copy of its successor.
    source.requireBound(volume);
    if (target
        .get(volumes -> volumes.inspect(name))
        .filter(it -> it.copy().equals(copy) && (it.incomplete() || !write))
        .isEmpty()) {
      throw target.failure("another operation has changed volume " + name, false);
    }
    Optional<String> difference;
    try {
      if (write) {
        transfer(from, to);
      }
      difference = compare(from, to);
    } catch (IOException e) {
      throw new VolumeException("cannot read the files: " + e.getMessage(), false);
    }
    requireIdleSource();
    source.run(volumes -> volumes.detach(name));
    target.run(volumes -> volumes.detach(name));
    return difference;
  }

  private void requireIdleSource() {
    List<String> running = source.get(volumes -> volumes.runningContainers(volume.name()));
    if (!running.isEmpty()) {
      throw source.failure(
          "container " + running.getFirst() + " is using the volume; stop it first", false);
    }
  }

  private void transfer(Archive from, Archive to) throws IOException {
    try (Download files = new Download(source, from, onProgress)) {
      try {
        target.run(_ -> to.write(files));
      } catch (VolumeException e) {
        if (files.failed) {
          throw files.interruption();
        }
        // An engine that cannot write may close the connection instead of sending an error.
        throw e.isUnreachable()
            ? target.failure(
                "it stopped accepting data; check that it is reachable and has enough free disk"
                    + " space",
                true)
            : e;
      }
    }
  }

  /** Reads the original again, which also detects writes during the transfer. */
  private Optional<String> compare(Archive from, Archive to) throws IOException {
    try (Download original = new Download(source, from, onProgress);
        Download copy = new Download(target, to, onProgress)) {
      try {
        return ArchiveComparison.findDifference(original, copy);
      } catch (IOException e) {
        if (original.failed || copy.failed) {
          throw (original.failed ? original : copy).interruption();
        }
        throw e;
      }
    }
  }

  /** An archive stream that reports progress and records whether its connection failed. */
  private static final class Download extends FilterInputStream {
    private final NodeVolumes node;
    private final Runnable onProgress;
    private volatile boolean failed;

    Download(NodeVolumes node, Archive archive, Runnable onProgress) {
      super(node.get(_ -> archive.read()));
      this.node = node;
      this.onProgress = onProgress;
    }

    @Override
    public int read(byte[] buffer, int offset, int length) throws IOException {
      try {
        int count = super.read(buffer, offset, length);
        onProgress.run();
        return count;
      } catch (IOException e) {
        failed = true;
        throw e;
      }
    }

    VolumeException interruption() {
      return node.failure("the connection was lost while reading the files", true);
    }
  }
}
