package dev.skep.server.ops.images;

import dev.skep.admission.decision.ObjectLookup;
import dev.skep.admission.decision.Rejection;
import dev.skep.admission.images.TagGroup;
import dev.skep.admission.images.TagObservation;
import dev.skep.admission.stack.ImageUpdateAdmission;
import dev.skep.api.model.ImageUpdateSpec;
import dev.skep.api.model.Service;
import dev.skep.api.model.Stack;
import dev.skep.api.model.TagStatus;
import dev.skep.api.state.ClusterState;
import dev.skep.api.util.FairSemaphore;
import dev.skep.api.wire.rest.ChangeReport;
import dev.skep.api.wire.rest.OutdatedImageView;
import dev.skep.server.cluster.store.ClusterAccess;
import dev.skep.server.leader.tag.TagChecker;
import dev.skep.server.leader.tag.TagRegistry;
import dev.skep.server.ops.access.Authorizer;
import dev.skep.server.ops.access.ChangeRequest;
import dev.skep.server.ops.access.Permission;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.Comparator;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.stream.Stream;

/** Compares the images of services with their registries, and updates them. No method blocks. */
public final class TagOperations {
  /** The time after which a list reports the remaining tags as unchecked. */
  private static final Duration LIST_TIMEOUT = Duration.ofSeconds(20);

  private static final Executor THREADS = task -> Thread.ofVirtual().name("skep-tags").start(task);

  private final Authorizer authorizer;
  private final Checks checks;

  /** Limits the requests that the clients of a manager cause at registries. */
  public static final class Checks {
    /** How long lists share their results, because viewers can request them at any rate. */
    private static final Duration SHARED_FOR = Duration.ofSeconds(5);

    private final FairSemaphore permits = new FairSemaphore(8);
    private final TagRegistry registry;
    private final InstantSource clock;
    private TagChecker shared;
    private Instant sharedSince = Instant.EPOCH;

    public Checks(TagRegistry registry, InstantSource clock) {
      this.registry = registry;
      this.clock = clock;
      this.shared = new TagChecker(registry);
    }

    private synchronized TagChecker shared() {
      if (Duration.between(sharedSince, clock.instant()).abs().compareTo(SHARED_FOR) >= 0) {
        renew();
      }
      return shared;
    }

    private synchronized TagChecker renew() {
      shared = new TagChecker(registry);
      sharedSince = clock.instant();
      return shared;
    }
  }

  public TagOperations(Authorizer authorizer, Checks checks) {
    this.authorizer = authorizer;
    this.checks = checks;
  }

  /** Lists the services of a state whose tag has other images than they run, or is unreadable. */
  public CompletionStage<List<OutdatedImageView>> outdated(ClusterState state) {
    ClusterAccess cluster = authorizer.cluster(Permission.CLUSTER_READ);
    TagChecker checker = checks.shared();
    List<CompletableFuture<Stream<OutdatedImageView>>> rows =
        TagGroup.all(state).stream()
            .map(group -> check(checker, cluster, group).thenApply(seen -> rows(group, seen)))
            .toList();
    return CompletableFuture.allOf(rows.toArray(CompletableFuture<?>[]::new))
        .thenApply(_ ->
            rows.stream()
                .flatMap(CompletableFuture::join)
                .sorted(Comparator.comparing(OutdatedImageView::service))
                .toList());
  }

  private Stream<OutdatedImageView> rows(TagGroup stored, TagObservation seen) {
    Instant now = checks.clock.instant();
    TagGroup group = seen.applyTo(stored, now);
    Optional<ImageUpdateSpec> settings = group.settings();
    boolean failed = !seen.problem().isEmpty();
    return group.services().stream()
        .filter(it -> failed || (group.isOutdated(it) && group.spec(it).image().isPinned()))
        .map(service ->
            new OutdatedImageView(
                service.meta().name(),
                Stack.nameIn(service.meta().labels()),
                group.tag(),
                group.spec(service).image().digest(),
                seen.digest(),
                settings.map(it -> it.mode().name().toLowerCase(Locale.ROOT)).orElse(""),
                failed || settings.isEmpty()
                    ? seen.problem()
                    : rejection(stored, seen)
                        .orElseGet(() -> group.describeWait(seen.digest(), now)),
                failed
                    ? ""
                    : group.updateCommand(service.meta().name(), seen.digest()).orElse("")));
  }

  /** Returns why the leader's update to the digest was rejected. */
  private static Optional<String> rejection(TagGroup stored, TagObservation seen) {
    return stored.services().stream()
        .map(Service::tagStatus)
        .filter(it -> it.digest().equals(seen.digest()) && !it.problem().isEmpty())
        .map(TagStatus::problem)
        .findFirst();
  }

  /** Gives a service, and those of its stack that share the tag, the current digest. */
  public CompletionStage<ChangeReport> update(String ref, boolean ignoreBudget) {
    ChangeRequest change = authorizer.changeStacks().withIgnoreBudget(ignoreBudget);
    return change
        .cluster()
        .store()
        .latest()
        .thenCompose(state -> {
          change.requireManaged(ObjectLookup.service(state, ref));
          return check(checks.renew(), change.cluster(), ImageUpdateAdmission.groupOf(state, ref));
        })
        .thenCompose(seen -> {
          if (!seen.problem().isEmpty()) {
            throw Rejection.failedPrecondition(seen.problem());
          }
          return change.commit(
              (state, request) -> ImageUpdateAdmission.update(state, request, ref, seen));
        });
  }

  private CompletableFuture<TagObservation> check(
      TagChecker checker, ClusterAccess cluster, TagGroup group) {
    String client = authorizer.principal().name();
    TagObservation timedOut =
        TagObservation.failed(
            group, "cannot check " + group.tag() + ": the registries did not respond in time");
    Supplier<TagObservation> check =
        () -> {
          try {
            if (checks.permits.tryAcquire(client, LIST_TIMEOUT)) {
              try {
                return checker.check(cluster, group);
              } finally {
                checks.permits.release(client);
              }
            }
          } catch (InterruptedException _) {
            Thread.currentThread().interrupt();
          }
          return timedOut;
        };
    return CompletableFuture.supplyAsync(check, THREADS)
        .completeOnTimeout(timedOut, LIST_TIMEOUT.toSeconds(), TimeUnit.SECONDS)
        .thenApplyAsync(Function.identity(), THREADS);
  }
}
