package dev.skep.testbed;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.net.BindException;
import java.net.ConnectException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.nio.file.FileVisitResult;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.SimpleFileVisitor;
import java.nio.file.attribute.BasicFileAttributes;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Test;

class ReservedPortsTest {
  private static final InetAddress LOOPBACK = InetAddress.getLoopbackAddress();

  /** Matches a block that binds port 0, and only reads the port before it closes the socket. */
  private static final Pattern RELEASED_PORT =
      Pattern.compile(
          "Socket\\(0[,)][^{}]*\\{(?:(?!\\s*assert)[^;{}]*getLocal(?:Port|SocketAddress)[^;{}]*;)+\\s*}");

  @Test
  void serverCanRestartOnAReservedPortThatOtherwiseRefusesConnections() throws IOException {
    int port = ReservedPorts.reserve();

    for (int start = 0; start < 2; start++) {
      assertThatThrownBy(() -> new Socket(LOOPBACK, port)).isInstanceOf(ConnectException.class);
      try (ServerSocket server = new ServerSocket(port, 1, LOOPBACK);
          Socket client = new Socket(LOOPBACK, port);
          Socket accepted = server.accept()) {
        assertThat(accepted.getPort()).isEqualTo(client.getLocalPort());
      }
    }
  }

  @Test
  void reservedPortCannotBeReservedAgain() throws IOException {
    int port = ReservedPorts.reserve();

    try (Socket other = new Socket()) {
      assertThatThrownBy(() -> other.bind(new InetSocketAddress(port)))
          .isInstanceOf(BindException.class);
    }
  }

  @Test
  void noTestChoosesAFreePortAndBindsItLater() throws IOException {
    List<Path> sources = javaFiles();
    List<Path> offenders = new ArrayList<>();
    for (Path source : sources) {
      String text = Files.readString(source);
      if (text.contains("Socket(0") && RELEASED_PORT.matcher(text).find()) {
        offenders.add(source);
      }
    }

    assertThat(sources).anyMatch(source -> source.endsWith("ReachabilityProbeTest.java"));
    assertThat("try (var s = new ServerSocket(" + "0)) { return s.getLocalPort(); }")
        .containsPattern(RELEASED_PORT);
    assertThat(offenders).as("files that must use ReservedPorts.reserve()").isEmpty();
  }

  private static List<Path> javaFiles() throws IOException {
    List<Path> files = new ArrayList<>();
    Files.walkFileTree(
        Repository.resolve(""),
        new SimpleFileVisitor<>() {
          @Override
          public FileVisitResult preVisitDirectory(Path directory, BasicFileAttributes attributes) {
            return Set.of("target", ".git").contains(directory.getFileName().toString())
                ? FileVisitResult.SKIP_SUBTREE
                : FileVisitResult.CONTINUE;
          }

          @Override
          public FileVisitResult visitFile(Path file, BasicFileAttributes attributes) {
            if (file.toString().endsWith(".java")) {
              files.add(file);
            }
            return FileVisitResult.CONTINUE;
          }
        });
    return files;
  }
}
