package dev.skep.server.cluster.dispatcher;

import dev.skep.api.wire.agent.SessionMessage;
import dev.skep.api.wire.codec.SessionCodec;
import dev.skep.api.wire.codec.UnknownMessageException;
import java.util.Optional;
import java.util.function.Function;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Decodes the messages received on one connection. During a rolling upgrade, the peer may run a
 * newer version and send message types that this version does not know. These are ignored, and
 * logged only once because they may arrive with every heartbeat. Not thread-safe.
 */
public final class MessageReader {
  private static final Logger LOG = LoggerFactory.getLogger(MessageReader.class);

  private final String peer;
  private final Function<byte[], SessionMessage> decoder;
  private boolean logged;

  /**
   * @param peer a description of the peer for log messages
   * @param decoder one of the decoding methods of {@link SessionCodec}
   */
  public MessageReader(String peer, Function<byte[], SessionMessage> decoder) {
    this.peer = peer;
    this.decoder = decoder;
  }

  /**
   * Decodes a message, or returns empty if this version does not know its type.
   *
   * @throws IllegalArgumentException if the bytes are not a valid message
   */
  public Optional<SessionMessage> read(byte[] bytes) {
    try {
      return Optional.of(decoder.apply(bytes));
    } catch (UnknownMessageException e) {
      if (!logged) {
        logged = true;
        LOG.info(
            "{} runs a newer version and sent an unknown message type '{}';"
                + " ignoring it until this daemon is upgraded",
            peer,
            e.type());
      }
      return Optional.empty();
    }
  }
}
