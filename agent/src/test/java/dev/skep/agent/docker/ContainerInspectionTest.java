package dev.skep.agent.docker;

import static org.assertj.core.api.Assertions.assertThat;

import com.github.dockerjava.api.command.InspectContainerResponse;
import dev.skep.agent.task.ObservedContainer;
import dev.skep.agent.task.ObservedContainer.Health;
import dev.skep.agent.task.PendingHealthCheck;
import dev.skep.api.model.Task.HostPort;
import dev.skep.api.value.Protocol;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import org.junit.jupiter.api.Test;

class ContainerInspectionTest {
  @Test
  void createdContainerIncludesStartError() {
    assertThat(observed("{'Status':'created','Error':''}"))
        .isEqualTo(new ObservedContainer.Created("c1", ""));
    assertThat(observed("{'Status':'created','ExitCode':127,'Error':'no such file'}"))
        .isEqualTo(new ObservedContainer.Created("c1", "no such file"));
  }

  @Test
  void startThatWasCanceledByAnAgentRestartIsNotAnError() {
    assertThat(observed("{'Status':'created','ExitCode':128,'Error':'Canceled: context canceled'}"))
        .isEqualTo(new ObservedContainer.Created("c1", ""));
  }

  @Test
  void toleratesNullsAndNumbersThatOverflowLong() {
    assertThat(
            observed(
                "{'Status':'running','Pid':7,'Health':null,'Max':18446744073709551615}", "null"))
        .isEqualTo(new ObservedContainer.Running("c1", 7, Health.NONE, List.of()));
  }

  @Test
  void treatsPausedContainerAsRunning() {
    assertThat(observed("{'Status':'paused','Running':true,'Paused':true,'Pid':7}"))
        .isEqualTo(new ObservedContainer.Running("c1", 7, Health.NONE, List.of(), null, 0, true));
  }

  @Test
  void reportsHealthOfRunningAndExitedContainers() {
    assertThat(observed("{'Status':'running','Pid':7,'Health':{'Status':'starting'}}"))
        .isEqualTo(new ObservedContainer.Running("c1", 7, Health.STARTING, List.of()));
    String exited = "{'Status':'exited','Health':{'Status':'unhealthy','FailingStreak':%d}}";
    assertThat(observed(exited.formatted(2)))
        .isEqualTo(new ObservedContainer.Exited("c1", 0, Health.NONE, "", null));
    assertThat(observed(exited.formatted(3)))
        .isEqualTo(new ObservedContainer.Exited("c1", 0, Health.UNHEALTHY, "", null));
  }

  @Test
  void pauseDoesNotMakeContainerUnhealthy() {
    String state = "{'Status':'%s','Pid':7,'Health':{'Status':'unhealthy','FailingStreak':%d}}";
    assertThat(observed(state.formatted("paused", 0)))
        .isEqualTo(
            new ObservedContainer.Running("c1", 7, Health.STARTING, List.of(), null, 0, true));
    assertThat(observed(state.formatted("running", 0)))
        .hasFieldOrPropertyWithValue("health", Health.STARTING);
    assertThat(observed(state.formatted("running", 3)))
        .hasFieldOrPropertyWithValue("health", Health.UNHEALTHY);
  }

  @Test
  void exitPrecedesEngineStartUnlessClockWasSetBack() {
    InspectContainerResponse exited =
        EngineJson.read(
            "{'State':{'FinishedAt':'1970-01-01T00:00:10Z'}}", InspectContainerResponse.class);
    Instant now = Instant.ofEpochSecond(20);
    assertThat(EngineRestart.exitedBefore(exited, Instant.ofEpochSecond(11), now)).isTrue();
    assertThat(EngineRestart.exitedBefore(exited, Instant.ofEpochSecond(9), now)).isFalse();
    assertThat(EngineRestart.exitedBefore(exited, Instant.ofEpochSecond(21), now)).isFalse();
  }

  @Test
  void killedContainerReportsItsMemoryLimit() {
    String killed = "{'Status':'exited','ExitCode':137,'OOMKilled':%s}";
    assertThat(observed(killed.formatted(true)).withMemoryLimit(16 << 20))
        .hasFieldOrPropertyWithValue("cause", "out of memory (limit: 16 MiB)");
    assertThat(observed(killed.formatted(false)).withMemoryLimit(16 << 20))
        .hasFieldOrPropertyWithValue("cause", "killed, possibly out of memory (limit: 16 MiB)");
    assertThat(observed(killed.formatted(false)).withMemoryLimit(0))
        .hasFieldOrPropertyWithValue("cause", "");
  }

  @Test
  void pendingHealthCheckUsesConfiguredShellAndEngineDefaults() {
    String inspection =
        "{'Id':'c1','Config':{'Shell':['bash','-ec'],'Healthcheck':{'Test':['CMD-SHELL','a | b']}},"
            + "'State':{'Status':'running','StartedAt':'1970-01-01T00:00:00Z',"
            + "'Health':{'Status':'starting'}}}";
    Duration thirty = Duration.ofSeconds(30);

    assertThat(HealthChecks.of(EngineJson.read(inspection, InspectContainerResponse.class)))
        .contains(
            new PendingHealthCheck(
                List.of("bash", "-ec", "a | b"),
                thirty,
                thirty,
                3,
                Duration.ZERO,
                null,
                Instant.EPOCH));
  }

  @Test
  void doesNotBlameALaterExitOnAnEarlierKillForMemory() {
    assertThat(
            observed("{'Status':'exited','ExitCode':3,'OOMKilled':true}").withMemoryLimit(1 << 20))
        .isEqualTo(
            new ObservedContainer.Exited(
                "c1",
                3,
                Health.NONE,
                "the kernel killed one of its processes earlier for lack of memory",
                null));
  }

  @Test
  void reportsOutOfMemoryKill() {
    assertThat(observed("{'Status':'exited','ExitCode':137,'OOMKilled':true}"))
        .isEqualTo(
            new ObservedContainer.Exited(
                "c1", 137, Health.NONE, "out of memory", null, true, List.of()));
  }

  @Test
  void reportsRunDurationUnlessClockMovedBackward() {
    String ended = "{'Status':'exited','ExitCode':3,'StartedAt':'%s','FinishedAt':'%s'}";
    String early = "2026-12-21T13:00:00.25Z";
    String late = "2026-12-21T13:00:01.5Z";
    assertThat(observed(ended.formatted(early, late)))
        .isEqualTo(new ObservedContainer.Exited("c1", 3, Health.NONE, "", Duration.ofMillis(1250)));
    assertThat(observed(ended.formatted(late, "2026-12-21T12:59:00Z")))
        .isEqualTo(new ObservedContainer.Exited("c1", 3, Health.NONE, "", null));
  }

  @Test
  void runDurationIsZeroWhenExitIsRecordedBeforeStart() {
    String state =
        "{'Status':'exited','ExitCode':3,'StartedAt':'2026-12-21T13:00:00.0004Z',"
            + "'FinishedAt':'2026-12-21T13:00:00.0001Z'}";
    assertThat(observed(state))
        .isEqualTo(new ObservedContainer.Exited("c1", 3, Health.NONE, "", Duration.ZERO));
  }

  @Test
  void treatsContainerBeingRemovedAsAbsent() {
    assertThat(observed("{'Status':'removing'}")).isEqualTo(new ObservedContainer.Absent());
  }

  @Test
  void reportsDualStackPortsOnce() {
    String ports =
        "{'80/tcp':[{'HostIp':'0.0.0.0','HostPort':'32768'},{'HostIp':'::','HostPort':'32769'}],"
            + "'53/udp':[{'HostIp':'0.0.0.0','HostPort':'53'},{'HostIp':'::','HostPort':'53'}],"
            + "'90/tcp':null}";

    assertThat(observed("{'Status':'running','Pid':7}", ports))
        .isEqualTo(
            new ObservedContainer.Running(
                "c1",
                7,
                Health.NONE,
                List.of(
                    new HostPort(Protocol.UDP, 53, 53), new HostPort(Protocol.TCP, 32768, 80))));
  }

  @Test
  void readsStopSignalFromContainerConfig() {
    assertThat(ContainerInspection.stopSignal(read("{'Config':{'StopSignal':'SIGUSR1'}}")))
        .isEqualTo("SIGUSR1");
    assertThat(ContainerInspection.stopSignal(read("{'Config':{}}"))).isEqualTo("SIGTERM");
  }

  @Test
  void toleratesValuesThatDockerJavaCannotParse() {
    String json =
        """
        {'Id':'c1','State':{'Status':'running','Pid':7},
         'Config':{'ExposedPorts':{'8000-8010/tcp':{}}},
         'HostConfig':{'CapAdd':['CAP_FUTURE'],'Binds':['/a:/b:idmap'],'Mounts':[{'Type':'future'}]},
         'NetworkSettings':{'Networks':{'n':{'Links':['db']}},
           'Ports':{'9/sctp':[{'HostIp':'::','HostPort':'99'}]}}}
        """;

    assertThat(ContainerInspection.observed(read(json)))
        .isEqualTo(
            new ObservedContainer.Running(
                "c1", 7, Health.NONE, List.of(new HostPort(Protocol.SCTP, 99, 9))));
  }

  @Test
  void reportsTheVolumesOfTheImage() {
    String json = "{'Id':'c1','State':{'Status':'running'},'Config':{'Volumes':{'/b':{},'/a':{}}}}";
    assertThat(ContainerInspection.observed(read(json)))
        .isInstanceOfSatisfying(
            ObservedContainer.Running.class,
            running -> assertThat(running.imageVolumes()).containsExactly("/a", "/b"));
  }

  private static ObservedContainer observed(String state) {
    return observed(state, "{}");
  }

  private static ObservedContainer observed(String state, String ports) {
    return ContainerInspection.observed(
        read("{'Id':'c1','State':" + state + ",'NetworkSettings':{'Ports':" + ports + "}}"));
  }

  private static InspectContainerResponse read(String json) {
    return EngineJson.read(json, InspectContainerResponse.class);
  }
}
