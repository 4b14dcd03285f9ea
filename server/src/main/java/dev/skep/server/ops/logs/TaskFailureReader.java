package dev.skep.server.ops.logs;

import static java.net.HttpURLConnection.HTTP_NOT_FOUND;

import com.github.dockerjava.api.command.HealthState;
import com.github.dockerjava.api.command.InspectContainerResponse;
import dev.skep.agent.docker.ContainerLogs;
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
 * Reads the cause of one task's failure from the Docker Engine of its node, or from the node's
 * archive if the container has been removed.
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
      EngineAddressResolver engines, EngineAddressResolver daemons, ClusterState state, Task task) {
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
    return reader.run(logged, () -> reader.fetch(engines, daemons, logged, container.id(), tty));
  }

  /** Returns the cause of the failure that is recorded with an archived log. */
  static CompletionStage<TaskFailureView> readArchived(
      EngineAddressResolver daemons, LogListing.Entry entry) {
    TaskFailureReader reader = new TaskFailureReader(OutputExcerpt.of(entry.log().error()));
    reader.healthOutput = OutputExcerpt.of(entry.log().healthOutput());
    return reader.run(
        entry.task(), () -> reader.fetchArchived(daemons, entry.task(), entry.log().container()));
  }

  /** Fetches the details. Returns the reason why some are missing, or an empty string. */
  @FunctionalInterface
  private interface Fetch {
    String run() throws RuntimeFailure, ExecutionException, InterruptedException;
  }

  private CompletionStage<TaskFailureView> run(LoggedTask logged, Fetch fetch) {
    CompletableFuture<String> note = new CompletableFuture<>();
    Thread thread = Thread.startVirtualThread(() -> note.complete(noteOf(logged, fetch)));
    return note.completeOnTimeout(
            unreadable(logged, "the engine is not responding"),
            TIMEOUT.toMillis(),
            TimeUnit.MILLISECONDS)
        .thenApply(text -> {
          thread.interrupt();
          return result(text);
        });
  }

  private String fetch(
      EngineAddressResolver engines,
      EngineAddressResolver daemons,
      LoggedTask task,
      ContainerId container,
      boolean tty)
      throws RuntimeFailure, ExecutionException, InterruptedException {
    EngineAddress address = engines.addressOf(task.node()).toCompletableFuture().get();
    try (DockerEngine engine =
        new DockerEngine(address.toUri(), DockerEngine.Timeouts.defaults())) {
      Optional<InspectContainerResponse> inspection =
          engine.find(docker -> docker.inspectContainerCmd(container.toString()));
      if (inspection.isEmpty()) {
        return fetchArchived(daemons, task, container.toString());
      }
      @Nullable HealthState health = inspection.get().getState().getHealth();
      healthOutput = OutputExcerpt.of(ContainerLogs.healthOutput(health));
      readLog(engine, LAST_LINES.path(container), new LogDecoder(task, !tty, false));
      return health != null && "starting".equals(health.getStatus()) && healthOutput.isEmpty()
          ? "the health check's output is available after the Docker Engine's first check;"
              + " set a shorter 'interval' to see it sooner"
          : "";
    }
  }

  private String fetchArchived(EngineAddressResolver daemons, LoggedTask task, String container)
      throws RuntimeFailure, ExecutionException, InterruptedException {
    EngineAddress address = daemons.addressOf(task.node()).toCompletableFuture().get();
    try (DockerEngine daemon = DockerEngine.unversioned(address.toUri())) {
      readLog(daemon, LAST_LINES.nodePath(container), new LogDecoder(task, true, false));
      return "";
    } catch (RuntimeFailure.Rejected e) {
      if (EngineApiException.statusOf(e) == HTTP_NOT_FOUND) {
        return "the container has been removed from " + task.host();
      }
      throw e;
    }
  }

  private static String noteOf(LoggedTask task, Fetch fetch) {
    try {
      return fetch.run();
    } catch (RuntimeFailure e) {
      return unreadable(task, EngineApiException.messageOf(e));
    } catch (ExecutionException e) {
      return unreadable(task, String.valueOf(Futures.unwrap(e).getMessage()));
    } catch (InterruptedException | LogDecoder.InvalidLogStreamException e) {
      return unreadable(task, String.valueOf(e.getMessage()));
    }
  }

  private void readLog(DockerEngine engine, String path, LogDecoder decoder) throws RuntimeFailure {
    engine.download(
        path,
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

  private static String unreadable(LoggedTask task, String reason) {
    return new LogGap.Unreadable(task, OutputExcerpt.of(reason), false).message();
  }

  private TaskFailureView result(String note) {
    return new TaskFailureView(error, healthOutput, log.lines(), note);
  }
}
