package dev.skep.agent.docker;

import static dev.skep.agent.docker.EngineModel.orEmpty;

import dev.skep.agent.docker.VolumeListing.Entry;
import dev.skep.agent.files.PlaceholderExpander;
import dev.skep.agent.files.VolumeFill;
import dev.skep.agent.runtime.IdMapping;
import dev.skep.agent.runtime.RuntimeFailure;
import dev.skep.api.Bytes;
import dev.skep.api.model.ContainerSpec;
import dev.skep.api.model.ContainerSpec.FileReference;
import dev.skep.api.model.ContainerSpec.Mount;
import dev.skep.api.value.FileArchive;
import java.io.IOException;
import java.nio.file.FileSystemException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.function.UnaryOperator;
import java.util.stream.IntStream;

/**
 * Creates the volumes of writable relative mounts, and fills them with the project's files.
 *
 * <p>For a directory, it fills only a volume that it has created, and so never the result of a
 * move, failover, or restore. Until then the node does not report the volume, so it is not stamped,
 * moved, or backed up.
 */
final class VolumeFiller {
  /** The label of the volumes that this class creates. Its value is the volume's original name. */
  private static final String LABEL = "dev.skep.volume-fill";

  private final DockerEngine engine;
  private final FileVolumes writableFiles;

  VolumeFiller(DockerEngine engine) {
    this.engine = engine;
    this.writableFiles = new FileVolumes(engine);
  }

  /** Returns whether a container has the initial content for the volume of one of its mounts. */
  static boolean fills(ContainerSpec container, Mount mount) {
    return mount.type() == Mount.Type.VOLUME
        && !mount.source().isEmpty()
        && mount.volumeDriver().isEmpty()
        && mount.volumeOptions().isEmpty()
        && container.secrets().stream().anyMatch(file -> file.fillsVolume().equals(mount.source()));
  }

  /** Returns whether a volume has yet to be filled. */
  static boolean isPending(Entry volume) {
    try {
      return isOriginal(volume) && fillOf(volume).isPending();
    } catch (IOException _) {
      // A task of the volume reports the error.
      return false;
    }
  }

  /** Copies inherit the label, but they have another name or the ID of a copy. */
  private static boolean isOriginal(Entry volume) {
    return volume.name().equals(orEmpty(volume.labels()).get(LABEL)) && volume.copy().isEmpty();
  }

  private static VolumeFill fillOf(Entry volume) throws IOException {
    if (StampFile.directoryOf(volume).isEmpty()) {
      throw new IOException("the engine stores it in an unknown layout");
    }
    return new VolumeFill(Path.of(orEmpty(volume.mountpoint())));
  }

  /**
   * Creates and fills the volumes of a container that is about to be created.
   *
   * @param payloads the content of the container's secrets, by digest
   * @return the container with the mounts that the engine needs for its writable files
   */
  ContainerSpec fill(
      ContainerSpec container,
      PlaceholderExpander expander,
      Map<String, Bytes> payloads,
      IdMapping ids)
      throws RuntimeFailure {
    List<Mount> mounts = new ArrayList<>(container.mounts());
    for (FileReference file : container.secrets()) {
      if (!file.fillsVolume().isEmpty()) {
        Bytes content = payloads.getOrDefault(file.digest(), Bytes.EMPTY);
        try {
          int index = indexOfFile(container, file, content);
          if (index < 0) {
            fill(container, file, content, ids);
          } else {
            FileArchive archive = FileArchive.decode(content).map(ownerRule(container, file));
            Mount mount = expander.expand(container).mounts().get(index);
            mounts.remove(container.mounts().get(index));
            mounts.addAll(writableFiles.deploy(mount, archive.entries().getFirst(), ids));
          }
        } catch (IOException e) {
          // The message of a file system error has a file name, which is part of the secret.
          String reason =
              e instanceof FileSystemException failure ? failure.getReason() : e.getMessage();
          throw new RuntimeFailure.Rejected(
              "cannot fill volume %s with the project's files: %s"
                  .formatted(
                      file.fillsVolume(),
                      Objects.requireNonNullElse(reason, e.getClass().getSimpleName())));
        }
      }
    }
    return container.withMounts(mounts);
  }

  /**
   * Returns the index of the mount of a single file, or -1 for a directory. The content decides,
   * because an older Docker CLI drops the mount's subpath when it updates a service.
   */
  private static int indexOfFile(ContainerSpec container, FileReference file, Bytes content)
      throws IOException {
    if (content.length() == 0
        || FileArchive.decode(content).entries().getFirst().content() == null) {
      return -1;
    }
    return IntStream.range(0, container.mounts().size())
        .filter(index -> {
          Mount mount = container.mounts().get(index);
          return fills(container, mount)
              && mount.source().equals(file.fillsVolume())
              && mount.target().equals(file.target());
        })
        .findFirst()
        .orElse(-1);
  }

  /** Synchronized because the tasks that share a volume start at the same time. */
  private synchronized void fill(
      ContainerSpec container, FileReference file, Bytes content, IdMapping ids)
      throws RuntimeFailure, IOException {
    String name = file.fillsVolume();
    List<Mount> mounts =
        container.mounts().stream()
            .filter(mount -> mount.source().equals(name) && fills(container, mount))
            .toList();
    Optional<Entry> existing = Entry.find(engine, name);
    if (mounts.isEmpty() || existing.filter(volume -> !isOriginal(volume)).isPresent()) {
      return;
    } else if (existing.isPresent() && !fillOf(existing.get()).isPending()) {
      fillOf(existing.get()).markComplete();
      return;
    }
    FileArchive archive = FileArchive.decode(content).map(ownerRule(container, file));
    Map<String, String> labels = new HashMap<>(mounts.getFirst().volumeLabels());
    labels.put(LABEL, name);
    engine.query(docker -> docker.createVolumeCmd().withName(name).withLabels(labels));
    VolumeFill fill =
        fillOf(
            Entry.find(engine, name)
                .filter(VolumeFiller::isOriginal)
                .orElseThrow(
                    () -> new IOException("another client has created or deleted the volume")));
    fill.write(archive, ids);
    fill.markComplete();
  }

  /**
   * Files from Git and missing directories belong to root, so another user could not write there.
   */
  private UnaryOperator<FileArchive.Entry> ownerRule(ContainerSpec container, FileReference file)
      throws RuntimeFailure {
    ContainerUser requested = ContainerUser.parse(file.uid() + ":" + file.gid(), "", "");
    if (requested.uid() != 0) {
      return entry -> entry.withOwner(requested.uid(), requested.gid());
    } else if (file.mode() != FileReference.USER_WRITABLE) {
      return UnaryOperator.identity();
    }
    ContainerUser user = ContainerUser.of(engine, container);
    return entry ->
        entry.uid() == 0 && user.uid() != 0 ? entry.withOwner(user.uid(), user.gid()) : entry;
  }
}
