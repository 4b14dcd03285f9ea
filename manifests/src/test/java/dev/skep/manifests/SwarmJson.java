package dev.skep.manifests;

import dev.skep.api.intent.DesiredNetwork;
import dev.skep.api.intent.DesiredPayload;
import dev.skep.api.intent.DesiredStack;
import dev.skep.api.model.ContainerSpec;
import dev.skep.api.model.ContainerSpec.FileReference;
import dev.skep.api.model.ServiceSpec;
import dev.skep.api.wire.docker.ServiceCodec;
import java.math.BigDecimal;
import java.util.Base64;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * Converts a stack to the JSON structure that the Docker CLI sends. Empty and zero values are
 * omitted so that two stacks can be compared.
 */
final class SwarmJson {
  /**
   * Fields that exist on only one side of the comparison: IDs that a manager assigns, the template
   * driver (which skep stores on the file reference and which is compared on the secret or config
   * instead), and fields that the Docker CLI does not send.
   */
  private static final Set<String> IGNORED_FIELDS =
      Set.of("SecretID", "ConfigID", "TemplateDriver", "DependsOn");

  private SwarmJson() {}

  static Map<String, Object> of(DesiredStack stack) {
    Map<String, Object> json = new TreeMap<>();
    json.put("services", named(stack.services(), ServiceSpec::name, SwarmJson::service));
    json.put(
        "networks",
        named(
            stack.networks().stream().filter(network -> !network.external()).toList(),
            DesiredNetwork::name,
            SwarmJson::network));
    json.put("secrets", payloads(stack.secrets(), templates(stack, ContainerSpec::secrets)));
    json.put("configs", payloads(stack.configs(), templates(stack, ContainerSpec::configs)));
    return clean(json);
  }

  /**
   * Returns the recorded requests with Swarm's defaults filled in for the fields that the Docker
   * CLI leaves to the manager.
   */
  static Map<String, Object> expected(Map<String, Object> recorded) {
    Map<String, Object> json = new TreeMap<>();
    Map<String, Object> services = new TreeMap<>();
    for (Object service : (List<?>) recorded.getOrDefault("services", List.of())) {
      Map<String, Object> copy = mutable(service);
      applyDefaults(copy);
      services.put((String) copy.get("Name"), copy);
    }
    json.put("services", services);
    for (String kind : List.of("networks", "secrets", "configs")) {
      json.put(kind, recorded.getOrDefault(kind, Map.of()));
    }
    Map<String, Object> networks = mutable(json.get("networks"));
    networks.replaceAll((_, network) -> withoutDefaultIpam(mutable(network)));
    json.put("networks", networks);
    return clean(json);
  }

  private static Map<String, Object> withoutDefaultIpam(Map<String, Object> network) {
    Map<String, Object> ipam = mutable(network.get("IPAM"));
    ipam.remove("Driver", "default");
    network.put("IPAM", ipam);
    return network;
  }

  /** Fills in the defaults that a Swarm manager applies to fields that the Docker CLI omits. */
  private static void applyDefaults(Map<String, Object> service) {
    Map<String, Object> mode = mutable(service.get("Mode"));
    mode.computeIfPresent(
        "Replicated", (_, settings) -> withFallbacks(settings, Map.of("Replicas", 1)));
    mode.computeIfPresent(
        "ReplicatedJob",
        (_, settings) ->
            withFallbacks(settings, Map.of("MaxConcurrent", 1, "TotalCompletions", 1)));
    // Convert the mode to a string so that a mode without settings is not dropped as empty.
    mode.replaceAll((_, settings) -> text(withoutEmptyValues(settings)));
    service.put("Mode", mode);
    boolean job = mode.containsKey("ReplicatedJob") || mode.containsKey("GlobalJob");
    for (String policy : List.of("UpdateConfig", "RollbackConfig")) {
      Object parallelism = mutable(service.get(policy)).isEmpty() ? 1 : 0;
      Map<String, Object> defaults =
          Map.of(
              "Parallelism",
              parallelism,
              "FailureAction",
              "pause",
              "Monitor",
              5_000_000_000L,
              "Order",
              "stop-first");
      service.put(policy, job ? Map.of() : withFallbacks(service.get(policy), defaults));
    }
    Map<String, Object> task = mutable(service.get("TaskTemplate"));
    task.put("Runtime", "container");
    task.put(
        "RestartPolicy",
        withFallbacks(
            task.get("RestartPolicy"), Map.of("Condition", "any", "Delay", 5_000_000_000L)));
    task.put(
        "ContainerSpec", withFallbacks(task.get("ContainerSpec"), Map.of("Isolation", "default")));
    service.put("TaskTemplate", task);
    Map<String, Object> endpoint =
        withFallbacks(service.get("EndpointSpec"), Map.of("Mode", "vip"));
    endpoint.put(
        "Ports",
        list(endpoint.get("Ports")).stream()
            .map(port -> withFallbacks(port, Map.of("Protocol", "tcp", "PublishMode", "ingress")))
            .toList());
    service.put("EndpointSpec", endpoint);
  }

  /** Returns the values, with missing or empty entries taken from the given defaults. */
  private static Map<String, Object> withFallbacks(
      @Nullable Object values, Map<String, Object> fallbacks) {
    Map<String, Object> result = mutable(values);
    fallbacks.forEach((key, value) -> {
      if (!result.containsKey(key) || result.get(key).equals("")) {
        result.put(key, value);
      }
    });
    return result;
  }

  private static List<?> list(@Nullable Object value) {
    return value instanceof List<?> list ? list : List.of();
  }

  /** Serializes a service with the production codec. */
  private static Map<String, Object> service(ServiceSpec service) {
    Map<String, Object> json = mutable(PlainTree.of(ServiceCodec.write(service)).value());
    Map<String, Object> mode = mutable(json.get("Mode"));
    mode.replaceAll((_, settings) -> text(withoutEmptyValues(settings)));
    json.put("Mode", mode);
    return json;
  }

  private static Map<String, Object> network(DesiredNetwork network) {
    Map<String, Object> json = new TreeMap<>();
    json.put("Name", network.name());
    json.put("Labels", network.labels());
    json.put("Driver", network.spec().driver());
    json.put("Attachable", network.spec().attachable());
    json.put("Internal", network.spec().internal());
    json.put("Options", network.spec().options());
    json.put(
        "IPAM",
        Map.of(
            "Config",
            network.spec().subnets().stream().map(subnet -> Map.of("Subnet", subnet)).toList()));
    return json;
  }

  /**
   * Returns the template driver by secret or config name. skep stores it on each file reference,
   * whereas Swarm stores it on the secret or config.
   */
  private static Map<String, String> templates(
      DesiredStack stack, Function<ContainerSpec, List<FileReference>> files) {
    Map<String, String> drivers = new TreeMap<>();
    for (ServiceSpec service : stack.services()) {
      files
          .apply(service.task().container())
          .forEach(file -> drivers.put(file.name(), file.templateDriver()));
    }
    return drivers;
  }

  private static Map<String, Object> payloads(
      List<DesiredPayload> payloads, Map<String, String> templates) {
    return named(
        payloads.stream().filter(payload -> !payload.external()).toList(),
        DesiredPayload::name,
        payload ->
            Map.of(
                "Name",
                payload.name(),
                "Labels",
                payload.labels(),
                "Data",
                Base64.getEncoder().encodeToString(payload.content().toArray()),
                "Templating",
                Map.of("Name", templates.getOrDefault(payload.name(), ""))));
  }

  private static <T> Map<String, Object> named(
      List<T> items, Function<T, String> name, Function<T, Map<String, Object>> json) {
    Map<String, Object> result = new TreeMap<>();
    items.forEach(item -> result.put(name.apply(item), json.apply(item)));
    return result;
  }

  private static String text(@Nullable Object value) {
    return value == null ? "" : String.valueOf(value);
  }

  private static Map<String, Object> mutable(@Nullable Object map) {
    Map<String, Object> copy = new TreeMap<>();
    if (map instanceof Map<?, ?> source) {
      source.forEach((key, value) -> copy.put((String) key, value));
    }
    return copy;
  }

  private static Map<String, Object> clean(Map<String, Object> map) {
    return mutable(withoutEmptyValues(map));
  }

  /** Removes nulls, empty strings, empty collections, false and zero. */
  private static Object withoutEmptyValues(@Nullable Object value) {
    return switch (value) {
      case null -> "";
      case Map<?, ?> map -> {
        Map<String, Object> result = new TreeMap<>();
        map.forEach((key, inner) -> result.put((String) key, withoutEmptyValues(inner)));
        result.keySet().removeAll(IGNORED_FIELDS);
        result
            .values()
            .removeIf(
                inner -> inner.equals("") || inner.equals(Map.of()) || inner.equals(List.of()));
        yield result;
      }
      case List<?> list -> list.stream().map(SwarmJson::withoutEmptyValues).toList();
      case Boolean flag -> flag ? "true" : "";
      case Number number -> number(new BigDecimal(number.toString()));
      default -> text(value);
    };
  }

  /** Formats a number. Fractions are rounded to a float, because Swarm stores ratios in 32 bits. */
  private static String number(BigDecimal number) {
    if (number.signum() == 0) {
      return "";
    }
    return number.stripTrailingZeros().scale() > 0
        ? text(number.floatValue())
        : number.toBigInteger().toString();
  }
}
