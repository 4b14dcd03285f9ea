package dev.skep.net.dns;

import static dev.skep.api.wire.agent.NodeNetworks.Backend.State.SERVING;
import static dev.skep.net.dns.DnsFixtures.internal;
import static dev.skep.net.dns.DnsFixtures.network;
import static dev.skep.net.dns.DnsFixtures.service;
import static dev.skep.net.dns.DnsFixtures.task;

import dev.skep.api.wire.agent.NodeNetworks;
import dev.skep.net.sockets.ListeningSockets;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CountDownLatch;
import java.util.random.RandomGenerator;

/** A DNS server process that a test starts on a test bed host. */
final class DnsServerMain {
  static final String READY_MESSAGE = "DNS server is listening";

  static final NodeNetworks NETWORKS =
      DnsFixtures.networks(
          network(
              "shop",
              "10.77.0.0/24",
              service(
                  "shop_db",
                  List.of("db"),
                  "10.77.0.10",
                  task("shop_db.1.x", "10.77.0.11", SERVING)),
              service(
                  "shop_cache",
                  List.of("cache"),
                  null,
                  task("shop_cache.1.x", "10.77.0.21", SERVING),
                  task("shop_cache.2.x", "10.77.0.22", SERVING))),
          internal(
              "vault",
              "10.78.0.0/24",
              service("keys", List.of(), "10.78.0.10", task("keys.1.x", "10.78.0.11", SERVING))));

  private DnsServerMain() {}

  /** Runs until the process is killed. All external names resolve to 192.0.2.1. */
  public static void main(String[] arguments) throws IOException, InterruptedException {
    FakeUpstreamServer upstream =
        new FakeUpstreamServer(
            query -> List.of(FakeUpstreamServer.response(query, 0, "192.0.2.1")));
    DnsServer server =
        new DnsServer(
            new DnsServer.Settings(
                new InetSocketAddress(DnsEndpoint.ADDRESS.toString(), DnsEndpoint.PORT),
                client -> List.of(upstream.address()),
                Duration.ofSeconds(1),
                RandomGenerator.getDefault()),
            new ListeningSockets(Path.of(arguments[0])));
    server.update(NETWORKS);
    System.out.println(READY_MESSAGE);
    new CountDownLatch(1).await();
  }
}
