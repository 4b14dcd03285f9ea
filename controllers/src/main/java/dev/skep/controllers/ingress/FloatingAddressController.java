package dev.skep.controllers.ingress;

import dev.skep.api.Id;
import dev.skep.api.model.EventReason;
import dev.skep.api.model.FloatingAddress;
import dev.skep.api.model.FloatingAddressStatus;
import dev.skep.api.model.FloatingAddressStatus.Readiness;
import dev.skep.api.model.Node;
import dev.skep.api.model.Reason;
import dev.skep.api.model.ReasonCode;
import dev.skep.api.state.AddressReports;
import dev.skep.api.state.AddressReports.Report;
import dev.skep.api.state.Change;
import dev.skep.api.state.ClusterState;
import dev.skep.api.state.Mutation;
import dev.skep.api.state.Transaction.Precondition;
import dev.skep.api.value.Kind;
import dev.skep.controllers.Controller;
import dev.skep.controllers.Observations;
import dev.skep.controllers.Plan;
import dev.skep.controllers.WaitReason;
import dev.skep.controllers.placement.AddressHandover;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Records the moves and problems of each floating address. The last holder and the current problem
 * are stored with their events, so that a new leader does not repeat them.
 */
public final class FloatingAddressController
    implements Controller<Id, FloatingAddressController.View> {
  /**
   * A floating address and its nodes.
   *
   * @param previous the last recorded holder, or empty if there is none or it was removed
   * @param recordedProblem the problem that already has an event
   */
  public record View(
      AddressHandover handover, Optional<Node> previous, Optional<Reason> recordedProblem) {}

  private record Problem(EventReason event, Node node, Reason reason) {}

  @Override
  public Stream<Id> allKeys(ClusterState state, Observations observations) {
    return state.floatingAddresses().map(FloatingAddress::id);
  }

  @Override
  public Set<Id> affectedKeys(Change change, ClusterState state) {
    return change.resource() instanceof Node || change.resource() instanceof FloatingAddress
        ? state.floatingAddresses().map(FloatingAddress::id).collect(Collectors.toSet())
        : Set.of();
  }

  @Override
  public Optional<View> observe(ClusterState state, Observations observations, Id key) {
    return state
        .resource(Kind.FLOATINGADDRESS, key)
        .map(FloatingAddress.class::cast)
        .map(address ->
            new View(
                AddressHandover.of(state, address),
                Optional.ofNullable(address.lastHolder()).flatMap(it -> state.node(it.node())),
                state.waitReason(key)));
  }

  @Override
  public Plan plan(View view, Instant now) {
    AddressReports reports = view.handover().reports();
    FloatingAddress address = reports.address();
    List<Mutation> mutations = new ArrayList<>();
    establishedHolder(reports)
        .filter(node -> !AddressHandover.isLastHolder(address, node))
        .ifPresent(node -> {
          mutations.add(
              new Mutation.Put(
                  address.withLastHolder(
                      new FloatingAddress.Holder(node.id(), node.meta().name()))));
          mutations.add(event(address, EventReason.ADDRESS_MOVED, describeMove(view, node)));
        });
    Optional<Problem> problem = findProblem(reports);
    // The output of a hook can differ in each attempt, so only the codes are compared.
    Optional<Reason> known =
        view.recordedProblem()
            .filter(old -> problem.filter(it -> it.reason().code().equals(old.code())).isPresent());
    if (known.isEmpty()) {
      problem.ifPresent(it ->
          mutations.add(
              event(
                  address,
                  it.event(),
                  "on node " + it.node().meta().name() + ": " + it.reason().message())));
    }
    return Plan.of(List.of(Precondition.unchanged(address)), mutations)
        .withWaitReason(
            new WaitReason(
                Kind.FLOATINGADDRESS, address.id(), known.or(() -> problem.map(Problem::reason))));
  }

  /**
   * Waits until the previous holder has withdrawn its claim or has lost its session, because the
   * cause of the move is unknown before that.
   */
  private static Optional<Node> establishedHolder(AddressReports reports) {
    List<Report> holders =
        reports.holders().stream()
            .filter(it -> it.node().status().state() != Node.State.DISCONNECTED)
            .toList();
    return holders.stream()
        .filter(it -> holders.size() == 1 && reports.isEstablished(it))
        .map(Report::node)
        .findAny();
  }

  private static String describeMove(View view, Node to) {
    FloatingAddress.@Nullable Holder last = view.handover().reports().address().lastHolder();
    if (last == null) {
      return "taken by " + to.meta().name();
    }
    return "moved from %1$s to %2$s, because %1$s %3$s"
        .formatted(
            view.previous().map(node -> node.meta().name()).orElse(last.name()),
            to.meta().name(),
            view.previous().map(node -> cause(view.handover(), node)).orElse("was removed"));
  }

  private static String cause(AddressHandover handover, Node from) {
    if (from.isDrained()) {
      return from.isShuttingDown() ? "is shutting down" : "is drained";
    } else if (handover.candidates().isLeaving(from)) {
      return "no longer meets the constraints of the "
          + (handover.candidates().matches(from) ? "proxy" : "address");
    } else if (from.isDown() || handover.candidates().holds(from)) {
      return "is unavailable: " + from.status().message();
    }
    Optional<FloatingAddressStatus> status =
        from.floatingAddress(handover.reports().address().id());
    return status
        .map(FloatingAddressStatus::problem)
        .map(problem -> "is not ready: " + problem.message())
        .or(() ->
            status
                .filter(it -> it.readiness() == Readiness.LEAVING)
                .map(_ -> "is stopping its proxy or skepd"))
        .orElse("was temporarily unreachable or not ready");
  }

  private static Optional<Problem> findProblem(AddressReports reports) {
    Stream<Problem> hooks =
        reports.holders().stream()
            .filter(reports::isCurrent)
            .flatMap(it ->
                Stream.ofNullable(it.status().hookFailure())
                    .map(reason -> new Problem(EventReason.MOVE_HOOK_FAILED, it.node(), reason)));
    Stream<Problem> conflicts =
        reports.reports().stream()
            .filter(reports::isCurrent)
            .flatMap(it ->
                Stream.ofNullable(it.status().problem())
                    .filter(reason ->
                        reason.is(ReasonCode.ADDRESS_IN_USE)
                            || reason.is(ReasonCode.ADDRESS_CONFIGURED_ON_HOST))
                    .map(reason -> new Problem(EventReason.ADDRESS_CONFLICT, it.node(), reason)));
    return Stream.concat(hooks, conflicts).findFirst();
  }
}
