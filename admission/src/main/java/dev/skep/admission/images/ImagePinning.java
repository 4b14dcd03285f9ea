package dev.skep.admission.images;

import dev.skep.api.intent.DesiredObjects;
import dev.skep.api.intent.DesiredStack;
import dev.skep.api.intent.Problem;
import dev.skep.api.model.EngineOptions.PullPolicy;
import dev.skep.api.model.LocalBuild;
import dev.skep.api.model.ServiceSpec;
import dev.skep.api.model.TaskSpec;
import dev.skep.api.model.TaskSpec.Placement;
import dev.skep.api.state.ClusterState;
import dev.skep.api.value.ImageName;
import dev.skep.api.value.PushedImage;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/**
 * Writes the resolved digest and the supported platforms of each image into service specs.
 *
 * @param mode the resolution mode that the user selected
 * @param resolved the lookup results, by image reference as written in the services
 */
public record ImagePinning(ResolveImageMode mode, Map<String, ResolvedImage> resolved) {
  /** Maximum number of image names listed in one warning. */
  private static final int MAX_NAMES = 5;

  public ImagePinning {
    resolved = Map.copyOf(resolved);
  }

  /** Returns an instance that leaves all image references unchanged. */
  public static ImagePinning none() {
    return new ImagePinning(ResolveImageMode.AS_WRITTEN, Map.of());
  }

  /** Returns the images that must be looked up before the given stacks can be applied. */
  public static Set<String> imagesToResolve(
      ClusterState state, Collection<DesiredStack> desired, ResolveImageMode mode) {
    Set<String> images = new TreeSet<>();
    if (mode == ResolveImageMode.ALWAYS || mode == ResolveImageMode.CHANGED) {
      for (ServiceSpec spec : desired.stream().flatMap(s -> s.services().stream()).toList()) {
        ImageName name = image(spec);
        boolean known = current(state, spec).filter(live -> isSameImage(name, live)).isPresent();
        boolean mayDiffer = !known || (mode == ResolveImageMode.ALWAYS && !name.isPinned());
        // A reference with neither a tag nor a digest is an image ID, which a registry cannot
        // resolve.
        if (mayDiffer
            && !neverPulls(spec)
            && !name.tagged().startsWith(PushedImage.PREFIX)
            && (name.hasTag() || name.isPinned())) {
          images.add(name.toString());
        }
      }
    }
    return images;
  }

  /** Returns the objects with the images of all their stacks pinned. */
  public DesiredObjects applyTo(ClusterState state, DesiredObjects desired) {
    return desired.withStacks(
        desired.stacks().stream().map(stack -> applyTo(state, stack)).toList());
  }

  /** Returns the stack with its images pinned. */
  public DesiredStack applyTo(ClusterState state, DesiredStack desired) {
    return desired.withServices(
        desired.services().stream().map(spec -> applyTo(spec, current(state, spec))).toList());
  }

  /**
   * Returns the service spec with its image pinned.
   *
   * @param desired the spec as the user wrote it; an explicit digest or platform is preserved
   * @param current the current spec, if the service exists; if the lookup failed and the tag is
   *     unchanged, its digest is kept
   */
  public ServiceSpec applyTo(ServiceSpec desired, Optional<ServiceSpec> current) {
    Optional<PushedImage> pushed = PushedImage.parse(desired.task().container().image());
    if (pushed.isPresent()) {
      return withImage(
          desired, image(desired), null, List.of("linux/" + pushed.get().architecture()));
    }
    if (mode == ResolveImageMode.AS_WRITTEN || neverPulls(desired)) {
      return desired;
    }
    ImageName name = image(desired);
    Optional<ServiceSpec> unchanged = current.filter(live -> isSameImage(name, live));
    Optional<ResolvedImage> result =
        Optional.ofNullable(resolved.get(name.toString()))
            .filter(image -> unchanged.isEmpty() || mode == ResolveImageMode.ALWAYS);
    @Nullable LocalBuild liveBuild = unchanged.map(ImagePinning::localBuild).orElse(null);
    // A manager that does not have the image must not replace another manager's build.
    if (liveBuild != null && liveBuild.exclusive() && !alwaysPulls(desired)) {
      result = result.filter(found -> !found.localId().isEmpty());
    }
    ImageName image = imageFor(name, unchanged.map(ImagePinning::image).orElse(name), result);
    List<String> platforms = result.map(ResolvedImage::platforms).orElse(List.of());
    return withImage(
        desired,
        image,
        image.isPinned() || alwaysPulls(desired) ? null : buildFor(image, liveBuild, result),
        unchanged
            .filter(live -> image(live).equals(image))
            .map(live -> platforms(live.task().placement().platforms(), platforms))
            .orElse(platforms));
  }

  /**
   * Returns the image reference to store.
   *
   * @param live the reference to keep if the lookup provides no better one
   */
  private static ImageName imageFor(
      ImageName name, ImageName live, Optional<ResolvedImage> result) {
    if (name.isPinned() || result.isEmpty()) {
      return live;
    }
    ResolvedImage found = result.get();
    if (!found.digest().isEmpty()) {
      return name.withDigest(found.digest());
    }
    // A locally built image takes precedence over a previously pinned registry digest.
    boolean builtLocally = found.problem().isEmpty() && !found.localId().equals(live.digest());
    return builtLocally ? name : live;
  }

  /** Returns the local build that a tag without a digest refers to, or null if there is none. */
  private static @Nullable LocalBuild buildFor(
      ImageName image, @Nullable LocalBuild live, Optional<ResolvedImage> result) {
    String id = result.map(ResolvedImage::localId).orElse("");
    if (id.isEmpty() || (live != null && live.id().equals(id))) {
      return live;
    }
    return new LocalBuild(image.toString(), id, result.orElseThrow().exclusive());
  }

  private static @Nullable LocalBuild localBuild(ServiceSpec spec) {
    return spec.task().container().localBuild();
  }

  private static boolean alwaysPulls(ServiceSpec spec) {
    return spec.task().container().engine().pull() == PullPolicy.ALWAYS;
  }

  /**
   * Returns the platforms to use when the image digest is unchanged. Discovering new platforms must
   * not cause tasks to be replaced. A single platform can come from an earlier file.
   */
  private static List<String> platforms(List<String> current, List<String> resolved) {
    return current.size() != 1 || resolved.isEmpty() ? current : resolved;
  }

  private static ServiceSpec withImage(
      ServiceSpec desired, ImageName image, @Nullable LocalBuild build, List<String> platforms) {
    TaskSpec task = desired.task();
    Placement placement = task.placement();
    return desired.withTask(
        task.withContainer(task.container().withImage(image.toString()).withLocalBuild(build))
            .withPlacement(
                placement.platforms().isEmpty() ? placement.withPlatforms(platforms) : placement));
  }

  /**
   * Returns whether a service is configured never to pull its image. In that case, the local image
   * on its nodes may not match the registry's digest.
   */
  private static boolean neverPulls(ServiceSpec spec) {
    return spec.task().container().engine().pull() == PullPolicy.NEVER;
  }

  private static ImageName image(ServiceSpec spec) {
    return ImageName.of(spec.task().container().image());
  }

  /**
   * Returns whether a service already uses the requested image, based only on the image reference.
   */
  private static boolean isSameImage(ImageName desired, ServiceSpec live) {
    ImageName image = image(live);
    return desired.isPinned() ? desired.equals(image) : desired.tagged().equals(image.tagged());
  }

  private static Optional<ServiceSpec> current(ClusterState state, ServiceSpec desired) {
    return state.serviceByName(desired.name()).flatMap(service -> state.spec(service.id()));
  }

  /** Returns warnings for the tags that could not be resolved, one for each cause. */
  public List<Problem> warnings() {
    Map<String, List<String>> tags = new TreeMap<>();
    new TreeMap<>(resolved)
        .forEach((image, result) -> {
          if (!result.problem().isEmpty() && !ImageName.of(image).isPinned()) {
            tags.computeIfAbsent(result.problem(), problem -> new ArrayList<>()).add(image);
          }
        });
    return tags.entrySet().stream()
        .map(entry -> warning(entry.getValue(), entry.getKey()))
        .toList();
  }

  private static Problem warning(List<String> images, String problem) {
    int omitted = images.size() - MAX_NAMES;
    String names =
        String.join(", ", images.subList(0, Math.min(MAX_NAMES, images.size())))
            + (omitted > 0 ? " and " + omitted + " more" : "");
    return new Problem(
        Problem.Severity.WARNING,
        "",
        0,
        0,
        ("could not resolve %s to a digest (%s). Check the image name, the tag and access to the"
                + " registry. A service that already uses the tag keeps its current digest; any"
                + " other service is deployed without a digest.")
            .formatted(names, problem));
  }
}
