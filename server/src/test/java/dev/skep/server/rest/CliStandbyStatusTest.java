package dev.skep.server.rest;

import static dev.skep.server.rest.InMemoryManager.OTHER;
import static dev.skep.server.rest.InMemoryManager.SELF;
import static org.assertj.core.api.Assertions.assertThat;

import dev.skep.agent.runtime.RuntimeFailure;
import dev.skep.api.model.Event;
import dev.skep.api.model.ReasonCode;
import dev.skep.api.model.Standby;
import dev.skep.api.model.Volume;
import dev.skep.api.state.ClusterState;
import dev.skep.api.state.Mutation;
import dev.skep.api.state.Samples;
import dev.skep.api.value.StoredVolume;
import dev.skep.api.volume.Standbys;
import dev.skep.server.leader.volume.FakeVolumeStore;
import dev.skep.server.rest.CliFixture.CliResult;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Tests how the CLI shows a standby. No task runs rounds, so the tests record their results. */
class CliStandbyStatusTest {
  private static final String STACK =
      """
      name: shop
      services:
        db:
          image: db:%d
          volumes: ["data:/data"]
          deploy:
            update_config: {monitor: 10ms, failure_action: rollback}
          x-skep:
            standby: {every: 1h}
      volumes:
        data:
      """;

  @TempDir private Path directory;
  private CliFixture cli;
  private InMemoryManager manager;

  @BeforeEach
  void start() throws IOException {
    cli = new CliFixture(directory);
    manager = cli.manager();
    manager.volumes(SELF).put("shop_data", FakeVolumeStore.archive("rows", _ -> {}));
    Polling.until(() -> state().node(SELF).orElseThrow().description().hasLocalVolume("shop_data"));
    apply(1);
  }

  @AfterEach
  void stop() {
    cli.close();
  }

  private void apply(int version) throws IOException {
    cli.write("stack.yml", STACK.formatted(version));
    cli.runOk("apply", "-f", "stack.yml", "--wait");
  }

  private ClusterState state() {
    return manager.store().state();
  }

  private Volume volume() {
    return state().volumeByName("shop_data").orElseThrow();
  }

  private Standby chosen() {
    return Standby.NONE.withTarget(Standbys.newCopy(volume(), OTHER, "node-2", Samples.id("copy")));
  }

  private Standby withRound(Duration age) {
    Standby.Copy copy = chosen().copies().findFirst().orElseThrow();
    return chosen()
        .withLatest(
            new Standby.Round(
                copy, Samples.id("round"), state().time().minus(age), Duration.ofMillis(40), 2048));
  }

  private void commit(Standby standby) {
    manager.commit(new Mutation.Put(volume().withStandby(standby)));
  }

  private List<String> events() {
    return state().events().map(Event::reason).filter(it -> it.startsWith("Standby")).toList();
  }

  private String output(String... arguments) {
    return cli.runOk(arguments).replaceAll("[ \t]+", " ");
  }

  @Test
  void volumeIsProtectedOnlyAfterTheFirstRound() throws RuntimeFailure {
    commit(chosen());
    assertThat(output("volume", "ls"))
        .contains("node-1 bound (not protected)", "node-2 standby (no complete copy)");
    assertThat(output("status"))
        .contains("Cluster: Progressing", "volume shop_data: Progressing (StandbyCopying)");
    assertThat(cli.skep("wait", "volume", "shop_data", "--timeout=10ms").code()).isEqualTo(3);

    commit(withRound(Duration.ofMinutes(5)).withSkippedRounds(2));
    manager
        .volumes(OTHER)
        .createCopy(new StoredVolume("shop_data", Map.of(), Map.of(), true, "", false, ""), "copy");
    assertThat(output("wait", "volume", "shop_data")).contains("Healthy (StandbyCurrent)");
    assertThat(output("volume", "ls"))
        .contains("node-2 standby (5 minutes ago, pause 40ms)")
        .doesNotContain("incomplete", "not protected");
    assertThat(output("volume", "ls", "--no-size")).contains("pause 40ms) 2KiB");
    for (String text :
        List.of(
            output("volume", "inspect", "--pretty", "shop_data"),
            output("describe", "service", "shop_db"))) {
      assertThat(text)
          .contains(
              "Node: node-2", "Captured: 5 minutes ago", "Last pause: 40ms", "Skipped: 2 rounds");
    }
    assertThat(events()).isEmpty();
  }

  @Test
  void staleStandbyDegradesTheClusterButNotARollout() throws IOException {
    Standby skipped = withRound(Duration.ZERO).withProblem(ReasonCode.NO_ELIGIBLE_NODE.of());
    commit(skipped);
    assertThat(output("status"))
        .contains("Warning (StandbyRoundSkipped): the standby copy of volume shop_data was not");

    commit(withRound(Duration.ofHours(3)).withProblem(skipped.problem()));
    CliResult status = cli.skep("status");
    assertThat(status.code()).isEqualTo(1);
    assertThat(status.out())
        .contains("volume shop_data: Degraded (StandbyStale)", "no available node satisfies");
    assertThat(output("volume", "ls")).contains("stale standby (3 hours ago, pause 40ms)");
    Polling.until(() -> events().equals(List.of("StandbyDegraded")));

    apply(2);
    cli.runOk("wait", "stack", "shop");

    commit(withRound(Duration.ZERO));
    Polling.until(() -> events().equals(List.of("StandbyDegraded", "StandbyRecovered")));
  }

  @Test
  void waitFailsForAVolumeWithoutStandby() {
    manager.volumes(SELF).put("plain", FakeVolumeStore.archive("rows", _ -> {}));
    Polling.until(() -> state().node(SELF).orElseThrow().description().hasLocalVolume("plain"));

    assertThat(cli.skep("wait", "volume", "plain").err()).contains("NoStandby", "x-skep.standby");
    assertThat(cli.skep("wait", "volume").err()).contains("specify the volumes");
  }

  @Test
  void statusWarnsIfTheNodeOfACurrentCopyCannotTakeOver() {
    commit(withRound(Duration.ZERO));
    assertThat(output("status")).doesNotContain("cannot fail over");

    cli.runOk("node", "update", "--availability=pause", "node-2");

    assertThat(output("status")).contains("volume shop_data cannot fail over", "paused");
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          volumes: ['cache:/data']                                           | has volume base_cache; give it
          volumes: ['/srv/cache:/data']                                      | has /srv/cache; keep those files
          volumes: ['cache:/data'], x-skep: {standby: {every: 1h}}           | fails over only on request
          volumes: ['cache:/data'], x-skep: {data: {/data: disposable}}      |
          volumes: ['/data']                                                 |
          """)
  void applyAndStatusNameADependencyThatCannotFailOver(String cache, @Nullable String obstacle)
      throws IOException {
    cli.write(
        "base.yml",
        """
        name: base
        services:
          api: {image: "api:1", depends_on: [redis]}
          redis: {image: "redis:7", %s}
        volumes: {cache: {}}
        """
            .formatted(cache));
    cli.runOk("apply", "-f", "base.yml");
    cli.write(
        "stack.yml",
        STACK
                .formatted(1)
                .replace(
                    "standby: {every: 1h}",
                    "{singleton: true, standby: {every: 1h, failover: automatic, max_age: 5h}}")
            + "x-skep: {depends_on: [base/api]}");

    CliResult apply = cli.skep("apply", "-f", "stack.yml");

    assertThat(apply.code()).as(apply.err()).isZero();
    String warning = "service shop_db can fail over, but depends on service base_redis";
    for (String output : List.of(apply.out() + apply.err(), cli.skep("status").out())) {
      if (obstacle == null) {
        assertThat(output).doesNotContain(warning);
      } else {
        assertThat(output.replaceAll("\\s+", " ")).containsSubsequence(warning, obstacle);
      }
    }
  }

  @Test
  void applyAndStatusWarnAboutAWriterThatPreventsAnAutomaticFailover() throws IOException {
    cli.write(
        "stack.yml",
        STACK
            .formatted(1)
            .replace(
                "standby: {every: 1h}",
                "{singleton: true, standby: {every: 1h, failover: automatic, max_age: 5h}}"));
    cli.runOk("apply", "-f", "stack.yml");
    String side =
        """
        name: side
        services: {tool: {image: "tool:1", volumes: ["shop_data:/data:%s"]}}
        volumes: {shop_data: {external: true}}
        """;
    String warning = "volume shop_data cannot fail over automatically while service side_tool runs";

    cli.write("side.yml", side.formatted("ro"));
    CliResult reader = cli.skep("apply", "-f", "side.yml");
    assertThat(reader.out() + reader.err() + cli.skep("status").out()).doesNotContain(warning);

    cli.write("side.yml", side.formatted("rw"));
    CliResult writer = cli.skep("apply", "-f", "side.yml");
    assertThat(writer.out() + writer.err()).contains(warning);
    assertThat(cli.skep("status").out()).contains(warning);
  }
}
