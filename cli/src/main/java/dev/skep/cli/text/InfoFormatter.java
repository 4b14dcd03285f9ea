package dev.skep.cli.text;

import dev.skep.api.wire.rest.ClusterView;
import dev.skep.api.wire.rest.DaemonInfo;
import dev.skep.api.wire.rest.HostView;
import java.time.Duration;
import java.util.Locale;

/** Formats the status of a node like the Swarm section of {@code docker info}. */
public final class InfoFormatter {
  private InfoFormatter() {}

  /** Returns the formatted status, ending with a newline. */
  public static String format(DaemonInfo info) {
    LineBuilder out = new LineBuilder();
    HostView host = info.host();
    out.add("Server Version: " + info.version());
    out.add("Engine: " + engine(info));
    out.add("Name: " + host.hostname());
    out.add("CPUs: " + DockerFormat.cpus(host.nanoCpus()));
    out.add("Total Memory: " + DockerFormat.bytes(host.memoryBytes()));
    out.add("Swarm: " + info.state());
    out.addIf(!info.nodeId().isEmpty(), " NodeID: " + info.nodeId());
    out.addIf(!info.error().isEmpty(), " Error: " + info.error());
    if (!info.state().equals("inactive") && !info.state().equals("locked")) {
      out.add(" Is Manager: " + info.controlAvailable());
      cluster(info, out);
      settings(info, out);
      out.add(" Node Address: " + info.address());
      out.addIf(!info.managers().isEmpty(), " Manager Addresses:");
      info.managers().stream()
          .map(DaemonInfo.Manager::address)
          .sorted(NaturalOrder.ORDER)
          .forEach(address -> out.add("  " + address));
      out.addIf(!info.alarms().isEmpty(), " Manager Alarms:");
      info.alarms().forEach(alarm -> out.add("  " + alarm.hostname() + ": " + alarm.message()));
    }
    out.addIf(
        !info.waitingPinnedTasks().isEmpty(),
        "WARNING: " + DaemonInfo.describeWaitingTasks(info.waitingPinnedTasks()));
    return out.text();
  }

  private static String engine(DaemonInfo info) {
    if (!info.engineError().isEmpty()) {
      return "unavailable: " + info.engineError();
    }
    HostView host = info.host();
    return host.runtime().equals(HostView.SIMULATED)
        ? "simulated (no containers are started)"
        : host.runtime() + " " + host.engineVersion();
  }

  private static void cluster(DaemonInfo info, LineBuilder out) {
    DaemonInfo.ClusterStats cluster = info.cluster();
    if (cluster == null) {
      return;
    }
    out.add(" Is Leader: " + info.leader());
    out.add(" ClusterID: " + info.clusterId());
    out.add(" Feature Level: " + cluster.featureLevel());
    out.add(" Managers: " + cluster.managers());
    out.add(" Nodes: " + cluster.nodes());
    out.add(" Stacks: " + cluster.stacks());
    out.add(" Services: " + cluster.services());
    out.add(" Tasks: " + cluster.tasks());
    out.add(" Raft Term: " + cluster.term());
    out.add(" Revision: " + cluster.revision());
  }

  /**
   * Adds the cluster settings. Swarm settings that skep does not have, such as Raft ticks and the
   * snapshot interval, are omitted.
   */
  private static void settings(DaemonInfo info, LineBuilder out) {
    ClusterView settings = info.settings();
    if (settings == null) {
      return;
    }
    out.add(" Default Address Pool: " + String.join(", ", settings.addressPools()));
    out.add(" SubnetSize: " + settings.subnetSize());
    out.add(" Data Path Port: " + settings.dataPathPort());
    out.add(" Encrypt Networks: " + settings.encryptNetworks());
    out.add(" Orchestration:");
    out.add("  Task History Retention Limit: " + settings.taskHistoryLimit());
    DaemonInfo.Raft raft = info.raft();
    if (raft != null) {
      out.add(" Raft:");
      out.add("  Heartbeat Interval: " + raft.heartbeatInterval());
      out.add("  Election Timeout: " + raft.electionTimeout());
    }
    out.add(" Dispatcher:");
    out.add("  Heartbeat Period: " + humanize(settings.heartbeatPeriod()));
    out.add(" CA Configuration:");
    out.add("  Expiry Duration: " + humanize(settings.certificateExpiry()));
    out.add(" Autolock Managers: " + settings.autolock());
  }

  private static String humanize(String duration) {
    return HumanDuration.format(parseDuration(duration));
  }

  /** Parses a duration in the API's format, for example {@code 1m30s}. */
  static Duration parseDuration(String text) {
    return Duration.parse("PT" + text.toUpperCase(Locale.ROOT));
  }
}
