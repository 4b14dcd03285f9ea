package dev.skep.server.e2e.chaos;

import static dev.skep.server.e2e.chaos.ChaosCluster.docker;
import static dev.skep.server.e2e.chaos.ChaosCluster.retryLater;
import static dev.skep.server.e2e.chaos.ChaosCluster.sleep;

import dev.skep.server.e2e.chaos.Event.Expiry;
import dev.skep.server.e2e.chaos.Event.Renewal;
import dev.skep.testbed.Host;
import dev.skep.testbed.process.ExecResult;
import dev.skep.testbed.process.Wait;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;

/**
 * The expiring stack of one round. It mounts a volume that it creates and an older one.
 *
 * @param host the host of the stack's task
 * @param start the time at which the older volume was created
 */
record Preview(Workload workload, String stack, Host host, Instant start) {
  /** Short enough that the renewed stack expires while faults are in progress. */
  private static final Duration TTL = Duration.ofSeconds(30);

  /** Creates the older volume, on another host in each round. No fault may be in progress. */
  static Preview prepare(Workload workload, int round) {
    String stack = "pr-" + round;
    Host host = workload.cluster().hosts().get(round % ChaosCluster.HOSTS);
    Preview preview = new Preview(workload, stack, host, Instant.now());
    // A removed permanent stack with the same name would have left this label.
    String label = "--label=com.docker.stack.namespace=" + stack;
    host.docker("volume", "create", label, preview.olderVolume()).orThrow();
    return preview;
  }

  /** Deploys the stack, and renews it after half of its time. A fault can fail either command. */
  void deployAndRenew() {
    String file = workload.writePreview(host).toString();
    apply(file);
    sleep(TTL.dividedBy(2));
    workload
        .recorder()
        .note("the volumes of %s on %s are %s".formatted(stack, host, volumes(host)));
    apply(file);
  }

  private void apply(String file) {
    Instant sent = Instant.now();
    String ttl = "--ttl=" + TTL.toSeconds() + "s";
    if (workload.cluster().operate("apply", "-f", file, "--stack=" + stack, ttl).succeeded()) {
      workload.recorder().add(new Renewal(sent, Instant.now(), stack, TTL));
    }
  }

  /** Waits until the stack and its own volumes are gone, and records what remains. */
  void awaitRemoval() {
    List<String> leftovers = new ArrayList<>();
    var _ =
        Wait.until(
            ChaosCluster.TIMEOUT,
            () -> {
              leftovers.clear();
              leftovers.addAll(leftovers());
              return leftovers.isEmpty() || retryLater();
            });
    List<String> volumes = volumes(host);
    workload.recorder().note("the volumes of %s on %s are %s".formatted(stack, host, volumes));
    boolean kept = volumes.contains(olderVolume());
    workload.recorder().add(new Expiry(start, Instant.now(), stack, host.name(), leftovers, kept));
  }

  private List<String> leftovers() {
    ChaosCluster cluster = workload.cluster();
    List<String> leftovers = new ArrayList<>();
    if (cluster
        .expiringStacks(cluster.managers().getFirst())
        .map(stacks -> stacks.containsKey(stack))
        .orElse(true)) {
      leftovers.add("stack " + stack);
    }
    for (Host each : cluster.hosts()) {
      volumes(each).stream()
          .filter(volume -> !volume.equals(olderVolume()))
          .forEach(volume -> leftovers.add("volume %s on %s".formatted(volume, each)));
    }
    return leftovers;
  }

  /** Returns the volumes with the stack's prefix, or the error if the engine does not list them. */
  private List<String> volumes(Host node) {
    ExecResult list = docker(node, "volume", "ls", "--quiet", "--filter=name=" + stack + "_");
    return list.succeeded()
        ? list.stdout().lines().toList()
        : List.of("unknown (" + list.stderr().strip() + ")");
  }

  private String olderVolume() {
    return stack + "_old";
  }
}
