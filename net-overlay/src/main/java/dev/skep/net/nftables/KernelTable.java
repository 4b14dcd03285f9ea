package dev.skep.net.nftables;

import java.util.ArrayList;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * The actual state of an nftables table in the kernel.
 *
 * @param counters the names of the counters
 * @param collections the elements of each set and map, keyed by name
 * @param kinds the kind of each collection, either {@code set} or {@code map}
 * @param chains the rules of each chain, keyed by chain name
 * @param hooks the hook declaration of each base chain, as in {@link Table.Chain}, including the
 *     policy unless it is accept. Regular chains have no entry.
 */
public record KernelTable(
    Set<String> counters,
    Map<String, Set<String>> collections,
    Map<String, String> kinds,
    Map<String, List<Rule>> chains,
    Map<String, String> hooks) {
  private static final Pattern TABLE = Pattern.compile("table (?:ip )?(\\S+(?: \\S+)?) \\{.*");
  private static final Pattern BLOCK = Pattern.compile("\t(counter|set|map|chain) (\\S+) \\{.*");
  private static final Pattern COMMENT = Pattern.compile("comment \"([^\"]*)\"");
  private static final Pattern HANDLE = Pattern.compile("# handle (\\d+)$");
  private static final Pattern SPACE = Pattern.compile("\\s+");
  private static final String ELEMENTS = "elements = {";
  private static final String HOOK = "\t\ttype ";
  private static final String POLICY = "; policy accept;";

  /**
   * A rule in the kernel.
   *
   * @param comment the comment that identifies the rule, or an empty string if it has none
   * @param handle the rule handle, which is needed to delete the rule
   * @param text the rule as nft prints it, without the comment and the handle
   */
  public record Rule(String comment, long handle, String text) {}

  private KernelTable() {
    this(
        new LinkedHashSet<>(),
        new LinkedHashMap<>(),
        new LinkedHashMap<>(),
        new LinkedHashMap<>(),
        new LinkedHashMap<>());
  }

  /** Returns the kind of a collection, either {@code set} or {@code map}. */
  String kind(String collection) {
    return kinds.getOrDefault(collection, "set");
  }

  /** Returns the kernel state that results from applying the given table. */
  public static KernelTable of(Table table) {
    KernelTable listing = new KernelTable();
    listing.counters.addAll(table.counters());
    table
        .collections()
        .forEach((name, content) -> {
          listing.collections.put(name, content.elements());
          listing.kinds.put(name, content.kind());
        });
    table
        .chains()
        .forEach((name, chain) -> {
          listing.chains.put(
              name,
              chain.ruleComments().stream().map(comment -> new Rule(comment, 0, "")).toList());
          listing.hooks.put(name, chain.hook());
        });
    return listing;
  }

  /**
   * Returns the identifying comments of a chain's rules in order, or an empty list if the chain
   * does not exist.
   */
  public List<String> ruleComments(String chain) {
    return chains.getOrDefault(chain, List.of()).stream().map(Rule::comment).toList();
  }

  /** Returns whether a chain has exactly the desired rules. */
  public boolean hasRules(String chain, Table.Chain desired) {
    return ruleComments(chain).equals(desired.ruleComments());
  }

  /** Returns the hook declaration of a base chain, or an empty string for a regular chain. */
  public String hook(String chain) {
    return hooks.getOrDefault(chain, "");
  }

  /** Returns the elements of a set or map, or an empty set if it does not exist. */
  public Set<String> elements(String collection) {
    return collections.getOrDefault(collection, Set.of());
  }

  /** Parses the output of {@code nft list} and returns the tables by {@link Table#name}. */
  public static Map<String, KernelTable> parse(String output) {
    Map<String, KernelTable> tables = new LinkedHashMap<>();
    // This initial table absorbs content that precedes the first table, and is discarded.
    KernelTable table = new KernelTable();
    List<String> block = new ArrayList<>();
    for (String line : output.split("\n")) {
      Matcher start = TABLE.matcher(line);
      if (start.matches()) {
        table = new KernelTable();
        tables.put(start.group(1), table);
      } else if (line.equals("\t}")) {
        table.add(block);
        block.clear();
      } else if (line.startsWith("\t")) {
        block.add(line);
      }
    }
    return tables;
  }

  private void add(List<String> block) {
    Matcher first = BLOCK.matcher(block.getFirst());
    if (!first.matches()) {
      return;
    }
    String name = first.group(2);
    List<String> content = block.subList(1, block.size());
    if (first.group(1).equals("counter")) {
      counters.add(name);
    } else if (first.group(1).equals("chain")) {
      chains.put(
          name, content.stream().filter(KernelTable::isRule).map(KernelTable::parseRule).toList());
      content.stream()
          .filter(line -> line.startsWith(HOOK))
          .forEach(line -> hooks.put(name, line.strip().replace(POLICY, "")));
    } else {
      collections.put(name, parseElements(String.join(" ", content)));
      kinds.put(name, first.group(1));
    }
  }

  /**
   * Returns whether a line of a chain is a rule, as opposed to the hook declaration or a blank
   * line.
   */
  private static boolean isRule(String line) {
    return !line.startsWith(HOOK) && !line.isBlank();
  }

  private static Rule parseRule(String line) {
    Matcher comment = COMMENT.matcher(line);
    Matcher handle = HANDLE.matcher(line);
    return new Rule(
        comment.find() ? comment.group(1) : "",
        handle.find() ? Long.parseLong(handle.group(1)) : 0,
        COMMENT.matcher(handle.replaceAll("")).replaceAll("").strip());
  }

  private static Set<String> parseElements(String content) {
    Set<String> elements = new HashSet<>();
    int start = content.indexOf(ELEMENTS);
    if (start >= 0) {
      String list = content.substring(start + ELEMENTS.length(), content.lastIndexOf('}'));
      for (String element : list.split(",")) {
        elements.add(SPACE.matcher(element).replaceAll(" ").strip());
      }
    }
    return elements;
  }
}
