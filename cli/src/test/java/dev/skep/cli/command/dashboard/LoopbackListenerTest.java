package dev.skep.cli.command.dashboard;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assumptions.assumeThat;

import dev.skep.cli.command.base.CliException;
import java.io.IOException;
import java.net.InetAddress;
import java.net.NetworkInterface;
import java.net.ServerSocket;
import java.net.Socket;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Tests that the listener binds both loopback addresses. Browsers may connect to either one, so no
 * other process may hold the port on either.
 */
class LoopbackListenerTest {
  @ParameterizedTest
  @ValueSource(strings = {"127.0.0.1", "::1"})
  void rejectsPortInUseOnEitherLoopbackAddress(String literal) throws IOException {
    InetAddress address = InetAddress.ofLiteral(literal);
    assumeThat(NetworkInterface.getByInetAddress(address)).isNotNull();
    try (ServerSocket other = new ServerSocket(0, 1, address)) {
      assertThatThrownBy(() -> LoopbackListener.listen(other.getLocalPort()))
          .isInstanceOf(CliException.class)
          .hasMessageContaining("--port");
    }
  }

  @Test
  void usesSameEphemeralPortOnAllAddresses() throws IOException {
    try (LoopbackListener loopback = LoopbackListener.listen(0)) {
      assertThat(loopback.servers()).allMatch(socket -> socket.getLocalPort() == loopback.port());
      for (ServerSocket server : loopback.servers()) {
        try (Socket browser = new Socket(server.getInetAddress(), loopback.port())) {
          assertThat(browser.isConnected()).isTrue();
        }
      }
    }
  }
}
