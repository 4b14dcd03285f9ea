package dev.skep.agent.docker;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.skep.agent.runtime.RegistryCredentials;
import dev.skep.agent.runtime.RuntimeFailure;
import dev.skep.api.Bytes;
import dev.skep.api.value.ImageName;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Base64;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

@Timeout(120)
class ImagePullerTest {
  private static final ImageName APP = ImageName.of("registry.example:5000/team/app:1");
  private static final List<RegistryCredentials> CREDENTIALS =
      List.of(
          new RegistryCredentials(
              Bytes.utf8(
                  Base64.getUrlEncoder()
                      .encodeToString(
                          "{\"identitytoken\":\"old\"}".getBytes(StandardCharsets.UTF_8))),
              "an old login"));

  @TempDir private Path directory;
  private FakeEngine fake;
  private DockerEngine engine;

  @BeforeEach
  void start() throws IOException {
    fake = new FakeEngine(directory.resolve("docker.sock"));
    engine = new DockerEngine(fake.address(), DockerEngine.Timeouts.defaults());
    fake.stub("X-Registry-Auth", 404, "{\"message\":\"the login has expired\"}");
  }

  @AfterEach
  void stop() throws IOException {
    engine.close();
    fake.close();
  }

  @Test
  void retriesAnonymouslyWhenCredentialsAreRejected() throws Exception {
    fake.stub("/create", 200, "{\"status\":\"Download complete\"}");
    new ImagePuller(engine).pullImage(APP, CREDENTIALS);
  }

  @Test
  void triesNoOtherLoginAfterTheDiskHasFilledUp() {
    List<String> attempts = new ArrayList<>();
    assertThatThrownBy(() ->
            RegistryCredentials.tryEach(
                CREDENTIALS,
                login -> {
                  attempts.add(login.isPresent() ? "login" : "anonymous");
                  throw new RuntimeFailure.Rejected("write /blob: no space left on device");
                }))
        .hasMessageContaining("no space left");
    assertThat(attempts).containsExactly("login");
  }

  @Test
  void helperImageIsNotPulledOntoAFullDisk() {
    fake.stub("/json", 404, "{\"message\":\"no such image\"}");
    fake.stub("/prune", 200, "{}");
    assertThatThrownBy(() ->
            new DockerContainerRunner(engine, () -> true, Map::of)
                .pullIfMissing("restic:1", List.of()))
        .hasMessageContaining("does not fit");
  }

  @Test
  void reportsFirstErrorWhenBothAttemptsFail() {
    fake.stub("/create", 404, "{\"message\":\"no basic auth credentials\"}");
    assertThatThrownBy(() -> new ImagePuller(engine).pullImage(APP, CREDENTIALS))
        .isInstanceOf(RuntimeFailure.Rejected.class)
        .hasMessageEndingWith("the login has expired (with an old login)");
  }
}
