package dev.skep.server.ops.encryption;

import static dev.skep.server.ops.encryption.Fixtures.KEY;
import static dev.skep.server.ops.encryption.Fixtures.PASSWORD;
import static dev.skep.server.ops.encryption.Fixtures.bytes;
import static dev.skep.server.ops.encryption.Fixtures.decrypt;
import static dev.skep.server.ops.encryption.Fixtures.encrypt;
import static dev.skep.server.ops.encryption.Fixtures.text;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.skep.api.wire.json.JsonReader;
import dev.skep.api.wire.json.JsonWriter;
import java.util.Arrays;
import java.util.Collections;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;
import org.snakeyaml.engine.v2.api.Load;
import org.snakeyaml.engine.v2.api.LoadSettings;
import org.snakeyaml.engine.v2.schema.CoreSchema;

class EncryptedFilesTest {

  @ParameterizedTest
  @ValueSource(strings = {"all.yaml", "regex.yaml", "mac-only.yaml"})
  void yamlHasTheSameValuesAsTheOutputOfSops(String file) {
    assertThat(load(decrypt(text(file))))
        .usingRecursiveComparison()
        .isEqualTo(load(text("plain.yaml")));
    assertThat(decrypt(text(file))).startsWith("password: hunter2\n").contains("\"no\"");
  }

  @Test
  void jsonHasTheSameValuesAsTheOutputOfSops() {
    assertThat(JsonWriter.compact(JsonReader.read(decrypt(text("all.json")))))
        .isEqualTo(JsonWriter.compact(JsonReader.read(text("plain.json"))));
  }

  @ParameterizedTest
  @CsvSource({"all.env,plain.env", "mac-only.env,plain.env", "all.bin,plain.bin"})
  void dotenvAndBinaryAreIdenticalToTheOutputOfSops(String file, String expected) {
    assertThat(decrypt(bytes(file))).isEqualTo(bytes(expected));
  }

  @ParameterizedTest
  @ValueSource(strings = {"all.yaml", "all.json", "all.env", "all.bin"})
  void acceptsWindowsLineEndings(String file) {
    assertThat(decrypt(text(file).replace("\n", "\r\n"))).isEqualTo(decrypt(text(file)));
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          all.yaml      | (?m)^user:.*\\n                | ''
          all.yaml      | (?m)^user:.*                   | 'user: root'
          all.yaml      | (?m)^user:                     | 'other:'
          all.yaml      | '- text'                       | '- changed'
          all.yaml      | 'lastmodified: "2'             | 'lastmodified: "1'
          regex.yaml    | 'user: admin'                  | 'user: root'
          mac-only.yaml | (?m)^password:.*               | 'password: chosen'
          mac-only.yaml | 'mac_only_encrypted: true'     | ''
          all.json      | '"text"'                       | '"changed"'
          all.json      | '"user":.*'                    | ''
          all.env       | (?m)^user=.*                   | ''
          all.env       | public_unencrypted=a           | public_unencrypted=b
          all.bin       | '"data": ".*"'                 | '"data": "chosen"'
          all.bin       | GCM,data:                      | GCM,data:AAAA
          """)
  void rejectsModifiedSopsFile(String file, String pattern, String replacement) {
    assertRejected(text(file).replaceFirst(pattern, replacement).getBytes(UTF_8), "MAC mismatch");
  }

  @Test
  void macOnlyEncryptedAllowsChangesToUnencryptedValues() {
    assertThat(decrypt(text("mac-only.yaml").replace("user: admin", "user: root")))
        .contains("user: root", PASSWORD);
  }

  @ParameterizedTest
  @CsvSource({
    "unsupported.ini,INI format",
    "documents.yaml,several YAML documents",
    "groups.yaml,key groups",
    "groups.env,key groups"
  })
  void rejectsUnsupportedSopsFeatures(String file, String reason) {
    assertRejected(bytes(file), reason);
  }

  @Test
  void boundsTheStructureOfYaml() {
    String file = text("all.yaml");
    assertRejected(
        ("a: " + "[".repeat(101) + "]".repeat(101) + "\n" + file).getBytes(UTF_8), "depth");
    assertRejected(("a: &a [*a]\n" + file).getBytes(UTF_8), "damaged");
    assertRejected(("? " + "k".repeat(5000) + "\n: v\n" + file).getBytes(UTF_8), "shorter keys");
  }

  @Test
  void rejectsEveryTruncationAndChangeOfAnAgeFile() throws Exception {
    byte[] file = encrypt(PASSWORD, KEY);
    assertThat(decrypt(file)).asString(UTF_8).isEqualTo(PASSWORD);
    for (int i = "age-encryption.org/v1".length(); i < file.length; i++) {
      assertRejected(Arrays.copyOf(file, i), "encrypt");
      byte[] changed = file.clone();
      changed[i] = (byte) (changed[i] ^ 0x10);
      assertRejected(changed, "encrypt");
    }
  }

  @Test
  void rejectsAgeFileWithoutItsLastChunk() throws Exception {
    byte[] file = encrypt("x".repeat(64 * 1024 + 1), KEY);
    // The last chunk has one byte of content and a 16-byte tag.
    assertRejected(Arrays.copyOf(file, file.length - 17), "damaged");
  }

  @Test
  void boundsTheNumberOfRecipients() throws Exception {
    AgeKey[] keys = Collections.nCopies(AgeFile.MAX_RECIPIENTS + 1, KEY).toArray(AgeKey[]::new);
    assertRejected(encrypt(PASSWORD, keys), "fewer keys");
  }

  private static void assertRejected(byte[] file, String reason) {
    assertThatThrownBy(() -> decrypt(file))
        .isInstanceOf(DecryptionException.class)
        .hasMessageContaining(reason)
        .hasMessageNotContaining(PASSWORD)
        .hasNoCause();
  }

  private static Object load(String yaml) {
    return new Load(LoadSettings.builder().setSchema(new CoreSchema()).build())
        .loadFromString(yaml);
  }
}
