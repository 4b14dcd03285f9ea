package dev.skep.cli.client;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests the protocol with a local shell, which a fake {@code ssh} starts. */
class SshShellTest {
  @TempDir private Path directory;

  private SshShell open() throws IOException {
    program("ssh", "echo Welcome; for command; do :; done; exec sh -c \"$command\"");
    program("sudo", "shift; exec \"$@\"");
    return SshShell.open(
        new DaemonHost.Ssh("ann", "node", 0, "/run/s"),
        Map.of("PATH", directory + ":/usr/bin:/bin"),
        "receive() { head -c \"$1\" <&3 | wc -c; }\nbroken() { echo 'disk full' >&2; false; echo continued; }");
  }

  private void program(String name, String script) throws IOException {
    Files.setPosixFilePermissions(
        Files.writeString(directory.resolve(name), "#!/bin/sh\n" + script),
        PosixFilePermissions.fromString("rwx------"));
  }

  private static String run(SshShell shell, String... command) throws IOException {
    return shell.run(List.of(command), InputStream.nullInputStream());
  }

  @Test
  void passesArgumentsLiterallyAfterUploadAndFailure() throws IOException {
    try (SshShell shell = open()) {
      assertThat(
              shell.run(List.of("receive", "300000"), new ByteArrayInputStream(new byte[300_000])))
          .isEqualTo("300000");
      assertThatThrownBy(() -> run(shell, "broken")).hasMessage("disk full");
      assertThat(run(shell, "printf", "%s", "it's  $HOME * \\n")).isEqualTo("it's  $HOME * \\n");
    }
  }

  @Test
  void abortedUploadReportsCauseAndIsNotExecuted() throws IOException {
    Path file = directory.resolve("executed");
    byte[] upload = ("env touch " + file + "\n").repeat(20_000).getBytes(UTF_8);
    try (SshShell shell = open()) {
      assertThatThrownBy(() -> shell.run(List.of("broken"), new ByteArrayInputStream(upload)))
          .hasMessage("disk full");
      assertThatThrownBy(() -> run(shell, "true")).hasMessageContaining("connection was lost");
    }
    assertThat(file).doesNotExist();
  }
}
