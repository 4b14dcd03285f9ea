package dev.skep.simulation;

import java.util.HashMap;
import java.util.List;
import java.util.Map;

/**
 * Tracks which hosts can reach each other. Each direction between two hosts can be cut
 * independently.
 */
final class SimNetwork {
  private final Map<Link, Integer> cuts = new HashMap<>();

  /** A one-way link between two hosts. */
  record Link(String from, String to) {}

  /**
   * Cuts the given links. Cuts can overlap, and a link works again only after all of its cuts are
   * healed.
   */
  void cut(List<Link> links) {
    links.forEach(link -> cuts.merge(link, 1, Integer::sum));
  }

  void heal(List<Link> links) {
    links.forEach(
        link -> cuts.computeIfPresent(link, (key, count) -> count == 1 ? null : count - 1));
  }

  void healAll() {
    cuts.clear();
  }

  boolean reaches(SimHost from, SimHost to) {
    return from.isUp()
        && to.isUp()
        && (from == to || !cuts.containsKey(new Link(from.name(), to.name())));
  }

  boolean areConnected(SimHost one, SimHost other) {
    return reaches(one, other) && reaches(other, one);
  }
}
