package dev.skep.api.validation.rules;

import static org.assertj.core.api.Assertions.assertThat;

import dev.skep.api.model.ContainerSpec;
import dev.skep.api.model.ContainerSpec.Mount;
import dev.skep.api.model.ServiceSpec;
import dev.skep.api.state.Samples;
import java.util.List;
import java.util.Map;
import java.util.function.UnaryOperator;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class TemplateRulesTest {
  private static List<String> check(String label, UnaryOperator<ContainerSpec> change) {
    ServiceSpec spec = Samples.spec("web", 1).withLabels(Map.of("x", label));
    ServiceSpec changed =
        spec.withTask(spec.task().withContainer(change.apply(spec.task().container())));
    return ServiceRules.check(changed).stream().map(Violation::manifestMessage).toList();
  }

  private static Mount volume(String name, String target) {
    return Mount.of(Mount.Type.VOLUME, name, target, false).withVolumeDriver("local");
  }

  @ParameterizedTest
  @CsvSource({
    "a b, data{{.Service.Labels.x}}, /data, volume name 'dataa b'",
    "-a, {{.Service.Labels.x}}, /data, volume name '-a'",
    "data, data, {{.Service.Labels.x}}, must start with '/'",
    "/, data, {{.Service.Labels.x}}, cannot mount at '/'",
    "/other, data, {{.Service.Labels.x}}, duplicate mount point /other",
  })
  void expandedMountFollowsTheRulesOfALiteral(
      String label, String name, String target, String error) {
    assertThat(
            check(
                label,
                it -> it.withMounts(List.of(volume("other", "/other"), volume(name, target)))))
        .singleElement()
        .asString()
        .contains(error);
  }

  @Test
  void acceptsValuesThatOnlyTheNodeKnows() {
    Mount mount =
        volume("{{.Node.Platform.OS}}-{{.Node.Hostname}}-{{.Task.Slot}}", "/{{.Task.ID}}");
    assertThat(check("", it -> it.withMounts(List.of(mount)).withHostname("{{.Task.Name}}")))
        .isEmpty();
  }

  @Test
  void limitsTheExpandedHostname() {
    assertThat(check("a".repeat(65), it -> it.withHostname("{{.Service.Labels.x}}")))
        .singleElement()
        .asString()
        .contains("longer than 64 characters");
  }

  @Test
  void limitsTheTotalSizeOfInsertedValues() {
    String label = "a".repeat(TemplateRules.MAX_INSERTED_CHARACTERS / 2 + 1);
    assertThat(
            check(
                label,
                it -> it.withEnv(List.of("A={{.Service.Labels.x}}", "B={{.Service.Labels.x}}"))))
        .singleElement()
        .asString()
        .contains("expand to more than");
  }
}
