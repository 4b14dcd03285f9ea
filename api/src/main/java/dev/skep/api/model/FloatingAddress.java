package dev.skep.api.model;

import dev.skep.api.Id;
import dev.skep.api.SinceLevel;
import dev.skep.api.Withers;
import dev.skep.api.value.Immutable;
import java.time.Duration;
import java.time.Instant;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * An entry point of the cluster that one node holds at a time. The nodes elect the holder among
 * themselves, and each reports a {@link FloatingAddressStatus}.
 *
 * @param routerId the VRRP virtual router ID, from 1 to {@link #MAX_ROUTER_ID}. It is unique in the
 *     cluster and never changes.
 * @param generation a number that increases with each change of the spec
 * @param lastHolder the holder that the latest event named, or null if there is none
 * @param restoredAt when the cluster was restored from a backup, or null if the manifest has been
 *     applied since; see {@link #admits}
 */
@Withers
@SinceLevel(2)
public record FloatingAddress(
    Metadata meta,
    Spec spec,
    int routerId,
    long generation,
    @Nullable Holder lastHolder,
    @Nullable Instant restoredAt)
    implements Resource, FloatingAddressBuilder.With {

  /** Maximum number in a cluster. Each one adds advertisements and probes on every candidate. */
  public static final int MAX_ADDRESSES = 16;

  /** The highest virtual router ID (RFC 5798, section 5.2.3). */
  public static final int MAX_ROUTER_ID = 255;

  /** Creates an address that no node has held yet. */
  public FloatingAddress(Metadata meta, Spec spec, int routerId) {
    this(meta, spec, routerId, 1, null, null);
  }

  /**
   * Returns whether a node may hold the address if it meets the constraints. After a restore, only
   * the nodes in the backup may, so that a copy of a cluster does not take over the original's
   * address or run its hook.
   */
  public boolean admits(Node node) {
    return restoredAt == null || node.meta().createdAt().isBefore(restoredAt);
  }

  /** A node that has held the address. The name remains known after the node is removed. */
  public record Holder(Id node, String name) {}

  /**
   * The settings of a floating address. It has an address, a hook, or both.
   *
   * @param address the IPv4 or IPv6 address in canonical form (RFC 5952), or empty if the holder
   *     only runs the hook
   * @param interfaceName the interface that gets the address, or empty if each node selects one
   * @param constraints the placement constraints that select the nodes that may hold the address
   * @param onMove the container that runs on each new holder, or null if there is none
   */
  @Withers
  public record Spec(
      String address, String interfaceName, List<String> constraints, @Nullable Hook onMove)
      implements FloatingAddressSpecBuilder.With {
    public Spec {
      address = Immutable.string(address);
      interfaceName = Immutable.string(interfaceName);
      constraints = Immutable.list(constraints);
    }

    /** Returns the names of the secrets that the hook uses. */
    public Collection<String> secrets() {
      return onMove == null ? List.of() : onMove.secrets().values();
    }
  }

  /**
   * A container that directs clients to the holder, for example through a cloud's API or DNS.
   *
   * @param command the command, which replaces the image's entrypoint
   * @param environment the variables that are not confidential
   * @param secrets the name of the secret for each other variable
   * @param timeout the time limit of one attempt
   */
  public record Hook(
      String image,
      List<String> command,
      Map<String, String> environment,
      Map<String, String> secrets,
      Duration timeout) {

    /** The timeout of a hook whose manifest sets none. */
    public static final Duration DEFAULT_TIMEOUT = Duration.ofMinutes(1);

    public Hook {
      command = Immutable.list(command);
      environment = Immutable.map(environment);
      secrets = Immutable.map(secrets);
    }
  }
}
