package dev.skep.api.wire.rest;

import dev.skep.api.value.Immutable;
import dev.skep.api.wire.json.Tree;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * The API representation of a service.
 *
 * @param id the service ID
 * @param name the service name
 * @param stack the stack that the service belongs to, or empty if none
 * @param mode {@code replicated}, {@code global}, {@code replicated-job}, {@code global-job}, or
 *     {@code triggered-job}
 * @param running the number of running tasks on nodes that are not down
 * @param desired the desired number of running tasks. For a replicated job, this is the number of
 *     concurrent tasks. For a global service or job, it is the number of nodes that have or should
 *     get a task, excluding nodes where the job has completed.
 * @param completed the number of completed tasks (jobs only)
 * @param total the required number of completions (replicated jobs only)
 * @param maxPerNode the maximum number of tasks per node, or 0 for no limit
 * @param reservedNanoCpus the CPU reservation per task, in billionths of a CPU
 * @param reservedMemoryBytes the memory reservation per task, in bytes
 * @param image the image reference as specified, with the digest that was resolved for its tag
 * @param ports the published ports
 * @param labels the service's labels
 * @param revision the spec revision number, starting at 1
 * @param monitorMillis how long a new task is monitored before it is considered stable, in
 *     milliseconds
 * @param waitingOn the reason why the service is not progressing, or empty if there is none
 * @param waitReason the code, arguments and remedies of {@code waitingOn}, or null if that is empty
 * @param update the status of the latest update, or null if that update did not require new tasks
 * @param outcome the outcome of the change identified by the {@code change} query parameter, or
 *     null if the parameter is absent
 * @param health the health condition
 * @param taskHealth the condition without regard to requests, or null if it equals {@code health}
 * @param removing whether the service is being removed
 * @param version the cluster revision at which the spec was last written
 * @param createdAt the commit time of the service's creation
 * @param updatedAt the commit time of the last spec update
 */
public record ServiceView(
    String id,
    String name,
    String stack,
    String mode,
    long running,
    long desired,
    long completed,
    long total,
    int maxPerNode,
    long reservedNanoCpus,
    long reservedMemoryBytes,
    String image,
    List<PortView> ports,
    Map<String, String> labels,
    long revision,
    long monitorMillis,
    String waitingOn,
    @Nullable ReasonView waitReason,
    @Nullable Update update,
    @Nullable Outcome outcome,
    HealthView health,
    @Nullable HealthView taskHealth,
    boolean removing,
    long version,
    Instant createdAt,
    Instant updatedAt) {
  /** The mode of a job that runs on a schedule or on request. */
  public static final String TRIGGERED_JOB = "triggered-job";

  public ServiceView {
    ports = Immutable.list(ports);
    labels = WireDefaults.map(labels);
  }

  /**
   * Returns the condition on which maintenance depends. Any client can cause failing requests, so
   * they do not count.
   */
  public HealthView healthOfTasks() {
    return taskHealth == null ? health : taskHealth;
  }

  /**
   * A service together with its spec.
   *
   * @param service the service summary
   * @param swarm the full service in Docker Swarm's JSON format, as printed by {@code docker
   *     service inspect}. {@code Spec} is the desired spec and {@code PreviousSpec} is the rollback
   *     target. Settings that Swarm does not have are in {@code DependsOn}, {@code
   *     TaskTemplate.Isolation}, and {@code TaskTemplate.ContainerSpec.Engine}. {@code WaitingOn}
   *     contains the reason why the service is not progressing.
   * @param addresses the service's virtual IP addresses, one per network; empty until they are
   *     allocated
   * @param routes the service's HTTP routes and their status
   * @param budget the service's disruption budget, or null if it has none
   * @param imageUpdates describes how the service follows its tag, or is null if it does not
   * @param stackDependencies the items of its stack's {@code x-skep.depends_on}
   * @param startsFirst whether a task's replacement starts before it stops. That needs the update
   *     order {@code start-first}, and no data of which a task must be the only writer.
   * @param releases describes what protects the service's releases, or is null if the service
   *     follows Swarm's rules
   */
  public record Detail(
      ServiceView service,
      Tree swarm,
      List<VirtualAddress> addresses,
      List<RouteView> routes,
      @Nullable Budget budget,
      @Nullable String imageUpdates,
      List<String> stackDependencies,
      boolean startsFirst,
      @Nullable String releases) {
    public Detail {
      stackDependencies = Immutable.list(stackDependencies);
      addresses = Immutable.list(addresses);
      routes = Immutable.list(routes);
    }
  }

  /**
   * The state of a disruption budget.
   *
   * @param group the name of the group; empty if the budget covers only this service
   * @param explicit whether the file sets the budget. Otherwise, it is the default for replicas
   *     with their own volumes.
   * @param maxUnavailable how many members may be unavailable after a voluntary stop
   * @param members the number of members
   * @param available the number of members that are known to be available
   * @param unavailable at most {@link ProgressView#MAX_SLOTS} of the other members, each with its
   *     cause
   * @param ignored whether the service's current update ignores the budget
   */
  public record Budget(
      String group,
      boolean explicit,
      int maxUnavailable,
      int members,
      int available,
      List<String> unavailable,
      boolean ignored) {
    public Budget {
      unavailable = Immutable.list(unavailable);
    }
  }

  /**
   * A virtual IP address that load-balances across a service's tasks.
   *
   * @param networkId the ID of the network that the address belongs to
   * @param network the name of that network
   * @param address the address with its subnet's prefix length, for example {@code 10.0.1.2/24}
   */
  public record VirtualAddress(String networkId, String network, String address) {}

  /**
   * The status of a rolling update.
   *
   * @param state {@code "updating"}, {@code "paused"}, {@code "completed"}, {@code
   *     "rollback_started"}, {@code "rollback_paused"}, or {@code "rollback_completed"}
   * @param startedAt the time at which the update started
   * @param completedAt the time at which the update completed, or null if it has not completed
   * @param message a status message, for example {@code update completed}
   * @param reason the code, arguments and causes of the message
   */
  public record Update(
      String state,
      Instant startedAt,
      @Nullable Instant completedAt,
      String message,
      @Nullable ReasonView reason) {}

  /**
   * The outcome of a change to a service's spec. It remains available after later changes.
   *
   * @param state the state of the change. Allowed values: {@code current} if the change is still in
   *     effect, in which case the service's tasks show its progress; {@code completed} if it
   *     finished before a later change; {@code paused} if its tasks failed and the update is
   *     paused; {@code failed} if its tasks failed and the update was rolled back or abandoned;
   *     {@code superseded} if a later change replaced it before it finished.
   * @param message the reason for the failure or a description of the superseding change; otherwise
   *     empty
   * @param replacesTasks whether the change requires replacing tasks; if false, existing tasks
   *     count as up to date regardless of their revision
   * @param reason the reason for the failure if the state is paused or failed; otherwise null
   */
  public record Outcome(
      String state, String message, boolean replacesTasks, @Nullable ReasonView reason) {}

  /**
   * A request to create a service, equivalent to {@code service create}.
   *
   * @param image (required) the container image
   * @param args the arguments that override the image's command, or empty to keep it
   * @param flags the docker CLI's {@code service create} flags, keyed by name without leading
   *     dashes, each with its values in order; a boolean flag has the value {@code true}
   * @param logins registry credentials; the service stores the credentials for its image's registry
   */
  public record CreateRequest(
      String image,
      List<String> args,
      Map<String, List<String>> flags,
      List<RegistryView.Login> logins) {
    public CreateRequest {
      image = Immutable.string(image);
      args = Immutable.list(args);
      flags = WireDefaults.lists(flags);
      logins = Immutable.list(logins);
    }
  }

  /**
   * A request to update a service, equivalent to {@code service update}. Settings that no flag
   * refers to are left unchanged.
   *
   * @param flags the docker CLI's {@code service update} flags, in the same format as in {@link
   *     CreateRequest}
   * @param logins registry credentials, as in {@link CreateRequest}; if there are none, the service
   *     keeps its stored credentials
   */
  public record UpdateRequest(Map<String, List<String>> flags, List<RegistryView.Login> logins) {
    public UpdateRequest {
      flags = WireDefaults.lists(flags);
      logins = Immutable.list(logins);
    }
  }

  /**
   * A request to change the number of replicas.
   *
   * @param replicas (required) the new number of replicas
   */
  public record ScaleRequest(Long replicas) {
    /** Rejects a missing number, because zero as a default would stop the service. */
    public ScaleRequest {
      if (replicas == null) {
        throw new IllegalArgumentException("replicas is required");
      }
    }
  }

  /**
   * The response to a scale request.
   *
   * @param revision the revision of the commit, or the current revision if the service already had
   *     that number of replicas
   * @param warnings the policy violations and the consequences of the change
   */
  public record ScaleResponse(
      String id, String name, long replicas, long revision, List<ManifestProblem> warnings) {
    public ScaleResponse {
      warnings = Immutable.list(warnings);
    }
  }
}
