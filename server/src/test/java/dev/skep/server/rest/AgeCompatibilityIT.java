package dev.skep.server.rest;

import static org.assertj.core.api.Assertions.assertThat;

import dev.skep.testbed.process.Command;
import dev.skep.testbed.process.Prerequisites;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests that skep and the {@code age} program accept each other's keys and files. */
class AgeCompatibilityIT {

  @Test
  void ageDecryptsABackupAndEncryptsItAgain(@TempDir Path directory) throws IOException {
    Prerequisites.ensureForBackups();
    try (CliFixture cli = new CliFixture(directory)) {
      // The secret makes the file span several of age's 64 KiB chunks.
      cli.write("content", "x".repeat(200_000));
      cli.runOk("secret", "create", "large", "content");
      String recipient = cli.runOk("backup", "keygen", "-o", "skep.key").strip();
      cli.runOk("backup", "create", "-r", recipient, "-o", "backup");

      String script =
          """
          cd "$0"
          age-keygen -o age.key
          age -d -i skep.key -o plain backup
          age -r "$(age-keygen -y age.key)" -o again plain
          """;
      Command.of("sh", "-ec", script, directory.toString()).run(Duration.ofMinutes(1)).orThrow();

      assertThat(cli.runOk("backup", "verify", "-i", "age.key", "again")).contains("Secrets:   1");
    }
  }
}
