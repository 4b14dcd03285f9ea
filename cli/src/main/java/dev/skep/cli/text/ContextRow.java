package dev.skep.cli.text;

import java.util.List;

/**
 * A context as {@code skep context ls} shows it.
 *
 * @param current whether {@code skep context use} selected it
 * @param tokenStored whether it has an access token
 * @param hosts the URLs of its hosts
 * @param error the reason why it cannot be read; otherwise empty
 */
public record ContextRow(
    String name, boolean current, boolean tokenStored, List<String> hosts, String error) {
  public ContextRow {
    hosts = List.copyOf(hosts);
  }

  /** Returns the table of contexts, in which an asterisk marks the current one. */
  public static TextTable table(List<ContextRow> contexts) {
    TextTable table = TextTable.of("NAME", "TOKEN", "HOSTS");
    for (ContextRow context : contexts) {
      table.addRow(
          context.current ? context.name + " *" : context.name,
          context.tokenStored ? "stored" : "",
          context.error.isEmpty() ? String.join(",", context.hosts) : "error: " + context.error);
    }
    return table;
  }
}
