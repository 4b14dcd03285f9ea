package dev.skep.cli.progress;

import dev.skep.api.value.ControlCharacters;
import dev.skep.api.wire.rest.ProgressView;
import java.io.PrintStream;
import java.time.Duration;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;

/**
 * A progress display for pipes and log files, which prints one line for each change. It omits the
 * states that a task only passes through, and it does not count down.
 */
public final class PlainDisplay implements ProgressDisplay {
  /** The states in which a slot gets a line only if it has a problem. The first has no task. */
  private static final Set<String> TRANSIENT_STATES =
      Set.of("", "new", "pending", "assigned", "accepted", "ready");

  private final PrintStream out;
  private Set<String> shown = Set.of();

  /** The line that announced the current monitoring period; empty outside such a period. */
  private String verifying = "";

  public PlainDisplay(PrintStream out) {
    this.out = out;
  }

  @Override
  public void show(List<ProgressView> services, String statusLine) {
    verifying = "";
    print(services, statusLine);
  }

  @Override
  public void showVerifying(List<ProgressView> services, Duration remaining) {
    if (verifying.isEmpty()) {
      verifying = ProgressFormatter.verifying(remaining);
    }
    print(services, verifying);
  }

  private void print(List<ProgressView> services, String statusLine) {
    Set<String> lines = new LinkedHashSet<>();
    for (ProgressView service : services) {
      String title = services.size() == 1 ? "" : service.service() + ": ";
      lines.addAll(ProgressFormatter.format(service, title, title, PlainDisplay::isListed));
    }
    if (!statusLine.isEmpty()) {
      lines.add(statusLine);
    }
    for (String line : lines) {
      if (!shown.contains(line)) {
        out.println(ControlCharacters.escape(line));
      }
    }
    out.flush();
    shown = lines;
  }

  private static boolean isListed(ProgressView.Slot slot) {
    return !slot.detail().isEmpty() || !TRANSIENT_STATES.contains(slot.state());
  }

  @Override
  public void close() {
    out.flush();
  }
}
