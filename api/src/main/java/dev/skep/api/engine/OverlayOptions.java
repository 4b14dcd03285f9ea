package dev.skep.api.engine;

import java.util.Optional;

/**
 * Validates driver options of overlay networks, using Docker's option names. Swarm's overlay driver
 * recognizes three options and silently ignores all others. skep either applies an option or
 * reports an error for it.
 */
public final class OverlayOptions {
  /** Option that sets the network's MTU, in bytes. */
  public static final String MTU = "com.docker.network.driver.mtu";

  /** The option that encrypts traffic between nodes. As in Swarm, its value is ignored. */
  public static final String ENCRYPTED = "encrypted";

  private static final String VXLAN_IDS = "com.docker.network.driver.overlay.vxlanid_list";

  /** Minimum MTU that every IPv4 host must support (RFC 791). */
  private static final int MIN_MTU = 68;

  /** Maximum size of an IPv4 packet, in bytes (RFC 791). */
  private static final int MAX_MTU = 65_535;

  private OverlayOptions() {}

  /**
   * Validates a driver option. Returns an error message with a suggested fix, or empty if the
   * option is supported.
   */
  public static Optional<String> validateOption(String name, String value) {
    return switch (name) {
      case MTU ->
          isValidMtu(value)
              ? Optional.empty()
              : Optional.of(
                  "option %s must be a number of bytes between %s and %s, not '%s'"
                      .formatted(MTU, MIN_MTU, MAX_MTU, value));
      case ENCRYPTED -> Optional.empty();
      case VXLAN_IDS ->
          Optional.of(
              ("option %s is not supported because the cluster allocates VXLAN IDs; remove the"
                      + " option")
                  .formatted(VXLAN_IDS));
      default ->
          Optional.of(
              "the overlay driver has no option '"
                  + name
                  + "'; the supported options are "
                  + ENCRYPTED
                  + " and "
                  + MTU);
    };
  }

  private static boolean isValidMtu(String value) {
    try {
      int bytes = Integer.parseInt(value);
      return bytes >= MIN_MTU && bytes <= MAX_MTU;
    } catch (NumberFormatException e) {
      return false;
    }
  }
}
