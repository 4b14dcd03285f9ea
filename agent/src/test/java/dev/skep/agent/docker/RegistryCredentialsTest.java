package dev.skep.agent.docker;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.skep.agent.docker.host.HostRegistryCredentials;
import dev.skep.agent.runtime.RuntimeFailure;
import dev.skep.api.Bytes;
import dev.skep.api.value.ImageName;
import dev.skep.api.wire.docker.DockerConfigFile;
import dev.skep.api.wire.json.JsonReader;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Base64;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

class RegistryCredentialsTest {
  @TempDir private Path directory;

  @ParameterizedTest
  @CsvSource({
    "reg:5000/team/app:1, reg:5000",
    "app:1, https://index.docker.io/v1/",
    "docker.io/team/app, https://index.docker.io/v1/"
  })
  void credentialsIncludeRegistryAddressOfImage(String image, String address)
      throws RuntimeFailure {
    byte[] json = "{\"username\":\"ann\",\"password\":\"p\"}".getBytes(StandardCharsets.UTF_8);
    Bytes header = Bytes.utf8(Base64.getUrlEncoder().encodeToString(json));
    assertThat(fields(ImagePuller.authHeader(header, ImageName.of(image))))
        .isEqualTo(Map.of("username", "ann", "password", "p", "serveraddress", address));
  }

  @ParameterizedTest
  @ValueSource(strings = {"hunter2!", "aHVudGVyMg==", "bnVsbA=="})
  void errorDoesNotLeakMalformedCredentials(String header) {
    assertThatThrownBy(() -> ImagePuller.authHeader(Bytes.utf8(header), ImageName.of("app")))
        .hasMessage("invalid registry credentials; provide them again")
        .hasNoCause();
  }

  @ParameterizedTest
  @CsvSource({
    "reg:5000/app, reg:5000",
    "reg:5000/my__app, https://reg:5000/v2/",
    "app, https://index.docker.io/v1/",
    "index.docker.io/team/app, https://index.docker.io/v1/",
    "docker.io/team/app, docker.io"
  })
  void findsHostCredentialsForAnyRegistryAddressFormat(String image, String server)
      throws IOException {
    assertThat(
            fields(hostAuthHeader("{'auths':{'" + server + "':{'auth':'YW5uOnA6cQ=='}}}", image)))
        .containsEntry("username", "ann")
        .containsEntry("password", "p:q")
        .doesNotContainKey("auth");
  }

  @Test
  void prefersTokenStoredUnderExactRegistryName() throws IOException {
    String config =
        "{'auths':{'http://reg:1':{'auth':'!'},'reg:1':{'auth':'YW5uOg==','identitytoken':'t'}}}";

    assertThat(fields(hostAuthHeader(config, "reg:1/app")))
        .isEqualTo(Map.of("username", "ann", "identitytoken", "t", "serveraddress", "reg:1"));
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "",
        "{'auths':",
        "{'auths':null}",
        "{'auths':{'reg:1':{}},'credsStore':'pass'}",
        "{'auths':{'reg:1':{'auth':'YW5u'}}}",
        "{'auths':{'reg:2':{'auth':'YW5uOnA='}}}"
      })
  void returnsNoCredentialsForMalformedConfigOrOtherRegistry(String config) throws IOException {
    assertThat(hostAuthHeader(config, "reg:1/app")).isEmpty();
  }

  @Test
  void authFieldTakesPrecedenceOverStalePassword() throws IOException {
    String config = "{'auths':{'reg:1':{'auth':'YW5uOnA=','username':'bob','password':'old'}}}";

    assertThat(fields(hostAuthHeader(config, "reg:1/app")))
        .containsEntry("username", "ann")
        .containsEntry("password", "p");
  }

  @Test
  void reportsMalformedAuthField() throws IOException {
    Path file =
        Files.writeString(
            directory.resolve("config.json"), "{\"auths\":{\"reg:1\":{\"auth\":\"YW5u\"}}}");

    assertThatThrownBy(
            () -> DockerConfigFile.read(file).credentials(ImageName.of("reg:1/app").registry()))
        .hasMessage("the stored credentials for reg:1 are malformed: run docker login again");
  }

  @Test
  void dockerHubCredentialsAreNotUsedForRegistryWithUppercaseName() throws IOException {
    assertThat(hostAuthHeader("{'auths':{'docker.io':{'auth':'YW5uOnA='}}}", "MyReg/app"))
        .isEmpty();
  }

  private String hostAuthHeader(String config, String image) throws IOException {
    Path file = Files.writeString(directory.resolve("config.json"), config.replace('\'', '"'));
    return new HostRegistryCredentials(file).authHeaderFor(ImageName.of(image));
  }

  private static Map<String, String> fields(String header) {
    return JsonReader.read(
            new String(Base64.getUrlDecoder().decode(header), StandardCharsets.UTF_8))
        .stringMap();
  }
}
