package dev.skep.server.ops.containers;

import static java.lang.Boolean.TRUE;
import static java.net.HttpURLConnection.HTTP_CONFLICT;
import static java.net.HttpURLConnection.HTTP_NOT_FOUND;
import static java.net.HttpURLConnection.HTTP_UNAVAILABLE;

import com.github.dockerjava.api.DockerClient;
import com.github.dockerjava.api.command.SyncDockerCmd;
import dev.skep.admission.decision.RejectedException;
import dev.skep.admission.decision.Rejection;
import dev.skep.agent.docker.DockerEngine;
import dev.skep.agent.docker.EngineApiException;
import dev.skep.agent.runtime.RuntimeFailure;
import dev.skep.api.wire.rest.ExecRequest;
import dev.skep.api.wire.rest.ExecView;
import dev.skep.server.cluster.tunnel.UnreachableException;
import dev.skep.server.engineproxy.EngineAddress;
import java.time.Duration;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/** Runs the exec commands of the engine client without blocking the caller. */
public final class EngineExecClient {
  /** Timeout for engine requests. A busy engine can take several seconds to respond. */
  private static final Duration TIMEOUT = Duration.ofSeconds(30);

  private EngineExecClient() {}

  /** Creates an exec instance. The command does not run until a client connects to start it. */
  public static CompletionStage<ExecView> createExec(
      EngineAddress engine, String containerId, ExecRequest request) {
    return call(
            engine,
            docker ->
                docker
                    .execCreateCmd(containerId)
                    .withAttachStdin(request.input())
                    .withAttachStdout(true)
                    .withAttachStderr(true)
                    .withTty(request.terminal())
                    .withCmd(request.command().toArray(String[]::new))
                    .withUser(request.user())
                    .withWorkingDir(request.directory())
                    .withEnv(request.environment()))
        .thenApply(created -> new ExecView(created.getId(), false, 0));
  }

  /** Returns the status of an exec instance. The exit code is 0 while the command is running. */
  public static CompletionStage<ExecView> inspectExec(EngineAddress engine, String execId) {
    return call(engine, docker -> docker.inspectExecCmd(execId))
        .thenApply(exec ->
            new ExecView(execId, TRUE.equals(exec.isRunning()), orZero(exec.getExitCodeLong())));
  }

  /** Returns the status of a container's main process, with the ID of the container. */
  public static CompletionStage<ExecView> inspectProcess(EngineAddress engine, String containerId) {
    return call(engine, docker -> docker.inspectContainerCmd(containerId))
        .thenApply(container ->
            new ExecView(
                containerId,
                TRUE.equals(container.getState().getRunning()),
                orZero(container.getState().getExitCodeLong())));
  }

  /** Sends SIGKILL to a container. Succeeds if the container has already exited or was removed. */
  public static CompletionStage<?> kill(EngineAddress address, String containerId) {
    return withEngine(
        address,
        engine -> {
          engine.run(docker -> docker.killContainerCmd(containerId), HTTP_NOT_FOUND, HTTP_CONFLICT);
          return containerId;
        });
  }

  /** Returns the path prefix of the API version for a request that is relayed to an engine. */
  public static CompletionStage<String> versionPrefix(EngineAddress engine) {
    return withEngine(engine, DockerEngine::versionPrefix);
  }

  /** Returns the host process of an exec instance. */
  static CompletionStage<TerminalHangup.ExecProcess> inspectExecProcess(
      EngineAddress engine, String execId) {
    return call(engine, docker -> docker.inspectExecCmd(execId))
        .thenApply(exec ->
            new TerminalHangup.ExecProcess(
                TRUE.equals(exec.isRunning()) ? orZero(exec.getPidLong()) : 0,
                exec.getProcessConfig() != null && TRUE.equals(exec.getProcessConfig().isTty()),
                Objects.requireNonNullElse(exec.getContainerID(), "")));
  }

  /** Returns the host PID of a container's main process, or 0 if the container is not running. */
  static CompletionStage<Integer> containerPid(EngineAddress engine, String containerId) {
    return call(engine, docker -> docker.inspectContainerCmd(containerId))
        .thenApply(container -> orZero(container.getState().getPidLong()));
  }

  private static int orZero(@Nullable Long value) {
    return value == null ? 0 : value.intValue();
  }

  private static <T> CompletionStage<T> call(
      EngineAddress address, Function<DockerClient, SyncDockerCmd<T>> command) {
    return withEngine(address, engine -> engine.query(command));
  }

  private interface EngineCall<T> {
    T run(DockerEngine engine) throws RuntimeFailure;
  }

  /** Each call has its own client, so that no connection outlives the tunnel to a node. */
  private static <T> CompletionStage<T> withEngine(EngineAddress address, EngineCall<T> call) {
    return CompletableFuture.supplyAsync(
        () -> {
          try (DockerEngine engine =
              new DockerEngine(address.toUri(), new DockerEngine.Timeouts(TIMEOUT, TIMEOUT))) {
            return call.run(engine);
          } catch (RuntimeFailure e) {
            String message = EngineApiException.messageOf(e);
            int status = EngineApiException.statusOf(e);
            if (status == 0 && address.isTunnel() && e instanceof RuntimeFailure.Unavailable) {
              message = address.noResponseMessage();
            }
            throw status == 0 || status == HTTP_UNAVAILABLE
                ? new UnreachableException(message)
                : new RejectedException(new Rejection.FailedPrecondition(message));
          }
        },
        Thread::startVirtualThread);
  }
}
