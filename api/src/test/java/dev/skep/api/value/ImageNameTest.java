package dev.skep.api.value;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class ImageNameTest {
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
}
