package dev.skep.agent.docker;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.skep.agent.runtime.RuntimeFailure;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class EnginePathsTest {
  @Test
  void volumeNameIsOneSegment(@TempDir Path directory) throws Exception {
    try (FakeEngine fake = new FakeEngine(directory.resolve("docker.sock"));
        DockerEngine engine = new DockerEngine(fake.address(), DockerEngine.Timeouts.defaults())) {
      fake.stub("/volumes/", 404, "{}");

      assertThat(ExistingVolume.find(engine, "pool/a b")).isEmpty();
      assertThat(fake.takePaths()).anyMatch(path -> path.endsWith("/volumes/pool%2Fa%20b"));

      assertThatThrownBy(() -> ExistingVolume.find(engine, "."))
          .isInstanceOf(RuntimeFailure.Rejected.class)
          .hasMessageContaining("invalid name");
      assertThat(fake.takePaths()).isEmpty();
    }
  }

  @Test
  void imageReferenceKeepsItsSeparators() {
    assertThat(EnginePaths.image("[::1]:5000/team/app:1@sha256:a"))
        .isEqualTo("%5B::1%5D:5000/team/app:1@sha256:a");
  }
}
