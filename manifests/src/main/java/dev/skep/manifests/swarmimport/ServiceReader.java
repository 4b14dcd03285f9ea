package dev.skep.manifests.swarmimport;

import dev.skep.api.model.ServiceSpec;
import dev.skep.api.model.TaskSpec;
import dev.skep.api.model.TaskSpec.NetworkAttachment;
import dev.skep.api.value.ImageName;
import dev.skep.api.wire.docker.ServiceCodec;
import dev.skep.api.wire.json.Mapping;
import dev.skep.api.wire.json.Tree;
import dev.skep.manifests.docker.Namespace;
import java.util.List;
import java.util.Optional;
import java.util.regex.Pattern;

/**
 * Reads services from the API responses of a swarm.
 *
 * @param report receives the settings that the model cannot represent
 */
record ServiceReader(SwarmSnapshot swarm, ImportReport report) {
  /**
   * Matches the field paths that the import drops intentionally: the runtime, which is the same for
   * all container services, and IDs, which differ in a new cluster.
   */
  private static final Pattern IGNORED_PATHS =
      Pattern.compile("TaskTemplate\\.Runtime|.*\\.(Secret|Config)ID");

  /**
   * Reads a service, replacing network IDs with names and restoring the image reference from the
   * original file.
   *
   * @return the service, or empty if it does not run containers
   */
  Optional<ServiceSpec> read(Tree service) {
    String title = "service " + service.at("Name").text();
    if (service.at("TaskTemplate").at("PluginSpec").isPresent()) {
      report.notImported(
          title, "it installs a plugin: run docker plugin install on each node instead");
      return Optional.empty();
    }
    ServiceSpec spec =
        ServiceCodec.read(
            (Mapping) service,
            (_, object, key, problem) ->
                report.notImported(title, object + "." + key + " " + problem));
    RoundTripDiff.between(service, ServiceCodec.write(spec)).stream()
        .filter(path -> !IGNORED_PATHS.matcher(path).matches())
        .forEach(path -> report.notImported(title, reason(path)));
    return Optional.of(restoreUserSpec(service, spec));
  }

  private static String reason(String path) {
    boolean windows = path.contains("CredentialSpec");
    return "`" + path + "` " + (windows ? "applies only to Windows" : "has no equivalent in skep");
  }

  private ServiceSpec restoreUserSpec(Tree service, ServiceSpec spec) {
    TaskSpec task = spec.task();
    String image = task.container().image();
    String labeledImage = service.at("Labels").at(Namespace.IMAGE_LABEL).text();
    List<NetworkAttachment> networks =
        task.networks().stream()
            .map(it -> new NetworkAttachment(nameOf(it.network()), it.aliases(), it.address()))
            .toList();
    return spec.withTask(
        task.withNetworks(networks)
            // Swarm derived the platforms from the image; the user did not specify them.
            .withPlacement(
                task.placement()
                    .withPlatforms(List.of())
                    .withConstraints(new PlacementReader(swarm, report).constraints(spec)))
            .withContainer(
                task.container().toBuilder()
                    .image(image(spec.name(), labeledImage, ImageName.of(image)))
                    .build()));
  }

  /**
   * Returns the image reference to write. Docker adds a digest to every tag, so the digest is kept
   * only if the user specified it.
   */
  private String image(String service, String labeledImage, ImageName running) {
    boolean pinned = ImageName.of(labeledImage).isPinned();
    if (!pinned && running.isPinned() && running.hasTag()) {
      report.manualStep(
          "Image tags that may have changed since deployment; add the digest to keep the same"
              + " image",
          service + " ran `" + running + "`");
    }
    return refersTo(labeledImage, pinned ? running.toString() : running.tagOrDigest())
        ? labeledImage
        : running.displayName();
  }

  /**
   * Returns whether the image label refers to the given image. The label becomes stale if only the
   * service's image is updated.
   */
  private static boolean refersTo(String labeledImage, String image) {
    try {
      return !labeledImage.isEmpty() && ImageName.parse(labeledImage).equals(image);
    } catch (IllegalArgumentException e) {
      return false;
    }
  }

  private String nameOf(String network) {
    return swarm.network(network).map(it -> it.at("Name").text()).orElse(network);
  }
}
