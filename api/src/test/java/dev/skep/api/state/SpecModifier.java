package dev.skep.api.state;

import dev.skep.api.model.BackupHook;
import dev.skep.api.model.ContainerSpec;
import dev.skep.api.model.ContainerSpec.HealthCheck;
import dev.skep.api.model.ContainerSpec.Mount;
import dev.skep.api.model.Durability;
import dev.skep.api.model.IsolationPolicy;
import dev.skep.api.model.ReleaseDefaults;
import dev.skep.api.model.ServiceSpec;
import dev.skep.api.model.ServiceSpec.Endpoint;
import dev.skep.api.model.ServiceSpec.Mode;
import dev.skep.api.model.ServiceSpec.PublishedPort;
import dev.skep.api.model.ServiceSpec.PublishedPort.PublishMode;
import dev.skep.api.model.ServiceSpec.UpdatePolicy;
import dev.skep.api.model.TaskSpec;
import dev.skep.api.model.TaskSpec.Amount;
import dev.skep.api.model.TaskSpec.NetworkAttachment;
import dev.skep.api.model.TaskSpec.Placement;
import dev.skep.api.model.TaskSpec.Resources;
import dev.skep.api.model.TaskSpec.RestartPolicy;
import dev.skep.api.value.Ipv4;
import dev.skep.api.value.Protocol;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.function.UnaryOperator;

/**
 * Customizes a service spec for a test. All other settings keep the defaults from {@code Samples}
 * and Docker Swarm.
 */
@FunctionalInterface
public interface SpecModifier {
  /** Returns the spec with this modification applied. */
  ServiceSpec apply(ServiceSpec spec);

  /** Applies several modifiers to a spec, in order. */
  static ServiceSpec applyAll(ServiceSpec spec, SpecModifier... modifiers) {
    ServiceSpec changed = spec;
    for (SpecModifier modifier : modifiers) {
      changed = modifier.apply(changed);
    }
    return changed;
  }

  static SpecModifier replicas(long replicas) {
    return spec -> spec.withMode(new Mode.Replicated(replicas));
  }

  static SpecModifier stopForBackup(Duration downtime) {
    return spec -> spec.withBackup(new BackupHook(List.of(), true, downtime));
  }

  static SpecModifier mode(Mode mode) {
    return spec -> spec.withMode(mode);
  }

  static SpecModifier image(String image) {
    return spec -> spec.withTask(spec.task().withContainer(ContainerSpec.of(image).build()));
  }

  /**
   * Adds a writable mount of a named volume. Apply it after {@link #image}, which clears mounts.
   */
  static SpecModifier volume(String name) {
    return mount(Mount.of(Mount.Type.VOLUME, name, "/data", false));
  }

  /** Adds a mount, with a unique suffix on its target. */
  static SpecModifier mount(Mount mount) {
    return task(task -> {
      List<Mount> mounts = new ArrayList<>(task.container().mounts());
      mounts.add(mount.withTarget(mount.target() + mounts.size()));
      return task.withContainer(task.container().withMounts(mounts));
    });
  }

  /** Declares the data at one path. */
  static SpecModifier data(String path, Durability durability) {
    return task(task -> task.withContainer(task.container().withData(Map.of(path, durability))));
  }

  /** Adds a health check with the given start period. */
  static SpecModifier startPeriod(Duration time) {
    HealthCheck check = new HealthCheck(List.of("CMD", "true"), null, null, time, null, 0);
    return spec ->
        spec.withTask(
            spec.task()
                .withContainer(spec.task().container().toBuilder().healthCheck(check).build()));
  }

  static SpecModifier labels(Map<String, String> labels) {
    return spec ->
        new ServiceSpec(
            spec.name(),
            labels,
            spec.task(),
            spec.mode(),
            spec.update(),
            spec.rollback(),
            spec.endpoint(),
            List.of());
  }

  /** Sets the number of slots that are updated concurrently. */
  static SpecModifier parallelism(int slots) {
    return update(current ->
        new UpdatePolicy(
            slots,
            current.delay(),
            current.onFailure(),
            current.monitor(),
            current.maxFailureRatio(),
            current.order()));
  }

  /** Sets the delay between the batches of an update. */
  static SpecModifier delay(Duration delay) {
    return update(current ->
        new UpdatePolicy(
            current.parallelism(),
            delay,
            current.onFailure(),
            current.monitor(),
            current.maxFailureRatio(),
            current.order()));
  }

  /** Makes updates start the new task before stopping the old one. */
  static SpecModifier startFirst() {
    return order(UpdatePolicy.Order.START_FIRST);
  }

  /** Leaves the order and the failure action to skep, as a Compose file without them does. */
  static SpecModifier releaseDefaults() {
    return spec -> spec.withReleaseDefaults(ReleaseDefaults.ALL.withErrorRate(false));
  }

  /** Makes updates stop the old task first, which is the default. */
  static SpecModifier stopFirst() {
    return order(UpdatePolicy.Order.STOP_FIRST);
  }

  private static SpecModifier order(UpdatePolicy.Order order) {
    return update(current ->
        new UpdatePolicy(
            current.parallelism(),
            current.delay(),
            current.onFailure(),
            current.monitor(),
            current.maxFailureRatio(),
            order));
  }

  /** Sets the action to take when the failure ratio of an update exceeds the given value. */
  static SpecModifier onFailure(UpdatePolicy.FailureAction action, double ratio) {
    return update(current ->
        new UpdatePolicy(
            current.parallelism(),
            current.delay(),
            action,
            current.monitor(),
            ratio,
            current.order()));
  }

  static SpecModifier update(UnaryOperator<UpdatePolicy> change) {
    return spec ->
        new ServiceSpec(
            spec.name(),
            spec.labels(),
            spec.task(),
            spec.mode(),
            change.apply(spec.update()),
            spec.rollback(),
            spec.endpoint(),
            List.of());
  }

  /** Publishes a TCP port in host mode. */
  static SpecModifier hostPort(int port) {
    PublishedPort published = new PublishedPort(Protocol.TCP, port, port, PublishMode.HOST);
    return spec ->
        new ServiceSpec(
            spec.name(),
            spec.labels(),
            spec.task(),
            spec.mode(),
            spec.update(),
            spec.rollback(),
            new Endpoint(Endpoint.ResolutionMode.VIP, List.of(published)),
            List.of());
  }

  /** Sets the published ports. */
  static SpecModifier ports(PublishedPort... ports) {
    return spec -> spec.withPorts(List.of(ports));
  }

  /**
   * Returns a TCP port that is published on the routing mesh. A published port of 0 is assigned
   * dynamically.
   */
  static PublishedPort ingressPort(int target, int published) {
    return new PublishedPort(Protocol.TCP, target, published, PublishMode.INGRESS);
  }

  /** Sets the networks to which tasks are attached. */
  static SpecModifier networks(String... names) {
    return task(task ->
        new TaskSpec(
            task.container(),
            task.resources(),
            task.restart(),
            task.placement(),
            Arrays.stream(names).map(name -> new NetworkAttachment(name, List.of())).toList(),
            task.forceUpdate(),
            IsolationPolicy.keep()));
  }

  /** Attaches the service to a single network with a static virtual IP. */
  static SpecModifier staticVip(String network, String address) {
    return spec ->
        spec.withTask(
            spec.task()
                .withNetworks(
                    List.of(new NetworkAttachment(network, List.of(), Ipv4.parse(address)))));
  }

  /** Selects DNS round-robin, so that the service name resolves to the task addresses. */
  static SpecModifier dnsRoundRobin() {
    return spec ->
        new ServiceSpec(
            spec.name(),
            spec.labels(),
            spec.task(),
            spec.mode(),
            spec.update(),
            spec.rollback(),
            new Endpoint(Endpoint.ResolutionMode.DNSRR, spec.endpoint().ports()),
            List.of());
  }

  /**
   * Sets the dependencies of the service. Apply this modifier last, because other modifiers clear
   * the dependencies.
   */
  static SpecModifier dependsOn(ServiceSpec.Dependency... dependencies) {
    return spec ->
        new ServiceSpec(
            spec.name(),
            spec.labels(),
            spec.task(),
            spec.mode(),
            spec.update(),
            spec.rollback(),
            spec.endpoint(),
            List.of(dependencies));
  }

  static SpecModifier restart(RestartPolicy policy) {
    return task(task -> changed(task, task.resources(), policy, task.placement()));
  }

  static SpecModifier restart(RestartPolicy.Condition condition) {
    return restart(new RestartPolicy(condition, Duration.ofSeconds(5), 0, Duration.ZERO));
  }

  /**
   * Restarts tasks without delay, up to the given number of attempts within the window. A window of
   * zero counts all attempts.
   */
  static SpecModifier restartAttempts(int maxAttempts, Duration window) {
    return restart(
        new RestartPolicy(RestartPolicy.Condition.ANY, Duration.ZERO, maxAttempts, window));
  }

  static SpecModifier reservation(Amount amount) {
    return resources(new Resources(Amount.zero(), amount));
  }

  static SpecModifier resources(Resources resources) {
    return task(task -> changed(task, resources, task.restart(), task.placement()));
  }

  static SpecModifier constraints(String... constraints) {
    return placement(new Placement(List.of(constraints), List.of(), 0, List.of()));
  }

  static SpecModifier placement(Placement placement) {
    return task(task -> changed(task, task.resources(), task.restart(), placement));
  }

  /** Forces the tasks to be replaced even though nothing else changes. */
  static SpecModifier forceUpdate() {
    return task(task ->
        new TaskSpec(
            task.container(),
            task.resources(),
            task.restart(),
            task.placement(),
            task.networks(),
            task.forceUpdate() + 1,
            IsolationPolicy.keep()));
  }

  /** Sets one preference for nodes. */
  static SpecModifier prefer(String expression, int weight) {
    return rules(it -> it.withPrefer(List.of(new TaskSpec.Preference(expression, weight))));
  }

  /** Requires the node of another service. */
  static SpecModifier with(String service) {
    return with(service, "", 0);
  }

  /** Sets one {@code with} entry. */
  static SpecModifier with(String service, String per, int weight) {
    return rules(it -> it.withAffinity(List.of(new TaskSpec.Affinity(service, per, weight))));
  }

  /** Excludes the nodes of a service. */
  static SpecModifier apart(String service) {
    return rules(it -> it.withAntiAffinity(List.of(new TaskSpec.Affinity(service, "", 0))));
  }

  private static SpecModifier rules(UnaryOperator<Placement> change) {
    return task(it -> it.withPlacement(change.apply(it.placement())));
  }

  private static SpecModifier task(UnaryOperator<TaskSpec> change) {
    return spec -> spec.withTask(change.apply(spec.task()));
  }

  private static TaskSpec changed(
      TaskSpec task, Resources resources, RestartPolicy restart, Placement placement) {
    return new TaskSpec(
        task.container(),
        resources,
        restart,
        placement,
        task.networks(),
        task.forceUpdate(),
        IsolationPolicy.keep());
  }
}
