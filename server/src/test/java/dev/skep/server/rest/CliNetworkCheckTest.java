package dev.skep.server.rest;

import static dev.skep.server.rest.InMemoryManager.OTHER;
import static dev.skep.server.rest.InMemoryManager.SELF;
import static org.assertj.core.api.Assertions.assertThat;

import dev.skep.api.model.NodeNetworkStatus;
import dev.skep.api.model.NodeNetworkStatus.Condition;
import dev.skep.api.wire.codec.ApiCodec;
import dev.skep.api.wire.rest.NetworkCheckView;
import dev.skep.api.wire.rest.NetworkProbeView;
import dev.skep.api.wire.rest.NetworkProbeView.Failure;
import dev.skep.api.wire.rest.NetworkProbeView.Tunnel;
import dev.skep.server.rest.CliFixture.CliResult;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests how the CLI shows network problems. The manager cannot reach the daemon of node-2. */
class CliNetworkCheckTest {
  private final CliFixture cli;

  CliNetworkCheckTest(@TempDir Path directory) {
    cli = new CliFixture(directory);
  }

  @AfterEach
  void stop() {
    cli.close();
  }

  private void reportNetworks(Condition... conditionsOfOther) {
    InMemoryManager manager = cli.manager();
    NodeNetworkStatus healthy = NodeNetworkStatus.healthy(1500);
    manager.reportNetwork(SELF, healthy);
    manager.reportNetwork(OTHER, healthy.withConditions(List.of(conditionsOfOther)));
    Polling.until(() ->
        manager.store().state().nodes().allMatch(node -> node.description().network() != null));
  }

  @Test
  void checkFailsOnlyIfItFindsProblems() {
    assertThat(cli.runOk("network", "check"))
        .contains("the node is simulated")
        .endsWith("Tested 0 of 2 nodes and found no problems.\n");

    reportNetworks();
    Tunnel blocked = new Tunnel(false, 4789, 1, List.of(new Failure(OTHER.toString(), 0)));
    cli.manager().setProbeResult(new NetworkProbeView(List.of(blocked)));

    CliResult table = cli.skep("network", "check");
    assertThat(table.code()).isEqualTo(1);
    // A node that does not respond explains the failed probe, so no port is blamed.
    assertThat(table.out().lines().map(line -> line.replaceAll(" +", " ").strip()))
        .containsExactly(
            "TYPE NODES MESSAGE",
            "no-response node-2 node node-2 is unreachable",
            "",
            "Tested 1 of 2 nodes and found 1 problem.");
    CliResult json = cli.skep("network", "check", "-o", "json");
    assertThat(json.code()).isEqualTo(1);
    assertThat(ApiCodec.decode(json.out(), NetworkCheckView.class).problems()).hasSize(1);
  }

  @Test
  void nodeCommandsShowConditions() {
    reportNetworks(new Condition(Condition.Type.PEER_UNREACHABLE, "cannot reach node-1"));

    assertThat(cli.runOk("node", "ls")).containsPattern("node-2 +Ready .* cannot reach node-1");
    assertThat(cli.runOk("describe", "node", "node-2"))
        .contains("Conditions:\n peer-unreachable:\tcannot reach node-1\n", "NetworkProblem");
    assertThat(cli.runOk("node", "inspect", "--format", "{{.Status.Message}}", "node-2"))
        .isEqualTo("cannot reach node-1\n");
  }

  @Test
  void engineSettingDegradesItsNodeButIsNoProblemOfTheNetwork() {
    reportNetworks(new Condition(Condition.Type.ENGINE_SETTING, "selinux-enabled"));

    assertThat(cli.runOk("describe", "node", "node-2")).contains("EngineSetting");
    assertThat(cli.skep("network", "check").out())
        .contains("Tested")
        .doesNotContain("selinux-enabled");
  }
}
