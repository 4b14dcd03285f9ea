package dev.skep.simulation;

import dev.skep.admission.node.ManagerAdmission;
import dev.skep.api.model.Node;
import dev.skep.api.state.ClusterState;
import java.util.List;
import java.util.Optional;

/**
 * Reconciles the set of managers with the cluster state, as the leader's daemon does. A promoted
 * node joins the store and registers its addresses, and a demoted node leaves the store.
 * Reconciliation is periodic, so no change is lost if the leader dies partway through.
 */
final class SimMembershipReconciler {
  private static final long POLL_INTERVAL = 1_000;

  private final SimWorld world;

  SimMembershipReconciler(SimWorld world) {
    this.world = world;
  }

  void reconcile() {
    // A membership change requires a quorum.
    if (world.consensus().canCommit()) {
      List.copyOf(world.managers()).stream()
          .filter(manager -> !shouldBeManager(manager.host()))
          .findFirst()
          .ifPresentOrElse(this::removeManager, this::addPromotedManager);
    }
    world.eventQueue().schedule(POLL_INTERVAL, this::reconcile);
  }

  private Optional<Node> node(SimHost host) {
    return world.consensus().state().node(host.node());
  }

  /** Returns whether the host's node has the manager role. */
  private boolean shouldBeManager(SimHost host) {
    return node(host).filter(node -> node.role() == Node.Role.MANAGER).isPresent();
  }

  private void removeManager(SimManager manager) {
    SimHost host = manager.host();
    world.trace().log(host.name(), "is no longer a manager");
    world.removeManager(manager);
    submit(
        Operation.of(
            "retire " + host.name(),
            (state, request) -> ManagerAdmission.retire(state, request, host.node()),
            expected -> {}));
  }

  private void addPromotedManager() {
    world.hosts().stream()
        .filter(host -> host.isUp() && host.isMember() && shouldBeManager(host))
        .filter(host -> world.managerAt(host.name()).isEmpty())
        .findFirst()
        .ifPresent(host -> {
          world.trace().log(host.name(), "is now a manager");
          world.addManager(host);
          Node.Manager managerAddresses = addresses(host);
          submit(
              Operation.of(
                  "register manager addresses of " + host.name(),
                  (state, request) ->
                      ManagerAdmission.registerAddresses(
                          state, request, host.node(), managerAddresses),
                  expected -> {}));
        });
  }

  private void submit(Operation operation) {
    new Submission(world, "managers", operation, next -> {}).admit();
  }

  static Node.Manager addresses(SimHost host) {
    return new Node.Manager(host.name() + ":2377", host.name() + ":2378");
  }

  /** Returns whether the presence of a manager on the host matches the node's role. */
  static boolean isInSync(SimWorld world, SimHost host, ClusterState state) {
    boolean desired =
        state.node(host.node()).filter(n -> n.role() == Node.Role.MANAGER).isPresent();
    return desired == world.managerAt(host.name()).filter(SimManager::isRunning).isPresent();
  }
}
