package dev.skep.server.leader;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.fail;

import dev.skep.api.state.Mutation;
import dev.skep.api.state.Samples;
import dev.skep.server.cluster.membership.BackgroundTasks;
import dev.skep.server.httpclient.HttpProxySettings;
import dev.skep.server.leader.alert.EmptyProblemSource;
import dev.skep.server.leader.image.ImageConnector;
import dev.skep.server.leader.runtime.TestLeader;
import dev.skep.server.leader.tag.TagRegistry;
import dev.skep.server.leader.volume.FakeStandbyCopies;
import dev.skep.server.leader.volume.FakeVolumeCaptures;
import dev.skep.server.leader.volume.FakeVolumeTransfer;
import dev.skep.server.ops.usage.NodeLoadSource;
import io.prometheus.metrics.model.registry.PrometheusRegistry;
import io.prometheus.metrics.model.snapshots.GaugeSnapshot;
import io.vertx.core.Vertx;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.SecureRandom;
import java.time.InstantSource;
import java.util.Optional;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class StandardLeaderTasksTest {
  private static final String UNUSED = "the feature is not used";

  @AutoClose private final TestLeader leader = new TestLeader();
  private final Vertx vertx = Vertx.vertx();
  private final PrometheusRegistry registry = new PrometheusRegistry();

  @AfterEach
  void stop() {
    vertx.close().await();
  }

  @Test
  void everyTaskIsDocumentedAndHasNoThreadWhileItsFeatureIsUnused(@TempDir Path directory)
      throws IOException {
    String reference = Files.readString(Path.of("..", "docs", "reference", "metrics.md"));
    StandardLeaderTasks tasks =
        new StandardLeaderTasks(
            vertx,
            HttpProxySettings.NONE,
            _ -> fail(UNUSED),
            new FakeVolumeTransfer(_ -> fail(UNUSED)),
            new FakeVolumeCaptures(_ -> fail(UNUSED)),
            new FakeStandbyCopies(_ -> fail(UNUSED)),
            new ImageConnector(_ -> fail(UNUSED), _ -> fail(UNUSED), Optional.empty()),
            TagRegistry.NONE,
            _ -> fail(UNUSED),
            new NodeLoadSource(() -> fail(UNUSED)),
            EmptyProblemSource::new,
            directory.resolve("last-quorum"),
            registry,
            new SecureRandom());
    try (BackgroundTasks _ =
        tasks.start(TestLeader.SELF, leader.access(), InstantSource.system(), _ -> fail(UNUSED))) {
      leader.commit(new Mutation.Put(Samples.cluster()), new Mutation.Put(Samples.node("n")));
      leader.commit(Samples.create(Samples.spec("web", 2)));
      // At feature level 1, the alert task has no health events to record.
      leader.elect();

      GaugeSnapshot active =
          (GaugeSnapshot) registry.scrape("skep_background_task_active"::equals).get(0);
      assertThat(active.getDataPoints())
          .isNotEmpty()
          .allSatisfy(task -> {
            assertThat(task.getValue()).as("%s", task.getLabels()).isZero();
            assertThat(reference).contains("`" + task.getLabels().get("name") + "`");
          });
    }
  }
}
