package dev.skep.admission.images;

import dev.skep.admission.decision.RejectedException;
import dev.skep.admission.decision.Rejection;
import dev.skep.api.intent.DesiredObjects;
import dev.skep.api.model.ContainerSpec;
import dev.skep.api.model.ServiceSpec;
import dev.skep.api.model.Stack;
import dev.skep.api.state.ClusterState;
import dev.skep.api.value.PushedImage;
import java.util.Map;
import java.util.Optional;
import java.util.Set;

/**
 * Selects the images of services that have a build section. Services are identified by their names
 * in the cluster.
 *
 * @param buildable the services whose image the manifests describe how to build
 * @param built the references of the images that were built for this request, by service
 */
public record BuiltImages(Set<String> buildable, Map<String, String> built) {
  /** Leaves all images as written. */
  public static final BuiltImages NONE = new BuiltImages(Set.of(), Map.of());

  /** Rejects an image that is not a pushed image, or whose service cannot be built. */
  public BuiltImages {
    buildable = Set.copyOf(buildable);
    built = Map.copyOf(built);
    for (Map.Entry<String, String> entry : built.entrySet()) {
      if (!buildable.contains(entry.getKey()) || !PushedImage.matches(entry.getValue())) {
        throw Rejection.invalid(
            "invalid builtImages entry '%s': must map a service with a 'build' section to a pushed image"
                .formatted(entry.getKey()));
      }
    }
  }

  /**
   * Returns the objects with the built images. A service that was not built for this request keeps
   * its last build, unless its {@code image} key has changed.
   *
   * @throws RejectedException if a service has neither an {@code image} key nor a build
   */
  public DesiredObjects applyTo(ClusterState state, DesiredObjects desired) {
    return desired.withStacks(
        desired.stacks().stream()
            .map(stack ->
                stack.withServices(
                    stack.services().stream()
                        .map(spec -> applyTo(spec, builtBefore(state, spec.name())))
                        .toList()))
            .toList());
  }

  /**
   * Returns the live spec that can have a service's last build. A new {@code pre_start} step shares
   * the build section of its service, so it uses that service's build.
   */
  private Optional<ServiceSpec> builtBefore(ClusterState state, String name) {
    String owner = name.replaceFirst("-pre-start-\\d+$", "");
    return state
        .serviceByName(name)
        .or(() -> buildable.contains(owner) ? state.serviceByName(owner) : Optional.empty())
        .flatMap(service -> state.spec(service.id()));
  }

  private ServiceSpec applyTo(ServiceSpec desired, Optional<ServiceSpec> current) {
    ContainerSpec container = desired.task().container();
    String image =
        Optional.ofNullable(built.get(desired.name()))
            .map(build -> keepName(build, current))
            .or(() -> current.flatMap(live -> lastBuild(desired, live)))
            .orElse(container.image());
    if (image.equals(PushedImage.NOT_BUILT)) {
      throw Rejection.invalid(
          "service %s has no image; build it with 'skep apply --build', or specify one in 'image'"
              .formatted(desired.name()));
    }
    return image.equals(container.image())
        ? desired
        : desired.withTask(desired.task().withContainer(container.withImage(image)));
  }

  /**
   * Returns the live reference if it has the content of a build. A build is named after one of the
   * services that share it, and another name would replace the tasks of an unchanged service.
   */
  private static String keepName(String build, Optional<ServiceSpec> current) {
    PushedImage image = PushedImage.parse(build).orElseThrow();
    return current
        .flatMap(live -> PushedImage.parse(live.task().container().image()))
        .filter(
            live -> live.equals(new PushedImage(live.path(), image.architecture(), image.digest())))
        .orElse(image)
        .toString();
  }

  private Optional<String> lastBuild(ServiceSpec desired, ServiceSpec live) {
    return buildable.contains(desired.name()) && writtenImage(desired).equals(writtenImage(live))
        ? Optional.of(live.task().container().image()).filter(PushedImage::matches)
        : Optional.empty();
  }

  private static String writtenImage(ServiceSpec spec) {
    return spec.labels().getOrDefault(Stack.IMAGE_LABEL, "");
  }
}
