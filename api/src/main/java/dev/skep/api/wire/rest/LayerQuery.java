package dev.skep.api.wire.rest;

import dev.skep.api.value.Immutable;
import java.util.List;

/**
 * A manager's query of one node's layer store.
 *
 * @param client the name of the client that pushes, or empty if the cluster itself asks
 * @param administrator whether the client may use all space before the disk's margin
 * @param digests selects the blobs with these digests, and the images that have one of them as
 *     their configuration, together with their layers
 * @param all whether to select everything instead
 * @param keep whether to keep the selected blobs for an hour, or until the client's push ends
 * @param release whether the client no longer needs the selected blobs on this node
 */
public record LayerQuery(
    String client,
    boolean administrator,
    List<String> digests,
    boolean all,
    boolean keep,
    boolean release) {
  /** Selects everything. */
  public static final LayerQuery ALL = new LayerQuery("", false, List.of(), true, false, false);

  public LayerQuery {
    client = Immutable.string(client);
    digests = Immutable.list(digests);
  }

  /** Returns a query that changes nothing. */
  public static LayerQuery of(List<String> digests) {
    return new LayerQuery("", false, digests, false, false, false);
  }
}
