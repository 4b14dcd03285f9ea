package dev.skep.server.leader.volume;

import dev.skep.agent.runtime.ContainerRunner;
import dev.skep.agent.runtime.RuntimeFailure;
import dev.skep.agent.runtime.VolumeStore;
import dev.skep.agent.runtime.VolumeStore.VolumeSize;
import dev.skep.api.Id;
import dev.skep.api.model.VolumeInventory;
import dev.skep.api.model.VolumeStamp;
import dev.skep.api.value.CapturePurpose;
import dev.skep.api.value.StoredVolume;
import dev.skep.server.leader.volume.StandbyCopies.Round;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.stream.Stream;
import org.apache.commons.compress.archivers.tar.TarArchiveEntry;
import org.apache.commons.compress.archivers.tar.TarArchiveOutputStream;

/** The volumes of one node, each held in memory as a tar archive. */
public final class FakeVolumeStore implements VolumeStore {
  private final Map<String, byte[]> archives = new ConcurrentHashMap<>();
  private final Map<String, String> copies = new ConcurrentHashMap<>();
  private final Set<String> incompleteCopies = ConcurrentHashMap.newKeySet();
  private final Map<String, Boolean> standaloneIsRunning = new ConcurrentHashMap<>();
  private final Map<String, Map<CapturePurpose, Capture>> captures = new ConcurrentHashMap<>();
  private final Map<String, List<HeldRound>> rounds = new ConcurrentHashMap<>();
  private final AtomicLong highestTerm = new AtomicLong();
  private final Consumer<VolumeInventory> inventory;
  private volatile Function<String, List<String>> writingTasks = _ -> List.of();
  private volatile Function<String, Optional<VolumeStamp>> stamps = _ -> Optional.empty();
  private volatile Disk disk = archive -> archive;
  private volatile Optional<ContainerRunner> containers = Optional.empty();

  /** The content of a volume at the time of a capture. */
  @SuppressWarnings("ArrayRecordComponent")
  public record Capture(Id id, byte[] archive) {}

  @SuppressWarnings("ArrayRecordComponent")
  private record HeldRound(Round round, byte[] archive) {}

  /** Decides what happens when an archive is written. */
  @FunctionalInterface
  public interface Disk {
    /** Returns the archive to store. */
    byte[] write(byte[] archive) throws RuntimeFailure, InterruptedException;
  }

  private final AtomicInteger refusedRemovals = new AtomicInteger();
  private volatile boolean busy;

  /** Creates a store that reports its volumes after each change. */
  public FakeVolumeStore(Consumer<VolumeInventory> inventory) {
    this.inventory = inventory;
  }

  /** Returns the archive of a volume with one file, whose header the caller can modify. */
  public static byte[] archive(String content, Consumer<TarArchiveEntry> modifier) {
    ByteArrayOutputStream bytes = new ByteArrayOutputStream();
    try (TarArchiveOutputStream tar = new TarArchiveOutputStream(bytes)) {
      tar.setBigNumberMode(TarArchiveOutputStream.BIGNUMBER_POSIX);
      TarArchiveEntry root = new TarArchiveEntry("volume/");
      root.setModTime(0);
      tar.putArchiveEntry(root);
      tar.closeArchiveEntry();
      TarArchiveEntry file = new TarArchiveEntry("volume/file");
      file.setModTime(0);
      file.setSize(content.length());
      modifier.accept(file);
      tar.putArchiveEntry(file);
      tar.write(content.getBytes(StandardCharsets.US_ASCII));
      tar.closeArchiveEntry();
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
    return bytes.toByteArray();
  }

  public void setDisk(Disk newDisk) {
    disk = newDisk;
  }

  public void setContainers(ContainerRunner runner) {
    containers = Optional.of(runner);
  }

  public void put(String name, byte[] archive) {
    archives.put(name, archive);
    report();
  }

  public byte[] get(String name) {
    return Objects.requireNonNull(archives.get(name), name);
  }

  private boolean isIncomplete(String name) {
    return incompleteCopies.contains(copies.getOrDefault(name, ""));
  }

  private synchronized void report() {
    Map<String, String> incomplete = new HashMap<>(copies);
    incomplete.values().retainAll(incompleteCopies);
    List<String> complete = archives.keySet().stream().filter(name -> !isIncomplete(name)).toList();
    inventory.accept(VolumeInventory.of(complete, List.of()).withIncomplete(incomplete));
  }

  @Override
  public Optional<StoredVolume> inspect(String name) {
    String copy = copies.getOrDefault(name, "");
    String mountpoint = "/volumes/" + name + "/_data";
    return archives.containsKey(name)
        ? Optional.of(
            new StoredVolume(name, Map.of(), Map.of(), true, copy, isIncomplete(name), mountpoint))
        : Optional.empty();
  }

  /** Sets the function that returns the stamp of an existing volume. */
  public void setStamps(Function<String, Optional<VolumeStamp>> newStamps) {
    stamps = newStamps;
  }

  @Override
  public Optional<VolumeStamp> stamp(String name) {
    return archives.containsKey(name) ? stamps.apply(name) : Optional.empty();
  }

  @Override
  public List<VolumeSize> measure() {
    return archives.entrySet().stream()
        .map(volume ->
            new VolumeSize(
                volume.getKey(), volume.getValue().length, isIncomplete(volume.getKey())))
        .toList();
  }

  @Override
  public List<String> runningContainers(String name) {
    return standaloneContainers(name, false);
  }

  /** Adds a standalone container with the name {@code tool} that mounts a volume. */
  public void addStandaloneContainer(String volume, boolean running) {
    standaloneIsRunning.put(volume, running);
  }

  @Override
  public List<String> standaloneContainers(String name, boolean includeStopped) {
    return Optional.ofNullable(standaloneIsRunning.get(name))
        .filter(running -> running || includeStopped)
        .map(_ -> List.of("tool"))
        .orElse(List.of());
  }

  /** Sets the function that returns the running task containers that write to a volume. */
  public void setWritingTasks(Function<String, List<String>> tasks) {
    writingTasks = tasks;
  }

  @Override
  public List<String> writingTasks(String name) {
    return writingTasks.apply(name);
  }

  @Override
  public void remove(String name) {
    archives.remove(name);
    copies.remove(name);
    captures.remove(name);
    rounds.remove(name);
    report();
  }

  @Override
  public void removeIfUnchanged(StoredVolume observed) throws RuntimeFailure {
    if (inspect(observed.name()).filter(volume -> !volume.isUnchangedSince(observed)).isPresent()) {
      throw new RuntimeFailure.Rejected("the volume has changed");
    } else if (busy) {
      refusedRemovals.incrementAndGet();
      throw new RuntimeFailure.Rejected("the device is busy");
    }
    remove(observed.name());
  }

  @Override
  public void createCopy(StoredVolume original, String copy) throws RuntimeFailure {
    if (archives.containsKey(original.name())) {
      throw new RuntimeFailure.Rejected("the volume already exists");
    }
    incompleteCopies.add(copy);
    copies.put(original.name(), copy);
    put(original.name(), new byte[0]);
  }

  @Override
  public void createProtected(StoredVolume template) {
    put(template.name(), archives.getOrDefault(template.name(), new byte[0]));
  }

  @Override
  public void protect(String name) {
    // There are no prunes.
  }

  @Override
  public void markComplete(String copy) {
    incompleteCopies.remove(copy);
    report();
  }

  @Override
  public boolean markIncomplete(String name, String copy) {
    if (!copy.equals(copies.get(name))
        || stamp(name).isPresent()
        || !runningContainers(name).isEmpty()) {
      return false;
    }
    incompleteCopies.add(copy);
    report();
    return true;
  }

  /** Writes the files of an incomplete copy, as a pass of a transfer does. */
  void receive(String name, String copy, byte[] archive, Optional<Id> keep)
      throws RuntimeFailure, InterruptedException {
    if (!isCopy(name, copy)) {
      throw new RuntimeFailure.Rejected("the volume is not the incomplete copy");
    }
    rounds.computeIfPresent(
        name,
        (_, held) -> List.of(keep.flatMap(id -> findRound(name, id)).orElse(held.getFirst())));
    archives.put(name, disk.write(archive));
  }

  boolean isCopy(String name, String copy) {
    return copy.equals(copies.get(name)) && isIncomplete(name);
  }

  /** Rejects a lower term than that of an earlier capture or operation on a standby copy. */
  void requireTerm(long term) {
    if (term < highestTerm.accumulateAndGet(term, Math::max)) {
      throw new VolumeException("a newer leader has taken over the volume", false);
    }
  }

  public Optional<Capture> capture(String name, CapturePurpose purpose) {
    return Optional.ofNullable(captures.getOrDefault(name, Map.of()).get(purpose));
  }

  void putCapture(String name, CapturePurpose purpose, Capture capture) {
    captures.computeIfAbsent(name, _ -> new ConcurrentHashMap<>()).put(purpose, capture);
  }

  public void dropCapture(String name, CapturePurpose purpose) {
    captures.getOrDefault(name, new HashMap<>()).remove(purpose);
  }

  /** Returns the rounds of an incomplete copy, newest first. */
  public List<Round> rounds(String name) {
    return isIncomplete(name)
        ? rounds.getOrDefault(name, List.of()).stream().map(HeldRound::round).toList()
        : List.of();
  }

  /** Returns whether a volume has the files of a round, which it may have had promoted. */
  boolean hasFilesOfRound(String name) {
    return rounds.getOrDefault(name, List.of()).stream()
        .anyMatch(held -> Arrays.equals(held.archive(), archives.get(name)));
  }

  /** Makes a copy hold a round in addition to its newest one. */
  public void putRound(String name, Round round, byte[] archive) {
    Stream<HeldRound> others =
        rounds.getOrDefault(name, List.of()).stream()
            .filter(held -> !held.round().capture().equals(round.capture()));
    rounds.put(
        name, Stream.concat(Stream.of(new HeldRound(round, archive)), others).limit(2).toList());
  }

  /** Makes a copy lose its rounds, as it does when something else modifies its files. */
  public void dropRounds(String name) {
    rounds.remove(name);
  }

  private Optional<HeldRound> findRound(String name, Id capture) {
    return rounds.getOrDefault(name, List.of()).stream()
        .filter(held -> held.round().capture().equals(capture))
        .findFirst();
  }

  void promote(String name, String copy, Id round) throws RuntimeFailure {
    HeldRound held =
        findRound(name, round)
            .filter(_ -> isCopy(name, copy))
            .orElseThrow(() -> new RuntimeFailure.Rejected("the copy does not hold the round"));
    archives.put(name, held.archive());
  }

  @Override
  public List<String> references(String name) {
    return List.of();
  }

  @Override
  public ContainerRunner containers() throws RuntimeFailure {
    return containers.orElseThrow(
        () -> new RuntimeFailure.Rejected("this node runs no containers"));
  }

  @Override
  public void close() {
    // There is no connection.
  }

  /** Sets whether {@link #removeIfUnchanged} fails. */
  public void setBusy(boolean busy) {
    this.busy = busy;
  }

  /** Returns how many removals have failed because the store was busy. */
  public int refusedRemovals() {
    return refusedRemovals.get();
  }
}
