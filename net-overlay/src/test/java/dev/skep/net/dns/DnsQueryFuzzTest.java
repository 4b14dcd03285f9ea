package dev.skep.net.dns;

import static org.assertj.core.api.Assertions.assertThat;

import dev.skep.api.fuzz.FuzzTarget;
import dev.skep.api.value.Ipv4;
import dev.skep.api.wire.agent.NodeNetworks.Backend.State;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufUtil;
import io.netty.buffer.Unpooled;
import io.netty.channel.embedded.EmbeddedChannel;
import io.netty.handler.codec.dns.DnsRecord;
import io.netty.handler.codec.dns.DnsRecordType;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Random;

/** Fuzzes the DNS messages of containers and upstream servers, and the responses to queries. */
class DnsQueryFuzzTest implements FuzzTarget {
  private static final Ipv4 CLIENT = Ipv4.parse("10.0.1.5");

  private final DnsRecords records =
      DnsRecords.EMPTY.update(
          DnsFixtures.networks(
              DnsFixtures.network(
                  "shop",
                  "10.0.1.0/24",
                  DnsFixtures.service(
                      "web",
                      List.of("www"),
                      "10.0.1.4",
                      DnsFixtures.task("web.1", CLIENT.toString(), State.SERVING)))));

  /** The forwarder has no upstream servers, so it responds immediately and sends nothing. */
  private final Responder responder =
      new Responder(
          () -> records,
          new SearchFilter(() -> List.of("office.test"), System::nanoTime),
          new Forwarder(
              new EmbeddedChannel().eventLoop(),
              new Upstreams(_ -> List.of(), () -> 0),
              Duration.ZERO,
              new Random(0)),
          new Random(0));

  @Override
  public List<byte[]> seeds() {
    return List.of(
        query("www.shop", DnsRecordType.A),
        query("tasks.web", DnsRecordType.ANY),
        query("5.1.0.10.in-addr.arpa", DnsRecordType.PTR),
        query("example.com", DnsRecordType.AAAA));
  }

  /** Returns a query with one question and an EDNS record. */
  private static byte[] query(String name, DnsRecordType type) {
    ByteBuf out = Unpooled.buffer().writeShort(7).writeShort(DnsMessage.RECURSION_DESIRED);
    DnsName.write(name, out.writeShort(1).writeInt(0).writeShort(1));
    out.writeShort(type.intValue()).writeShort(DnsRecord.CLASS_IN);
    out.writeByte(0).writeShort(DnsRecordType.OPT.intValue()).writeShort(1232).writeZero(6);
    return ByteBufUtil.getBytes(out);
  }

  @Override
  public boolean check(byte[] input) {
    ByteBuf packet = Unpooled.wrappedBuffer(input);
    Optional<DnsQuery> query = DnsQuery.parse(packet, DnsQuery.Transport.UDP);
    assertThat(packet.refCnt()).as("reference count of the packet").isOne();
    if (query.isEmpty()) {
      return false;
    }
    List<ByteBuf> responses = new ArrayList<>();
    responder.respond(query.get(), CLIENT, responses::add);
    assertThat(responses).hasSize(1);
    assertThat(responses.getFirst().readableBytes())
        .isLessThanOrEqualTo(query.get().maxResponseSize());
    DnsMessage request = query.get().message();
    DnsMessage response = DnsMessage.parse(responses.getFirst()).orElseThrow();
    assertThat(response.id()).isEqualTo(request.id());
    assertThat(response.isResponseTo(request)).isEqualTo(request.question() != null);
    return request.question() != null;
  }
}
