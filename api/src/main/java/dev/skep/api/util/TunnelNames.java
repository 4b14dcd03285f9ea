package dev.skep.api.util;

import java.util.List;

/** Names tunnels and their peers in messages about the data path. */
public final class TunnelNames {
  private static final int MAX_NAMED_NODES = 3;

  private TunnelNames() {}

  /** Returns the name of the protocol that carries a tunnel between hosts. */
  public static String protocol(boolean encrypted) {
    return encrypted ? "WireGuard" : "VXLAN";
  }

  /** Lists the first few nodes, for example {@code a, b, c and 2 more}. */
  public static String nodes(List<String> names) {
    int named = Math.min(names.size(), MAX_NAMED_NODES);
    return String.join(", ", names.subList(0, named))
        + (named < names.size() ? " and " + (names.size() - named) + " more" : "");
  }
}
