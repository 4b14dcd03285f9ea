package dev.skep.server.ops.encryption;

import static java.nio.charset.StandardCharsets.UTF_8;

import dev.skep.api.wire.json.JsonReader;
import dev.skep.api.wire.json.JsonWriter;
import dev.skep.api.wire.json.Mapping;
import dev.skep.api.wire.json.Scalar;
import dev.skep.api.wire.json.Sequence;
import dev.skep.api.wire.json.Tree;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;

/** Decrypts the JSON format of SOPS, and its binary format, which is JSON with one string. */
final class SopsJson {
  /** The only key of a file in the binary format. */
  private static final String BINARY_KEY = "data";

  private final SopsCipher cipher;

  private SopsJson(SopsCipher cipher) {
    this.cipher = cipher;
  }

  static byte[] decrypt(String text, List<AgeKey> keys) {
    Tree file;
    try {
      file = JsonReader.read(text);
    } catch (IllegalArgumentException _) {
      throw DecryptionException.damaged();
    }
    SopsCipher cipher = new SopsCipher(file.at(SopsCipher.METADATA_KEY), keys);
    Map<String, Tree> fields = new LinkedHashMap<>(file.fields());
    fields.remove(SopsCipher.METADATA_KEY);
    byte[] plain = new SopsJson(cipher).content(fields);
    cipher.verify();
    return plain;
  }

  private byte[] content(Map<String, Tree> fields) {
    Tree document = Tree.of(fields);
    String data = document.at(BINARY_KEY).text();
    if (fields.keySet().equals(Set.of(BINARY_KEY))
        && document.at(BINARY_KEY) instanceof Scalar scalar
        && scalar.isText()) {
      Optional<SopsCipher.Value> value = cipher.decrypt(data, SopsCipher.path("", BINARY_KEY));
      if (value.isPresent()) {
        return value.get().content().toArray();
      }
      cipher.addText(data);
      return data.getBytes(UTF_8);
    }
    return (JsonWriter.pretty(mapping(document, "")) + "\n").getBytes(UTF_8);
  }

  private Tree mapping(Tree mapping, String path) {
    Map<String, Tree> fields = new LinkedHashMap<>();
    mapping
        .fields()
        .forEach((key, value) ->
            fields.put(
                key,
                value(value, SopsCipher.path(path, key))
                    .orElseThrow(DecryptionException::damaged)));
    return Tree.of(fields);
  }

  /** Returns the decrypted value, or empty for a comment, which SOPS stores as a list item. */
  private Optional<Tree> value(Tree value, String path) {
    return switch (value) {
      case Mapping mapping -> Optional.of(mapping(mapping, path));
      case Sequence list ->
          Optional.of(
              Tree.of(list.items().stream().flatMap(item -> value(item, path).stream()).toList()));
      case Scalar scalar -> scalar(scalar, path);
    };
  }

  private Optional<Tree> scalar(Scalar scalar, String path) {
    Optional<SopsCipher.Value> decrypted = cipher.decrypt(scalar.text(), path);
    if (decrypted.isPresent()) {
      return decrypted.filter(value -> !value.isComment()).map(SopsJson::toTree);
    } else if (scalar.isText()) {
      cipher.addText(scalar.text());
    } else if (scalar.isNumber()) {
      cipher.addNumber(scalar.text());
    } else if (!scalar.isNull()) {
      cipher.addBoolean(scalar.isTrue());
    }
    return Optional.of(scalar);
  }

  private static Tree toTree(SopsCipher.Value value) {
    return switch (value.type()) {
      case "bool" -> Tree.of(value.text().equalsIgnoreCase("true"));
      case "int", "float" -> {
        if (!SopsCipher.isNumber(value.text())) {
          throw DecryptionException.damaged();
        }
        yield Tree.number(value.text());
      }
      default -> Tree.of(value.text());
    };
  }
}
