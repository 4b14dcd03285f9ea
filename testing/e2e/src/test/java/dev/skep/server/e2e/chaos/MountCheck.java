package dev.skep.server.e2e.chaos;

import dev.skep.server.e2e.chaos.Event.Disturbance;
import dev.skep.server.e2e.chaos.Event.LeftBehind;
import dev.skep.server.e2e.chaos.Event.MountRead;
import dev.skep.server.e2e.chaos.Event.MountWrite;
import dev.skep.server.e2e.chaos.Event.Status;
import dev.skep.server.e2e.chaos.Operation.Resource;
import java.time.Instant;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;

/**
 * Each container reaches every acknowledged write of its {@link Mount}, unless the file has
 * declared the mount as disposable, or the status has named the write's volume after the loss of
 * its node.
 */
final class MountCheck implements Check {
  @Override
  public List<Violation> violations(History history) {
    Map<Mount, Violation> first = new EnumMap<>(Mount.class);
    for (MountRead read : history.all(MountRead.class)) {
      findProblem(read, history)
          .ifPresent(text ->
              first.putIfAbsent(
                  read.mount(), new Violation(read.start(), read.mount().label + " " + text)));
    }
    return List.copyOf(first.values());
  }

  private static Optional<String> findProblem(MountRead read, History history) {
    List<MountWrite> writes =
        history.all(MountWrite.class).stream().filter(it -> it.mount() == read.mount()).toList();
    if (writes.isEmpty()) {
      return Optional.of("has never acknowledged a write");
    } else if (read.entries().isEmpty()) {
      return Optional.of("could not be read in any container");
    } else if (read.mount() == Mount.DISPOSABLE) {
      return Optional.empty();
    }
    Set<String> named =
        history.all(LeftBehind.class).stream()
            .filter(it -> wasLost(it.node(), it.start(), history))
            .map(LeftBehind::volume)
            .collect(Collectors.toSet());
    List<MountWrite> missing =
        writes.stream()
            .filter(it -> it.start().plus(JournalCheck.CLOCK_ERROR).isBefore(read.start()))
            .filter(it -> !read.entries().get().contains(it.id()) && !named.contains(it.volume()))
            .toList();
    return missing.isEmpty()
        ? Optional.empty()
        : Optional.of(
            "on %s lacks %d of %d entries, which were acknowledged from %s on %s to %s on %s"
                .formatted(
                    read.node(),
                    missing.size(),
                    writes.size(),
                    Timeline.time(missing.getFirst().start()),
                    missing.getFirst().node(),
                    Timeline.time(missing.getLast().start()),
                    missing.getLast().node()));
  }

  /**
   * The samples of the status can miss a short loss, and a busy node can be lost without a fault.
   */
  private static boolean wasLost(String node, Instant time, History history) {
    return history.all(Status.class).stream()
            .filter(status -> !status.start().isAfter(time))
            .flatMap(status -> status.problems().stream())
            .anyMatch(problem -> problem.subject().startsWith("node " + node + ": Degraded"))
        || history.all(Disturbance.class).stream()
            .anyMatch(it -> it.start().isBefore(time) && disconnects(it, node));
  }

  private static boolean disconnects(Disturbance disturbance, String node) {
    return Faults.ALL.stream()
        .filter(it -> it.needs().contains(Resource.DAEMON) || it.needs().contains(Resource.NETWORK))
        .anyMatch(fault -> disturbance.is(fault.name(), node));
  }
}
