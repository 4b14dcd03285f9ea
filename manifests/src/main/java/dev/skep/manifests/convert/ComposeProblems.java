package dev.skep.manifests.convert;

import dev.skep.api.wire.docker.InvalidFieldListener;
import dev.skep.api.wire.json.Mapping;
import dev.skep.api.wire.json.Tree;
import dev.skep.manifests.tree.Problems;
import java.util.Locale;

/**
 * Reports request values that the model cannot represent, using their position and key name in the
 * Compose file.
 *
 * @param problems collects the errors
 */
record ComposeProblems(Problems problems) implements InvalidFieldListener {
  @Override
  public void onInvalidField(Mapping object, String name, String key, String problem) {
    problems.error(
        object.get(key).map(Tree::position).orElse(object.position()),
        "'" + composeKey(object, name + "." + key, key) + "' " + problem);
  }

  private static String composeKey(Mapping object, String path, String key) {
    return switch (path) {
      case "EndpointSpec.Mode" -> "endpoint_mode";
      case "Placement.MaxReplicas" -> "max_replicas_per_node";
      case "ReplicatedJob.MaxConcurrent", "ReplicatedJob.TotalCompletions" -> "replicas";
      case "Networks.Address" -> "ipv4_address";
      case "Ports.TargetPort" -> "target";
      case "Ports.PublishedPort" -> "published";
      case "Ports.PublishMode" -> "mode";
      case "Ulimits.Soft", "Ulimits.Hard" -> object.at("Name").text();
      default -> key.replaceAll("(?<=[a-z])(?=[A-Z])", "_").toLowerCase(Locale.ROOT);
    };
  }
}
