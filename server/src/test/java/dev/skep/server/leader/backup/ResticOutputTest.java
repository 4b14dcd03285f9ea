package dev.skep.server.leader.backup;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.skep.agent.runtime.ContainerRunner;
import dev.skep.api.wire.rest.BackupSnapshotView;
import dev.skep.server.leader.volume.VolumeException;
import java.time.Instant;
import java.util.List;
import org.junit.jupiter.api.Test;

class ResticOutputTest {
  @Test
  void listsOnlySnapshotsOfSkepInOrderOfTime() {
    String listing =
        """
        [{"short_id":"aaaaaaaa","time":"2026-01-01T02:30:00Z","hostname":"skep-a","paths":["/volumes/db"],"tags":["incomplete"]},
         {"short_id":"bbbbbbbb","time":"2026-01-01T03:00:00+01:00","hostname":"skep-b","paths":["/cluster.age"]},
         {"short_id":"cccccccc","time":"2026-01-01T03:00:00Z","hostname":"laptop","paths":["/volumes/db"]}]
        """;

    assertThat(ResticOutput.snapshots(listing))
        .containsExactly(
            new BackupSnapshotView(
                "bbbbbbbb", Instant.parse("2026-01-01T02:00:00Z"), "(cluster)", "b", true),
            new BackupSnapshotView(
                "aaaaaaaa", Instant.parse("2026-01-01T02:30:00Z"), "db", "a", false));
  }

  @Test
  void rejectsATruncatedListing() {
    assertThatThrownBy(() -> ResticOutput.snapshots("[{")).isInstanceOf(VolumeException.class);
  }

  @Test
  void errorsOmitSecretsAndControlCharacters() {
    ContainerRunner.Exit exit =
        new ContainerRunner.Exit(1, "", "Fatal: invalid key hunter2 \033[2J\n");

    assertThat(ResticOutput.describeFailure(exit, List.of("hunter2")))
        .contains("invalid key (hidden)")
        .doesNotContain("\033");
  }

  @Test
  void failedSshConnectionIsExplainedWithoutTheMessageOfSsh() {
    String error = "Fatal: unable to open repository: unable to start the sftp session, error: EOF";

    assertThat(ResticOutput.describeFailure(new ContainerRunner.Exit(1, "", error), List.of()))
        .contains("'repository.knownHosts'", "error: EOF");
  }
}
