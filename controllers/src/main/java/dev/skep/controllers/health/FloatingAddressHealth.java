package dev.skep.controllers.health;

import dev.skep.api.Id;
import dev.skep.api.model.FloatingAddress;
import dev.skep.api.model.FloatingAddressStatus;
import dev.skep.api.model.FloatingAddressStatus.HookState;
import dev.skep.api.model.FloatingAddressStatus.Readiness;
import dev.skep.api.model.HealthReason;
import dev.skep.api.model.Node;
import dev.skep.api.model.Reason;
import dev.skep.api.model.ReasonCode;
import dev.skep.api.state.AddressReports;
import dev.skep.api.state.AddressReports.Report;
import dev.skep.api.state.ClusterState;
import dev.skep.api.value.Kind;
import dev.skep.api.value.Strings;
import dev.skep.api.wire.rest.FloatingAddressView;
import dev.skep.api.wire.rest.HealthView;
import dev.skep.controllers.placement.Constraint;
import java.time.Duration;
import java.time.Instant;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Computes the condition of a floating address, and its state on each node. The first rule that
 * applies wins.
 */
public final class FloatingAddressHealth {
  /** The time after a change or a move in which the nodes' reports may be missing or disagree. */
  private static final Duration SETTLE_TIME = Duration.ofMinutes(1);

  /** Maximum number of nodes that a condition explains. The view explains all of them. */
  private static final int MAX_EXPLAINED = 3;

  private final ClusterState state;
  private final FloatingAddress address;
  private final AddressReports reports;
  private final List<Constraint> constraints;

  public FloatingAddressHealth(ClusterState state, FloatingAddress address) {
    this.state = state;
    this.address = address;
    reports = AddressReports.of(state, address);
    constraints = address.spec().constraints().stream().map(Constraint::parse).toList();
  }

  HealthView at(Instant now) {
    Instant since = lastChange(now);
    boolean settling = now.isBefore(since.plus(SETTLE_TIME));
    if (address.restoredAt() != null) {
      return HealthView.degraded(
          HealthReason.RESTORE_UNCONFIRMED,
          "only nodes from the backup may hold the address; if this cluster replaces the original one, apply the manifest again with --force, and otherwise delete it",
          address.restoredAt());
    }
    return conflict(since)
        .or(() -> rivals(since, settling))
        .or(() ->
            reports
                .holder()
                .map(holder ->
                    ofHolder(holder, since).orElseGet(() -> ofStandbys(holder, since, settling))))
        .orElseGet(() ->
            settling && others().anyMatch(this::mayBecomeReady)
                ? HealthView.progressing(
                    HealthReason.ELECTING, "waiting for a node to take the address", since)
                : HealthView.degraded(
                    HealthReason.NO_HOLDER,
                    "no node holds the address: " + explainOthers(),
                    since));
  }

  /** A time in the future is ignored, so that a node's clock cannot postpone an alert. */
  private Instant lastChange(Instant now) {
    return Stream.concat(
            reports
                .holder()
                .map(it -> it.status().heldSince())
                .filter(it -> !it.isAfter(now))
                .stream(),
            address.spec().secrets().stream()
                .flatMap(name -> state.idByName(Kind.SECRET, name).flatMap(state::secret).stream())
                .map(secret -> secret.meta().updatedAt()))
        .reduce(address.meta().updatedAt(), ProgressDeadline::latest);
  }

  private Optional<HealthView> conflict(Instant since) {
    return reports.reports().stream()
        .filter(reports::isCurrent)
        .filter(it ->
            has(it, ReasonCode.ADDRESS_IN_USE) || has(it, ReasonCode.ADDRESS_CONFIGURED_ON_HOST))
        .findFirst()
        .map(it ->
            HealthView.degraded(
                HealthReason.ADDRESS_CONFLICT, describe(it, it.status().problem()), since));
  }

  /** A holder that has lost power appears connected until it has missed its heartbeats. */
  private Optional<HealthView> rivals(Instant since, boolean settling) {
    List<String> names =
        reports.holders().stream()
            .filter(Report::isConnected)
            .map(FloatingAddressHealth::name)
            .toList();
    if (names.size() < 2) {
      return Optional.empty();
    }
    return Optional.of(
        settling
            ? HealthView.progressing(
                HealthReason.ELECTING,
                "node %s has taken the address, and node %s has not reported its release"
                    .formatted(names.get(0), names.get(1)),
                since)
            : HealthView.degraded(
                HealthReason.MULTIPLE_HOLDERS,
                "nodes %s each hold the address; check that they can reach each other on the data path port"
                    .formatted(String.join(", ", names)),
                since));
  }

  /** Returns the condition of a holder that is not known to serve the current spec. */
  private Optional<HealthView> ofHolder(Report holder, Instant since) {
    FloatingAddressStatus status = holder.status();
    String node = "node " + name(holder);
    if (!reports.isCurrent(holder)) {
      return Optional.of(
          HealthView.progressing(
              HealthReason.UPDATING, node + " has not applied the latest change", since));
    } else if (status.hook() == HookState.FAILED) {
      return Optional.of(
          HealthView.degraded(
              HealthReason.HOOK_FAILED, describe(holder, status.hookFailure()), since));
    } else if (status.readiness() == Readiness.DEGRADED || status.readiness() == Readiness.UNABLE) {
      return Optional.of(
          HealthView.degraded(
              HealthReason.HOLDER_DEGRADED,
              "held by " + describe(holder, status.problem()),
              since));
    } else if (!holder.isConnected()) {
      return Optional.of(
          HealthView.progressing(
              HealthReason.WAITING_FOR_NODE,
              node + " last held the address, but is not connected",
              since));
    } else if (exclusion(holder.node()).isPresent() && others().noneMatch(this::mayBecomeReady)) {
      return Optional.of(
          HealthView.degraded(
              HealthReason.UNSCHEDULABLE,
              node + " is excluded, but keeps the address: " + explainOthers(),
              since));
    } else if (exclusion(holder.node()).isPresent()
        || (status.readiness() == Readiness.LEAVING && !reports.standbys().isEmpty())) {
      return Optional.of(
          HealthView.progressing(
              HealthReason.ELECTING,
              node + " is handing over the address",
              ProgressDeadline.latest(since, holder.node().meta().updatedAt())));
    }
    return reports.isEstablished(holder)
        ? Optional.empty()
        : Optional.of(
            HealthView.progressing(
                HealthReason.HOOK_RUNNING, node + " is running the onMove hook", since));
  }

  private HealthView ofStandbys(Report holder, Instant since, boolean settling) {
    String held = "held by node " + name(holder);
    long standbys =
        reports.standbys().stream()
            .filter(it -> reports.isCurrent(it) && exclusion(it.node()).isEmpty())
            .count();
    if (standbys > 0) {
      return HealthView.healthy(
          HealthReason.HELD,
          held + "; " + Strings.pluralize(standbys, "other node") + " can take over",
          since);
    } else if (others().findAny().isEmpty()) {
      return HealthView.healthy(
              HealthReason.HELD, held + ", which is the only eligible node", since)
          .withWarnings(
              List.of(
                  "floating address %s cannot fail over, because no other node is eligible"
                      .formatted(address.meta().name())));
    }
    return settling && others().anyMatch(this::mayBecomeReady)
        ? HealthView.progressing(
            HealthReason.ELECTING, held + "; waiting for a node that can take over", since)
        : HealthView.degraded(
            HealthReason.FAILOVER_UNAVAILABLE,
            held + ", but no other node can take over: " + explainOthers(),
            since);
  }

  /** Returns the eligible nodes other than the holder. */
  private Stream<Node> others() {
    Optional<Id> holder = reports.holder().map(it -> it.node().id());
    return state
        .nodes()
        .filter(node -> exclusion(node).isEmpty() && !holder.equals(Optional.of(node.id())));
  }

  /** A degraded node may still be starting its proxy or pulling the hook's image. */
  private boolean mayBecomeReady(Node node) {
    return !node.evictsTasks()
        && reports
            .from(node.id())
            .filter(reports::isCurrent)
            .map(it ->
                it.status().readiness() != Readiness.UNABLE
                    || it.status().problem() == null
                    || has(it, ReasonCode.ADDRESS_PROBING))
            .orElse(true);
  }

  private String explainOthers() {
    Map<String, List<String>> namesByCause =
        others()
            .map(this::on)
            .sorted(Comparator.comparing(FloatingAddressView.Candidate::name))
            .collect(
                Collectors.groupingBy(
                    FloatingAddressView.Candidate::message,
                    LinkedHashMap::new,
                    Collectors.mapping(FloatingAddressView.Candidate::name, Collectors.toList())));
    return namesByCause.isEmpty()
        ? "no node satisfies the constraints"
        : namesByCause.entrySet().stream()
            .limit(MAX_EXPLAINED)
            .map(it ->
                "%s%s (%s)"
                    .formatted(
                        it.getValue().getFirst(),
                        it.getValue().size() == 1
                            ? ""
                            : " and " + (it.getValue().size() - 1) + " more",
                        it.getKey()))
            .collect(Collectors.joining(", "));
  }

  /** Returns whether a node holds the address or can hold it, with the cause if it cannot. */
  public FloatingAddressView.Candidate on(Node node) {
    String name = node.meta().name();
    @Nullable Report report = reports.from(node.id()).orElse(null);
    Optional<String> exclusion = exclusion(node);
    if (exclusion.isPresent() && (report == null || !report.status().holding())) {
      return new FloatingAddressView.Candidate(name, "excluded", "", exclusion.get());
    } else if (node.isDown()) {
      return new FloatingAddressView.Candidate(name, "down", "", "the node is down");
    } else if (report == null || !reports.isCurrent(report)) {
      return new FloatingAddressView.Candidate(
          name, "unknown", "", "the node has not reported on the current spec");
    } else if (!report.isConnected() && report.status().readiness() == Readiness.READY) {
      return new FloatingAddressView.Candidate(name, "unknown", "", "the node is not connected");
    }
    FloatingAddressStatus status = report.status();
    return new FloatingAddressView.Candidate(
        name,
        status.holding() ? "holding" : status.readiness().name().toLowerCase(Locale.ROOT),
        status.interfaceName(),
        Optional.ofNullable(status.hookFailure())
            .or(() -> Optional.ofNullable(status.problem()))
            .map(Reason::message)
            .orElseGet(() -> explain(status)));
  }

  private static String explain(FloatingAddressStatus status) {
    return switch (status.readiness()) {
      case READY -> status.holding() ? "the node holds the address" : "the node can take over";
      case LEAVING -> "the node is drained, or is about to stop its proxy";
      case DEGRADED -> "the node cannot serve all requests";
      case UNABLE -> "the election has enough candidates without this node";
    };
  }

  /** Returns why a node is not eligible, or empty if it is. */
  private Optional<String> exclusion(Node node) {
    return address.admits(node)
        ? constraints.stream()
            .filter(it -> !it.matches(node))
            .findFirst()
            .map(it -> "the node does not satisfy the constraint " + it.text())
        : Optional.of("the node is not in the backup from which the cluster was restored");
  }

  private static boolean has(Report report, ReasonCode code) {
    @Nullable Reason problem = report.status().problem();
    return problem != null && problem.is(code);
  }

  private static String describe(Report report, @Nullable Reason reason) {
    return "node " + name(report) + (reason == null ? "" : ": " + reason.message());
  }

  private static String name(Report report) {
    return report.node().meta().name();
  }
}
