package dev.skep.agent.files;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.skep.agent.Tasks;
import dev.skep.agent.runtime.RuntimeFailure;
import dev.skep.api.model.ContainerSpec;
import dev.skep.api.model.ContainerSpec.Mount;
import dev.skep.api.model.Node;
import dev.skep.api.wire.agent.AssignedTask;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class PlaceholderExpanderTest {
  private static final Node.Description HOST = Tasks.HOST;

  @ParameterizedTest
  @CsvSource(
      quoteCharacter = '$',
      value = {
        "plain, plain",
        "{{.Service.Name}}, web",
        "{{ .Service.Name }}-{{.Task.Slot}}, web-3",
        "{{.Node.Hostname}}/{{.Node.Platform.OS}}/{{.Node.Platform.Architecture}},"
            + " host1/linux/x86_64",
        "{{.Service.Labels.tier}}, front",
        "{{index .Service.Labels \"tier\"}}, front",
        "[{{index .Service.Labels \"none\"}}], []",
        "{{\"{{.Task.ID}}\"}}, {{.Task.ID}}",
      })
  void expandsSwarmPlaceholders(String template, String expected) throws Exception {
    assertThat(expand(Tasks.task(3, container -> container.hostname(template))).hostname())
        .isEqualTo(expected);
  }

  @Test
  void expandsIdsAndNamesOfTask() throws Exception {
    AssignedTask task =
        Tasks.task(
            3,
            container ->
                container.env(
                    List.of("A={{.Task.ID}} {{.Task.Name}} {{.Node.ID}} {{.Service.ID}}")));

    assertThat(expand(task).env())
        .containsExactly(
            "A=" + task.id() + " " + task.name() + " " + Tasks.NODE + " " + task.service());
  }

  @Test
  void expandsOnlyValuesOfEnvironmentVariables() throws Exception {
    assertThat(
            expand(
                    Tasks.task(
                        1,
                        container ->
                            container.env(List.of("{{x}}={{.Task.Slot}}", "{{.Task.Slot}}", "Y="))))
                .env())
        .containsExactly("{{x}}=1", "{{.Task.Slot}}", "Y=");
  }

  @Test
  void expandsMountsAndTheirOptions() throws Exception {
    Mount mount =
        Mount.of(Mount.Type.VOLUME, "data-{{.Task.Slot}}", "/data/{{.Service.Name}}", false)
            .withVolumeLabels(Map.of("slot", "{{.Task.Slot}}"))
            .withVolumeDriver("local")
            .withVolumeOptions(Map.of("o", "{{.Node.Hostname}}"));

    Mount expanded =
        expand(Tasks.task(2, container -> container.mounts(List.of(mount)))).mounts().getFirst();

    assertThat(expanded.source()).isEqualTo("data-2");
    assertThat(expanded.target()).isEqualTo("/data/web");
    assertThat(expanded.volumeLabels()).containsEntry("slot", "2");
    assertThat(expanded.volumeOptions()).containsEntry("o", "host1");
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      quoteCharacter = '$',
      value = {
        "{{.Task.Nmae}}       | hostname: {{.Task.Nmae}} is not supported; supported placeholders"
            + " are .Node.Hostname,",
        "{{- .Task.Name }}    | hostname: {{- .Task.Name}} is not supported",
        "{{.Service.Labels.x}} | hostname: {{.Service.Labels.x}} refers to a label that the",
        "{{.Task.Name}        | hostname: a \"{{\" has no closing \"}}\"",
      })
  void rejectsInvalidPlaceholder(String template, String error) {
    assertThatThrownBy(() -> expand(Tasks.task(1, container -> container.hostname(template))))
        .isInstanceOf(RuntimeFailure.Rejected.class)
        .hasMessageStartingWith(error);
  }

  private static ContainerSpec expand(AssignedTask task) throws RuntimeFailure.Rejected {
    return new PlaceholderExpander(task, HOST).expand(task.spec().container());
  }

  @Test
  void rejectsAValueThatIsInvalidOnlyOnThisNode() {
    AssignedTask task =
        Tasks.task(1, container -> container.hostname("a".repeat(60) + "{{.Node.Hostname}}"));

    assertThatThrownBy(() -> new PlaceholderExpander(task, HOST).expandAndValidate(task.spec()))
        .hasMessageContainingAll("after template expansion", "longer than 64 characters");
  }
}
