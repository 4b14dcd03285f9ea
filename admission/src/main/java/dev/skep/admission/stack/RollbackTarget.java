package dev.skep.admission.stack;

import dev.skep.admission.decision.Rejection;
import dev.skep.api.Id;
import dev.skep.api.model.RolloutOutcome;
import dev.skep.api.model.Stack;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.stream.Collectors;

/** Selects the target revision for a stack rollback. */
final class RollbackTarget {
  private RollbackTarget() {}

  /**
   * Returns the revision with the given number.
   *
   * @param number the revision number, or empty for the latest earlier revision that converged
   */
  static Stack.Revision of(Stack stack, OptionalLong number) {
    if (number.isPresent()) {
      return stack
          .revision(number.getAsLong())
          .orElseThrow(() -> Rejection.notFound(unknownRevisionMessage(stack, number.getAsLong())));
    }
    if (stack.revisions().size() < 2) {
      throw Rejection.failedPrecondition(noEarlierRevisionMessage(stack));
    }
    return earlier(stack).reversed().stream()
        .filter(
            revision -> revision.hasConverged() && findFailingService(stack, revision).isEmpty())
        .findFirst()
        .orElseThrow(() ->
            Rejection.failedPrecondition(
                ("no earlier revision of stack %1$s has converged with the services that it would restore; apply a fix, or see the outcomes"
                        + " in 'skep stack history %1$s' and select a revision with --to")
                    .formatted(stack.meta().name())));
  }

  /**
   * Finds a service that a rollback would return to a spec that has never converged. A revision can
   * converge with such a spec if the service was already degraded.
   */
  private static Optional<String> findFailingService(Stack stack, Stack.Revision target) {
    Map<String, Id> latest = stack.revisions().getLast().services();
    return target.alreadyDegraded().stream()
        .filter(name -> {
          Id revision = Objects.requireNonNull(target.services().get(name));
          return !revision.equals(latest.get(name))
              && stack.revisions().stream().noneMatch(it -> it.hasConvergedWith(name, revision));
        })
        .findFirst();
  }

  /** Returns a warning if the target did not converge, or if the default skips revisions. */
  static Optional<String> warning(Stack stack, Stack.Revision target, OptionalLong number) {
    if (number.isPresent() && target.hasConverged()) {
      return findFailingService(stack, target).map(_ -> describe(stack, target));
    } else if (number.isPresent()) {
      Stack.RevisionStatus status = target.status();
      return Optional.of("%s: %s".formatted(describe(stack, target), status.message()))
          .filter(_ -> status.outcome() != RolloutOutcome.PROGRESSING)
          .map(outcome -> "the target did not converge; " + outcome);
    }
    String skipped =
        earlier(stack).stream()
            .filter(revision -> revision.number() > target.number())
            .map(revision -> describe(stack, revision))
            .collect(Collectors.joining(", "));
    return Optional.of("the target is revision " + target.number() + ", because " + skipped)
        .filter(_ -> !skipped.isEmpty());
  }

  private static List<Stack.Revision> earlier(Stack stack) {
    return stack.revisions().subList(0, stack.revisions().size() - 1);
  }

  private static String describe(Stack stack, Stack.Revision revision) {
    String outcome =
        findFailingService(stack, revision)
            .filter(_ -> revision.hasConverged())
            .map(service -> "has a spec of service " + service + " that never converged")
            .orElse(revision.status().outcome().phrase());
    return "revision " + revision.number() + " " + outcome;
  }

  private static String noEarlierRevisionMessage(Stack stack) {
    return "stack " + stack.meta().name() + " has no earlier revision to roll back to";
  }

  private static String unknownRevisionMessage(Stack stack, long number) {
    String name = stack.meta().name();
    if (stack.revisions().isEmpty()) {
      return noEarlierRevisionMessage(stack);
    }
    List<Long> numbers = stack.revisions().stream().map(Stack.Revision::number).toList();
    long last = numbers.getLast();
    String retained =
        "; the history contains %s (see 'skep stack history %s')".formatted(range(numbers), name);
    return number >= 1 && number < last
        ? "revision " + number + " of stack " + name + " is no longer available" + retained
        : "stack " + name + " has no revision " + number + retained;
  }

  /** Only the oldest revision can be followed by a gap. */
  private static String range(List<Long> numbers) {
    if (numbers.size() == 1) {
      return "revision " + numbers.getFirst();
    }
    return numbers.get(1) == numbers.getFirst() + 1
        ? "revisions " + numbers.getFirst() + " to " + numbers.getLast()
        : "revision " + numbers.getFirst() + " and " + range(numbers.subList(1, numbers.size()));
  }
}
