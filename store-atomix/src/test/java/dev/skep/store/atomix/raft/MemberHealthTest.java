package dev.skep.store.atomix.raft;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;

class MemberHealthTest {
  private static final Path DIRECTORY = Path.of("/data/store");

  @Test
  void diskErrorIncludesDirectoryCauseAndRecoveryHint() {
    Throwable failure =
        new UncheckedIOException("failed to persist a vote", new IOException("No such device"));
    assertThat(MemberHealth.withRecoveryHint(failure, DIRECTORY))
        .hasMessage(
            "/data/store: failed to persist a vote: No such device; check the disk, then restart"
                + " skepd")
        .hasCause(failure);
  }

  @Test
  void otherErrorsAreReturnedUnchanged() {
    Throwable failure = new IllegalStateException("written by a newer version");
    assertThat(MemberHealth.withRecoveryHint(failure, DIRECTORY)).isSameAs(failure);
  }
}
