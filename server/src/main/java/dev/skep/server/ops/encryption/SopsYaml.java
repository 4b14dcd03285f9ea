package dev.skep.server.ops.encryption;

import static java.nio.charset.StandardCharsets.UTF_8;

import dev.skep.api.Bytes;
import dev.skep.api.wire.json.Tree;
import java.util.ArrayList;
import java.util.Base64;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.regex.Pattern;
import org.snakeyaml.engine.v2.api.DumpSettings;
import org.snakeyaml.engine.v2.api.LoadSettings;
import org.snakeyaml.engine.v2.api.lowlevel.Parse;
import org.snakeyaml.engine.v2.api.lowlevel.Present;
import org.snakeyaml.engine.v2.common.ScalarStyle;
import org.snakeyaml.engine.v2.events.AliasEvent;
import org.snakeyaml.engine.v2.events.CollectionEndEvent;
import org.snakeyaml.engine.v2.events.CollectionStartEvent;
import org.snakeyaml.engine.v2.events.DocumentStartEvent;
import org.snakeyaml.engine.v2.events.Event;
import org.snakeyaml.engine.v2.events.ImplicitTuple;
import org.snakeyaml.engine.v2.events.MappingStartEvent;
import org.snakeyaml.engine.v2.events.ScalarEvent;
import org.snakeyaml.engine.v2.events.SequenceStartEvent;
import org.snakeyaml.engine.v2.exceptions.YamlEngineException;

/**
 * Decrypts the YAML format of SOPS. It rewrites the parser's events, so keys and unencrypted values
 * keep their quoting and therefore their types. Comments are removed.
 */
final class SopsYaml {
  /** Maximum nesting depth, which prevents a stack overflow. */
  private static final int MAX_DEPTH = 100;

  private static final String BINARY_TAG = "tag:yaml.org,2002:binary";

  /** Matches text that is a string without quotes in both YAML 1.1 and YAML 1.2. */
  private static final Pattern PLAIN_STRING =
      Pattern.compile("(?!(?i:y|n|yes|no|on|off|true|false|null)$)[A-Za-z/][\\w./-]*+");

  private static final DumpSettings OUTPUT =
      DumpSettings.builder()
          .setIndent(4)
          .setIndicatorIndent(2)
          .setSplitLines(false)
          .setBestLineBreak("\n")
          .build();

  private final List<Event> input;
  private final List<Event> output = new ArrayList<>();
  private int next;

  private SopsYaml(List<Event> input) {
    this.input = input;
  }

  static byte[] decrypt(String text, List<AgeKey> keys) {
    List<Event> events = parse(text);
    SopsCipher cipher = new SopsCipher(new SopsYaml(events).readMetadata(), keys);
    List<Event> plain = new SopsYaml(events).rewrite(cipher);
    cipher.verify();
    try {
      return new Present(OUTPUT).emitToString(plain.iterator()).getBytes(UTF_8);
    } catch (YamlEngineException _) {
      throw DecryptionException.damaged();
    }
  }

  /** Returns the events of a single document that has a bounded depth and no aliases. */
  private static List<Event> parse(String text) {
    LoadSettings settings = LoadSettings.builder().setBufferSize(text.length() + 1).build();
    List<Event> events = new ArrayList<>();
    int depth = 0;
    try {
      for (Event event : new Parse(settings).parseString(text)) {
        depth += event instanceof CollectionStartEvent ? 1 : 0;
        depth -= event instanceof CollectionEndEvent ? 1 : 0;
        if (event instanceof DocumentStartEvent && events.size() > 1) {
          throw new DecryptionException(
              "SOPS files with several YAML documents are not supported; encrypt the file with 'sops encrypt --input-type binary --output-type binary'");
        } else if (depth > MAX_DEPTH) {
          throw new DecryptionException(
              "its nesting depth exceeds %d; use fewer levels".formatted(MAX_DEPTH));
        } else if (event instanceof AliasEvent) {
          throw DecryptionException.damaged(); // SOPS expands aliases.
        }
        events.add(event);
      }
    } catch (DecryptionException e) {
      throw e;
    } catch (RuntimeException _) {
      throw DecryptionException.damaged();
    }
    return events;
  }

  private Tree readMetadata() {
    while (next < input.size()) {
      if (input.get(next) instanceof CollectionStartEvent) {
        return readTree().at(SopsCipher.METADATA_KEY);
      }
      next++;
    }
    throw DecryptionException.damaged();
  }

  /** Reads the next value, with every scalar as a string. */
  private Tree readTree() {
    Event event = input.get(next++);
    if (event instanceof ScalarEvent scalar) {
      return Tree.of(scalar.getValue());
    }
    Map<String, Tree> fields = new HashMap<>();
    List<Tree> items = new ArrayList<>();
    while (hasEntry()) {
      if (event instanceof MappingStartEvent) {
        fields.put(readKey().getValue(), readTree());
      } else {
        items.add(readTree());
      }
    }
    next++;
    return event instanceof MappingStartEvent ? Tree.of(fields) : Tree.of(items);
  }

  private boolean hasEntry() {
    return !(input.get(next) instanceof CollectionEndEvent);
  }

  private ScalarEvent readKey() {
    if (input.get(next++) instanceof ScalarEvent key) {
      return key;
    }
    throw DecryptionException.damaged();
  }

  private List<Event> rewrite(SopsCipher cipher) {
    while (next < input.size()) {
      rewriteValue(cipher, "", false);
    }
    return output;
  }

  private void rewriteValue(SopsCipher cipher, String path, boolean inList) {
    Event event = input.get(next++);
    if (event instanceof ScalarEvent scalar) {
      rewriteScalar(cipher, scalar, path, inList);
      return;
    }
    output.add(event);
    if (event instanceof CollectionStartEvent) {
      while (hasEntry()) {
        if (event instanceof SequenceStartEvent) {
          rewriteValue(cipher, path, true);
        } else {
          rewriteField(cipher, path);
        }
      }
      output.add(input.get(next++));
    }
  }

  private void rewriteField(SopsCipher cipher, String path) {
    ScalarEvent key = readKey();
    if (path.isEmpty() && key.getValue().equals(SopsCipher.METADATA_KEY)) {
      var _ = readTree();
    } else {
      output.add(key);
      rewriteValue(cipher, SopsCipher.path(path, key.getValue()), false);
    }
  }

  private void rewriteScalar(SopsCipher cipher, ScalarEvent scalar, String path, boolean inList) {
    Optional<SopsCipher.Value> value = cipher.decrypt(scalar.getValue(), path);
    if (value.isEmpty()) {
      addToMac(cipher, scalar);
      output.add(scalar);
    } else if (!value.get().isComment()) {
      output.add(toScalar(value.get()));
    } else if (!inList) {
      throw DecryptionException.damaged(); // Only a comment in a list is stored as a value.
    }
  }

  /** Adds an unencrypted value to the MAC. SOPS has already normalized its spelling. */
  private static void addToMac(SopsCipher cipher, ScalarEvent scalar) {
    String text = scalar.getValue();
    if (scalar.getTag().equals(Optional.of(BINARY_TAG))) {
      try {
        cipher.addBytes(Base64.getMimeDecoder().decode(text));
      } catch (IllegalArgumentException _) {
        throw DecryptionException.damaged();
      }
    } else if (!scalar.isPlain()) {
      cipher.addText(text);
    } else if (SopsCipher.isNumber(text)) {
      cipher.addNumber(text);
    } else {
      switch (text) {
        case "null" -> {}
        case "true", "false" -> cipher.addBoolean(text.equals("true"));
        case ".inf" -> cipher.addText("+Inf");
        case "-.inf" -> cipher.addText("-Inf");
        case ".nan" -> cipher.addText("NaN");
        default -> cipher.addText(text);
      }
    }
  }

  private static ScalarEvent toScalar(SopsCipher.Value value) {
    String text = value.text();
    return switch (value.type()) {
      case "bool" -> scalar(text.toLowerCase(Locale.ROOT), ScalarStyle.PLAIN);
      case "int", "time" -> scalar(text, ScalarStyle.PLAIN);
      case "float" ->
          scalar(
              switch (text) {
                case "+Inf" -> ".inf";
                case "-Inf" -> "-.inf";
                case "NaN" -> ".nan";
                default -> text;
              },
              ScalarStyle.PLAIN);
      default -> {
        if (!Bytes.utf8(text).equals(value.content())) {
          yield new ScalarEvent(
              Optional.empty(),
              Optional.of(BINARY_TAG),
              new ImplicitTuple(false, false),
              Base64.getEncoder().encodeToString(value.content().toArray()),
              ScalarStyle.DOUBLE_QUOTED);
        }
        boolean plain = PLAIN_STRING.matcher(text).matches();
        yield scalar(text, plain ? ScalarStyle.PLAIN : ScalarStyle.DOUBLE_QUOTED);
      }
    };
  }

  private static ScalarEvent scalar(String text, ScalarStyle style) {
    return new ScalarEvent(
        Optional.empty(), Optional.empty(), new ImplicitTuple(true, true), text, style);
  }
}
