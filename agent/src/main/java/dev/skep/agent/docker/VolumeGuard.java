package dev.skep.agent.docker;

import com.github.dockerjava.api.model.Container;
import dev.skep.agent.docker.PauseContainers.Role;
import dev.skep.agent.docker.VolumeListing.Entry;
import dev.skep.agent.runtime.RuntimeFailure;
import java.time.Duration;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.locks.LockSupport;

/**
 * Protects volumes from a prune with one running container that mounts all of them.
 *
 * <p>A container's mounts cannot change, so a new guard starts before the previous one is removed.
 * A client removes only the guards that it listed before it started its own. The agent and a
 * manager can therefore replace the guard at the same time.
 */
final class VolumeGuard {
  /** Maximum time that a manager gets to delete a volume that it has excluded. */
  private static final Duration DELETION_TIMEOUT = Duration.ofSeconds(10);

  private static final Duration POLL_INTERVAL = Duration.ofMillis(100);

  private final DockerEngine engine;
  private final PauseContainers containers;

  /** The volumes that the previous call of {@link #protect} left protected. */
  private Set<String> guarded = Set.of();

  VolumeGuard(DockerEngine engine) {
    this.engine = engine;
    this.containers = new PauseContainers(engine);
  }

  /**
   * Protects those of the given volumes that exist, and no others. It also removes the archive
   * containers that an interrupted move has left on other volumes.
   */
  synchronized void protect(Set<String> names) throws RuntimeFailure {
    List<Container> existing = containers.list();
    if (awaitDeletions(existing)) {
      existing = containers.list();
    }
    guarded = Set.of();
    Set<String> prunable = new HashSet<>();
    for (String name : names) {
      if (Entry.find(engine, name).filter(Entry::isPrunable).isPresent()) {
        prunable.add(name);
      }
    }
    List<Container> guards = existing.stream().filter(Role.GUARD::includes).toList();
    if (guards.size() != 1 || !isRunningWith(guards.getFirst(), prunable)) {
      replace(guards, prunable);
    }
    guarded = prunable;
    for (Container container : existing) {
      if (Role.ARCHIVE.includes(container)
          && !names.containsAll(PauseContainers.volumesOf(container))) {
        containers.remove(container.getId());
      }
    }
    if (names.isEmpty() && !existing.isEmpty()) {
      containers.removeImage();
    }
  }

  /**
   * Waits for the deletion of the volumes that a manager has {@linkplain #exclude excluded}, which
   * would fail if they were protected again. Returns whether there were any.
   */
  private boolean awaitDeletions(List<Container> existing) throws RuntimeFailure {
    List<String> excluded =
        guarded.stream()
            .filter(name ->
                existing.stream()
                    .filter(Role.GUARD::includes)
                    .anyMatch(guard -> !PauseContainers.volumesOf(guard).contains(name)))
            .toList();
    long deadline = System.nanoTime() + DELETION_TIMEOUT.toNanos();
    for (String name : excluded) {
      Optional<Entry> volume = Entry.find(engine, name);
      while (volume.isPresent()
          && System.nanoTime() - deadline < 0
          && !Thread.currentThread().isInterrupted()
          && Entry.find(engine, name).equals(volume)) {
        LockSupport.parkNanos(POLL_INTERVAL.toNanos());
      }
    }
    return !excluded.isEmpty();
  }

  private static boolean isRunningWith(Container guard, Set<String> volumes) {
    return Set.of("running", "paused").contains(String.valueOf(guard.getState()))
        && PauseContainers.volumesOf(guard).equals(volumes);
  }

  /** Waits until a call of {@link #protect} that is in progress has ended. */
  synchronized void awaitChange() {
    // Entering the monitor is the wait.
  }

  /** Replaces a guard with one that protects all of its volumes except for the given one. */
  void exclude(Container guard, String name) throws RuntimeFailure {
    Set<String> others = new HashSet<>(PauseContainers.volumesOf(guard));
    others.remove(name);
    replace(List.of(guard), others);
  }

  private void replace(List<Container> guards, Set<String> volumes) throws RuntimeFailure {
    if (!volumes.isEmpty()) {
      containers.run(
          Role.GUARD,
          volumes.stream()
              .sorted()
              .map(name -> Mounts.ofExisting(name, "/volumes/" + name, false))
              .toList());
    }
    for (Container guard : guards) {
      containers.remove(guard.getId());
    }
  }

  /** Removes the containers of all roles, and their image. */
  void removeAll() throws RuntimeFailure {
    for (Container container : containers.list()) {
      containers.remove(container.getId());
    }
    containers.removeImage();
  }
}
