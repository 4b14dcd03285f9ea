package dev.skep.agent.docker;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class DockerImageStoreTest {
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
