package dev.skep.server.rest;

import static org.assertj.core.api.Assertions.assertThat;

import dev.skep.api.model.Metadata;
import dev.skep.api.model.Network;
import dev.skep.api.state.ClusterState;
import dev.skep.api.value.Kind;
import dev.skep.controllers.network.ClusterNetworks;
import dev.skep.server.rest.CliFixture.CliResult;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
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

  private String writeService(String name, String settings) throws IOException {
    return Files.writeString(
            directory.resolve(name), "services:\n  db:\n    image: db:1\n    " + settings + "\n")
        .toString();
  }

  @Test
  void loopbackPortsAreAppliedShownAndExported() throws IOException {
    String base = writeService("base.yml", "ports: ['5432:5432', '0.0.0.0:81:81', '[::]:81:81']");
    String override =
        writeService(
            "override.yml",
            "ports: ['127.0.0.1:5432:5432', {target: 5432, published: 5432, host_ip: '0:0::1'},"
                + " '127.0.0.2:7000-7001:70-71/udp']");

    assertThat(cli.skep("diff", "-f", base, "-f", override, "--stack", "s").out())
        .contains("127.0.0.1:5432:5432/tcp", "[::1]:5432:5432/tcp");
    cli.runOk("apply", "-f", base, "-f", override, "--stack", "s");
    String listed =
        "*:81->81/tcp, 127.0.0.1:5432->5432/tcp, [::1]:5432->5432/tcp,"
            + " 127.0.0.2:7000-7001->70-71/udp";
    assertThat(cli.skep("service", "ls").out()).contains(listed);

    Path exported =
        Files.writeString(
            directory.resolve("exported.yml"), cli.skep("get", "stack", "s", "-o", "yaml").out());
    assertThat(cli.skep("diff", "-f", exported.toString()).code()).isZero();

    cli.runOk("service", "update", "-d", "--publish-add", "127.0.0.1:81:81", "s_db");
    assertThat(cli.skep("service", "ls").out()).contains("127.0.0.1:81->81").doesNotContain("*:");
    cli.runOk("service", "update", "-d", "--publish-rm", "[::1]:5432:5432", "s_db");
    assertThat(cli.skep("service", "ls").out()).contains("127.0.0.1:5432").doesNotContain("::1");
    cli.runOk("service", "rollback", "-d", "s_db");
    assertThat(cli.skep("service", "ls").out()).contains("[::1]:5432").doesNotContain("*:");
    assertThat(error("service", "create", "-d", "-p", "10.0.0.1:90:90", "app:1"))
        .contains("only on '10.0.0.1'");
  }

  @Test
  void addingLoopbackPortAgainOpensItOnlyWithExplicitAddress() throws IOException {
    String file = writeService("base.yml", "ports: ['127.0.0.1:81:80', '[::1]:81:80']");
    cli.runOk("apply", "-f", file, "--stack", "s");

    for (String port : List.of("81:80", "published=81,target=80")) {
      cli.runOk("service", "update", "-d", "--publish-add", port, "s_db");
      assertThat(cli.skep("service", "ls").out())
          .contains("127.0.0.1:81->80", "[::1]:81->80")
          .doesNotContain("*:");
    }

    cli.runOk("service", "update", "-d", "--publish-add", "0.0.0.0:81:80", "s_db");
    assertThat(cli.skep("service", "ls").out()).contains("*:81->80").doesNotContain("::1");
  }

  @Test
  void replacingLoopbackPortKeepsItsAddress() throws IOException {
    cli.runOk("apply", "-f", writeService("a.yml", "ports: ['127.0.0.1:81:80']"), "--stack", "s");

    for (String port : List.of("81:80", "82:80", "82:90")) {
      cli.runOk("service", "update", "-d", "--publish-rm", "80", "--publish-add", port, "s_db");
      assertThat(cli.skep("service", "ls").out())
          .contains("127.0.0.1:" + port.replace(":", "->"))
          .doesNotContain("*:");
    }

    cli.runOk("service", "update", "-d", "--publish-add", "83:90", "s_db");
    assertThat(cli.skep("service", "ls").out()).contains("127.0.0.1:82->90", "*:83->90");
  }

  @Test
  void addingLoopbackPortAgainKeepsHostMode() throws IOException {
    String ports = "ports: [{host_ip: 127.0.0.1, published: 81, target: 80, mode: host}]";
    cli.runOk("apply", "-f", writeService("a.yml", ports), "--stack", "s");

    cli.runOk("service", "update", "-d", "--publish-add", "81:80", "s_db");
    assertThat(cli.skep("get", "stack", "s", "-o", "yaml").out()).contains("127.0.0.1");
    assertThat(cli.skep("service", "ls").out()).doesNotContain("*:");
    assertThat(cli.skep("service", "inspect", "s_db").out()).doesNotContain("\"ingress\"");

    cli.runOk(
        "service", "update", "-d", "--publish-add", "published=81,target=80,mode=ingress", "s_db");
    assertThat(cli.skep("service", "ls").out()).contains("127.0.0.1:81->80").doesNotContain("*:");
  }

  @Test
  void swarmModesOpenALoopbackPortOnlyWithForce() throws IOException {
    String file = writeService("a.yml", "ports: ['81:80']");
    String renumbered = writeService("b.yml", "ports: ['82:80']");
    cli.write("renamed.yml", "services: {pg: {image: db:1, ports: ['81:80']}}");
    cli.runOk("apply", "-f", writeService("c.yml", "ports: ['127.0.0.1:81:80']"), "--stack", "s");

    for (String other : List.of(file, renumbered, "renamed.yml")) {
      assertThat(error("stack", "deploy", "--prune", "-c", other, "s"))
          .contains("published only on 127.0.0.1", "write the address in the file", "--force");
    }
    assertThat(error("apply", "--strict", "-f", file, "--stack", "s")).contains("--force");
    assertThat(cli.skep("service", "ls").out()).doesNotContain("*:");

    assertThat(cli.skep("stack", "deploy", "--force", "-c", file, "s").code()).isZero();
    assertThat(cli.skep("service", "ls").out()).contains("*:81->80");
  }

  @Test
  void rollbacksDoNotOpenALoopbackPort() throws IOException {
    cli.runOk("apply", "-f", writeService("a.yml", "ports: ['81:80']"), "--stack", "s");
    cli.runOk("apply", "-f", writeService("a.yml", "ports: ['127.0.0.1:82:80']"), "--stack", "s");

    assertThat(error("stack", "rollback", "--to", "1", "s")).contains("127.0.0.1", "--force");
    assertThat(cli.skep("service", "rollback", "-d", "s_db").err())
        .contains("stays published only on 127.0.0.1");
    assertThat(cli.skep("service", "ls").out()).contains("127.0.0.1:81->80").doesNotContain("*:");
  }

  @Test
  void hostAddressesThatCannotBeHonoredAreRejectedWithTheirLine() throws IOException {
    String host = "ports: [{target: 80, mode: host, host_ip: 127.0.0.1}]";
    Map<String, String> errors =
        Map.of(
            "ports: ['192.168.1.5:80:80']",
            "only on '192.168.1.5'",
            "ports: [{target: 80, host_ip: localhost}]",
            "write 127.0.0.1",
            "ports: ['[::]:80:80']",
            "only on IPv6 addresses",
            "ports: ['[::1]:80:80/sctp']",
            "SCTP",
            "ports: ['127.0.0.1:80:80', '80:80']",
            "already published",
            "ports: ['127.0.0.1:80:80', '127.0.0.2:80:81']",
            "already published",
            "ports: [{target: 80, host_ip: '::1', x-skep: {preserve_client_ip: true}}]",
            "only to external clients",
            host + "\n    network_mode: host",
            "configure the program",
            host + "\n    network_mode: bridge",
            "without an overlay network");
    for (Map.Entry<String, String> expected : errors.entrySet()) {
      CliResult result =
          cli.skep("apply", "--stack", "s", "-f", writeService("bad.yml", expected.getKey()));
      assertThat(result.code()).as("%s", result).isNotZero();
      assertThat(result.err()).contains("bad.yml:4:", expected.getValue());
    }
    assertThat(state().services()).isEmpty();
  }

  @Test
  void stackDeployKeepsALoopbackAddressAndRejectsOthers() throws IOException {
    cli.runOk("stack", "deploy", "-c", writeService("a.yml", "ports: ['127.0.0.1:80:80']"), "s");
    String other = writeService("b.yml", "ports: ['192.168.1.5:81:80']");

    assertThat(error("stack", "deploy", "-c", other, "t")).contains("only on '192.168.1.5'");
    assertThat(cli.skep("service", "ls").out()).contains("127.0.0.1:80->80").doesNotContain("*:");
  }

  @Test
  void strictModeValidatesAHostAddressButDoesNotDeployIt() throws IOException {
    String file = writeService("a.yml", "ports: ['127.0.0.1:80:80']");

    assertThat(cli.skep("validate", "--strict", "-f", file, "--stack", "s").code()).isZero();
    assertThat(error("apply", "--strict", "-f", file, "--stack", "s"))
        .contains("a.yml:4:", "host address 127.0.0.1", "omit --strict");
    assertThat(state().services()).isEmpty();
  }

  private String applyOnNetworks(String stack, String services) throws IOException {
    cli.write(
        "names.yml",
        "{services: {%s}, networks: {a: {external: true}, b: {external: true}}}"
            .formatted(services));
    CliResult result = cli.skep("apply", "-f", "names.yml", "-s", stack, "--wait");
    assertThat(result.code()).as("%s", result).isZero();
    return result.err();
  }

  @Test
  void removalWarnsIfItsServiceHidAnAmbiguousName() throws IOException {
    cli.runOk("network", "create", "a");
    String service = "%s: {image: x, networks: [a], deploy: {update_config: {monitor: 1ms}}}";
    applyOnNetworks("shop", service.formatted("db") + ", " + service.formatted("web"));
    applyOnNetworks("copy", service.formatted("db"));
    applyOnNetworks("blog", service.formatted("db"));

    assertThat(cli.skep("service", "rm", "shop_db").err())
        .contains("for service shop_web, the name db refers to both blog_db and copy_db");
  }

  @Test
  void changeWarnsOnceIfItMakesANameAmbiguousForAService() throws IOException {
    cli.runOk("network", "create", "a");
    cli.runOk("network", "create", "b");
    String service = "%s: {image: x, networks: [%s], deploy: {update_config: {monitor: 1ms}}}";
    String db = service.formatted("db", "a");
    applyOnNetworks("shop", db + ", " + service.formatted("web", "a"));

    assertThat(applyOnNetworks("copy", db))
        .as("each stack has its own")
        .doesNotContain("refers to");
    assertThat(applyOnNetworks("app", service.formatted("api", "a, b")))
        .contains("for service app_api, the name db refers to both copy_db and shop_db");
    assertThat(applyOnNetworks("app", service.formatted("api", "b, a")))
        .doesNotContain("refers to");
    assertThat(applyOnNetworks("blog", service.formatted("web", "b")))
        .contains("for service app_api, the name web refers to both blog_web and shop_web");
    assertThat(cli.skep("service", "create", "-d", "--name=tool", "--network=a", "x").err())
        .contains("for service tool, the name db");

    ClusterState state = state();
    assertThat(
            ClusterNetworks.of(state)
                .forNode(state.nodes().findFirst().orElseThrow().id())
                .overlays()
                .stream()
                .flatMap(overlay -> overlay.services().stream())
                .map(it -> it.stack() + "/" + it.name()))
        .contains("shop/shop_db", "copy/copy_db");
  }
}
