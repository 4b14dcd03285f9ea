package dev.skep.server.engineproxy;

import java.io.ByteArrayOutputStream;
import java.io.Closeable;
import java.io.EOFException;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.net.Socket;
import java.net.UnixDomainSocketAddress;
import java.nio.channels.Channels;
import java.nio.channels.SocketChannel;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.Locale;

/**
 * One end of a connection, which a test reads and writes as raw bytes.
 *
 * @param outputShutdown shuts down only the output direction of this end
 */
public record RawConnection(
    InputStream in, OutputStream out, Closeable outputShutdown, Closeable socket)
    implements AutoCloseable {
  static RawConnection of(SocketChannel socket) {
    return new RawConnection(
        Channels.newInputStream(socket),
        Channels.newOutputStream(socket),
        socket::shutdownOutput,
        socket);
  }

  static RawConnection of(Socket socket) throws IOException {
    return new RawConnection(
        socket.getInputStream(), socket.getOutputStream(), socket::shutdownOutput, socket);
  }

  /** Connects to a Unix socket. */
  public static RawConnection connect(Path path) throws IOException {
    return of(SocketChannel.open(UnixDomainSocketAddress.of(path)));
  }

  /** Sends a string, encoded as ISO 8859-1. */
  public RawConnection send(String text) throws IOException {
    return send(text.getBytes(StandardCharsets.ISO_8859_1));
  }

  /** Sends raw bytes. */
  public RawConnection send(byte[] bytes) throws IOException {
    out.write(bytes);
    return this;
  }

  /**
   * Reads the start line and the headers, up to the empty line. Returns them in lower case, because
   * header names are case-insensitive.
   */
  String readHead() throws IOException {
    ByteArrayOutputStream buffer = new ByteArrayOutputStream();
    while (!buffer.toString(StandardCharsets.ISO_8859_1).endsWith("\r\n\r\n")) {
      int next = in.read();
      if (next < 0) {
        throw new EOFException(
            "connection closed before the end of the headers; received: " + buffer);
      }
      buffer.write(next);
    }
    return buffer.toString(StandardCharsets.ISO_8859_1).toLowerCase(Locale.ROOT);
  }

  String readString(int length) throws IOException {
    return new String(in.readNBytes(length), StandardCharsets.ISO_8859_1);
  }

  /** Reads until the peer shuts down its output, and returns the data as a string. */
  public String readToEnd() throws IOException {
    return new String(in.readAllBytes(), StandardCharsets.ISO_8859_1);
  }

  void shutdownOutput() throws IOException {
    outputShutdown.close();
  }

  @Override
  public void close() throws IOException {
    socket.close();
  }
}
