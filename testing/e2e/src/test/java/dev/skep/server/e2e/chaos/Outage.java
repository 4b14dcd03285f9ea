package dev.skep.server.e2e.chaos;

import dev.skep.server.e2e.chaos.Event.Request;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;

/**
 * A series of consecutive failed requests to one target. An outage is certain only from the end of
 * its first request to the start of its last one.
 */
record Outage(Request first, Request last) {
  /** Returns the outages that were longer than a duration. */
  static List<Outage> longerThan(Duration duration, History history) {
    List<Outage> outages = new ArrayList<>();
    for (List<Request> requests : history.requestsByTarget().values()) {
      boolean failing = false;
      for (Request request : requests) {
        if (!request.succeeded()) {
          outages.add(new Outage(failing ? outages.removeLast().first() : request, request));
        }
        failing = !request.succeeded();
      }
    }
    return outages.stream().filter(it -> it.start().plus(duration).isBefore(it.end())).toList();
  }

  Instant start() {
    return first.end();
  }

  Instant end() {
    return last.start();
  }

  /** Returns the name of the node that received the requests. */
  String node() {
    return last.target().substring(last.target().lastIndexOf(' ') + 1);
  }

  String describe() {
    return "%s failed from %s to %s: %s"
        .formatted(last.target(), Timeline.time(start()), Timeline.time(last.end()), last.detail());
  }
}
