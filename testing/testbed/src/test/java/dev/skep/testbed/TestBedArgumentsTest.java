package dev.skep.testbed;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.skep.testbed.TestBedArguments.UsageException;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class TestBedArgumentsTest {
  private static TestBedArguments parse(String line) {
    return TestBedArguments.parse(line.isEmpty() ? List.of() : List.of(line.split(" ")));
  }

  @Test
  void defaultsToThreeHostsWithEnginesAndRegistry() {
    TestBedArguments defaults = parse("up");
    assertThat(defaults.hosts()).isEqualTo(3);
    assertThat(defaults.engines()).isEqualTo(Engines.INSTALLED);
    assertThat(defaults.registry()).isTrue();
    TestBedArguments custom =
        parse("up --hosts 5 --engines none --no-registry --disks 8 --dir /tmp/b");
    assertThat(custom.hosts()).isEqualTo(5);
    assertThat(custom.engines()).isEqualTo(Engines.NONE);
    assertThat(custom.registry()).isFalse();
    assertThat(custom.diskMebibytes()).isEqualTo(8);
    assertThat(custom.directory()).contains(Path.of("/tmp/b"));
  }

  @Test
  void execPassesTrailingOptionsToCommand() {
    TestBedArguments arguments = parse("exec --dir /tmp/b node-2 docker run --dir x");
    assertThat(arguments.host()).isEqualTo("node-2");
    assertThat(arguments.operands()).containsExactly("docker", "run", "--dir", "x");
    assertThat(arguments.directory()).contains(Path.of("/tmp/b"));
  }

  @ParameterizedTest
  @ValueSource(
      strings = {"", "kill", "exec node-1", "up now", "up --hosts", "up --hosts many", "up --fast"})
  void rejectsMissingUnknownOrExtraArguments(String line) {
    assertThatThrownBy(() -> parse(line)).isInstanceOf(UsageException.class);
  }
}
