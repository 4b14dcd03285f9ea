package dev.skep.cli.text;

import dev.skep.api.model.HealthReason;
import dev.skep.api.wire.rest.FloatingAddressView;
import java.util.List;

/** Formats floating addresses for {@code skep get} and {@code skep describe}. */
public final class FloatingAddressFormatter {
  private FloatingAddressFormatter() {}

  /** Builds the table of addresses. */
  public static TextTable table(List<FloatingAddressView> addresses) {
    TextTable table = TextTable.of("NAME", "ADDRESS", "NODE", "HOOK", "HEALTH");
    addresses.forEach(address ->
        table.addRow(
            address.name(),
            address.address().isEmpty() ? "-" : address.address(),
            holder(address),
            address.hook().equals("none") ? "-" : address.hook(),
            HealthFormatter.summary(address.health())));
    return table;
  }

  private static String holder(FloatingAddressView address) {
    if (address.health().is(HealthReason.NO_QUORUM)) {
      return "unknown";
    }
    return address.holder().isEmpty() ? "-" : address.holder();
  }

  /** Adds why each node can or cannot hold the address. */
  static void describeNodes(FloatingAddressView address, LineBuilder out) {
    TextTable table = TextTable.of("NODE", "STATE", "INTERFACE", "DETAILS");
    address
        .nodes()
        .forEach(
            node -> table.addRow(node.name(), node.state(), node.interfaceName(), node.message()));
    out.addIf(!address.nodes().isEmpty(), "\nNodes:\n" + table.toString().stripTrailing());
  }
}
