package dev.skep.server.cluster.membership.enrollment;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchThrowable;

import dev.skep.server.cluster.membership.LifecycleException;
import io.netty.handler.codec.DecoderException;
import io.vertx.core.Vertx;
import io.vertx.core.http.HttpClientAgent;
import io.vertx.core.http.HttpClientOptions;
import io.vertx.core.http.HttpMethod;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import javax.net.ssl.SSLHandshakeException;
import org.junit.jupiter.api.Test;

class JoinErrorsTest {
  @Test
  void handshakeFailureSuggestsCheckingPort() {
    Throwable failure = new DecoderException(new SSLHandshakeException("certificate_required"));

    assertThat(EnrollmentClient.describe(failure))
        .startsWith("the TLS handshake failed")
        .contains("2377");
  }

  /** The kernel accepts connections for a frozen process, which then sends nothing. */
  @Test
  void handshakeTimeoutIsNotReportedAsWrongPort() throws IOException {
    Vertx vertx = Vertx.vertx();
    HttpClientAgent client =
        vertx.createHttpClient(new HttpClientOptions().setSsl(true).setSslHandshakeTimeout(1));
    try (ServerSocket frozen = new ServerSocket(0, 1, InetAddress.getLoopbackAddress())) {
      Throwable failure =
          catchThrowable(() ->
              client.request(HttpMethod.GET, frozen.getLocalPort(), "127.0.0.1", "/").await());

      assertThat(EnrollmentClient.describe(failure)).startsWith("the TLS handshake timed out");
    } finally {
      client.close().await();
      vertx.close().await();
    }
  }

  @Test
  void onlyNativeMessagesIncludeCausesAndHints() {
    assertThat(LifecycleException.validTokenRequired())
        .hasMessageContaining("skep swarm join-token")
        .hasMessageNotContaining("rpc error");
    assertThat(LifecycleException.validTokenRequired().dockerMessage()).startsWith("rpc error");
    assertThat(LifecycleException.joinInProgress().dockerMessage())
        .isEqualTo(LifecycleException.alreadyMember().dockerMessage());
    LifecycleException timeout = LifecycleException.joinTimeout("connection refused");
    assertThat(timeout).hasMessageContaining("connection refused");
    assertThat(timeout.dockerMessage()).isEqualTo(LifecycleException.timeout().dockerMessage());
  }
}
