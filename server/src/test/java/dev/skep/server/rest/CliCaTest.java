package dev.skep.server.rest;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Path;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests {@code skep swarm ca} on a cluster whose nodes never renew their certificates. */
class CliCaTest {
  private final CliFixture cli;

  CliCaTest(@TempDir Path directory) {
    cli = new CliFixture(directory);
  }

  @AfterEach
  void stop() {
    cli.close();
  }

  @Test
  void laggingNodesAreNamed() {
    String root = cli.runOk("swarm", "ca");
    assertThat(root).startsWith("-----BEGIN CERTIFICATE-----\n");

    assertThat(cli.runOk("swarm", "ca", "--rotate", "--detach")).isEmpty();

    assertThat(cli.skep("swarm", "ca").err()).contains("waiting for: node-1");
    assertThat(cli.skep("status").out()).contains("RootRotationPending");
    assertThat(cli.skep("swarm", "ca", "--finish").err()).contains("are not down");
  }

  @Test
  void invalidOptionsStartNoRotation() {
    assertThat(cli.skep("swarm", "ca", "--cert-expiry", "48h").err())
        .contains("`--cert-expiry` flag requires the `--rotate` flag to update the CA");
    assertThat(cli.skep("swarm", "ca", "--rotate", "--cert-expiry", "1m").err())
        .contains("minimum certificate expiry time is: 1h0m0s");
    assertThat(cli.skep("swarm", "ca", "--finish").err()).contains("no root rotation");
  }

  @Test
  void recoveryReportsItsDuration() {
    assertThat(cli.runOk("swarm", "ca", "--recover")).contains("for 10 minutes");
  }
}
