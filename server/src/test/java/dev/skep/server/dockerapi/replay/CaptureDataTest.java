package dev.skep.server.dockerapi.replay;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Checks that the recorded Docker results are complete and safe to publish. */
class CaptureDataTest {
  private static final Pattern PRIVATE_DATA =
      Pattern.compile(
          String.join(
              "|",
              "(?<![\\w.])/(home|Users|work|tmp)/[\\w.-]+",
              "PRIVATE KEY",
              "SWMKEY-1-(?!A{6})[\\w+/]{43}",
              "\\w@[a-z-]+\\.[a-z]{2,}",
              "\"Hostname\": \"(?!node-00\\d\"|[^\"]*\\{\\{)[^\"]+\", \"Platform\"",
              "\"Https?Proxy\": \"[^\"]"));

  @Test
  void allCapturesArePresent() throws IOException {
    List<String> names = Capture.readAll().stream().map(Capture::name).toList();
    assertThat(names)
        .hasSize(456)
        .containsAll(ReplaySetup.readTable("accepted.txt").keySet())
        .containsAll(ReplaySetup.readTable("excluded.txt").keySet());
  }

  @ParameterizedTest
  @ValueSource(strings = {"src/test/data/engine-captures", "../manifests/src/test/data"})
  void recordingsContainNoLocalPathsHostNamesOrKeys(Path directory) throws IOException {
    try (Stream<Path> files = Files.walk(directory)) {
      for (Path file : files.filter(Files::isRegularFile).toList()) {
        assertThat(PRIVATE_DATA.matcher(Files.readString(file)).results().map(MatchResult::group))
            .as(file.toString())
            .isEmpty();
      }
    }
  }
}
