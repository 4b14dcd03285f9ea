package dev.skep.store.atomix;

import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;

/** Request types and the response format of the store's manager-to-manager protocol. */
final class PeerRequest {
  /** Asks the leader to commit a transaction. The body is an encoded log entry. */
  static final byte COMMIT = 32;

  /**
   * Asks the leader to confirm its leadership and return the index of a read barrier. The body is
   * empty.
   */
  static final byte BARRIER = 33;

  /**
   * Checks the health of another manager, which need not be the leader. The request and the
   * response each carry the sender's {@link ManagerAlarms#encodeLocalAlarm alarm}, or an empty body
   * if the sender is healthy.
   */
  static final byte HEALTH_CHECK = 34;

  /**
   * Reads another manager's host clock. The response is the time in milliseconds since the epoch.
   */
  static final byte CLOCK = 35;

  private PeerRequest() {}

  /** The status code in the first byte of a response. */
  enum Status {
    /** The request succeeded. The body is the encoded outcome or the barrier index. */
    OK,
    /** The transaction was not proposed. A retry may succeed. */
    NOT_PROPOSED,
    /** The transaction may or may not have been proposed. */
    UNKNOWN,
    /** The transaction was rejected. The body contains the reason. */
    REJECTED
  }

  private static final Status[] STATUSES = Status.values();

  /** A response from the leader. */
  record Response(Status status, byte[] body) {
    static Response of(Status status, String text) {
      return new Response(status, text.getBytes(StandardCharsets.UTF_8));
    }

    String text() {
      return new String(body, StandardCharsets.UTF_8);
    }

    @SuppressWarnings("EnumOrdinal") // The ordinal is the wire code.
    byte[] encode() {
      return ByteBuffer.allocate(1 + body.length).put((byte) status.ordinal()).put(body).array();
    }

    static Response decode(byte[] bytes) {
      ByteBuffer in = ByteBuffer.wrap(bytes);
      int code = Byte.toUnsignedInt(in.get());
      // A newer leader may send a status that this version does not know.
      Status status = code < STATUSES.length ? STATUSES[code] : Status.UNKNOWN;
      byte[] body = new byte[in.remaining()];
      in.get(body);
      return new Response(status, body);
    }
  }
}
