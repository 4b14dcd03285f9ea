package dev.skep.store.atomix.transport;

import dev.skep.api.util.Futures;
import org.jspecify.annotations.Nullable;

/** Indicates that a request to a peer failed. The message includes the peer and the reason. */
public final class PeerException extends RuntimeException {
  /** The delivery status of a failed request. */
  public enum DeliveryStatus {
    /** The request was never sent. */
    NOT_SENT,
    /** The request was sent, but no response arrived. The peer may or may not have processed it. */
    NO_RESPONSE,
    /** The peer responded with an error. */
    REJECTED
  }

  private final DeliveryStatus deliveryStatus;

  PeerException(DeliveryStatus deliveryStatus, String message) {
    super(message);
    this.deliveryStatus = deliveryStatus;
  }

  /**
   * Returns whether a request failed because the peer received it and responded with an error.
   *
   * @param error the request's error, or null if it succeeded
   */
  public static boolean isRejection(@Nullable Throwable error) {
    return error != null
        && Futures.unwrap(error) instanceof PeerException peer
        && peer.deliveryStatus == DeliveryStatus.REJECTED;
  }

  /** Returns the delivery status of the failed request. */
  public DeliveryStatus deliveryStatus() {
    return deliveryStatus;
  }
}
