package dev.skep.agent.docker;

import static dev.skep.agent.docker.EngineModel.orEmpty;

import com.github.dockerjava.api.command.EventsCmd;
import com.github.dockerjava.api.model.Event;
import com.github.dockerjava.api.model.EventActor;
import com.github.dockerjava.api.model.EventType;
import dev.skep.agent.runtime.ContainerRuntime.Watch;
import dev.skep.agent.runtime.ContainerRuntime.Watcher;
import dev.skep.agent.runtime.RuntimeFailure;
import dev.skep.api.Id;
import dev.skep.api.util.Backoff;
import java.time.Duration;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.locks.LockSupport;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Subscribes to the engine's event stream and reconnects when it ends. It requests a full resync
 * after every connection, because events may have been missed while it was disconnected.
 */
final class EngineEvents implements Watch {
  private static final Logger LOG = LoggerFactory.getLogger(EngineEvents.class);

  /** The maximum delay is short so that an engine restart is detected promptly. */
  private static final Backoff BACKOFF = new Backoff(Duration.ofMillis(100), Duration.ofSeconds(2));

  private static final String START = "start";
  private static final String KILL = "kill";
  private static final String OOM = "oom";
  private static final String SIGTERM = "15";

  /**
   * The container events that can change a task's state. Without this filter, health check events
   * would flood the stream.
   */
  private static final String[] ACTIONS = {
    START, KILL, OOM, "die", "destroy", "rename", "health_status", "pause", "unpause"
  };

  /** SIGHUP, SIGUSR1 and SIGUSR2, which usually make a process reload instead of stop. */
  private static final Set<String> RELOAD_SIGNALS = Set.of("1", "10", "12");

  private final DockerEngine engine;
  private final UnaryOperator<EventsCmd> filters;
  private final Runnable resync;
  private final BiConsumer<String, Map<String, String>> eventListener;
  private final Thread thread;
  private volatile boolean closed;

  /** Failures since the last successful connection. */
  private final AtomicLong failures = new AtomicLong();

  /**
   * Creates a subscription and starts it immediately.
   *
   * @param filters adds the event filters to the command
   * @param resync called after every connection
   * @param eventListener called with each event's action and attributes, such as the container's
   *     labels
   */
  EngineEvents(
      DockerEngine engine,
      UnaryOperator<EventsCmd> filters,
      Runnable resync,
      BiConsumer<String, Map<String, String>> eventListener) {
    this.engine = engine;
    this.filters = filters;
    this.resync = resync;
    this.eventListener = eventListener;
    this.thread = Thread.ofVirtual().name("engine-events").start(this::streamEvents);
  }

  /**
   * Subscribes to events for the containers of a node's tasks.
   *
   * @param onConnected called before the resync on every connection, because the engine may have
   *     been replaced
   */
  static EngineEvents forTasks(
      DockerEngine engine, Id node, Runnable onConnected, Watcher watcher) {
    return new EngineEvents(
        engine,
        events ->
            events
                .withEventTypeFilter(EventType.CONTAINER)
                .withEventFilter(ACTIONS)
                .withLabelFilter(Labels.filter(node)),
        () -> {
          onConnected.run();
          watcher.onEventsLost();
        },
        (action, attributes) -> {
          @Nullable String task = attributes.get(Labels.TASK_ID);
          if (action.equals(OOM)) {
            notifyWatcher(watcher::onOutOfMemory, task);
          } else if (!action.equals(KILL)) {
            notifyWatcher(action.equals(START) ? watcher::onStarted : watcher::onChanged, task);
          } else if (!RELOAD_SIGNALS.contains(attributes.getOrDefault("signal", ""))) {
            notifyWatcher(watcher::onSignaled, task);
          }
        });
  }

  /** Subscribes to reloads of the engine's configuration, and to changes of its plugins. */
  static EngineEvents forReloads(DockerEngine engine, Runnable onReloaded) {
    return new EngineEvents(
        engine,
        events ->
            events
                .withEventTypeFilter(EventType.DAEMON, EventType.PLUGIN)
                .withEventFilter("reload", "enable", "disable", "remove"),
        onReloaded,
        (_, _) -> onReloaded.run());
  }

  /** Subscribes to the creation and removal of volumes. */
  static EngineEvents forVolumes(DockerEngine engine, Runnable onChanged) {
    return new EngineEvents(
        engine,
        events ->
            events
                .withEventTypeFilter(EventType.VOLUME)
                .withEventFilter("create", "destroy", "prune"),
        onChanged,
        (_, _) -> onChanged.run());
  }

  /**
   * Subscribes to the start and end of the containers that protect volumes.
   *
   * @param onStopping called with the name of a container that {@code docker stop} has signaled,
   *     before {@code onChanged}
   */
  static EngineEvents forVolumeGuard(
      DockerEngine engine, Consumer<String> onStopping, Runnable onChanged) {
    return new EngineEvents(
        engine,
        events ->
            events
                .withEventTypeFilter(EventType.CONTAINER)
                .withEventFilter(START, KILL, "die")
                .withLabelFilter(PauseContainers.LABEL + "=" + PauseContainers.Role.GUARD.label()),
        onChanged,
        (action, attributes) -> {
          if (action.equals(KILL) && SIGTERM.equals(attributes.get("signal"))) {
            onStopping.accept(attributes.getOrDefault("name", ""));
          }
          onChanged.run();
        });
  }

  private static void notifyWatcher(Consumer<Id> watcher, @Nullable String task) {
    if (task == null) {
      return;
    }
    try {
      watcher.accept(Id.parse(task));
    } catch (IllegalArgumentException e) {
      LOG.debug("ignoring event for a container with an invalid task ID label: {}", task);
    }
  }

  @Override
  public void close() {
    closed = true;
    thread.interrupt();
  }

  private void streamEvents() {
    while (!closed) {
      try {
        engine.stream(
            docker -> filters.apply(docker.eventsCmd()),
            DockerEngine.NO_IDLE_TIMEOUT,
            this::onConnected,
            this::onEvent);
      } catch (InterruptedException e) {
        return;
      } catch (RuntimeFailure | RuntimeException e) {
        LOG.debug("engine event stream failed", e);
      }
      LockSupport.parkNanos(BACKOFF.delayAfter(failures.incrementAndGet()).toNanos());
    }
  }

  private void onConnected() {
    failures.set(0);
    runIfOpen(resync);
  }

  private void onEvent(Event event) {
    @Nullable EventActor actor = event.getActor();
    Map<String, String> attributes = actor == null ? Map.of() : orEmpty(actor.getAttributes());
    runIfOpen(() -> eventListener.accept(orEmpty(event.getAction()), attributes));
  }

  private void runIfOpen(Runnable listener) {
    if (!closed) {
      listener.run();
    }
  }
}
