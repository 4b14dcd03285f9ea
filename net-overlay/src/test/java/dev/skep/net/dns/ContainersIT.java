package dev.skep.net.dns;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.skep.testbed.Host;
import dev.skep.testbed.HostProcess;
import dev.skep.testbed.Images;
import dev.skep.testbed.TestBed;
import dev.skep.testbed.process.Prerequisites;
import dev.skep.testbed.process.ProcessSpec;
import java.nio.file.Path;
import java.time.Duration;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;

/** Tests DNS from real containers, which use the embedded resolver of a real Docker Engine. */
class ContainersIT {
  /**
   * The container names differ from all service names, because the engine resolves container names
   * itself.
   */
  private static final String ON_SHOP = "container-1";

  private static final String ON_VAULT = "container-2";

  /**
   * A standalone container, whose address comes from the standalone address block. It queries one
   * of the host's DNS servers.
   */
  private static final String STANDALONE = "container-3";

  private static TestBed testBed;
  private static Host host;

  @BeforeAll
  static void start() {
    Prerequisites.requireRoot("starting a dedicated Docker Engine");
    testBed =
        TestBed.builder(Path.of("target", "names-bed").toAbsolutePath())
            .hosts(1)
            .registry(false)
            .start();
    host = testBed.host(1);
    testBed.images().load(testBed.hosts(), Images.STANDARD);
    host.docker("network", "create", "--subnet", "10.77.0.0/24", "shop").orThrow();
    host.docker("network", "create", "--internal", "--subnet", "10.78.0.0/24", "vault").orThrow();
    redirectQueriesToEndpoint();
    HostProcess server =
        host.start(
            ProcessSpec.of(
                "names",
                Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                "-cp",
                System.getProperty(
                    "surefire.test.class.path", System.getProperty("java.class.path")),
                DnsServerMain.class.getName(),
                host.runDirectory().resolve("dns").toString()));
    await()
        .atMost(Duration.ofSeconds(60))
        .failFast("the DNS server exited; see " + server.log(), () -> !server.isAlive())
        .until(() -> server.logTail(5).contains(DnsServerMain.READY_MESSAGE));
    run(ON_SHOP, "shop", "10.77.0.21", "10.77.0.1");
    run(ON_VAULT, "vault", "10.78.0.11", "10.78.0.1");
    run(STANDALONE, "shop", "10.77.0.241", "172.31.0.53");
  }

  /** Redirects the queries to the gateways and to the host's DNS server, like the data plane. */
  private static void redirectQueriesToEndpoint() {
    host.exec("ip", "address", "add", DnsEndpoint.ADDRESS + "/32", "dev", "lo").orThrow();
    host.exec(
            "nft",
            """
            add table ip test
            add chain ip test dns { type nat hook prerouting priority -102; }
            add rule ip test dns ip daddr { 10.77.0.1, 10.78.0.1, 172.31.0.53 } \
            meta l4proto { tcp, udp } th dport 53 dnat to %s:%d
            """
                .formatted(DnsEndpoint.ADDRESS, DnsEndpoint.PORT))
        .orThrow();
  }

  @AfterAll
  static void stop() {
    if (testBed != null) {
      testBed.close();
    }
  }

  /** Runs a container with the same DNS settings that the agent gives a task's container. */
  private static void run(String name, String network, String address, String gateway) {
    host.docker(
            "run",
            "--detach",
            "--name",
            name,
            "--network",
            network,
            "--ip",
            address,
            "--dns",
            gateway,
            "--dns-opt",
            "timeout:5",
            testBed.images().reference("skep/pause:1"))
        .orThrow();
  }

  private static String lookUp(String container, String name) {
    var result = host.docker("exec", container, "nslookup", name);
    return result.stdout() + result.stderr();
  }

  @Test
  void containerResolvesServiceNames() {
    assertThat(lookUp(ON_SHOP, "db")).contains("10.77.0.10").doesNotContain("can't find");
    assertThat(lookUp(ON_SHOP, "DB.shop")).contains("10.77.0.10");
    assertThat(lookUp(ON_SHOP, "tasks.cache")).contains("10.77.0.21", "10.77.0.22");
    assertThat(lookUp(ON_SHOP, "10.77.0.22")).contains("shop_cache.2.x.shop");
  }

  @Test
  void answersRedirectedQueryOfStandaloneContainer() {
    assertThat(lookUp(STANDALONE, "db")).contains("10.77.0.10").doesNotContain("can't find");
  }

  @Test
  void forwardsExternalNamesToHostDnsServers() {
    assertThat(lookUp(ON_SHOP, "example.com")).contains("192.0.2.1");
  }

  @Test
  void doesNotResolveNamesOfOtherNetworks() {
    assertThat(lookUp(ON_SHOP, "keys")).doesNotContain("10.78.0.10");
  }

  @Test
  void internalNetworkResolvesOnlyItsOwnNames() {
    // Such a task queries its gateway directly, because some engines forward nothing for it.
    host.docker("exec", ON_VAULT, "sh", "-c", "echo nameserver 10.78.0.1 >/etc/resolv.conf")
        .orThrow();

    assertThat(lookUp(ON_VAULT, "keys")).contains("10.78.0.10");
    assertThat(lookUp(ON_VAULT, "example.com")).doesNotContain("192.0.2.1");
  }
}
