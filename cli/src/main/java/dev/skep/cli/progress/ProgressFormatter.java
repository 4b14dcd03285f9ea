package dev.skep.cli.progress;

import dev.skep.api.wire.rest.ProgressView;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Predicate;

/** Formats progress with the same wording as Docker Swarm. */
final class ProgressFormatter {
  private static final int STATE_WIDTH = 9;

  private ProgressFormatter() {}

  /**
   * Returns a summary line for a service, followed by one line per slot unless there are too many.
   *
   * @param title the prefix of the summary line, used when there are several services
   * @param indent the prefix of each slot line
   * @param listed selects the slots that get a line
   */
  static List<String> format(
      ProgressView service, String title, String indent, Predicate<ProgressView.Slot> listed) {
    List<String> lines = new ArrayList<>();
    if (!service.rollback().isEmpty()) {
      lines.add(title + "rollback: " + service.rollback());
    }
    lines.add(title + overall(service));
    if (service.waitingOn().isEmpty()) {
      service.slots().stream().filter(listed).forEach(slot -> lines.add(indent + slot(slot)));
    } else {
      lines.add(indent + service.waitingOn());
    }
    if (!service.errorRates().isEmpty()) {
      lines.add(title + "traffic: " + service.errorRates());
    }
    return lines;
  }

  private static String overall(ProgressView service) {
    String counts = service.done() + " out of " + service.total();
    if (service.job()) {
      return "job progress: " + counts + " complete";
    }
    String prefix = service.rollback().isEmpty() ? "" : "rolling back update: ";
    return "overall progress: " + prefix + counts + " tasks";
  }

  private static String slot(ProgressView.Slot slot) {
    String padding = " ".repeat(Math.max(0, STATE_WIDTH - slot.state().length()));
    return (slot.label() + ": " + slot.state() + padding + " " + slot.detail()).stripTrailing();
  }

  static String verifying(Duration remaining) {
    long seconds = Math.ceilDiv(remaining.toMillis(), 1000);
    String unit = seconds == 1 ? " second" : " seconds";
    return "verify: Waiting " + seconds + unit + " to verify that tasks are stable...";
  }

  static String converged(List<ProgressView> services) {
    if (services.stream().allMatch(ProgressView::job) && !services.isEmpty()) {
      return "job complete";
    }
    return services.size() == 1
        ? "verify: Service converged"
        : "verify: " + services.size() + " services converged";
  }
}
