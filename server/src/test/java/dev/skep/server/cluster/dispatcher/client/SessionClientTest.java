package dev.skep.server.cluster.dispatcher.client;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import java.util.Optional;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class SessionClientTest {
  @ParameterizedTest
  @CsvSource({"3, 15, 3", "60, , 60", "60, 15, 5", "60, 3, 3", "2, 3, 2"})
  void leavesASilentLeaderBeforeTheLeaseOfATaskExpires(
      long missedHeartbeats, @Nullable Long taskLease, long seconds) {
    assertThat(
            SessionClient.silenceTimeout(
                Duration.ofSeconds(1),
                Duration.ofSeconds(missedHeartbeats),
                Optional.ofNullable(taskLease).map(Duration::ofSeconds)))
        .hasSeconds(seconds);
  }
}
