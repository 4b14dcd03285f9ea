package dev.skep.agent.docker;

import static org.assertj.core.api.Assertions.assertThat;

import dev.skep.agent.task.ConfigErrorClassifier;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class EngineErrorsTest {
  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          "/run --pw a": stat /run --pw a: no such file or directory: unknown | "/run ***": no such file or directory
          "run --pw a": executable file not found in $PATH | "run ***": executable file not found in $PATH
          "KEY=a run": executable file not found in $PATH | "KEY=***": executable file not found in $PATH
          "/run\\na": stat /run a: permission denied | "/run ***": permission denied
          "/run \\"a\\"": stat /run "a": a new reason | "/run ***"
          "/run": stat /run: no such file or directory: unknown | "/run": stat /run: no such file or directory: unknown
          """)
  void hidesArgumentsInTheNameOfAnExecutable(String error, String expected) {
    String prefix = "unable to start container process: exec: ";

    assertThat(new EngineApiException(400, prefix + error).getMessage())
        .endsWith(prefix + expected)
        .matches(ConfigErrorClassifier::isConfigError);
  }

  @ParameterizedTest
  @CsvSource({
    "error looking up volume plugin nas: plugin nas:latest found but disabled, docker plugin",
    "privileged mode is incompatible with user namespaces, userns_mode: host",
    "authorization denied by plugin opa: request rejected, authorization-plugins"
  })
  void addsTheRemedyForASettingOfTheEngine(String error, String remedy) {
    assertThat(new EngineApiException(500, error)).hasMessageContainingAll(error, remedy);
  }

  @Test
  void hidesMountCredentials() {
    assertThat(new EngineApiException(500, "data: addr=nas,password=a"))
        .hasMessageEndingWith("data: addr=nas,password=***");
  }
}
