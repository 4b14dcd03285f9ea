package dev.skep.cli.text;

import dev.skep.api.wire.rest.NetworkView;

/** Formats a network for {@code network inspect --pretty}. */
public final class NetworkFormatter {
  private NetworkFormatter() {}

  /** Returns the human-readable description of a network. */
  public static String pretty(NetworkView network) {
    LineBuilder out = new LineBuilder();
    out.add("ID:\t\t" + network.id());
    out.add("Name:\t\t" + network.name());
    out.addLabels("Labels:", network.labels());
    out.add("Driver:\t\t" + network.driver());
    out.add("Encrypted:\t" + network.encrypted());
    for (NetworkView.Pool pool : network.pools()) {
      out.add("Subnet:\t\t" + pool.subnet());
      out.add("Gateway:\t" + pool.gateway());
      out.addIf(!pool.range().isEmpty(), "Range:\t\t" + pool.range());
    }
    out.add("VNI:\t\t" + network.vni());
    out.add("Addresses:\t" + network.used() + " of " + network.capacity() + " in use");
    out.addIf(!network.waitingOn().isEmpty(), "Waiting on:\t" + network.waitingOn());
    return out.text();
  }
}
