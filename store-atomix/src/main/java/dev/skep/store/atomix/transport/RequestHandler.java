package dev.skep.store.atomix.transport;

import java.util.concurrent.CompletionStage;

/** Handles one type of peer request. It is called on a network thread and must not block. */
@FunctionalInterface
public interface RequestHandler {
  /**
   * Handles a request.
   *
   * @param peer the node ID from the peer's certificate
   * @param body the request body, which the handler may keep or modify
   * @return the response body; if the stage fails, the exception message is sent to the peer
   */
  CompletionStage<byte[]> handle(String peer, byte[] body);
}
