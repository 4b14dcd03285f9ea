package dev.skep.simulation;

import dev.skep.admission.service.ServiceEdit;
import dev.skep.api.intent.DesiredStack;
import java.util.Optional;
import java.util.TreeMap;

/**
 * Records the recent requests for each stack and service, so that operators can repeat them. This
 * models a pipeline that runs again, a user who restores yesterday's files, or two users who apply
 * the same commit.
 */
final class RecentRequests {
  private final TreeMap<String, DesiredStack> stacks = new TreeMap<>();
  private final TreeMap<String, DesiredStack> previousStacks = new TreeMap<>();
  private final TreeMap<String, ServiceEdit> edits = new TreeMap<>();

  /** Records that a stack is being applied. */
  void recordApply(DesiredStack stack) {
    DesiredStack before = stacks.put(stack.name(), stack);
    if (before != null && !before.equals(stack)) {
      previousStacks.put(stack.name(), before);
    }
  }

  /** Records a manual edit of a service. */
  void recordEdit(String service, ServiceEdit edit) {
    edits.put(service, edit);
  }

  /** Returns the most recently applied definition of a stack. */
  Optional<DesiredStack> last(String stack) {
    return Optional.ofNullable(stacks.get(stack));
  }

  /** Returns the definition of a stack that was applied before the most recent one. */
  Optional<DesiredStack> previous(String stack) {
    return Optional.ofNullable(previousStacks.get(stack));
  }

  /** Returns the most recent manual edit of a service. */
  Optional<ServiceEdit> lastEdit(String service) {
    return Optional.ofNullable(edits.get(service));
  }
}
