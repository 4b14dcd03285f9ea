package dev.skep.admission.images;

import dev.skep.admission.decision.AdmissionWarning;
import dev.skep.admission.decision.AdmittedRequest;
import dev.skep.admission.decision.TransactionBuilder;
import dev.skep.api.intent.DesiredStack;
import dev.skep.api.model.ChangeRisk;
import dev.skep.api.model.ImageUpdateSpec;
import dev.skep.api.model.Service;
import dev.skep.api.model.ServiceSpec;
import dev.skep.api.model.Stack;
import dev.skep.api.model.TaskSpec;
import dev.skep.api.state.ClusterState;
import dev.skep.api.state.FeatureLevel;
import dev.skep.api.state.ImageConsent;
import dev.skep.api.value.ImageName;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.stream.Stream;

/**
 * Decides which services keep their image although their tag has moved: those that follow the tag
 * and whose settings hold the digest back, and those that {@link DataHold} protects.
 */
public final class HeldImages {
  private HeldImages() {}

  /**
   * Returns a stack in which such services keep their digest unless they may take the resolved one.
   * A service that joins a group gets the group's digest.
   */
  public static DesiredStack keep(ClusterState state, TransactionBuilder tx, DesiredStack desired) {
    List<ServiceSpec> specs = new ArrayList<>(desired.services());
    specs.replaceAll(spec -> withStoredConsent(state, spec));
    Set<String> followed = new HashSet<>();
    boolean anyFollows = specs.stream().anyMatch(ServiceSpec::followsTag);
    for (TagGroup group : anyFollows ? TagGroup.all(state) : List.<TagGroup>of()) {
      Predicate<ServiceSpec> follows =
          spec -> spec.followsTag() && spec.image().tagged().equals(group.tag());
      Map<String, ServiceSpec> live = new LinkedHashMap<>();
      for (Service service : group.services()) {
        ServiceSpec spec = group.spec(service);
        if (Stack.nameIn(spec.labels()).equals(desired.name()) && spec.image().isPinned()) {
          // Otherwise the apply would release a member that awaits a rolled-back one.
          live.put(spec.name(), group.restoredFor(service).map(group::spec).orElse(spec));
        }
      }
      if (live.isEmpty()) {
        continue;
      }
      specs.stream().filter(follows).forEach(spec -> followed.add(spec.name()));
      if (!moves(tx, group, live, specs.stream().filter(follows))) {
        ServiceSpec first =
            group.restored().map(group::spec).orElse(live.values().iterator().next());
        specs.replaceAll(spec ->
            follows.test(spec) ? withImageOf(live.getOrDefault(spec.name(), first), spec) : spec);
      }
    }
    DataHold data = DataHold.of(state, desired.name(), specs);
    specs.replaceAll(spec -> followed.contains(spec.name()) ? spec : keep(data, spec, tx::warn));
    return desired.withServices(specs);
  }

  /**
   * Admits one service that the Docker CLI has built from a stack file. The CLI resolves each tag
   * again, so a new digest is not a request for it.
   *
   * @param admission admits the spec with the image that it keeps
   */
  public static AdmittedRequest keep(
      ClusterState state, ServiceSpec desired, Function<ServiceSpec, AdmittedRequest> admission) {
    String stack = Stack.nameIn(desired.labels());
    if (stack.isEmpty() || !desired.labels().containsKey(Stack.IMAGE_LABEL)) {
      return admission.apply(desired);
    }
    List<AdmissionWarning> warnings = new ArrayList<>();
    AdmittedRequest admitted =
        admission.apply(keep(DataHold.of(state, stack, List.of(desired)), desired, warnings::add));
    warnings.addAll(admitted.warnings());
    return admitted.withWarnings(warnings);
  }

  private static ServiceSpec keep(
      DataHold data, ServiceSpec spec, Consumer<AdmissionWarning> warn) {
    Optional<DataHold.Kept> kept = data.find(spec);
    kept.filter(_ -> spec.image().isPinned()).ifPresent(it -> warn.accept(it.warning(spec)));
    return kept.map(it -> withImageOf(it.source(), spec)).orElse(spec);
  }

  /**
   * Omits the consent to updates over data if the cluster cannot store it yet, or if it would be a
   * change without an effect.
   */
  private static ServiceSpec withStoredConsent(ClusterState state, ServiceSpec spec) {
    ImageUpdateSpec settings = spec.imageUpdate();
    if (settings == null || !settings.overData()) {
      return spec;
    }
    ServiceSpec without = spec.withImageUpdate(settings.withOverData(false));
    boolean redundant =
        state
            .serviceByName(spec.name())
            .filter(it ->
                Objects.equals(
                    without.imageUpdate(), state.spec(it.id()).orElseThrow().imageUpdate()))
            .filter(it -> !ImageConsent.isMissing(state, it.id(), without))
            .isPresent();
    return redundant || state.featureLevel() < FeatureLevel.IMAGE_CONSENT ? without : spec;
  }

  /**
   * Warns if the update of a single service takes a digest that an apply would not. The request
   * names the digest, so one that the Docker CLI has resolved looks like one that a user chose.
   */
  public static void warnIfOverridden(
      ClusterState state, TransactionBuilder tx, Service service, ServiceSpec desired) {
    ImageName live = state.spec(service.id()).orElseThrow().image();
    ImageName next = desired.image();
    ImageUpdateSpec settings = desired.imageUpdate();
    if (settings == null
        || !next.isPinned()
        || next.equals(live)
        || !next.tagged().equals(live.tagged())) {
      return;
    }
    TagGroup.of(state, service)
        .flatMap(group -> group.hold(settings, next.digest(), tx.request().receivedAt()))
        .map(hold ->
            "service %s takes digest %s although %s; only 'skep apply' respects its image_update settings"
                .formatted(desired.name(), ImageName.abbreviate(next.digest()), hold.reason()))
        .ifPresent(
            text -> tx.warn(new AdmissionWarning(ChangeRisk.IMAGE_UPDATE_FORCED, text, false)));
  }

  /**
   * Returns whether the apply has a new digest that the group may take, and warns if it may not.
   */
  private static boolean moves(
      TransactionBuilder tx,
      TagGroup group,
      Map<String, ServiceSpec> live,
      Stream<ServiceSpec> desired) {
    ServiceSpec moved =
        desired
            .filter(it ->
                live.containsKey(it.name()) && !live.get(it.name()).image().equals(it.image()))
            .findFirst()
            .orElse(null);
    if (moved == null) {
      return false;
    }
    String digest = moved.image().digest();
    if (group.services().stream()
        .allMatch(it -> it.tagStatus().digest().equals(digest) && !group.isOutdated(it))) {
      return false;
    }
    Optional<TagGroup.Hold> hold =
        group.hold(Objects.requireNonNull(moved.imageUpdate()), digest, tx.request().receivedAt());
    hold.map(it ->
            "service %s does not take digest %s of %s, because %s%s"
                .formatted(
                    moved.name(),
                    ImageName.abbreviate(digest),
                    group.tag(),
                    it.reason(),
                    group.advice(moved.name(), digest)))
        .ifPresent(
            text -> tx.warn(new AdmissionWarning(ChangeRisk.IMAGE_UPDATE_HELD, text, false)));
    return hold.isEmpty();
  }

  /** The platforms come from the digest too, unless the file selects one. */
  private static ServiceSpec withImageOf(ServiceSpec live, ServiceSpec desired) {
    if (desired.image().equals(live.image())) {
      return desired;
    }
    ServiceSpec kept = desired.withImageDigest(live.image().digest());
    TaskSpec.Placement placement = kept.task().placement();
    List<String> platforms = live.task().placement().platforms();
    return placement.platforms().size() == 1 && platforms.containsAll(placement.platforms())
        ? kept
        : kept.withTask(kept.task().withPlacement(placement.withPlatforms(platforms)));
  }
}
