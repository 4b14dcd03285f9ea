package dev.skep.agent.proxy;

import dev.skep.agent.proxy.MasterSocket.WorkerProcess;
import dev.skep.api.Id;
import java.io.IOException;
import java.net.SocketTimeoutException;
import java.time.Duration;
import java.time.Instant;
import java.util.Comparator;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Kills a proxy whose master or current worker process neither responds nor uses the CPU. A proxy
 * that uses the CPU is overloaded or loading a configuration, and its replacement would be too.
 *
 * <p>It needs its own thread, because a hung proxy blocks a {@link ProxyReconciler} for minutes.
 */
record HangDetector(ProxyDirectory directory, ProxyTasks tasks, Timeouts timeouts) {
  private static final Logger LOG = LoggerFactory.getLogger(HangDetector.class);

  /** The CPU time per confirmation of a busy proxy. A master that only relays probes uses less. */
  private static final Duration BUSY_CPU_TIME = Duration.ofMillis(50);

  private static final Duration RETRY_DELAY = Duration.ofMillis(500);

  /**
   * The timing of the probes.
   *
   * @param interval the time between two probes of a proxy that responds
   * @param response the timeout of such a probe
   * @param confirmation the timeout of each further probe. One is always needed, because the first
   *     probe also expires if the agent itself was frozen.
   * @param busy how long a proxy may use the CPU without responding
   */
  record Timeouts(Duration interval, Duration response, Duration confirmation, Duration busy) {
    /** Detects a hang within 14 seconds, which leaves time to start the replacement within 30. */
    static final Timeouts DEFAULTS =
        new Timeouts(
            Duration.ofSeconds(3),
            Duration.ofSeconds(8),
            Duration.ofSeconds(3),
            Duration.ofMinutes(5));
  }

  /** Probes the running proxy tasks until the thread is interrupted. */
  void run() {
    try {
      while (true) {
        Thread.sleep(timeouts.interval());
        try {
          for (Id task : directory.tasks()) {
            check(task);
          }
        } catch (IOException e) {
          LOG.debug("cannot list the proxy's tasks; will retry", e);
        } catch (RuntimeException e) {
          LOG.error("internal agent error while probing the proxy; will retry", e);
        }
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }

  private void check(Id task) throws InterruptedException {
    OptionalInt pid = tasks.pid(task);
    if (pid.isEmpty() || !timesOut(task, timeouts.response())) {
      return;
    }
    tasks.setUnresponsive(task, true);
    try {
      // Probes are counted instead of seconds, which also pass while the agent is frozen.
      Duration silence = timeouts.response();
      while (tasks.pid(task).equals(pid)) {
        Duration cpuTime = cpuTime(pid.getAsInt());
        if (!timesOut(task, timeouts.confirmation())) {
          return;
        }
        silence = silence.plus(timeouts.confirmation());
        boolean busy = cpuTime(pid.getAsInt()).minus(cpuTime).abs().compareTo(BUSY_CPU_TIME) >= 0;
        if (!busy || silence.compareTo(timeouts.busy()) >= 0) {
          tasks.kill(
              task,
              "the proxy was killed because it did not respond for %d s"
                  .formatted(silence.toSeconds()));
        }
      }
    } finally {
      tasks.setUnresponsive(task, false);
    }
  }

  /** Returns whether the proxy keeps its socket open, but does not respond within the timeout. */
  private boolean timesOut(Id task, Duration timeout) throws InterruptedException {
    MasterSocket socket = directory.probeSocket(task);
    long deadline = System.nanoTime() + timeout.toNanos();
    for (Duration left = timeout;
        left.isPositive();
        left = Duration.ofNanos(deadline - System.nanoTime())) {
      try {
        Optional<WorkerProcess> current =
            socket.workers(left).stream().filter(worker -> !worker.stopping()).findFirst();
        if (current.isEmpty() || responds(socket, current.get(), deadline)) {
          return false;
        }
      } catch (SocketTimeoutException e) {
        LOG.debug("the proxy did not respond", e);
      } catch (IOException e) {
        // HAProxy is stopping or reloading, or the agent has a problem.
        LOG.debug("cannot probe the proxy", e);
        return false;
      }
      Thread.sleep(
          Math.clamp((deadline - System.nanoTime()) / 1_000_000, 0, RETRY_DELAY.toMillis()));
    }
    return true;
  }

  /** The master responds with an error if it cannot connect to the worker process. */
  private static boolean responds(MasterSocket socket, WorkerProcess worker, long deadline)
      throws IOException {
    Duration left = Duration.ofNanos(deadline - System.nanoTime());
    return !RenderedConfig.versionIn(socket.send(worker, "show info", left)).isEmpty();
  }

  /** Returns the CPU time of the master and its newest child. Older workers are irrelevant. */
  private static Duration cpuTime(int pid) {
    return ProcessHandle.of(pid).stream()
        .flatMap(master ->
            Stream.concat(
                Stream.of(master.info()),
                master
                    .children()
                    .map(ProcessHandle::info)
                    .max(Comparator.comparing(info -> info.startInstant().orElse(Instant.MIN)))
                    .stream()))
        .flatMap(info -> info.totalCpuDuration().stream())
        .reduce(Duration.ZERO, Duration::plus);
  }
}
