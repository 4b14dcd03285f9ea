package dev.skep.agent.docker;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.skep.agent.runtime.ImageStore.StoredImage;
import java.io.InputStream;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class DockerImageStoreTest {
  @Test
  void imageThatLosesItsNameOnAFullDiskIsRemovedById(@TempDir Path directory) throws Exception {
    try (FakeEngine fake = new FakeEngine(directory.resolve("engine.sock"));
        DockerEngine engine = new DockerEngine(fake.address(), DockerEngine.Timeouts.defaults())) {
      fake.stub("/images/app", 500, "write .tmp-repositories.json: no space left on device")
          .stub("/containers/json", 200, "[]")
          .stub("/images/json", 200, "[{\"Id\":\"abc\"}]");

      new DockerImageStore(engine, directory)
          .remove(new StoredImage("abc", List.of("app:1"), 1, false));

      assertThat(fake.takePaths()).last().asString().contains("/images/abc");
    }
  }

  @Test
  void imageThatTheContainerdStoreCannotUnpackCountsAsMissing(@TempDir Path directory)
      throws Exception {
    try (FakeEngine fake = new FakeEngine(directory.resolve("engine.sock"));
        DockerImageArchiveStore store =
            new DockerImageArchiveStore(fake.address(), Optional::empty)) {
      fake.stub("/images/load", 200, "{\"stream\":\"Error unpacking image a: not found\"}")
          .stub("/images/broken", 200, "{\"Os\":\"\",\"RootFS\":{}}")
          .stub("/images/intact", 200, "{\"Os\":\"linux\",\"RootFS\":{\"Layers\":[\"a\"]}}");

      assertThatThrownBy(() -> store.load(InputStream.nullInputStream()))
          .hasMessageContaining("Error unpacking");
      assertThat(store.layers("broken")).isEmpty();
      assertThat(store.layers("intact")).contains(List.of("a"));
    }
  }

  @ParameterizedTest
  @CsvSource({
    "Backing Filesystem, extfs, /run/containerd/containerd.sock, /data/docker",
    "driver-type, io.containerd.snapshotter.v1, /run/containerd/containerd.sock, /var/lib/containerd",
    "driver-type, io.containerd.snapshotter.v1, /data/run/containerd/containerd.sock, /data/docker/containerd/daemon"
  })
  void imageDirectoryDependsOnStorageBackend(
      String status, String value, String containerd, String directory) {
    String info =
        """
        {"DockerRootDir":"/data/docker","DriverStatus":[["%s","%s"]],"Containerd":{"Address":"%s"}}
        """
            .formatted(status, value, containerd);
    assertThat(DockerImageStore.imageDirectory(EngineJson.read(info, EngineModel.SystemInfo.class)))
        .hasToString(directory);
  }
}
