package dev.skep.server.daemon;

import dev.skep.server.InProcessCli;
import dev.skep.server.SkepdCommand;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Runs {@link GitOpsScenario} with the current build. The SSH server requires root. */
class GitOpsIT {
  @TempDir private Path directory;

  @Test
  void followsRepositoryOverSsh() throws IOException {
    runScenario(1);
  }

  @Test
  void appliesEachCommitOnceWhenLeaderIsKilled() throws IOException {
    runScenario(3);
  }

  private void runScenario(int managers) throws IOException {
    InProcessCli cli = new InProcessCli(directory, Map.of());
    GitOpsScenario.run(
        directory,
        arguments -> cli.run(arguments.toArray(String[]::new)),
        SkepdCommand.commandLine(),
        managers);
  }
}
