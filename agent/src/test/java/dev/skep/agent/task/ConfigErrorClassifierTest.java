package dev.skep.agent.task;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** The error messages in this test come from Docker Engine 20.10 and runc 1.1. */
class ConfigErrorClassifierTest {
  private static final String RUNC =
      "failed to create shim task: OCI runtime create failed: runc create failed: ";

  private static final String INIT =
      RUNC + "unable to start container process: error during container init: ";

  @ParameterizedTest
  @ValueSource(
      strings = {
        RUNC + "unable to start container process: exec: \"x\": executable file not found in $PATH",
        RUNC + "sysctl \"vm.max_map_count\" is not in a separate kernel namespace: unknown",
        RUNC + "wrong rlimit value: RLIMIT_NOFILES: unknown",
        INIT + "sethostname: invalid argument: unknown",
        INIT + "open /proc/sys/net/core/rmem_max: permission denied: unknown",
        INIT + "error mounting \"/etc/hostname\" to rootfs at \"/tmp\": mount: not a directory",
        "unable to find user www-data: no matching entries in passwd file",
        "failed to initialize logging driver: invalid size: '10x'",
        "failed to initialize logging driver: max-size must be a positive number",
        "invalid --security-opt 1: \"nonew\"",
        "error gathering device information while adding custom device \"/dev/x\": no such file",
      })
  void recognizesConfigErrorsByMessage(String error) {
    assertThat(ConfigErrorClassifier.isConfigError(error)).isTrue();
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "No such image: x:1",
        "driver failed programming external connectivity on endpoint x: Bind for 0.0.0.0:80 failed:"
            + " port is already allocated",
        "failed to initialize logging driver: dial tcp 10.0.0.1:514: connect: connection refused",
        "error while mounting volume '/v/_data': failed to mount local volume: mount :/x:/v/_data:"
            + " connection refused",
        RUNC + "mkdir /run/x: no space left on device: unknown",
        RUNC + "unable to start container process: can't get final child's PID from pipe: EOF",
        "context deadline exceeded",
      })
  void transientErrorsAreNotConfigErrors(String error) {
    assertThat(ConfigErrorClassifier.isConfigError(error)).isFalse();
  }
}
