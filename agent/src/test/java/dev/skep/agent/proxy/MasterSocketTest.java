package dev.skep.agent.proxy;

import static org.assertj.core.api.Assertions.assertThatIOException;

import java.io.IOException;
import java.net.StandardProtocolFamily;
import java.net.UnixDomainSocketAddress;
import java.nio.channels.ServerSocketChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class MasterSocketTest {
  @TempDir Path directory;

  @Test
  void rejectsSymbolicLinksAndTimesOut() throws IOException {
    Path silent = directory.resolve("silent");
    Path symlink = Files.createSymbolicLink(directory.resolve("symlink"), silent);
    try (ServerSocketChannel server = ServerSocketChannel.open(StandardProtocolFamily.UNIX)) {
      server.bind(UnixDomainSocketAddress.of(silent));

      assertThatIOException().isThrownBy(() -> send(symlink)).withMessageContaining("not a socket");
      assertThatIOException().isThrownBy(() -> send(silent)).withMessageContaining("no response");
    }
  }

  private void send(Path socket) throws IOException {
    new MasterSocket(socket, directory.resolve("s")).send("show proc", Duration.ofMillis(100));
  }
}
