package dev.skep.net.dns;

import static dev.skep.api.wire.agent.NodeNetworks.Backend.State.SERVING;
import static dev.skep.net.dns.DnsFixtures.network;
import static dev.skep.net.dns.DnsFixtures.service;
import static dev.skep.net.dns.DnsFixtures.task;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.skep.api.value.Ipv4;
import dev.skep.api.wire.agent.NodeNetworks;
import dev.skep.api.wire.agent.NodeNetworks.Backend;
import dev.skep.net.DataPlane;
import dev.skep.net.DataPlane.Drift;
import dev.skep.net.DnsDataPlane;
import dev.skep.net.sockets.ListeningSockets;
import io.netty.channel.EventLoopGroup;
import io.netty.channel.MultiThreadIoEventLoopGroup;
import io.netty.channel.nio.NioIoHandler;
import io.netty.channel.socket.nio.NioDatagramChannel;
import io.netty.channel.socket.nio.NioSocketChannel;
import io.netty.handler.codec.dns.DnsRecordType;
import io.netty.resolver.dns.DnsNameResolver;
import io.netty.resolver.dns.DnsNameResolverBuilder;
import io.netty.resolver.dns.SingletonDnsServerAddressStreamProvider;
import java.io.IOException;
import java.net.DatagramSocket;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashSet;
import java.util.List;
import java.util.Random;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.TimeUnit;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests the DNS server with real sockets on loopback addresses. */
class DnsServerTest {
  private static final int PORT = 10053;

  /**
   * Address prefix derived from the process ID, so that several test processes can run
   * concurrently.
   */
  private static final String NET =
      "127.%d.%d."
          .formatted(
              1 + ProcessHandle.current().pid() / 250 % 250, ProcessHandle.current().pid() % 250);

  private static final Backend[] MANY =
      IntStream.range(0, 200)
          .mapToObj(i -> task("many." + i, NET + (50 + i), SERVING))
          .toArray(Backend[]::new);

  private static final NodeNetworks NETWORKS =
      DnsFixtures.networks(
          network(
              "shop",
              NET + "0/24",
              service("db", List.of(), NET + "10", task("db.1", NET + "11", SERVING)),
              service(
                  "cache",
                  List.of(),
                  null,
                  task("cache.1", NET + "21", SERVING),
                  task("cache.2", NET + "22", SERVING),
                  task("cache.3", NET + "23", SERVING)),
              service("many", List.of(), null, MANY),
              service("client", List.of(), null, task("client.1", "127.0.0.1", SERVING))));

  @TempDir Path directory;
  private final List<AutoCloseable> resources = new ArrayList<>();

  @AfterEach
  void close() throws Exception {
    for (AutoCloseable closeable : resources.reversed()) {
      closeable.close();
    }
    sockets().commit();
  }

  private ListeningSockets sockets() {
    return new ListeningSockets(directory.resolve("dns"));
  }

  private <T extends AutoCloseable> T closeAfterTest(T closeable) {
    resources.add(closeable);
    return closeable;
  }

  private static InetSocketAddress serverAddress() {
    return new InetSocketAddress(InetAddress.ofLiteral(NET + "1"), PORT);
  }

  private static RawDnsClient container() {
    return new RawDnsClient(InetAddress.ofLiteral(NET + "11"), serverAddress());
  }

  private DnsServer serverWithoutNetworks(InetSocketAddress... upstreams) {
    return closeAfterTest(
        new DnsServer(
            new DnsServer.Settings(
                serverAddress(),
                client -> List.of(upstreams),
                Duration.ofSeconds(1),
                new Random(1)),
            sockets()));
  }

  private DnsServer server(InetSocketAddress... upstreams) throws IOException {
    DnsServer server = serverWithoutNetworks(upstreams);
    server.update(NETWORKS);
    return server;
  }

  /** Binds the server's address and port to simulate a conflict with another process. */
  private DatagramSocket bindServerAddress() throws IOException {
    return closeAfterTest(new DatagramSocket(serverAddress()));
  }

  private FakeUpstreamServer upstreamReturning(String address) throws IOException {
    return closeAfterTest(
        new FakeUpstreamServer(query -> List.of(FakeUpstreamServer.response(query, 0, address))));
  }

  private FakeUpstreamServer unresponsiveUpstream() throws IOException {
    return closeAfterTest(new FakeUpstreamServer(query -> List.of()));
  }

  private static String query(String name, DnsRecordType type) throws IOException {
    return RawDnsClient.format(container().exchange(RawDnsClient.query(name, type)));
  }

  private static String queryOverTcp(String name) throws IOException {
    return RawDnsClient.format(
        container().exchangeOverTcp(RawDnsClient.query(name, DnsRecordType.A)).getFirst());
  }

  /**
   * Resolves a name with Netty's resolver, whose connections always come from 127.0.0.1. Like a
   * real client, it queries both address families and falls back to TCP.
   */
  private List<String> resolve(String name) throws Exception {
    EventLoopGroup loop = new MultiThreadIoEventLoopGroup(1, NioIoHandler.newFactory());
    closeAfterTest(() -> loop.shutdownGracefully(0, 1, TimeUnit.SECONDS).sync());
    DnsNameResolver resolver =
        closeAfterTest(
            new DnsNameResolverBuilder(loop.next())
                .datagramChannelType(NioDatagramChannel.class)
                .socketChannelType(NioSocketChannel.class)
                .searchDomains(List.of())
                .nameServerProvider(new SingletonDnsServerAddressStreamProvider(serverAddress()))
                .build());
    return resolver.resolveAll(name).get().stream().map(InetAddress::getHostAddress).toList();
  }

  @Test
  void resolvesServiceByName() throws Exception {
    server();

    assertThat(resolve("db")).containsExactly(NET + "10");
    assertThat(resolve("tasks.db.shop")).containsExactly(NET + "11");
  }

  @Test
  void returnsAllAddressesWhenResponseExceedsOneDatagram() throws Exception {
    server();

    assertThat(resolve("many")).hasSize(200).doesNotHaveDuplicates();
  }

  @Test
  void truncatesUdpResponseToClientPayloadSize() throws IOException {
    server();

    byte[] plain = container().exchange(RawDnsClient.query("many", DnsRecordType.A));
    byte[] large =
        container().exchange(RawDnsClient.queryWithEdns("many", DnsRecordType.A, 0xffff, 0));

    assertThat(plain).hasSizeBetween(480, 512);
    assertThat(large).hasSizeBetween(1200, 1232);
    assertThat(RawDnsClient.format(plain)).startsWith("NoError TRUNCATED " + NET);
    assertThat(RawDnsClient.format(large)).startsWith("NoError TRUNCATED " + NET);
  }

  @Test
  void shufflesTaskAddresses() throws IOException {
    server();

    Set<String> first = new HashSet<>();
    for (int i = 0; i < 50; i++) {
      first.add(query("cache", DnsRecordType.A).split(" ")[1]);
    }

    assertThat(first).containsExactlyInAnyOrder(NET + "21", NET + "22", NET + "23");
  }

  @Test
  void responseEchoesQuestionVerbatim() throws IOException {
    server();

    byte[] query = RawDnsClient.query("dB", DnsRecordType.A);

    assertThat(Arrays.copyOfRange(container().exchange(query), 12, query.length))
        .isEqualTo(Arrays.copyOfRange(query, 12, query.length));
  }

  @Test
  void aaaaQueryForKnownNameReturnsNoError() throws IOException {
    server();

    assertThat(query("db", DnsRecordType.AAAA)).isEqualTo("NoError");
  }

  @Test
  void answersReverseLookup() throws IOException {
    server();
    String[] parts = NET.split("\\.");
    String zone = parts[2] + "." + parts[1] + "." + parts[0] + ".in-addr.arpa";

    assertThat(query("11." + zone, DnsRecordType.PTR)).isEqualTo("NoError PTR");
    assertThat(query("9." + zone, DnsRecordType.PTR)).isEqualTo("NXDomain");
  }

  @Test
  void forwardsExternalQueryWithEdnsUnchanged() throws IOException {
    FakeUpstreamServer upstream = upstreamReturning("192.0.2.1");
    server(upstream.address());
    byte[] query = RawDnsClient.queryWithEdns("example.com", DnsRecordType.A, 4000, 0);

    assertThat(RawDnsClient.format(container().exchange(query))).isEqualTo("NoError 192.0.2.1");
    assertThat(Arrays.copyOfRange(upstream.queries.getFirst(), 2, query.length))
        .isEqualTo(Arrays.copyOfRange(query, 2, query.length));
  }

  @Test
  void answersTcpQueryOverTcp() throws IOException {
    server(upstreamReturning("192.0.2.1").address());

    assertThat(queryOverTcp("example.com")).isEqualTo("NoError 192.0.2.1");
    assertThat(queryOverTcp("many").split(" ")).hasSize(201);
  }

  @Test
  void answersMultipleQueriesOnOneConnection() throws IOException {
    server(upstreamReturning("192.0.2.1").address());

    List<byte[]> responses =
        container()
            .exchangeOverTcp(
                RawDnsClient.query("example.com", DnsRecordType.A),
                RawDnsClient.query("db", DnsRecordType.A));

    assertThat(responses)
        .extracting(RawDnsClient::format)
        .containsExactlyInAnyOrder("NoError 192.0.2.1", "NoError " + NET + "10");
  }

  @Test
  void failsOverAndDeprioritizesUnresponsiveUpstream() throws IOException {
    FakeUpstreamServer unresponsiveUpstream = unresponsiveUpstream();
    FakeUpstreamServer next = upstreamReturning("192.0.2.2");
    server(unresponsiveUpstream.address(), next.address());

    assertThat(query("example.com", DnsRecordType.A)).isEqualTo("NoError 192.0.2.2");
    assertThat(query("example.com", DnsRecordType.A)).isEqualTo("NoError 192.0.2.2");
    assertThat(unresponsiveUpstream.queries).hasSize(1);
  }

  @Test
  void triesNextUpstreamAfterRefusedResponse() throws IOException {
    FakeUpstreamServer rejecting =
        closeAfterTest(
            new FakeUpstreamServer(query -> List.of(FakeUpstreamServer.response(query, 5))));

    server(rejecting.address(), upstreamReturning("192.0.2.2").address());

    assertThat(query("example.com", DnsRecordType.A)).isEqualTo("NoError 192.0.2.2");
  }

  @Test
  void acceptsNxdomainFromFirstUpstream() throws IOException {
    FakeUpstreamServer nxdomain =
        closeAfterTest(
            new FakeUpstreamServer(query -> List.of(FakeUpstreamServer.response(query, 3))));

    server(nxdomain.address(), upstreamReturning("192.0.2.2").address());

    assertThat(query("example.com", DnsRecordType.A)).isEqualTo("NXDomain");
  }

  @Test
  void returnsServFailWithoutUpstreams() throws IOException {
    server();

    assertThat(query("example.com", DnsRecordType.A)).isEqualTo("ServFail");
    assertThat(queryOverTcp("example.com")).isEqualTo("ServFail");
  }

  @Test
  void doesNotForwardForClientWithCustomDnsServers() throws IOException {
    DnsServer server = server(upstreamReturning("192.0.2.1").address());
    server.disableForwardingFor(Ipv4.parse(NET + "11")::equals);

    assertThat(query("example.com", DnsRecordType.A)).isEqualTo("ServFail");
    assertThat(query("db", DnsRecordType.A)).isEqualTo("NoError " + NET + "10");
    RawDnsClient neighbor = new RawDnsClient(InetAddress.ofLiteral(NET + "21"), serverAddress());
    assertThat(
            RawDnsClient.format(
                neighbor.exchange(RawDnsClient.query("example.com", DnsRecordType.A))))
        .isEqualTo("NoError 192.0.2.1");
  }

  @Test
  void returnsServFailWhenOnlyUpstreamIsUnresponsive() throws IOException {
    server(unresponsiveUpstream().address());

    assertThat(query("example.com", DnsRecordType.A)).isEqualTo("ServFail");
  }

  @Test
  void neverForwardsToItself() throws IOException {
    server(serverAddress());

    assertThat(query("example.com", DnsRecordType.A)).isEqualTo("ServFail");
  }

  @Test
  void ignoresUpstreamResponsesThatDoNotMatchQuery() throws IOException {
    FakeUpstreamServer upstream =
        closeAfterTest(
            new FakeUpstreamServer(query -> {
              byte[] otherId = FakeUpstreamServer.response(query, 0, "192.0.2.66");
              otherId[1]++;
              byte[] otherName =
                  FakeUpstreamServer.response(
                      RawDnsClient.query("example.org", DnsRecordType.A), 0, "192.0.2.66");
              otherName[0] = query[0];
              otherName[1] = query[1];
              return List.of(
                  new byte[3],
                  query,
                  otherId,
                  otherName,
                  FakeUpstreamServer.response(query, 0, "192.0.2.1"));
            }));
    server(upstream.address());

    assertThat(query("example.com", DnsRecordType.A)).isEqualTo("NoError 192.0.2.1");
  }

  @Test
  void truncatesOversizedUpstreamResponse() throws IOException {
    String[] addresses = Stream.generate(() -> "192.0.2.1").limit(100).toArray(String[]::new);
    server(
        closeAfterTest(
                new FakeUpstreamServer(
                    query -> List.of(FakeUpstreamServer.response(query, 0, addresses))))
            .address());

    assertThat(query("example.com", DnsRecordType.A)).isEqualTo("NoError TRUNCATED");
    assertThat(queryOverTcp("example.com").split(" ")).hasSize(101);
  }

  @Test
  void rejectsUnsupportedQueriesWithStandardResponseCodes() throws IOException {
    server();
    byte[] update = RawDnsClient.query("db", DnsRecordType.A);
    update[2] = 5 << 3;
    byte[] twoQuestions = RawDnsClient.query("db", DnsRecordType.A);
    twoQuestions[5] = 2;
    byte[] chaos = RawDnsClient.query("version.bind", DnsRecordType.TXT);
    chaos[chaos.length - 1] = 3;

    assertThat(RawDnsClient.format(container().exchange(update))).isEqualTo("NotImp");
    assertThat(RawDnsClient.format(container().exchange(twoQuestions))).isEqualTo("FormErr");
    assertThat(RawDnsClient.format(container().exchange(chaos))).isEqualTo("Refused");
    assertThat(query("example.com", DnsRecordType.AXFR)).isEqualTo("Refused");
    // BADVERS is 16: the four response code bits in the header are 0, and the extended code in the
    // EDNS record is 1.
    byte[] newer = container().exchange(RawDnsClient.queryWithEdns("db", DnsRecordType.A, 1232, 1));
    assertThat(newer[newer.length - 6]).isEqualTo((byte) 1);
  }

  @Test
  void survivesMalformedInput() throws IOException {
    server();
    byte[] good = RawDnsClient.queryWithEdns("tasks.db.shop", DnsRecordType.A, 1232, 0);
    Random random = new Random(42);
    for (int i = 0; i < 5000; i++) {
      byte[] bad = Arrays.copyOf(good, 1 + random.nextInt(good.length + 20));
      for (int changes = random.nextInt(6); changes > 0; changes--) {
        bad[random.nextInt(bad.length)] = (byte) random.nextInt();
      }
      bad[0] =
          (byte)
              0xff; // Use an ID that no other query has, because a late response may reach a port
      // that another
      // client has reused.
      container().send(bad);
    }
    try (Socket socket = container().connect()) {
      socket.getOutputStream().write(new byte[] {(byte) 0xff, (byte) 0xff, 1, 2, 3});
      assertThat(socket.getInputStream().read()).as("the connection is closed").isEqualTo(-1);
    }

    // A valid query may be dropped during the flood of datagrams, so retry as a resolver would.
    Awaitility.await()
        .ignoreExceptions()
        .until(() -> query("db", DnsRecordType.A), ("NoError " + NET + "10")::equals);
  }

  @Test
  void disconnectsClientThatDoesNotReadResponses() throws IOException {
    server();
    byte[] query = RawDnsClient.query("many", DnsRecordType.A);
    byte[] framed =
        ByteBuffer.allocate(2 + query.length).putShort((short) query.length).put(query).array();

    try (Socket socket = container().connect()) {
      assertThatThrownBy(
              () -> {
                while (true) {
                  socket.getOutputStream().write(framed);
                }
              })
          .isInstanceOf(IOException.class);
    }
    assertThat(query("db", DnsRecordType.A)).isEqualTo("NoError " + NET + "10");
  }

  @Test
  void limitsTcpConnectionsPerClient() throws IOException {
    server();
    for (int i = 0; i < 64; i++) {
      closeAfterTest(container().connect());
    }

    try (Socket oneMore = container().connect()) {
      assertThat(oneMore.getInputStream().read()).as("the connection is closed").isEqualTo(-1);
    }
    RawDnsClient neighbor = new RawDnsClient(InetAddress.ofLiteral(NET + "21"), serverAddress());
    assertThat(neighbor.exchangeOverTcp(RawDnsClient.query("db", DnsRecordType.A))).hasSize(1);
  }

  @Test
  void stopsListeningWithoutNetworks() throws IOException {
    server().update(DnsFixtures.networks());

    Awaitility.await().ignoreExceptions().until(() -> bindServerAddress().isBound());
  }

  @Test
  void answersForwardedQueryDuringShutdown() throws IOException {
    CompletableFuture<Thread> shutdown = new CompletableFuture<>();
    FakeUpstreamServer upstream =
        closeAfterTest(
            new FakeUpstreamServer(query -> {
              Thread closing = shutdown.join();
              closing.start();
              Awaitility.await()
                  .pollInterval(Duration.ofMillis(5))
                  .until(() -> closing.getState() == Thread.State.TIMED_WAITING);
              return List.of(FakeUpstreamServer.response(query, 0, "192.0.2.1"));
            }));
    shutdown.complete(new Thread(server(upstream.address())::close));

    assertThat(query("example.com", DnsRecordType.A)).isEqualTo("NoError 192.0.2.1");
  }

  @Test
  void neverForwardsQueryFromInternalNetwork() throws IOException {
    FakeUpstreamServer upstream = upstreamReturning("192.0.2.1");
    server(upstream.address())
        .update(DnsFixtures.networks(NETWORKS.overlays().getFirst().withInternal(true)));

    assertThat(query("example.com", DnsRecordType.A)).isEqualTo("Refused");
    assertThat(query("8.8.8.8.in-addr.arpa", DnsRecordType.PTR)).isEqualTo("Refused");
    assertThat(queryOverTcp("example.com")).isEqualTo("Refused");
    assertThat(upstream.queries).isEmpty();
  }

  private static DataPlane rejecting() {
    return new DataPlane() {
      @Override
      public CompletionStage<Drift> reconcile(NodeNetworks desired) {
        return CompletableFuture.failedStage(new IllegalStateException("rejected"));
      }

      @Override
      public void close() {}
    };
  }

  @Test
  void closedServerDoesNotBindOnUpdate() throws IOException {
    DnsServer server = serverWithoutNetworks();
    server.close();

    server.update(NETWORKS);

    assertThat(bindServerAddress().isBound()).isTrue();
  }

  @Test
  void servesRestoredNamesBeforeFirstReconcile() throws IOException {
    new DnsDataPlane(rejecting(), serverWithoutNetworks()).restore(NETWORKS);

    assertThat(query("db", DnsRecordType.A)).isEqualTo("NoError " + NET + "10");
  }

  /** The kernel rejects a network if, for example, another process on the host uses its VNI. */
  @Test
  void servesNamesEvenWhenKernelRejectsNetwork() throws IOException {
    assertThat(new DnsDataPlane(rejecting(), serverWithoutNetworks()).reconcile(NETWORKS))
        .failsWithin(Duration.ZERO)
        .withThrowableThat()
        .withMessageContaining("rejected");

    assertThat(query("db", DnsRecordType.A)).isEqualTo("NoError " + NET + "10");
  }

  @Test
  void reportsAddressInUseAndBindsAfterRelease() throws IOException {
    DatagramSocket conflicting = bindServerAddress();
    DnsServer server = serverWithoutNetworks();
    assertThatThrownBy(() -> server.update(NETWORKS))
        .isInstanceOf(IOException.class)
        .hasMessageContainingAll("cannot serve DNS", NET + "1", "port " + PORT);

    conflicting.close();
    server.update(NETWORKS);

    assertThat(query("db", DnsRecordType.A)).isEqualTo("NoError " + NET + "10");
  }
}
