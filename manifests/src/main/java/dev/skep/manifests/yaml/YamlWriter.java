package dev.skep.manifests.yaml;

import dev.skep.api.wire.json.Mapping;
import dev.skep.api.wire.json.Scalar;
import dev.skep.api.wire.json.Sequence;
import dev.skep.api.wire.json.Tree;
import java.io.StringWriter;
import java.util.Locale;
import java.util.Set;
import java.util.regex.Pattern;
import org.snakeyaml.engine.v2.api.DumpSettings;
import org.snakeyaml.engine.v2.common.FlowStyle;
import tools.jackson.core.JsonGenerator;
import tools.jackson.core.ObjectWriteContext;
import tools.jackson.dataformat.yaml.YAMLFactory;
import tools.jackson.dataformat.yaml.YAMLWriteFeature;
import tools.jackson.dataformat.yaml.util.StringQuotingChecker;

/**
 * Writes a tree as YAML that parses back to the same tree. This also holds for YAML 1.1 parsers
 * such as Docker's, which recognize more forms of numbers, dates, booleans and line breaks than
 * YAML 1.2 does.
 */
public final class YamlWriter {
  /**
   * Maximum length of a simple key. YAML parsers require a longer key to be written on its own
   * line.
   */
  private static final int MAX_SIMPLE_KEY_LENGTH = 1024;

  private static final YAMLFactory UNICODE = factory(true);

  /** A YAML factory that escapes all non-ASCII characters. */
  private static final YAMLFactory ASCII = factory(false);

  /**
   * Matches characters that must be escaped but that the Unicode writer leaves as they are: the
   * line breaks that exist only in YAML 1.1, and the byte order mark.
   */
  private static final Pattern UNSAFE = Pattern.compile("[\u0085\u2028\u2029\ufeff]");

  private YamlWriter() {}

  private static YAMLFactory factory(boolean unicode) {
    return YAMLFactory.builder()
        .disable(YAMLWriteFeature.WRITE_DOC_START_MARKER)
        .enable(YAMLWriteFeature.MINIMIZE_QUOTES)
        .stringQuotingChecker(new QuotingChecker())
        .dumperOptions(
            DumpSettings.builder()
                .setDefaultFlowStyle(FlowStyle.BLOCK)
                .setIndentWithIndicator(true)
                .setIndicatorIndent(2)
                .setMaxSimpleKeyLength(MAX_SIMPLE_KEY_LENGTH)
                .setSplitLines(false)
                .setUseUnicodeEncoding(unicode)
                .build())
        .build();
  }

  /** Returns the tree as YAML, with a trailing line break. */
  public static String write(Tree tree) {
    String text = write(tree, UNICODE);
    return UNSAFE.matcher(text).find() ? write(tree, ASCII) : text;
  }

  private static String write(Tree tree, YAMLFactory factory) {
    StringWriter text = new StringWriter();
    try (JsonGenerator out = factory.createGenerator(ObjectWriteContext.empty(), text)) {
      write(tree, out);
    }
    return text.toString();
  }

  private static void write(Tree tree, JsonGenerator out) {
    switch (tree) {
      case Mapping mapping -> {
        out.writeStartObject();
        mapping
            .entries()
            .forEach((key, entry) -> {
              out.writeName(key);
              write(entry.value(), out);
            });
        out.writeEndObject();
      }
      case Sequence sequence -> {
        out.writeStartArray();
        sequence.items().forEach(item -> write(item, out));
        out.writeEndArray();
      }
      case Scalar scalar -> {
        switch (scalar.type()) {
          case STRING -> out.writeString(scalar.text());
          case NULL -> out.writeNull();
          // writeNumber emits the text without quotes.
          case INTEGER, FLOAT, BOOLEAN, TIME -> out.writeNumber(scalar.text());
        }
      }
    }
  }

  /** Quotes every string that some YAML parser could interpret as another type. */
  private static final class QuotingChecker extends StringQuotingChecker {
    private static final long serialVersionUID = 1;

    /**
     * Matches strings that are safe without quotes: words, paths, image references, durations,
     * sizes and IPv4 addresses.
     */
    private static final Pattern PLAIN =
        Pattern.compile(
            "[A-Za-z_/][A-Za-z0-9_./@+-]*(?::[A-Za-z0-9_./@+-]+)*"
                + "|[0-9]+[hmskKMGT][A-Za-z0-9]*"
                + "|(?:[0-9]+\\.){3}[0-9]+(?:/[0-9]+)?");

    private static final Set<String> RESERVED_WORDS =
        Set.of("true", "false", "null", "yes", "no", "on", "off", "y", "n");

    @Override
    public boolean needToQuoteName(String name) {
      return !PLAIN.matcher(name).matches()
          || RESERVED_WORDS.contains(name.toLowerCase(Locale.ROOT));
    }

    @Override
    public boolean needToQuoteValue(String value) {
      return needToQuoteName(value);
    }
  }
}
