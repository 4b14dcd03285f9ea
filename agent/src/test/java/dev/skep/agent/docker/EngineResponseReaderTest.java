package dev.skep.agent.docker;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.skep.api.wire.json.Tree;
import java.io.ByteArrayInputStream;
import java.io.EOFException;
import java.io.IOException;
import java.net.ProtocolException;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

class EngineResponseReaderTest {
  @Test
  void splitsJsonObjectsWithOrWithoutNewlines() throws IOException {
    assertThat(objects("{'a':'}\\'ü'}{'b':{},'a':'{\\\\'}\r\n{'a':null}\n"))
        .extracting(object -> object.at("a").text())
        .containsExactly("}\"ü", "{\\", "");
  }

  @Test
  void throwsOnTruncatedStream() {
    assertThatThrownBy(() -> objects("{}{'a':")).isInstanceOf(EOFException.class);
  }

  @Test
  void rejectsOversizedObject() {
    assertThatThrownBy(() -> objects("{'" + "a".repeat(9_000_000)))
        .isInstanceOf(ProtocolException.class);
  }

  private static List<Tree> objects(String stream) throws IOException {
    List<Tree> objects = new ArrayList<>();
    byte[] bytes = stream.replace('\'', '"').getBytes(StandardCharsets.UTF_8);
    EngineResponseReader.readObjects(new ByteArrayInputStream(bytes), objects::add);
    return objects;
  }
}
