package dev.skep.server.rest;

import static dev.skep.server.rest.InMemoryManager.OTHER;
import static dev.skep.server.rest.InMemoryManager.SELF;
import static org.assertj.core.api.Assertions.assertThat;

import dev.skep.api.model.FloatingAddressStatus.HookState;
import dev.skep.api.model.FloatingAddressStatus.Readiness;
import dev.skep.api.model.ReasonCode;
import dev.skep.server.rest.CliFixture.CliResult;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Instant;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests floating addresses from the manifest to the CLI output, with scripted node reports. */
class CliFloatingAddressTest {
  private static final String SECRET =
      "{apiVersion: skep.dev/v1, kind: Secret, metadata: {name: key}, spec: {content: one}}\n";
  private static final String SITE =
      "{name: shop, services: {web: {image: 'web:1', x-skep: {routes: [{host: shop.test, tls: none}]}}}}";
  private static final String ADDRESS =
      """
      ---
      apiVersion: skep.dev/v1
      kind: FloatingAddress
      metadata: {name: front}
      spec:
        address: 192.168.77.50
        onMove: {image: 'dns:1', command: update, secrets: {KEY: key}}
      """;

  private final CliFixture cli;

  CliFloatingAddressTest(@TempDir Path directory) {
    cli = new CliFixture(directory);
  }

  @AfterEach
  void close() {
    cli.close();
  }

  private CliResult apply(String manifest, String... options) throws IOException {
    cli.write("a.yml", manifest);
    return cli.skep(
        Stream.concat(Stream.of("apply", "-f", "a.yml"), Stream.of(options))
            .toArray(String[]::new));
  }

  private void hold(HookState hook) {
    cli.manager().reportAddresses(OTHER, status -> status);
    cli.manager()
        .reportAddresses(
            SELF,
            status ->
                status
                    .withHeldSince(Instant.EPOCH)
                    .withInterfaceName("eth0")
                    .withHook(hook)
                    .withHookFailure(
                        hook == HookState.FAILED
                            ? ReasonCode.MOVE_HOOK_FAILED.of("exit code 7")
                            : null));
  }

  private void assertWaits(String manifest, String reason) throws IOException {
    for (CliResult result :
        List.of(
            apply(manifest, "--wait", "--timeout=0s"),
            cli.skep("wait", "floatingaddress", "front", "--timeout=0s"))) {
      assertThat(result.code()).as("%s", result).isEqualTo(3);
      assertThat(result.err()).contains(reason);
    }
  }

  @Test
  void waitsUntilTheHookHasSucceededWithTheCurrentSpecAndSecrets() throws IOException {
    assertWaits(SECRET + ADDRESS, "Electing");
    hold(HookState.PENDING);
    assertWaits(SECRET + ADDRESS, "HookRunning");
    hold(HookState.SUCCEEDED);
    assertThat(apply(ADDRESS, "--wait").out())
        .contains("Floating address front is held by node node-1");
    cli.runOk("wait", "floatingaddresses");

    assertWaits(ADDRESS.replace(".50", ".51"), "Updating");
    hold(HookState.SUCCEEDED);
    assertWaits(SECRET.replace("one", "two"), "Updating");
  }

  @Test
  void failingHookFailsTheApplyAndTheStatus() throws IOException {
    apply(SECRET + ADDRESS);
    hold(HookState.FAILED);

    assertThat(apply(ADDRESS, "--wait", "-o", "json").out())
        .contains("\"outcome\": \"failed\"", "exit code 7");
    assertThat(cli.skep("status").out()).contains("floatingaddress front: Degraded (HookFailed)");
  }

  @Test
  void showsTheHolderAndWhyAnotherNodeCannotTakeOver() throws IOException {
    apply(SECRET + ADDRESS);
    hold(HookState.SUCCEEDED);
    cli.manager()
        .reportAddresses(
            OTHER,
            it ->
                it.withReadiness(Readiness.UNABLE).withProblem(ReasonCode.KEEPALIVED_MISSING.of()));

    CliResult applied = apply(ADDRESS, "--wait");

    assertThat(applied.code()).isZero();
    assertThat(applied.err()).contains("warning:", "no other node can take over");
    assertThat(cli.runOk("get", "floatingaddresses"))
        .containsPattern("front +192.168.77.50 +node-1 +succeeded +Degraded");
    assertThat(cli.runOk("describe", "floatingaddress", "front"))
        .containsPattern("node-1 +holding +eth0")
        .containsPattern("unable +keepalived is not installed");
    assertThat(cli.skep("status").out()).contains("front (192.168.77.50) is on node-1");
  }

  @Test
  void holderIsUnknownWithoutAQuorum() throws IOException {
    apply(SECRET + ADDRESS);
    hold(HookState.FAILED);

    cli.manager().store().close();

    assertThat(cli.runOk("get", "floatingaddresses", "--stale")).contains("unknown", "NoQuorum");
    assertThat(cli.runOk("get", "floatingaddress", "front", "--stale", "-o", "json"))
        .doesNotContain("node-1");
    assertThat(cli.skep("status").out())
        .contains("has an unknown holder")
        .doesNotContain("HookFailed");
  }

  @Test
  void secretOfAHookMustExistAsLongAsTheAddress() throws IOException {
    assertThat(apply(ADDRESS).err()).contains("a.yml:", "secret key does not exist");
    apply(SECRET + ADDRESS);

    assertThat(cli.skep("secret", "rm", "key").err()).contains("in use by floating address front");
    assertThat(apply(ADDRESS, "--prune").err()).contains("in use by floating address front");

    cli.write("a.yml", SECRET + ADDRESS);
    cli.runOk("delete", "-f", "a.yml");
    cli.runOk("secret", "create", "--label=com.docker.stack.namespace=shop", "key", "a.yml");
    assertThat(apply(ADDRESS).err()).contains("belongs to stack shop");
  }

  @Test
  void changeThatReleasesAHeldAddressIsAnnounced() throws IOException {
    apply(SECRET + ADDRESS);
    hold(HookState.SUCCEEDED);

    CliResult moved = apply(ADDRESS + "  interface: eth9\n");
    assertThat(moved.code()).isOne();
    assertThat(moved.err()).contains("from interface eth0", "--force");
    assertThat(apply(ADDRESS + "  interface: eth0\n").code()).isZero();
    assertThat(apply(ADDRESS.replace(".50", ".51")).err())
        .contains("warning", "removes 192.168.77.50");
  }

  @Test
  void suspensionWaitsForAHolderThatIsDownUntilTheAddressHasMoved() throws IOException {
    apply(SITE, "--wait");
    apply(SECRET + ADDRESS);
    cli.manager()
        .reportAddresses(
            OTHER, it -> it.withHeldSince(Instant.EPOCH).withHook(HookState.SUCCEEDED));
    cli.manager().failNodeUntilDown(OTHER);
    CliResult unforced = cli.skep("route", "suspend", "shop.test");
    assertThat(unforced.code()).isNotZero();
    assertThat(unforced.err()).contains("node node-2 is down and can still serve it", "--force");
    String[] suspend = {"route", "suspend", "shop.test", "--force", "--timeout=0s"};
    assertThat(cli.skep(suspend).err())
        .contains("node node-2 is down, and no other node has taken");

    cli.manager()
        .reportAddresses(SELF, it -> it.withHeldSince(Instant.EPOCH).withHook(HookState.SUCCEEDED));

    // The nodes of this cluster have no real proxy.
    assertThat(cli.skep(suspend).err()).contains("on node-1 has not confirmed");
  }

  @Test
  void removalOfADisconnectedCandidateWarnsAboutItsHost() throws IOException {
    apply(SECRET + ADDRESS);
    hold(HookState.SUCCEEDED);
    cli.manager().failNodeUntilDown(OTHER);

    assertThat(cli.skep("node", "rm", "node-2").err()).contains("warning", "skepd --cleanup");
  }

  @Test
  void pruningAHeldAddressRequiresForce() throws IOException {
    apply(SECRET + ADDRESS);
    hold(HookState.SUCCEEDED);

    assertThat(apply(SECRET, "--prune").err())
        .contains("would remove floating address front", "--force");
    assertThat(cli.runOk("get", "floatingaddresses")).contains("front");
    apply(SECRET, "--prune", "--force");
    assertThat(cli.runOk("get", "floatingaddresses")).doesNotContain("front");
  }

  @Test
  void statusSuggestsAnAddressForRoutesWithoutALoadBalancer() throws IOException {
    assertThat(cli.skep("status").out()).doesNotContain("NoFloatingAddress");
    apply(SITE);

    for (String solution :
        List.of(
            SECRET + ADDRESS,
            "{apiVersion: skep.dev/v1, kind: Ingress, metadata: {name: default}, spec: {proxyProtocol: [10.1.0.1]}}")) {
      assertThat(cli.skep("status").out()).containsOnlyOnce("NoFloatingAddress");
      apply(solution);
      assertThat(cli.skep("status").out()).doesNotContain("NoFloatingAddress");
      cli.runOk("delete", "-f", "a.yml");
    }
  }
}
