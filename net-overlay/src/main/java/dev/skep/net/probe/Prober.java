package dev.skep.net.probe;

import java.util.List;
import java.util.Map;

/** Sends one round of probes. */
@FunctionalInterface
interface Prober {
  /**
   * Sends packets of the {@linkplain PeerPath#sizes sizes} that each path needs, and waits for the
   * replies.
   *
   * @return the size in bytes of the largest reply on each path, or 0 if there was no reply. A path
   *     is omitted if its tunnel does not exist at the moment.
   */
  Map<PeerPath, Integer> probe(List<PeerPath> paths) throws InterruptedException;
}
