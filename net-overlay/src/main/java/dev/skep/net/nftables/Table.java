package dev.skep.net.nftables;

import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;

/**
 * The desired state of an nftables table. Names must start with a letter, followed by letters,
 * digits, dots and hyphens (nft(8)).
 *
 * @param name the table name, preceded by the family and a space unless the family is {@code ip}
 * @param counters the named counters that rules and maps refer to. A counter keeps its value while
 *     it is in the table, even if those rules and maps change.
 * @param collections the named sets and maps, keyed by name
 * @param chains the chains, keyed by name
 */
public record Table(
    String name,
    Set<String> counters,
    Map<String, NamedSet> collections,
    Map<String, Chain> chains) {
  /**
   * A named nftables set or map. Rules refer to it by name, so its elements can change without
   * replacing the rules. This preserves the round-robin position when backends change.
   *
   * @param declaration the declaration in nft syntax, without braces, such as {@code type
   *     ipv4_addr}
   * @param map whether this is a map instead of a set
   * @param elements the elements exactly as nft prints them, with numeric protocols and one space
   *     on each side of {@code :} and {@code .}
   */
  public record NamedSet(boolean map, String declaration, Set<String> elements) {
    /** Creates a named set. The caller must not change the elements afterward. */
    public static NamedSet set(String declaration, Set<String> elements) {
      return new NamedSet(false, declaration, elements);
    }

    /** Creates a named map. */
    public static NamedSet map(String declaration, List<String> elements) {
      return new NamedSet(true, declaration, new LinkedHashSet<>(elements));
    }

    String kind() {
      return map ? "map" : "set";
    }
  }

  /**
   * An nftables chain.
   *
   * @param hook the hook declaration of a base chain in nft syntax, without braces; empty for a
   *     regular chain
   * @param rules the rules in nft syntax, without comments
   */
  public record Chain(String hook, List<String> rules) {
    public Chain {
      rules = List.copyOf(rules);
    }

    /** Creates a regular chain, which has no hook and is used as a jump target. */
    public static Chain of(String... rules) {
      return new Chain("", List.of(rules));
    }

    /** Returns the identifying comment of each rule, in order. */
    List<String> ruleComments() {
      return rules.stream().map(Chain::commentFor).toList();
    }

    /**
     * Returns the comment that identifies a rule. It depends only on the rule's text, so it is
     * stable across skep versions.
     */
    static String commentFor(String rule) {
      return "skep-" + Integer.toHexString(rule.hashCode());
    }
  }

  /** Returns the family and name of a table, as they appear in commands. */
  public static String qualify(String name) {
    return name.contains(" ") ? name : "ip " + name;
  }

  /** Creates an empty table. */
  public static Table empty(String name) {
    return new Table(name, new LinkedHashSet<>(), new LinkedHashMap<>(), new LinkedHashMap<>());
  }

  /** Returns the elements of a set or map, or an empty set if it does not exist. */
  public Set<String> elements(String collection) {
    NamedSet found = collections.get(collection);
    return found == null ? Set.of() : found.elements();
  }

  /** Returns a copy of this table with one set replaced. */
  public Table withReplacedSet(String set, NamedSet content) {
    Map<String, NamedSet> changed = new LinkedHashMap<>(collections);
    changed.put(set, content);
    return new Table(name, counters, changed, chains);
  }

  /** Adds a counter in place. Use this method only while building the table. */
  public Table with(String counter) {
    counters.add(counter);
    return this;
  }

  /** Adds a set or map in place. Use this method only while building the table. */
  public Table with(String collection, NamedSet content) {
    collections.put(collection, content);
    return this;
  }

  /** Adds a chain in place. Use this method only while building the table. */
  public Table with(String chain, Chain content) {
    chains.put(chain, content);
    return this;
  }
}
