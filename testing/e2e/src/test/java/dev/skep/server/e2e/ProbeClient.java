package dev.skep.server.e2e;

import static java.nio.charset.StandardCharsets.US_ASCII;

import java.io.IOException;
import java.net.DatagramPacket;
import java.net.DatagramSocket;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.time.Duration;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;

/**
 * Sends requests from this machine to a {@code skep-probe} server, and never retries them. Like the
 * script's own client, each method returns the response or "failed: REASON".
 *
 * @param timeout the time to wait for a connection and for a response
 */
record ProbeClient(String address, int port, Duration timeout) {
  static final String FAILED = "failed: ";

  private static final int MAX_RESPONSE_BYTES = 256;
  private static final long LOAD_DELAY_MILLIS = 500;

  /** Sends a request on a new connection. */
  String tcp() {
    return tcpFrom(0);
  }

  /** Sends a request from the given source port, or from any port if it is 0. */
  String tcpFrom(int sourcePort) {
    try (Socket socket = new Socket()) {
      socket.setReuseAddress(true);
      // The port can be reused only after the server has acknowledged the end of the connection.
      socket.setSoLinger(true, (int) timeout.toSeconds());
      socket.bind(new InetSocketAddress(sourcePort));
      socket.setSoTimeout((int) timeout.toMillis());
      socket.connect(new InetSocketAddress(address, port), (int) timeout.toMillis());
      socket.getOutputStream().write("GET / HTTP/1.0\r\n\r\n".getBytes(US_ASCII));
      String response = new String(socket.getInputStream().readAllBytes(), US_ASCII);
      return response.isEmpty() ? failure("no response") : response.lines().toList().getLast();
    } catch (IOException e) {
      return failure(e);
    }
  }

  /** Sends a datagram with the given payload size from a new socket. */
  String udp(int bytes) {
    try (DatagramSocket socket = new DatagramSocket()) {
      return udpFrom(socket, bytes);
    } catch (IOException e) {
      return failure(e);
    }
  }

  /** Sends a datagram with the given payload size from an existing socket. */
  String udpFrom(DatagramSocket socket, int bytes) {
    try {
      socket.setSoTimeout((int) timeout.toMillis());
      socket.send(new DatagramPacket(new byte[bytes], bytes, new InetSocketAddress(address, port)));
      DatagramPacket response =
          new DatagramPacket(new byte[MAX_RESPONSE_BYTES], MAX_RESPONSE_BYTES);
      socket.receive(response);
      return new String(response.getData(), 0, response.getLength(), US_ASCII).strip();
    } catch (IOException e) {
      return failure(e);
    }
  }

  private String failure(Object reason) {
    return "%s%s:%d: %s".formatted(FAILED, address, port, reason);
  }

  /** Repeats each request twice per second while an action runs, and returns all responses. */
  static List<String> during(List<Supplier<String>> requests, Runnable action) {
    Queue<String> responses = new ConcurrentLinkedQueue<>();
    try (ScheduledExecutorService threads = Executors.newScheduledThreadPool(requests.size())) {
      for (Supplier<String> request : requests) {
        var _ =
            threads.scheduleWithFixedDelay(
                () -> responses.add(request.get()), 0, LOAD_DELAY_MILLIS, TimeUnit.MILLISECONDS);
      }
      action.run();
    }
    return List.copyOf(responses);
  }
}
