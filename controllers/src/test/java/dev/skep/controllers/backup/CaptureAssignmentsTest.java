package dev.skep.controllers.backup;

import static org.assertj.core.api.Assertions.assertThat;

import dev.skep.api.model.ScheduledBackup;
import dev.skep.api.model.Standby;
import dev.skep.api.state.Change;
import dev.skep.api.state.Samples;
import dev.skep.api.value.CapturePurpose;
import dev.skep.controllers.volume.VolumeAssignments;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests which captures a node is instructed to keep. */
class CaptureAssignmentsTest {
  private final BackupFixture backups = BackupFixture.create();

  @ParameterizedTest(name = "bound: {0}")
  @ValueSource(booleans = {true, false})
  void backupCaptureIsKeptUntilTheVolumeIsSaved(boolean bound) {
    if (bound) {
      backups.deploy();
    }
    assertThat(captures()).isEmpty();
    ScheduledBackup idle = backups.backup();

    backups.startRun();
    assertThat(captures()).containsExactly(CapturePurpose.BACKUP);
    assertIsNoticed(idle);
    ScheduledBackup running = backups.backup();

    backups.save();
    assertThat(captures()).isEmpty();
    assertIsNoticed(running);
  }

  @Test
  void standbyCaptureIsKeptWhileTheVolumeHasAStandby() {
    backups.deploy();

    backups.fixture().put(backups.cluster().volume("data").withStandby(Standby.NONE));
    assertThat(captures()).containsExactly(CapturePurpose.STANDBY);

    backups.fixture().put(backups.cluster().volume("data").withStandby(null));
    assertThat(captures()).isEmpty();
  }

  private void assertIsNoticed(ScheduledBackup before) {
    List<Change> changes = List.of(new Change.Updated(before, backups.backup()));
    assertThat(VolumeAssignments.isAffectedBy(changes, backups.fixture().state())).isTrue();
  }

  private List<CapturePurpose> captures() {
    return VolumeAssignments.of(backups.fixture().state(), Samples.id("a")).stream()
        .flatMap(volume -> volume.captures().stream())
        .toList();
  }
}
