package dev.skep.cli.command.install;

import dev.skep.api.wire.json.RecordMapper;
import dev.skep.api.wire.rest.NodeView;
import java.time.Duration;
import java.util.HashMap;
import java.util.Map;

/** Hosts and nodes for tests. */
final class InstallFixtures {
  private InstallFixtures() {}

  /** Returns a suitable host with the address 10.1.0.N. The given facts take precedence. */
  static HostFacts host(int number, String... facts) {
    return HostFacts.parse(
        "ann@host-" + number,
        Duration.ZERO,
        String.join("\n", facts)
            + "\n"
            + """
            hostname=host-%1$d
            architecture=amd64
            format=tarball
            ssh-address=10.1.0.%1$d
            address=eth0 10.1.0.%1$d
            manager-port=2377
            manager-port=7946
            """
                .formatted(number));
  }

  /** Returns a node whose status is worker, leader, reachable or unreachable. */
  static NodeView node(String name, String status, String version) {
    return node(name, status, version, Map.of());
  }

  static NodeView node(String name, String status, String version, Map<String, String> labels) {
    boolean worker = status.equals("worker");
    boolean leader = status.equals("leader");
    Map<String, Object> fields =
        new HashMap<>(
            Map.of(
                "id",
                name,
                "hostname",
                name,
                "role",
                worker ? "worker" : "manager",
                "state",
                "ready",
                "address",
                "192.168.7.1",
                "host",
                Map.of("skepVersion", version)));
    fields.put("labels", labels);
    if (!worker) {
      fields.put(
          "manager", Map.of("leader", leader, "reachability", leader ? "reachable" : status));
    }
    return RecordMapper.read(RecordMapper.toTree(fields), NodeView.class);
  }
}
