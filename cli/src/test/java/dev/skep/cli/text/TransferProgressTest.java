package dev.skep.cli.text;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import dev.skep.cli.command.base.StandardOutput;
import java.io.ByteArrayOutputStream;
import java.time.Instant;
import org.junit.jupiter.api.Test;

class TransferProgressTest {
  private static final long MIB = 1 << 20;

  private final ByteArrayOutputStream output = new ByteArrayOutputStream();
  private Instant now = Instant.EPOCH;

  private TransferProgress progress(boolean terminal) {
    return new TransferProgress(new StandardOutput(output), terminal, () -> now);
  }

  @Test
  void pipeGetsALineForEachStepAndForChangesEveryFiveSeconds() {
    try (TransferProgress progress = progress(false)) {
      for (int second = 0; second <= 20; second++) {
        progress.update("Copying", Math.min(second, 10) * MIB, 20 * MIB);
        now = now.plusSeconds(1);
      }
      progress.update("Stopping\n", 0, 0);
    }

    assertThat(output.toString(UTF_8).lines())
        .containsExactly(
            "Copying: 0B of 20MiB",
            "Copying: 5MiB of 20MiB, 1MiB/s",
            "Copying: 10MiB of 20MiB, 1MiB/s",
            "Stopping\\n");
  }

  @Test
  void terminalGetsABarThatIsRedrawnAndErased() {
    try (TransferProgress progress = progress(true)) {
      progress.update("Copying", 0, 4 * MIB);
      progress.update("Copying", 1, 4 * MIB);
      now = now.plusSeconds(1);
      progress.update("Copying", MIB, 4 * MIB);
      now = now.plusSeconds(1);
      progress.update("Copying", 6 * MIB, 4 * MIB);
      progress.update("Copying", MIB, 0);
    }

    assertThat(output.toString(UTF_8).replaceAll("\u001b\\[\\??\\d\\w", "").split("\r", -1))
        .containsExactly(
            "",
            "Copying [                    ] 0B of 4MiB",
            "Copying [=====               ] 1MiB of 4MiB, 1MiB/s",
            "Copying [====================] 6MiB of 6MiB, 3MiB/s",
            "Copying: 1MiB",
            "");
  }
}
