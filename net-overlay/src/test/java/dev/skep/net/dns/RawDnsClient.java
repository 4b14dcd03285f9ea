package dev.skep.net.dns;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufUtil;
import io.netty.buffer.Unpooled;
import io.netty.handler.codec.dns.DnsRawRecord;
import io.netty.handler.codec.dns.DnsRecord;
import io.netty.handler.codec.dns.DnsRecordDecoder;
import io.netty.handler.codec.dns.DnsRecordType;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.net.DatagramPacket;
import java.net.DatagramSocket;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.util.ArrayList;
import java.util.List;

/**
 * A DNS client that simulates a container. It sends and receives raw bytes, so that tests can send
 * queries that a real resolver would not.
 *
 * @param address the source address of the queries
 * @param server the address of the DNS server
 */
record RawDnsClient(InetAddress address, InetSocketAddress server) {
  private static final int TIMEOUT_MILLIS = 5000;

  /** Builds a query with ID 7 and the recursion-desired flag set. */
  static byte[] query(String name, DnsRecordType type) {
    ByteBuf out = Unpooled.buffer();
    out.writeShort(7).writeShort(DnsMessage.RECURSION_DESIRED).writeShort(1);
    out.writeShort(0).writeShort(0).writeShort(0);
    DnsName.write(name, out);
    return ByteBufUtil.getBytes(out.writeShort(type.intValue()).writeShort(1));
  }

  /**
   * Builds a query with an EDNS record that advertises the client's maximum UDP payload size (RFC
   * 6891).
   */
  static byte[] queryWithEdns(String name, DnsRecordType type, int size, int version) {
    ByteBuf out = Unpooled.buffer().writeBytes(query(name, type)).setShort(10, 1);
    out.writeByte(0).writeShort(DnsRecordType.OPT.intValue()).writeShort(size);
    return ByteBufUtil.getBytes(out.writeInt(version << 16).writeShort(0));
  }

  byte[] exchange(byte[] query) throws IOException {
    try (DatagramSocket socket = new DatagramSocket(new InetSocketAddress(address, 0))) {
      socket.setSoTimeout(TIMEOUT_MILLIS);
      socket.connect(server);
      socket.send(new DatagramPacket(query, query.length));
      DatagramPacket response = new DatagramPacket(new byte[0xffff], 0xffff);
      do {
        response.setLength(0xffff);
        socket.receive(response);
      } while (response.getData()[0] != query[0] || response.getData()[1] != query[1]);
      return java.util.Arrays.copyOf(response.getData(), response.getLength());
    }
  }

  /** Sends a datagram without waiting for a response. */
  void send(byte[] datagram) throws IOException {
    try (DatagramSocket socket = new DatagramSocket(new InetSocketAddress(address, 0))) {
      socket.send(new DatagramPacket(datagram, datagram.length, server));
    }
  }

  /** Sends all queries on one TCP connection before reading the first response. */
  List<byte[]> exchangeOverTcp(byte[]... queries) throws IOException {
    try (Socket socket = connect()) {
      DataOutputStream out = new DataOutputStream(socket.getOutputStream());
      for (byte[] query : queries) {
        out.writeShort(query.length);
        out.write(query);
      }
      DataInputStream in = new DataInputStream(socket.getInputStream());
      List<byte[]> responses = new ArrayList<>();
      while (responses.size() < queries.length) {
        responses.add(in.readNBytes(in.readUnsignedShort()));
      }
      return responses;
    }
  }

  Socket connect() throws IOException {
    Socket socket = new Socket();
    socket.setSoTimeout(TIMEOUT_MILLIS);
    socket.bind(new InetSocketAddress(address, 0));
    socket.connect(server, TIMEOUT_MILLIS);
    return socket;
  }

  /**
   * Formats a response as its response code, followed by TRUNCATED if that flag is set and by the
   * contents of its records.
   */
  static String format(byte[] response) {
    ByteBuf in = Unpooled.wrappedBuffer(response);
    DnsMessage message = DnsMessage.parse(in).orElseThrow();
    int answerCount = in.getUnsignedShort(6);
    StringBuilder text = new StringBuilder(message.code().toString().replaceAll("\\(.*", ""));
    if ((message.flags() & DnsMessage.TRUNCATED) != 0) {
      text.append(" TRUNCATED");
    }
    in.readerIndex(DnsMessage.HEADER_BYTES + message.questionSection().length);
    for (int i = 0; i < answerCount; i++) {
      text.append(' ').append(content(in));
    }
    return text.toString();
  }

  private static String content(ByteBuf in) {
    try {
      DnsRecord record = DnsRecordDecoder.DEFAULT.decodeRecord(in);
      return record instanceof DnsRawRecord raw && raw.content().readableBytes() == 4
          ? InetAddress.getByAddress(ByteBufUtil.getBytes(raw.content())).getHostAddress()
          : record.type().name();
    } catch (Exception e) {
      throw new IllegalArgumentException("invalid DNS record", e);
    }
  }
}
