package dev.skep.net.sockets;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.skep.testbed.ReservedPorts;
import java.io.IOException;
import java.net.BindException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.nio.channels.ServerSocketChannel;
import java.nio.channels.SocketChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class ListeningSocketsTest {
  @TempDir Path directory;
  private Path marker;
  private InetSocketAddress address;

  @BeforeEach
  void chooseAddress() {
    marker = directory.resolve("sockets/test");
    address = new InetSocketAddress(InetAddress.getLoopbackAddress(), ReservedPorts.reserve());
  }

  @AfterEach
  void stopHolders() throws IOException {
    SocketHolder.find(marker).forEach(SocketHolder::stop);
  }

  private void bindAndRelease() throws IOException {
    new ServerSocket(address.getPort(), 1, address.getAddress()).close();
  }

  private void listenAndShutDown() throws IOException {
    try (ListeningSockets sockets = new ListeningSockets(marker);
        var _ = sockets.openTcp(address, false)) {
      sockets.commit();
    }
  }

  @Test
  void closedChannelIsReleasedOnCommit() throws IOException {
    ListeningSockets sockets = new ListeningSockets(marker);
    try (var _ = sockets.openTcp(address, false)) {
      sockets.commit();
    }

    sockets.commit();

    bindAndRelease();
    assertThat(SocketHolder.find(marker)).isEmpty();
  }

  @Test
  void inheritedSocketThatIsNotRequestedIsReleasedOnCommit() throws IOException {
    listenAndShutDown();
    assertThatThrownBy(this::bindAndRelease).isInstanceOf(BindException.class);

    new ListeningSockets(marker).commit();

    bindAndRelease();
    assertThat(SocketHolder.find(marker)).isEmpty();
  }

  @Test
  void holderDoesNotKeepOtherSocketsOpen() throws IOException {
    int otherPort = ReservedPorts.reserve();
    try (var _ = new ServerSocket(otherPort, 1, address.getAddress())) {
      listenAndShutDown();
    }

    new ServerSocket(otherPort, 1, address.getAddress()).close();
  }

  @Test
  void killedHolderIsReplacedOnCommit() throws IOException {
    try (ListeningSockets sockets = new ListeningSockets(marker);
        var _ = sockets.openTcp(address, false)) {
      sockets.commit();
      stopHolders();

      sockets.commit();

      assertThat(SocketHolder.find(marker)).hasSize(1);
    }
  }

  @Test
  void borrowedSocketAcceptsConnectionsUntilTheNextProcessTakesOver() throws IOException {
    listenAndShutDown();

    try (ListeningSockets borrowed = ListeningSockets.borrow(marker);
        ServerSocketChannel channel = borrowed.openTcp(address, false);
        var _ = SocketChannel.open(address);
        var _ = channel.accept();
        ListeningSockets next = new ListeningSockets(marker)) {
      borrowed.commit();
      assertThat(borrowed.isHeld()).isTrue();

      try (var _ = next.openTcp(address, false)) {
        assertThat(borrowed.isHeld()).isFalse();
        borrowed.commit();
        assertThat(next.isHeld()).isTrue();
      }
    }
  }

  @Test
  void borrowerDoesNotBindAnAddressThatNobodyHolds() throws IOException {
    try (ListeningSockets borrowed = ListeningSockets.borrow(marker)) {
      assertThat(borrowed.isHeld()).isFalse();
      assertThatThrownBy(() -> borrowed.openTcp(address, false)).hasMessageContaining("no socket");
    }

    bindAndRelease();
  }

  @Test
  void listensEvenIfHolderCannotStart() throws IOException {
    Files.createFile(directory.resolve("sockets"));

    try (ListeningSockets sockets = new ListeningSockets(marker);
        ServerSocketChannel channel = sockets.openTcp(address, false)) {
      sockets.commit();

      assertThat(channel.getLocalAddress()).isEqualTo(address);
    }
  }
}
