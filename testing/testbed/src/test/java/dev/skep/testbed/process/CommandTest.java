package dev.skep.testbed.process;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.time.Duration;
import java.util.Map;
import org.junit.jupiter.api.Test;

class CommandTest {
  @Test
  void passesStdinAndCapturesStdoutStderrAndExitCode() {
    ExecResult result =
        Command.of("sh", "-c", "cat; echo oops >&2; exit 3").withInput("hello\n").run();
    assertThat(result.text()).isEqualTo("hello");
    assertThat(result.stderr()).isEqualTo("oops\n");
    assertThat(result.exitCode()).isEqualTo(3);
    assertThatThrownBy(result::orThrow).hasMessageContaining("exited with code 3: oops");
  }

  @Test
  void extendsEnvironmentAndUnsetsDockerHostAndProxyVariables() {
    ProcessBuilder builder =
        Command.of("true").withEnvironment(Map.of("COLOUR", "red")).processBuilder();
    assertThat(builder.environment())
        .containsEntry("COLOUR", "red")
        .doesNotContainKeys("DOCKER_HOST", "http_proxy", "HTTPS_PROXY");
  }

  @Test
  void killsAndReportsCommandOnTimeout() {
    assertThatThrownBy(() -> Command.of("sleep", "60").run(Duration.ofMillis(50)))
        .hasMessage("`sleep 60` did not exit within PT0.05S");
  }
}
