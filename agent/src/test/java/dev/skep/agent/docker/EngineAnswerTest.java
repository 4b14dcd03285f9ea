package dev.skep.agent.docker;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.skep.api.tree.Tree;
import java.io.ByteArrayInputStream;
import java.io.EOFException;
import java.io.IOException;
import java.net.ProtocolException;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

class EngineAnswerTest {
  @Test
  void objects_end_at_their_own_brace_with_or_without_a_line_between() throws IOException {
    assertThat(objects("{'a':'}\\'ü'}{'b':{},'a':'{\\\\'}\r\n{'a':null}\n"))
        .extracting(object -> object.at("a").text())
        .containsExactly("}\"ü", "{\\", "");
  }

  @Test
  void a_stream_that_breaks_off_has_not_ended_well() {
    assertThatThrownBy(() -> objects("{}{'a':")).isInstanceOf(EOFException.class);
  }

  @Test
  void an_object_has_a_bound() {
    assertThatThrownBy(() -> objects("{'" + "a".repeat(9_000_000)))
        .isInstanceOf(ProtocolException.class);
  }

  private static List<Tree> objects(String stream) throws IOException {
    List<Tree> objects = new ArrayList<>();
    byte[] bytes = stream.replace('\'', '"').getBytes(StandardCharsets.UTF_8);
    EngineAnswer.objects(new ByteArrayInputStream(bytes), objects::add);
    return objects;
  }
}
