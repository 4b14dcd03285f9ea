package dev.skep.api.model;

import com.fasterxml.jackson.annotation.JsonInclude;
import dev.skep.api.Id;
import dev.skep.api.SinceLevel;
import dev.skep.api.Withers;
import dev.skep.api.value.ContainerId;
import dev.skep.api.value.Immutable;
import dev.skep.api.value.Ipv4;
import dev.skep.api.value.Protocol;
import dev.skep.api.value.SlotKey;
import dev.skep.api.value.Strings;
import dev.skep.api.value.TaskState;
import dev.skep.api.value.TaskStatusMessages;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * One run of a service's container in one slot. A terminated task is never restarted. Instead, a
 * new task takes over its slot.
 *
 * @param meta the metadata, with an empty name; {@link #name} returns the Swarm task name
 * @param service the ID of the task's service
 * @param revision the ID of the service revision whose spec the task runs; it changes only when a
 *     rolling update keeps the task after a change to the placement constraints
 * @param slot the slot number, starting at 1 for replicated services and at 0 for replicated jobs;
 *     0 for global services and jobs
 * @param node the ID of the assigned node; null until the task is scheduled, and also for a
 *     completed job task whose node has left the cluster
 * @param desired the desired state; see {@link TaskState}
 * @param status the most recently reported status
 * @param slotNode for a task of a global service or job, the node that acts as its slot and is the
 *     only node it can run on; null for numbered slots. The node may have left the cluster.
 * @param addresses the task's addresses, in the order of {@link ServiceSpec#addressedNetworks};
 *     empty until they are allocated. If the slot has kept its addresses, those replace them when
 *     the task is assigned. They remain listed after the task terminates, but are then no longer
 *     reserved for it.
 * @param partOfRollout whether the task introduces a new spec to its slot, because its predecessor
 *     ran a different spec or failed to start the new one. These tasks determine whether an update
 *     succeeds.
 * @param abandonedInRevision the cluster revision at which the task was no longer meant to run, for
 *     example because it had failed; 0 until then. It is assigned at commit.
 * @param eviction why the task was evicted from its node, or null if it was not evicted
 * @param precedingFailures the number of consecutive failures in the slot immediately before this
 *     task, which determines the restart back-off
 * @param moveTarget the node that a rebalance chose for this task, or null if the task was not
 *     created by a rebalance. The task can be assigned only to that node while its predecessor is
 *     still meant to run.
 * @param displacement whether the predecessor stopped with its host or engine, lost its node, or
 *     was stopped to move, back up or restore its volume, or for a placement rule. Such a task does
 *     not count as a restart attempt, and keeps its capacity during a hold.
 * @param canary whether the task is a {@linkplain RolloutSpec.Canary canary}. Its slot is not one
 *     of the service's replicas, and only the proxy sends requests to it.
 * @param namedResources the names of the generic resources that the task got with its node, by
 *     kind. They are free again when it terminates.
 */
@Withers
public record Task(
    Metadata meta,
    Id service,
    Id revision,
    int slot,
    @Nullable Id node,
    TaskState desired,
    Status status,
    @Nullable Id slotNode,
    List<Ipv4> addresses,
    // This is false for most tasks, so omit the default to save space.
    @JsonInclude(JsonInclude.Include.NON_DEFAULT) boolean partOfRollout,
    @JsonInclude(JsonInclude.Include.NON_DEFAULT) long abandonedInRevision,
    @Nullable EvictionCause eviction,
    @JsonInclude(JsonInclude.Include.NON_DEFAULT) int precedingFailures,
    @Nullable Id moveTarget,
    @JsonInclude(JsonInclude.Include.NON_DEFAULT) boolean displacement,
    @JsonInclude(JsonInclude.Include.NON_DEFAULT) boolean canary,
    @SinceLevel(2) Map<String, List<String>> namedResources)
    implements Resource, TaskBuilder.With {
  /** The reasons for which a controller takes a task off its node. */
  public enum EvictionCause {
    /** The node no longer satisfies the task's constraints or reservations. */
    CONSTRAINTS_NOT_MET,
    /** The node is drained, and the service starts replacements first. */
    NODE_DRAINED,
    /** The task did not start in time. */
    START_DEADLINE_EXCEEDED,
    /** A rebalance has started the task's replacement on another node. */
    REBALANCED,
    /** A rebalance created the task, and then kept its predecessor instead. */
    MOVE_ABANDONED,
    /** The task performs one-time work, had to leave its node, and did not finish in time. */
    DRAIN_TIMEOUT_EXCEEDED,
    /** The task of a global job may have begun its work when its node went down. */
    NODE_LOST
  }

  public Task {
    addresses = Immutable.list(addresses);
    namedResources = Immutable.map(namedResources);
  }

  /**
   * Creates a pending task in a numbered slot. If the service needs IP addresses, the task is
   * committed in the NEW state and stays there until they are allocated.
   */
  public static Task pending(Id id, Id service, Id revision, int slot, TaskState desired) {
    return pending(id, service, revision, SlotKey.numbered(slot), desired);
  }

  /** Creates a pending task in the given slot, which is either a slot number or a node. */
  public static Task pending(Id id, Id service, Id revision, SlotKey slot, TaskState desired) {
    Status status = Status.of(TaskState.PENDING, "pending task scheduling");
    return new Task(
        Metadata.of(id, "", Map.of()),
        service,
        revision,
        slot.number(),
        null,
        desired,
        status,
        slot.node(),
        List.of(),
        false,
        0,
        null,
        0,
        null,
        false,
        false,
        Map.of());
  }

  /** Returns an equal task that reuses the given ID instances, to save memory. */
  public Task withSharedIds(Id sharedService, Id sharedRevision, @Nullable Id sharedNode) {
    @Nullable Id sharedSlotNode =
        slotNode != null && slotNode.equals(sharedNode) ? sharedNode : slotNode;
    return with()
        .service(sharedService)
        .revision(sharedRevision)
        .node(sharedNode)
        .slotNode(sharedSlotNode)
        .build();
  }

  /**
   * Returns whether the task's addresses are still reserved for it. They are released when the task
   * is reported as terminated, or when it is abandoned before being scheduled. A task on a down
   * node keeps its addresses because it may still be running.
   */
  public boolean holdsAddresses() {
    return !addresses.isEmpty() && !state().isTerminal() && (node != null || shouldRun());
  }

  /** Returns whether the task is waiting for address allocation. */
  public boolean isNew() {
    return state() == TaskState.NEW && shouldRun();
  }

  /**
   * Returns whether a rebalance created this task and then kept its predecessor. Such a task does
   * not count as an attempt to run its slot.
   */
  public boolean isAbandonedMove() {
    return eviction == EvictionCause.MOVE_ABANDONED;
  }

  /** Returns the observed state. */
  public TaskState state() {
    return status.state();
  }

  /** Returns whether the task is running and ready, and its container is not paused. */
  public boolean isServing() {
    return state() == TaskState.RUNNING
        && status.cause() != StatusCause.PAUSED
        && !status.awaitsReadiness();
  }

  /** Returns the key of the task's slot within its service. */
  public SlotKey slotKey() {
    return new SlotKey(slot, slotNode);
  }

  /**
   * Returns whether the task's desired state indicates that it should be running or is about to be
   * started.
   */
  public boolean shouldRun() {
    return !desired.isAfter(TaskState.RUNNING)
        || (desired == TaskState.COMPLETE && state() != TaskState.COMPLETE);
  }

  /** Returns whether the task of a job or service exited with code 0 and is no longer desired. */
  public boolean hasCompleted() {
    return state() == TaskState.COMPLETE && !shouldRun();
  }

  /** Returns whether the task completed successfully and counts toward its job's completions. */
  public boolean isCompletion() {
    return desired == TaskState.COMPLETE && state() == TaskState.COMPLETE;
  }

  /**
   * Returns whether an attempt was made to start the task, whether successful or not. Returns false
   * if the task was abandoned before any attempt.
   */
  public boolean wasAttempted() {
    return status.runningSince() != null
        || switch (state()) {
          case COMPLETE, FAILED, REJECTED -> true;
          default -> false;
        };
  }

  /**
   * Returns whether the task holds resources and ports on its node, which is the case from
   * assignment until termination.
   */
  public boolean occupiesNode() {
    return node != null && !state().isTerminal();
  }

  /**
   * Returns the Swarm task name, {@code service.slot.id}, which is also the container name. For
   * slot 0, the ID of the assigned node replaces the slot number.
   */
  public String name(String serviceName) {
    boolean namedByNode = slotNode == null && slot == 0 && node != null;
    return (namedByNode ? serviceName + "." + node : shortName(serviceName)) + "." + id();
  }

  /**
   * Returns {@code service.slot}, as events and {@code service ps} print it. It never changes. For
   * a global service, the slot is the node ID.
   */
  public String shortName(String serviceName) {
    return serviceName + "." + (slotNode == null ? String.valueOf(slot) : slotNode.toString());
  }

  /**
   * The cause of a task's status, as classified by its node. Nodes report a cause instead of a
   * {@link Reason}, because a worker must not be able to suggest remedies.
   */
  public enum StatusCause {
    /** The container is slow to pass its first health check. */
    HEALTH_CHECK_PENDING,
    /** The node does not have the image and could not pull it. */
    IMAGE_UNAVAILABLE,
    /** The kernel killed the container, certainly or probably for lack of memory. */
    OUT_OF_MEMORY,
    /** The engine rejected the task's spec, so that an identical task would also fail. */
    MISCONFIGURED,
    /**
     * The container stopped with its host or engine. Its exit code is at most a response to the
     * stop signal, so it does not indicate a completion.
     */
    INTERRUPTED,
    /** The container has been paused for so long that it no longer counts as serving. */
    PAUSED,
    /** The node has been waiting for something that the container needs in order to start. */
    START_DELAYED,
    /**
     * The task does not pass its readiness check. It is starting until its first success, and
     * running afterward.
     */
    @SinceLevel(2)
    NOT_READY,
    /** The task has been unready for the whole start period of its readiness check. */
    @SinceLevel(2)
    READINESS_TIMED_OUT,
    /** The task was stopped after a {@code pre_stop} hook had failed. */
    @SinceLevel(2)
    PRE_STOP_FAILED
  }

  /**
   * The reported status of a task.
   *
   * @param state the observed state
   * @param at the commit time of the report
   * @param message the status message in Swarm's wording, for example {@code started}
   * @param error the error message, or empty if the task did not fail
   * @param container the container status, or null if no container exists yet
   * @param ports the host ports that the engine allocated or confirmed
   * @param runningSince the commit time at which the task was first reported as running, or null if
   *     it has never run; it is assigned at commit
   * @param cause classifies the message or error, or is null if there is no special cause
   */
  @Withers
  public record Status(
      TaskState state,
      Instant at,
      String message,
      String error,
      @Nullable ContainerStatus container,
      List<HostPort> ports,
      @Nullable Instant runningSince,
      @Nullable StatusCause cause)
      implements TaskStatusBuilder.With {
    /**
     * Maximum length of {@code message} and {@code error}, so that verbose engine errors cannot
     * fill the store.
     */
    public static final int MAX_MESSAGE_LENGTH = 1024;

    public Status {
      message = TaskStatusMessages.intern(sanitize(message));
      error = sanitize(error);
      // Deserialization creates separate objects for equal instants. Sharing one saves memory in
      // large clusters.
      runningSince = at.equals(runningSince) ? at : runningSince;
      ports = Immutable.list(ports);
    }

    /**
     * Returns a message as one line of limited length. Messages can quote a registry or an image,
     * and are copied into events, health conditions and update messages that clients print.
     */
    public static String sanitize(String text) {
      return Strings.truncate(Strings.oneLine(Immutable.string(text)), MAX_MESSAGE_LENGTH);
    }

    /** Creates a status that has only a state and a message. */
    public static Status of(TaskState state, String message) {
      return new Status(state, Instant.EPOCH, message, "", null, List.of(), null, null);
    }

    /**
     * Returns whether the engine rejected the task's spec, so that a replacement would fail too.
     */
    public boolean misconfigured() {
      return cause == StatusCause.MISCONFIGURED;
    }

    /** Returns how often the kernel has killed one of the task's processes for lack of memory. */
    public int oomKills() {
      return container == null ? 0 : container.oomKills();
    }

    /** Returns whether the task has started but is slow to pass its first health check. */
    public boolean awaitsHealthCheck() {
      return state == TaskState.STARTING && cause == StatusCause.HEALTH_CHECK_PENDING;
    }

    /** Returns whether the task's container runs but does not pass its readiness check. */
    public boolean awaitsReadiness() {
      return cause == StatusCause.NOT_READY || readinessTimedOut();
    }

    /** Returns whether the task has lost its readiness, or has not become ready in time. */
    public boolean failsReadiness() {
      return readinessTimedOut() || (awaitsReadiness() && state == TaskState.RUNNING);
    }

    /** Returns whether the task has been unready for the start period of its readiness check. */
    public boolean readinessTimedOut() {
      return cause == StatusCause.READINESS_TIMED_OUT;
    }

    /**
     * Returns why the task is unready or slow to start, or empty if its node has reported no such
     * wait.
     */
    public Optional<Reason> waitReason() {
      if (awaitsReadiness()) {
        return Optional.of(ReasonCode.TASK_NOT_READY.of(message));
      }
      if (awaitsHealthCheck()) {
        return Optional.of(ReasonCode.HEALTH_CHECK_PENDING.of(message));
      }
      return cause == StatusCause.START_DELAYED && TaskState.RUNNING.isAfter(state)
          ? Optional.of(
              (DiskSpaceWait.isReportedBy(message)
                      ? ReasonCode.DISK_FULL
                      : ReasonCode.START_DELAYED)
                  .of(message))
          : Optional.empty();
    }

    /** Returns whether this status equals the other, ignoring timestamps. */
    public boolean equalsIgnoringTimestamps(Status other) {
      return state == other.state
          && message.equals(other.message)
          && error.equals(other.error)
          && Objects.equals(container, other.container)
          && ports.equals(other.ports)
          && cause == other.cause;
    }

    /**
     * Returns a copy of this status with timestamps derived from the previous status and the commit
     * time. The state timestamp changes only if the state changed or a running task lost its
     * readiness, and the time at which the task first ran is preserved.
     */
    public Status withTimestampsFrom(Status previous, Instant commitTime) {
      boolean lostReadiness =
          state == TaskState.RUNNING && awaitsReadiness() && !previous.awaitsReadiness();
      boolean sameState = state == previous.state && !lostReadiness;
      @Nullable Instant since =
          previous.runningSince == null && state == TaskState.RUNNING
              ? commitTime
              : previous.runningSince;
      return withAt(sameState ? previous.at : commitTime).withRunningSince(since);
    }
  }

  /**
   * The status of a task's container.
   *
   * @param id the engine's container ID
   * @param pid the process ID on the host, or 0 if the container is not running
   * @param exitCode the exit code of the last run, or 0 while the container is running
   * @param runDuration how long the container ran according to its host's clock, or null if it has
   *     not exited or the duration is unknown. Commit times cannot provide this value because
   *     reports may arrive late.
   * @param imageVolumes the paths that the image declares with {@code VOLUME}, once the container
   *     has started; at most {@link #MAX_IMAGE_VOLUMES}
   * @param oomKills how often the kernel has killed a process in the container for lack of memory
   */
  public record ContainerStatus(
      ContainerId id,
      int pid,
      int exitCode,
      @Nullable Duration runDuration,
      List<String> imageVolumes,
      @JsonInclude(JsonInclude.Include.NON_DEFAULT) int oomKills) {
    /** Maximum number of paths. It limits the size of a task, and few images have more than two. */
    public static final int MAX_IMAGE_VOLUMES = 8;

    private static final int MAX_PATH_LENGTH = 128;

    public ContainerStatus {
      imageVolumes =
          Immutable.list(imageVolumes).isEmpty()
              ? List.of()
              : imageVolumes.stream()
                  .limit(MAX_IMAGE_VOLUMES)
                  .map(path -> Strings.storedLine(path, MAX_PATH_LENGTH))
                  .toList();
    }

    /** Creates the status of a container in which the kernel has killed no process. */
    public ContainerStatus(
        ContainerId id,
        int pid,
        int exitCode,
        @Nullable Duration runDuration,
        List<String> imageVolumes) {
      this(id, pid, exitCode, runDuration, imageVolumes, 0);
    }

    /** Creates the status of a container whose image declares no volumes. */
    public ContainerStatus(ContainerId id, int pid, int exitCode, @Nullable Duration runDuration) {
      this(id, pid, exitCode, runDuration, List.of());
    }

    /** Creates a status from a container ID in the engine's string format. */
    public ContainerStatus(String id, int pid, int exitCode) {
      this(ContainerId.of(id), pid, exitCode, null);
    }

    /** Returns a copy with the given number of kills. */
    public ContainerStatus withOomKills(int count) {
      return new ContainerStatus(id, pid, exitCode, runDuration, imageVolumes, count);
    }
  }

  /** A host port that forwards to the task. */
  public record HostPort(Protocol protocol, int published, int target) {}
}
