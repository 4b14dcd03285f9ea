package dev.skep.agent.proxy;

import dev.skep.api.value.Ipv4;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/** Reads the listening TCP sockets of a container from {@code /proc/PID/net}. */
final class TaskListeners {
  /** Maximum number of lines that are read from one file. */
  static final int MAX_LINES = 4_096;

  private static final String LISTEN_STATE = "0A";
  private static final int WORD_DIGITS = 8;

  /** The address of the engine's DNS server, which listens in every container. */
  private static final String ENGINE_DNS = "127.0.0.11";

  private TaskListeners() {}

  /**
   * Returns the local addresses of the sockets, or empty if they cannot be determined.
   *
   * @param net the {@code net} directory of the container's process
   * @param address an address of the container. If the network namespace does not have it, the PID
   *     was reused or the container has its own network stack, and the result is empty.
   */
  static Optional<List<InetSocketAddress>> read(Path net, Ipv4 address) {
    try {
      List<InetSocketAddress> sockets = new ArrayList<>(readTable(net.resolve("tcp")));
      // The file does not exist if IPv6 is disabled.
      if (Files.exists(net.resolve("tcp6"))) {
        sockets.addAll(readTable(net.resolve("tcp6")));
      }
      sockets.removeIf(socket -> socket.getAddress().getHostAddress().equals(ENGINE_DNS));
      return hasAddress(net, address) ? Optional.of(sockets) : Optional.empty();
    } catch (IOException | UncheckedIOException | IllegalArgumentException e) {
      return Optional.empty();
    }
  }

  private static boolean hasAddress(Path net, Ipv4 address) throws IOException {
    String leaf = "|-- " + address;
    try (Stream<String> lines = Files.lines(net.resolve("fib_trie"), StandardCharsets.US_ASCII)) {
      return lines.limit(MAX_LINES).anyMatch(line -> line.endsWith(leaf));
    }
  }

  /** Stops at the first connection, because the kernel lists the listening sockets first. */
  private static List<InetSocketAddress> readTable(Path file) throws IOException {
    List<String[]> rows;
    try (Stream<String> lines = Files.lines(file, StandardCharsets.US_ASCII)) {
      rows =
          lines
              .skip(1)
              .map(line -> line.strip().split("[ :]+", -1))
              .takeWhile(fields -> fields.length > 5 && fields[5].equals(LISTEN_STATE))
              .limit(MAX_LINES)
              .toList();
    }
    if (rows.size() == MAX_LINES) {
      throw new IOException("too many listening sockets in " + file);
    }
    List<InetSocketAddress> sockets = new ArrayList<>();
    for (String[] fields : rows) {
      sockets.add(new InetSocketAddress(parseAddress(fields[1]), Integer.parseInt(fields[2], 16)));
    }
    return sockets;
  }

  /** Parses 32-bit words in host byte order. An IPv4-mapped address becomes an IPv4 address. */
  private static InetAddress parseAddress(String hex) throws IOException {
    byte[] bytes = new byte[hex.length() / 2];
    ByteBuffer buffer = ByteBuffer.wrap(bytes).order(ByteOrder.nativeOrder());
    for (int end = WORD_DIGITS; end <= hex.length(); end += WORD_DIGITS) {
      buffer.putInt(HexFormat.fromHexDigits(hex, end - WORD_DIGITS, end));
    }
    return InetAddress.getByAddress(bytes);
  }
}
