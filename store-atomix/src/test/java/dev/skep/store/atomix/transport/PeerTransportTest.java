package dev.skep.store.atomix.transport;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.skep.store.atomix.TestAuthority;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.nio.charset.StandardCharsets;
import java.security.cert.CertificateException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicReference;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

class PeerTransportTest {
  private static final byte ECHO = 1;
  private static final byte NO_REPLY = 2;
  private static final byte FAILING = 3;
  private static final Duration TIMEOUT = Duration.ofSeconds(60);

  private final Map<String, InetSocketAddress> addresses = new ConcurrentHashMap<>();
  private final Set<String> banned = ConcurrentHashMap.newKeySet();
  private final List<PeerTransport> transports = new ArrayList<>();
  private final TestAuthority authority = newAuthority();

  private static TestAuthority newAuthority() {
    try {
      return new TestAuthority();
    } catch (Exception e) {
      throw new IllegalStateException(e);
    }
  }

  @AfterEach
  void close() {
    transports.forEach(PeerTransport::close);
  }

  private PeerTransport transport(String id, TlsContextProvider tls, int port) throws Exception {
    PeerVerifier verifier =
        chain -> {
          String name = TestAuthority.verifier().verify(chain);
          if (banned.contains(name)) {
            throw new CertificateException(name + " is banned");
          }
          return name;
        };
    PeerTransport transport =
        PeerTransport.open(
            new PeerTransport.Settings(
                id,
                new InetSocketAddress(InetAddress.ofLiteral("127.0.0.1"), port),
                peer -> Optional.ofNullable(addresses.get(peer)),
                tls,
                verifier,
                RejectionLogger.create()));
    transports.add(transport);
    addresses.put(id, transport.localAddress());
    transport.registerHandler(
        ECHO,
        (peer, body) ->
            CompletableFuture.completedFuture((peer + ":" + text(body)).getBytes(UTF_8)));
    transport.registerHandler(NO_REPLY, (peer, body) -> new CompletableFuture<>());
    transport.registerHandler(
        FAILING,
        (peer, body) -> CompletableFuture.failedFuture(new IllegalStateException("handler error")));
    return transport;
  }

  private static final java.nio.charset.Charset UTF_8 = StandardCharsets.UTF_8;

  private static String text(byte[] body) {
    return new String(body, UTF_8);
  }

  @Test
  void requestFailsAsNotSentAfterTheTransportIsClosed() throws Exception {
    PeerTransport closed = manager("a");
    transports.remove(closed);
    closed.close();

    assertThat(closed.request("b", ECHO, new byte[0], TIMEOUT))
        .failsWithin(TIMEOUT)
        .withThrowableThat()
        .withMessageContaining("the transport is closed");
  }

  private PeerTransport manager(String id) throws Exception {
    return transport(id, authority.manager(id), 0);
  }

  private static String send(PeerTransport from, String peer, byte kind, String text) {
    return text(
        from.request(peer, kind, text.getBytes(UTF_8), TIMEOUT)
            .orTimeout(90, TimeUnit.SECONDS)
            .join());
  }

  private static void assertFails(
      PeerTransport from,
      String peer,
      byte kind,
      PeerException.DeliveryStatus expectedStatus,
      String message) {
    assertThatThrownBy(() -> send(from, peer, kind, "x"))
        .isInstanceOf(CompletionException.class)
        .cause()
        .isInstanceOfSatisfying(
            PeerException.class, e -> assertThat(e.deliveryStatus()).isEqualTo(expectedStatus))
        .hasMessageContaining(peer)
        .hasMessageContaining(message);
  }

  @Test
  void handlerIdentifiesCallerByCertificate() throws Exception {
    PeerTransport a = manager("a");
    manager("b");
    assertThat(send(a, "b", ECHO, "hello")).isEqualTo("a:hello");
    assertThat(a.isConnected("b")).isTrue();
  }

  @Test
  void silentPeerIsListeningUntilItCannotBeConnectedAgain() throws Exception {
    PeerTransport a = manager("a");
    manager("b");
    send(a, "b", ECHO, "hello");
    assertThat(a.isListening("b")).isTrue();

    // As after a power loss, the connection stays open, and a new one cannot be opened.
    addresses.remove("b");
    long deadline = System.nanoTime() + TIMEOUT.toNanos();
    while (a.isListening("b") && System.nanoTime() - deadline < 0) {
      assertThat(a.request("b", NO_REPLY, new byte[0], Duration.ofMillis(100)))
          .failsWithin(TIMEOUT);
    }

    assertThat(a.isListening("b")).isFalse();
  }

  @Test
  void handlesLargeAndConcurrentRequests() throws Exception {
    PeerTransport a = manager("a");
    manager("b");
    String large = "x".repeat(2 << 20);
    assertThat(send(a, "b", ECHO, large)).isEqualTo("a:" + large);
    List<CompletableFuture<byte[]>> responses = new ArrayList<>();
    for (int i = 0; i < 1000; i++) {
      responses.add(a.request("b", ECHO, ("" + i).getBytes(UTF_8), TIMEOUT));
    }
    for (int i = 0; i < 1000; i++) {
      assertThat(text(responses.get(i).get(90, TimeUnit.SECONDS))).isEqualTo("a:" + i);
    }
  }

  @Test
  void requestFailsOnHandlerErrorUnknownKindOrTimeout() throws Exception {
    PeerTransport a = manager("a");
    manager("b");
    assertFails(a, "b", FAILING, PeerException.DeliveryStatus.REJECTED, "handler error");
    assertFails(a, "b", (byte) 99, PeerException.DeliveryStatus.REJECTED, "not ready");
    CompletableFuture<byte[]> unanswered =
        a.request("b", NO_REPLY, new byte[0], Duration.ofMillis(100));
    assertThatThrownBy(() -> unanswered.orTimeout(90, TimeUnit.SECONDS).join())
        .cause()
        .isInstanceOfSatisfying(
            PeerException.class,
            e ->
                assertThat(e.deliveryStatus()).isEqualTo(PeerException.DeliveryStatus.NO_RESPONSE));
  }

  @Test
  void rejectsWorkerAsClientAndAsServer() throws Exception {
    PeerTransport worker = transport("w", authority.worker("w"), 0);
    PeerTransport b = manager("b");
    assertThatThrownBy(() -> send(worker, "b", ECHO, "x")).hasMessageContaining("b failed");
    assertFails(
        b, "w", ECHO, PeerException.DeliveryStatus.NOT_SENT, "a worker is not allowed to connect");
  }

  @Test
  void rejectsCertificateWithWrongIssuerOrNodeId() throws Exception {
    PeerTransport a = manager("a");
    PeerTransport b = manager("b");
    PeerTransport untrusted = transport("s", new TestAuthority().manager("s"), 0);
    assertThatThrownBy(() -> send(untrusted, "b", ECHO, "x")).hasMessageContaining("b failed");
    assertThatThrownBy(() -> send(b, "s", ECHO, "x")).hasMessageContaining("s failed");
    addresses.put("c", b.localAddress());
    assertFails(a, "c", ECHO, PeerException.DeliveryStatus.NOT_SENT, "issued to b, expected c");
  }

  @Test
  void idleUnauthenticatedConnectionsAreEvictedAndDoNotBlockManagers() throws Exception {
    PeerTransport a = manager("a");
    PeerTransport b = manager("b");
    List<Socket> idleSockets = new ArrayList<>();
    try {
      for (int i = 0; i <= PeerTransport.MAX_PENDING_HANDSHAKES; i++) {
        idleSockets.add(new Socket(b.localAddress().getAddress(), b.localAddress().getPort()));
      }
      assertThat(send(a, "b", ECHO, "hello")).isEqualTo("a:hello");
      assertThat(idleSockets.getFirst().getInputStream().read()).isEqualTo(-1);
    } finally {
      for (Socket untrusted : idleSockets) {
        untrusted.close();
      }
    }
  }

  @Test
  void disconnectsPeerThatIsNoLongerAccepted() throws Exception {
    PeerTransport a = manager("a");
    PeerTransport b = manager("b");
    send(a, "b", ECHO, "x");
    banned.add("a");
    b.recheckPeers();
    assertThatThrownBy(
            () -> {
              for (int i = 0; i < 1000; i++) {
                send(a, "b", ECHO, "x");
              }
            })
        .hasMessageContaining("b failed");
  }

  @Test
  void reconnectsToPeerThatRestartsAtNewAddress() throws Exception {
    PeerTransport a = manager("a");
    PeerTransport b = manager("b");
    send(a, "b", ECHO, "x");
    b.close();
    assertThatThrownBy(
            () -> {
              while (true) {
                send(a, "b", ECHO, "x");
              }
            })
        .hasMessageContaining("b failed");
    manager("b");
    long deadline = System.nanoTime() + TIMEOUT.toNanos();
    String response = "";
    while (response.isEmpty()) {
      try {
        response = send(a, "b", ECHO, "again");
      } catch (CompletionException e) {
        assertThat(System.nanoTime() - deadline).isNegative();
      }
    }
    assertThat(response).isEqualTo("a:again");
  }

  @Test
  void renewedCertificateIsUsedByTheNextConnection() throws Exception {
    AtomicReference<TlsContextProvider> currentTls = new AtomicReference<>(authority.worker("a"));
    PeerTransport a = transport("a", () -> Objects.requireNonNull(currentTls.get()).context(), 0);
    manager("b");
    assertThatThrownBy(() -> send(a, "b", ECHO, "x")).hasMessageContaining("b failed");
    currentTls.set(authority.manager("a"));
    long deadline = System.nanoTime() + TIMEOUT.toNanos();
    String response = "";
    while (response.isEmpty()) {
      try {
        response = send(a, "b", ECHO, "renewed");
      } catch (CompletionException e) {
        assertThat(System.nanoTime() - deadline).isNegative();
      }
    }
    assertThat(response).isEqualTo("a:renewed");
  }

  @Test
  void unknownAndUnreachablePeersFailFast() throws Exception {
    PeerTransport a = manager("a");
    assertFails(a, "nobody", ECHO, PeerException.DeliveryStatus.NOT_SENT, "address is unknown");
    addresses.put("gone", new InetSocketAddress(InetAddress.ofLiteral("127.0.0.1"), 1));
    assertFails(a, "gone", ECHO, PeerException.DeliveryStatus.NOT_SENT, "refused");
  }
}
