package dev.skep.agent.task;

import dev.skep.api.model.Task;
import java.time.Duration;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** The actual state of a task's container, as reported by the runtime. */
public sealed interface ObservedContainer {
  /** The cause of an exit after the kernel killed a process for lack of memory. */
  String OUT_OF_MEMORY = "out of memory";

  /** The exit code of a process that was killed by SIGKILL. */
  int SIGKILL_EXIT_CODE = 137;

  /**
   * Returns a copy whose cause includes the memory limit if the container ran out of memory. The
   * engine can miss the kernel's notification, so an unexplained SIGKILL also mentions the limit.
   *
   * @param bytes the container's memory limit, or 0 to leave the cause unchanged
   */
  default ObservedContainer withMemoryLimit(long bytes) {
    if (bytes == 0 || !(this instanceof Exited exited)) {
      return this;
    }
    boolean unexplained = exited.exitCode() == SIGKILL_EXIT_CODE && exited.cause().isEmpty();
    if (!unexplained && !exited.outOfMemory()) {
      return this;
    }
    String cause =
        "%s%s (limit: %s MiB)"
            .formatted(unexplained ? "killed, possibly " : "", OUT_OF_MEMORY, bytes >> 20);
    return new Exited(
        exited.container(),
        exited.exitCode(),
        exited.health(),
        cause,
        exited.runDuration(),
        true,
        exited.imageVolumes());
  }

  /** The container does not exist. */
  record Absent() implements ObservedContainer {}

  /** The container exists. */
  sealed interface Present extends ObservedContainer permits Created, Running, Exited {
    /** Returns the engine's ID for the container. */
    String container();
  }

  /**
   * A container that has never run.
   *
   * @param startError why the engine failed to start it, or an empty string if no start was
   *     attempted
   */
  record Created(String container, String startError) implements Present {}

  /**
   * A container with a live process, which includes a paused container.
   *
   * @param pid the process ID on the host
   * @param health the result of its health check
   * @param ports the host ports that are published for it
   * @param pendingCheck its health check, or null if it has none or the engine has a result
   * @param pendingExitCode the exit code of the engine's last run of the pending check, -1 if that
   *     run did not finish, or 0 if there has been none
   * @param paused whether its processes are frozen, as by {@code docker pause} or {@code docker
   *     commit}
   * @param imageVolumes the paths that its image declares with {@code VOLUME}, sorted
   */
  record Running(
      String container,
      int pid,
      Health health,
      List<Task.HostPort> ports,
      @Nullable PendingHealthCheck pendingCheck,
      int pendingExitCode,
      boolean paused,
      List<String> imageVolumes)
      implements Present {
    public Running {
      ports = List.copyOf(ports);
      imageVolumes = List.copyOf(imageVolumes);
    }

    /** Creates a container whose image declares no volumes. */
    public Running(
        String container,
        int pid,
        Health health,
        List<Task.HostPort> ports,
        @Nullable PendingHealthCheck pendingCheck,
        int pendingExitCode,
        boolean paused) {
      this(container, pid, health, ports, pendingCheck, pendingExitCode, paused, List.of());
    }

    /** Creates a container that has no pending health check. */
    public Running(String container, int pid, Health health, List<Task.HostPort> ports) {
      this(container, pid, health, ports, null, 0, false);
    }

    /** Returns a copy with the given health. */
    public Running withHealth(Health result) {
      return new Running(
          container, pid, result, ports, pendingCheck, pendingExitCode, paused, imageVolumes);
    }
  }

  /**
   * A container whose process has exited.
   *
   * @param exitCode the exit code of the process
   * @param health {@link Health#UNHEALTHY} if it failed its health check before it exited
   * @param cause the engine's explanation for the exit, or an empty string if there is none
   * @param runDuration how long it ran according to the host's clock, or null if unknown
   * @param outOfMemory whether the kernel killed it for lack of memory; after {@link
   *     #withMemoryLimit}, also whether that is probable
   * @param imageVolumes the paths that its image declares with {@code VOLUME}, sorted
   */
  record Exited(
      String container,
      int exitCode,
      Health health,
      String cause,
      @Nullable Duration runDuration,
      boolean outOfMemory,
      List<String> imageVolumes)
      implements Present {
    public Exited {
      imageVolumes = List.copyOf(imageVolumes);
    }

    /** Creates a container that did not run out of memory. */
    public Exited(
        String container,
        int exitCode,
        Health health,
        String cause,
        @Nullable Duration runDuration) {
      this(container, exitCode, health, cause, runDuration, false, List.of());
    }

    /** Returns a copy with the given health. */
    public Exited withHealth(Health result) {
      return new Exited(container, exitCode, result, cause, runDuration, outOfMemory, imageVolumes);
    }
  }

  /** The result of a health check. */
  enum Health {
    /** The container has no health check. */
    NONE,
    /** The health check has not produced a result yet. */
    STARTING,
    HEALTHY,
    UNHEALTHY
  }
}
