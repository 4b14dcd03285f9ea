package dev.skep.cli.command.image;

import dev.skep.api.intent.Problem;
import dev.skep.api.value.Architectures;
import dev.skep.api.value.PushedImage;
import dev.skep.api.wire.json.Tree;
import dev.skep.api.wire.rest.NodeView;
import dev.skep.cli.client.DaemonClient;
import dev.skep.cli.command.base.CliException;
import dev.skep.cli.command.base.Invocation;
import dev.skep.manifests.ReadResult;
import dev.skep.manifests.input.Environment;
import java.util.HashMap;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Function;
import java.util.stream.Collectors;

/** The images that were built on this machine for the services in some manifests. */
public final class ServiceBuilds {
  private final ImageUploader uploader;
  private final Map<String, ImageUploader.Image> images;

  private ServiceBuilds(ImageUploader uploader, Map<String, ImageUploader.Image> images) {
    this.uploader = uploader;
    this.images = images;
  }

  /**
   * Checks all {@code build} sections and then builds their images. The cluster does not change.
   *
   * @param variables returns the variables of a project, given the name of one of its files
   * @throws CliException if a section is invalid or a build fails
   */
  public static ServiceBuilds run(
      Invocation invocation,
      DaemonClient daemon,
      ReadResult.Accepted manifests,
      Function<String, Environment> variables) {
    for (Problem problem : manifests.problems()) {
      if (problem.preventsBuild()) {
        throw CliException.failed(problem.toString());
      }
    }
    Set<String> architectures = architectures(daemon);
    Map<String, String> builders = manifests.builders();
    Map<String, BuildPlan> plans = new TreeMap<>();
    builders
        .values()
        .forEach(service -> {
          Tree definition = Objects.requireNonNull(manifests.services().get(service)).value();
          BuildPlanner planner =
              new BuildPlanner(
                  architectures,
                  variables.apply(definition.position().file()),
                  invocation.directory().getFileSystem());
          plans.put(service, planner.plan(definition));
        });

    ImageUploader uploader = new ImageUploader(invocation, daemon);
    Map<BuildPlan, ImageUploader.Image> built = new HashMap<>();
    plans.forEach((service, plan) ->
        built.computeIfAbsent(plan, _ -> uploader.identify(build(invocation, service, plan))));
    Map<String, ImageUploader.Image> images = new TreeMap<>();
    builders.forEach((service, builder) ->
        images.put(service, Objects.requireNonNull(built.get(plans.get(builder)))));
    return new ServiceBuilds(uploader, images);
  }

  private static Set<String> architectures(DaemonClient daemon) {
    // This client does not keep its connection, which could time out during a long build.
    return daemon.withLongTimeout().list("/nodes", NodeView.class).stream()
        .map(node -> Architectures.normalize(node.host().architecture()))
        .filter(architecture -> !architecture.isEmpty())
        .collect(Collectors.toSet());
  }

  private static LocalImage build(Invocation invocation, String service, BuildPlan plan) {
    // Using the service's 'image' as the tag would change other services if this host is a node.
    String path =
        service.toLowerCase(Locale.ROOT).replaceAll("[^a-z0-9]+", "-").replaceAll("^-|-$", "");
    // The tag sorts before the pushed name, because pruning keeps only the last tag of an image
    // that is in use (findings/docker-image-prune-untags-used-image.sh).
    String tag = PushedImage.PREFIX + path + ":_build";
    invocation.printNotice("Building service " + service + " for linux/" + plan.architecture());
    LocalDocker docker = new LocalDocker(invocation);
    docker.build(service, plan, tag);
    LocalImage image = docker.inspect(tag);
    if (!image.architecture().equals(plan.architecture())) {
      throw CliException.failed(
          "docker built service %s for %s instead of %s; install Docker Buildx, and check the platforms of the base image"
              .formatted(service, image.architecture(), plan.architecture()));
    }
    return image;
  }

  /** Returns the image reference of each service, by its name in the cluster. */
  public Map<String, String> references() {
    return images.entrySet().stream()
        .collect(
            Collectors.toMap(Map.Entry::getKey, entry -> entry.getValue().reference().toString()));
  }

  /** Uploads the images that the cluster does not have. */
  public void push() {
    images.values().stream().distinct().forEach(uploader::push);
  }
}
