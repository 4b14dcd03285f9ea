package dev.skep.server.daemon;

import static org.assertj.core.api.Assertions.assertThat;

import dev.skep.api.model.Node.Departure.Kind;
import org.junit.jupiter.api.Test;

class SystemdJobsTest {
  @Test
  void queuedShutdownTargetIsShutdown() {
    assertThat(
            SystemdJobs.parse(
                " 98 shutdown.target start waiting\n153 skepd.service   stop  running\n"))
        .contains(Kind.SHUTDOWN);
  }

  @Test
  void restartJobIsRestart() {
    assertThat(SystemdJobs.parse("153 skepd.service restart running\n")).contains(Kind.RESTART);
  }

  @Test
  void stopJobOrSignalIsNoDeparture() {
    assertThat(SystemdJobs.parse("153 skepd.service stop running\n")).isEmpty();
    assertThat(SystemdJobs.parse("")).isEmpty();
  }

  @Test
  void onlyAStopJobStopsTheDaemonPermanently() {
    assertThat(SystemdJobs.stopsDaemon("153 skepd.service stop running\n")).isTrue();
    assertThat(SystemdJobs.stopsDaemon("153 skepd.service restart running\n")).isFalse();
    assertThat(SystemdJobs.stopsDaemon("")).isFalse();
  }
}
