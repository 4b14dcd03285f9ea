package dev.skep.agent.transfer;

import static java.nio.charset.StandardCharsets.UTF_8;

import dev.skep.agent.runtime.RuntimeFailure;
import dev.skep.agent.runtime.VolumeStore;
import dev.skep.api.model.Volume;
import dev.skep.api.model.VolumeStamp;
import dev.skep.api.util.AtomicFile;
import dev.skep.api.value.StoredVolume;
import java.io.IOException;
import java.nio.file.AtomicMoveNotSupportedException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Passes the files of one volume on to another, because the engine can change neither the name nor
 * the labels of a volume. One rename(2) replaces the empty data directory of the new volume, so
 * exactly one of the volumes has the files at any time. Each operation can be repeated after a
 * crash at any point.
 */
record VolumeHandover(VolumeStore store) {
  /** The label of a parked volume that has the name to which its files return. */
  static final String PARKED_LABEL = "dev.skep.parked";

  /** The label of a renamed volume that has its previous name. */
  private static final String RENAMED_LABEL = "dev.skep.renamed-from";

  /** The file next to a volume's data that names the volume to which the files are going. */
  private static final String GIVEN_TO = "skep-given-to";

  /** The file next to a volume's data that shows that the files have arrived. */
  private static final String RECEIVED = "skep-received";

  /**
   * Gives a complete volume another name. A prune deletes neither volume.
   *
   * @param generation the lowest generation whose bound copy must keep its name
   */
  void rename(String name, String newName, long generation) throws IOException, RuntimeFailure {
    rename(findComplete(name), name, newName, generation);
  }

  /**
   * Gives the files of an incomplete copy to a complete volume with another name. The copy never
   * becomes complete, so no task can start on it in the meantime.
   */
  void setAside(String name, String copy, String newName) throws IOException, RuntimeFailure {
    rename(findCopy(name, copy), name, newName, 0);
  }

  private void rename(Optional<StoredVolume> original, String name, String newName, long generation)
      throws IOException, RuntimeFailure {
    Optional<StoredVolume> renamed = store.inspect(newName);
    boolean received = renamed.filter(it -> Files.exists(beside(it, RECEIVED))).isPresent();
    if (renamed.isPresent()
        && (!name.equals(renamed.get().labels().get(RENAMED_LABEL))
            || (received && original.isPresent() && !hasGivenFiles(original.get(), newName)))) {
      throw new IOException("a volume named " + newName + " already exists");
    } else if (received && original.isEmpty()) {
      return;
    }
    StoredVolume volume = original.orElseThrow(() -> notFound(name));
    if (store.stamp(name).filter(it -> it.bound() && it.generation() >= generation).isPresent()) {
      throw new IOException("its volume " + name + " is the bound copy, and must keep its name");
    }
    requireUnused(name);
    if (!hasGivenFiles(volume, newName)) {
      store.protect(name);
    }
    // The stack's label keeps other stacks from mounting the data, but its end must not delete it.
    Map<String, String> labels = new HashMap<>(volume.labels());
    labels.remove(Volume.OWNER_LABEL);
    labels.put(RENAMED_LABEL, name);
    StoredVolume target = create(newName, labels, volume);
    requireUnchanged(volume);
    giveFiles(volume, target);
    AtomicFile.write(beside(target, RECEIVED), new byte[0]);
    store.removeIfUnchanged(volume);
  }

  /** Flushes a data directory, and returns the labels that make it a round of a standby copy. */
  interface Labeler {
    byte[] label(Path data) throws IOException, InterruptedException;
  }

  /**
   * Replaces an outdated copy with an incomplete one that has the same files.
   *
   * @param generation the highest generation that the outdated copy may have recorded
   * @param labeler makes the files a round, or null if they only shorten the first round. In that
   *     case, the new copy is empty if they cannot be moved.
   */
  void createFromPrevious(String name, String copy, long generation, @Nullable Labeler labeler)
      throws IOException, RuntimeFailure, InterruptedException {
    Optional<StoredVolume> previous = findComplete(name);
    if (previous.isPresent() && !hasGivenFiles(previous.get(), VolumeStore.PARKED_PREFIX + copy)) {
      park(previous.get(), VolumeStore.PARKED_PREFIX + copy, generation, labeler);
    }
    unpark(VolumeStore.PARKED_PREFIX + copy);
    if (findCopy(name, copy).isEmpty()) {
      throw notFound(name);
    }
  }

  private void park(
      StoredVolume volume, String parkedName, long generation, @Nullable Labeler labeler)
      throws IOException, RuntimeFailure, InterruptedException {
    Optional<VolumeStamp> stamp = store.stamp(volume.name());
    if (!stamp
        .map(it -> !it.bound() && it.generation() <= generation)
        .orElse(hasGivenFiles(volume))) {
      throw new IOException(
          "its volume %s is not an outdated copy, so it may have data that exists nowhere else"
              .formatted(volume.name()));
    }
    requireUnused(volume.name());
    // An empty directory whose files went to another volume is not a round.
    byte[] round =
        labeler == null || hasGivenFiles(volume)
            ? null
            : labeler.label(Path.of(volume.mountpoint()));
    Map<String, String> labels = new HashMap<>(volume.labels());
    labels.put(PARKED_LABEL, volume.name());
    StoredVolume parked = create(parkedName, labels, volume);
    requireUnchanged(volume);
    if (round != null) {
      AtomicFile.write(beside(parked, RoundStore.LABELS), round);
    }
    try {
      giveFiles(volume, parked);
    } catch (AtomicMoveNotSupportedException e) {
      if (round != null) {
        store.remove(parkedName);
        throw new IOException(
            "the files of its volume %s cannot move to another directory, for example because of a quota"
                .formatted(volume.name()),
            e);
      }
      store.removeIfUnchanged(volume);
    }
  }

  /**
   * Finishes {@link #createFromPrevious} from a parked volume, if it exists. Its files are deleted
   * only if skep has put other data under their name. They wait for a volume that a user has
   * created.
   */
  void unpark(String parkedName) throws IOException, RuntimeFailure {
    StoredVolume parked = store.inspect(parkedName).orElse(null);
    String name = parked == null ? null : parked.labels().get(PARKED_LABEL);
    if (parked == null || name == null) {
      return;
    }
    Optional<StoredVolume> previous = findComplete(name);
    if (previous.isPresent() && hasGivenFiles(previous.get(), parkedName)) {
      giveFiles(previous.get(), parked);
      store.removeIfUnchanged(previous.get());
    }
    String copy = parkedName.substring(VolumeStore.PARKED_PREFIX.length());
    if (store.inspect(name).isEmpty()) {
      Map<String, String> labels = new HashMap<>(parked.labels());
      labels.remove(PARKED_LABEL);
      store.createCopy(template(name, labels, parked), copy);
    }
    if (findComplete(name).isPresent() && store.stamp(name).isEmpty() && !isEmpty(parked)) {
      throw new IOException(
          "its volume %s was re-created; delete it, so that the earlier files can return"
              .formatted(name));
    }
    StoredVolume created = findCopy(name, copy).orElse(null);
    if (created != null
        && isEmpty(created)
        && !Files.exists(beside(created, TransferSession.STATE_DIRECTORY))) {
      Path labels = beside(parked, RoundStore.LABELS);
      if (Files.exists(labels)) {
        AtomicFile.write(beside(created, RoundStore.LABELS), Files.readAllBytes(labels));
      }
      try {
        giveFiles(parked, created);
      } catch (AtomicMoveNotSupportedException _) {
        // The files could not be parked either.
      }
    }
    store.remove(parkedName);
  }

  private Optional<StoredVolume> findCopy(String name, String copy) throws RuntimeFailure {
    return store.inspect(name).filter(it -> it.incomplete() && it.copy().equals(copy));
  }

  private Optional<StoredVolume> findComplete(String name) throws RuntimeFailure {
    return store.inspect(name).filter(it -> it.isMovable() && !it.incomplete());
  }

  private static IOException notFound(String name) {
    return new IOException("it has no complete local volume " + name);
  }

  /** A stopped container that skep does not remove would prevent the removal of the volume. */
  private void requireUnused(String name) throws IOException, RuntimeFailure {
    List<String> running = store.runningContainers(name);
    List<String> users = running.isEmpty() ? store.standaloneContainers(name, true) : running;
    if (!users.isEmpty()) {
      throw new IOException(
          "volume %s is in use by container %s; remove the container first"
              .formatted(name, users.getFirst()));
    }
  }

  private void requireUnchanged(StoredVolume volume) throws IOException, RuntimeFailure {
    requireUnused(volume.name());
    if (store.inspect(volume.name()).filter(it -> it.isUnchangedSince(volume)).isEmpty()) {
      throw new IOException("another operation has changed volume " + volume.name());
    }
  }

  private StoredVolume create(String name, Map<String, String> labels, StoredVolume original)
      throws IOException, RuntimeFailure {
    store.createProtected(template(name, labels, original));
    return store.inspect(name).orElseThrow(() -> notFound(name));
  }

  private static StoredVolume template(
      String name, Map<String, String> labels, StoredVolume original) {
    return new StoredVolume(name, labels, original.options(), true, "", false, "");
  }

  /**
   * Leaves an empty data directory behind, without which no guard could start. The stamp goes
   * first, so that no task accepts that directory.
   */
  private static void giveFiles(StoredVolume from, StoredVolume to) throws IOException {
    Path data = Path.of(from.mountpoint());
    if (!hasGivenFiles(from, to.name())) {
      AtomicFile.write(beside(from, GIVEN_TO), to.name().getBytes(UTF_8));
      Files.move(data, Path.of(to.mountpoint()), StandardCopyOption.ATOMIC_MOVE);
    }
    AtomicFile.syncParent(Path.of(to.mountpoint()));
    Files.deleteIfExists(beside(from, VolumeLocator.STAMP_FILE));
    AtomicFile.syncParent(data);
    Files.createDirectories(data);
  }

  private static boolean hasGivenFiles(StoredVolume volume) throws IOException {
    return Files.exists(beside(volume, GIVEN_TO)) && isEmpty(volume);
  }

  private static boolean hasGivenFiles(StoredVolume volume, String receiver) throws IOException {
    return hasGivenFiles(volume) && AtomicFile.read(beside(volume, GIVEN_TO)).equals(receiver);
  }

  private static boolean isEmpty(StoredVolume volume) throws IOException {
    Path data = Path.of(volume.mountpoint());
    if (Files.notExists(data)) {
      return true;
    }
    try (Stream<Path> files = Files.list(data)) {
      return files.findAny().isEmpty();
    }
  }

  private static Path beside(StoredVolume volume, String name) {
    return Path.of(volume.mountpoint()).resolveSibling(name);
  }
}
