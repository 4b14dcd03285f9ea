package dev.skep.server.leader.backup;

import static org.assertj.core.api.Assertions.assertThat;

import dev.skep.api.model.BackupHook;
import dev.skep.testbed.process.Command;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Runs the backup commands of services in real shells. */
class HookInvocationTest {
  private static List<String> invocation(String... command) {
    return new BackupHook(List.of(command), false, BackupHook.DEFAULT_TIMEOUT).invocation();
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '@',
      textBlock =
          """
          no-such-dump-tool | cat > /dev/null @ 127
          false; true                         @ 1
          echo "$(echo a | cat)" | cat        @ 0
          false || true                       @ 0
          """)
  void scriptFailsIfAnyOfItsCommandsFails(String script, int exitCode) {
    assertThat(Command.of(invocation("/bin/sh", "-c", script)).run().exitCode())
        .isEqualTo(exitCode);
    assertThat(Command.of(invocation("bash", "-uc", script)).run().exitCode()).isEqualTo(exitCode);
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '@',
      value = {"echo a | cat @ 222", "echo 'a|b' @ 0"})
  void pipelineIsRefusedIfNoShellHasPipefail(String script, int exitCode, @TempDir Path bin)
      throws IOException {
    Path shell =
        Files.writeString(
            bin.resolve("sh"),
            "#!/bin/sh\n[ \"$1\" != -o ] && PATH=/nonexistent exec /bin/sh \"$@\"\n");
    assertThat(shell.toFile().setExecutable(true)).isTrue();
    assertThat(Command.of(invocation(shell.toString(), "-c", script)).run().exitCode())
        .isEqualTo(exitCode);
  }

  @Test
  void argumentsAndOtherProgramsAreUnchanged() {
    assertThat(Command.of(invocation("sh", "-c", "echo $0 $1 | cat", "a", "b")).run().text())
        .isEqualTo("a b");
    assertThat(invocation("psql", "-c", "select 1 | 2"))
        .containsExactly("psql", "-c", "select 1 | 2");
  }
}
