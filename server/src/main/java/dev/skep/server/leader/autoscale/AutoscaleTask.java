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
import dev.skep.api.value.TaskState;
import dev.skep.api.wire.rest.AutoscaleView;
import dev.skep.controllers.autoscale.AutoscalePlanner;
import dev.skep.controllers.autoscale.ObservedLoad;
import dev.skep.server.leader.runtime.LeaderTask;
import dev.skep.server.leader.runtime.NextStep;
import dev.skep.server.leader.runtime.TermContext;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import org.jspecify.annotations.Nullable;

/**
 * Runs an autoscaling round every {@link AutoscalePlanner#INTERVAL} while a service is autoscaled.
 * This class is thread-safe.
 */
public final class AutoscaleTask implements LeaderTask<AutoscaleTask.Scope> {
  /** The single key, because one round queries each node once for all services. */
  public enum Scope {
    SERVICES
  }

  private final LoadSource source;
  private final InstantSource clock;
  private final Duration interval;
  private volatile Runnable keysChanged = () -> {};
  private volatile @Nullable Rounds latest;

  /**
   * @param clock the cluster's clock
   */
  public AutoscaleTask(LoadSource source, InstantSource clock) {
    this(source, clock, AutoscalePlanner.INTERVAL);
  }

  AutoscaleTask(LoadSource source, InstantSource clock, Duration interval) {
    this.source = source;
    this.clock = clock;
    this.interval = interval;
  }

  @Override
  public String name() {
    return "autoscale";
  }

  @Override
  public Set<Scope> keys(ClusterState state) {
    return state.activeSpecs().anyMatch(spec -> spec.autoscale() != null)
        ? Set.of(Scope.SERVICES)
        : Set.of();
  }

  /**
   * Reports only the changes that can add the key. Each round checks whether the key has ended, so
   * that other services do not cause a scan of all specs.
   */
  @Override
  public boolean affects(Change change, ClusterState state) {
    return change.resource() instanceof ServiceRevision revision
        && revision.spec().autoscale() != null;
  }

  @Override
  public void onKeysChanged(Runnable callback) {
    keysChanged = callback;
  }

  @Override
  public Activity start(Scope key, TermContext context) {
    Rounds rounds = new Rounds(context, source, clock);
    latest = rounds;
    return new Activity() {
      // The delay comes first, so that the nodes can connect to a new leader.
      private long lastRoundNanos = System.nanoTime();

      @Override
      public NextStep step() throws InterruptedException {
        Duration remaining = interval.minusNanos(System.nanoTime() - lastRoundNanos);
        if (remaining.isPositive()) {
          return NextStep.after(remaining);
        }
        try {
          rounds.run();
        } finally {
          lastRoundNanos = System.nanoTime();
        }
        keysChanged.run();
        return NextStep.after(interval);
      }
    };
  }

  /** Returns the status of a service, or empty if no decision has been made for it in this term. */
  public Optional<AutoscaleView> status(Id service) {
    return Optional.ofNullable(latest)
        .filter(rounds -> rounds.context.isActive())
        .flatMap(rounds -> rounds.status(service));
  }

  /** The rounds of one leader. Its memory is discarded when the leadership ends. */
  static final class Rounds {
    private final TermContext context;
    private final LoadCollector collector;
    private final InstantSource clock;
    private final Map<Id, ServiceAutoscaler> services = new ConcurrentHashMap<>();

    /** An autoscaled service at the start of a round. */
    private record Target(Service service, ServiceSpec spec, List<Task> serving) {}

    Rounds(TermContext context, LoadSource source, InstantSource clock) {
      this.context = context;
      this.collector = new LoadCollector(source);
      this.clock = clock;
    }

    /** Measures all autoscaled services and carries out the decisions. This method blocks. */
    void run() throws InterruptedException {
      ClusterState state = context.state();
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
            .computeIfAbsent(target.service().id(), _ -> new ServiceAutoscaler(context))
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
