package dev.skep.server.leader.autoscale;

import dev.skep.api.Id;
import dev.skep.api.model.Autoscale;
import dev.skep.api.model.ProxyService;
import dev.skep.api.model.Service;
import dev.skep.api.model.ServiceRevision;
import dev.skep.api.model.ServiceSpec;
import dev.skep.api.model.Task;
import dev.skep.api.state.Change;
import dev.skep.api.state.ClusterState;
import dev.skep.api.store.CommitResult;
import dev.skep.api.store.Store;
import dev.skep.api.store.StoreException;
import dev.skep.api.util.Futures;
import dev.skep.api.value.TaskState;
import dev.skep.api.wire.rest.AutoscaleView;
import dev.skep.controllers.autoscale.AutoscalePlanner;
import dev.skep.controllers.autoscale.ObservedLoad;
import dev.skep.server.cluster.store.ClusterAccess;
import java.time.Instant;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutionException;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Runs an autoscaling round every {@link AutoscalePlanner#INTERVAL} while this manager is the
 * leader. Without autoscaled services, it has no thread. This class is thread-safe.
 */
public final class AutoscaleWorker implements AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(AutoscaleWorker.class);

  private final ClusterAccess cluster;
  private final LoadSource source;
  private final InstantSource clock;
  private @Nullable Loop loop;
  private boolean closed;

  /** Creates a worker that starts on the first call of {@link #reconcile}. */
  public AutoscaleWorker(ClusterAccess cluster, LoadSource source, InstantSource clock) {
    this.cluster = cluster;
    this.source = source;
    this.clock = clock;
  }

  /** Starts the worker if a commit adds the first autoscaled service or starts a term. */
  public synchronized void committed(CommitResult committed) {
    if (loop == null
        && committed.changes().stream()
            .anyMatch(change ->
                change instanceof Change.TermStarted
                    || (change.resource() instanceof ServiceRevision revision
                        && revision.spec().autoscale() != null))) {
      reconcile();
    }
  }

  /** Starts or stops the worker to match the services and this manager's leadership. */
  public synchronized void reconcile() {
    Store store = cluster.store();
    boolean active =
        !closed
            && store.leadership().view().isSelf()
            && store.state().activeSpecs().anyMatch(spec -> spec.autoscale() != null);
    if (active && loop == null) {
      loop = new Loop(new Rounds(cluster, source, clock));
    } else if (!active && loop != null) {
      loop.thread.interrupt();
      loop = null;
    }
  }

  /** Returns the status of a service, or empty if this manager has made no decision for it. */
  public synchronized Optional<AutoscaleView> status(Id service) {
    return loop == null ? Optional.empty() : loop.rounds.status(service);
  }

  @Override
  public synchronized void close() {
    closed = true;
    reconcile();
  }

  private final class Loop {
    private final Rounds rounds;
    private final Thread thread;

    Loop(Rounds rounds) {
      this.rounds = rounds;
      thread = Thread.ofVirtual().name("skep-autoscaler").start(this::run);
    }

    private void run() {
      try {
        while (true) {
          // The delay comes first, so that the nodes can connect to a new leader.
          Thread.sleep(AutoscalePlanner.INTERVAL);
          try {
            rounds.run();
          } catch (ExecutionException | RuntimeException e) {
            if (Futures.unwrap(e) instanceof StoreException cause) {
              LOG.warn("cannot autoscale; will retry: {}", cause.getMessage());
            } else {
              LOG.error("failed to autoscale; will retry", e);
            }
          }
          reconcile();
        }
      } catch (InterruptedException e) {
        LOG.debug("stopped autoscaling");
      }
    }
  }

  /** The rounds of one leader. Its memory is discarded when the leadership ends. */
  static final class Rounds {
    private final ClusterAccess cluster;
    private final LoadCollector collector;
    private final InstantSource clock;
    private final Map<Id, ServiceAutoscaler> services = new ConcurrentHashMap<>();

    /** An autoscaled service at the start of a round. */
    private record Target(Service service, ServiceSpec spec, List<Task> serving) {}

    Rounds(ClusterAccess cluster, LoadSource source, InstantSource clock) {
      this.cluster = cluster;
      this.collector = new LoadCollector(source);
      this.clock = clock;
    }

    /** Measures all autoscaled services and carries out the decisions. This method blocks. */
    void run() throws InterruptedException, ExecutionException {
      ClusterState state = cluster.store().state();
      Map<Id, Target> targets = new HashMap<>();
      List<Task> measured = new ArrayList<>();
      boolean needsRequests = false;
      for (Service service : state.activeServices().toList()) {
        ServiceSpec spec = state.spec(service.id()).orElseThrow();
        @Nullable Autoscale settings = spec.autoscale();
        if (settings != null) {
          List<Task> serving = AutoscalePlanner.servingTasks(state, service.id());
          targets.put(service.id(), new Target(service, spec, serving));
          if (settings.cpuPercent() > 0 || settings.memoryPercent() > 0) {
            measured.addAll(serving);
          }
          needsRequests |= settings.requestsPerSecond() > 0;
        }
      }
      services.keySet().retainAll(targets.keySet());
      ObservedLoad load = collector.collect(measured, needsRequests ? proxies(state) : List.of());
      Instant now = clock.instant();
      for (Target target : targets.values()) {
        services
            .computeIfAbsent(target.service().id(), _ -> new ServiceAutoscaler(cluster))
            .run(target.service(), target.spec(), target.serving(), load, now);
      }
    }

    private static List<Task> proxies(ClusterState state) {
      return state.serviceByName(ProxyService.NAME).stream()
          .flatMap(proxy -> state.tasksOfService(proxy.id()))
          .filter(task -> task.state() == TaskState.RUNNING && task.shouldRun())
          .toList();
    }

    Optional<AutoscaleView> status(Id service) {
      return Optional.ofNullable(services.get(service)).flatMap(ServiceAutoscaler::status);
    }
  }
}
