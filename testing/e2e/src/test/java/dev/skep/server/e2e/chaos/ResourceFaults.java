package dev.skep.server.e2e.chaos;

import static dev.skep.server.e2e.chaos.ChaosCluster.docker;
import static dev.skep.server.e2e.chaos.ChaosCluster.exec;
import static dev.skep.server.e2e.chaos.ChaosCluster.retryLater;
import static dev.skep.server.e2e.chaos.ChaosCluster.sleep;

import dev.skep.server.e2e.chaos.Event.FullDisk;
import dev.skep.server.e2e.chaos.Schedule.Step;
import dev.skep.testbed.Host;
import dev.skep.testbed.process.Wait;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.regex.Pattern;

/** The faults that exhaust a host's disk or memory. Its small disk and its cgroup bound them. */
final class ResourceFaults {
  /** Added to a step's duration, because disks are measured only every few seconds. */
  private static final Duration MIN_FULL_TIME = Duration.ofSeconds(15);

  private static final Duration FILL_INTERVAL = Duration.ofSeconds(2);

  /** Other faults can keep a task from starting, so the wait for it is short. */
  private static final Duration START_TIMEOUT = Duration.ofSeconds(20);

  /** Enough for the host's other processes, and less than the memory hog allocates. */
  private static final int HEADROOM_MEBIBYTES = 768;

  private static final Pattern NEARLY_FULL = Pattern.compile("\\b(9\\d|100)%");

  private ResourceFaults() {}

  /** Runs a service that prints without pause. One in two also crashes every few seconds. */
  static void floodLog(Workload workload, Host host, Step step) {
    String flood = "yes $$(seq -s , 500)";
    run(workload, host, step, step.choose(List.of(flood, "timeout 3 " + flood + "; exit 1")));
  }

  /** Also takes the space that the node frees, including a manager's reserve. */
  static void fillDisk(Workload workload, Host host, Step step) {
    int free = step.choose(List.of(0, 0, 70));
    workload.recorder().note("the disk of %s has at most %d MiB free".formatted(host, free));
    host.fillDisk(free);
    Instant start = Instant.now();
    Instant end = start.plus(MIN_FULL_TIME).plus(step.duration());
    while (Instant.now().isBefore(end)) {
      sleep(FILL_INTERVAL);
      host.fillDisk(free);
    }
    workload.recorder().add(new FullDisk(start, end, host.name()));
    String usage = exec(host, "df", "--output=pcent", host.disk().toString()).stdout();
    if (NEARLY_FULL.matcher(usage).find()) {
      workload.recorder().effect(step, start);
    }
    host.freeDisk();
  }

  /** Runs a service that repeatedly allocates more memory than the host has left. */
  static void exhaustMemory(Workload workload, Host host, Step step) {
    host.limitMemory(HEADROOM_MEBIBYTES);
    run(
        workload,
        host,
        step,
        "while :; do dd if=/dev/zero of=/dev/null bs=2000M count=1; sleep 3; done");
    host.removeMemoryLimit();
  }

  /** Runs a script as a service on the host, and removes its stack after the step's duration. */
  private static void run(Workload workload, Host host, Step step, String script) {
    ChaosCluster cluster = workload.cluster();
    String stack = "neighbor" + step.choice();
    cluster.operateUntilAccepted(
        "apply", "-f", workload.writeNeighbor(stack, host, script).toString());
    boolean started =
        Wait.until(
            START_TIMEOUT,
            () ->
                !docker(host, "ps", "--quiet", "--filter=name=" + stack).stdout().isBlank()
                    || retryLater());
    Instant start = Instant.now();
    sleep(step.duration());
    if (started) {
      workload.recorder().effect(step, start);
    }
    cluster.removeStack(stack);
  }
}
