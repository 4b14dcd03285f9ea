package dev.skep.net.dns;

import dev.skep.api.value.Ipv4;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import io.netty.handler.codec.dns.DnsRecord;
import io.netty.handler.codec.dns.DnsRecordType;
import io.netty.handler.codec.dns.DnsResponseCode;
import java.util.List;

/**
 * Encodes locally generated DNS responses. Responses from upstream servers are relayed without this
 * class.
 */
final class DnsResponseWriter {
  /**
   * TTL of all DNS records, in seconds. It is short because records change whenever a task starts
   * or stops. Slightly stale records are harmless because draining tasks still accept connections,
   * and repeated local queries take less than a millisecond.
   */
  static final int TTL_SECONDS = 5;

  /**
   * Maximum size of a UDP response in bytes, even if the client advertises a larger limit. This is
   * the value recommended by DNS Flag Day 2020 to avoid IP fragmentation.
   */
  static final int MAX_UDP_BYTES = 1232;

  /**
   * Maximum size of a message over TCP, in bytes. The length prefix has two bytes (RFC 1035
   * §4.2.2).
   */
  static final int MAX_TCP_BYTES = 0xffff;

  /** Compression pointer to the name in the question section (RFC 1035 §4.1.4). */
  private static final int QUESTION_NAME_POINTER = 0xc000 | DnsMessage.HEADER_BYTES;

  private static final int EDNS_BYTES = 11;
  private static final int A_RECORD_BYTES = 16;

  private DnsResponseWriter() {}

  /** Creates a response with the given response code and no records. */
  static ByteBuf of(DnsMessage query, DnsResponseCode code) {
    return message(query, code.intValue(), 0);
  }

  /** Creates a response with a PTR record. */
  static ByteBuf hostName(DnsMessage query, String name) {
    ByteBuf out = writeHeaderAndQuestion(query, DnsMessage.AUTHORITATIVE, 1);
    writeRecordHeader(out, DnsRecordType.PTR);
    int lengthOffset = out.writerIndex();
    out.writeShort(0);
    DnsName.write(name, out);
    out.setShort(lengthOffset, out.writerIndex() - lengthOffset - Short.BYTES);
    return appendEdns(query, out, 0);
  }

  /** Creates an authoritative negative response (NODATA or NXDOMAIN). */
  static ByteBuf negative(DnsMessage query, DnsResponseCode code) {
    return message(query, DnsMessage.AUTHORITATIVE | code.intValue(), 0);
  }

  /**
   * Creates a response with as many A records as fit. If some are omitted, the TC flag is set so
   * that the client retries over TCP.
   *
   * @param limit the maximum size of the whole message, in bytes
   */
  static ByteBuf addresses(DnsMessage query, List<Ipv4> addresses, int limit) {
    int availableBytes =
        limit - DnsMessage.HEADER_BYTES - query.questionSection().length - EDNS_BYTES;
    int count = Math.min(addresses.size(), Math.max(0, availableBytes / A_RECORD_BYTES));
    int truncated = count < addresses.size() ? DnsMessage.TRUNCATED : 0;
    ByteBuf out = writeHeaderAndQuestion(query, DnsMessage.AUTHORITATIVE | truncated, count);
    for (Ipv4 address : addresses.subList(0, count)) {
      writeRecordHeader(out, DnsRecordType.A);
      out.writeShort(Integer.BYTES).writeInt(address.bits());
    }
    return appendEdns(query, out, 0);
  }

  /** Creates an empty response with the TC flag set, so that the client retries over TCP. */
  static ByteBuf truncated(DnsMessage query) {
    return message(query, DnsMessage.TRUNCATED, 0);
  }

  /** Creates a BADVERS response for an unsupported EDNS version (RFC 6891 §6.1.3). */
  static ByteBuf badVersion(DnsMessage query) {
    // The upper eight bits of the response code go in the OPT record, and the lower four in the
    // header.
    int code = DnsResponseCode.BADVERS_OR_BADSIG.intValue();
    return message(query, code & 0xf, code >> 4);
  }

  private static ByteBuf message(DnsMessage query, int flags, int extendedCode) {
    return appendEdns(query, writeHeaderAndQuestion(query, flags, 0), extendedCode);
  }

  private static ByteBuf writeHeaderAndQuestion(DnsMessage query, int flags, int answerCount) {
    int echoedFlags = query.flags() & (DnsMessage.OPCODE | DnsMessage.RECURSION_DESIRED);
    int size =
        DnsMessage.HEADER_BYTES
            + query.questionSection().length
            + EDNS_BYTES
            + answerCount * A_RECORD_BYTES;
    return Unpooled.buffer(size)
        .writeShort(query.id())
        .writeShort(DnsMessage.RESPONSE | DnsMessage.RECURSION_AVAILABLE | echoedFlags | flags)
        .writeShort(query.questionSection().length == 0 ? 0 : 1)
        .writeShort(answerCount)
        .writeShort(0)
        .writeShort(query.edns() == null ? 0 : 1)
        .writeBytes(query.questionSection());
  }

  private static void writeRecordHeader(ByteBuf out, DnsRecordType type) {
    out.writeShort(QUESTION_NAME_POINTER)
        .writeShort(type.intValue())
        .writeShort(DnsRecord.CLASS_IN)
        .writeInt(TTL_SECONDS);
  }

  private static ByteBuf appendEdns(DnsMessage query, ByteBuf out, int extendedCode) {
    return query.edns() == null
        ? out
        : out.writeByte(0)
            .writeShort(DnsRecordType.OPT.intValue())
            .writeShort(MAX_UDP_BYTES)
            .writeInt(extendedCode << 24)
            .writeShort(0);
  }
}
