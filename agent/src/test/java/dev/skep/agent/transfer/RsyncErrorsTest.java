package dev.skep.agent.transfer;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class RsyncErrorsTest {
  private static final String ABORT = "ABORTING due to invalid path from sender: volume/d/e/12";

  @ParameterizedTest
  @ValueSource(booleans = {true, false})
  void missingDirectoryIsToleratedOnlyInALivePass(boolean live) {
    RsyncErrors errors = new RsyncErrors(live);

    errors.test(ABORT);

    assertThat(errors.isAbandoned()).isEqualTo(live);
    assertThat(errors.isFailure(2)).isEqualTo(!live);
  }

  @Test
  void missingDirectoryDoesNotHideADiskError() {
    RsyncErrors errors = new RsyncErrors(true);

    errors.test("rsync: [receiver] write failed on \"/volume/a\": Input/output error (5)");
    errors.test(ABORT);

    assertThat(errors.isFailure(2)).isTrue();
  }
}
