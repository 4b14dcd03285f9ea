package dev.skep.simulation;

import dev.skep.api.model.DisruptionSpec;
import dev.skep.api.model.ReadinessCheck;
import dev.skep.api.model.ServiceSpec;
import dev.skep.api.model.TaskSpec;
import dev.skep.api.model.TaskSpec.Affinity;
import dev.skep.api.model.TaskSpec.Placement;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;

/**
 * Adds random placement rules, devices, budgets and readiness checks to the services of a stack.
 */
final class RuleGenerator {
  static final String ZONE = "node.labels.zone";
  static final List<String> ZONES = List.of("east", "west", "north");

  /** The kind of the hosts' devices, and the name for which nodes are dedicated. */
  static final String GPU = "gpu";

  private static final List<String> EXPRESSIONS =
      List.of(
          ZONE,
          "!" + ZONE,
          ZONE + " in (east, west)",
          ZONE + " notin (east)",
          ZONE + " == north",
          "node.hostname != h2");

  private final SimRandom random;
  private final double ruleProbability;
  private final double budgetProbability;

  /** Creates a generator that gives a service each kind of placement rule with a probability. */
  RuleGenerator(SimRandom random, double ruleProbability) {
    this.random = random;
    this.ruleProbability = ruleProbability;
    budgetProbability = random.pick(List.of(0.2, 0.7));
  }

  /** Returns the services with new rules. Admission rejects some of the combinations. */
  List<ServiceSpec> addRules(List<ServiceSpec> services) {
    DisruptionSpec group = new DisruptionSpec(random.pick(List.of(1, 1, 2)), "quorum");
    return services.stream()
        .map(spec -> {
          TaskSpec task = spec.task().withPlacement(placement(spec, services));
          if (random.withProbability(ruleProbability / 2)) {
            TaskSpec.Amount reserved = task.resources().reservations();
            task =
                task.withResources(
                    new TaskSpec.Resources(
                        task.resources().limits(),
                        new TaskSpec.Amount(
                            reserved.nanoCpus(),
                            reserved.memoryBytes(),
                            0,
                            Map.of(GPU, random.between(1, 2)))));
          }
          if (spec.isJob()) {
            return spec.withTask(task);
          }
          if (random.withProbability(budgetProbability)) {
            task =
                task.withContainer(
                    task.container().withReadiness(ReadinessCheck.of(List.of("CMD", "ready"))));
          }
          return spec.withTask(task)
              .withDisruption(
                  random.withProbability(budgetProbability)
                      ? random.pick(List.of(group, group, new DisruptionSpec(1, "")))
                      : null);
        })
        .toList();
  }

  /** Returns a service's placement with new rules, which can name the services of its stack. */
  Placement placement(ServiceSpec spec, List<ServiceSpec> stack) {
    Placement placement =
        spec.task()
            .placement()
            .withRequire(maybeOne(EXPRESSIONS).toList())
            .withDedicated(maybeOne(List.of("", "*", "*", GPU)).findFirst().orElse(""));
    if (isGlobal(spec)) {
      return placement;
    }
    // The order of the names prevents cycles.
    List<ServiceSpec> partners =
        stack.stream().filter(it -> !it.isJob() && it.name().compareTo(spec.name()) < 0).toList();
    List<ServiceSpec> with = maybeOne(partners).toList();
    List<ServiceSpec> rivals =
        stack.stream()
            .filter(it -> !isGlobal(it) && !it.equals(spec) && !with.contains(it))
            .toList();
    return placement
        .withPrefer(
            maybeOne(EXPRESSIONS)
                .map(it -> new TaskSpec.Preference(it, 1 + random.below(100)))
                .toList())
        .withAffinity(with.stream().map(this::affinity).toList())
        .withAntiAffinity(
            Stream.concat(maybeOne(List.of(spec)), maybeOne(rivals)).map(this::affinity).toList());
  }

  private Affinity affinity(ServiceSpec other) {
    return new Affinity(
        other.name(), random.pick(List.of("", ZONE)), random.pick(List.of(0, 0, 0, 30)));
  }

  private <T> Stream<T> maybeOne(List<T> choices) {
    return !choices.isEmpty() && random.withProbability(ruleProbability)
        ? Stream.of(random.pick(choices))
        : Stream.empty();
  }

  private static boolean isGlobal(ServiceSpec spec) {
    return spec.mode() instanceof ServiceSpec.Mode.Global
        || spec.mode() instanceof ServiceSpec.Mode.GlobalJob;
  }
}
