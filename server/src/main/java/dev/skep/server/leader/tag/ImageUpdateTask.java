package dev.skep.server.leader.tag;

import dev.skep.admission.decision.RejectedException;
import dev.skep.admission.images.TagGroup;
import dev.skep.admission.images.TagObservation;
import dev.skep.admission.images.TagPlanner;
import dev.skep.admission.stack.ImageUpdateAdmission;
import dev.skep.api.model.GitSource;
import dev.skep.api.model.Service;
import dev.skep.api.model.Stack;
import dev.skep.api.state.Change;
import dev.skep.api.state.ClusterState;
import dev.skep.api.store.StoreException;
import dev.skep.api.value.ImageName;
import dev.skep.server.leader.runtime.ConcurrencyLimit;
import dev.skep.server.leader.runtime.LeaderTask;
import dev.skep.server.leader.runtime.NextStep;
import dev.skep.server.leader.runtime.TermContext;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.List;
import java.util.Set;

/**
 * Checks the tags that services follow, as {@link TagPlanner} schedules it. The keys are the tags.
 */
public final class ImageUpdateTask implements LeaderTask<String> {
  /** Maximum time between plans, which bounds the effect of a change of the clock. */
  private static final Duration MAX_IDLE = Duration.ofMinutes(1);

  /** A deployer can name a slow registry, so each stack has its own share of the checks. */
  private final ConcurrencyLimit checks = new ConcurrencyLimit(4);

  private final TagRegistry registry;
  private final InstantSource clock;

  /**
   * @param clock the cluster's clock
   */
  public ImageUpdateTask(TagRegistry registry, InstantSource clock) {
    this.registry = registry;
    this.clock = clock;
  }

  @Override
  public String name() {
    return "image-update";
  }

  @Override
  public Set<String> keys(ClusterState state) {
    return TagPlanner.tags(state);
  }

  @Override
  public boolean affects(Change change, ClusterState state) {
    return switch (change) {
      case Change.Created(Service service) -> follows(state, service);
      case Change.Updated(Service before, Service after) ->
          follows(state, before) || follows(state, after);
      // The end of a rollout or of a suspension can release an update.
      case Change.Updated(Stack _, Stack _), Change.Updated(GitSource _, GitSource _) -> true;
      default -> false;
    };
  }

  /** A revision that is no longer stored may have followed a tag. */
  private static boolean follows(ClusterState state, Service service) {
    return state.serviceRevision(service.revision()).map(it -> it.spec().followsTag()).orElse(true);
  }

  @Override
  public Activity start(String tag, TermContext context) {
    return new Activity() {
      private TagPlanner planner = TagPlanner.INITIAL;

      @Override
      public NextStep step() throws InterruptedException {
        Instant now = clock.instant();
        List<TagGroup> groups = TagGroup.following(context.state(), tag);
        Instant due = planner.nextCheck(groups, now);
        if (due.isAfter(now)) {
          return NextStep.after(
              due.isAfter(now.plus(MAX_IDLE)) ? MAX_IDLE : Duration.between(now, due));
        }
        context.acquire(
            checks, Stack.nameIn(groups.getFirst().services().getFirst().meta().labels()));
        boolean failed = true;
        try {
          failed = !check(tag, planner.reportsFailure(), context);
        } finally {
          planner = planner.afterCheck(failed, clock.instant());
        }
        return NextStep.NOW;
      }
    };
  }

  /** Checks a tag for all of its groups, and returns false if one has a new failure. */
  private boolean check(String tag, boolean reportsFailure, TermContext context)
      throws InterruptedException {
    TagChecker checker = new TagChecker(registry);
    boolean anySucceeded = false;
    boolean unreported = false;
    for (TagGroup group : TagGroup.following(context.confirmedState(), tag)) {
      TagObservation seen = checker.check(context.cluster(), group);
      anySucceeded |= seen.problem().isEmpty();
      if (seen.problem().isEmpty() || reportsFailure || hasProblem(group)) {
        record(seen, group, context);
      } else {
        unreported = true;
      }
    }
    // One stack's expired login must not make the others check more often.
    return anySucceeded && !unreported;
  }

  private static boolean hasProblem(TagGroup group) {
    return group.services().stream().anyMatch(it -> !it.tagStatus().problem().isEmpty());
  }

  private void record(TagObservation seen, TagGroup group, TermContext context)
      throws InterruptedException {
    TagGroup next = seen.applyTo(group, clock.instant());
    if (next.services().equals(group.services())
        && next.newDigest().isEmpty()
        && next.digestToRestore().isEmpty()) {
      return;
    }
    try {
      commit(seen, context);
    } catch (RejectedException | StoreException.Rejected e) {
      commit(
          seen.withProblem(
              "the update to digest %s was rejected: %s"
                  .formatted(ImageName.abbreviate(seen.digest()), e.getMessage())),
          context);
    }
  }

  private static void commit(TagObservation seen, TermContext context) throws InterruptedException {
    context.commit(
        ImageUpdateAdmission.ACTOR,
        (state, request) -> ImageUpdateAdmission.observe(state, request, seen));
  }
}
