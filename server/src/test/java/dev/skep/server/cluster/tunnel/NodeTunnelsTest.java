package dev.skep.server.cluster.tunnel;

import static java.util.concurrent.TimeUnit.SECONDS;
import static org.assertj.core.api.Assertions.assertThat;

import dev.skep.api.Id;
import dev.skep.api.wire.agent.SessionMessage.TunnelRejected;
import dev.skep.api.wire.agent.SessionMessage.TunnelRequest;
import java.security.SecureRandom;
import java.time.Duration;
import java.util.Objects;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.LinkedBlockingQueue;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/** Tests when a manager repeats a tunnel request. */
class NodeTunnelsTest {
  private static final Id NODE = new Id(0, 1);

  private final BlockingQueue<TunnelRequest> sent = new LinkedBlockingQueue<>();
  private final NodeTunnels tunnels =
      new NodeTunnels(sent::add, new SecureRandom(), Duration.ofHours(1), Duration.ofMillis(300));

  @AfterEach
  void close() {
    tunnels.close();
  }

  @Test
  void requestThatWasLostWithItsSessionIsRepeated() throws InterruptedException {
    CompletionStage<PendingTunnel> tunnel = tunnels.toEngine(NODE);
    TunnelRequest lost = sent.remove();

    tunnels.onSessionEstablished();

    assertThat(sent.poll(30, SECONDS)).isEqualTo(lost);
    assertThat(tunnel).isNotDone();
  }

  @Test
  void requestIsRepeatedUntilTheWaitForTheNodeEnds() throws InterruptedException {
    CompletionStage<PendingTunnel> tunnel = tunnels.toEngine(NODE);

    int attempts = 0;
    while (!tunnel.toCompletableFuture().isDone()) {
      TunnelRequest request = Objects.requireNonNull(sent.poll(30, SECONDS));
      tunnels.onRejected(new TunnelRejected(request.token(), "it is away", true));
      attempts++;
    }

    assertThat(attempts).isEqualTo(4);
    assertThat(tunnel.toCompletableFuture().exceptionNow()).hasMessage("it is away");
  }
}
