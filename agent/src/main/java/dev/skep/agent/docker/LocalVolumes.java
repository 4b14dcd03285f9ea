package dev.skep.agent.docker;

import static dev.skep.agent.docker.EngineModel.orEmpty;

import dev.skep.agent.docker.VolumeListing.Entry;
import dev.skep.agent.runtime.RuntimeFailure;
import dev.skep.agent.transfer.PositionFile;
import dev.skep.api.Id;
import dev.skep.api.engine.VolumeOptions;
import dev.skep.api.model.Stack;
import dev.skep.api.model.Volume;
import dev.skep.api.model.VolumeInventory;
import dev.skep.api.model.VolumeStamp;
import dev.skep.api.value.NameRules;
import dev.skep.net.netlink.KernelException;
import dev.skep.net.netlink.Libc;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Lists and stamps the volumes of this node's engine, and keeps tasks away from incomplete copies.
 */
final class LocalVolumes {
  private static final Logger LOG = LoggerFactory.getLogger(LocalVolumes.class);

  private final DockerEngine engine;

  /** The names of the incomplete copies in the latest listing. */
  private volatile Set<String> incomplete = Set.of();

  /** The names of the volumes in the latest listing that {@link VolumeFiller} has yet to fill. */
  private volatile Set<String> unfilled = Set.of();

  /** The IDs of the complete copies in the latest listing, which are on disk. */
  private volatile Set<String> flushed = Set.of();

  LocalVolumes(DockerEngine engine) {
    this.engine = engine;
  }

  /**
   * Returns the inventory. A copy is listed only when it is complete and flushed to disk, because
   * the manager then switches the tasks to it. Markers without a copy are deleted.
   */
  VolumeInventory inventory() throws RuntimeFailure {
    VolumeListing listing = engine.get("/volumes", "", VolumeListing.class);
    List<String> local = new ArrayList<>();
    List<String> nonLocal = new ArrayList<>();
    Set<String> unfinished = listing.incomplete();
    Map<String, String> unfinishedIds = new HashMap<>();
    Set<String> pending = new HashSet<>();
    Set<String> copies = new HashSet<>();
    Map<String, VolumeStamp> stamps = new HashMap<>();
    Map<String, String> digests = new HashMap<>();
    Map<String, Id> owners = new HashMap<>();
    Map<String, String> stacks = new HashMap<>();
    for (Entry volume : listing.named()) {
      Volume.ownerIn(EngineModel.orEmpty(volume.labels()))
          .ifPresent(owner -> owners.put(volume.name(), owner));
      if (unfinished.contains(volume.name())) {
        unfinishedIds.put(volume.name(), volume.copy());
        continue;
      } else if (VolumeFiller.isPending(volume)) {
        pending.add(volume.name());
        continue;
      }
      (volume.isLocal() ? local : nonLocal).add(volume.name());
      Optional.of(Stack.nameIn(EngineModel.orEmpty(volume.labels())))
          .filter(stack -> NameRules.validateObjectName(stack).isEmpty())
          .ifPresent(stack -> stacks.put(volume.name(), stack));
      StampFile.read(volume).ifPresent(stamp -> stamps.put(volume.name(), stamp));
      VolumeOptions.digest(EngineModel.orEmpty(volume.options()))
          .ifPresent(digest -> digests.put(volume.name(), digest));
      if (!volume.copy().isEmpty()
          && copies.add(volume.copy())
          && !flushed.contains(volume.copy())) {
        flush(volume);
      }
    }
    listing.orphanedMarkers().forEach(this::removeMarker);
    incomplete = unfinished;
    unfilled = pending;
    flushed = copies;
    return VolumeInventory.of(local, nonLocal)
        .withStamps(stamps)
        .withOptionDigests(digests)
        .withStacks(stacks)
        .withIncomplete(unfinishedIds)
        .withOwners(owners);
  }

  /**
   * A manager deletes a copy before its marker, and can fail in between. The marker of a copy that
   * is being created is safe, because the engine keeps a volume to which a container refers.
   */
  private void removeMarker(String name) {
    try {
      engine.run(docker -> docker.removeVolumeCmd(EnginePaths.segment(name)));
    } catch (RuntimeFailure e) {
      LOG.debug("cannot delete volume {}: {}", name, e.message());
    }
  }

  /** Returns an inventory that lists one volume if it is local and complete. */
  VolumeInventory inventoryOf(String name) throws RuntimeFailure {
    Optional<Entry> volume = Entry.find(engine, name).filter(Entry::isLocal);
    if (volume.isEmpty()
        || volume.get().isIncomplete(engine)
        || VolumeFiller.isPending(volume.get())) {
      return VolumeInventory.EMPTY;
    }
    return VolumeInventory.of(List.of(name), List.of())
        .withStamps(
            StampFile.read(volume.get()).map(stamp -> Map.of(name, stamp)).orElse(Map.of()));
  }

  long position(String name) throws RuntimeFailure {
    Optional<String> directory = Entry.find(engine, name).flatMap(StampFile::directoryOf);
    try {
      return directory.isEmpty() ? 0 : new PositionFile(Path.of(directory.get())).read();
    } catch (IOException e) {
      throw new RuntimeFailure.Rejected("cannot read the position of volume " + name + ": " + e, e);
    }
  }

  void stamp(String name, VolumeStamp stamp) throws RuntimeFailure {
    Optional<Entry> volume = Entry.find(engine, name);
    if (volume.isPresent()) {
      StampFile.write(volume.get(), stamp);
    }
  }

  /** Flushes on a platform thread, because a long native call blocks other virtual threads. */
  private static void flush(Entry volume) {
    CompletableFuture.runAsync(
            () -> {
              try {
                Libc.syncFileSystem(orEmpty(volume.mountpoint()));
              } catch (KernelException e) {
                LOG.warn("cannot flush volume {} to disk: {}", volume.name(), e.getMessage());
              }
            },
            task -> Thread.ofPlatform().daemon().name("skep-volume-flush").start(task))
        .join();
  }

  /** Rejects the use of a volume that is an incomplete copy. */
  void requireComplete(String name, String host) throws RuntimeFailure.Rejected {
    if (incomplete.contains(name)) {
      throw new RuntimeFailure.Rejected(
          ("volume %s on %s is a standby copy, or an incomplete copy from a move or restore, which no"
                  + " task can use; run 'skep volume inspect --pretty %s' to see its status")
              .formatted(name, host, name));
    }
  }

  /** Rejects the use of a volume whose fill was interrupted, by a task that cannot complete it. */
  void requireFilled(String name, String host) throws RuntimeFailure {
    if (unfilled.contains(name)
        && Entry.find(engine, name).filter(VolumeFiller::isPending).isPresent()) {
      throw new RuntimeFailure.Rejected(
          "volume %1$s on %2$s has not been filled from its project; start the service with the relative mount, or run 'docker volume rm %1$s' on that node"
              .formatted(name, host));
    }
  }
}
