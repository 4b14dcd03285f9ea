package dev.skep.cli.command.image;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.skep.api.Bytes;
import dev.skep.cli.command.base.CliException;
import dev.skep.manifests.ManifestReader;
import dev.skep.manifests.ReadOptions;
import dev.skep.manifests.ReadResult;
import dev.skep.manifests.input.Inputs;
import dev.skep.manifests.input.Source;
import java.nio.file.FileSystems;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class BuildPlannerTest {
  private static final Inputs INPUTS =
      new Inputs(
          Map.of("SET", "yes"),
          Map.of("/p/sub/base.yml", Bytes.utf8("services: {base: {build: {args: [A=1]}}}")));

  private static ReadResult.Accepted read(String services) {
    ReadResult result =
        ManifestReader.read(
            List.of(new Source("c.yml", "services: {" + services + "}")),
            INPUTS,
            INPUTS,
            ReadOptions.of("s", "/p"));
    assertThat(result.problems()).isEmpty();
    return (ReadResult.Accepted) result;
  }

  private static BuildPlan plan(String service, String... architectures) {
    return new BuildPlanner(Set.of(architectures), INPUTS, FileSystems.getDefault())
        .plan(
            Objects.requireNonNull(read("web: {" + service + "}").services().get("s_web")).value());
  }

  @Test
  void translatesKeysToOptions() {
    assertThat(
            plan(
                    "build: {context: app, dockerfile: D, args: [A=1, SET, UNSET], target: t, labels: [l=v], no_cache: true}",
                    "arm64")
                .arguments())
        .containsExactly(
            "--platform=linux/arm64",
            "--build-arg=A=1",
            "--build-arg=SET=yes",
            "--target=t",
            "--label=l=v",
            "--no-cache=true",
            "--file=/p/app/D",
            "/p/app");
  }

  @Test
  void extendedServiceKeepsItsDirectoryAndMergesArguments() {
    assertThat(
            plan("extends: {file: sub/base.yml, service: base}, build: {args: {B: 2}}", "amd64")
                .arguments())
        .contains("--build-arg=A=1", "--build-arg=B=2")
        .endsWith("/p/sub");
  }

  @Test
  void selectsOnePlatformOfTheNodes() {
    assertThat(plan("build: {platforms: [linux/arm64/v8, linux/amd64]}", "amd64").architecture())
        .isEqualTo("amd64");
    assertThat(plan("build: {}, platform: linux/arm64", "amd64", "arm64").architecture())
        .isEqualTo("arm64");
    assertThatThrownBy(() -> plan("build: .", "amd64", "arm64"))
        .hasMessageContaining("set 'platform'");
    assertThatThrownBy(() -> plan("build: ., platform: linux/arm64", "amd64"))
        .hasMessageContaining("(linux/amd64)");
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "privileged: true",
        "args: x",
        "args: [[a]]",
        "labels: {a: [b]}",
        "context: [a]",
        "tags: a",
        "dockerfile: a, dockerfile_inline: b",
        "additional_contexts: {a: 'service:b'}"
      })
  void rejectsInvalidSectionWithItsPosition(String keys) {
    assertThatThrownBy(() -> plan("build: {" + keys + "}", "amd64"))
        .isInstanceOf(CliException.class)
        .hasMessageStartingWith("c.yml:1:");
  }

  @Test
  void servicesAndStepsWithTheSameImageUseTheBuild() {
    assertThat(
            read("a: {build: ., image: app, pre_start: [{command: x}, {image: other, command: x}]}, b: {image: app}, c: {image: db}")
                .builders())
        .containsOnlyKeys("s_a", "s_a-pre-start-1", "s_b");
  }

  @Test
  void suggestsKeyForTypo() {
    assertThatThrownBy(() -> plan("build: {dockerfle: a}", "amd64"))
        .hasMessageEndingWith("did you mean 'dockerfile'?");
  }
}
