package dev.skep.cli.text;

import static dev.skep.api.value.Strings.pluralize;

import dev.skep.api.value.Strings;
import dev.skep.api.wire.rest.HealthView;
import dev.skep.api.wire.rest.NodeStatusView;
import dev.skep.api.wire.rest.StatusView;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Locale;
import org.jspecify.annotations.Nullable;

/** Formats the output of {@code skep status}: the problems, followed by a summary. */
public final class StatusFormatter {
  /** Maximum number of listed problems. Each has up to three lines. */
  private static final int MAX_PROBLEMS = 7;

  /** Maximum number of listed warnings. It fits the checklist of a new cluster. */
  private static final int MAX_WARNINGS = 12;

  private StatusFormatter() {}

  /** Returns the formatted status, ending with a newline. */
  public static String format(StatusView status, Instant now) {
    LineBuilder out = new LineBuilder();
    out.add("Cluster:        " + status.state());
    problems(status, now, out);
    out.add("Quorum:         " + quorum(status.quorum()));
    if (status.quorum().managers() == 0) {
      out.add("This manager cannot load the cluster state without a quorum.");
      return out.text();
    }
    out.add("Nodes:          " + counts(status.nodes()));
    out.add("Stacks:         " + counts(status.stacks()));
    out.add("Services:       " + counts(status.services()));
    status
        .floatingAddresses()
        .forEach(it -> out.add("Address:        " + address(it, status.quorum())));
    NodeStatusView.@Nullable Certificate first = status.certificate();
    NodeStatusView.@Nullable Disk fullest = status.disk();
    String unchecked =
        status.uncheckedNodes() == 0
            ? ""
            : "; " + pluralize(status.uncheckedNodes(), "node") + " not checked";
    out.add(
        "Certificates:   "
            + (first != null
                ? "the first expires in %s, on %s%s"
                    .formatted(until(first.notAfter(), now), first.node(), unchecked)
                : "not checked"));
    out.add(
        "Disks:          "
            + (fullest != null
                ? "the fullest is %d%% full, on %s%s"
                    .formatted(fullest.usedPercent(), fullest.node(), unchecked)
                : "not checked"));
    warnings(status.warnings(), now, out);
    return out.text();
  }

  private static void problems(StatusView status, Instant now, LineBuilder out) {
    List<StatusView.Problem> problems = status.problems();
    if (problems.isEmpty()) {
      return;
    }
    out.add("");
    for (StatusView.Problem problem : problems.stream().limit(MAX_PROBLEMS).toList()) {
      HealthView health = problem.health();
      out.add(
          "%s: %s since %s"
              .formatted(
                  problem.kind().equals("cluster")
                      ? "cluster"
                      : problem.kind() + " " + problem.name(),
                  HealthFormatter.summary(health),
                  HumanDuration.since(health.since(), now)));
      // The message is not truncated, because it ends with the remedy.
      out.add("  " + HumanDuration.withAges(HealthFormatter.problem(health, true), now));
      health
          .unmentionedRemedy()
          .map(it -> Strings.oneLine(it.command()) + "  # " + Strings.oneLine(it.description()))
          .ifPresent(step -> out.add("  Next step: " + step));
    }
    int more = problems.size() + status.omittedProblems() - MAX_PROBLEMS;
    out.addIf(more > 0, "... and " + more + " more; for a longer list, run 'skep status -o json'");
    out.add("");
  }

  private static void warnings(List<StatusView.Warning> warnings, Instant now, LineBuilder out) {
    out.addIf(!warnings.isEmpty(), "");
    warnings.stream()
        .limit(MAX_WARNINGS)
        .forEach(warning ->
            out.add(
                "Warning ("
                    + warning.reason()
                    + "): "
                    + HumanDuration.withAges(Strings.oneLine(warning.message()), now)));
    int more = warnings.size() - MAX_WARNINGS;
    out.addIf(more > 0, "... and " + more + " more; for a longer list, run 'skep status -o json'");
  }

  private static String quorum(StatusView.Quorum quorum) {
    if (!quorum.available()) {
      return "lost" + (quorum.managers() == 0 ? "" : "; showing this manager's last known state");
    }
    return "%d of %s reachable, %s can fail; the leader is %s"
        .formatted(
            quorum.reachable(),
            pluralize(quorum.managers(), "manager"),
            quorum.margin() == 0 ? "none" : quorum.margin(),
            quorum.leader());
  }

  private static String address(StatusView.Address address, StatusView.Quorum quorum) {
    String name =
        address.name() + (address.address().isEmpty() ? "" : " (" + address.address() + ")");
    if (!quorum.available()) {
      return name + " has an unknown holder";
    }
    return name + (address.holder().isEmpty() ? " has no holder" : " is on " + address.holder());
  }

  private static String counts(StatusView.Counts counts) {
    return (counts.degraded() == 0 ? "" : counts.degraded() + " degraded, ")
        + (counts.progressing() == 0 ? "" : counts.progressing() + " progressing, ")
        + counts.healthy()
        + " healthy";
  }

  private static String until(Instant time, Instant now) {
    return HumanDuration.format(Duration.between(now, time)).toLowerCase(Locale.ROOT);
  }
}
