package dev.skep.cli.client;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.skep.cli.platform.ClientPlatform;
import dev.skep.cli.platform.PrivateFiles;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.time.Duration;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests the SSH connection of Windows clients with a fake {@code ssh}. */
class SshRelayTest {
  /** Responds to a request, and then echoes its input. */
  private static final String ECHO =
      "echo \"$* token=$SKEP_TOKEN\" > \"$0.call\"; read -r line;"
          + " printf 'HTTP/1.1 200 OK\\r\\nContent-Length: 0\\r\\n\\r\\n'; cat; echo end";

  private final Path directory;
  private final SshConnector connector;

  SshRelayTest(@TempDir Path directory) throws IOException {
    this.directory = directory;
    connector =
        new SshConnector(
            new DaemonHost.Ssh("ann", "node", 0, "/run/s"),
            Map.of("PATH", directory + ":/usr/bin:/bin", "SKEP_TOKEN", "secret"),
            Duration.ofSeconds(30),
            true,
            ClientPlatform.WINDOWS);
    Path ssh =
        Files.writeString(
            directory.resolve("ssh"),
            "#!/bin/sh\n[ ! -e \"$0.down\" ] || { echo 'No route to host' >&2; exit 255; }\n"
                + ECHO);
    Files.setPosixFilePermissions(ssh, PosixFilePermissions.fromString("rwx------"));
  }

  @AfterEach
  void disconnect() {
    connector.disconnect();
  }

  @Test
  void relaysHalfClosedConnectionThroughPrivateSocket() throws IOException {
    try (DaemonChannel channel = connector.connect()) {
      channel.send("request\ninput ".getBytes(StandardCharsets.UTF_8));
      channel.shutdownOutput();

      assertThat(channel.readAllBytes()).asString().endsWith("input end\n");
      Path socket = ((DaemonAddress.LocalSocket) channel.address()).path();
      assertThat(PrivateFiles.isPrivate(socket.resolveSibling(""), Optional.empty())).isTrue();
    }
    assertThat(directory.resolve("ssh.call"))
        .content()
        .endsWith("-oBatchMode=yes -l ann -W /run/s -- node token=\n");
  }

  @Test
  void failsToConnectWhileHostIsDown() throws IOException {
    try (DaemonChannel channel = connector.connect()) {
      channel.shutdownOutput();
      assertThat(channel.readAllBytes()).isNotEmpty();
    }
    Path down = Files.createFile(directory.resolve("ssh.down"));
    try (DaemonChannel channel = connector.connect()) {
      assertThat(channel.read()).isEqualTo(-1);
    }
    assertThatThrownBy(connector::connect).hasMessageContaining("No route to host");

    Files.delete(down);
    connector.connect().close();
  }
}
