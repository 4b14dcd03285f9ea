package dev.skep.server.e2e;

import dev.skep.testbed.Host;
import dev.skep.testbed.process.ExecResult;
import java.util.List;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.json.JsonMapper;

/** A floating address of a test cluster. Its holder is read from the hosts' kernels. */
record AddressFixture(RealCluster cluster, String name, String ip) {
  /** The port that {@link #STACK} publishes. */
  static final int PORT = 8080;

  /**
   * A stack with a task on every node, a published port, and the route {@link RouteFixture#SHOP}.
   */
  static final String STACK =
      """
      services:
        web:
          image: ${ECHO_IMAGE}
          ports: ["8080:8000"]
          healthcheck: {test: nc 127.0.0.1 8000 -e true, interval: 1m}
          deploy: {mode: global, restart_policy: {delay: 0s}, update_config: {monitor: 1ms}}
          x-skep: {routes: ["shop.example.com:8000"]}
      """;

  /** Returns a YAML document that defines a floating address. */
  static String manifest(String name, String ip, String... constraints) {
    return """
    ---
    apiVersion: skep.dev/v1
    kind: FloatingAddress
    metadata: {name: %s}
    spec: {address: "%s", placement: {constraints: %s}}
    """
        .formatted(name, ip, List.of(constraints));
  }

  ExecResult apply(String... constraints) {
    return RealCluster.skepWithInput(
        manifest(name, ip, constraints), cluster.host(1), "apply", "-f", "-", "--set", name);
  }

  /** Deletes the address, and waits until no host has it. */
  void delete() {
    RealCluster.skepWithInput(
            manifest(name, ip), cluster.host(1), "delete", "-f", "-", "--set", name)
        .orThrow();
    cluster.await("the removal of " + ip, () -> holders().isEmpty());
  }

  List<Host> holders() {
    return cluster.bed().holders(ip);
  }

  /** Waits until exactly one host has the address, and it is not the given one. */
  Host awaitMoveFrom(Host previous) {
    cluster.await(
        "%s to leave %s".formatted(ip, previous),
        () -> {
          List<Host> holders = holders();
          return holders.size() == 1 && !holders.contains(previous);
        });
    return holders().getFirst();
  }

  /**
   * Waits until the cluster reports the only holder and a number of ready standbys, and returns the
   * holder.
   */
  Host awaitStandbys(int standbys) {
    try {
      cluster.await(
          "a holder of %s and %d standbys".formatted(ip, standbys),
          () -> {
            JsonNode view = view();
            return view.findValuesAsString("state").stream().filter("ready"::equals).count()
                    == standbys
                && holders().stream()
                    .map(Host::name)
                    .toList()
                    .equals(view.findValuesAsString("holder"));
          });
    } catch (AssertionError e) {
      throw new AssertionError("%s is on %s: %s".formatted(ip, holders(), view()), e);
    }
    return holders().getFirst();
  }

  /**
   * Returns the address as the first manager reports it, or a missing node if the request fails.
   */
  JsonNode view() {
    return JsonMapper.shared()
        .readTree(
            RealCluster.skep(cluster.host(1), "get", "floatingaddress", name, "-o", "json")
                .stdout());
  }
}
