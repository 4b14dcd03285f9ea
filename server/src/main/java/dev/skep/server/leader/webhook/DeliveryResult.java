package dev.skep.server.leader.webhook;

/** The outcome of a delivery attempt. Error messages never contain values from secrets. */
sealed interface DeliveryResult {
  /** Returns the error to report, or an empty string if there is none. */
  String problem();

  /**
   * The receiver accepted the message, so it must not be sent again.
   *
   * @param problem identifies the recipients that an SMTP server rejected, or is empty
   */
  record Delivered(String problem) implements DeliveryResult {
    Delivered() {
      this("");
    }
  }

  /** The message was not delivered, but a retry may succeed. */
  record Failed(String problem) implements DeliveryResult {}

  /** The receiver rejected this message, but may accept others. */
  record Rejected(String problem) implements DeliveryResult {}
}
