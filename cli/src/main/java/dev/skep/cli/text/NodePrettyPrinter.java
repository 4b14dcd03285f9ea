package dev.skep.cli.text;

import dev.skep.api.wire.docker.TlsInfo;
import dev.skep.api.wire.json.Mapping;
import dev.skep.api.wire.rest.HostView;
import dev.skep.api.wire.rest.NodeView;
import java.time.ZoneOffset;
import java.time.format.DateTimeFormatter;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.TreeMap;

/** Formats a node for {@code node inspect --pretty}. */
public final class NodePrettyPrinter {
  /** The timestamp format of Docker's {@code --pretty} output. */
  static final DateTimeFormatter TIME =
      DateTimeFormatter.ofPattern("yyyy-MM-dd HH:mm:ss.n '+0000 utc'", Locale.ROOT)
          .withZone(ZoneOffset.UTC);

  private NodePrettyPrinter() {}

  /** Returns the formatted node, ending with a newline. */
  public static String format(NodeView.Detail detail) {
    NodeView node = detail.node();
    HostView host = node.host();
    LineBuilder out = new LineBuilder();
    out.add("ID:\t\t\t" + node.id());
    out.addLabels("Labels:", node.labels());
    out.add("Hostname:              \t" + node.hostname());
    out.addIf(!node.dedicated().isEmpty(), "Dedicated:             \t" + node.dedicated());
    out.add("Joined at:             \t" + TIME.format(node.createdAt()));
    out.add("Status:");
    out.add(" State:\t\t\t" + DockerFormat.capitalize(node.state()));
    out.addIf(
        !node.message().isEmpty(),
        " Message:              \t" + DockerFormat.capitalize(node.message()));
    out.add(" Availability:         \t" + DockerFormat.capitalize(node.availability()));
    out.addIf(!node.address().isEmpty(), " Address:\t\t" + node.address());
    out.addIf(!node.conditions().isEmpty(), "Conditions:");
    node.conditions()
        .forEach(condition -> out.add(" " + condition.type() + ":\t" + condition.message()));
    NodeView.ManagerStatus manager = node.manager();
    if (manager != null) {
      out.add("Manager Status:");
      out.add(" Address:\t\t" + manager.address());
      out.add(" Raft Status:\t\t" + DockerFormat.capitalize(manager.reachability()));
      out.addIf(!manager.alarm().isEmpty(), " Alarm:\t\t\t" + manager.alarm());
      out.add(" Leader:\t\t" + (manager.leader() ? "Yes" : "No"));
    }
    out.add("Platform:");
    out.add(" Operating System:\t" + host.os());
    out.add(" Architecture:\t\t" + host.architecture());
    out.add("Resources:");
    out.add(" CPUs:\t\t\t" + DockerFormat.cpus(host.nanoCpus()));
    out.add(" Memory:\t\t" + DockerFormat.bytes(host.memoryBytes()));
    host.genericResources().forEach((name, count) -> out.add(" " + name + ":\t\t" + count));
    addPlugins(host, out);
    out.add("Engine Version:\t\t" + NodeTable.engine(host));
    out.addLabels("Engine Labels:", host.engineLabels());
    addTlsInfo(detail.trustRoot(), detail.issuer(), out);
    return out.text();
  }

  private static void addTlsInfo(String root, String issuer, LineBuilder out) {
    if (!root.isEmpty()) {
      // The line breaks of the cluster's own certificates were escaped with all other values.
      String pem = root.replace("\\n", "\n");
      Mapping tlsInfo = TlsInfo.of(pem, issuer.replace("\\n", "\n"));
      out.add("TLS Info:");
      out.add(" TrustRoot:");
      out.add(pem);
      out.add(" Issuer Subject:\t" + tlsInfo.text("CertIssuerSubject"));
      out.add(" Issuer Public Key:\t" + tlsInfo.text("CertIssuerPublicKey"));
    }
    out.add("");
  }

  private static void addPlugins(HostView host, LineBuilder out) {
    Map<String, List<String>> byType = new TreeMap<>();
    for (String plugin : host.plugins()) {
      String[] parts = plugin.split("/", 2);
      byType.computeIfAbsent(parts[0], type -> new ArrayList<>()).add(parts[parts.length - 1]);
    }
    out.addIf(!byType.isEmpty(), "Plugins:");
    byType.forEach((type, names) -> out.add(" " + type + ":\t\t" + String.join(", ", names)));
  }
}
