package dev.skep.net.dns;

import static dev.skep.api.value.Protocol.TCP;
import static dev.skep.api.value.Protocol.UDP;

import dev.skep.api.wire.agent.NodeNetworks;
import dev.skep.api.wire.agent.NodeNetworks.IngressPort;
import dev.skep.net.DataPlane;
import dev.skep.net.DataPlane.Drift;
import dev.skep.net.DnsDataPlane;
import dev.skep.net.netlink.NetworkNamespace;
import dev.skep.net.ports.PublishedPorts;
import dev.skep.net.sockets.ListeningSockets;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;

/** A process that serves DNS and published ports like skepd, for {@link RestartIT}. */
final class RestartMain {
  /** The DNS server's address. Its port is also published. */
  static final InetSocketAddress DNS = new InetSocketAddress("127.0.0.53", DnsEndpoint.PORT);

  static final String VIRTUAL_IP = "127.0.0.10";

  private static final NodeNetworks NETWORKS =
      DnsFixtures.networks(
          DnsFixtures.network(
              "shop",
              "127.0.0.0/24",
              DnsFixtures.service("db", List.of(), VIRTUAL_IP)
                  .withPorts(
                      List.of(
                          new IngressPort(TCP, DnsEndpoint.PORT, 80),
                          new IngressPort(UDP, DnsEndpoint.PORT, 80)))));

  private RestartMain() {}

  /**
   * Restores the networks and then runs one command per input byte: {@code r} reconciles and prints
   * whether a port is in use, and the end of the input removes all networks.
   */
  public static void main(String[] arguments) throws IOException {
    Path directory = Path.of(arguments[0]);
    DataPlane kernel =
        new DataPlane() {
          @Override
          public CompletionStage<Drift> reconcile(NodeNetworks desired) {
            return CompletableFuture.completedFuture(new Drift(0, 0, 0));
          }

          @Override
          public void close() {}
        };
    DataPlane dataPlane =
        new DnsDataPlane(
            new PublishedPorts(
                NetworkNamespace.CURRENT, new ListeningSockets(directory.resolve("ports")), kernel),
            new DnsServer(
                new DnsServer.Settings(DNS, _ -> List.of(), Duration.ofSeconds(1), new Random(1)),
                new ListeningSockets(directory.resolve("dns"))));
    Runtime.getRuntime().addShutdownHook(new Thread(dataPlane::close));
    dataPlane.restore(NETWORKS);
    while (System.in.read() == 'r') {
      dataPlane.reconcile(NETWORKS).toCompletableFuture().join();
      System.out.println("conflict: " + dataPlane.hasResourceConflict());
    }
    dataPlane.reconcile(DnsFixtures.networks()).toCompletableFuture().join();
  }
}
