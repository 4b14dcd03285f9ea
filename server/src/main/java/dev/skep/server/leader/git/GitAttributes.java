package dev.skep.server.leader.git;

import dev.skep.manifests.kinds.ManifestFilter;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.regex.Pattern;
import org.eclipse.jgit.attributes.Attribute;
import org.eclipse.jgit.attributes.AttributesNode;
import org.eclipse.jgit.attributes.AttributesRule;

/**
 * Detects the files that Git converts during a checkout, so that their author sees other content
 * than the commit stores. The rules are those of gitattributes(5). Not thread-safe.
 */
final class GitAttributes {
  static final String FILE = ".gitattributes";

  /** Number of bytes at the start of a file that identify a pointer or binary content. */
  static final int HEADER_BYTES = 8_000;

  private static final String MACRO = "[attr]";
  private static final Set<String> CONVERSIONS =
      Set.of("filter", "working-tree-encoding", "eol", "text", "ident");

  /** Maximum number of wildcards in a pattern. The time to match grows exponentially with it. */
  private static final int MAX_WILDCARDS = 4;

  /** Maximum number of conversion rules in one file, each of which is matched against each path. */
  private static final int MAX_RULES = 2_000;

  private static final Pattern WILDCARD = Pattern.compile("\\*+");
  private static final Pattern BARE_LINE_FEED = Pattern.compile("(?<!\r)\n");
  private static final Pattern IDENT = Pattern.compile("\\$Id(:[^$\n]{0,100})?\\$");

  private final Reader reader;
  private final Map<String, List<AttributesRule>> rulesByDirectory = new HashMap<>();
  private final Map<String, List<Attribute>> macros =
      new HashMap<>(Map.of("binary", List.of(new Attribute("text", Attribute.State.UNSET))));

  /** Reads the attributes file of a directory. */
  @FunctionalInterface
  interface Reader {
    /**
     * Returns the file's content, which is empty if there is no such file.
     *
     * @param directory empty for the root, otherwise a path that ends with a slash
     */
    byte[] read(String directory) throws IOException;
  }

  GitAttributes(Reader reader) {
    this.reader = reader;
  }

  /**
   * Returns why a checkout would have other content, and the fix; or empty if it has the same.
   *
   * @param path the file's path from the root, without symbolic links
   * @param content the stored content, or at least its first {@link #HEADER_BYTES}
   */
  Optional<String> findConversion(String path, byte[] content) throws IOException {
    String stored = new String(content, StandardCharsets.ISO_8859_1);
    if (stored.startsWith("version https://git-lfs.github.com/spec/")) {
      return Optional.of(
          "it is stored in Git LFS, which is not supported; run 'git lfs untrack' and"
              + " 'git add --renormalize' for it");
    } else if (stored.startsWith("/annex/objects/")) {
      return Optional.of("it is stored in git-annex, which is not supported; commit its content");
    }
    Map<String, Attribute> attributes = attributesOf(path);
    // A file that was committed before LFS tracked it has its real content.
    if (!List.of("", "lfs").contains(value(attributes, "filter"))) {
      return conversion("filter=" + value(attributes, "filter"), "-filter");
    } else if (is(attributes, "ident", Attribute.State.SET) && IDENT.matcher(stored).find()) {
      return conversion("ident", "-ident");
    } else if (ManifestFilter.hasYamlExtension(path)) {
      // The meaning of YAML depends on neither its encoding nor its line endings.
      return Optional.empty();
    }
    String encoding = value(attributes, "working-tree-encoding");
    if (!stored.isEmpty() && !encoding.matches("(?i)(utf-?8)?")) {
      return conversion("working-tree-encoding=" + encoding, "!working-tree-encoding");
    }
    boolean keepsLineEndings =
        is(attributes, "text", Attribute.State.UNSET)
            || (value(attributes, "text").equals("auto")
                && (stored.contains("\0") || stored.contains("\r")));
    return value(attributes, "eol").equals("crlf")
            && !keepsLineEndings
            && BARE_LINE_FEED.matcher(stored).find()
        ? conversion("eol=crlf", "-text")
        : Optional.empty();
  }

  private static Optional<String> conversion(String attribute, String override) {
    return Optional.of(
        ("Git converts it on checkout (%s), which is not supported; set '%s' for it in %s, and run"
                + " 'git add --renormalize'")
            .formatted(attribute, override, FILE));
  }

  private static String value(Map<String, Attribute> attributes, String key) {
    return Optional.ofNullable(attributes.get(key)).map(Attribute::getValue).orElse("");
  }

  private static boolean is(Map<String, Attribute> attributes, String key, Attribute.State state) {
    return Optional.ofNullable(attributes.get(key))
        .filter(it -> it.getState() == state)
        .isPresent();
  }

  /** Later lines override earlier ones, and a directory overrides its parents. */
  private Map<String, Attribute> attributesOf(String path) throws IOException {
    Map<String, Attribute> attributes = new HashMap<>();
    int length = 0;
    do {
      for (AttributesRule rule : rulesOf(path.substring(0, length))) {
        if (rule.isMatch(path.substring(length), false)) {
          expand(rule).forEach(attribute -> attributes.put(attribute.getKey(), attribute));
        }
      }
      length = path.indexOf('/', length) + 1;
    } while (length > 0);
    return attributes;
  }

  /** Returns the conversions that a rule sets, directly or through macros. */
  private List<Attribute> expand(AttributesRule rule) {
    Map<String, Attribute> expanded = new HashMap<>();
    for (Attribute attribute : rule.getAttributes()) {
      if (CONVERSIONS.contains(attribute.getKey())) {
        expanded.put(attribute.getKey(), attribute);
      } else if (attribute.getState() == Attribute.State.SET) {
        macros
            .getOrDefault(attribute.getKey(), List.of())
            .forEach(part -> expanded.put(part.getKey(), part));
      }
    }
    return List.copyOf(expanded.values());
  }

  private List<AttributesRule> rulesOf(String directory) throws IOException {
    if (!rulesByDirectory.containsKey(directory)) {
      rulesByDirectory.put(directory, parse(directory));
    }
    return rulesByDirectory.getOrDefault(directory, List.of());
  }

  private List<AttributesRule> parse(String directory) throws IOException {
    AttributesNode file = new AttributesNode();
    file.parse(new ByteArrayInputStream(reader.read(directory)));
    List<AttributesRule> rules = new ArrayList<>();
    for (AttributesRule rule : file.getRules()) {
      if (!rule.getPattern().startsWith(MACRO)) {
        rules.add(rule);
      } else if (directory.isEmpty()) {
        macros.put(rule.getPattern().substring(MACRO.length()), expand(rule));
      }
    }
    rules.removeIf(rule -> expand(rule).isEmpty());
    if (rules.size() > MAX_RULES
        || rules.stream()
            .anyMatch(it -> WILDCARD.matcher(it.getPattern()).results().count() > MAX_WILDCARDS)) {
      throw new IOException(
          "%s%s can have at most %d rules that convert files, each with %d wildcards; simplify it"
              .formatted(directory, FILE, MAX_RULES, MAX_WILDCARDS));
    }
    return rules;
  }
}
