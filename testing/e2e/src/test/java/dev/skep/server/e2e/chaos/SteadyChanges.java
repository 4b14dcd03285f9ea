package dev.skep.server.e2e.chaos;

import dev.skep.server.e2e.chaos.Operation.Resource;
import dev.skep.server.e2e.chaos.Schedule.Step;
import dev.skep.testbed.Host;
import java.util.List;

/** The operations of an endurance run besides the {@link Actions}. None restarts a daemon. */
final class SteadyChanges {
  /** The value of {@code FAVOR} that selects an endurance run. */
  static final String FAVOR = "steady";

  static final List<Operation> ALL =
      List.of(
          Operation.of("switchover", SteadyChanges::switchOver, Resource.JOURNAL),
          Operation.of(
              "push", (workload, _, _) -> workload.pushes().pushAndRemove(), Resource.PUSHES),
          Operation.of(
              "crash", (workload, host, _) -> RouteFaults.kill(workload, host, Workload.WEB)),
          Operation.of("debug", SteadyChanges::debug));

  private SteadyChanges() {}

  private static void switchOver(Workload workload, Host host, Step step) {
    workload.cluster().operate("volume", "switchover", "--timeout=60s", Journal.VOLUME);
  }

  private static void debug(Workload workload, Host host, Step step) {
    workload.cluster().skep("logs", "--tail=100", Workload.STACK);
    workload.cluster().skep("exec", Workload.LEDGER, "true");
    workload.cluster().skep("describe", "node", host.name());
  }
}
