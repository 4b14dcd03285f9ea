package dev.skep.server.ops.logs;

import com.github.dockerjava.api.command.HealthState;
import com.github.dockerjava.api.command.HealthStateLog;
import com.github.dockerjava.api.command.InspectContainerResponse;
import dev.skep.agent.docker.DockerEngine;
import dev.skep.agent.docker.EngineApiException;
import dev.skep.agent.runtime.RuntimeFailure;
import dev.skep.api.Id;
import dev.skep.api.model.Task;
import dev.skep.api.state.ClusterState;
import dev.skep.api.util.Futures;
import dev.skep.api.value.ContainerId;
import dev.skep.api.wire.rest.TaskFailureView;
import dev.skep.server.engineproxy.EngineAddress;
import dev.skep.server.engineproxy.EngineAddressResolver;
import io.vertx.core.buffer.Buffer;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Reads the cause of one task's failure from the Docker Engine of its node. A node keeps the
 * container of a terminated task until the task is deleted.
 */
final class TaskFailureReader {
  /** Timeout for all requests to the node. The task's error is returned even if it expires. */
  private static final Duration TIMEOUT = Duration.ofSeconds(5);

  private static final LogQuery LAST_LINES =
      new LogQuery(
          true,
          true,
          false,
          Optional.empty(),
          Optional.empty(),
          OptionalLong.of(OutputExcerpt.MAX_LINES),
          false);

  private final String error;
  private final OutputExcerpt log = new OutputExcerpt();
  private volatile String healthOutput = "";

  private TaskFailureReader(String error) {
    this.error = error;
  }

  /** Returns the cause of a task's failure. Problems with the node are reported in the note. */
  static CompletionStage<TaskFailureView> read(
      EngineAddressResolver engines, ClusterState state, Task task) {
    TaskFailureReader reader = new TaskFailureReader(task.status().error());
    @Nullable Id node = task.node();
    Task.@Nullable ContainerStatus container = task.status().container();
    if (node == null || container == null) {
      return CompletableFuture.completedStage(reader.result("the task has no container"));
    }
    LoggedTask logged = LoggedTask.of(state, task, node);
    Optional<String> unreachable = LogGap.NodeUnreachable.reason(state, node);
    if (unreachable.isPresent()) {
      return CompletableFuture.completedStage(reader.result(unreadable(logged, unreachable.get())));
    }
    boolean tty =
        state
            .serviceRevision(task.revision())
            .filter(revision -> revision.spec().task().container().tty())
            .isPresent();
    CompletableFuture<String> note = new CompletableFuture<>();
    Thread thread =
        Thread.startVirtualThread(
            () -> note.complete(reader.fetch(engines, logged, container.id(), tty)));
    return note.completeOnTimeout(
            unreadable(logged, "the engine is not responding"),
            TIMEOUT.toMillis(),
            TimeUnit.MILLISECONDS)
        .thenApply(text -> {
          thread.interrupt();
          return reader.result(text);
        });
  }

  /** Fetches the details. Returns the reason why some are missing, or an empty string. */
  private String fetch(
      EngineAddressResolver engines, LoggedTask task, ContainerId container, boolean tty) {
    try {
      EngineAddress address = engines.addressOf(task.node()).toCompletableFuture().get();
      try (DockerEngine engine =
          new DockerEngine(address.toUri(), DockerEngine.Timeouts.defaults())) {
        Optional<InspectContainerResponse> inspection =
            engine.find(docker -> docker.inspectContainerCmd(container.toString()));
        if (inspection.isEmpty()) {
          return "the container has been removed from " + task.host();
        }
        @Nullable HealthState health = inspection.get().getState().getHealth();
        healthOutput = healthOutput(health);
        readLog(engine, container, new LogDecoder(task, !tty, false));
        return health != null && "starting".equals(health.getStatus()) && healthOutput.isEmpty()
            ? "the health check's output is available after the Docker Engine's first check;"
                + " set a shorter 'interval' to see it sooner"
            : "";
      }
    } catch (RuntimeFailure e) {
      return unreadable(task, EngineApiException.messageOf(e));
    } catch (ExecutionException e) {
      return unreadable(task, String.valueOf(Futures.unwrap(e).getMessage()));
    } catch (InterruptedException | LogDecoder.InvalidLogStreamException e) {
      return unreadable(task, String.valueOf(e.getMessage()));
    }
  }

  private void readLog(DockerEngine engine, ContainerId container, LogDecoder decoder)
      throws RuntimeFailure {
    engine.download(
        LAST_LINES.path(container),
        () -> {},
        chunk -> {
          decoder.feed(Buffer.buffer(chunk));
          addLines(decoder::next);
        });
    addLines(decoder::nextAfterEnd);
  }

  private void addLines(Supplier<Optional<LogLine>> lines) {
    Stream.generate(lines)
        .takeWhile(Optional::isPresent)
        .flatMap(Optional::stream)
        .filter(line -> !line.continued())
        .forEach(line -> log.add(line.text().toString()));
  }

  /**
   * Returns the output of the most recent of the trailing failed checks that printed something. The
   * very last check can be silent because it was killed together with the container.
   */
  private static String healthOutput(@Nullable HealthState health) {
    List<HealthStateLog> checks =
        health == null || health.getLog() == null ? List.of() : health.getLog();
    List<HealthStateLog> failed =
        checks.reversed().stream()
            .takeWhile(check -> check.getExitCodeLong() != null && check.getExitCodeLong() != 0)
            .toList();
    return failed.stream()
        .map(check -> check.getOutput() == null ? "" : OutputExcerpt.of(check.getOutput()))
        .filter(output -> !output.isEmpty())
        .findFirst()
        .orElse(
            failed.isEmpty()
                ? ""
                : "(no output, exit code " + failed.getLast().getExitCodeLong() + ")");
  }

  private static String unreadable(LoggedTask task, String reason) {
    return new LogGap.Unreadable(task, OutputExcerpt.of(reason)).message();
  }

  private TaskFailureView result(String note) {
    return new TaskFailureView(error, healthOutput, log.lines(), note);
  }
}
