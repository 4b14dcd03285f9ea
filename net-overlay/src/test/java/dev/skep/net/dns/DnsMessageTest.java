package dev.skep.net.dns;

import static org.assertj.core.api.Assertions.assertThat;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import io.netty.handler.codec.dns.DnsRecord;
import io.netty.handler.codec.dns.DnsRecordType;
import org.junit.jupiter.api.Test;

class DnsMessageTest {
  /** Returns the header of a query with one question. */
  private static ByteBuf header() {
    return Unpooled.buffer().writeShort(7).writeShort(0).writeShort(1).writeZero(6);
  }

  private static ByteBuf appendTypeAndClass(ByteBuf out) {
    return out.writeShort(DnsRecordType.A.intValue()).writeShort(DnsRecord.CLASS_IN);
  }

  private static DnsMessage queryFor(String name) {
    ByteBuf out = header();
    DnsName.write(name, out);
    return DnsMessage.parse(appendTypeAndClass(out)).orElseThrow();
  }

  @Test
  void rejectsCompressedQuestion() {
    ByteBuf out = appendTypeAndClass(header().writeShort(0xc000 | 6));
    DnsName.write("web", out);
    assertThat(DnsMessage.parse(out).orElseThrow().question()).isNull();
  }

  @Test
  void limitsTheLengthOfNamesAndLabels() {
    String prefix = ("a".repeat(63) + ".").repeat(3);
    assertThat(queryFor(prefix + "a".repeat(61)).question()).isNotNull();
    assertThat(queryFor(prefix + "a".repeat(62)).question()).isNull();
    assertThat(queryFor("a".repeat(64)).question()).isNull();
  }
}
