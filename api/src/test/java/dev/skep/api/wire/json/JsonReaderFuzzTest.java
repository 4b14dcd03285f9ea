package dev.skep.api.wire.json;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import dev.skep.api.fuzz.FuzzTarget;
import java.util.List;

/** Fuzzes the parser that reads the responses of a worker's daemon and Docker Engine. */
class JsonReaderFuzzTest implements FuzzTarget {
  private static final String SECRET = "hunter2";

  @Override
  public List<byte[]> seeds() {
    return FuzzTarget.utf8(
        "{\"code\":\"not-found\",\"message\":\"" + SECRET + "\"}",
        "[{\"a\":[1,-2.5e10,true,false,null]},\"\\u00e9\\ud83d\\ude00\\n\",{}]");
  }

  @Override
  public boolean check(byte[] input) {
    Tree tree;
    try {
      tree = JsonReader.read(new String(input, UTF_8));
    } catch (IllegalArgumentException e) {
      FuzzTarget.assertOmits(e, SECRET);
      return false;
    }
    String written = JsonWriter.compact(tree);
    assertThat(JsonReader.read(new String(written.getBytes(UTF_8), UTF_8))).isEqualTo(tree);
    return true;
  }
}
