package dev.skep.api.wire.docker;

import dev.skep.api.model.ContainerSpec;
import dev.skep.api.model.IsolationPolicy;
import dev.skep.api.model.ServiceSpec;
import dev.skep.api.model.ServiceSpec.Dependency;
import dev.skep.api.model.ServiceSpec.Endpoint;
import dev.skep.api.model.ServiceSpec.Mode;
import dev.skep.api.model.ServiceSpec.PublishedPort;
import dev.skep.api.model.ServiceSpec.UpdatePolicy;
import dev.skep.api.model.TaskSpec;
import dev.skep.api.value.HostIp;
import dev.skep.api.value.Protocol;
import dev.skep.api.wire.json.Mapping;
import dev.skep.api.wire.json.RecordMapper;
import dev.skep.api.wire.json.Tree;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.stream.Stream;

/** Maps a service spec to and from Swarm's {@code ServiceSpec} JSON object. */
public final class ServiceCodec {
  private static final int MAX_PORT = 65_535;

  /** A service spec in which every setting has its default value. */
  public static final ServiceSpec DEFAULTS =
      new ServiceSpec(
          "",
          Map.of(),
          new TaskSpec(
              ContainerSpec.of("").build(),
              TaskSpec.Resources.none(),
              TaskSpec.RestartPolicy.defaults(),
              TaskSpec.Placement.unconstrained(),
              List.of(),
              0,
              IsolationPolicy.keep()),
          new Mode.Replicated(1),
          UpdatePolicy.defaults(),
          UpdatePolicy.defaults(),
          Endpoint.none(),
          List.of());

  private static final PublishedPort DEFAULT_PORT =
      new PublishedPort(Protocol.TCP, 0, 0, PublishedPort.PublishMode.INGRESS);

  private ServiceCodec() {}

  /** Converts a spec to JSON, omitting unset values. */
  public static Mapping write(ServiceSpec spec) {
    FieldWriter writer = new FieldWriter();
    spec(writer, spec);
    return writer.build();
  }

  /**
   * Reads the spec of a new service, using Swarm's defaults for absent fields.
   *
   * @param listener the listener for values that the model cannot represent
   */
  public static ServiceSpec read(Mapping tree, InvalidFieldListener listener) {
    return spec(new FieldReader("", tree, listener), DEFAULTS);
  }

  /**
   * Reads an updated spec sent by a Swarm client. Settings that Swarm does not support are
   * preserved from the current spec.
   */
  public static ServiceSpec read(Mapping tree, ServiceSpec current, InvalidFieldListener listener) {
    TaskSpec task = current.task();
    // OomScoreAdj is not preserved, because it is the only engine option that Swarm clients send.
    ContainerSpec container =
        ContainerSpec.of("")
            .engine(task.container().engine().withOomScoreAdj(0))
            .readiness(task.container().readiness())
            .postStart(task.container().postStart())
            .preStop(task.container().preStop())
            .data(task.container().data())
            .build();
    ServiceSpec read =
        spec(
            new FieldReader("", tree, listener),
            DEFAULTS
                .withTask(
                    DEFAULTS
                        .task()
                        .withContainer(container)
                        .withIsolation(task.isolation())
                        .withPlacement(task.placement().extensions()))
                .withDependencies(current.dependencies())
                .withRoutes(current.routes())
                .withJob(current.job())
                .withAutoscale(current.autoscale())
                .withBackup(current.backup())
                .withStandby(current.standby())
                .withSharesVolumes(current.sharesVolumes())
                .withRollout(current.rollout())
                .withDisruption(current.disruption())
                .withStackDependencies(current.stackDependencies())
                .withUpdate(
                    current.imageUpdate() == null
                        ? DEFAULTS.update()
                        : current.imageUpdate().withDefaultAction(DEFAULTS.update()))
                .withImageUpdate(current.imageUpdate()));
    if (isFromFile(tree) && read.replicas().isPresent()) {
      read = read.keepAutoscaledReplicas(current);
    }
    if (!isFromFile(tree) && current.releaseDefaults() != null) {
      read = read.withReleaseDefaults(current.defaulted().afterChange(current, read));
    } else if (current.defaulted().errorRate()) {
      read = read.withRollout(null);
    }
    ContainerSpec updated = read.task().container().withLocalBuild(task.container().localBuild());
    return read.withTask(read.task().withContainer(updated))
        .withPorts(PortOptions.restore(read.endpoint().ports(), current.endpoint().ports()));
  }

  /**
   * Returns whether a client has built a spec from a file, as {@code docker stack deploy} does.
   * Clients that edit the spec that they have read, such as {@code docker service scale}, send back
   * its runtime.
   */
  public static boolean isFromFile(Mapping tree) {
    return tree.at("TaskTemplate").at("Runtime").text().isEmpty();
  }

  /**
   * Returns the spec with Swarm's defaults set explicitly, as requested by {@code
   * ?insertDefaults=true}. The defaults of update, rollback, and restart policies are always
   * included.
   */
  public static ServiceSpec withDefaults(ServiceSpec spec) {
    ContainerSpec container = spec.task().container();
    ContainerSpec explicit =
        container
            .withInit(Boolean.TRUE.equals(container.init()))
            .withStopGracePeriod(container.effectiveStopGracePeriod());
    return spec.withTask(spec.task().withContainer(explicit));
  }

  static ServiceSpec spec(FieldCodec codec, ServiceSpec value) {
    return new ServiceSpec(
        codec.always().text("Name", value.name()),
        codec.always().stringMap("Labels", value.labels()),
        TaskCodec.task(codec.always().within("TaskTemplate"), value.task()),
        mode(codec.always().within("Mode"), value.mode()),
        // Update policies are omitted when writing a job. They are always read, because the
        // reader's initial spec is never a job.
        value.isJob()
            ? value.update()
            : policy(codec.always().within("UpdateConfig"), value.update()),
        value.isJob()
            ? value.rollback()
            : policy(codec.always().within("RollbackConfig"), value.rollback()),
        endpoint(codec.always().within("EndpointSpec"), value.endpoint()),
        codec.value(
            "DependsOn",
            value.dependencies(),
            all -> Tree.of(all.stream().map(RecordMapper::write).toList()),
            list -> RecordMapper.readAll(list, Dependency.class)),
        value.routes(),
        value.job(),
        List.of(),
        value.autoscale(),
        value.backup(),
        value.standby(),
        value.rollout(),
        value.disruption(),
        value.stackDependencies(),
        value.imageUpdate(),
        value.sharesVolumes(),
        value.releaseDefaults());
  }

  private static Mode mode(FieldCodec codec, Mode value) {
    Mode.Replicated replicated =
        codec.optional(
            "Replicated",
            value instanceof Mode.Replicated typed ? typed : null,
            new Mode.Replicated(1),
            (nested, mode) ->
                new Mode.Replicated(nested.always().count("Replicas", mode.replicas())));
    Mode.Global global =
        codec.optional(
            "Global",
            value instanceof Mode.Global typed ? typed : null,
            new Mode.Global(),
            (_, mode) -> mode);
    Mode.ReplicatedJob job =
        codec.optional(
            "ReplicatedJob",
            value instanceof Mode.ReplicatedJob typed ? typed : null,
            new Mode.ReplicatedJob(1, 1),
            ServiceCodec::job);
    Mode.GlobalJob globalJob =
        codec.optional(
            "GlobalJob",
            value instanceof Mode.GlobalJob typed ? typed : null,
            new Mode.GlobalJob(),
            (_, mode) -> mode);
    return Stream.<Mode>of(global, globalJob, job, replicated)
        .filter(Objects::nonNull)
        .findFirst()
        .orElse(DEFAULTS.mode());
  }

  /** Maps a replicated job. As in Swarm, the number of completions defaults to the concurrency. */
  private static Mode.ReplicatedJob job(FieldCodec codec, Mode.ReplicatedJob value) {
    long concurrent = codec.always().count("MaxConcurrent", value.maxConcurrent());
    long completions = codec.always().count("TotalCompletions", value.totalCompletions());
    return Mode.ReplicatedJob.fromRequest(
        concurrent, codec.has("TotalCompletions", completions) ? completions : concurrent);
  }

  private static UpdatePolicy policy(FieldCodec codec, UpdatePolicy value) {
    return new UpdatePolicy(
        codec.always().count("Parallelism", value.parallelism()),
        codec.nanos("Delay", value.delay()),
        codec.always().enumValue("FailureAction", value.onFailure()),
        codec.always().nanos("Monitor", value.monitor()),
        codec.always().decimal("MaxFailureRatio", value.maxFailureRatio()),
        codec.always().enumValue("Order", value.order()));
  }

  static Endpoint endpoint(FieldCodec codec, Endpoint value) {
    return new Endpoint(
        codec.always().enumValue("Mode", value.mode()), ports(codec, value.ports()));
  }

  static List<PublishedPort> ports(FieldCodec codec, List<PublishedPort> value) {
    return codec.list("Ports", value, DEFAULT_PORT, ServiceCodec::port);
  }

  private static PublishedPort port(FieldCodec codec, PublishedPort value) {
    return new PublishedPort(
        codec.always().enumValue("Protocol", value.protocol()),
        (int) codec.always().number("TargetPort", value.target(), 0, MAX_PORT),
        (int) codec.number("PublishedPort", value.published(), 0, MAX_PORT),
        codec.always().enumValue("PublishMode", value.mode()),
        codec.bool("PreserveClientIP", value.preserveClientIp()),
        HostIp.canonical(codec.text("HostIP", value.hostIp())));
  }
}
