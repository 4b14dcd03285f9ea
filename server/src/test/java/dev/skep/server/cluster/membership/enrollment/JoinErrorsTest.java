package dev.skep.server.cluster.membership.enrollment;

import static org.assertj.core.api.Assertions.assertThat;

import dev.skep.server.cluster.membership.LifecycleException;
import io.netty.handler.codec.DecoderException;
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
