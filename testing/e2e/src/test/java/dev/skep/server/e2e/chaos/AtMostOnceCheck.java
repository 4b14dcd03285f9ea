package dev.skep.server.e2e.chaos;

import dev.skep.server.e2e.chaos.Event.AcceptedPost;
import dev.skep.server.e2e.chaos.Event.Delivery;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/**
 * No POST request reaches a service twice. Each accepted request is in the log of deliveries, so a
 * log that does not work cannot hide a repetition.
 */
final class AtMostOnceCheck implements Check {
  @Override
  public List<Violation> violations(History history) {
    List<Violation> violations = new ArrayList<>();
    Map<String, Delivery> firstDeliveries = new HashMap<>();
    for (Delivery delivery : history.all(Delivery.class)) {
      Delivery first = firstDeliveries.putIfAbsent(delivery.id(), delivery);
      if (first != null) {
        violations.add(
            new Violation(
                delivery.start(),
                "POST %s reached container %s, although it had reached %s at %s"
                    .formatted(
                        delivery.id(),
                        delivery.container(),
                        first.container(),
                        Timeline.time(first.start()))));
      }
    }
    history.all(AcceptedPost.class).stream()
        .filter(post -> !firstDeliveries.containsKey(post.id()))
        .findFirst()
        .ifPresent(post ->
            violations.add(
                new Violation(
                    post.start(), "POST %s was accepted, but not logged".formatted(post.id()))));
    return violations;
  }
}
