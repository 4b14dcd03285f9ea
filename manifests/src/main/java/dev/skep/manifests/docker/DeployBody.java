package dev.skep.manifests.docker;

import dev.skep.api.wire.json.Mapping;
import dev.skep.api.wire.json.Position;
import dev.skep.api.wire.json.Scalar;
import dev.skep.api.wire.json.Tree;
import dev.skep.manifests.tree.Dialect;
import dev.skep.manifests.tree.Fields;
import dev.skep.manifests.values.ByteSize;
import dev.skep.manifests.values.Cpus;
import java.util.Arrays;
import java.util.Comparator;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;

/**
 * Builds the request fields for the {@code deploy} section of a service, such as its mode,
 * placement, resources and update policy.
 */
final class DeployBody {
  /** The restart conditions by their names in the {@code restart} key, where the two differ. */
  private static final Map<String, String> CONDITIONS =
      Map.of("no", "none", "always", "any", "unless-stopped", "any");

  private final Fields service;
  private final Fields deploy;
  private final Position at;
  private final Dialect dialect;

  /**
   * Creates the builder for a service. See {@link StackRequests#of} for the meaning of {@code
   * dialect}.
   */
  DeployBody(Fields service, Dialect dialect) {
    this.service = service;
    this.dialect = dialect;
    deploy = service.within("deploy");
    at = deploy.position();
  }

  Mapping mode() {
    String mode = deploy.text("mode");
    return switch (mode) {
      case "", "replicated" ->
          modeObject(
              "Replicated", BodyBuilder.at(at).numberIfPresent("Replicas", deploy, "replicas"));
      case "replicated-job" ->
          modeObject(
              "ReplicatedJob",
              BodyBuilder.at(at)
                  .numberIfPresent("MaxConcurrent", deploy, "replicas")
                  .numberIfPresent("TotalCompletions", deploy, "replicas"));
      case "global" -> withoutReplicas("Global");
      case "global-job" -> withoutReplicas("GlobalJob");
      default -> {
        deploy.reject(
            "mode",
            "'mode' must be one of replicated, global, replicated-job, global-job, not '"
                + mode
                + "'");
        yield modeObject(mode, BodyBuilder.at(at));
      }
    };
  }

  private Mapping modeObject(String mode, BodyBuilder settings) {
    return BodyBuilder.at(at).set(mode, settings).build();
  }

  private Mapping withoutReplicas(String mode) {
    if (deploy.count("replicas", Long.MAX_VALUE).isPresent()) {
      deploy.reject(
          "replicas",
          "a global service runs one task on each node; remove 'replicas' or set 'mode:"
              + " replicated'");
    }
    return modeObject(mode, BodyBuilder.at(at));
  }

  /** Converts {@code update_config} or {@code rollback_config}. */
  Optional<Mapping> policy(String key) {
    return deploy
        .inner(key)
        .map(policy ->
            BodyBuilder.at(policy.position())
                .setNumber("Parallelism", policy, "parallelism", 1)
                .duration("Delay", policy, "delay")
                .text("FailureAction", policy, "failure_action")
                .duration("Monitor", policy, "monitor")
                .set(
                    "MaxFailureRatio",
                    rawValue(policy, "max_failure_ratio")
                        .orElse(Scalar.integer(policy.position(), 0)))
                .set("Order", Scalar.text(policy.at("order"), policy.text("order")))
                .build());
  }

  /** Converts {@code restart_policy}, falling back to the service's older {@code restart} key. */
  Optional<Mapping> restart() {
    Optional<Fields> section = deploy.inner("restart_policy");
    if (section.isEmpty()) {
      return fromRestartKey();
    }
    Fields policy = section.get();
    return Optional.of(
        BodyBuilder.at(policy.position())
            .setIfPresent("Condition", condition(policy))
            .durationIfPresent("Delay", policy, "delay")
            .numberIfPresent("MaxAttempts", policy, "max_attempts")
            .durationIfPresent("Window", policy, "window")
            .build());
  }

  /** Docker Compose accepts the values of {@code restart} and {@code condition} for both keys. */
  private Optional<Scalar> condition(Fields policy) {
    String written = policy.text("condition");
    String condition =
        dialect.convertsComposeForms() ? CONDITIONS.getOrDefault(written, written) : written;
    return condition.isEmpty()
        ? Optional.empty()
        : Optional.of(Scalar.text(policy.at("condition"), condition));
  }

  private Optional<Mapping> fromRestartKey() {
    String restart = service.text("restart");
    int colon = restart.indexOf(':');
    String name = colon < 0 ? restart : restart.substring(0, colon);
    String attempts = colon < 0 ? "" : restart.substring(colon + 1);
    if (colon == 0
        || dialect.appliesAllKeys() && attempts.startsWith("-")
        || !attempts.matches("(?:[-+]?[0-9]{1,18})?")) {
      rejectRestart(restart);
      return Optional.empty();
    }
    if (dialect.convertsComposeForms() && CONDITIONS.containsValue(name)) {
      return Optional.of(BodyBuilder.at(service.at("restart")).text("Condition", name).build());
    }
    return switch (name) {
      case "" -> Optional.empty();
      case "no" ->
          dialect.followsDockerCompose()
              ? Optional.of(BodyBuilder.at(service.at("restart")).text("Condition", "none").build())
              : Optional.empty();
      case "always", "unless-stopped" ->
          Optional.of(BodyBuilder.at(service.at("restart")).text("Condition", "any").build());
      case "on-failure" ->
          Optional.of(
              BodyBuilder.at(service.at("restart"))
                  .text("Condition", "on-failure")
                  .set("MaxAttempts", unsigned(attempts))
                  .build());
      default -> {
        rejectRestart(restart);
        yield Optional.empty();
      }
    };
  }

  /**
   * Converts the maximum number of restart attempts. The Docker CLI casts it to an unsigned
   * integer, so a negative number becomes very large.
   */
  private Scalar unsigned(String attempts) {
    long number = attempts.isEmpty() ? 0 : Long.parseLong(attempts);
    return new Scalar(service.at("restart"), Scalar.Type.INTEGER, Long.toUnsignedString(number));
  }

  private void rejectRestart(String restart) {
    service.reject(
        "restart",
        "'restart' must be one of always, unless-stopped, on-failure, on-failure:3, not '"
            + restart
            + "'");
  }

  Mapping placement() {
    Fields placement = deploy.within("placement");
    List<Mapping> preferences =
        placement.mappings("preferences").stream().map(DeployBody::preference).toList();
    return BodyBuilder.at(at)
        .strings("Constraints", placement.texts("constraints"))
        .items("Preferences", preferences)
        .number("MaxReplicas", placement, "max_replicas_per_node")
        .items("Platforms", platforms())
        .build();
  }

  private static Mapping preference(Fields preference) {
    Position position = preference.position();
    return BodyBuilder.at(position)
        .set(
            "Spread",
            BodyBuilder.at(position).setText("SpreadDescriptor", preference.text("spread")))
        .build();
  }

  /**
   * Converts {@code platform}. Placement uses only the OS and architecture; each node's engine
   * selects the variant.
   */
  private List<Mapping> platforms() {
    String platform = dialect.appliesAllKeys() ? service.text("platform") : "";
    if (platform.isEmpty()) {
      return List.of();
    }
    String[] parts = platform.split("/", -1);
    if (parts.length < 2 || parts.length > 3 || Arrays.stream(parts).anyMatch(String::isEmpty)) {
      service.reject(
          "platform",
          "'" + platform + "' is not a valid platform; use a value such as linux/amd64");
      return List.of();
    }
    return List.of(
        BodyBuilder.at(service.at("platform"))
            .setText("OS", parts[0])
            .setText("Architecture", parts[1])
            .build());
  }

  Mapping resources() {
    Fields resources = deploy.within("resources");
    return BodyBuilder.at(at)
        .section(
            "Limits",
            resources.inner("limits"),
            (body, limits) -> amount(body, limits).setIfPresent("Pids", pidsLimit(limits)))
        .section(
            "Reservations",
            resources.inner("reservations"),
            (body, amount) ->
                amount(body, amount).items("GenericResources", genericResources(amount)))
        .build();
  }

  /** Returns the process limit. In the Compose Specification, -1 means unlimited. */
  private Optional<Tree> pidsLimit(Fields limits) {
    return rawValue(limits, "pids")
        .filter(pids -> !dialect.appliesAllKeys() || !pids.text().equals("-1"));
  }

  private static BodyBuilder amount(BodyBuilder body, Fields amount) {
    return body.number("NanoCPUs", amount, "cpus", Cpus::parseNanos)
        .number("MemoryBytes", amount, "memory", ByteSize::parse);
  }

  /** Returns the unconverted value of a key, or empty if it is missing or null. */
  private static Optional<Tree> rawValue(Fields fields, String key) {
    return fields.mapping().get(key).filter(value -> !value.isNull());
  }

  private static List<Mapping> genericResources(Fields amount) {
    return amount.mappings("generic_resources").stream()
        .map(resource ->
            BodyBuilder.at(resource.position())
                .section(
                    "DiscreteResourceSpec",
                    resource.inner("discrete_resource_spec"),
                    (body, spec) ->
                        body.text("Kind", spec.text("kind")).setIfPresent("Value", nonZero(spec)))
                .build())
        .toList();
  }

  private static Optional<Tree> nonZero(Fields spec) {
    return rawValue(spec, "value").filter(_ -> !spec.text("value").equals("0"));
  }

  Mapping endpoint() {
    List<Mapping> ports =
        service.mappings("ports").stream()
            .map(DeployBody::port)
            .sorted(Comparator.comparingLong(port -> port.at("PublishedPort").number()))
            .toList();
    return BodyBuilder.at(at).setIfPresent("Mode", endpointMode()).items("Ports", ports).build();
  }

  /**
   * Converts a published port. The result uses the source position of {@code target}, so that the
   * warning about nothing listening on the target port points to that key.
   */
  private static Mapping port(Fields port) {
    BodyBuilder body =
        BodyBuilder.at(port.at("target"))
            .text("Protocol", port, "protocol")
            .number("TargetPort", port, "target")
            .number("PublishedPort", port, "published")
            .text("PublishMode", port, "mode")
            .text("HostIP", port, "host_ip");
    return (port.within("x-skep").isSet("preserve_client_ip")
            ? body.setFlag("PreserveClientIP", true)
            : body)
        .build();
  }

  private Optional<Scalar> endpointMode() {
    String mode = deploy.text("endpoint_mode").toLowerCase(Locale.ROOT);
    return mode.isEmpty()
        ? Optional.empty()
        : Optional.of(Scalar.text(deploy.at("endpoint_mode"), mode));
  }
}
