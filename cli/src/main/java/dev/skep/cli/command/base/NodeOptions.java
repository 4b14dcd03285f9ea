package dev.skep.cli.command.base;

import picocli.CommandLine.Option;

/** The address and availability options of the commands that make a host a node. */
public final class NodeOptions {
  @Option(
      names = "--advertise-addr",
      paramLabel = "ADDRESS",
      description = "Address advertised to other nodes (format: <ip|interface|hostname>[:port])")
  private String advertise = "";

  @Option(
      names = "--listen-addr",
      paramLabel = "ADDRESS",
      description = "Listen address for the API and agent sessions (default: 0.0.0.0:2377)")
  private String listen = "";

  @Option(
      names = "--data-path-addr",
      paramLabel = "ADDRESS",
      description =
          "Address or interface to use for container traffic (default: the advertised address)")
  private String dataPath = "";

  @Option(
      names = "--availability",
      paramLabel = "active|pause|drain",
      description = "Availability of the node")
  private String availability = "";

  /** Returns the advertised address, or an empty string for the default. */
  public String advertise() {
    return advertise;
  }

  /** Returns the listen address, or an empty string for the default. */
  public String listen() {
    return listen;
  }

  /** Returns the data path address, or an empty string for the default. */
  public String dataPath() {
    return dataPath;
  }

  /** Returns the availability, or an empty string for the default. */
  public String availability() {
    return availability;
  }
}
