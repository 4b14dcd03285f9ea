package dev.skep.net;

import dev.skep.api.Id;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * Indicates that only part of the network configuration could be applied. The message describes the
 * first failure. The operation can be retried.
 */
public final class PartialSyncException extends RuntimeException {
  private final transient Map<Id, String> failedNetworks;

  /**
   * Creates the exception.
   *
   * @param failedNetworks the error message for each network that could not be configured, keyed by
   *     network ID; empty if the failure is not specific to a network
   */
  public PartialSyncException(
      String message, Map<Id, String> failedNetworks, @Nullable Throwable cause) {
    super(message, cause);
    this.failedNetworks = Map.copyOf(failedNetworks);
  }

  /** Returns the error message for each unusable network, keyed by network ID. */
  public Map<Id, String> failedNetworks() {
    return failedNetworks;
  }
}
