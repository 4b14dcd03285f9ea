package dev.skep.manifests;

import static dev.skep.manifests.TestManifests.stack;
import static org.assertj.core.api.Assertions.assertThat;

import dev.skep.api.Bytes;
import dev.skep.manifests.input.Inputs;
import dev.skep.manifests.input.Source;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class IncludedVariablesTest {
  @ParameterizedTest
  @ValueSource(strings = {"sub/a.yml", "{path: sub/a.yml, env_file: sub/.env}"})
  void inputsHaveOnlyTheVariablesThatAreUsed(String include) {
    Inputs client =
        new Inputs(
            Map.of("MAJOR", "1", "TOKEN", "hunter2"),
            Map.of(
                "/w/sub/a.yml", Bytes.utf8("services: {a: {image: 'a:$TAG'}}"),
                "/w/sub/.env", Bytes.utf8("TAG=$MAJOR.5\nPASSWORD=hunter2\nCOPY=$TOKEN\n")));
    List<Source> sources = List.of(new Source("f.yml", "include: [" + include + "]"));
    ReadOptions options = ReadOptions.of("s", "/w");

    Inputs sent = ManifestReader.read(sources, client, client, options).inputs();

    assertThat(sent.variables()).doesNotContainValue("hunter2");
    assertThat(sent.omitsContent("/w/sub/.env")).isTrue();
    assertThat(stack(ManifestReader.read(sources, sent, sent, options)).services())
        .map(service -> service.task().container().image())
        .containsExactly("a:1.5");
  }
}
