package dev.skep.admission.images;

import dev.skep.admission.decision.AdmissionWarning;
import dev.skep.api.model.ChangeRisk;
import dev.skep.api.model.Service;
import dev.skep.api.model.ServiceSpec;
import dev.skep.api.model.Task;
import dev.skep.api.state.ClusterState;
import dev.skep.api.state.ImageConsent;
import dev.skep.api.state.TaskData;
import dev.skep.api.value.ImageName;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Function;
import java.util.stream.Collectors;

/**
 * Keeps the image of a service with kept data while its file names the same tag. The services of
 * its stack with that tag keep theirs too, so that no migration runs ahead of its application.
 *
 * @param deployed the {@linkplain DeployedSpecs last specs} of the stack's services, by name
 * @param desired the requested specs, by name
 */
record DataHold(
    ClusterState state, Map<String, ServiceSpec> deployed, Map<String, ServiceSpec> desired) {

  static DataHold of(ClusterState state, String stack, Collection<ServiceSpec> specs) {
    Map<String, ServiceSpec> desired =
        specs.stream()
            .collect(Collectors.toMap(ServiceSpec::name, Function.identity(), (a, _) -> a));
    return new DataHold(state, DeployedSpecs.of(state, stack, desired.keySet()), desired);
  }

  /**
   * An image that a requested spec keeps.
   *
   * @param source the deployed spec with that image
   * @param owner the name of the service whose data is the reason
   */
  record Kept(ServiceSpec source, String owner) {
    /** Returns the warning for a spec whose tag has been resolved to another digest. */
    AdmissionWarning warning(ServiceSpec resolved) {
      ImageName latest = resolved.image();
      String found =
          source.image().isPinned()
              ? "%s has the newer digest %s"
              : "%s, whose deployed digest is unknown, now has digest %s";
      return new AdmissionWarning(
          ChangeRisk.IMAGE_UPDATE_HELD,
          "service %s keeps its image, because %s has kept data; %s; to take it, run 'skep image update %s'"
              .formatted(
                  resolved.name(),
                  owner.equals(resolved.name()) ? "it" : "service " + owner + " with the same tag",
                  found.formatted(latest.tagged(), ImageName.abbreviate(latest.digest())),
                  resolved.name()),
          false);
    }
  }

  /** Returns the image that a requested spec keeps, or empty if it takes its own. */
  Optional<Kept> find(ServiceSpec spec) {
    String tag = spec.image().tagged();
    Optional<ServiceSpec> own =
        Optional.ofNullable(deployed.get(spec.name())).filter(it -> tracks(it, tag));
    if (!tracks(spec, tag)
        || own.map(it -> it.image().equals(spec.image())).orElseGet(() -> isRetagged(spec))) {
      return Optional.empty();
    }
    return deployed.values().stream()
        .filter(it -> tracks(it, tag) && protectsData(it))
        .reduce((first, next) -> next.name().equals(spec.name()) ? next : first)
        .map(owner -> new Kept(own.orElse(owner), owner.name()))
        .filter(kept -> !kept.source().image().equals(spec.image()));
  }

  /** The digest of another service could be too old for the data of one that changes its tag. */
  private boolean isRetagged(ServiceSpec spec) {
    return deployed.containsKey(spec.name()) && needsConsent(spec);
  }

  /** A service that has left the files counts, because it may only have been renamed. */
  private boolean protectsData(ServiceSpec last) {
    ServiceSpec next = desired.getOrDefault(last.name(), last);
    return tracks(next, last.image().tagged())
        && needsConsent(next)
        && (last.image().isPinned() || !hasNeverStarted(last));
  }

  private boolean needsConsent(ServiceSpec spec) {
    return state
        .serviceByName(spec.name())
        .map(live -> ImageConsent.isMissing(state, live.id(), spec))
        .orElseGet(() -> !ImageConsent.isGiven(spec) && TaskData.of(spec).isKept());
  }

  /** Recognizes a service that was deployed before its image was pushed. */
  private boolean hasNeverStarted(ServiceSpec spec) {
    List<Task> tasks =
        state.serviceByName(spec.name()).map(Service::id).stream()
            .flatMap(state::tasksOfService)
            .toList();
    return !tasks.isEmpty() && tasks.stream().allMatch(task -> task.status().container() == null);
  }

  private static boolean tracks(ServiceSpec spec, String tag) {
    return spec.image().tagged().equals(tag) && TagGroup.whyUntracked(spec).isEmpty();
  }
}
