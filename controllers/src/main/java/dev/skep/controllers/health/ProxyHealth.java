package dev.skep.controllers.health;

import static dev.skep.controllers.health.RouteCondition.degraded;
import static dev.skep.controllers.health.RouteCondition.failed;
import static dev.skep.controllers.health.RouteCondition.pending;

import dev.skep.api.model.HealthReason;
import dev.skep.api.model.Ingress;
import dev.skep.api.model.Node;
import dev.skep.api.model.NodeNetworkStatus.Condition;
import dev.skep.api.model.ProxyService;
import dev.skep.api.model.Service;
import dev.skep.api.model.Task;
import dev.skep.api.state.ClusterState;
import dev.skep.api.value.Protocol;
import dev.skep.api.value.Strings;
import dev.skep.api.wire.rest.HealthView;
import java.time.Instant;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** Finds the problems of the proxy, which affect all routes. */
final class ProxyHealth {
  /** Maximum number of nodes that a message names. */
  private static final int MAX_NAMED_NODES = 3;

  private static final String CHANGE_PORT = "or set another port in the Ingress";

  private final ClusterHealth cluster;
  private final ClusterState state;
  private final Ingress.Spec ingress;
  private final Optional<Service> proxy;

  /** The nodes that run or are starting a proxy, sorted by name. */
  private final List<Node> nodes;

  ProxyHealth(ClusterHealth cluster) {
    this.cluster = cluster;
    this.state = cluster.state();
    this.ingress = state.ingress();
    this.proxy = state.serviceByName(ProxyService.NAME);
    this.nodes =
        proxy.stream()
            .flatMap(service -> state.tasksOfService(service.id()))
            .filter(Task::shouldRun)
            .flatMap(task -> Stream.ofNullable(task.node()))
            .distinct()
            .flatMap(id -> state.node(id).stream())
            .filter(node -> !node.isDown())
            .sorted(Comparator.comparing(node -> node.meta().name()))
            .toList();
  }

  /** Returns the worst problem for the routes that use HTTPS, or for those that do not. */
  Optional<RouteCondition> evaluate(boolean https) {
    return Stream.of(
            portOwner(ingress.httpPort()),
            portOwner(ingress.httpsPort()),
            tasks(),
            portInUse(https ? ingress.httpsPort() : ingress.httpPort(), true),
            configuration(),
            // Without the HTTP port, only redirects and ACME challenges fail.
            portInUse(ingress.httpPort(), false))
        .flatMap(Optional::stream)
        .min(RouteCondition.WORST_FIRST);
  }

  /** Reports another service that prevents the proxy from being created or updated. */
  private Optional<RouteCondition> portOwner(int port) {
    return state
        .ingressPortOwner(Protocol.TCP, port)
        .flatMap(state::service)
        .filter(owner -> !ProxyService.isProxy(owner.meta().name()))
        .map(owner ->
            failed(
                HealthReason.PORT_PUBLISHED,
                "the proxy needs port %d, which service %s publishes; remove it from that service, %s"
                    .formatted(port, owner.meta().name(), CHANGE_PORT),
                owner.meta().updatedAt()));
  }

  private Optional<RouteCondition> tasks() {
    if (proxy.isEmpty()) {
      return Optional.of(
          pending(HealthReason.PROXY_STARTING, "the proxy is being created", state.time()));
    }
    HealthView health = cluster.of(proxy.get());
    boolean running = RouteHealth.hasRunningTask(state, proxy.get());
    // A port that is in use has its own condition.
    if (!health.is(HealthView.DEGRADED) || health.is(HealthReason.PORT_UNAVAILABLE)) {
      return running
          ? Optional.empty()
          : Optional.of(
              pending(
                  HealthReason.PROXY_STARTING,
                  "the proxy is starting: " + health.message(),
                  health.since()));
    }
    String cause =
        "%s; run 'skep describe service %s', and check the image and placement in the Ingress"
            .formatted(health.message(), ProxyService.NAME);
    return Optional.of(
        running
            ? degraded(
                HealthReason.PROXY_DEGRADED, "the proxy is degraded: " + cause, health.since())
            : failed(
                HealthReason.PROXY_UNAVAILABLE,
                "the proxy is not running: " + cause,
                health.since()));
  }

  private Optional<RouteCondition> portInUse(int number, boolean required) {
    Node.Port port = new Node.Port(Protocol.TCP, number);
    List<Node> affected =
        nodes.stream()
            .filter(node -> node.description().conflictingPorts().contains(port))
            .toList();
    if (affected.isEmpty()) {
      return Optional.empty();
    }
    String message =
        PortConflicts.isCausedByFileLimit(affected)
            ? "skepd's limit on open files is too low for port %d on %s; raise that limit"
                .formatted(number, names(affected))
            : "another process is using port %d on %s; stop that process, %s"
                .formatted(number, names(affected), CHANGE_PORT);
    return Optional.of(condition(HealthReason.PORT_UNAVAILABLE, message, affected, required));
  }

  private Optional<RouteCondition> configuration() {
    List<Node> affected = nodes.stream().filter(node -> proxyFailure(node).isPresent()).toList();
    return affected.stream()
        .findFirst()
        .flatMap(ProxyHealth::proxyFailure)
        .map(cause ->
            condition(
                HealthReason.PROXY_FAILED, "on " + names(affected) + ": " + cause, affected, true));
  }

  private static Optional<String> proxyFailure(Node node) {
    return node.networkConditions().stream()
        .filter(condition -> condition.type() == Condition.Type.PROXY_FAILED)
        .map(Condition::message)
        .findFirst();
  }

  /** Returns a failure if a required feature is missing on every proxy node. */
  private RouteCondition condition(
      HealthReason reason, String message, List<Node> affected, boolean required) {
    Instant since = proxy.orElseThrow().meta().updatedAt();
    return required && affected.size() == nodes.size()
        ? failed(reason, message, since)
        : degraded(reason, message, since);
  }

  private static String names(List<Node> nodes) {
    int others = nodes.size() - MAX_NAMED_NODES;
    return nodes.stream()
            .limit(MAX_NAMED_NODES)
            .map(node -> node.meta().name())
            .collect(Collectors.joining(", "))
        + (others > 0 ? " and " + Strings.pluralize(others, "other node") : "");
  }
}
