package dev.skep.server.leader.webhook;

/** The outcome of a webhook delivery attempt. Error messages never contain values from secrets. */
sealed interface DeliveryResult {
  /** The receiver accepted the message. */
  record Delivered() implements DeliveryResult {}

  /** The message was not delivered, but a retry may succeed. */
  record Failed(String problem) implements DeliveryResult {}

  /** The receiver rejected this message, but may accept others. */
  record Rejected(String problem) implements DeliveryResult {}
}
