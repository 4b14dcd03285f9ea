package dev.skep.agent;

import dev.skep.api.wire.agent.SessionMessage;
import java.util.Optional;

/** Collects an agent's reports as its session does. */
public final class AgentReports {
  private AgentReports() {}

  /** Returns the pending report of one type, and discards the others. */
  public static <T extends SessionMessage> Optional<T> poll(Agent agent, Class<T> type) {
    return agent.pollReports(false).stream().filter(type::isInstance).map(type::cast).findFirst();
  }
}
