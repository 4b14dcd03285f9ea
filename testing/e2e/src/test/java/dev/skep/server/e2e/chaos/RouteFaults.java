package dev.skep.server.e2e.chaos;

import static dev.skep.server.e2e.chaos.ChaosCluster.docker;
import static dev.skep.server.e2e.chaos.ChaosCluster.sleep;

import dev.skep.api.model.ProxyService;
import dev.skep.server.e2e.FrozenProxy;
import dev.skep.server.e2e.chaos.Schedule.Step;
import dev.skep.testbed.Host;
import java.util.List;
import java.util.stream.Stream;

/** The faults that hit the proxy and the services behind it. */
final class RouteFaults {
  /** The name that makes most steps of a run one of these faults. */
  static final String FAVOR = "routes";

  static final List<Operation> ALL =
      List.of(
          Operation.of(
              "freeze the proxy", (workload, host, step) -> freeze(workload, host, step, true)),
          Operation.of(
              "freeze the proxy's workers",
              (workload, host, step) -> freeze(workload, host, step, false)),
          Operation.of(
              "kill a proxy", (workload, host, _) -> kill(workload, host, ProxyService.NAME)),
          Operation.of(
              "kill a web task", (workload, host, _) -> kill(workload, host, Workload.WEB)),
          Operation.of(
              "kill a ledger task", (workload, host, _) -> kill(workload, host, Workload.LEDGER)));

  private RouteFaults() {}

  /** Some steps end before the agent replaces the proxy, which then continues its requests. */
  private static void freeze(Workload workload, Host host, Step step, boolean withMaster) {
    try (FrozenProxy frozen = FrozenProxy.on(host, withMaster)) {
      workload.recorder().note("froze the processes %s on %s".formatted(frozen.processes(), host));
      sleep(step.duration());
    }
  }

  /** Kills a container of a service, on another host if the preferred one has none. */
  static void kill(Workload workload, Host preferred, String service) {
    for (Host host :
        Stream.concat(Stream.of(preferred), workload.cluster().otherThan(preferred).stream())
            .toList()) {
      for (String name : docker(host, "ps", "--format={{.Names}}").stdout().lines().toList()) {
        if (name.startsWith(service + ".") && docker(host, "kill", name).succeeded()) {
          workload.recorder().note("killed %s on %s".formatted(name, host));
          return;
        }
      }
    }
  }
}
