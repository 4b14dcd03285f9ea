package dev.skep.agent.docker;

import static org.assertj.core.api.Assertions.assertThat;

import com.github.dockerjava.api.model.Container;
import java.util.Map;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class PauseContainersTest {
  @ParameterizedTest
  @CsvSource({
    "skep-volume-helper-deletion-0b8f6c1e-52a7-4d3b-9c11-7e2f0a6d4b58, true",
    "shop_web.1.task, false",
    "skep-volume-helper-deletion-web.1.task, false"
  })
  void roleNeedsANameThatNoTaskCanHave(String name, boolean expected) {
    Container container =
        new Container() {
          @Override
          public String[] getNames() {
            return new String[] {"/" + name};
          }

          @Override
          public Map<String, String> getLabels() {
            return Map.of(PauseContainers.LABEL, "deletion");
          }
        };

    assertThat(PauseContainers.includes(container)).isEqualTo(expected);
  }
}
