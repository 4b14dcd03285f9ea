package dev.skep.agent.transfer;

import static org.assertj.core.api.Assertions.assertThat;

import dev.skep.agent.transfer.TransferMessage.Batch;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class RsyncTest {
  /** The combination corrupts files only with some versions, which the host may not have. */
  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void holesAreNeverCreatedInPlace(boolean linked) {
    assertThat(Rsync.common(new Batch(linked, true, 0, 0)))
        .contains("--sparse")
        .doesNotContain("--inplace");
    assertThat(Rsync.common(new Batch(linked, false, 0, 0))).doesNotContain("--sparse");
  }
}
