package dev.skep.cli.command.container;

import dev.skep.api.model.ReasonCode;
import dev.skep.api.wire.rest.ErrorResponse;
import dev.skep.api.wire.rest.ExecView;
import dev.skep.api.wire.rest.TaskView;
import dev.skep.cli.client.DaemonClient;
import dev.skep.cli.client.DaemonException;
import dev.skep.cli.client.HijackedConnection;
import dev.skep.cli.command.base.CliException;
import dev.skep.cli.command.base.ExitCode;
import dev.skep.cli.command.base.InteractiveTerminal;
import dev.skep.cli.command.base.Invocation;
import dev.skep.cli.command.base.Waiter;
import dev.skep.cli.progress.WaitStatus;
import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;

/** Runs the task of a one-off job, and renews the job until {@link #close} removes it. */
final class OneOffSession implements AutoCloseable {
  /** A sixth of the job's time to live, so that several renewals can fail. */
  private static final Duration RENEWAL_INTERVAL = Duration.ofSeconds(10);

  /** Most tasks are ready within this time, so the reasons for shorter waits are not printed. */
  private static final Duration QUIET_PERIOD = Duration.ofSeconds(3);

  private static final List<String> ENDED =
      List.of("complete", "shutdown", "failed", "rejected", "orphaned");

  /**
   * From this exit code on, a command could not be started or was killed, so it printed no error.
   */
  private static final int FIRST_RESERVED_EXIT_CODE = 126;

  /** With their interval, these polls last as long as the default stop grace period. */
  private static final int MAX_STOP_POLLS = 50;

  private static final Duration STOP_POLL_INTERVAL = Duration.ofMillis(200);

  private final DaemonClient daemon;
  private final ProcessStreams streams;
  private final Invocation invocation;
  private final String jobPath;
  private final Instant quietUntil;

  /** Whether the input is a file or a pipe, of which the command must not process only a part. */
  private final boolean redirected;

  private final CountDownLatch closed = new CountDownLatch(1);
  private String lastWait = "";
  private volatile Runnable afterRemoval = () -> {};

  /** How the output of the command ended. */
  private enum Output {
    COMPLETE,
    LOST,
    PIPE_CLOSED
  }

  OneOffSession(DaemonClient daemon, ProcessStreams streams, String job) {
    this.daemon = daemon;
    this.streams = streams;
    this.invocation = streams.invocation();
    this.jobPath = DaemonClient.servicePath(job);
    this.quietUntil = invocation.clock().instant().plus(QUIET_PERIOD);
    this.redirected = streams.interactive() && !InteractiveTerminal.isStdinTerminal();
  }

  /**
   * Attaches to the container before it starts, so that no output is lost. Returns the exit code.
   */
  int run(Waiter waiter) {
    // A slow reader of the output can block the other threads.
    Thread.ofPlatform().daemon().name("skep-run-renewal").start(this::renewUntilClosed);
    TaskView ready = waiter.await("", this::pollReady);
    String path = "/tasks/" + ready.id();
    try (HijackedConnection connection =
            daemon.hijack(path + "/process/attach?framed=" + redirected, null);
        // The session must end before the connection does.
        var _ = this) {
      afterRemoval = () -> stopBeforeInputIsCut(path, connection);
      waiter.await("", _ -> WaitStatus.done(daemon.post(path + "/start")));
      CompletableFuture<Output> output =
          CompletableFuture.supplyAsync(
              () -> copy(path + "/process", connection), Thread.ofPlatform().daemon()::start);
      TaskView ended = waiter.await("", _ -> pollEnd(ready, output));
      afterRemoval = () -> {};
      if (!ended.state().equals("complete") && ended.exitCode() == 0) {
        throw new CliException(ExitCode.NOT_CONVERGED, describeFailure(ended));
      }
      return exitCode(
          ended, ended.containerId().equals(ready.containerId()) ? output.join() : Output.LOST);
    } catch (IOException e) {
      throw new CliException(
          ExitCode.UNREACHABLE,
          "cannot close the connection to " + ready.service() + ": " + e.getMessage());
    }
  }

  private List<TaskView> tasks() {
    try {
      return daemon.list(jobPath + "/tasks?fresh=true", TaskView.class);
    } catch (DaemonException e) {
      throw e.hasCode(ErrorResponse.NOT_FOUND)
          ? new CliException(ExitCode.NOT_CONVERGED, "the task was removed before it had finished")
          : e;
    }
  }

  private WaitStatus<TaskView> pollReady(Instant now) {
    List<TaskView> tasks = tasks();
    if (tasks.isEmpty()) {
      return WaitStatus.pending("the task has not been created");
    }
    TaskView task = tasks.getLast();
    if (task.shouldStop() || !task.error().isEmpty()) {
      return WaitStatus.failed(describeFailure(task) + "; the command was not started");
    } else if (task.state().equals("ready")) {
      return WaitStatus.done(task);
    }
    boolean hasReason =
        task.waitReason() != null && !task.waitReason().is(ReasonCode.DEPENDENCIES_UNMET);
    String wait = task.service() + ": " + (hasReason ? task.waitingOn() : task.message());
    if (now.isAfter(quietUntil) && !wait.equals(lastWait)) {
      invocation.printNotice(wait);
      lastWait = wait;
    }
    return WaitStatus.pending(wait);
  }

  private WaitStatus<TaskView> pollEnd(TaskView started, CompletableFuture<Output> output) {
    Optional<TaskView> found =
        tasks().stream().filter(it -> it.id().equals(started.id())).findAny();
    if (found.filter(task -> ENDED.contains(task.state())).isPresent()) {
      TaskView task = found.orElseThrow();
      return task.state().equals("shutdown")
          ? WaitStatus.failed(describeFailure(task))
          : WaitStatus.done(task);
    } else if (found.map(TaskView::shouldStop).orElse(true)) {
      return WaitStatus.failed(describeFailure(found.orElse(started)));
    } else if (output.isDone() && output.join() == Output.PIPE_CLOSED) {
      throw brokenPipe();
    } else if (output.isDone() && output.join() == Output.LOST && streams.terminal()) {
      throw new CliException(ExitCode.UNREACHABLE, "the terminal was disconnected");
    }
    String wait = found.orElseThrow().waitingOn();
    if (output.isDone()
        && output.join() == Output.LOST
        && !wait.isEmpty()
        && !wait.equals(lastWait)) {
      invocation.printNotice(
          "the outcome is unknown until node %s reports it: %s".formatted(started.node(), wait));
      lastWait = wait;
    }
    return WaitStatus.pending("the command has not finished, and is being stopped");
  }

  private static String describeFailure(TaskView task) {
    return "%s on node %s did not finish: %s"
        .formatted(
            task.service(),
            task.node(),
            task.error().isEmpty()
                ? "it lost its node, or was stopped for a drain or a volume operation"
                : task.error());
  }

  private Output copy(String path, HijackedConnection connection) {
    String cause = "closed by the other side";
    try {
      streams.copy(daemon, path, connection, redirected);
      // A daemon that relays the stream also ends it when it exits.
      if (!daemon.get(path, ExecView.class).running()) {
        return Output.COMPLETE;
      }
    } catch (ProcessStreams.OutputClosedException e) {
      return Output.PIPE_CLOSED;
    } catch (IOException | DaemonException e) {
      cause = String.valueOf(e.getMessage());
    }
    if (closed.getCount() > 0) {
      invocation.printNotice("warning: lost the connection to the command: " + cause);
    }
    return Output.LOST;
  }

  private int exitCode(TaskView task, Output output) {
    if (task.exitCode() >= FIRST_RESERVED_EXIT_CODE) {
      invocation.printNotice(task.error());
    }
    return switch (output) {
      case COMPLETE -> task.exitCode();
      case PIPE_CLOSED -> throw brokenPipe();
      case LOST ->
          throw new CliException(
              ExitCode.UNREACHABLE,
              "the command exited with code %d, but its input or output may be incomplete"
                  .formatted(task.exitCode()));
    };
  }

  private CliException brokenPipe() {
    invocation.flushOutput();
    return new CliException(ExitCode.BROKEN_PIPE, "");
  }

  /**
   * The node kills a command whose input is cut off, so the connection stays open while the command
   * stops gracefully.
   */
  private void stopBeforeInputIsCut(String path, HijackedConnection connection) {
    if (!redirected) {
      return;
    }
    try {
      for (int poll = 0; poll < MAX_STOP_POLLS; poll++) {
        if (connection.hasSentAll() || !daemon.get(path + "/process", ExecView.class).running()) {
          return;
        }
        invocation.sleeper().sleep(STOP_POLL_INTERVAL);
      }
      daemon.post(path + "/kill");
    } catch (DaemonException e) {
      if (!e.hasCode(ErrorResponse.NOT_FOUND)) {
        invocation.printNotice(
            "warning: the command may continue with incomplete input: " + e.getMessage());
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }

  private void renewUntilClosed() {
    try {
      while (!closed.await(RENEWAL_INTERVAL.toMillis(), TimeUnit.MILLISECONDS)) {
        // A request to a manager that hangs must not delay the next renewal.
        Thread.ofPlatform().daemon().start(this::renew);
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }

  private void renew() {
    try {
      daemon.post(jobPath + "/renew");
    } catch (DaemonException e) {
      return; // The polls report an outage or a removal.
    }
  }

  /** Removes the job, which stops its task. Only the first call has an effect. */
  @Override
  public synchronized void close() {
    if (closed.getCount() == 0) {
      return;
    }
    closed.countDown();
    try {
      daemon.delete(jobPath);
      afterRemoval.run();
    } catch (DaemonException e) {
      if (!e.hasCode(ErrorResponse.NOT_FOUND)) {
        invocation.printNotice(
            "warning: cannot remove the task now, so it expires in a minute: " + e.getMessage());
      }
    }
  }
}
