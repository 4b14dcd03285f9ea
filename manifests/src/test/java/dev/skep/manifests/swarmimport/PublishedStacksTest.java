package dev.skep.manifests.swarmimport;

import static org.assertj.core.api.Assertions.assertThat;

import dev.skep.api.Bytes;
import dev.skep.api.intent.DesiredPayload;
import dev.skep.api.intent.DesiredStack;
import dev.skep.manifests.ManifestReader;
import dev.skep.manifests.ReadOptions;
import dev.skep.manifests.ReadResult;
import dev.skep.manifests.input.Environment;
import dev.skep.manifests.input.ReferencedFiles;
import dev.skep.manifests.input.Source;
import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests the import with stacks that are typical of those published for Docker Swarm. */
class PublishedStacksTest {
  private static DesiredStack read(String stack, String text, ReferencedFiles files) {
    ReadResult result =
        ManifestReader.read(
            List.of(new Source(stack, text)),
            Environment.of(Map.of()),
            files,
            ReadOptions.of(stack, "/"));
    assertThat(result).as("%s", result.problems()).isInstanceOf(ReadResult.Accepted.class);
    return ((ReadResult.Accepted) result).stack();
  }

  private static String text(@Nullable Bytes content) {
    return new String(Objects.requireNonNull(content).toArray(), StandardCharsets.UTF_8);
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "agent-on-each-node",
        "files-of-a-server",
        "forge",
        "jobs",
        "monitoring",
        "proxy",
        "shop",
        "volume-for-each-slot"
      })
  void importedStackMatchesDeployedStack(String name) throws IOException {
    String original;
    try (InputStream in = PublishedStacksTest.class.getResourceAsStream(name + ".yml")) {
      original = new String(Objects.requireNonNull(in).readAllBytes(), StandardCharsets.UTF_8);
    }
    DesiredStack deployed = read(name, original, FakeSwarm.FILES);

    Map<String, Bytes> directory = new FakeSwarm().deploy(name, original).importDirectory();

    DesiredStack imported =
        read(
            name,
            text(directory.get(name + "/stack.yml")),
            (path, _) -> Objects.requireNonNull(directory.get(name + path)));
    assertThat(imported.services()).isEqualTo(deployed.services());
    assertThat(imported.networks()).isEqualTo(deployed.networks());
    assertThat(imported.configs()).isEqualTo(deployed.configs());
    assertThat(imported.secrets().stream().map(DesiredPayload::name))
        .isEqualTo(deployed.secrets().stream().map(DesiredPayload::name).toList());
    assertThat(text(directory.get(ImportDirectory.REPORT))).contains("Everything was imported.");
  }
}
