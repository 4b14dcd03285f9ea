package dev.skep.server.ops.status;

import dev.skep.admission.node.NodeRename;
import dev.skep.api.Id;
import dev.skep.api.model.Cluster;
import dev.skep.api.model.HealthReason;
import dev.skep.api.model.Node;
import dev.skep.api.model.WarningReason;
import dev.skep.api.wire.rest.HealthView;
import dev.skep.api.wire.rest.NodeStatusView;
import dev.skep.api.wire.rest.NodeStatusView.Certificate;
import dev.skep.api.wire.rest.NodeStatusView.Disk;
import dev.skep.api.wire.rest.StatusView.Problem;
import dev.skep.api.wire.rest.StatusView.Warning;
import dev.skep.server.ops.usage.UsageViews;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * The result of checking the disks and certificates of the nodes.
 *
 * @param reports the reports of the nodes that responded
 * @param problems the findings, such as certificates that expire soon
 * @param warnings the findings that make nothing unhealthy
 * @param checked the IDs of the nodes that responded
 */
public record NodeChecks(
    List<NodeStatusView> reports, List<Problem> problems, List<Warning> warnings, Set<Id> checked) {
  /** The result if no node was checked. */
  public static final NodeChecks NONE = new NodeChecks(List.of(), List.of(), List.of(), Set.of());

  /** Age of a node certificate that is reported as a problem. Nodes renew by 80% at the latest. */
  private static final int OVERDUE_RENEWAL_PERCENT = 85;

  /** Advance warning for the root CA certificate, which is not renewed automatically. */
  private static final Duration ROOT_EXPIRY_WARNING = Duration.ofDays(90);

  public NodeChecks {
    reports = List.copyOf(reports);
    problems = List.copyOf(problems);
    warnings = List.copyOf(warnings);
    checked = Set.copyOf(checked);
  }

  /** Returns a copy that also has the problems that another check found. */
  public NodeChecks plus(List<Problem> more) {
    return new NodeChecks(
        reports, Stream.concat(problems.stream(), more.stream()).toList(), warnings, checked);
  }

  /** Returns a copy that also has the findings about pushed images. */
  public NodeChecks withImages(LostImageChecker.Findings images) {
    return new NodeChecks(
        reports,
        plus(images.problems()).problems(),
        Stream.concat(warnings.stream(), images.warnings().stream()).toList(),
        checked);
  }

  /**
   * Evaluates new reports.
   *
   * @param latest the reports by node
   */
  static NodeChecks of(Map<Node, NodeStatusView> latest, Instant now) {
    List<Problem> found = new ArrayList<>();
    List<Warning> warnings = new ArrayList<>();
    latest.forEach((node, report) -> {
      hostnameWarning(node, report).ifPresent(warnings::add);
      UsageViews.historyWarnings(node, report.historyWarnings())
          .forEach(message ->
              warnings.add(Warning.of(WarningReason.METRIC_HISTORY_INCOMPLETE, message)));
      if (!report.addressProblem().isEmpty()) {
        found.add(
            new Problem(
                "node",
                node.id().toString(),
                node.meta().name(),
                HealthView.degraded(HealthReason.ADDRESS_LOST, report.addressProblem(), now)));
      }
      report.certificates().stream()
          .filter(certificate -> !now.isBefore(warningTime(certificate)))
          .map(certificate -> expiring(node, certificate))
          .filter(problem -> !found.contains(problem))
          .forEach(found::add);
      Stream.ofNullable(report.dashboard())
          .filter(dashboard -> node.manager() != null)
          .map(dashboard -> new Problem("cluster", "", Cluster.NAME, dashboard.health()))
          .filter(problem -> !problem.health().is(HealthView.HEALTHY) && !found.contains(problem))
          .forEach(found::add);
    });
    return new NodeChecks(
        List.copyOf(latest.values()),
        found,
        warnings,
        latest.keySet().stream().map(Node::id).collect(Collectors.toSet()));
  }

  /** A node chooses the reported name, so the suggested command contains only a valid one. */
  private static Optional<Warning> hostnameWarning(Node node, NodeStatusView report) {
    return Stream.of(report.hostname(), node.description().hostname())
        .filter(host -> NodeRename.isValidName(host) && !host.equals(node.meta().name()))
        .findFirst()
        .map(host ->
            Warning.of(
                WarningReason.HOSTNAME_CHANGED,
                "node %1$s has the hostname %2$s; to give the node that name, run 'skep node rename %1$s %2$s'"
                    .formatted(node.meta().name(), host)));
  }

  private static Problem expiring(Node node, Certificate certificate) {
    String message =
        isRoot(certificate)
            ? "the root CA certificate expires at %s; run 'skep swarm ca --rotate' before then"
            : "the node certificate was not renewed and expires at %s; check the node's daemon log";
    HealthView health =
        HealthView.degraded(
            HealthReason.CERTIFICATE_EXPIRING,
            message.formatted(certificate.notAfter()),
            warningTime(certificate));
    // All nodes have the same root certificate, so it is reported once.
    return isRoot(certificate)
        ? new Problem(
            "cluster",
            "",
            Cluster.NAME,
            health.withRemedy("skep swarm ca --rotate", "replace the root CA"))
        : new Problem("certificate", node.id().toString(), node.meta().name(), health);
  }

  private static Instant warningTime(Certificate certificate) {
    Duration validity = Duration.between(certificate.notBefore(), certificate.notAfter());
    return isRoot(certificate)
        ? certificate.notAfter().minus(ROOT_EXPIRY_WARNING)
        : certificate
            .notBefore()
            .plus(validity.dividedBy(100).multipliedBy(OVERDUE_RENEWAL_PERCENT));
  }

  private static boolean isRoot(Certificate certificate) {
    return certificate.name().equals("root");
  }

  Optional<Disk> fullestDisk() {
    return reports.stream()
        .flatMap(report -> report.disks().stream())
        .max(Comparator.comparingInt(Disk::usedPercent));
  }

  Optional<Certificate> firstToExpire() {
    return reports.stream()
        .flatMap(report -> report.certificates().stream())
        .min(Comparator.comparing(Certificate::notAfter));
  }
}
