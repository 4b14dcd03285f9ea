package dev.skep.server.rest;

import static org.assertj.core.api.Assertions.assertThat;

import dev.skep.admission.node.ManagerAdmission;
import dev.skep.api.Id;
import dev.skep.api.model.Event;
import dev.skep.api.model.Ingress;
import dev.skep.cli.command.base.ExitCode;
import dev.skep.server.cluster.membership.LifecycleException;
import java.io.IOException;
import java.nio.file.Path;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class CliAutolockTest {
  private final CliFixture cli;

  CliAutolockTest(@TempDir Path directory) {
    cli = new CliFixture(directory);
  }

  @AfterEach
  void close() {
    cli.close();
  }

  @Test
  void turnsAutolockOnRotatesTheKeyAndTurnsItOff() {
    assertThat(cli.skep("swarm", "unlock-key").err()).startsWith("Error: no unlock key is set");
    assertThat(cli.skep("swarm", "unlock-key", "--rotate").err())
        .startsWith("Error: cannot rotate because autolock is not turned on");

    String enabled = cli.runOk("swarm", "update", "--autolock");
    String key = cli.runOk("swarm", "unlock-key", "-q");
    assertThat(enabled)
        .isEqualTo("Swarm updated.\n" + cli.runOk("swarm", "unlock-key"))
        .contains("provide the following key:\n\n    " + key);
    assertThat(cli.runOk("info")).contains("Autolock Managers: true");
    assertThat(cli.runOk("swarm", "update", "--autolock=true")).isEqualTo("Swarm updated.\n");
    assertThat(cli.skep("swarm", "unlock").err()).isEqualTo("Error: swarm is not locked\n");

    assertThat(cli.runOk("swarm", "unlock-key", "--rotate"))
        .startsWith("Successfully rotated manager unlock key.\n\nTo unlock")
        .contains(cli.runOk("swarm", "unlock-key", "-q"))
        .doesNotContain(key);

    assertThat(cli.runOk("swarm", "update", "--autolock=false")).isEqualTo("Swarm updated.\n");
    assertThat(cli.runOk("info")).contains("Autolock Managers: false");
    assertThat(cli.manager().store().state().events().map(Event::reason))
        .containsSubsequence("AutolockEnabled", "UnlockKeyRotated", "AutolockDisabled");
  }

  @Test
  void autolockAndPersistentProxyConfigurationExcludeEachOther() throws IOException {
    cli.write(
        "ingress.yml",
        "{apiVersion: skep.dev/v1, kind: Ingress, metadata: {name: default}, spec: {persistConfig: true}}");
    cli.runOk("apply", "-f", "ingress.yml");
    assertThat(cli.skep("swarm", "update", "--autolock").err())
        .startsWith("Error: " + Ingress.AUTOLOCK_CONFLICT);

    cli.runOk("delete", "-f", "ingress.yml");
    cli.runOk("swarm", "update", "--autolock");
    assertThat(cli.skep("apply", "-f", "ingress.yml").err()).contains(Ingress.AUTOLOCK_CONFLICT);
  }

  @Test
  void namesManagersThatMissedTheNewKey() {
    cli.runOk("swarm", "update", "--autolock");
    Id lost = cli.manager().joinManager("lost", "10.0.0.9");
    cli.manager()
        .cluster()
        .submit(
            "test",
            (state, request) -> ManagerAdmission.recordReachability(state, request, lost, false))
        .toCompletableFuture()
        .join();

    assertThat(cli.skep("swarm", "unlock-key", "--rotate", "-q").err())
        .isEqualTo(
            "warning: manager lost is unreachable; until it reconnects, it needs the previous unlock key\n");
    assertThat(cli.skep("status").out()).contains("run 'skep swarm unlock' on it");
  }

  @Test
  void statusExplainsThatTheManagerIsLocked() {
    cli.manager().rejectWith(LifecycleException.locked());

    CliFixture.CliResult status = cli.skep("status");

    assertThat(status.err()).contains("Please use \"skep swarm unlock\" to unlock it.");
    assertThat(status.code()).isEqualTo(ExitCode.UNREACHABLE.number());
  }
}
