package dev.skep.server.leader.backup;

import dev.skep.api.Id;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;

/**
 * Gives each volume's capture to one run at a time, because all backups share its directory. Safety
 * does not depend on this: a run checks its capture after restic has read it. This class is
 * thread-safe.
 */
final class CaptureReservations {
  private final Map<Id, List<String>> volumesByRun = new HashMap<>();

  /** Returns the volumes that other runs have reserved. */
  synchronized Set<String> ofOthers(Id run) {
    return volumesByRun.entrySet().stream()
        .filter(entry -> !entry.getKey().equals(run))
        .flatMap(entry -> entry.getValue().stream())
        .collect(Collectors.toSet());
  }

  /**
   * Replaces the reservation of a run. If another run has one of the volumes, this one keeps
   * nothing, so that runs cannot wait for each other, and the result is false.
   */
  synchronized boolean reserve(Id run, List<String> volumes) {
    boolean free = Collections.disjoint(ofOthers(run), volumes);
    release(run);
    if (free && !volumes.isEmpty()) {
      volumesByRun.put(run, volumes);
    }
    return free;
  }

  /** Ends the reservation of a run, if it has one. */
  synchronized void release(Id run) {
    volumesByRun.remove(run);
  }
}
