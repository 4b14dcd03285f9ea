package dev.skep.agent.data;

import dev.skep.api.Id;
import dev.skep.api.wire.agent.SessionMessage.ManagerAddress;
import java.util.List;
import java.util.Objects;

/**
 * Authorizes a node to open one end of a data connection, once. Accept it only from a manager.
 *
 * @param token the secret that both ends share, as 64 hexadecimal digits
 * @param peer the node at the other end
 * @param managers the manager through which the ends connect, optionally followed by a fallback
 */
public record DataTicket(String token, Id peer, List<ManagerAddress> managers) {
  /**
   * @throws IllegalArgumentException if the token is malformed, or the number of managers is wrong
   */
  public DataTicket {
    Objects.requireNonNull(peer, "peer");
    managers = List.copyOf(managers);
    if (!isToken(token) || managers.isEmpty() || managers.size() > 2) {
      throw new IllegalArgumentException("a data ticket needs a token and one or two managers");
    }
  }

  /** Returns whether a string has the format of a token. */
  public static boolean isToken(String text) {
    return text.matches("[0-9a-f]{64}");
  }

  @Override
  public String toString() {
    return "DataTicket[peer=" + peer + ", managers=" + managers + "]";
  }
}
