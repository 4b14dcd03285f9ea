package dev.skep.net.dns;

import dev.skep.testbed.ReservedPorts;
import io.netty.buffer.ByteBufUtil;
import io.netty.buffer.Unpooled;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.net.DatagramPacket;
import java.net.DatagramSocket;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.util.Arrays;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.Function;

/** A fake upstream DNS server that sends scripted responses over UDP and TCP. */
final class FakeUpstreamServer implements AutoCloseable {
  private final Function<byte[], List<byte[]>> responses;
  private final DatagramSocket datagrams;
  private final ServerSocket connections;

  /** The queries received, in order. */
  final List<byte[]> queries = new CopyOnWriteArrayList<>();

  /**
   * Starts listening on a reserved port.
   *
   * @param responses returns the responses to a query; an empty list simulates an unresponsive
   *     server
   */
  FakeUpstreamServer(Function<byte[], List<byte[]>> responses) throws IOException {
    this.responses = responses;
    this.connections =
        new ServerSocket(ReservedPorts.reserve(), 50, InetAddress.getLoopbackAddress());
    this.datagrams = new DatagramSocket(address());
    Thread.ofVirtual().start(() -> untilClosed(this::serveDatagram));
    Thread.ofVirtual().start(() -> untilClosed(this::serveConnection));
  }

  InetSocketAddress address() {
    return (InetSocketAddress) connections.getLocalSocketAddress();
  }

  /** Builds a response to the query with the given response code and addresses. */
  static byte[] response(byte[] query, int code, String... addresses) {
    DnsMessage message = DnsMessage.parse(Unpooled.wrappedBuffer(query)).orElseThrow();
    var out = Unpooled.buffer().writeBytes(query, 0, 12 + message.questionSection().length);
    out.setShort(2, DnsMessage.RESPONSE | code).setShort(6, addresses.length).setShort(10, 0);
    for (String address : addresses) {
      out.writeShort(0xc00c).writeShort(1).writeShort(1).writeInt(60).writeShort(4);
      out.writeBytes(InetAddress.ofLiteral(address).getAddress());
    }
    return ByteBufUtil.getBytes(out);
  }

  private interface IoAction {
    void run() throws IOException;
  }

  private void untilClosed(IoAction action) {
    try {
      while (true) {
        action.run();
      }
    } catch (IOException closed) {
      // The socket was closed at the end of the test.
    }
  }

  private void serveDatagram() throws IOException {
    DatagramPacket packet = new DatagramPacket(new byte[4096], 4096);
    datagrams.receive(packet);
    byte[] query = Arrays.copyOf(packet.getData(), packet.getLength());
    queries.add(query);
    for (byte[] response : responses.apply(query)) {
      datagrams.send(new DatagramPacket(response, response.length, packet.getSocketAddress()));
    }
  }

  private void serveConnection() throws IOException {
    try (Socket socket = connections.accept()) {
      DataInputStream in = new DataInputStream(socket.getInputStream());
      byte[] query = in.readNBytes(in.readUnsignedShort());
      queries.add(query);
      DataOutputStream out = new DataOutputStream(socket.getOutputStream());
      for (byte[] response : responses.apply(query)) {
        out.writeShort(response.length);
        out.write(response);
      }
    }
  }

  @Override
  public void close() throws IOException {
    datagrams.close();
    connections.close();
  }
}
