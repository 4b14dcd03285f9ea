package dev.skep.server.leader.backup;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.skep.agent.runtime.ContainerRunner;
import dev.skep.api.wire.rest.BackupSnapshotView;
import dev.skep.controllers.backup.SnapshotListing;
import dev.skep.server.leader.volume.VolumeException;
import java.time.Instant;
import java.util.List;
import java.util.Set;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class ResticOutputTest {
  @Test
  void listsOnlySnapshotsOfSkepInOrderOfTimeAndRequiresAMarker() {
    String listing =
        """
        [{"short_id":"aaaaaaaa","time":"2026-01-01T02:30:00Z","hostname":"skep-a","paths":["/volumes/db"],"tags":["cluster=c","instance=7","restored"]},
         {"short_id":"bbbbbbbb","time":"2026-01-01T03:00:00+01:00","hostname":"skep-b","paths":["/cluster.age"]},
         {"short_id":"cccccccc","time":"2026-01-01T03:00:00Z","hostname":"laptop","paths":["/volumes/db"]},
         {"short_id":"dddddddd","time":"2026-01-01T03:00:00Z","hostname":"skep-b","paths":["/complete-bbbbbbbb"]}]
        """;
    assertThat(ResticOutput.listing(listing))
        .isEqualTo(
            new SnapshotListing(
                List.of(
                    new BackupSnapshotView(
                        "bbbbbbbb",
                        Instant.parse("2026-01-01T02:00:00Z"),
                        "(cluster)",
                        "b",
                        "",
                        "",
                        false,
                        true,
                        true),
                    new BackupSnapshotView(
                        "aaaaaaaa",
                        Instant.parse("2026-01-01T02:30:00Z"),
                        "db",
                        "a",
                        "c",
                        "7",
                        true,
                        false,
                        true)),
                List.of(new SnapshotListing.Marker("dddddddd", "b", "", Set.of("bbbbbbbb")))));
  }

  @Test
  void listsSnapshotsOfOneCaptureByVolume() {
    String listing =
        """
        [{"short_id":"aaaaaaaa","time":"2026-01-01T03:00:00Z","hostname":"skep-a","paths":["/volumes/wal"]},
         {"short_id":"bbbbbbbb","time":"2026-01-01T03:00:00Z","hostname":"skep-a","paths":["/volumes/db"]}]
        """;

    assertThat(ResticOutput.listing(listing).snapshots())
        .extracting(BackupSnapshotView::target)
        .containsExactly("db", "wal");
  }

  @ParameterizedTest
  @CsvSource({"aaaaaaaa99, 77, true", "aaaaaaaa99, 88, false", "cccccccc99, 77, false"})
  void copyOfACompleteSnapshotIsCompleteIfItHasTheSameFiles(
      String original, String tree, boolean complete) {
    String listing =
        """
        [{"short_id":"bbbbbbbb","original":"%s","tree":"%s","time":"2026-01-01T03:00:00Z","hostname":"skep-a","paths":["/volumes/db"]},
         {"short_id":"dddddddd","original":"eeeeeeee99","hostname":"skep-a","paths":["/complete-aaaaaaaa"],"tags":["tree=77"]}]
        """
            .formatted(original, tree);

    assertThat(ResticOutput.listing(listing).snapshots().getFirst().complete()).isEqualTo(complete);
  }

  @Test
  void rejectsATruncatedListing() {
    assertThatThrownBy(() -> ResticOutput.listing("[{")).isInstanceOf(VolumeException.class);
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

  @Test
  void namesAnHttpProxyThatIsDown() {
    String error =
        "Get \"https://s3.test/\": proxyconnect tcp: dial tcp 10.0.0.9:3128: connection refused";

    assertThat(ResticOutput.describeFailure(new ContainerRunner.Exit(1, "", error), List.of()))
        .startsWith("the node's HTTP proxy is unreachable")
        .contains("10.0.0.9:3128");
  }
}
