package dev.skep.server.leader.webhook;

import static java.nio.charset.StandardCharsets.US_ASCII;
import static org.assertj.core.api.Assertions.assertThat;

import com.sun.net.httpserver.HttpExchange;
import dev.skep.server.cluster.pki.ClusterCa;
import dev.skep.server.cluster.pki.Pem;
import dev.skep.server.httpclient.HttpProxySettings;
import io.vertx.core.Vertx;
import java.io.IOException;
import java.io.OutputStream;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.SecureRandom;
import java.time.Duration;
import java.time.Instant;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests HTTPS delivery to receivers that use a private CA. */
class WebhookTlsTest {
  private static final DeliveryResult DELIVERED = new DeliveryResult.Delivered();

  private final Vertx vertx = Vertx.vertx();
  private final AtomicInteger received = new AtomicInteger();

  @AfterEach
  void stop() {
    vertx.close().toCompletionStage().toCompletableFuture().join();
  }

  private void accept(HttpExchange request) throws IOException {
    received.incrementAndGet();
    request.sendResponseHeaders(204, -1);
    request.close();
  }

  private DeliveryResult send(Optional<Path> hostBundle, Duration timeout, String url, String ca)
      throws Exception {
    try (WebhookClient client =
        new WebhookClient(
            vertx,
            HttpProxySettings.NONE,
            new TrustedCertificateAuthorities(hostBundle),
            timeout)) {
      return client
          .send(new WebhookMessage("receiver", URI.create(url), Map.of(), "{}", ca))
          .toCompletableFuture()
          .get(60, TimeUnit.SECONDS);
    }
  }

  private DeliveryResult send(TlsReceiver to, String ca) throws Exception {
    return send(Optional.empty(), WebhookClient.REQUEST_TIMEOUT, to.address(), ca);
  }

  private static DeliveryResult failed(String problem) {
    return new DeliveryResult.Failed("receiver " + problem);
  }

  @Test
  void trustsPrivateCaFromNotificationOrHostBundle(@TempDir Path directory) throws Exception {
    Path bundle = Files.writeString(directory.resolve("bundle.crt"), TlsReceiver.ca());
    try (TlsReceiver receiver = TlsReceiver.named(0, "127.0.0.1", this::accept)) {
      assertThat(send(receiver, "")).isEqualTo(failed(TlsFailure.UNKNOWN_AUTHORITY.description()));
      assertThat(received).hasValue(0);

      assertThat(send(receiver, TlsReceiver.ca())).isEqualTo(DELIVERED);
      assertThat(send(Optional.of(bundle), WebhookClient.REQUEST_TIMEOUT, receiver.address(), ""))
          .isEqualTo(DELIVERED);
      Files.writeString(bundle, "corrupt");
      assertThat(send(Optional.of(bundle), WebhookClient.REQUEST_TIMEOUT, receiver.address(), ""))
          .isEqualTo(failed(TlsFailure.UNKNOWN_AUTHORITY.description()));
      assertThat(received).hasValue(2);
    }
  }

  @Test
  void rejectsCertificateNotSignedByConfiguredCa() throws Exception {
    String other = Pem.of(ClusterCa.create(Instant.now(), new SecureRandom()).root());
    try (TlsReceiver receiver = TlsReceiver.named(0, "127.0.0.1", this::accept)) {
      assertThat(send(receiver, other))
          .isEqualTo(failed(TlsFailure.NOT_SIGNED_BY_CA.description()));
    }
    assertThat(received).hasValue(0);
  }

  @Test
  void reportsThatClientCertificateIsRequired() throws Exception {
    try (TlsReceiver receiver = TlsReceiver.requiringClientCertificate(this::accept)) {
      assertThat(send(receiver, TlsReceiver.ca()))
          .isEqualTo(failed(TlsFailure.CLIENT_CERTIFICATE_REQUIRED.description()));
    }
    assertThat(received).hasValue(0);
  }

  @Test
  void rejectsWrongHostnameAndExpiredCertificate(@TempDir Path directory) throws Exception {
    Path bundle = Files.writeString(directory.resolve("bundle.crt"), TlsReceiver.ca());
    try (TlsReceiver other = TlsReceiver.named(0, "hooks.example.com", this::accept);
        TlsReceiver expired = TlsReceiver.expired(this::accept)) {
      assertThat(send(other, TlsReceiver.ca()))
          .isEqualTo(failed(TlsFailure.HOSTNAME_MISMATCH.description()));
      assertThat(send(Optional.of(bundle), WebhookClient.REQUEST_TIMEOUT, other.address(), ""))
          .as("also fails if the host trusts the CA")
          .isEqualTo(failed(TlsFailure.HOSTNAME_MISMATCH.description()));
      assertThat(send(expired, TlsReceiver.ca()))
          .isEqualTo(failed(TlsFailure.EXPIRED.description()));
    }
    assertThat(received).hasValue(0);
  }

  @Test
  void reportsHandshakeFailureForPlainHttpServer() throws Exception {
    try (ServerSocket plain = new ServerSocket(0, 1, InetAddress.getLoopbackAddress())) {
      Thread.ofVirtual().start(() -> respondInPlainHttp(plain));
      assertThat(
              send(
                  Optional.empty(),
                  WebhookClient.REQUEST_TIMEOUT,
                  "https://127.0.0.1:" + plain.getLocalPort(),
                  ""))
          .isEqualTo(failed(TlsFailure.HANDSHAKE_FAILED.description()));
    }
  }

  /** Responds like a plain HTTP server that treats the TLS handshake as a malformed request. */
  private static void respondInPlainHttp(ServerSocket server) {
    try (Socket client = server.accept()) {
      int ignored = client.getInputStream().read();
      client.getOutputStream().write("HTTP/1.1 400 Bad Request\r\n\r\n".getBytes(US_ASCII));
      client.getInputStream().transferTo(OutputStream.nullOutputStream());
    } catch (IOException e) {
      // The client closed the connection.
    }
  }

  @Test
  void doesNotFollowRedirect() throws Exception {
    try (TlsReceiver target = TlsReceiver.named(0, "127.0.0.1", this::accept);
        TlsReceiver receiver =
            TlsReceiver.named(
                0,
                "127.0.0.1",
                request -> {
                  request.getResponseHeaders().add("Location", target.address());
                  request.sendResponseHeaders(308, -1);
                  request.close();
                })) {
      assertThat(send(receiver, TlsReceiver.ca()))
          .isEqualTo(
              failed("responded with status 308; redirects are not followed, so update the URL"));
    }
    assertThat(received).hasValue(0);
  }

  @Test
  void reportsTimeoutForSlowReceiver() throws Exception {
    CountDownLatch release = new CountDownLatch(1);
    try (TlsReceiver receiver =
        TlsReceiver.named(
            0,
            "127.0.0.1",
            request -> {
              try {
                release.await();
              } catch (InterruptedException e) {
                Thread.currentThread().interrupt();
              }
              request.close();
            })) {
      try {
        assertThat(
                send(Optional.empty(), Duration.ofSeconds(2), receiver.address(), TlsReceiver.ca()))
            .isEqualTo(failed("did not respond within 2 s"));
      } finally {
        release.countDown();
      }
    }
  }
}
