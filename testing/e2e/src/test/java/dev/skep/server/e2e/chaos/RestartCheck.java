package dev.skep.server.e2e.chaos;

import dev.skep.server.e2e.chaos.Event.Disturbance;
import dev.skep.server.e2e.chaos.Event.Request;
import java.util.List;

/** No request fails while a daemon restarts with another release. */
final class RestartCheck implements Check {
  @Override
  public List<Violation> violations(History history) {
    return history.all(Disturbance.class).stream()
        .filter(restart -> restart.description().startsWith(Upgrade.INSTALL))
        .flatMap(restart ->
            history.all(Request.class).stream()
                .filter(request -> !request.succeeded())
                .filter(
                    it -> it.end().isAfter(restart.start()) && it.start().isBefore(restart.end()))
                .map(it ->
                    new Violation(
                        it.start(),
                        "%s failed during '%s': %s"
                            .formatted(it.target(), restart.description(), it.detail()))))
        .toList();
  }
}
