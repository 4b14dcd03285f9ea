package dev.skep.agent.docker;

import static org.assertj.core.api.Assertions.assertThat;

import dev.skep.api.tree.Tree;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;

class EngineRequestTest {
  @Test
  void a_name_cannot_begin_a_query_or_add_to_one() {
    assertThat(
            EngineRequest.delete("/images/reg:1/a@b ü?#%2F")
                .with("a", "SIGRTMIN+3")
                .with("b", "&c=")
                .target())
        .isEqualTo("/images/reg:1/a@b%20%C3%BC%3F%23%252F?a=SIGRTMIN%2B3&b=%26c%3D");
  }

  @Test
  void filters_are_json_in_the_query() {
    assertThat(EngineRequest.get("/events").withFilters(Map.of("label", List.of("a=b"))).target())
        .isEqualTo("/events?filters=%7B%22label%22:%5B%22a%3Db%22%5D%7D");
  }

  @Test
  void its_text_has_neither_login_nor_body() {
    assertThat(EngineRequest.post("/x").withLogin("secret").withBody(Tree.of("secret")))
        .hasToString("POST /x");
  }
}
