package dev.skep.agent.docker;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.skep.agent.runtime.ImageResolver.LocalImage;
import dev.skep.agent.runtime.ImageResolver.Origin;
import dev.skep.agent.runtime.ImageResolver.RemoteImage;
import dev.skep.agent.runtime.RuntimeFailure;
import dev.skep.api.value.ImageName;
import dev.skep.api.value.RegistryName;
import dev.skep.api.wire.docker.RegistryAuth;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

@Timeout(120)
class DockerImageResolverTest {
  private static final String APP = "registry.example:5000/team/app:1";
  private static final String DISTRIBUTION_PATH = "/distribution/" + APP + "/json";

  @TempDir private Path directory;
  private FakeEngine fake;
  private DockerImageResolver images;

  @BeforeEach
  void start() throws IOException {
    fake = new FakeEngine(directory.resolve("docker.sock"));
    images = new DockerImageResolver(fake.address(), Duration.ofSeconds(60));
  }

  @AfterEach
  void stop() throws IOException {
    images.close();
    fake.close();
  }

  @Test
  void resolvesDigestAndPlatformsExcludingAttestations() throws RuntimeFailure {
    fake.stub(
        DISTRIBUTION_PATH,
        200,
        """
        {"Descriptor":{"mediaType":"x","digest":"sha256:ab","size":7},"Platforms":[
          {"architecture":"arm64","os":"linux","variant":"v8"},
          {"architecture":"arm","os":"linux","variant":"v6"},
          {"architecture":"arm","os":"linux","variant":"v7"},
          {"architecture":"amd64","os":"linux"},
          {"architecture":"unknown","os":"unknown"}]}
        """);

    assertThat(images.resolveRemote(APP, Optional.empty()))
        .isEqualTo(new RemoteImage("sha256:ab", List.of("linux/", "linux/amd64", "linux/arm64")));
  }

  @Test
  void distinguishesRegistryRejectionFromUnreachableRegistry() {
    fake.stub(DISTRIBUTION_PATH, 404, "{\"message\":\"manifest unknown\"}");
    assertThatThrownBy(() -> images.resolveRemote(APP, Optional.empty()))
        .isInstanceOf(RuntimeFailure.Rejected.class)
        .hasMessage("manifest unknown");

    fake.stub(DISTRIBUTION_PATH, 500, "{\"message\":\"no route to host\"}");
    assertThatThrownBy(() -> images.resolveRemote(APP, Optional.empty()))
        .isInstanceOf(RuntimeFailure.Unavailable.class)
        .hasMessage("no route to host");
  }

  @Test
  void timesOutWhenEngineDoesNotRespond() throws IOException {
    fake.stubRaw(DISTRIBUTION_PATH, FakeEngine.NO_RESPONSE);

    try (DockerImageResolver shortTimeoutResolver =
        new DockerImageResolver(fake.address(), Duration.ofMillis(300))) {
      assertThatThrownBy(() -> shortTimeoutResolver.resolveRemote(APP, Optional.empty()))
          .isInstanceOf(RuntimeFailure.Unavailable.class)
          .hasMessage("request timed out");
    }
  }

  @Test
  void treatsImageWithoutRepoDigestAsLocallyBuilt() throws RuntimeFailure {
    fake.stub("/images/app:1/", 200, "{\"Os\":\"linux\",\"Architecture\":\"amd64\"}")
        .stub(
            "/images/app:2/",
            200,
            "{\"Os\":\"linux\",\"Architecture\":\"amd64\",\"RepoDigests\":[\"app@sha256:ab\"]}")
        .stub("/images/app:3/", 404, "{\"message\":\"No such image\"}")
        .stub(
            "/images/mine:1/",
            200,
            "{\"Os\":\"linux\",\"Architecture\":\"amd64\",\"RepoDigests\":[\"app@sha256:ab\"]}");

    assertThat(images.findLocal("app:1")).contains(new LocalImage("", "linux/amd64", Origin.BUILT));
    assertThat(images.findLocal("app:2"))
        .contains(new LocalImage("", "linux/amd64", Origin.REGISTRY));
    assertThat(images.findLocal("app:3")).isEmpty();
    assertThat(images.findLocal("mine:1"))
        .as("the digest belongs to a different repository")
        .contains(new LocalImage("", "linux/amd64", Origin.BUILT));
  }

  @Test
  void loginFailsWithTheEnginesError() throws RuntimeFailure {
    RegistryAuth credentials = RegistryAuth.of("ann", "hunter2");
    fake.stub("/auth", 200, "{\"Status\":\"Login Succeeded\"}");
    images.verifyLogin(RegistryName.DOCKER_HUB, credentials);

    fake.stub("/auth", 401, "{\"message\":\"incorrect username or password\"}");
    assertThatThrownBy(() -> images.verifyLogin(RegistryName.DOCKER_HUB, credentials))
        .hasMessage("incorrect username or password");
  }

  @ParameterizedTest(name = "status {0}: {1}")
  @CsvSource({"200, false", "404, true", "429, true", "500, true"})
  void containerdImageMayBeLocalBuildUnlessDockerHubHasItsDigest(int status, boolean expected)
      throws RuntimeFailure {
    fake.stub("/images/app:1/", 200, "{\"Id\":\"sha256:ab\",\"RepoDigests\":[\"app@sha256:ab\"]}")
        .stub("/distribution/app@sha256:ab/json", status, "{\"message\":\"text\"}");

    assertThat(images.mayBeLocalBuild(ImageName.of("app:1"), List.of())).isEqualTo(expected);
  }
}
