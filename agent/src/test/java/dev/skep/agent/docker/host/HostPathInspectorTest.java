package dev.skep.agent.docker.host;

import static org.assertj.core.api.Assertions.assertThat;

import dev.skep.api.model.HostPathInventory.Content;
import dev.skep.api.model.HostPathInventory.Finding;
import java.io.IOException;
import java.net.StandardProtocolFamily;
import java.net.UnixDomainSocketAddress;
import java.nio.channels.ServerSocketChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class HostPathInspectorTest {
  @TempDir private Path root;

  @BeforeEach
  void writeMountTable() throws IOException {
    Files.writeString(
        root.resolve("mountinfo"),
        """
        1 0 8:1 / / rw - ext4 /dev/sda1 rw
        2 1 0:2 / %1$s/my\\040nas rw shared:1 - autofs systemd-1 rw
        3 2 0:3 / %1$s/my\\040nas rw shared:2 - nfs4 nas:/export rw
        4 3 0:4 / %1$s/my\\040nas/local rw - tmpfs tmpfs rw
        5 1 0:5 / %1$s/kernel rw - sysfs sysfs rw
        """
            .formatted(root.toRealPath()));
  }

  private Finding inspect(String name) throws IOException {
    return new HostPathInspector(root.resolve("mountinfo"))
        .inspect(root.toRealPath().resolve(name).toString(), true);
  }

  private void write(String name, String text) throws IOException {
    Files.createDirectories(root.resolve(name).getParent());
    Files.writeString(root.resolve(name), text);
  }

  @Test
  void typeOfTheClosestMountDecides() throws IOException {
    write("my nas/local/file", "a");
    write("my nas2/file", "a");
    Files.createSymbolicLink(root.resolve("link"), root.resolve("my nas"));

    assertThat(inspect("my nas/unreachable").content()).isEqualTo(Content.NETWORK);
    assertThat(inspect("link").content()).isEqualTo(Content.NETWORK);
    assertThat(inspect("my nas/local").content()).isEqualTo(Content.FILES);
    assertThat(inspect("my nas2").content()).isEqualTo(Content.FILES);
    assertThat(inspect("kernel/class").content()).isEqualTo(Content.SPECIAL);
  }

  @Test
  void directoryHasFilesOnlyIfItHasMoreThanSockets() throws IOException {
    assertThat(inspect("data").content()).isEqualTo(Content.MISSING);
    Files.createDirectories(root.resolve("data/lost+found"));
    assertThat(inspect("data").content()).isEqualTo(Content.EMPTY);

    try (ServerSocketChannel socket = ServerSocketChannel.open(StandardProtocolFamily.UNIX)) {
      socket.bind(UnixDomainSocketAddress.of(root.resolve("data/api")));
      assertThat(inspect("data/api").content()).isEqualTo(Content.SPECIAL);
      assertThat(inspect("data").content()).isEqualTo(Content.SPECIAL);

      write("data/rows.sock", "a");
      assertThat(inspect("data/rows.sock").content()).isEqualTo(Content.FILES);
      assertThat(inspect("data").content()).isEqualTo(Content.FILES);
    }
    assertThat(inspect("/dev/null").content()).isEqualTo(Content.SPECIAL);
  }

  @Test
  void digestIdentifiesTheNamesAndContentsOfASmallTree() throws IOException {
    write("a/sub/file", "one");
    write("same/sub/file", "one");
    write("content/sub/file", "two");
    write("name/sub/other", "one");
    for (int i = 0; i <= HostPathInspector.MAX_COMPARED_FILES; i++) {
      write("large/" + i, "");
    }

    assertThat(inspect("a").digest())
        .isNotEmpty()
        .isEqualTo(inspect("same").digest())
        .isNotIn(inspect("content").digest(), inspect("name").digest());
    assertThat(inspect("large")).isEqualTo(Finding.of(Content.FILES));
  }
}
