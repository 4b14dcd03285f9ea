package dev.skep.server.rest;

import static org.assertj.core.api.Assertions.assertThat;

import dev.skep.api.model.Metadata;
import dev.skep.api.model.Network;
import dev.skep.api.state.ClusterState;
import dev.skep.api.value.Kind;
import dev.skep.server.rest.CliFixture.CliResult;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests standalone networks, from the CLI to the cluster state. */
class CliNetworksTest {
  @TempDir private Path directory;
  private CliFixture cli;

  @BeforeEach
  void start() throws IOException {
    cli = new CliFixture(directory);
  }

  @AfterEach
  void stop() {
    cli.close();
  }

  private ClusterState state() {
    return cli.manager().store().state();
  }

  private Network network(String name) {
    return state().idByName(Kind.NETWORK, name).flatMap(state()::network).orElseThrow();
  }

  private String error(String... arguments) {
    CliResult result = cli.skep(arguments);
    assertThat(result.code()).isEqualTo(1);
    return result.err();
  }

  @Test
  void createsListsInspectsAndRemovesNetwork() {
    CliResult created =
        cli.skep(
            "network",
            "create",
            "--driver=overlay",
            "--attachable",
            "--internal",
            "--subnet=10.9.0.0/16",
            "--gateway=10.9.0.5",
            "--ip-range=10.9.4.0/24",
            "--opt=com.docker.network.driver.mtu=1400",
            "--label=x=y",
            "web");
    assertThat(created.code()).isZero();
    String id = created.out().strip();
    Network web = network("web");
    assertThat(web.id()).hasToString(id);
    assertThat(web.meta().labels()).containsEntry("x", "y");
    Metadata meta = web.meta();
    assertThat(web.spec().ranges()).containsExactly("10.9.4.0/24");
    assertThat(web.spec().attachable() && web.spec().internal()).isTrue();

    assertThat(cli.runOk("network", "ls")).contains("NETWORK ID", "DRIVER", "SCOPE", meta.name());
    assertThat(cli.runOk("network", "ls", "-q", "-f", "label=x=y", "-f", "name=we"))
        .isEqualTo(id + "\n");
    assertThat(cli.runOk("network", "ls", "-q", "-f", "driver=bridge")).isEmpty();
    assertThat(cli.runOk("network", "inspect", "web"))
        .contains(
            "\"Name\": \"web\"",
            "\"Id\": \"" + id + "\"",
            "\"Scope\": \"swarm\"",
            "\"Attachable\": true");
    assertThat(cli.runOk("network", "inspect", "--pretty", "web"))
        .contains("Name:\t\tweb", "Encrypted:\tfalse");
    assertThat(cli.runOk("network", "rm", "web")).isEqualTo("web\n");
    assertThat(cli.runOk("network", "ls", "-q")).isEmpty();
  }

  @Test
  void createsIngressNetworkWithCustomSubnet() {
    cli.runOk("network", "create", "--ingress", "--subnet=10.1.0.0/16", "-d", "overlay", "ingress");
    assertThat(cli.runOk("network", "inspect", "ingress")).contains("\"Ingress\": true");
    assertThat(cli.skep("network", "create", "--ingress", "mesh").err())
        .contains("must be named 'ingress', not 'mesh'");
  }

  @Test
  void errorsUseSwarmMessages() {
    cli.runOk("network", "create", "--subnet=10.9.0.0/16", "web");
    assertThat(error("network", "create", "web"))
        .isEqualTo("Error: network with name web already exists\n");
    assertThat(error("network", "create", "--subnet=10.9.1.0/24", "other"))
        .contains("overlaps with 10.9.0.0/16 of network web");
    assertThat(error("network", "create", "-d", "macvlan", "other"))
        .contains("driver macvlan is not supported");
    assertThat(error("network", "create", "--ipv6", "other")).contains("support only IPv4");
    cli.runOk("network", "create", "--opt", "encrypted", "safe");
    assertThat(error("network", "rm", "nothing")).isEqualTo("Error: network nothing not found\n");
    cli.runOk("service", "create", "-d", "--name=app", "--network=web", "app:1");
    assertThat(error("network", "rm", "web"))
        .endsWith(
            "\nTo remove network web, first remove or update the services that use it: app.\n");
  }

  @Test
  void swarmUpdateTurnsEncryptionOnAndOff() {
    cli.runOk("swarm", "update", "--encrypt-networks");
    cli.runOk("network", "create", "web");
    assertThat(cli.runOk("network", "inspect", "--pretty", "web")).contains("Encrypted:\ttrue");
    assertThat(state().settings().encryptNetworks()).isTrue();
    assertThat(cli.skep("get", "cluster", "-o", "yaml").out()).contains("encryptNetworks: true");

    cli.runOk("swarm", "update", "--encrypt-networks=false");
    assertThat(state().settings().encryptNetworks()).isFalse();
  }

  @Test
  void preserveClientIpOptionIsAppliedAndShown() throws IOException {
    cli.runOk(
        "service",
        "create",
        "-d",
        "--name=app",
        "-p",
        "published=80,target=80,preserve-client-ip=true",
        "app:1");
    assertThat(cli.skep("describe", "service", "app").out()).containsIgnoringCase("client");
    assertThat(cli.skep("service", "inspect", "--pretty", "app").out())
        .contains("PreserveClientIP = true");
    cli.runOk("service", "update", "-d", "--publish-add", "80:80", "app");
    assertThat(cli.skep("service", "inspect", "--pretty", "app").out())
        .containsOnlyOnce("PublishedPort")
        .doesNotContain("PreserveClientIP");

    String file =
        Files.writeString(
                directory.resolve("web.yml"),
                """
                services:
                  web:
                    image: web:1
                    ports: [{target: 80, published: 81, x-skep: {preserve_client_ip: true}}]
                """)
            .toString();
    assertThat(cli.skep("config", "-f", file).out()).contains("preserve_client_ip: true");
    assertThat(cli.skep("diff", "-f", file).out()).contains("ingress, preserve_client_ip");
  }
}
