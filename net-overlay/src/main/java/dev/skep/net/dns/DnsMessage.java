package dev.skep.net.dns;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufUtil;
import io.netty.handler.codec.dns.DnsQuestion;
import io.netty.handler.codec.dns.DnsRecord;
import io.netty.handler.codec.dns.DnsRecordDecoder;
import io.netty.handler.codec.dns.DnsRecordType;
import io.netty.handler.codec.dns.DnsResponseCode;
import io.netty.util.ReferenceCountUtil;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * The parts of a DNS message that are needed to respond to a query, or to match a response to its
 * query (RFC 1035 §4.1).
 *
 * @param id the message ID, which matches a response to its query
 * @param flags the second 16-bit word of the header, with the response code in the lowest four bits
 * @param question the question, or null unless the message has exactly one valid question
 * @param dnsClass the question's class; 1 is IN (Internet)
 * @param questionSection the raw question section, which the response must echo exactly because
 *     clients may compare it case-sensitively
 * @param edns the sender's EDNS parameters, or null if it does not use EDNS
 */
record DnsMessage(
    int id,
    int flags,
    @Nullable Question question,
    int dnsClass,
    byte[] questionSection,
    @Nullable Edns edns) {
  static final int HEADER_BYTES = 12;

  /** Header flags (RFC 1035 §4.1.1). */
  static final int RESPONSE = 0x8000;

  static final int AUTHORITATIVE = 0x0400;
  static final int TRUNCATED = 0x0200;
  static final int RECURSION_DESIRED = 0x0100;
  static final int RECURSION_AVAILABLE = 0x0080;
  static final int OPCODE = 0x7800;
  private static final int RCODE_MASK = 0x000f;

  /**
   * Maximum number of resource records accepted in a query. A normal query has at most two: an EDNS
   * record and a signature.
   */
  private static final int MAX_RECORDS = 8;

  /** The UDP message size, in bytes, that every client can receive (RFC 1035 §2.3.4). */
  static final int MIN_UDP_PAYLOAD_BYTES = 512;

  /**
   * The sender's EDNS parameters (RFC 6891 §6.1.3).
   *
   * @param size the largest UDP payload that the sender can receive, in bytes
   * @param version the EDNS version; only version 0 is defined
   */
  record Edns(int size, int version) {}

  /**
   * Parses a message without changing the buffer's reader index. Returns empty if the buffer is
   * shorter than a DNS header.
   */
  static Optional<DnsMessage> parse(ByteBuf bytes) {
    if (bytes.readableBytes() < HEADER_BYTES) {
      return Optional.empty();
    }
    ByteBuf in = bytes.slice();
    int id = in.readUnsignedShort();
    int flags = in.readUnsignedShort();
    int questions = in.readUnsignedShort();
    int records = in.readUnsignedShort() + in.readUnsignedShort() + in.readUnsignedShort();
    DnsMessage malformed = new DnsMessage(id, flags, null, 0, new byte[0], null);
    // A response echoes the question, so the question must not point to other parts of the query.
    if (questions != 1 || !DnsName.startsWithPlainName(in)) {
      return Optional.of(malformed);
    }
    try {
      // Slice off the header so that a compression pointer cannot refer to it.
      ByteBuf body = in.slice();
      DnsQuestion decoded = DnsRecordDecoder.DEFAULT.decodeQuestion(body);
      byte[] questionSection = ByteBufUtil.getBytes(body, 0, body.readerIndex());
      boolean response = (flags & RESPONSE) != 0;
      return Optional.of(
          new DnsMessage(
              id,
              flags,
              new Question(decoded.name(), decoded.type()),
              decoded.dnsClass(),
              questionSection,
              response ? null : edns(body, records)));
    } catch (Exception e) {
      // The decoder throws various exceptions on malformed input, such as
      // IndexOutOfBoundsException.
      return Optional.of(malformed);
    }
  }

  private static @Nullable Edns edns(ByteBuf in, int records) throws Exception {
    if (records > MAX_RECORDS) {
      throw new IllegalArgumentException("too many records in DNS query: " + records);
    }
    Edns found = null;
    for (int i = 0; i < records; i++) {
      DnsRecord record = DnsRecordDecoder.DEFAULT.decodeRecord(in);
      if (record == null) {
        throw new IllegalArgumentException("truncated record in DNS message");
      }
      if (record.type().equals(DnsRecordType.OPT)) {
        int version = (int) (record.timeToLive() >> 16 & 0xff);
        found = new Edns(record.dnsClass(), version);
      }
      ReferenceCountUtil.release(record);
    }
    return found;
  }

  boolean isResponse() {
    return (flags & RESPONSE) != 0;
  }

  DnsResponseCode code() {
    return DnsResponseCode.valueOf(flags & RCODE_MASK);
  }

  /** Returns the largest UDP payload that the sender can receive, in bytes. */
  int maxUdpPayloadSize() {
    return edns == null ? MIN_UDP_PAYLOAD_BYTES : Math.max(MIN_UDP_PAYLOAD_BYTES, edns.size());
  }

  /** Returns whether this message is a response to the given query. */
  boolean isResponseTo(DnsMessage query) {
    return isResponse()
        && question != null
        && question.equals(query.question)
        && dnsClass == query.dnsClass;
  }
}
