package dev.skep.simulation;

import dev.skep.admission.service.ServiceEdit;
import dev.skep.api.Bytes;
import dev.skep.api.intent.DesiredNetwork;
import dev.skep.api.intent.DesiredPayload;
import dev.skep.api.intent.DesiredStack;
import dev.skep.api.model.ContainerSpec;
import dev.skep.api.model.ContainerSpec.FileReference;
import dev.skep.api.model.ContainerSpec.Mount;
import dev.skep.api.model.IsolationPolicy;
import dev.skep.api.model.Network;
import dev.skep.api.model.ReleaseDefaults;
import dev.skep.api.model.Route;
import dev.skep.api.model.ServiceSpec;
import dev.skep.api.model.ServiceSpec.Dependency;
import dev.skep.api.model.ServiceSpec.Mode;
import dev.skep.api.model.ServiceSpec.PublishedPort;
import dev.skep.api.model.ServiceSpec.PublishedPort.PublishMode;
import dev.skep.api.model.ServiceSpec.UpdatePolicy;
import dev.skep.api.model.Stack;
import dev.skep.api.model.TaskSpec;
import dev.skep.api.model.TaskSpec.Amount;
import dev.skep.api.model.TaskSpec.NetworkAttachment;
import dev.skep.api.model.TaskSpec.Placement;
import dev.skep.api.model.TaskSpec.RestartPolicy;
import dev.skep.api.model.TaskSpec.RestartPolicy.Condition;
import dev.skep.api.value.Protocol;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.UnaryOperator;

/**
 * Generates random stacks, services and edits with widely varying settings. It uses a small set of
 * names so that operations often target the same objects. Feature probabilities differ per seed, so
 * that otherwise rare combinations occur frequently in some seeds.
 */
final class SpecGenerator {
  /** The placeholder that gives each slot its own volume. */
  static final String SLOT = "{{.Task.Slot}}";

  private static final List<String> SERVICES = List.of("web", "db", "job");
  private static final List<String> CONSTRAINTS =
      List.of(
          "node.labels.zone == east",
          "node.labels.zone != west",
          "node.role == worker",
          "node.hostname != h1");
  private static final int MAX_REPLICAS = 4;
  private static final long CPU = 1_000_000_000L;
  private static final long GIB = 1L << 30;

  private final SimRandom random;
  private final RecentRequests recent = new RecentRequests();
  private final double dependencyProbability;
  private final double startFirstProbability;
  private final double reservationProbability;
  private final double constraintProbability;
  private final double publishProbability;
  private final double volumeProbability;
  private final Map<String, List<Mount>> mounts = new HashMap<>();
  private List<String> stacks = List.of("a", "b", "c");
  private List<String> stackServices = SERVICES;
  private List<String> standaloneNames = List.of("lone", "solo");
  private int manifestCount;
  private double routeProbability;
  private boolean leavesKeysUnset;
  private UnaryOperator<List<ServiceSpec>> addRules = UnaryOperator.identity();

  SpecGenerator(SimRandom random) {
    this.random = random;
    dependencyProbability = random.pick(List.of(0.0, 0.3, 0.6));
    startFirstProbability = random.pick(List.of(0.0, 0.3, 0.8));
    reservationProbability = random.pick(List.of(0.1, 0.3, 0.7));
    constraintProbability = random.pick(List.of(0.1, 0.3, 0.6));
    publishProbability = random.pick(List.of(0.1, 0.4, 0.8));
    volumeProbability = random.pick(List.of(0.0, 0.4, 0.9));
  }

  /** Returns the name of one of the four test images. */
  static String image(int number) {
    return "image:" + number;
  }

  /** Gives some services routes from now on. Without this call, a seed has no routes. */
  void enableRoutes() {
    routeProbability = random.pick(List.of(0.15, 0.5));
  }

  /** Leaves the release settings of most services to skep from now on. */
  void enableReleaseDefaults() {
    leavesKeysUnset = true;
  }

  /** Gives stacks placement rules, budgets and readiness checks from now on. */
  void enableRules(RuleGenerator rules) {
    addRules = rules::addRules;
  }

  /** Generates only one stack with one replicated service from now on. */
  void limitToOneService() {
    stacks = List.of("a");
    stackServices = List.of("web");
    standaloneNames = List.of();
  }

  /** Returns the names that stacks can have. */
  List<String> stacks() {
    return stacks;
  }

  /** Returns the history of recent requests. */
  RecentRequests recent() {
    return recent;
  }

  /** Generates a stack with the given name and one to three services. */
  DesiredStack stack(String name) {
    boolean networked = random.withProbability(0.5);
    String network = name + "_net";
    List<DesiredPayload> payloads =
        random.withProbability(0.4)
            ? List.of(
                new DesiredPayload(
                    name + "_file",
                    Map.of(Stack.NAMESPACE_LABEL, name),
                    false,
                    Bytes.utf8("x".repeat(1 + random.below(3)))))
            : List.of();
    boolean secret = random.withProbability(0.5);
    List<ServiceSpec> services = new ArrayList<>();
    int count = 1 + random.below(stackServices.size());
    for (String service : random.shuffled(stackServices).subList(0, count)) {
      services.add(
          service(
              name,
              name + "_" + service,
              dependencies(services),
              networked ? List.of(network) : List.of(),
              secret ? files(payloads) : List.of(),
              secret ? List.of() : files(payloads)));
    }
    List<DesiredNetwork> networks =
        networked
            ? List.of(
                new DesiredNetwork(
                    network,
                    Map.of(Stack.NAMESPACE_LABEL, name),
                    false,
                    new Network.Spec(
                        "overlay", random.withProbability(0.3), false, false, Map.of(), List.of())))
            : List.of();
    return new DesiredStack(
        name,
        "manifest " + ++manifestCount,
        addRules.apply(services),
        networks,
        secret ? payloads : List.of(),
        secret ? List.of() : payloads);
  }

  /** Generates a service that does not belong to a stack, unless only one service may exist. */
  Optional<ServiceSpec> standaloneService() {
    if (standaloneNames.isEmpty()) {
      return Optional.empty();
    }
    String name = random.pick(standaloneNames);
    return Optional.of(
        service("", name, List.of(), List.of(), List.of(), List.of()).withLabels(Map.of()));
  }

  /** Generates a manual edit that can be applied to any service. */
  ServiceEdit edit() {
    UpdatePolicy policy = policy();
    Map<String, String> labels = Map.of("by", "hand " + random.below(3));
    return switch (random.below(7)) {
      case 0 -> imageEdit();
      case 3, 4 -> constraintEdit();
      case 5 -> placementEdit();
      case 1 -> spec -> spec.withTask(spec.task().withForceUpdate(spec.task().forceUpdate() + 1));
      case 2 -> spec -> isJob(spec.mode()) ? spec : spec.withUpdate(policy);
      default ->
          spec -> {
            Map<String, String> all = new HashMap<>(spec.labels());
            all.putAll(labels);
            return spec.withLabels(all);
          };
    };
  }

  /** Generates an edit that replaces or removes the constraints. Some edits contain a typo. */
  private ServiceEdit constraintEdit() {
    List<String> constraints =
        switch (random.below(5)) {
          case 0 -> List.of();
          case 1 -> List.of("node.labels.zone == eats");
          default -> List.of(random.pick(CONSTRAINTS));
        };
    return spec ->
        spec.withTask(
            spec.task().withPlacement(spec.task().placement().withConstraints(constraints)));
  }

  /** Generates an edit that replaces all placement rules and reservations. */
  private ServiceEdit placementEdit() {
    Placement placement = placement();
    TaskSpec.Resources resources = resources();
    return spec -> spec.withTask(spec.task().withPlacement(placement).withResources(resources));
  }

  /** Generates an edit that sets a random image. */
  ServiceEdit imageEdit() {
    String image = image(random.below(4));
    return spec -> {
      TaskSpec task = spec.task();
      return spec.withTask(task.withContainer(task.container().toBuilder().image(image).build()));
    };
  }

  private static List<FileReference> files(List<DesiredPayload> payloads) {
    return payloads.stream()
        .map(p -> new FileReference(p.name(), null, "", "/" + p.name(), "0", "0", 0444, ""))
        .toList();
  }

  private ServiceSpec service(
      String stack,
      String name,
      List<Dependency> dependencies,
      List<String> networks,
      List<FileReference> secrets,
      List<FileReference> configs) {
    Mode mode = mode(name);
    TaskSpec task =
        new TaskSpec(
            ContainerSpec.of(image(random.below(4)))
                .secrets(secrets)
                .configs(configs)
                .mounts(mounts(stack, name))
                .build(),
            resources(),
            restart(),
            placement(),
            networks.stream().map(n -> new NetworkAttachment(n, List.of())).toList(),
            0,
            isolation(mode));
    boolean singleton = task.isolation().lease() != null;
    return new ServiceSpec(
        name,
        Map.of(Stack.NAMESPACE_LABEL, stack),
        task,
        singleton ? new Mode.Replicated(random.withProbability(0.1) ? 0 : 1) : mode,
        isJob(mode) ? UpdatePolicy.defaults() : singleton ? stopFirst(policy()) : policy(),
        singleton ? stopFirst(policy()) : policy(),
        endpoint(),
        dependencies,
        routes(mode, secrets),
        null,
        List.of(),
        null,
        null,
        null,
        null,
        null,
        List.of(),
        null,
        false,
        leavesKeysUnset && random.withProbability(0.7)
            ? ReleaseDefaults.ALL.withErrorRate(false)
            : null);
  }

  /** Generates at most one route, from so few names that services compete for them. */
  private List<Route> routes(Mode mode, List<FileReference> secrets) {
    if (routeProbability == 0 || isJob(mode) || !random.withProbability(routeProbability)) {
      return List.of();
    }
    Route route =
        Route.of(random.pick(List.of("shop.example.com", "blog.example.com")), 80)
            .withPath(random.pick(List.of("/", "/api")))
            .withTls(random.withProbability(0.1) ? Route.Tls.NONE : Route.Tls.AUTO);
    return List.of(
        secrets.isEmpty() ? route : route.withBasicAuth(Route.secret(secrets.getFirst().name())));
  }

  /**
   * Returns the mounts of a service. They rarely change, so that its data outlives most updates.
   */
  private List<Mount> mounts(String stack, String service) {
    if (!mounts.containsKey(service) || random.withProbability(0.05)) {
      String volume =
          random.pick(List.of(service + "_data", stack + "shared", service + "-" + SLOT));
      Mount mount = Mount.of(Mount.Type.VOLUME, volume, "/data", random.withProbability(0.15));
      mounts.put(service, random.withProbability(volumeProbability) ? List.of(mount) : List.of());
    }
    return mounts.getOrDefault(service, List.of());
  }

  private ServiceSpec.Endpoint endpoint() {
    List<PublishedPort> ports = ports();
    boolean mesh = ports.stream().anyMatch(port -> port.mode() == PublishMode.INGRESS);
    return new ServiceSpec.Endpoint(
        !mesh && random.withProbability(0.2)
            ? ServiceSpec.Endpoint.ResolutionMode.DNSRR
            : ServiceSpec.Endpoint.ResolutionMode.VIP,
        ports);
  }

  /** Generates dependencies on earlier services only, which prevents cycles. */
  private List<Dependency> dependencies(List<ServiceSpec> earlier) {
    return earlier.stream()
        .filter(service -> random.withProbability(dependencyProbability))
        .map(service ->
            new Dependency(
                service.name(),
                random.pick(List.of(Dependency.Condition.values())),
                random.withProbability(0.8),
                random.withProbability(0.3)))
        .toList();
  }

  /**
   * Derives the mode from the service name, because a service's mode cannot change. Occasionally
   * returns a different mode to exercise that rejection.
   */
  private Mode mode(String name) {
    return switch (random.withProbability(0.02) ? random.pick(SERVICES) : name) {
      case "b_db", "c_web", "web" -> new Mode.Global();
      case "a_job", "c_db", "job" ->
          new Mode.ReplicatedJob(1 + random.below(3), 1 + random.below(4));
      case "b_job" -> new Mode.GlobalJob();
      default -> new Mode.Replicated(replicas());
    };
  }

  private static boolean isJob(Mode mode) {
    return mode instanceof Mode.ReplicatedJob || mode instanceof Mode.GlobalJob;
  }

  private IsolationPolicy isolation(Mode mode) {
    int roll = isJob(mode) ? Integer.MAX_VALUE : random.below(100);
    if (roll < 40 && mode instanceof Mode.Replicated) {
      // The lease is longer than the time that a container needs to stop.
      Duration lease = random.pick(List.of(Duration.ofSeconds(11), Duration.ofSeconds(14)));
      return new IsolationPolicy(roll < 5 ? Duration.ofSeconds(5) : null, lease);
    }
    return roll < 45 ? new IsolationPolicy(Duration.ofSeconds(8), null) : IsolationPolicy.keep();
  }

  private static UpdatePolicy stopFirst(UpdatePolicy policy) {
    return new UpdatePolicy(
        policy.parallelism(),
        policy.delay(),
        policy.onFailure(),
        policy.monitor(),
        policy.maxFailureRatio(),
        UpdatePolicy.Order.STOP_FIRST);
  }

  UpdatePolicy policy() {
    return new UpdatePolicy(
        random.below(3),
        random.pick(List.of(Duration.ZERO, Duration.ZERO, Duration.ofSeconds(3))),
        random.pick(List.of(UpdatePolicy.FailureAction.values())),
        random.pick(List.of(Duration.ZERO, Duration.ofSeconds(5))),
        random.pick(List.of(0.0, 0.0, 0.5)),
        random.withProbability(startFirstProbability)
            ? UpdatePolicy.Order.START_FIRST
            : UpdatePolicy.Order.STOP_FIRST);
  }

  long replicas() {
    return random.withProbability(0.1) ? 0 : random.between(1, MAX_REPLICAS);
  }

  private TaskSpec.Resources resources() {
    if (!random.withProbability(reservationProbability)) {
      return TaskSpec.Resources.none();
    }
    Amount reserved =
        new Amount(random.between(0, 3) * CPU / 2, random.between(0, 3) * GIB, 0, Map.of());
    return new TaskSpec.Resources(Amount.zero(), reserved);
  }

  private RestartPolicy restart() {
    Duration delay =
        random.pick(List.of(Duration.ZERO, Duration.ofMillis(500), Duration.ofSeconds(5)));
    Condition condition =
        random.withProbability(0.7) ? Condition.ANY : random.pick(List.of(Condition.values()));
    int attempts = random.withProbability(0.8) ? 0 : 1 + random.below(3);
    Duration window = random.withProbability(0.5) ? Duration.ZERO : Duration.ofSeconds(30);
    return new RestartPolicy(condition, delay, attempts, window);
  }

  private Placement placement() {
    List<String> constraints =
        random.withProbability(constraintProbability)
            ? List.of(random.pick(CONSTRAINTS))
            : List.of();
    List<String> spread = random.withProbability(0.8) ? List.of() : List.of("node.labels.zone");
    int maxPerNode = random.withProbability(0.8) ? 0 : 1 + random.below(2);
    return new Placement(constraints, spread, maxPerNode, List.of());
  }

  private List<PublishedPort> ports() {
    if (!random.withProbability(publishProbability)) {
      return List.of();
    }
    boolean host = random.withProbability(0.6);
    int publishedPort = (host ? 8_000 : 9_000) + random.below(3);
    if (!host && random.withProbability(0.5)) {
      // Mix dynamically assigned ports with an explicit port that the allocator would pick first.
      PublishedPort dynamic = new PublishedPort(Protocol.TCP, 81, 0, PublishMode.INGRESS);
      return List.of(
          dynamic,
          random.withProbability(0.5)
              ? dynamic
              : new PublishedPort(Protocol.TCP, 80, 30_000, PublishMode.INGRESS));
    }
    return List.of(
        new PublishedPort(
            Protocol.TCP, 80, publishedPort, host ? PublishMode.HOST : PublishMode.INGRESS));
  }
}
