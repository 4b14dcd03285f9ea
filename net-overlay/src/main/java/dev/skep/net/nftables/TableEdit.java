package dev.skep.net.nftables;

import dev.skep.net.netlink.NetlinkRequest;
import dev.skep.net.nftables.Table.Chain;
import dev.skep.net.nftables.Table.NamedSet;
import java.util.Collection;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.SortedSet;
import java.util.TreeSet;

/**
 * A transaction that updates an nftables table.
 *
 * @param commands the script for {@link Nftables#run}; empty if the table is up to date
 * @param differences the number of counters, sets, maps and chains that differ from the desired
 *     state, counted by distinct name
 * @param requests the same transaction as netlink requests, which are faster; empty unless the edit
 *     changes only elements
 */
public record TableEdit(String commands, int differences, List<NetlinkRequest> requests) {
  /**
   * Computes the transaction that turns the actual table into the desired one. Existing sets and
   * maps are updated in place, so rules that use them are not disrupted. A chain's hook cannot be
   * changed, so the whole table is recreated if a hook differs.
   *
   * @param actual the actual table, or empty if it does not exist
   */
  public static TableEdit between(Optional<KernelTable> actual, Table desired) {
    int hookMismatches = actual.map(table -> hookMismatches(table, desired)).orElse(0);
    if (hookMismatches > 0) {
      return new TableEdit(replaceCommands(desired), hookMismatches, List.of());
    }
    ScriptBuilder writer = new ScriptBuilder(desired.name());
    if (actual.isEmpty()) {
      writer.append("add table " + Table.qualify(desired.name()));
    }
    return writer.edit(
        actual.orElseGet(() -> KernelTable.of(Table.empty(desired.name()))), desired);
  }

  private static int hookMismatches(KernelTable actual, Table desired) {
    return (int)
        desired.chains().entrySet().stream()
            .filter(chain -> actual.chains().containsKey(chain.getKey()))
            .filter(chain -> !actual.hook(chain.getKey()).equals(chain.getValue().hook()))
            .count();
  }

  /** Returns the transaction that deletes elements from one of a table's sets. */
  public static TableEdit deleting(Table table, String set, List<String> elements) {
    ScriptBuilder writer = new ScriptBuilder(table.name());
    writer.update(set, Objects.requireNonNull(table.collections().get(set)), elements, List.of());
    return writer.toEdit();
  }

  /** Returns commands that recreate the whole table, regardless of its current state. */
  public static String replaceCommands(Table desired) {
    String name = desired.name();
    return removeCommands(name) + between(Optional.empty(), desired).commands();
  }

  /** Returns commands that remove a table. They also succeed if the table does not exist. */
  public static String removeCommands(String table) {
    return "add table %1$s\ndelete table %1$s\n".formatted(Table.qualify(table));
  }

  /**
   * Builds the nft script. Objects are added before they are referenced, and deleted only after all
   * references to them have been removed.
   */
  private static final class ScriptBuilder {
    private final String table;
    private final StringBuilder commands = new StringBuilder();
    private final SortedSet<String> changedNames = new TreeSet<>();

    private final ElementTransaction elements;

    ScriptBuilder(String name) {
      this.table = Table.qualify(name);
      this.elements = new ElementTransaction(name);
    }

    void append(String command) {
      elements.markUnsupported();
      commands.append(command).append('\n');
    }

    /** Appends a command for an object in the table, such as {@code add chain ip TABLE NAME}. */
    void append(String verb, String kind, String name, String suffix) {
      append(verb + " " + kind + " " + table + " " + name + suffix);
      changedNames.add(name);
    }

    TableEdit edit(KernelTable actual, Table desired) {
      addMissing(actual, desired);
      desired
          .chains()
          .forEach((name, chain) -> syncContent(name, chain, actual.ruleComments(name)));
      desired
          .collections()
          .forEach((name, content) -> syncContent(name, content, actual.elements(name)));
      deleteObsolete(actual, desired);
      return toEdit();
    }

    TableEdit toEdit() {
      return new TableEdit(commands.toString(), changedNames.size(), elements.requests());
    }

    private void addMissing(KernelTable actual, Table desired) {
      difference(desired.counters(), actual.counters())
          .forEach(name -> append("add", "counter", name, ""));
      desired
          .collections()
          .forEach((name, content) -> {
            if (!actual.collections().containsKey(name)) {
              append("add", content.kind(), name, " { " + content.declaration() + "; }");
            }
          });
      desired
          .chains()
          .forEach((name, chain) -> {
            if (!actual.chains().containsKey(name)) {
              append(
                  "add", "chain", name, chain.hook().isEmpty() ? "" : " { " + chain.hook() + "; }");
            }
          });
    }

    private void syncContent(String name, Chain desired, List<String> actual) {
      if (desired.ruleComments().equals(actual)) {
        return;
      }
      append("flush", "chain", name, "");
      for (String rule : desired.rules()) {
        append("add", "rule", name, " " + rule + " comment \"" + Chain.commentFor(rule) + "\"");
      }
    }

    private void syncContent(String name, NamedSet desired, Set<String> actual) {
      if (desired.elements().equals(actual)) {
        return;
      }
      if (desired.map()) {
        update(name, desired, List.of(), desired.elements());
      } else {
        update(
            name,
            desired,
            difference(actual, desired.elements()),
            difference(desired.elements(), actual));
      }
    }

    /** A map is flushed first, because the value of an existing key cannot be changed. */
    void update(
        String name, NamedSet desired, Collection<String> deleted, Collection<String> added) {
      if (desired.map()) {
        commands.append("flush map %s %s\n".formatted(table, name));
      }
      appendElements("delete", name, deleted);
      appendElements("add", name, added);
      changedNames.add(name);
      elements.update(name, desired, deleted, added);
    }

    private void appendElements(String verb, String name, Collection<String> items) {
      if (!items.isEmpty()) {
        commands.append(
            "%s element %s %s { %s }\n".formatted(verb, table, name, String.join(", ", items)));
      }
    }

    /**
     * Deletes obsolete objects. Rules and maps can jump to chains, rules use maps, and maps use
     * counters, so all of them are flushed before any is deleted.
     */
    private void deleteObsolete(KernelTable actual, Table desired) {
      List<String> chains = difference(actual.chains().keySet(), desired.chains().keySet());
      List<String> collections =
          difference(actual.kinds().keySet(), desired.collections().keySet());
      chains.forEach(name -> append("flush", "chain", name, ""));
      collections.forEach(name -> append("flush", actual.kind(name), name, ""));
      chains.forEach(name -> append("delete", "chain", name, ""));
      collections.forEach(name -> append("delete", actual.kind(name), name, ""));
      difference(actual.counters(), desired.counters())
          .forEach(name -> append("delete", "counter", name, ""));
    }

    private static List<String> difference(Set<String> names, Set<String> others) {
      return names.stream().filter(name -> !others.contains(name)).toList();
    }
  }
}
