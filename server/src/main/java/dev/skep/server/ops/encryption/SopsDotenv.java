package dev.skep.server.ops.encryption;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.nio.charset.StandardCharsets.UTF_8;

import dev.skep.api.wire.json.Tree;
import java.io.ByteArrayOutputStream;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/** Decrypts the dotenv format of SOPS, in which the metadata is flattened into variables. */
final class SopsDotenv {
  private static final String METADATA_PREFIX = SopsCipher.METADATA_KEY + "_";

  private SopsDotenv() {}

  static byte[] decrypt(String text, List<AgeKey> keys) {
    // SOPS ends the file with a line feed, so a carriage return there was added by Git.
    String normalized = text.endsWith("\r\n") ? text.replace("\r\n", "\n") : text;
    Map<String, String> metadata = new HashMap<>();
    List<String> lines = new ArrayList<>();
    for (String line : normalized.split("\n", -1)) {
      if (line.startsWith(METADATA_PREFIX)) {
        metadata.put(name(line).substring(METADATA_PREFIX.length()), value(line));
      } else if (!line.isEmpty()) {
        lines.add(line);
      }
    }
    SopsCipher cipher = new SopsCipher(unflatten(metadata), keys);
    ByteArrayOutputStream plain = new ByteArrayOutputStream();
    for (String line : lines) {
      if (line.startsWith("#")) {
        plain.writeBytes(escape(("#" + cipher.decryptComment(line.substring(1))).getBytes(UTF_8)));
      } else {
        plain.writeBytes((name(line) + "=").getBytes(UTF_8));
        plain.writeBytes(escape(decryptValue(cipher, line)));
      }
      plain.write('\n');
    }
    cipher.verify();
    return plain.toByteArray();
  }

  private static byte[] decryptValue(SopsCipher cipher, String line) {
    String text = value(line);
    Optional<SopsCipher.Value> value = cipher.decrypt(text, SopsCipher.path("", name(line)));
    if (value.isEmpty()) {
      cipher.addText(text);
      return text.getBytes(UTF_8);
    } else if (value.get().isComment()) {
      throw DecryptionException.damaged();
    }
    return value.get().content().toArray();
  }

  private static Tree unflatten(Map<String, String> variables) {
    Map<String, Tree> metadata = new HashMap<>();
    variables.forEach((name, value) ->
        metadata.put(name.startsWith("key_groups__") ? "key_groups" : name, Tree.of(value)));
    List<Tree> recipients = new ArrayList<>();
    for (int i = 0; variables.containsKey("age__list_" + i + "__map_enc"); i++) {
      String prefix = "age__list_" + i + "__map_";
      recipients.add(
          Tree.ofStringMap(
              Map.of(
                  "recipient", variables.getOrDefault(prefix + "recipient", ""),
                  "enc", variables.getOrDefault(prefix + "enc", ""))));
    }
    metadata.put("age", Tree.of(recipients));
    return Tree.of(metadata);
  }

  private static String name(String line) {
    int separator = line.indexOf('=');
    if (separator < 0) {
      throw DecryptionException.damaged();
    }
    return line.substring(0, separator);
  }

  private static String value(String line) {
    return line.substring(name(line).length() + 1).replace("\\n", "\n");
  }

  /** Escapes line feeds and keeps all other bytes, which do not have to be valid UTF-8. */
  private static byte[] escape(byte[] value) {
    return new String(value, ISO_8859_1).replace("\n", "\\n").getBytes(ISO_8859_1);
  }
}
