package dev.skep.server.e2e.chaos;

import dev.skep.server.e2e.chaos.Event.Leftovers;
import java.util.List;

/**
 * A healthy cluster has no rsync process, incomplete copy, temporary layer, or daemon thread in
 * another namespace.
 */
final class LeftoverCheck implements Check {
  @Override
  public List<Violation> violations(History history) {
    return history.all(Leftovers.class).stream()
        .filter(leftovers -> !leftovers.items().isEmpty())
        .map(leftovers ->
            new Violation(
                leftovers.start(), "the cluster left " + String.join(", ", leftovers.items())))
        .toList();
  }
}
