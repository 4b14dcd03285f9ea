package dev.skep.agent.files;

import static dev.skep.agent.Tasks.file;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.junit.jupiter.api.Assertions.assertTimeoutPreemptively;

import dev.skep.agent.Tasks;
import dev.skep.agent.runtime.RuntimeFailure;
import dev.skep.api.Bytes;
import dev.skep.api.model.ContainerSpec.FileReference;
import dev.skep.api.model.Node;
import dev.skep.api.wire.agent.AssignedTask;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Tests template expansion in secrets and configs. */
class PayloadTemplatesTest {
  private static final Node.Description HOST = Tasks.HOST;
  private static final FileReference CONFIG = file("conf", "/etc/conf", "0", "0", 0444);

  private static final AssignedTask TASK =
      Tasks.task(
          3,
          container ->
              container
                  .env(List.of("LEVEL=debug", "SLOT={{.Task.Slot}}", "PRICE=$5"))
                  .secrets(List.of(file("key", "key", "0", "0", 0444)))
                  .configs(List.of(CONFIG, file("other", "/etc/other", "0", "0", 0444))));

  private static String expand(FileReference file, String text) throws RuntimeFailure.Rejected {
    Map<String, Bytes> contents =
        Map.of(
            "digest-conf", Bytes.utf8(text),
            "digest-key", Bytes.utf8("hunter2 {{.Task.Slot}}"),
            "digest-other", Bytes.utf8("x"));
    Bytes expanded =
        new PayloadTemplates(TASK, HOST, contents).expand(file, "config conf", Bytes.utf8(text));
    return new String(expanded.toArray(), java.nio.charset.StandardCharsets.UTF_8);
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      quoteCharacter = '$',
      value = {
        "name={{.Service.Name}} host={{.Node.Hostname}} | name=web host=host1",
        "level={{env \"LEVEL\"}} slot={{ env `SLOT` }} | level=debug slot=3",
        "none=[{{env \"MISSING\"}}] | none=[]",
        "key={{secret \"key\"}} | key=hunter2 {{.Task.Slot}}",
        "other={{config \"/etc/other\"}} | other=x",
      })
  void expandsPlaceholdersLikeSwarm(String template, String expected) throws Exception {
    assertThat(expand(CONFIG.asTemplate(), template)).isEqualTo(expected);
  }

  @Test
  void valuesMayContainSpecialCharacters() throws Exception {
    assertThat(expand(CONFIG.asTemplate(), "{{env \"PRICE\"}}")).isEqualTo("$5");
  }

  @Test
  void leavesNonTemplateContentUnchanged() throws Exception {
    assertThat(expand(CONFIG, "{{.Service.Name}} {{if}}")).isEqualTo("{{.Service.Name}} {{if}}");
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      quoteCharacter = '$',
      value = {
        "{{secret \"hunter2\"}} | column 1: the placeholder references a secret target not found in"
            + " the service;",
        "x{{config \"hunter2\"}} | column 2: the placeholder references a config target not found"
            + " in the service;",
        "{{if .hunter2}} | column 1: the placeholder is not supported; supported placeholders are"
            + " .Node.Hostname,",
        "{{.Service.Labels.hunter2}} | column 1: the placeholder refers to a label that the"
            + " service",
        "{{.hunter2 | column 1: the placeholder has no closing \"}}\"",
        "{{ hunter2\"}} | column 1: the placeholder has no closing \"}}\"",
        "{{ hunter2 } }} | column 1: the placeholder has no closing \"}}\"",
      })
  void reportsPlaceholderPositionWithoutLeakingContent(String template, String message) {
    assertThatThrownBy(() -> expand(CONFIG.asTemplate(), "a: {{.Task.Slot}}\nb: \n" + template))
        .isInstanceOf(RuntimeFailure.Rejected.class)
        .hasMessageStartingWith("config conf, line 3, " + message)
        .hasMessageNotContaining("hunter2");
  }

  @Test
  void rejectsLongUnclosedPlaceholderQuickly() {
    String unclosed = "{{" + " ".repeat(500_000);
    assertTimeoutPreemptively(
        Duration.ofSeconds(10),
        () ->
            assertThatThrownBy(() -> expand(CONFIG.asTemplate(), unclosed))
                .isInstanceOf(RuntimeFailure.Rejected.class));
    assertTimeoutPreemptively(
        Duration.ofSeconds(10),
        () ->
            assertThatThrownBy(() -> expand(CONFIG.asTemplate(), "{{ ".repeat(200_000)))
                .isInstanceOf(RuntimeFailure.Rejected.class));
  }

  @Test
  void limitsSizeOfExpandedTemplate() {
    String large = "x".repeat(100_000) + "{{config \"/etc/conf\"}}".repeat(100);
    assertThatThrownBy(() -> expand(CONFIG.asTemplate(), large))
        .isInstanceOf(RuntimeFailure.Rejected.class)
        .hasMessageContaining("characters after template expansion");
  }
}
