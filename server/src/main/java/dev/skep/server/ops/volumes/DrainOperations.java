package dev.skep.server.ops.volumes;

import dev.skep.admission.decision.AdmissionWarning;
import dev.skep.admission.decision.AdmittedRequest;
import dev.skep.admission.decision.ObjectLookup;
import dev.skep.admission.decision.RejectedException;
import dev.skep.admission.decision.Rejection;
import dev.skep.admission.decision.Request;
import dev.skep.admission.gitsync.DriftWarnings;
import dev.skep.admission.node.NodeAdmission;
import dev.skep.admission.node.NodeUpdate;
import dev.skep.api.Id;
import dev.skep.api.model.Node;
import dev.skep.api.model.Volume;
import dev.skep.api.state.ClusterState;
import dev.skep.api.state.OneTimeWork;
import dev.skep.api.state.Transaction;
import dev.skep.api.volume.Switchovers;
import dev.skep.api.wire.rest.DrainView;
import dev.skep.controllers.preview.EligibilityCheck;
import dev.skep.controllers.volume.DrainPlan;
import dev.skep.controllers.volume.DrainPlan.Space;
import dev.skep.controllers.volume.DrainPlanner;
import dev.skep.controllers.volume.DrainPlanner.Replace;
import dev.skep.server.cluster.store.AdmissionFunction;
import dev.skep.server.leader.volume.VolumeException;
import dev.skep.server.leader.volume.VolumeTransfer;
import dev.skep.server.ops.access.Authorizer;
import dev.skep.server.ops.access.ChangeRequest;
import dev.skep.server.ops.access.ImpactReview;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletionStage;
import java.util.function.BiPredicate;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Drains a node after moving its pinned volumes. Each request plans from the latest state and
 * starts one step, so a client can repeat it at any time and on any manager.
 *
 * <p>The node keeps its availability until the last step. Even a paused node could not restart a
 * task after a failed move.
 */
public final class DrainOperations {
  private static final DrainPlan.Measurements UNMEASURED = (_, _) -> Space.UNMEASURED;

  private final Authorizer authorizer;
  private final VolumeOperations volumes;
  private final VolumeTransfer transfer;

  public DrainOperations(Authorizer authorizer, VolumeOperations volumes, VolumeTransfer transfer) {
    this.authorizer = authorizer;
    this.volumes = volumes;
    this.transfer = transfer;
  }

  /**
   * Checks the remaining plan, and starts its first move unless that is in progress or a service
   * that has already moved is still starting. If no move remains, sets the node to drain.
   *
   * @param dryRun whether to change nothing. Only a dry run measures the space for all moves,
   *     because a measurement visits every file.
   * @param force whether to accept that a service without pinned volumes is left without a node
   * @param ignoreBudget whether the drain ignores disruption budgets
   */
  public CompletionStage<DrainView> advance(
      String ref, DrainView.Request options, boolean dryRun, boolean force, boolean ignoreBudget) {
    ChangeRequest change = authorizer.change().withForce(force);
    return VolumeOperations.blocking(() -> {
      ClusterState state = VolumeOperations.latest(change.cluster().store());
      Node node = ObjectLookup.node(state, ref);
      // The previews below skip this check, so that a budget is not reported as another obstacle.
      if (!ignoreBudget) {
        NodeAdmission.requireDrainable(state, preview(state), node, true);
      }
      DrainPlan plan = plan(state, node, options, dryRun);
      Rejection.requireForce(force, harms(state, node, plan));
      List<String> starting = findStarting(state, node, plan);
      if (dryRun || !starting.isEmpty()) {
        return view(state, node, plan, starting, previewWarnings(state, node, plan, options));
      }
      AdmissionFunction step =
          plan.moves().isEmpty()
              ? ImpactReview.withEligibilityCheck(
                  (latest, request) -> drain(latest, request, node, ignoreBudget))
              : startAgreed(plan.moves().getFirst(), options, ignoreBudget);
      AdmittedRequest done = change.submitConfirmed(step).toCompletableFuture().join().admitted();
      return view(state, node, plan, starting, ImpactReview.warnings(done, change.consent()));
    });
  }

  /**
   * Returns the volumes that have moved off the node and whose services delay the next move. A job
   * does not count, because a failed one would do so indefinitely.
   */
  private static List<String> findStarting(ClusterState state, Node node, DrainPlan plan) {
    if (plan.moves().isEmpty() || plan.moves().getFirst().started()) {
      return List.of();
    }
    VolumeViews views = new VolumeViews(state, VolumeSizes.NONE);
    return state
        .volumes()
        .filter(volume -> volume.node() != null && !node.id().equals(volume.node()))
        .filter(volume -> !volume.releasedNodes().contains(node.id()))
        .map(Volume::name)
        .filter(node.description()::hasLocalVolume)
        .filter(name ->
            views.of(name).startingServices().stream()
                .flatMap(service -> state.serviceByName(service).stream())
                .anyMatch(service -> !OneTimeWork.isPerformedBy(state, service.id())))
        .sorted()
        .toList();
  }

  private DrainPlan plan(ClusterState state, Node node, DrainView.Request options, boolean dryRun) {
    Replace replace = options.replace() ? Replace.PREVIOUS_COPIES : Replace.NONE;
    BiPredicate<String, Node> agreed = (name, target) -> dryRun || isAgreed(options, name, target);
    DrainPlan unmeasured = DrainPlanner.plan(state, node, replace, agreed, UNMEASURED);
    // These checks come first, because a problem on the drained node would exclude every target.
    requireNone(
        node,
        Stream.concat(
                unmeasured.obstacles().stream(),
                findObstacles(state, unmeasured.moves(), options).stream())
            .toList());
    if (unmeasured.moves().isEmpty()) {
      return unmeasured;
    }
    Predicate<String> measured =
        dryRun ? _ -> true : unmeasured.moves().getFirst().volumes()::contains;
    DrainPlan plan =
        DrainPlanner.plan(
            state,
            node,
            replace,
            agreed,
            (name, target) -> measured.test(name) ? measure(name, node, target) : Space.UNMEASURED);
    requireNone(node, plan.obstacles());
    List<DrainPlan.Move> redirected =
        plan.moves().stream()
            .filter(move ->
                unmeasured.moves().stream()
                    .noneMatch(it ->
                        it.volumes().equals(move.volumes()) && it.target().equals(move.target())))
            .toList();
    requireNone(node, findObstacles(state, redirected, options));
    return plan;
  }

  /** Returns the errors that admission and the engines report for moves. */
  private List<String> findObstacles(
      ClusterState state, List<DrainPlan.Move> moves, DrainView.Request options) {
    List<String> obstacles = new ArrayList<>();
    for (DrainPlan.Move move : moves) {
      try {
        volumes.checkEngines(state, start(move, options, true));
      } catch (RejectedException e) {
        String hint = e.rejection().hint();
        obstacles.add(e.getMessage() + (hint.isEmpty() ? "" : ". " + hint));
      } catch (VolumeException e) {
        obstacles.add("volume " + String.join(", ", move.volumes()) + ": " + e.getMessage());
      }
    }
    return obstacles;
  }

  private Space measure(String volume, Node source, Node target) {
    try {
      VolumeTransfer.Space space = transfer.measure(volume, source.id(), target.id());
      return new Space(space.neededBytes(), space.availableBytes(), "");
    } catch (VolumeException e) {
      return new Space(0, 0, String.valueOf(e.getMessage()));
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new VolumeException("the measurement of volume " + volume + " was interrupted", true);
    }
  }

  private static void requireNone(Node node, List<String> obstacles) {
    if (!obstacles.isEmpty()) {
      throw Rejection.failedPrecondition(
          ("cannot move all volumes off node %1$s:\n  %2$s\nFix this and repeat the command. To stop"
                  + " the pinned tasks and leave their volumes on the node instead, run 'skep node drain --force %1$s'.")
              .formatted(
                  node.meta().name(),
                  String.join(
                      "\n  ", AdmissionWarning.truncate(obstacles.stream().distinct().toList()))));
    }
  }

  private static boolean isAgreed(DrainView.Request options, String volume, Node target) {
    return target.id().toString().equals(options.replaces().get(volume));
  }

  /** The target can have a copy that it has not reported yet, which the move must not delete. */
  private static AdmissionFunction startAgreed(
      DrainPlan.Move move, DrainView.Request options, boolean ignoreBudget) {
    boolean replace =
        options.replace()
            && move.volumes().stream().anyMatch(name -> isAgreed(options, name, move.target()));
    return start(
        move,
        new DrainView.Request(replace, options.bytesPerSecond(), options.replaces()),
        ignoreBudget);
  }

  private static AdmissionFunction start(
      DrainPlan.Move move, DrainView.Request options, boolean ignoreBudget) {
    // Admission adds the other volumes of the group.
    return VolumeOperations.startMove(
        move.volumes().getFirst(),
        move.target().id().toString(),
        options.replace(),
        options.bytesPerSecond(),
        ignoreBudget);
  }

  private static AdmittedRequest drain(
      ClusterState state, Request request, Node node, boolean ignoreBudget) {
    DrainPlan remaining = DrainPlanner.plan(state, node, Replace.NONE, UNMEASURED);
    if (!remaining.moves().isEmpty() || !remaining.obstacles().isEmpty()) {
      throw Rejection.failedPrecondition(
          "another volume has just been bound to node " + node.meta().name(),
          "Repeat the command to move it too.");
    }
    return setToDrain(state, request, node, ignoreBudget);
  }

  private static AdmittedRequest setToDrain(
      ClusterState state, Request request, Node node, boolean ignoreBudget) {
    return DriftWarnings.addTo(
        state,
        NodeAdmission.update(
            state,
            request,
            node.id().toString(),
            NodeUpdate.availability(Node.Availability.DRAIN),
            ignoreBudget));
  }

  /**
   * Returns a warning for each running service or floating address that the last step would leave
   * without a node.
   */
  private static List<AdmissionWarning> harms(ClusterState state, Node node, DrainPlan plan) {
    Set<String> moved =
        plan.moves().stream().flatMap(it -> it.services().stream()).collect(Collectors.toSet());
    Transaction drain = setToDrain(state, preview(state), node, true).transaction();
    List<AdmissionWarning> harms =
        EligibilityCheck.of(state, drain, state.time()).stream()
            .filter(finding -> finding.running() && !moved.contains(finding.service()))
            .map(ImpactReview::toWarning)
            .toList();
    Stream<AdmissionWarning> tasks =
        harms.isEmpty() && plan.moves().isEmpty()
            ? ImpactReview.strandedTasks(state, drain, state.time(), Set.of())
            : harms.stream();
    return Stream.concat(tasks, ImpactReview.strandedAddresses(state, drain, state.time()))
        .toList();
  }

  private static List<String> previewWarnings(
      ClusterState state, Node node, DrainPlan plan, DrainView.Request options) {
    Stream<String> paused =
        Stream.of("node %s is paused, so its tasks cannot start again if their move fails")
            .filter(_ -> node.availability() == Node.Availability.PAUSE && !plan.moves().isEmpty())
            .map(message -> message.formatted(node.meta().name()));
    Stream<String> others =
        Stream.concat(
                harms(state, node, plan).stream(),
                plan.moves().stream()
                    .flatMap(it ->
                        start(it, options, true)
                            .evaluate(state, preview(state))
                            .warnings()
                            .stream()))
            .map(AdmissionWarning::message);
    return AdmissionWarning.truncate(Stream.concat(paused, others).distinct().toList());
  }

  private static Request preview(ClusterState state) {
    return new Request(new Id(0, 0), state.time(), "");
  }

  private static DrainView view(
      ClusterState state, Node node, DrainPlan plan, List<String> starting, List<String> warnings) {
    return new DrainView(
        node.id().toString(),
        node.meta().name(),
        plan.moves().stream().map(move -> view(state, move)).toList(),
        starting,
        plan.unpinned(),
        warnings);
  }

  private static DrainView.Move view(ClusterState state, DrainPlan.Move move) {
    Node target = move.target();
    return new DrainView.Move(
        move.volumes(),
        move.services(),
        target.id().toString(),
        target.meta().name(),
        move.bytes(),
        move.volumes().stream()
            .filter(name -> !move.started() && target.description().hasLocalVolume(name))
            .filter(name ->
                state
                    .volumeByName(name)
                    .filter(it -> Switchovers.hasReusableCopy(it, target))
                    .isEmpty())
            .toList());
  }
}
