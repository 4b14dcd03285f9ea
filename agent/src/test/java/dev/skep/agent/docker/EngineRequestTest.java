package dev.skep.agent.docker;

import static org.assertj.core.api.Assertions.assertThat;

import dev.skep.api.wire.json.Tree;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;

class EngineRequestTest {
  @Test
  void escapesPathAndQueryParameters() {
    assertThat(
            EngineRequest.delete("/images/reg:1/a@b ü?#%2F")
                .withParameter("a", "SIGRTMIN+3")
                .withParameter("b", "&c=")
                .target())
        .isEqualTo("/images/reg:1/a@b%20%C3%BC%3F%23%252F?a=SIGRTMIN%2B3&b=%26c%3D");
  }

  @Test
  void encodesFiltersAsJsonQueryParameter() {
    assertThat(EngineRequest.get("/events").withFilters(Map.of("label", List.of("a=b"))).target())
        .isEqualTo("/events?filters=%7B%22label%22:%5B%22a%3Db%22%5D%7D");
  }

  @Test
  void toStringOmitsCredentialsAndBody() {
    assertThat(EngineRequest.post("/x").withRegistryAuth("secret").withBody(Tree.of("secret")))
        .hasToString("POST /x");
  }
}
