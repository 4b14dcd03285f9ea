package dev.skep.server.e2e.chaos;

import dev.skep.api.validation.rules.Violation;
import dev.skep.server.e2e.chaos.Event.Disturbance;
import dev.skep.server.e2e.chaos.Event.MemberReport;
import dev.skep.server.e2e.chaos.Event.MemberReport.Phase;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Checks the members of the clustered service:
 *
 * <ul>
 *   <li>After a planned stop, no other member is stopped until the replacement is ready.
 *   <li>No two members run on one node.
 *   <li>Each member keeps its address, and no other member gets it.
 * </ul>
 */
final class MemberCheck implements Check {
  /** The time after a fault in which the cluster can still count a member as unavailable. */
  private static final Duration FAULT_AFTERMATH = Duration.ofSeconds(60);

  @Override
  public List<Violation> violations(History history) {
    List<MemberReport> reports = history.all(MemberReport.class);
    return Stream.of(exceededBudgets(history), sharedNodes(reports), changedAddresses(reports))
        .flatMap(List::stream)
        .toList();
  }

  private static List<Violation> exceededBudgets(History history) {
    List<Violation> violations = new ArrayList<>();
    Map<Integer, MemberReport> away = new TreeMap<>();
    Set<String> stopped = new HashSet<>();
    for (MemberReport report : history.all(MemberReport.class)) {
      if (report.phase() == Phase.READY && !stopped.contains(report.task())) {
        away.remove(report.slot());
      } else if (report.phase() == Phase.STOPPING
          && stopped.add(report.task())
          && !away.containsKey(report.slot())) {
        away.values().stream()
            .filter(
                other -> !hasFault(history, other.start().minus(FAULT_AFTERMATH), report.start()))
            .forEach(other ->
                violations.add(
                    new Violation(
                        report.start(),
                        "member %d was stopped, but member %d had not been ready since its stop at %s"
                            .formatted(
                                report.slot(), other.slot(), Timeline.time(other.start())))));
        away.put(report.slot(), report);
      }
    }
    return violations;
  }

  /**
   * A shutdown or an override does not wait for the budget. Most other faults can make a member
   * unavailable without a trace in its log, and such a member can always be stopped.
   */
  private static boolean hasFault(History history, Instant from, Instant to) {
    return history.all(Disturbance.class).stream()
        .filter(it -> it.start().isBefore(to) && it.end().isAfter(from))
        .anyMatch(it -> !isHarmless(it));
  }

  private static boolean isHarmless(Disturbance disturbance) {
    return disturbance.description().equals(Workload.FIRST_BACKUP)
        || Stream.of(
                Actions.ALL, SteadyChanges.ALL, RouteFaults.ALL, List.of(Faults.named("prune")))
            .flatMap(List::stream)
            .anyMatch(operation -> disturbance.description().startsWith(operation.name() + " ("));
  }

  /** Finds the tasks that report both before and after another member on their node. */
  private static List<Violation> sharedNodes(List<MemberReport> reports) {
    Map<String, Violation> byNode = new TreeMap<>();
    Map<String, MemberReport> latest = new HashMap<>();
    Set<String> seen = new HashSet<>();
    for (MemberReport report : reports) {
      @Nullable MemberReport other = latest.put(report.node(), report);
      if (!seen.add(report.task()) && other != null && other.slot() != report.slot()) {
        byNode.putIfAbsent(
            report.node(),
            new Violation(
                other.start(),
                "members %d and %d both ran on %s"
                    .formatted(report.slot(), other.slot(), report.node())));
      }
    }
    return List.copyOf(byNode.values());
  }

  private static List<Violation> changedAddresses(List<MemberReport> reports) {
    List<Violation> violations = new ArrayList<>();
    Map<Integer, String> addresses = new HashMap<>();
    for (MemberReport report : reports.stream().filter(it -> !it.address().isEmpty()).toList()) {
      @Nullable String previous = addresses.get(report.slot());
      if (previous == null
          ? addresses.containsValue(report.address())
          : !previous.equals(report.address())) {
        violations.add(
            new Violation(
                report.start(),
                "member %d got %s, but the members had %s"
                    .formatted(report.slot(), report.address(), addresses)));
      }
      addresses.put(report.slot(), report.address());
    }
    return violations;
  }
}
