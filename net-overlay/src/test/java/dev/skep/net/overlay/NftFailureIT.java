package dev.skep.net.overlay;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import dev.skep.api.model.NodeNetworkStatus.Condition;
import dev.skep.api.wire.agent.NodeNetworks;
import dev.skep.net.PartialSyncException;
import dev.skep.net.nftables.NftStandIn;
import dev.skep.net.nftables.Nftables;
import dev.skep.testbed.process.Command;
import dev.skep.testbed.process.Prerequisites;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Tests a data plane whose {@code nft} program fails. */
class NftFailureIT {
  @ParameterizedTest
  @CsvSource({
    NftStandIn.CRASH + ", was ended by signal 9",
    "exec sleep 600, timed out",
    "'', is not installed"
  })
  void reportsAConditionAndKeepsTheRulesUntilNftWorksAgain(
      String script, String problem, @TempDir Path directory) throws Exception {
    Prerequisites.requireRoot("a network namespace");
    NftStandIn nft = new NftStandIn(directory.resolve("bin"));
    if (!script.isEmpty()) {
      nft.install(script);
    }
    try (TwoNodes nodes = new TwoNodes(directory, "ingress")) {
      nodes.apply();
      NodeNetworks networks = nodes.networks(nodes.one);
      nodes.one.dataPlane.close();
      try (KernelDataPlane restarted =
          nodes.one.newDataPlane(
              NetworkSupport.loadBalancerMode(),
              new Nftables(List.of(nft.directory()), Duration.ofSeconds(2)))) {
        assertThatThrownBy(() -> restarted.reconcile(networks).toCompletableFuture().get())
            .hasCauseInstanceOf(PartialSyncException.class);
        assertThat(restarted.status().conditions())
            .allMatch(condition -> condition.message().contains("nft " + problem))
            .extracting(Condition::type)
            .containsExactly(Condition.Type.FIREWALL_BROKEN, Condition.Type.NETWORK_FAILED);
        TwoNodes.awaitReachable(nodes.outsider.namespace, nodes.one.address, 8081);

        Lan.shell(nodes.one.namespace, "nft flush ruleset");
        nft.install("exec " + Command.find("nft").orElseThrow() + " \"$@\"");

        // The agent retries a failed reconciliation in the same way.
        await()
            .atMost(TwoNodes.TIMEOUT)
            .ignoreExceptions()
            .until(() -> restarted.reconcile(networks).toCompletableFuture().get() != null);
        assertThat(restarted.status().conditions()).isEmpty();
        TwoNodes.awaitReachable(nodes.outsider.namespace, nodes.one.address, 8081);
      }
    }
  }
}
