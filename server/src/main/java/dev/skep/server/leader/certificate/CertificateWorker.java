package dev.skep.server.leader.certificate;

import dev.skep.api.model.AcmeAccount;
import dev.skep.api.model.Cluster;
import dev.skep.api.model.Ingress;
import dev.skep.api.model.ProxyService;
import dev.skep.api.model.RouteCertificate;
import dev.skep.api.model.Service;
import dev.skep.api.model.Task;
import dev.skep.api.state.CertificateSource;
import dev.skep.api.state.Change;
import dev.skep.api.state.ClusterState;
import dev.skep.api.store.CommitResult;
import dev.skep.api.store.Store;
import dev.skep.api.store.StoreException;
import dev.skep.api.util.Futures;
import dev.skep.controllers.certificate.CertificatePlanner;
import dev.skep.controllers.certificate.CertificatePlanner.Agenda;
import dev.skep.controllers.certificate.CertificatePlanner.Step;
import dev.skep.server.cluster.store.ClusterAccess;
import java.time.Duration;
import java.time.InstantSource;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Performs the steps of {@link CertificatePlanner} while this manager is the leader. Steps that use
 * the ACME server run on their own threads, so they never delay the others. Without routes, it has
 * no threads. This class is thread-safe.
 */
public final class CertificateWorker implements AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(CertificateWorker.class);

  /** Maximum number of hosts for which ACME requests are in progress. */
  static final int MAX_REMOTE_JOBS = 4;

  /** Maximum time between plans, which bounds the effect of a change of the clock. */
  private static final Duration MAX_IDLE = Duration.ofMinutes(1);

  /** The delay after a failure that could not be recorded in the store. */
  private static final Duration ERROR_DELAY = Duration.ofSeconds(5);

  private final CertificateJob.Context context;
  private final Store store;
  private @Nullable Loop loop;
  private boolean closed;

  /**
   * Creates a worker that starts on the first call of {@link #reconcile}.
   *
   * @param random a thread-safe generator for serial numbers and renewal times
   */
  public CertificateWorker(ClusterAccess cluster, InstantSource clock, RandomGenerator random) {
    this(new CertificateJob.Context(cluster, clock, random, HostSelfCheck.SYSTEM));
  }

  CertificateWorker(CertificateJob.Context context) {
    this.context = context;
    this.store = context.cluster().store();
  }

  /** Reacts to a commit. */
  public synchronized void committed(CommitResult committed) {
    ClusterState state = committed.state();
    if ((loop != null || hasRoutes(state))
        && committed.changes().stream().anyMatch(change -> affectsPlan(change, state))) {
      reconcile();
    }
  }

  private static boolean affectsPlan(Change change, ClusterState state) {
    return switch (change.resource()) {
      case null -> change instanceof Change.TermStarted;
      case Service _, RouteCertificate _, AcmeAccount _, Ingress _, Cluster _ -> true;
      case Task task ->
          state
              .service(task.service())
              .filter(it -> ProxyService.isProxy(it.meta().name()))
              .isPresent();
      default -> false;
    };
  }

  private static boolean hasRoutes(ClusterState state) {
    return state.routedHosts().findAny().isPresent();
  }

  /** Starts, wakes up or stops the worker to match the routes and this manager's leadership. */
  public synchronized void reconcile() {
    boolean active = !closed && store.leadership().view().isSelf() && hasRoutes(store.state());
    if (loop == null) {
      loop = active ? new Loop() : null;
    } else if (active) {
      loop.wakeUps.release();
    } else {
      loop.thread.interrupt();
      loop = null;
    }
  }

  @Override
  public synchronized void close() {
    closed = true;
    reconcile();
  }

  private final class Loop {
    private final Semaphore wakeUps = new Semaphore(0);

    /** The jobs by host. Only the loop's thread uses this map. */
    private final Map<String, RemoteJob> remoteJobs = new HashMap<>();

    private final Thread thread = Thread.ofVirtual().name("skep-certificates").start(this::run);

    private void run() {
      try {
        while (true) {
          wakeUps.drainPermits();
          Duration idle;
          try {
            idle = performDueSteps();
          } catch (ExecutionException | RuntimeException e) {
            pauseAfter(e);
            continue;
          }
          var _ = wakeUps.tryAcquire(idle.toMillis() + 1, TimeUnit.MILLISECONDS);
        }
      } catch (InterruptedException e) {
        LOG.debug("stopped managing certificates");
      } finally {
        remoteJobs.values().forEach(job -> job.thread.interrupt());
      }
    }

    /** Returns the time until the next step is due. */
    private Duration performDueSteps() throws InterruptedException, ExecutionException {
      // The state is read afterward, so it includes the results of these jobs. A new leader also
      // needs the latest state, or it could repeat an order of its predecessor.
      remoteJobs.values().removeIf(job -> job.finished);
      ClusterState state = store.latest().toCompletableFuture().get();
      remoteJobs.entrySet().removeIf(entry -> entry.getValue().cancelIfOutdated(state));
      Agenda agenda = CertificatePlanner.plan(state, context.clock().instant());
      for (Step step : agenda.steps()) {
        if (remoteJobs.containsKey(step.host())) {
          continue;
        }
        if (!step.action().isRemote()) {
          new CertificateJob(context, state, step.host()).run(step.action());
        } else if (remoteJobs.size() < MAX_REMOTE_JOBS) {
          remoteJobs.put(step.host(), new RemoteJob(state, step, wakeUps));
        }
      }
      return agenda
          .wakeAt()
          .map(time -> Duration.between(context.clock().instant(), time))
          .filter(delay -> delay.compareTo(MAX_IDLE) < 0)
          .orElse(MAX_IDLE);
    }
  }

  private final class RemoteJob {
    private final String host;
    private final Optional<String> source;
    private final Thread thread;
    private volatile boolean finished;

    RemoteJob(ClusterState state, Step step, Semaphore wakeUps) {
      host = step.host();
      source = CertificateSource.of(state, host);
      thread =
          Thread.ofVirtual()
              .name("skep-acme")
              .start(() -> {
                try {
                  run(state, step);
                } catch (InterruptedException e) {
                  LOG.debug("canceled the ACME requests for {}", step.host());
                } finally {
                  finished = true;
                  wakeUps.release();
                }
              });
    }

    private void run(ClusterState state, Step step) throws InterruptedException {
      try {
        new CertificateJob(context, state, step.host()).run(step.action());
      } catch (ExecutionException | RuntimeException e) {
        pauseAfter(e);
      }
    }

    boolean cancelIfOutdated(ClusterState state) {
      boolean outdated = !CertificateSource.of(state, host).equals(source);
      if (outdated) {
        thread.interrupt();
      }
      return outdated;
    }
  }

  private static void pauseAfter(Exception failure) throws InterruptedException {
    if (Futures.unwrap(failure) instanceof StoreException cause) {
      LOG.warn("cannot update certificates; will retry: {}", cause.getMessage());
    } else {
      LOG.error("failed to update certificates; will retry", failure);
    }
    Thread.sleep(ERROR_DELAY);
  }
}
