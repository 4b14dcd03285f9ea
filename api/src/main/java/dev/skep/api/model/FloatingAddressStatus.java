package dev.skep.api.model;

import dev.skep.api.Id;
import dev.skep.api.Withers;
import dev.skep.api.value.Immutable;
import dev.skep.api.value.Strings;
import java.time.Instant;
import java.util.List;
import java.util.Objects;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * One node's report about a {@link FloatingAddress}. Workers are not trusted, so the constructor
 * bounds every value.
 *
 * @param id the ID of the floating address
 * @param version the {@linkplain dev.skep.api.state.AddressReports#version version} of the
 *     assignment to which all other values refer
 * @param heldSince when the daemon found that its node holds the address, by the node's clock, or
 *     null if the node does not hold it
 * @param readiness how well the node can serve clients
 * @param interfaceName the interface that has or would get the address, or empty if there is none
 * @param hardwareAddresses the node's MAC addresses in lowercase, which distinguish it from a
 *     foreign machine; at most {@link #MAX_HARDWARE_ADDRESSES}
 * @param problem why the node is not ready, or the conflict that a holder has found; otherwise null
 * @param hook the state of the holder's hook
 * @param hookFailure why the last attempt of the hook failed, or null if it did not
 */
@Withers
public record FloatingAddressStatus(
    Id id,
    long version,
    @Nullable Instant heldSince,
    Readiness readiness,
    String interfaceName,
    List<String> hardwareAddresses,
    @Nullable Reason problem,
    HookState hook,
    @Nullable Reason hookFailure)
    implements FloatingAddressStatusBuilder.With {

  /** Maximum number of hardware addresses that a node reports. */
  public static final int MAX_HARDWARE_ADDRESSES = 8;

  /** The kernel's limit, which is {@code IFNAMSIZ} without the terminator. */
  private static final int MAX_INTERFACE_LENGTH = 15;

  private static final Pattern HARDWARE_ADDRESS = Pattern.compile("[0-9a-f]{2}(:[0-9a-f]{2}){5}");

  public FloatingAddressStatus {
    Objects.requireNonNull(id, "id");
    Objects.requireNonNull(readiness, "readiness");
    Objects.requireNonNull(hook, "hook");
    interfaceName = Strings.storedLine(Immutable.string(interfaceName), MAX_INTERFACE_LENGTH);
    hardwareAddresses =
        Immutable.list(hardwareAddresses).stream()
            .filter(HARDWARE_ADDRESS.asMatchPredicate())
            .limit(MAX_HARDWARE_ADDRESSES)
            .toList();
    problem = problem == null ? null : problem.bounded();
    hookFailure = hookFailure == null ? null : hookFailure.bounded();
  }

  /** Returns the report of a node that could take the address, and has nothing else to report. */
  public static FloatingAddressStatus ready(Id id, long version) {
    return new FloatingAddressStatus(
        id, version, null, Readiness.READY, "", List.of(), null, HookState.NONE, null);
  }

  /** Returns whether the node holds the address. */
  public boolean holding() {
    return heldSince != null;
  }

  /** How well a node can serve, worst first. An address moves only to a node that is more ready. */
  public enum Readiness {
    /** The node never holds the address, for example because it lacks a link or keepalived. */
    UNABLE,
    /** The node's proxy, engine, or data plane has failed, or the node cannot run the hook. */
    DEGRADED,
    /** The node still serves, but is being drained or is about to stop its proxy. */
    LEAVING,
    /** The node serves routes and published ports. */
    READY
  }

  /** The state of the {@code onMove} hook on one node. */
  public enum HookState {
    /** The address has no hook, or the node is not the holder. */
    NONE,
    /** No attempt has ended since the node became the holder or the hook changed. */
    PENDING,
    /** The last attempt has succeeded. */
    SUCCEEDED,
    /** The last attempt has failed, and the node will try again. */
    FAILED
  }
}
