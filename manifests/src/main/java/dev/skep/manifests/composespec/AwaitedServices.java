package dev.skep.manifests.composespec;

import dev.skep.api.wire.json.Mapping;
import dev.skep.api.wire.json.Position;
import dev.skep.api.wire.json.Scalar;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;

/**
 * Makes a service without a restart setting run once if another service awaits its completion, as
 * it does in Docker Compose.
 */
public final class AwaitedServices {
  private AwaitedServices() {}

  /**
   * Returns the file with a restart policy for each such service.
   *
   * @param file the merged file in long syntax, including the services of inactive profiles
   */
  public static Mapping runOnce(Mapping file) {
    Set<String> awaited =
        file.at("services").fields().values().stream()
            .flatMap(service -> service.at("depends_on").fields().entrySet().stream())
            .filter(
                it -> it.getValue().at("condition").text().equals("service_completed_successfully"))
            .map(Map.Entry::getKey)
            .collect(Collectors.toSet());
    return file.mapValues(
        "services", (name, service) -> awaited.contains(name) ? withoutRestarts(service) : service);
  }

  /** Also converts {@code restart: "no"}, which {@code skep stack deploy} would ignore. */
  private static Mapping withoutRestarts(Mapping service) {
    Mapping deploy = service.mappingOrEmpty("deploy");
    if (JobSection.isJob(service)
        || deploy.text("mode").endsWith("-job")
        || deploy.at("restart_policy").isPresent()
        || !Set.of("", "no", "none").contains(service.text("restart"))) {
      return service;
    }
    Position at = service.positionOf("restart");
    Mapping policy = Mapping.empty(at).with("condition", Scalar.text(at, "none"));
    return service.without("restart").with("deploy", deploy.with("restart_policy", policy));
  }
}
