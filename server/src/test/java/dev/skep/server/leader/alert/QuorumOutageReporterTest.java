package dev.skep.server.leader.alert;

import static org.assertj.core.api.Assertions.assertThat;

import dev.skep.api.Id;
import dev.skep.api.model.Event;
import dev.skep.api.model.Metadata;
import dev.skep.api.model.Notification;
import dev.skep.api.state.FeatureLevel;
import dev.skep.api.state.Mutation;
import dev.skep.api.state.Samples;
import dev.skep.server.leader.runtime.TestLeader;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests which gaps between two confirmations of the quorum are reported. */
class QuorumOutageReporterTest {
  @AutoClose private final TestLeader leader = new TestLeader();
  private final Path file;
  private Instant hostTime = Instant.parse("2027-01-01T00:00:00Z");
  private long nanos;

  QuorumOutageReporterTest(@TempDir Path directory) {
    file = directory.resolve("last-quorum");
    Notification.Spec spec =
        new Notification.Spec(
                "https://chat.example", List.of(), List.of(), List.of(), "", Map.of(), "", "")
            .withAlerts(true);
    leader.commit(
        new Mutation.RaiseFeatureLevel(FeatureLevel.supported()),
        new Mutation.Put(Samples.cluster()));
    leader.commit(
        new Mutation.Put(
            new Notification(Metadata.of(Samples.id("chat"), "chat", Map.of()), spec, 0, "")));
  }

  private QuorumOutageReporter reporter(Id self) {
    return new QuorumOutageReporter(self, leader.access(), file, () -> hostTime, () -> nanos);
  }

  private List<String> check(QuorumOutageReporter reporter) throws Exception {
    reporter.check();
    return leader.state().events().map(Event::message).toList();
  }

  @Test
  void onlyTheLeaderReportsAGapAndIgnoresAClockStep() throws Exception {
    try (QuorumOutageReporter own = reporter(TestLeader.SELF);
        QuorumOutageReporter follower = reporter(Samples.id("other"))) {
      hostTime = hostTime.plus(Duration.ofDays(1));
      nanos += Duration.ofSeconds(40).toNanos();
      assertThat(check(own)).isEmpty();
      nanos += Duration.ofMinutes(3).toNanos();
      assertThat(check(follower)).isEmpty();
      assertThat(check(own)).singleElement().asString().contains("about 3 minutes");
      assertThat(check(own)).hasSize(1);
    }
  }

  @Test
  void reportsAnOutageOfAllManagers() throws Exception {
    try (QuorumOutageReporter before = reporter(TestLeader.SELF)) {
      assertThat(check(before)).isEmpty();
    }
    hostTime = hostTime.plus(Duration.ofMinutes(20));
    try (QuorumOutageReporter after = reporter(TestLeader.SELF)) {
      assertThat(check(after)).singleElement().asString().contains("about 20 minutes");
    }
  }
}
