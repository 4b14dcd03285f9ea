package dev.skep.net.dns;

import dev.skep.api.value.Ipv4;
import io.netty.buffer.ByteBuf;
import io.netty.handler.codec.dns.DnsRecord;
import io.netty.handler.codec.dns.DnsRecordType;
import io.netty.handler.codec.dns.DnsResponseCode;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.function.Consumer;
import java.util.function.Supplier;
import java.util.random.RandomGenerator;

/**
 * Responds to DNS queries on any transport, either from the cluster's records or by forwarding them
 * upstream. Runs on the event loop.
 *
 * @param random used to shuffle the addresses in a response. Most clients use the first address, so
 *     shuffling spreads the load across tasks.
 */
record Responder(
    Supplier<DnsRecords> records,
    SearchFilter search,
    Forwarder forwarder,
    RandomGenerator random) {
  /**
   * Sends exactly one response to a query, either immediately or asynchronously.
   *
   * @param reply receives the response and must release the buffer
   */
  void respond(DnsQuery query, Ipv4 client, Consumer<ByteBuf> reply) {
    DnsMessage message = query.message();
    Question question = message.question();
    if ((message.flags() & DnsMessage.OPCODE) != 0) {
      reply.accept(DnsResponseWriter.of(message, DnsResponseCode.NOTIMP));
    } else if (question == null) {
      reply.accept(DnsResponseWriter.of(message, DnsResponseCode.FORMERR));
    } else if (message.edns() != null && message.edns().version() != 0) {
      reply.accept(DnsResponseWriter.badVersion(message));
    } else if (message.dnsClass() != DnsRecord.CLASS_IN || isZoneTransfer(question.type())) {
      reply.accept(DnsResponseWriter.of(message, DnsResponseCode.REFUSED));
    } else {
      switch (search.apply(question, client, records.get().resolve(question, client))) {
        case DnsAnswer.NoRecords.FORWARD -> forward(query, client, reply);
        case DnsAnswer response -> reply.accept(encode(query, response));
      }
    }
  }

  /**
   * Returns whether the type requests a zone transfer. Transfers are rejected because they would
   * expose the whole zone and need multiple messages.
   */
  private static boolean isZoneTransfer(DnsRecordType type) {
    return type.equals(DnsRecordType.AXFR) || type.equals(DnsRecordType.IXFR);
  }

  private void forward(DnsQuery query, Ipv4 client, Consumer<ByteBuf> reply) {
    forwarder
        .forward(query, client)
        .thenAccept(response ->
            reply.accept(
                response
                    .map(query::toClientResponse)
                    .orElseGet(
                        () -> DnsResponseWriter.of(query.message(), DnsResponseCode.SERVFAIL))));
  }

  private ByteBuf encode(DnsQuery query, DnsAnswer response) {
    DnsMessage message = query.message();
    return switch (response) {
      case DnsAnswer.Addresses found ->
          DnsResponseWriter.addresses(
              message, shuffled(found.addresses()), query.maxResponseSize());
      case DnsAnswer.HostName found -> DnsResponseWriter.hostName(message, found.name());
      case DnsAnswer.NoRecords.NO_DATA ->
          DnsResponseWriter.negative(message, DnsResponseCode.NOERROR);
      case DnsAnswer.NoRecords.NXDOMAIN ->
          DnsResponseWriter.negative(message, DnsResponseCode.NXDOMAIN);
      case DnsAnswer.NoRecords.REFUSED -> DnsResponseWriter.of(message, DnsResponseCode.REFUSED);
      case DnsAnswer.NoRecords.FORWARD ->
          throw new IllegalArgumentException("a forwarded query has no local response");
    };
  }

  private List<Ipv4> shuffled(List<Ipv4> addresses) {
    if (addresses.size() == 1) {
      return addresses;
    }
    List<Ipv4> shuffled = new ArrayList<>(addresses);
    Collections.shuffle(shuffled, random);
    return shuffled;
  }
}
