package dev.skep.simulation;

import dev.skep.admission.decision.AdmittedRequest;
import dev.skep.admission.decision.Request;
import dev.skep.api.Id;
import dev.skep.api.state.ClusterState;
import java.util.Map;
import java.util.Optional;
import java.util.function.BiConsumer;
import java.util.function.BiFunction;
import java.util.function.Consumer;
import java.util.function.Function;

/**
 * A request from a simulated operator.
 *
 * @param description the description shown in the trace
 * @param admission the admission operation to run
 * @param effect updates the expected values in {@link OperationInvariant}, given the state on which
 *     the request was admitted
 * @param next returns the follow-up operation, given the ID of the committed transaction
 */
record Operation(
    String description,
    BiFunction<ClusterState, Request, AdmittedRequest> admission,
    BiConsumer<ClusterState, Map<String, String>> effect,
    Function<Id, Optional<Operation>> next) {

  /** Creates an operation whose effect does not depend on the current state. */
  static Operation of(
      String description,
      BiFunction<ClusterState, Request, AdmittedRequest> admission,
      Consumer<Map<String, String>> effect) {
    return stateDependent(description, admission, (state, expected) -> effect.accept(expected));
  }

  /** Creates an operation whose effect depends on the state on which it is admitted. */
  static Operation stateDependent(
      String description,
      BiFunction<ClusterState, Request, AdmittedRequest> admission,
      BiConsumer<ClusterState, Map<String, String>> effect) {
    return new Operation(description, admission, effect, transaction -> Optional.empty());
  }

  /** Returns a copy that submits a follow-up operation after this one commits. */
  Operation followedBy(Function<Id, Optional<Operation>> followUp) {
    return new Operation(description, admission, effect, followUp);
  }

  /** Returns a copy that runs an action after this operation commits. */
  Operation then(Runnable action) {
    return followedBy(transaction -> {
      action.run();
      return Optional.empty();
    });
  }
}
