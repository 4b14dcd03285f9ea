package dev.skep.agent.docker;

import static org.assertj.core.api.Assertions.assertThat;

import dev.skep.agent.Tasks;
import dev.skep.agent.runtime.ForeignWriter;
import dev.skep.agent.runtime.RuntimeFailure;
import dev.skep.api.model.ContainerSpec.Mount;
import dev.skep.api.model.Durability;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class ForeignWritersTest {
  private static final Mount DATA = Mount.of(Mount.Type.VOLUME, "data", "/data", false);
  private static final String WRITABLE = "`Name`:`data`,`RW`:true";

  private FakeEngine fake;
  private DockerEngine engine;

  @BeforeEach
  void start(@TempDir Path directory) throws IOException {
    fake = new FakeEngine(directory.resolve("engine.sock"));
    fake.setApiVersions("1.24", "1.44");
    engine = new DockerEngine(fake.address(), DockerEngine.Timeouts.defaults());
  }

  @AfterEach
  void stop() throws IOException {
    engine.close();
    fake.close();
  }

  private void runs(String name, String labels, String mount) {
    String container = "[{`Id`:`1`,`Names`:[`/%s`],`Labels`:{%s},`Mounts`:[{%s}]}]";
    fake.stub("/containers/json", 200, container.formatted(name, labels, mount).replace('`', '"'));
  }

  private Optional<ForeignWriter> find(Mount mount, Map<String, Durability> data)
      throws RuntimeFailure {
    List<Mount> mounts = List.of(mount);
    return ForeignWriters.find(engine, Tasks.task(1, it -> it.mounts(mounts).data(data)), mounts);
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          old | '' | true
          shop-db-1 | `com.docker.compose.project`:`shop` | true
          shop_db.1.x | `com.docker.swarm.task.name`:`shop_db.1.x` | true
          committed | `dev.skep.node`:`n`,`com.docker.swarm.task.name`:`db.1.x` | true
          db.1.x | `dev.skep.node`:`n`,`com.docker.swarm.task.name`:`db.1.x` | false
          skep-volume-guard-1 | `dev.skep.volume-role`:`guard` | false
          skep-backup-1 | '' | false
          sftp | `dev.skep.shares-volumes`:`true` | false
          """)
  void onlyContainersOutsideOfSkepCount(String name, String labels, boolean counts)
      throws RuntimeFailure {
    runs(name, labels, WRITABLE);
    assertThat(find(DATA, Map.of()))
        .isEqualTo(Optional.of(new ForeignWriter(name, "data")).filter(_ -> counts));
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          `Name`:`data`,`RW`:false | false
          `Name`:`data2`,`Source`:`/docker/volumes/data2/_data`,`RW`:true | false
          `Source`:`/docker/volumes/data/_data/base`,`RW`:true | true
          `Source`:`/docker/volumes`,`RW`:true | false
          `Source`:`/srv/db`,`RW`:true | true
          `Source`:`/srv/db2`,`RW`:true | false
          """)
  void onlyWritableMountsOfTheSameFilesCount(String mount, boolean counts) throws RuntimeFailure {
    runs("old", "", mount);
    Mount bound = DATA.withVolumeOptions(Map.of("type", "none", "o", "bind", "device", "/srv/db/"));
    assertThat(find(bound, Map.of()).isPresent()).isEqualTo(counts);
  }

  @Test
  void readersAndSharedMountsDoNotWait() throws RuntimeFailure {
    runs("old", "", WRITABLE);
    assertThat(find(DATA.withReadOnly(true), Map.of())).isEmpty();
    assertThat(find(DATA, Map.of("/data", Durability.SHARED))).isEmpty();
    assertThat(find(DATA, Map.of("/data", Durability.DISPOSABLE))).isPresent();
  }
}
