package dev.skep.api.value;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

class ImageNameTest {
  private static final String HEX =
      "0123456789abcdef0123456789abcdef0123456789abcdef0123456789abcdef";

  @ParameterizedTest
  @CsvSource({
    "nginx, nginx:latest",
    "library/nginx:1, nginx:1",
    "docker.io/library/nginx:1, nginx:1",
    "docker.io/team/app:1, team/app:1",
    "nginx:1@sha256:ab, nginx@sha256:ab",
    "reg:5000/library/nginx, reg:5000/library/nginx:latest"
  })
  void normalizesNameLikeDockerEngine(String input, String expected) {
    assertThat(ImageName.of(input).normalized()).isEqualTo(expected);
  }

  @ParameterizedTest
  @CsvSource({
    "app, docker.io",
    "example.com, docker.io",
    "app:5000, docker.io",
    "team/app, docker.io",
    "index.docker.io/team/app, docker.io",
    "docker.io/example.com/app, docker.io",
    "docker.io/localhost/app, docker.io",
    "MyReg/app, MyReg",
    "localhost/app, localhost",
    "reg:5000/app:1, reg:5000",
    "docker.io.example.com/app, docker.io.example.com",
    "[::1]:5000/app, [::1]:5000"
  })
  void registryFollowsDockerRulesBeforeAndAfterNormalization(String text, String registry) {
    assertThat(ImageName.of(text).registry()).hasToString(registry);
    assertThat(ImageName.of(ImageName.parse(text)).registry()).hasToString(registry);
    assertThat(ImageName.of(ImageName.of(text).normalized()).registry()).hasToString(registry);
  }

  @ParameterizedTest
  @CsvSource({
    "nginx, nginx:latest",
    "nginx:1.27, nginx:1.27",
    "library/nginx, nginx:latest",
    "library/a/b, library/a/b:latest",
    "docker.io/library/nginx:1, nginx:1",
    "docker.io/a/b, a/b:latest",
    "index.docker.io/a/b, a/b:latest",
    "reg.local:5000/a/b:c, reg.local:5000/a/b:c",
    "localhost/a, localhost/a:latest",
    "a__b/c--d:V_1, a__b/c--d:V_1",
    "docker.io/a/b@sha256:" + HEX + ", a/b@sha256:" + HEX,
    "a:1@sha256:" + HEX + ", a:1@sha256:" + HEX,
    HEX + ", " + HEX
  })
  void parseReturnsStoredForm(String text, String expected) {
    assertThat(ImageName.parse(text)).isEqualTo(expected);
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "",
        "Nginx",
        "MyReg/App",
        "My_Reg/app",
        "a b",
        "a:",
        "a@",
        "/a",
        "a/",
        "a//b",
        "a:b:c",
        "-a",
        "a__b/c-_d",
        "a@sha256:1",
        "a@sha512:" + HEX,
        "a@md5:" + HEX,
        "http://x/y"
      })
  void parseRejectsInvalidReference(String text) {
    assertThatIllegalArgumentException()
        .isThrownBy(() -> ImageName.parse(text))
        .withMessageStartingWith("invalid image reference '" + text + "': ");
  }

  @Test
  void parseRejectsLongName() {
    assertThatIllegalArgumentException()
        .isThrownBy(() -> ImageName.parse("a/".repeat(100_000) + "a"))
        .withMessage("an image name can have at most 255 characters");
  }
}
