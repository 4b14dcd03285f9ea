package dev.skep.admission.images;

import dev.skep.api.Id;
import dev.skep.api.model.ContainerSpec;
import dev.skep.api.model.EngineOptions.PullPolicy;
import dev.skep.api.model.GitSource;
import dev.skep.api.model.GitSync;
import dev.skep.api.model.ImageUpdateSpec;
import dev.skep.api.model.ProxyService;
import dev.skep.api.model.RolloutOutcome;
import dev.skep.api.model.Service;
import dev.skep.api.model.ServiceRevision.Cause;
import dev.skep.api.model.ServiceSpec;
import dev.skep.api.model.Stack;
import dev.skep.api.model.StackDependency;
import dev.skep.api.model.TagStatus;
import dev.skep.api.state.ClusterState;
import dev.skep.api.state.ImageConsent;
import dev.skep.api.state.OneTimeWork;
import dev.skep.api.value.ImageName;
import dev.skep.api.value.PushedImage;
import dev.skep.api.value.TaskState;
import dev.skep.controllers.slots.StackHistory;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The services that take a new digest together: those of one stack that share a tag, or a single
 * service without a stack.
 *
 * @param tag the image reference without a digest
 * @param services at least one service, sorted by name
 */
public record TagGroup(ClusterState state, String tag, List<Service> services) {
  public TagGroup {
    services = List.copyOf(services);
  }

  /**
   * Why a group does not take a digest now.
   *
   * @param reason a clause that can follow "because"
   * @param until when the reason ends, or null if only a change of the state can end it
   */
  public record Hold(String reason, @Nullable Instant until) {}

  /** Returns the groups of the services whose tag is in a registry, by their first names. */
  public static List<TagGroup> all(ClusterState state) {
    return of(state, _ -> true);
  }

  /** Returns the groups of a tag in which a service follows it. */
  public static List<TagGroup> following(ClusterState state, String tag) {
    return of(state, spec -> spec.followsTag() && spec.image().tagged().equals(tag));
  }

  /** Returns the group of a service, or empty if its image has no tag in a registry. */
  public static Optional<TagGroup> of(ClusterState state, Service service) {
    return all(state).stream()
        .filter(group -> group.services.stream().anyMatch(it -> it.id().equals(service.id())))
        .findFirst();
  }

  private static List<TagGroup> of(ClusterState state, Predicate<ServiceSpec> selected) {
    Map<List<String>, List<Service>> groups = new LinkedHashMap<>();
    state
        .activeSpecs()
        .filter(spec -> selected.test(spec) && whyUntracked(spec).isEmpty())
        .sorted(Comparator.comparing(ServiceSpec::name))
        .forEach(spec -> {
          String stack = Stack.nameIn(spec.labels());
          groups
              .computeIfAbsent(
                  List.of(spec.image().tagged(), stack, stack.isEmpty() ? spec.name() : ""),
                  _ -> new ArrayList<>())
              .add(state.serviceByName(spec.name()).orElseThrow());
        });
    return groups.entrySet().stream()
        .map(group -> new TagGroup(state, group.getKey().getFirst(), group.getValue()))
        .toList();
  }

  /** Returns why a registry cannot have a newer image for a service, or empty if it can. */
  public static Optional<String> whyUntracked(ServiceSpec spec) {
    ContainerSpec container = spec.task().container();
    if (ProxyService.isProxy(spec.name())) {
      return Optional.of("the Ingress sets its image");
    } else if (PushedImage.matches(container.image())) {
      return Optional.of("its image was pushed to the cluster");
    } else if (container.localBuild() != null || container.engine().pull() == PullPolicy.NEVER) {
      return Optional.of("it uses a local image");
    }
    ImageName written = ImageName.of(spec.labels().getOrDefault(Stack.IMAGE_LABEL, ""));
    return Optional.of("its image is pinned by digest")
        .filter(_ -> !spec.image().hasTag() || written.isPinned());
  }

  /** Returns why a service that asks to follow its tag cannot, or empty if nothing prevents it. */
  public static Optional<String> findProblem(ServiceSpec spec, TagStatus status) {
    return spec.imageUpdate() == null
        ? Optional.empty()
        : whyUntracked(spec)
            .map(cause -> "cannot follow a tag, because " + cause + "; use a tag in a registry")
            .or(() -> Optional.of(status.problem()).filter(text -> !text.isEmpty()));
  }

  /** Returns the current spec of a member. */
  public ServiceSpec spec(Service service) {
    return state.spec(service.id()).orElseThrow();
  }

  /** Returns the name by which commands refer to the group. */
  public String name() {
    return services.getFirst().meta().name();
  }

  /** Returns the group's stack, or empty if it has none or the Docker API deployed it. */
  public Optional<Stack> stack() {
    return state.stackByName(Stack.nameIn(services.getFirst().meta().labels()));
  }

  /** Returns the settings with which the group follows its tag, or empty if it does not. */
  public Optional<ImageUpdateSpec> settings() {
    return services.stream()
        .flatMap(service -> Stream.ofNullable(spec(service).imageUpdate()))
        .max(Comparator.comparing(ImageUpdateSpec::mode));
  }

  /** Returns whether the tag is known to have other images than a member runs. */
  public boolean isOutdated(Service service) {
    TagStatus status = service.tagStatus();
    return !status.digest().isEmpty()
        && (status.sameAs().isEmpty() || !status.sameAs().equals(spec(service).image().digest()));
  }

  /** Returns the digest that the outdated members would take, or empty if there are none. */
  public Optional<String> newDigest() {
    return services.stream()
        .filter(this::isOutdated)
        .map(service -> service.tagStatus().digest())
        .findFirst();
  }

  /** Returns why neither an apply nor an automatic update may give the group a digest. */
  public Optional<Hold> hold(ImageUpdateSpec settings, String digest, Instant now) {
    if (services.stream().anyMatch(it -> hasRolledBack(it, digest))) {
      return Optional.of(new Hold("that digest was rolled back", null));
    } else if (settings.mode() == ImageUpdateSpec.Mode.NOTIFY) {
      return Optional.of(new Hold("its image_update mode is notify", null));
    }
    Optional<Service> withData =
        services.stream()
            .filter(it -> !settings.overData() && ImageConsent.isMissing(state, it.id(), spec(it)))
            .findFirst();
    if (withData.isPresent()) {
      return Optional.of(
          new Hold("service " + withData.get().meta().name() + " has kept data", null));
    } else if (services.stream()
        .anyMatch(it -> it.lastRolloutCause().filter(Cause::isManualRollback).isPresent())) {
      return Optional.of(new Hold("a manual rollback has paused its image updates", null));
    }
    Instant seen =
        services.stream()
            .map(Service::tagStatus)
            .filter(status -> status.digest().equals(digest))
            .flatMap(status -> Stream.ofNullable(status.since()))
            .min(Comparator.naturalOrder())
            .orElse(now);
    Instant mature = Collections.max(List.of(now, seen.plus(settings.minAge())));
    Instant start = settings.window() == null ? mature : settings.window().earliest(mature);
    String reason =
        start.equals(mature)
            ? "that digest reaches its minimum age at "
            : "its next window opens at ";
    return Optional.of(new Hold(reason + start.truncatedTo(ChronoUnit.SECONDS), start))
        .filter(_ -> start.isAfter(now))
        .or(() -> awaitDependencies(digest));
  }

  /** Returns why the group does not take a digest automatically. It must follow its tag. */
  public Optional<Hold> automaticHold(String digest, Instant now) {
    return hold(settings().orElseThrow(), digest, now)
        .or(() -> findOtherChange().map(reason -> new Hold(reason, null)));
  }

  /** A stack takes a digest only after the dependencies with the same tag have rolled it out. */
  private Optional<Hold> awaitDependencies(String digest) {
    return dependencies()
        .filter(it -> !spec(it).isTriggeredJob() && !hasRolledOut(it, digest))
        .findFirst()
        .map(it ->
            new Hold(
                "it depends on service %s, which %s that digest"
                    .formatted(
                        it.meta().name(),
                        hasRolledBack(it, digest) ? "has rolled back" : "does not run"),
                null));
  }

  /**
   * Returns the command with which a service takes a digest now. The result is empty while a
   * dependency has not rolled the digest out, because it may fail there.
   */
  public Optional<String> updateCommand(String service, String digest) {
    return Optional.of("skep image update " + service)
        .filter(_ -> awaitDependencies(digest).isEmpty());
  }

  /** Returns the {@link #updateCommand} as the end of a message, or an empty string. */
  public String advice(String service, String digest) {
    return updateCommand(service, digest).map("; to take it now, run '%s'"::formatted).orElse("");
  }

  private Stream<Service> dependencies() {
    return StackDependency.of(spec(services.getFirst()))
        .flatMap(dependency -> state.servicesOf(dependency).stream())
        .filter(it -> spec(it).followsTag() && spec(it).image().tagged().equals(tag));
  }

  /** Returns a member or a dependency that has rolled a digest back. */
  public Optional<Service> findRollback(String digest) {
    return Stream.concat(services.stream(), dependencies())
        .filter(it -> hasRolledBack(it, digest))
        .findFirst();
  }

  private static boolean hasRolledBack(Service service, String digest) {
    return service.tagStatus().wasRolledBack(digest);
  }

  private boolean hasRolledOut(Service service, String digest) {
    String current = spec(service).image().digest();
    return (current.equals(digest)
            || (service.tagStatus().digest().equals(digest) && !isOutdated(service)))
        && (service.update() == null || service.update().isCompleted())
        && state
            .tasksOfService(service.id())
            .filter(task -> task.shouldRun() && task.state() == TaskState.RUNNING)
            .flatMap(task -> state.serviceRevision(task.revision()).stream())
            .allMatch(revision -> revision.spec().image().digest().equals(current));
  }

  /** An update must not take over a user's change, or release the services that await one. */
  private Optional<String> findOtherChange() {
    Optional<Stack> stack = stack();
    Optional<GitSource> source = stack.flatMap(it -> state.gitSourcesOf(it).findFirst());
    if (source.filter(it -> it.spec().suspend()).isPresent()) {
      return Optional.of("Git source " + source.get().meta().name() + " is suspended");
    } else if (services.stream().anyMatch(it -> it.update() != null && it.update().isInProgress())
        || Stream.concat(
                stack.flatMap(Stack::current).map(it -> it.status().outcome()).stream(),
                source.flatMap(GitSource::lastApplied).map(GitSync::outcome).stream())
            .anyMatch(RolloutOutcome.PROGRESSING::equals)) {
      return Optional.of("another change is rolling out");
    } else if (services.stream().anyMatch(it -> it.hasPausedUpdate() && !isImageUpdate(it))) {
      return Optional.of("another change is paused");
    }
    return findRolledBackApply();
  }

  /** Describes a rollback of the stack's last apply, which only another apply ends. */
  public Optional<String> findRolledBackApply() {
    return stack().flatMap(Stack::current).stream()
        .flatMap(latest -> latest.services().keySet().stream().sorted())
        .flatMap(name -> state.serviceByName(name).stream())
        .filter(service -> StackHistory.isRolledBackFromFiles(state, service))
        .findFirst()
        .map(it -> "the last apply of service " + it.meta().name() + " was rolled back");
  }

  private static boolean isImageUpdate(Service service) {
    return service.lastRolloutCause().filter(Cause::isImageUpdate).isPresent();
  }

  /**
   * Returns whether a member has a digest that another one has rolled back. One-time work does not
   * count, because an earlier migration must not run again.
   */
  public boolean hasRolledBackDigest(Service service) {
    ServiceSpec spec = spec(service);
    return wasRolledBack(spec.image().digest())
        && (spec.isTriggeredJob() || !OneTimeWork.isPerformedBy(state, service.id()));
  }

  private boolean wasRolledBack(String digest) {
    return services.stream().anyMatch(it -> it.tagStatus().rolledBack().contains(digest));
  }

  /** Returns a member whose rollback has restored a digest that the others can return to. */
  public Optional<Service> restored() {
    return services.stream()
        .filter(Service::wasRolledBack)
        .filter(it -> spec(it).image().isPinned() && !wasRolledBack(spec(it).image().digest()))
        .findFirst();
  }

  /**
   * Returns the member whose digest an apply gives to one that {@linkplain #hasRolledBackDigest has
   * a rolled-back digest}. If every restored digest has been rolled back at some time, that is the
   * member that has just left this digest. A member returns to a digest that it has rolled back
   * itself only if it depends on that one, whose apply would otherwise release it.
   */
  Optional<Service> restoredFor(Service member) {
    String digest = spec(member).image().digest();
    Stream<Service> left =
        services.stream()
            .filter(it -> it.wasRolledBack() && !member.wasRolledBack())
            .filter(it -> hasRolledBack(it, digest) && spec(it).image().isPinned())
            .filter(it ->
                !hasRolledBack(member, spec(it).image().digest())
                    || dependsOn(member, it, new HashSet<>()));
    return restored().or(left::findFirst).filter(_ -> hasRolledBackDigest(member));
  }

  private boolean dependsOn(Service member, Service dependency, Set<Id> visited) {
    return state
        .dependents(dependency.meta().name())
        .filter(it -> visited.add(it.id()))
        .anyMatch(it -> it.id().equals(member.id()) || dependsOn(member, it, visited));
  }

  /** Returns the digest to which the other members return now, after an automatic rollback. */
  public Optional<String> digestToRestore() {
    return restored()
        .filter(it -> it.lastRolloutCause().filter(Cause::failure).isPresent())
        .filter(_ -> services.stream().anyMatch(this::hasRolledBackDigest))
        .filter(_ -> findOtherChange().isEmpty())
        .map(it -> spec(it).image().digest());
  }

  /** Describes why a group that follows its tag does not have a digest yet. */
  public String describeWait(String digest, Instant now) {
    return automaticHold(digest, now).map(Hold::reason).orElse("it waits for the next check");
  }
}
