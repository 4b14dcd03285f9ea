package dev.skep.agent.docker;

import static dev.skep.agent.docker.EngineModel.orEmpty;
import static dev.skep.agent.docker.EngineModel.orZero;

import com.github.dockerjava.api.model.Container;
import dev.skep.agent.docker.PauseContainers.Role;
import dev.skep.agent.docker.VolumeListing.Entry;
import dev.skep.agent.runtime.RuntimeFailure;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;

/**
 * Protects volumes from a prune with one running container that mounts all of them.
 *
 * <p>A container's mounts cannot change, so a new guard starts before the previous one is removed.
 * A client removes only the guards that it listed before it started its own. The agent and a
 * manager can therefore replace the guard at the same time.
 *
 * <p>A manager {@linkplain #markDeletion marks} a volume before it excludes it. Otherwise, the
 * agent would protect the volume again before the manager could delete it.
 */
final class VolumeGuard {
  /**
   * Age at which a deletion marker or the helper of a stamp read expires, because its manager has
   * probably failed or lost the connection.
   */
  static final Duration HELPER_TIMEOUT = Duration.ofSeconds(30);

  /** The label of a deletion marker that holds the volume's name. */
  private static final String VOLUME_LABEL = "dev.skep.volume";

  private final DockerEngine engine;
  private final PauseContainers containers;

  /** The name of the latest guard that {@code docker stop} has signaled. */
  private volatile String stopping = "";

  VolumeGuard(DockerEngine engine) {
    this.engine = engine;
    this.containers = new PauseContainers(engine);
  }

  /**
   * Protects those of the given volumes that exist, and no others.
   *
   * @param now the time on the engine's host
   * @return false if a manager's helper has yet to expire, in which case the call must be repeated
   */
  synchronized boolean protect(Set<String> names, Instant now) throws RuntimeFailure {
    List<Container> existing = containers.list();
    List<Container> helpers = removeExpiredHelpers(existing, now);
    Set<String> deleting =
        helpers.stream()
            .filter(Role.DELETION::includes)
            .map(marker -> orEmpty(marker.getLabels()).getOrDefault(VOLUME_LABEL, ""))
            .collect(Collectors.toSet());
    Set<String> prunable = new HashSet<>();
    for (String name : names) {
      if (!deleting.contains(name)
          && Entry.find(engine, name).filter(Entry::isPrunable).isPresent()) {
        prunable.add(name);
      }
    }
    List<Container> guards = existing.stream().filter(Role.GUARD::includes).toList();
    if (guards.size() != 1 || !isRunningWith(guards.getFirst(), prunable)) {
      replace(guards, prunable);
    }
    if (names.isEmpty() && !existing.isEmpty()) {
      containers.removeImage();
    }
    return helpers.isEmpty();
  }

  /** Removes the short-lived helpers that their clients have abandoned, and returns the others. */
  private List<Container> removeExpiredHelpers(List<Container> existing, Instant now)
      throws RuntimeFailure {
    List<Container> remaining = new ArrayList<>();
    for (Container helper : existing) {
      if (Role.DELETION.includes(helper) || Role.ARCHIVE.includes(helper)) {
        Duration age = Duration.between(Instant.ofEpochSecond(orZero(helper.getCreated())), now);
        // The age is negative if the clock was set back.
        if (age.abs().compareTo(HELPER_TIMEOUT) < 0) {
          remaining.add(helper);
        } else {
          containers.remove(helper.getId());
        }
      }
    }
    return remaining;
  }

  /**
   * Keeps the agent from protecting a volume until the marker is removed or expires. The marker is
   * a container that never starts.
   *
   * @return the marker's container ID
   */
  String markDeletion(String name) throws RuntimeFailure {
    return containers.create(Role.DELETION, List.of(), Map.of(VOLUME_LABEL, name));
  }

  /** Makes the next call of {@link #protect} replace a guard that is about to be killed. */
  void onStopping(String container) {
    stopping = container;
  }

  private boolean isRunningWith(Container guard, Set<String> volumes) throws RuntimeFailure {
    return Set.of("running", "paused").contains(String.valueOf(guard.getState()))
        && !orEmpty(guard.getNames()).contains("/" + stopping)
        && PauseContainers.volumesOf(guard).equals(volumes)
        && !ListedContainers.isStopped(engine, guard);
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
