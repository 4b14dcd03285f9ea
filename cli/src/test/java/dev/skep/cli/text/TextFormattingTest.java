package dev.skep.cli.text;

import static org.assertj.core.api.Assertions.assertThat;

import dev.skep.api.wire.json.JsonReader;
import dev.skep.api.wire.json.RecordMapper;
import dev.skep.api.wire.rest.PortView;
import dev.skep.api.wire.rest.ServiceView;
import dev.skep.api.wire.rest.WatchEntry;
import dev.skep.manifests.values.GoDuration;
import java.time.Duration;
import java.time.Instant;
import java.time.ZoneOffset;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class TextFormattingTest {
  @ParameterizedTest
  @CsvSource({
    "PT0.9S, less than a second ago",
    "PT-5S, less than a second ago",
    "PT1.9S, 1 second ago",
    "PT59.9S, 59 seconds ago",
    "PT60S, about a minute ago",
    "PT119S, about a minute ago",
    "PT2M, 2 minutes ago",
    "PT59M59S, 59 minutes ago",
    "PT60M, about an hour ago",
    "PT89M59S, about an hour ago",
    "PT90M, 2 hours ago",
    "PT47H, 47 hours ago",
    "PT48H, 2 days ago",
    "P13D, 13 days ago",
    "P14D, 2 weeks ago",
    "P59D, 8 weeks ago",
    "P60D, 2 months ago",
    "P729D, 24 months ago",
    "P800D, 2 years ago"
  })
  void formatsRelativeTimesLikeDocker(Duration elapsed, String text) {
    Instant then = Instant.parse("2026-11-20T12:00:00Z");
    assertThat(HumanDuration.since(then, then.plus(elapsed))).isEqualTo(text);
  }

  @ParameterizedTest
  @CsvSource({"PT0S, 0s", "PT5S, 5s", "PT1.5S, 1.5s", "PT90S, 1m30s", "PT2H, 2h0m0s"})
  void formatsDurationsLikeDocker(Duration duration, String text) {
    assertThat(GoDuration.format(duration)).isEqualTo(text);
  }

  @ParameterizedTest
  @CsvSource({
    "0, 0B",
    "1023, 1023B",
    "1024, 1KiB",
    "16777216, 16MiB",
    "25275817984, 23.54GiB",
  })
  void formatsSizesWithFourSignificantDigits(long bytes, String text) {
    assertThat(DockerFormat.bytes(bytes)).isEqualTo(text);
  }

  @ParameterizedTest
  @CsvSource({"2000000000, 2", "500000000, 0.5", "100000000, 0.1"})
  void formatsCpusWithoutRounding(long nanoCpus, String text) {
    assertThat(DockerFormat.cpus(nanoCpus)).isEqualTo(text);
  }

  @Test
  void sortsNamesInNaturalOrder() {
    assertThat(
            Stream.of("web.10", "web.2", "web", "app.1", "web.02a", "web.2a", "node-10", "node-9")
                .sorted(NaturalOrder.ORDER))
        .containsExactly(
            "app.1", "node-9", "node-10", "web", "web.2", "web.02a", "web.2a", "web.10");
  }

  @Test
  void mergesConsecutivePortsIntoRanges() {
    assertThat(
            PortsFormatter.formatServicePorts(
                List.of(
                    new PortView("tcp", 81, 8001, "ingress"),
                    new PortView("tcp", 80, 8000, "ingress"),
                    new PortView("tcp", 90, 8002, "ingress"),
                    new PortView("udp", 83, 8003, "ingress"))))
        .isEqualTo("*:8000-8001->80-81/tcp, *:8002->90/tcp, *:8003->83/udp");
  }

  @Test
  void watchLineShowsTimeSummaryAndReason() {
    WatchEntry entry =
        new WatchEntry(
            7,
            Instant.parse("2026-11-20T12:00:00.250Z"),
            "event",
            "task",
            "t1",
            "web.3",
            "TaskAssigned",
            "node-2 has the fewest tasks",
            "task",
            null,
            1,
            false,
            "",
            "",
            null);
    assertThat(new WatchFormatter(entry.at().atZone(ZoneOffset.UTC), false).format(entry))
        .hasValue(
            "12:00:00.250  event    task web.3: TaskAssigned (node-2 has the fewest tasks)"
                + " [task]");
  }

  @Test
  void watchShowsClearedWaitReasonAsUpdate() {
    WatchEntry entry =
        new WatchEntry(
            7,
            Instant.EPOCH,
            "waiting",
            "service",
            "s1",
            "web",
            "no longer waiting",
            "",
            "",
            null,
            1,
            false,
            "",
            "",
            null);
    assertThat(new WatchFormatter(entry.at().atZone(ZoneOffset.UTC), false).format(entry))
        .hasValue("00:00:00.000  updated  service web: no longer waiting");
  }

  @Test
  void watchShowsDateAndCountAndEscapesControlCharacters() {
    WatchEntry entry =
        new WatchEntry(
            7,
            Instant.EPOCH,
            "event",
            "task",
            "t",
            "web.1",
            "TaskFailed",
            "a\n\u001bb",
            "",
            null,
            4,
            true,
            "",
            "",
            null);
    assertThat(
            new WatchFormatter(entry.at().atZone(ZoneOffset.UTC).plusDays(1), false).format(entry))
        .hasValue("1970-01-01 00:00:00.000  warning  task web.1: TaskFailed x4 (a\\n\\u001bb)");
  }

  @Test
  void prettyPrintsServiceLikeDocker() {
    String json =
        """
        {"service":{"id":"nl16k0fb4o97gbg51vrdkesyb","name":"web",
          "update":{"state":"completed","startedAt":"2026-11-20T11:58:00Z",
           "completedAt":"2026-11-20T11:59:00Z","message":"update completed"},
          "ports":[{"protocol":"tcp","target":80,"published":30000,"mode":"ingress"}]},
         "addresses":[{"networkId":"n1","network":"ingress","address":"10.0.0.5/24"}],
         "swarm":{"Spec":{"Name":"web","Labels":{"l1":"v1"},
          "TaskTemplate":{"ContainerSpec":{"Image":"busybox:latest","Args":["sleep","10000"],
            "Env":["A=1"],"Mounts":[{"Type":"volume","Source":"v1","Target":"/data"}],
            "Secrets":[{"File":{"Name":"s1"},"SecretName":"sec1"}]},
           "Resources":{"Limits":{"NanoCPUs":500000000,"MemoryBytes":67108864,"Pids":100},
            "Reservations":{"MemoryBytes":16777216}},
           "Placement":{"Constraints":["node.role==manager"],
            "Preferences":[{"Spread":{"SpreadDescriptor":"node.labels.zone"}}],"MaxReplicas":2}},
          "Mode":{"Replicated":{"Replicas":2}},
          "RollbackConfig":{"Parallelism":2,"Delay":1000000000,"FailureAction":"continue",
           "Monitor":4000000000,"MaxFailureRatio":0.3,"Order":"start-first"},
          "EndpointSpec":{"Mode":"vip"}}}}\
        """;
    assertThat(
            ServicePrettyPrinter.format(
                RecordMapper.read(JsonReader.read(json), ServiceView.Detail.class),
                Instant.parse("2026-11-20T12:00:00Z")))
        .isEqualTo(
            """

            ID:\t\tnl16k0fb4o97gbg51vrdkesyb
            Name:\t\tweb
            Labels:
             l1=v1
            Service Mode:\tReplicated
             Replicas:\t2
            UpdateStatus:
             State:\t\tcompleted
             Started:\t2 minutes ago
             Completed:\tAbout a minute ago
             Message:\tupdate completed
            Placement:
             Constraints:\t[node.role==manager]
             Preferences:   [spread=node.labels.zone]
             Max Replicas Per Node:   2
            UpdateConfig:
             Parallelism:\t1
             On failure:\tpause
             Monitoring Period: 5s
             Max failure ratio: 0
             Update order:      stop-first
            RollbackConfig:
             Parallelism:\t2
             Delay:\t\t1s
             On failure:\tcontinue
             Monitoring Period: 4s
             Max failure ratio: 0.3
             Rollback order:    start-first
            ContainerSpec:
             Image:\t\tbusybox:latest
             Args:\t\tsleep 10000\s
             Env:\t\tA=1\s
             Init:\t\tfalse
            Mounts:
             Target:\t/data
              Source:\tv1
              ReadOnly:\tfalse
              Type:\t\tvolume
            Secrets:
             Target:\ts1
              Source:\tsec1
            Resources:
             Reservations:
              Memory:\t16MiB
             Limits:
              CPU:\t\t0.5
              Memory:\t64MiB
              PIDs:\t\t100
            Endpoint Mode:\tvip
            Virtual IPs:
             ingress:\t10.0.0.5/24
            Ports:
             PublishedPort = 30000
              Protocol = tcp
              TargetPort = 80
              PublishMode = ingress

            """);
  }

  @Test
  void addsAgesToPastTimesOutsideCommands() {
    Instant now = Instant.parse("2026-01-01T10:05:00Z");
    assertThat(HumanDuration.withAges("the copy is from 2026-01-01T10:00:00Z", now))
        .isEqualTo("the copy is from 2026-01-01T10:00:00Z (5 minutes ago)");
    String others =
        "run --since 2026-01-01T10:00:00Z at 2026-01-02T10:00:00Z or at 2026-13-01T10:00:00Z";
    assertThat(HumanDuration.withAges(others, now)).isEqualTo(others);
  }
}
