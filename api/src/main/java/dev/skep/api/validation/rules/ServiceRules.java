package dev.skep.api.validation.rules;

import dev.skep.api.model.Network;
import dev.skep.api.model.ServiceSpec;
import dev.skep.api.model.ServiceSpec.Endpoint;
import dev.skep.api.model.ServiceSpec.Mode;
import dev.skep.api.model.ServiceSpec.PublishedPort;
import dev.skep.api.model.ServiceSpec.PublishedPort.PublishMode;
import dev.skep.api.model.ServiceSpec.UpdatePolicy;
import dev.skep.api.model.TaskSpec;
import dev.skep.api.model.TaskSpec.Amount;
import dev.skep.api.model.TaskSpec.NetworkAttachment;
import dev.skep.api.value.HostIp;
import dev.skep.api.value.NameRules;
import dev.skep.api.value.Protocol;
import java.math.BigDecimal;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/** Validates a service spec on its own, without regard to other cluster objects. */
public final class ServiceRules {
  /**
   * Maximum number of replicas. It is far above any realistic cluster size and keeps slot numbers
   * well within the range of an int.
   */
  public static final long MAX_REPLICAS = 1_000_000;

  private static final long MIN_NANO_CPUS = 1_000_000;
  private static final long MIN_MEMORY_BYTES = 4L << 20;

  private final ServiceSpec spec;
  private final Violations violations = new Violations();

  private ServiceRules(ServiceSpec spec) {
    this.spec = spec;
  }

  /** Returns all violations in a service spec, in the order in which Swarm checks them. */
  public static List<Violation> check(ServiceSpec spec) {
    ServiceRules rules = new ServiceRules(spec);
    rules.checkAll();
    return rules.violations.toList();
  }

  /** Returns why a port cannot be restricted to its host address, or empty if all ports can. */
  public static Optional<String> findHostIpProblem(ServiceSpec spec) {
    return check(spec).stream()
        .filter(violation -> violation.path().endsWith(".hostIp"))
        .map(Violation::manifestMessage)
        .findFirst();
  }

  /** Returns the violations related to a service's number of tasks. */
  public static List<Violation> checkCount(ServiceSpec spec) {
    ServiceRules rules = new ServiceRules(spec);
    rules.checkTaskCount();
    return rules.violations.toList();
  }

  private void checkAll() {
    TaskSpec task = spec.task();
    NameRules.validateObjectName(spec.name())
        .ifPresent(problem -> violations.add("name", nameRule(spec.name()), problem));
    violations.require(
        !task.container().image().isBlank(), "task.container.image", Rule.IMAGE_REQUIRED);
    checkAmount("task.resources.limits", task.resources().limits(), "0.01", "6m");
    checkAmount("task.resources.reservations", task.resources().reservations(), "0.001", "4m");
    checkNotNegative("task.restart", "delay", task.restart().delay());
    checkNotNegative("task.restart", "window", task.restart().window());
    checkPolicy("update", spec.update());
    checkPolicy("rollback", spec.rollback());
    List<String> constraints = task.placement().constraints();
    for (int i = 0; i < constraints.size(); i++) {
      ConstraintSyntax.check(
          violations, "task.placement.constraints[" + i + "]", constraints.get(i));
    }
    TaskSpec expanded = TemplateRules.expand(spec, violations);
    new ContainerRules(expanded.container(), violations).check();
    violations.require(
        !spec.isJob() || spec.update().equals(UpdatePolicy.defaults()),
        "update",
        Rule.JOB_UPDATE_CONFIG);
    new EngineRules(expanded, violations).check();
    checkPorts(spec.endpoint());
    violations.require(
        task.networks().stream()
            .noneMatch(attachment -> attachment.network().equals(Network.INGRESS)),
        "task.networks",
        Rule.INGRESS_ATTACHMENT);
    PredefinedNetworkRules.check(spec, violations);
    PlacementRules.check(spec, violations);
    RouteRules.check(spec, violations);
    AutoscaleRules.check(spec, violations);
    RolloutRules.check(spec, violations);
    DisruptionRules.check(spec, violations);
    checkTaskCount();
  }

  private static Rule nameRule(String name) {
    if (name.isEmpty()) {
      return Rule.NAME_REQUIRED;
    }
    return name.length() > NameRules.MAX_OBJECT_NAME_LENGTH
        ? Rule.NAME_TOO_LONG
        : Rule.INVALID_NAME;
  }

  /**
   * Checks resource quantities against Swarm's minimums.
   *
   * @param minCpus the minimum CPU value to show in manifest errors; for limits, the engine's
   *     minimum is higher than Swarm's
   * @param minMemory the minimum memory value to show in manifest errors
   */
  private void checkAmount(String path, Amount quantities, String minCpus, String minMemory) {
    violations.require(
        quantities.nanoCpus() == 0 || quantities.nanoCpus() >= MIN_NANO_CPUS,
        path + ".nanoCpus",
        Rule.MIN_CPUS,
        BigDecimal.valueOf(quantities.nanoCpus(), 9).stripTrailingZeros().toPlainString(),
        minCpus);
    violations.require(
        quantities.memoryBytes() == 0 || quantities.memoryBytes() >= MIN_MEMORY_BYTES,
        path + ".memoryBytes",
        Rule.MIN_MEMORY,
        quantities.memoryBytes(),
        minMemory);
  }

  private void checkPolicy(String path, UpdatePolicy updatePolicy) {
    checkNotNegative(path, "delay", updatePolicy.delay());
    checkNotNegative(path, "monitor", updatePolicy.monitor());
    violations.require(
        updatePolicy.maxFailureRatio() >= 0 && updatePolicy.maxFailureRatio() <= 1,
        path + ".maxFailureRatio",
        Rule.FAILURE_RATIO,
        path);
  }

  private void checkNotNegative(String path, String name, Duration duration) {
    String flag = path.substring(path.lastIndexOf('.') + 1) + "-" + name;
    violations.require(!duration.isNegative(), path + "." + name, Rule.NOT_NEGATIVE, flag, name);
  }

  private void checkPorts(Endpoint endpoint) {
    Violations.DuplicateDetector published = violations.new DuplicateDetector();
    Map<PublishedPort, PublishedPort> firstByNumber = new HashMap<>();
    for (int i = 0; i < endpoint.ports().size(); i++) {
      PublishedPort port = endpoint.ports().get(i);
      violations.require(
          port.mode() == PublishMode.HOST || endpoint.mode() == Endpoint.ResolutionMode.VIP,
          "endpoint.mode",
          Rule.INGRESS_PORT_WITH_DNSRR);
      violations.require(
          port.mode() == PublishMode.INGRESS || !port.preserveClientIp(),
          "endpoint.ports[" + i + "].preserveClientIp",
          Rule.CLIENT_IP_IN_HOST_MODE);
      if (!port.hostIp().isEmpty()) {
        checkHostIp(port, "endpoint.ports[" + i + "].hostIp");
      }
      if (port.published() != 0) {
        // A number has one target, but it can be published on several loopback addresses.
        PublishedPort number = new PublishedPort(port.protocol(), 0, port.published(), port.mode());
        PublishedPort first = firstByNumber.computeIfAbsent(number, _ -> port);
        published.add(
            port.differsOnlyInLoopbackAddress(first) ? port : number,
            "endpoint.ports[" + i + "].published",
            Rule.DUPLICATE_PORT,
            PortClaims.format(port));
      }
    }
  }

  /** Rejects an address unless every node can guarantee that the port is open only there. */
  private void checkHostIp(PublishedPort port, String path) {
    String address = port.hostIp();
    if (address.equals(HostIp.ALL_IPV6)) {
      violations.add(path, Rule.HOST_IP_ALL_IPV6);
    } else if (!HostIp.isLoopback(address)) {
      violations.add(path, Rule.HOST_IP_NOT_LOOPBACK, address);
    } else if (port.preserveClientIp()) {
      violations.add(path, Rule.CLIENT_IP_ON_LOOPBACK, address);
    } else if (port.protocol() == Protocol.SCTP && address.equals(HostIp.IPV6_LOOPBACK)) {
      violations.add(path, Rule.SCTP_ON_IPV6_LOOPBACK);
    } else if (port.mode() == PublishMode.HOST) {
      List<String> networks =
          spec.task().networks().stream().map(NetworkAttachment::network).toList();
      if (networks.contains(Network.HOST)) {
        violations.add(path, Rule.LOOPBACK_ON_HOST_NETWORK, address);
      } else if (networks.contains(Network.BRIDGE) || spec.addressedNetworks().isEmpty()) {
        violations.add(path, Rule.LOOPBACK_WITHOUT_OVERLAY, address);
      }
    }
  }

  private void checkTaskCount() {
    // The number of replicas determines whether a volume is pinned.
    BackupHookRules.check(spec, violations);
    switch (spec.mode()) {
      case Mode.Replicated(long replicas) -> {
        violations.require(replicas >= 0, "mode.replicas", Rule.REPLICAS);
        checkTaskLimit(replicas, "replicas");
      }
      case Mode.ReplicatedJob(long maxConcurrent, long completions) -> {
        violations.require(maxConcurrent >= 0, "mode.replicas", Rule.CONCURRENT_TASKS);
        violations.require(completions >= 0, "mode.replicas", Rule.COMPLETIONS);
        violations.require(
            maxConcurrent != 0 || completions <= 0, "mode.replicas", Rule.ZERO_CONCURRENCY);
        checkTaskLimit(completions, "completions");
      }
      case Mode.Global _, Mode.GlobalJob _ -> {}
    }
    violations.require(
        !spec.isTriggeredJob() || spec.mode().equals(new Mode.ReplicatedJob(0, 0)),
        "mode.replicas",
        Rule.TRIGGERED_JOB_REPLICAS);
    new LifecycleRules(violations).check(spec);
    DataRules.check(spec, violations);
    IsolationRules.check(spec, violations);
    StandbyRules.check(spec, violations);
  }

  private void checkTaskLimit(long tasks, String unit) {
    violations.require(tasks <= MAX_REPLICAS, "mode.replicas", Rule.MAX_TASKS, tasks, unit);
  }
}
