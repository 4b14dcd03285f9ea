package dev.skep.agent.proxy;

import dev.skep.api.Id;
import java.io.IOException;
import java.time.Duration;
import java.util.function.Predicate;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Checks whether a proxy accepts requests. It needs neither the engine nor the routes. */
record ServingProbe(ProxyDirectory directory, ProxyTasks tasks, Duration timeout) {
  private static final Logger LOG = LoggerFactory.getLogger(ServingProbe.class);
  private static final Duration RETRY_DELAY = Duration.ofMillis(100);

  /** See {@link ProxyManager#isServing}. */
  boolean isServing(Predicate<Id> selected) throws InterruptedException {
    try {
      for (Id task : directory.tasks()) {
        if (selected.test(task) && responds(task)) {
          return true;
        }
      }
    } catch (IOException e) {
      LOG.debug("cannot list the proxy's tasks", e);
    }
    return false;
  }

  private boolean responds(Id task) throws InterruptedException {
    MasterSocket socket = directory.servingSocket(task);
    long deadline = System.nanoTime() + timeout.toNanos();
    do {
      try {
        for (MasterSocket.WorkerProcess worker : socket.workers(timeout)) {
          String info = worker.stopping() ? "" : socket.send(worker, "show info", timeout);
          if (!RenderedConfig.versionIn(info).isEmpty()) {
            return !info.contains("\nStopping: 1");
          }
        }
      } catch (IOException e) {
        LOG.debug("cannot probe the proxy", e);
      }
      // The master also refuses connections during a reload, while its worker process serves.
      Thread.sleep(RETRY_DELAY);
    } while (isAlive(task) && System.nanoTime() - deadline < 0);
    return false;
  }

  private boolean isAlive(Id task) {
    return tasks.pid(task).stream().anyMatch(pid -> ProcessHandle.of(pid).isPresent());
  }
}
