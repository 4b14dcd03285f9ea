package dev.skep.manifests.support;

import dev.skep.api.validation.rules.Rule;
import dev.skep.api.wire.json.Mapping;
import dev.skep.api.wire.json.Position;
import dev.skep.api.wire.json.Scalar;
import dev.skep.manifests.tree.Problems;
import dev.skep.manifests.values.PortSpec;
import java.util.List;

/**
 * Checks the service settings that can only be validated in the file, because API requests
 * represent them differently or not at all.
 */
record SyntaxChecks(Mapping service, Problems problems) {
  private static final List<String> TEST_TYPES = List.of("NONE", "CMD", "CMD-SHELL");
  private static final String HOST_GATEWAY = "host-gateway";

  static void check(Mapping service, Problems problems) {
    SyntaxChecks checks = new SyntaxChecks(service, problems);
    checks.checkAddresses();
    checks.checkHealthCheck();
    checks.checkJob();
    checks.checkGracePeriod();
  }

  /**
   * Rejects a negative grace period. The model allows one because Swarm accepts it in API requests.
   */
  private void checkGracePeriod() {
    if (service.text("stop_grace_period").matches("-.*[1-9].*")) {
      problems.error(
          service.positionOf("stop_grace_period"),
          Rule.NOT_NEGATIVE.manifestMessage("", "stop_grace_period"));
    }
  }

  /**
   * Checks the update settings of a job. The model cannot distinguish a default policy from an
   * omitted one.
   */
  private void checkJob() {
    Mapping deploy = service.mappingOrEmpty("deploy");
    if (deploy.text("mode").endsWith("-job")) {
      if (deploy.get("update_config").isPresent()) {
        problems.error(
            deploy.positionOf("update_config"), Rule.JOB_UPDATE_CONFIG.manifestMessage());
      }
      deploy
          .entry("rollback_config")
          .ifPresent(policy ->
              problems.warning(
                  policy.key(),
                  "'rollback_config' has no effect on a job, which runs again immediately after a"
                      + " rollback"));
    }
  }

  private void checkAddresses() {
    for (Scalar server : service.scalars("dns")) {
      if (!PortSpec.isAddress(server.text())) {
        problems.error(
            server.position(),
            "'" + server.text() + "' is not a valid IP address for a DNS server");
      }
    }
    for (Scalar host : service.scalars("extra_hosts")) {
      int colon = host.text().indexOf(':');
      String address = host.text().substring(colon + 1);
      if (colon < 0) {
        problems.error(
            host.position(),
            "'" + host.text() + "' is not a valid host entry; use a value such as name:10.0.0.1");
      } else if (!PortSpec.isAddress(address) && !address.equals(HOST_GATEWAY)) {
        problems.error(
            host.position(),
            "'"
                + address
                + "' is not a valid IP address; use a value such as name:10.0.0.1 or"
                + " name:host-gateway");
      }
    }
  }

  private void checkHealthCheck() {
    Mapping check = service.mappingOrEmpty("healthcheck");
    List<Scalar> test = check.scalars("test");
    if (test.isEmpty()) {
      return;
    }
    Position at = test.getFirst().position();
    String first = test.getFirst().text();
    if (!TEST_TYPES.contains(first)) {
      problems.error(
          at,
          "a health check test in list form must start with CMD, CMD-SHELL or NONE, not '"
              + first
              + "'; use a string to run the command in a shell");
    } else if (test.size() == 1 && !first.equals("NONE")) {
      problems.error(at, "the health check test is missing a command after " + first);
    }
  }
}
