package dev.skep.agent.docker;

import com.github.dockerjava.api.command.ExecCreateCmd;
import com.github.dockerjava.api.command.InspectExecResponse;
import com.github.dockerjava.api.model.Frame;
import dev.skep.agent.runtime.ContainerRunner.Exit;
import dev.skep.agent.runtime.RuntimeFailure;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.Consumer;
import java.util.function.UnaryOperator;

/**
 * A command in a running container.
 *
 * @param id the engine's ID for the exec
 */
record ContainerExec(DockerEngine engine, String id) {
  private static final Duration POLL_INTERVAL = Duration.ofMillis(100);

  /** Creates an exec without starting it. */
  static ContainerExec create(
      DockerEngine engine,
      String container,
      List<String> command,
      Map<String, String> environment,
      UnaryOperator<ExecCreateCmd> options)
      throws RuntimeFailure {
    List<String> variables =
        environment.entrySet().stream().map(it -> it.getKey() + "=" + it.getValue()).toList();
    String id =
        engine
            .create(docker ->
                options
                    .apply(docker.execCreateCmd(container))
                    .withAttachStdout(true)
                    .withAttachStderr(true)
                    .withCmd(command.toArray(String[]::new))
                    .withEnv(variables))
            .getId();
    return new ContainerExec(engine, id);
  }

  /**
   * Starts the command, and returns its exit code, or {@link Exit#TIMED_OUT} if it is still
   * running.
   */
  int run(Duration timeout, Consumer<Frame> output) throws RuntimeFailure {
    return within(
        timeout,
        () -> {
          engine.stream(
              docker -> docker.execStartCmd(id), DockerEngine.NO_IDLE_TIMEOUT, () -> {}, output);
          // The output can end before the command, which may have redirected it.
          return exitCode();
        });
  }

  /** Like {@link #run}, for a command that has been started. */
  int await(Duration timeout) throws RuntimeFailure {
    return within(timeout, this::exitCode);
  }

  /** Returns the state of the command, or empty if it is not running. */
  Optional<InspectExecResponse> inspectIfRunning() throws RuntimeFailure {
    return engine
        .find(docker -> docker.inspectExecCmd(id))
        .filter(it -> Boolean.TRUE.equals(it.isRunning()));
  }

  private static int within(Duration timeout, Callable<Integer> wait) throws RuntimeFailure {
    FutureTask<Integer> result = new FutureTask<>(wait);
    Thread.startVirtualThread(result);
    try {
      return result.get(timeout.toNanos(), TimeUnit.NANOSECONDS);
    } catch (TimeoutException e) {
      return Exit.TIMED_OUT;
    } catch (ExecutionException e) {
      if (e.getCause() instanceof RuntimeFailure failure) {
        throw failure;
      }
      throw new IllegalStateException(e);
    } catch (InterruptedException e) {
      throw DockerContainerRunner.interrupted(e);
    } finally {
      result.cancel(true);
    }
  }

  private int exitCode() throws RuntimeFailure, InterruptedException {
    while (true) {
      var status =
          engine
              .find(docker -> docker.inspectExecCmd(id))
              .orElseThrow(() ->
                  new RuntimeFailure.Unavailable(
                      "the container was stopped, or the engine restarted"));
      if (!Boolean.TRUE.equals(status.isRunning()) && status.getExitCodeLong() != null) {
        return status.getExitCodeLong().intValue();
      }
      Thread.sleep(POLL_INTERVAL);
    }
  }
}
