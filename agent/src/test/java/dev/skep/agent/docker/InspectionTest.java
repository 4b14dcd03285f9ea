package dev.skep.agent.docker;

import static org.assertj.core.api.Assertions.assertThat;

import dev.skep.agent.task.Observed;
import dev.skep.agent.task.Observed.Health;
import dev.skep.api.model.Task.HostPort;
import dev.skep.api.tree.JsonReader;
import dev.skep.api.tree.Tree;
import dev.skep.api.value.Protocol;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Test;

class InspectionTest {
  @Test
  void a_created_container_tells_why_it_did_not_start() {
    assertThat(observed("{'Status':'created','Error':''}"))
        .isEqualTo(new Observed.Created("c1", ""));
    assertThat(observed("{'Status':'created','ExitCode':127,'Error':'no such file'}"))
        .isEqualTo(new Observed.Created("c1", "no such file"));
  }

  @Test
  void nulls_and_numbers_beyond_a_long_do_no_harm() {
    assertThat(
            observed(
                "{'Status':'running','Pid':7,'Health':null,'Max':18446744073709551615}", "null"))
        .isEqualTo(new Observed.Running("c1", 7, Health.NONE, List.of()));
  }

  @Test
  void a_paused_container_runs() {
    assertThat(observed("{'Status':'paused','Running':true,'Paused':true,'Pid':7}"))
        .isEqualTo(new Observed.Running("c1", 7, Health.NONE, List.of()));
  }

  @Test
  void health_is_told_while_it_runs_and_after() {
    assertThat(observed("{'Status':'running','Pid':7,'Health':{'Status':'starting'}}"))
        .isEqualTo(new Observed.Running("c1", 7, Health.STARTING, List.of()));
    assertThat(observed("{'Status':'exited','ExitCode':0,'Health':{'Status':'unhealthy'}}"))
        .isEqualTo(new Observed.Ended("c1", 0, Health.UNHEALTHY, "", null));
  }

  @Test
  void an_end_for_want_of_memory_says_so() {
    assertThat(observed("{'Status':'exited','ExitCode':137,'OOMKilled':true}"))
        .isEqualTo(new Observed.Ended("c1", 137, Health.NONE, "out of memory", null));
  }

  @Test
  void an_end_tells_how_long_the_container_ran_unless_the_clock_went_back() {
    String ended = "{'Status':'exited','ExitCode':3,'StartedAt':'%s','FinishedAt':'%s'}";
    String early = "2026-12-21T13:00:00.25Z";
    String late = "2026-12-21T13:00:01.5Z";
    assertThat(observed(ended.formatted(early, late)))
        .isEqualTo(new Observed.Ended("c1", 3, Health.NONE, "", Duration.ofMillis(1250)));
    assertThat(observed(ended.formatted(late, "2026-12-21T12:59:00Z")))
        .isEqualTo(new Observed.Ended("c1", 3, Health.NONE, "", null));
  }

  @Test
  void a_container_that_ended_before_its_engine_noted_the_start_ran_for_no_time() {
    String state =
        "{'Status':'exited','ExitCode':3,'StartedAt':'2026-12-21T13:00:00.0004Z',"
            + "'FinishedAt':'2026-12-21T13:00:00.0001Z'}";
    assertThat(observed(state))
        .isEqualTo(new Observed.Ended("c1", 3, Health.NONE, "", Duration.ZERO));
  }

  @Test
  void a_container_that_is_being_removed_is_none() {
    assertThat(observed("{'Status':'removing'}")).isEqualTo(new Observed.Absent());
  }

  @Test
  void ports_are_told_once_for_both_address_families() {
    String ports =
        "{'80/tcp':[{'HostIp':'0.0.0.0','HostPort':'32768'},{'HostIp':'::','HostPort':'32769'}],"
            + "'53/udp':[{'HostIp':'0.0.0.0','HostPort':'53'},{'HostIp':'::','HostPort':'53'}],"
            + "'90/tcp':null}";

    assertThat(observed("{'Status':'running','Pid':7}", ports))
        .isEqualTo(
            new Observed.Running(
                "c1",
                7,
                Health.NONE,
                List.of(
                    new HostPort(Protocol.UDP, 53, 53), new HostPort(Protocol.TCP, 32768, 80))));
  }

  @Test
  void the_stop_signal_is_the_containers_own() {
    assertThat(Inspection.stopSignal(read("{'Config':{'StopSignal':'SIGUSR1'}}")))
        .isEqualTo("SIGUSR1");
    assertThat(Inspection.stopSignal(read("{'Config':{}}"))).isEqualTo("SIGTERM");
  }

  private static Observed observed(String state) {
    return observed(state, "{}");
  }

  private static Observed observed(String state, String ports) {
    return Inspection.observed(
        read("{'Id':'c1','State':" + state + ",'NetworkSettings':{'Ports':" + ports + "}}"));
  }

  private static Tree read(String json) {
    return JsonReader.read(json.replace('\'', '"'));
  }
}
