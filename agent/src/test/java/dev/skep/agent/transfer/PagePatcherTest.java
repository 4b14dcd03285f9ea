package dev.skep.agent.transfer;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.skep.agent.transfer.TransferMessage.ComparePages;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ProtocolException;
import java.nio.ByteBuffer;
import java.nio.channels.ServerSocketChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Plays a compromised peer. */
@EnabledOnOs(OS.LINUX)
class PagePatcherTest {
  private static final int PAGE = 4096;

  @TempDir private Path directory;
  @AutoClose private TransferLink peer;
  @AutoClose private TransferLink link;
  private Path volume;

  @BeforeEach
  void connect() throws IOException {
    try (ServerSocketChannel listener = ServerSocketChannel.open()) {
      listener.bind(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0));
      peer = TransferLink.connect(listener.getLocalAddress());
      link = new TransferLink(listener.accept());
    }
    volume = Files.createDirectory(directory.resolve("volume"));
    Files.write(directory.resolve("secret"), new byte[PAGE]);
    Files.createSymbolicLink(volume.resolve("link"), directory.resolve("secret"));
    Files.createSymbolicLink(volume.resolve("parent"), directory);
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "/volume/../secret",
        "/volume/..\0/secret",
        "/secret",
        "",
        "/volumes",
        "/volume/",
        "/volume/..",
        "/volume/a/./b",
        "/volume//a"
      })
  void sourceRejectsAPathOutsideTheVolume(String path) {
    try (PagePatcher patcher = new PagePatcher(link, volume, _ -> {})) {
      assertThatThrownBy(() -> patcher.answer(new ComparePages(path, 0, 1)))
          .isInstanceOf(ProtocolException.class);
    }
  }

  @Test
  void neitherSideFollowsASymbolicLink() throws IOException {
    try (PagePatcher patcher = new PagePatcher(link, volume, _ -> {})) {
      for (String path : List.of("/volume/link", "/volume/parent/secret")) {
        patcher.update(path, PAGE, new DiskBudget(volume, 0));
        peer.sendStream(InputStream.nullInputStream());
        patcher.answer(new ComparePages(path, 0, 1));

        ByteArrayOutputStream pages = new ByteArrayOutputStream();
        peer.receiveStream(pages);
        assertThat(pages.size()).isZero();
      }
    }
  }

  @ParameterizedTest
  @ValueSource(ints = {-1, 1})
  void targetRejectsAPageThatItHasNotRequested(int page) throws IOException {
    Path file = Files.createFile(volume.resolve("file"));
    peer.sendStream(new ByteArrayInputStream(ByteBuffer.allocate(4 + PAGE).putInt(page).array()));

    try (PagePatcher patcher = new PagePatcher(link, volume, _ -> {})) {
      assertThatThrownBy(() -> patcher.update("/volume/file", PAGE, new DiskBudget(volume, 0)))
          .isInstanceOf(ProtocolException.class);
    }
    assertThat(file).isEmptyFile();
  }
}
