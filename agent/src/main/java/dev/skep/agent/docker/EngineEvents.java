package dev.skep.agent.docker;

import dev.skep.agent.runtime.ContainerRuntime.Watch;
import dev.skep.agent.runtime.ContainerRuntime.Watcher;
import dev.skep.api.Id;
import dev.skep.api.tree.Tree;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.locks.LockSupport;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Follows events of the engine and connects again when the stream ends. After each connection it
 * asks for a look at everything, because what happened in between was not told.
 */
final class EngineEvents implements Watch {
  private static final Logger LOG = LoggerFactory.getLogger(EngineEvents.class);

  private static final Duration FIRST_RETRY = Duration.ofMillis(100);

  /** An engine that is back is noticed this much later at most. */
  private static final Duration LAST_RETRY = Duration.ofSeconds(2);

  private static final String START = "start";

  /** Of a container's events those that change a task; health checks would flood it otherwise. */
  private static final List<String> ACTIONS =
      List.of(START, "die", "destroy", "rename", "health_status");

  private final DockerEngine engine;
  private final EngineRequest request;
  private final Runnable lookAgain;
  private final BiConsumer<String, Map<String, String>> happened;
  private final Thread thread;
  private volatile boolean closed;

  /** Before the next connection; only the thread that follows uses it. */
  private Duration delay = FIRST_RETRY;

  /**
   * Begins at once.
   *
   * @param filters say which events, as the engine's API has them
   * @param lookAgain called after each connection
   * @param happened called with an event's action and its attributes, such as the labels of a
   *     container
   */
  EngineEvents(
      DockerEngine engine,
      Map<String, List<String>> filters,
      Runnable lookAgain,
      BiConsumer<String, Map<String, String>> happened) {
    this.engine = engine;
    this.request = EngineRequest.get("/events").withFilters(filters);
    this.lookAgain = lookAgain;
    this.happened = happened;
    this.thread = Thread.ofVirtual().name("engine-events").start(this::follow);
  }

  /**
   * Follows the containers of a node's tasks.
   *
   * @param connected called first after each connection, which may be to another engine
   */
  static EngineEvents ofTasks(DockerEngine engine, Id node, Runnable connected, Watcher watcher) {
    return new EngineEvents(
        engine,
        Map.of("type", List.of("container"), "event", ACTIONS, "label", Labels.filter(node)),
        () -> {
          connected.run();
          watcher.lookAgain();
        },
        (action, attributes) ->
            tell(
                action.equals(START) ? watcher::started : watcher::changed,
                attributes.get(Labels.TASK_ID)));
  }

  private static void tell(Consumer<Id> watcher, @Nullable String task) {
    if (task == null) {
      return;
    }
    try {
      watcher.accept(Id.parse(task));
    } catch (IllegalArgumentException e) {
      LOG.debug("an event of a container whose label is no task's id: {}", task);
    }
  }

  @Override
  public void close() {
    closed = true;
    thread.interrupt();
  }

  private void follow() {
    while (!closed) {
      delay = longer(delay);
      try {
        engine.follow(request, this::connected, this::heard);
      } catch (IOException | RuntimeException e) {
        LOG.debug("no events from the engine", e);
      }
      LockSupport.parkNanos(delay.toNanos());
    }
  }

  private void connected() {
    delay = FIRST_RETRY;
    whileOpen(lookAgain);
  }

  private void heard(Tree event) {
    whileOpen(() ->
        happened.accept(event.at("Action").text(), event.at("Actor").at("Attributes").pairs()));
  }

  private void whileOpen(Runnable listener) {
    if (!closed) {
      listener.run();
    }
    if (closed) {
      // The listener may have used up the interrupt that ends the stream.
      Thread.currentThread().interrupt();
    }
  }

  private static Duration longer(Duration delay) {
    Duration twice = delay.multipliedBy(2);
    return twice.compareTo(LAST_RETRY) < 0 ? twice : LAST_RETRY;
  }
}
