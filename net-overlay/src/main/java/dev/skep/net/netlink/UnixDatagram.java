package dev.skep.net.netlink;

import static java.lang.foreign.ValueLayout.ADDRESS;
import static java.lang.foreign.ValueLayout.JAVA_BYTE;
import static java.lang.foreign.ValueLayout.JAVA_INT;
import static java.lang.foreign.ValueLayout.JAVA_SHORT;
import static java.nio.charset.StandardCharsets.UTF_8;

import java.lang.foreign.Arena;
import java.lang.foreign.MemorySegment;
import java.lang.invoke.MethodHandle;

/** Sends datagrams to Unix sockets (unix(7)). The JDK supports only Unix stream sockets. */
public final class UnixDatagram {
  private static final int AF_UNIX = 1;
  private static final int SOCK_DGRAM = 2;
  private static final int SOCK_CLOEXEC = 0x80000;

  private static final MethodHandle SOCKET =
      Libc.downcall("socket", JAVA_INT, JAVA_INT, JAVA_INT, JAVA_INT);
  private static final MethodHandle CONNECT =
      Libc.downcall("connect", JAVA_INT, JAVA_INT, ADDRESS, JAVA_INT);

  private UnixDatagram() {}

  /**
   * Sends one message.
   *
   * @param socket the path of the socket, or {@code @} followed by an abstract name
   * @throws KernelException if the socket does not exist or rejects the message
   */
  public static void send(String socket, String message) {
    String operation = "send a message to " + socket;
    byte[] name = socket.replaceFirst("^@", "\0").getBytes(UTF_8);
    int length = Short.BYTES + name.length;
    int fd =
        Libc.call(
            operation,
            errno -> (int) SOCKET.invokeExact(errno, AF_UNIX, SOCK_DGRAM | SOCK_CLOEXEC, 0));
    try (Arena arena = Arena.ofConfined()) {
      MemorySegment address = arena.allocate(length, Short.BYTES);
      address.set(JAVA_SHORT, 0, (short) AF_UNIX);
      address.asByteBuffer().put(Short.BYTES, name);
      Libc.call(operation, errno -> (int) CONNECT.invokeExact(errno, fd, address, length));
      Libc.send(operation, fd, arena.allocateFrom(JAVA_BYTE, message.getBytes(UTF_8)));
    } finally {
      Libc.close(fd);
    }
  }
}
