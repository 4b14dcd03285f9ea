package dev.skep.server.e2e.chaos;

import java.util.List;

/** The ID token of a pipeline starts at most one session, on whichever managers it arrives. */
final class TokenExchangeCheck implements Check {
  @Override
  public List<Violation> violations(History history) {
    return history.all(Event.TokenExchange.class).stream()
        .filter(exchange -> exchange.sessions() > 1)
        .map(it -> new Violation(it.start(), "one ID token started " + it.sessions() + " sessions"))
        .toList();
  }
}
