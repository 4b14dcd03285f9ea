package dev.skep.admission.stack;

import dev.skep.admission.decision.Rejection;
import dev.skep.api.model.Stack;
import java.util.OptionalLong;

/** Selects the target revision for a stack rollback. */
final class RollbackTarget {
  private RollbackTarget() {}

  /**
   * Returns the revision with the given number.
   *
   * @param number the revision number, or empty for the previous revision
   */
  static Stack.Revision of(Stack stack, OptionalLong number) {
    int retained = stack.revisions().size();
    if (number.isPresent()) {
      return stack
          .revision(number.getAsLong())
          .orElseThrow(() -> Rejection.notFound(unknownRevisionMessage(stack, number.getAsLong())));
    }
    if (retained < 2) {
      throw Rejection.failedPrecondition(noEarlierRevisionMessage(stack));
    }
    return stack.revisions().get(retained - 2);
  }

  private static String noEarlierRevisionMessage(Stack stack) {
    return "stack " + stack.meta().name() + " has no earlier revision to roll back to";
  }

  private static String unknownRevisionMessage(Stack stack, long number) {
    String name = stack.meta().name();
    if (stack.revisions().isEmpty()) {
      return noEarlierRevisionMessage(stack);
    }
    long first = stack.revisions().getFirst().number();
    long last = stack.revisions().getLast().number();
    String retained =
        "; the history contains %s (see 'skep stack history %s')"
            .formatted(
                first == last ? "revision " + first : "revisions " + first + " to " + last, name);
    return number >= 1 && number < first
        ? "revision " + number + " of stack " + name + " is no longer available" + retained
        : "stack " + name + " has no revision " + number + retained;
  }
}
