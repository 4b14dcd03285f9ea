package dev.skep.server.rest;

import static org.assertj.core.api.Assertions.assertThat;

import dev.skep.api.Id;
import dev.skep.api.model.FloatingAddress;
import dev.skep.api.model.FloatingAddressStatus;
import dev.skep.api.model.FloatingAddressStatus.HookState;
import dev.skep.api.model.FloatingAddressStatus.Readiness;
import dev.skep.api.model.Metadata;
import dev.skep.api.model.Node;
import dev.skep.api.model.NodeNetworkStatus;
import dev.skep.api.model.ReasonCode;
import dev.skep.api.state.AddressReports;
import dev.skep.api.state.ClusterState;
import dev.skep.api.state.Mutation;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.function.UnaryOperator;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests drains and maintenance while node-2 holds a floating address, and node-3 can take it. */
class CliDrainAddressTest {
  private static final Id ADDRESS = new Id(9, 1);
  private static final Id HOLDER = InMemoryManager.OTHER;
  private static final UnaryOperator<FloatingAddressStatus> ESTABLISHED =
      it -> it.withHeldSince(Instant.EPOCH).withHook(HookState.SUCCEEDED);
  private static final UnaryOperator<FloatingAddressStatus> LINK_DOWN =
      it -> it.withReadiness(Readiness.UNABLE).withProblem(ReasonCode.ADDRESS_LINK_DOWN.of("eth0"));

  @TempDir private Path directory;
  private CliFixture cli;
  private FakeSshHosts hosts;
  private Id standby;

  @BeforeEach
  void start() throws IOException {
    cli = new CliFixture(directory);
    standby = cli.manager().join("node-3");
    hosts = new FakeSshHosts(directory, cli.manager());
    FloatingAddress.Hook hook =
        new FloatingAddress.Hook("hook:1", List.of(), Map.of(), Map.of(), Duration.ofMinutes(1));
    cli.manager()
        .commit(
            new Mutation.Put(
                new FloatingAddress(
                    Metadata.of(ADDRESS, "front", Map.of()),
                    new FloatingAddress.Spec("", "", List.of("node.role==worker"), hook),
                    1)));
    cli.manager().skipTime(Duration.ZERO);
    report(HOLDER, ESTABLISHED);
    report(standby, it -> it);
  }

  @AfterEach
  void stop() {
    cli.close();
  }

  private void report(Id node, UnaryOperator<FloatingAddressStatus> change) {
    ClusterState state = cli.manager().store().state();
    long version =
        AddressReports.versionOf(state, state.floatingAddresses().findAny().orElseThrow());
    cli.manager()
        .reportNetwork(
            node,
            NodeNetworkStatus.healthy(1500)
                .withFloatingAddresses(
                    List.of(change.apply(FloatingAddressStatus.ready(ADDRESS, version)))));
    cli.manager().skipTime(Duration.ZERO);
  }

  @Test
  void drainWaitsForTheMoveAndTheHook() {
    assertThat(hosts.run(3, "node drain --timeout 2s node-2"))
        .contains("floating address front: waiting for another node");

    report(HOLDER, it -> it.withReadiness(Readiness.LEAVING));
    report(
        standby,
        it ->
            it.withHeldSince(Instant.EPOCH)
                .withHook(HookState.FAILED)
                .withHookFailure(ReasonCode.MOVE_HOOK_FAILED.of("exit code 1")));
    assertThat(hosts.run(3, "node drain node-2"))
        .contains("moving to node-3", "exit code 1", "keeps serving");

    report(standby, ESTABLISHED);
    hosts.run(0, "node drain node-2");
  }

  @Test
  void lastNodeThatCanHoldTheAddressLeavesOnlyWithConsent() {
    report(standby, LINK_DOWN);
    String problem = "no other node is ready to take floating address front";

    for (String command :
        List.of(
            "node drain",
            "node drain --move-volumes",
            "node update --availability drain",
            "node rm --drain",
            "cluster maintain --reboot")) {
      assertThat(hosts.run(1, command + " node-2")).as(command).contains(problem);
    }
    assertThat(cli.manager().store().state().nodes()).noneMatch(Node::isDrained);

    assertThat(hosts.run(0, "node drain --force node-2")).contains(problem);
    assertThat(hosts.run(3, "node drain node-2")).contains(problem);
  }

  @Test
  void maintenanceDoesNotRebootAHostThatStillHoldsTheAddress() throws IOException {
    assertThat(hosts.run(3, "cluster maintain --timeout 5s --reboot node-2"))
        .contains("floating address front", "the host was not changed");
    assertThat(hosts.changes()).isEmpty();
  }

  @Test
  void maintenanceContinuesOnlyWhenTheNodeCanHoldTheAddressAgain() {
    String command = "cluster maintain --timeout 30s --reboot node-3";
    report(standby, LINK_DOWN);
    assertThat(hosts.run(3, command))
        .contains("eth0", "--ignore front")
        .doesNotContain("node-3: done");

    report(standby, it -> it);
    assertThat(hosts.run(0, command)).contains("node-3: done");
  }
}
