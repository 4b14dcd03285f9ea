package dev.skep.server.http;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.fail;

import io.vertx.core.Promise;
import org.junit.jupiter.api.Test;

class LargeBodyQueueTest {
  private final LargeBodyQueue.Turn turn = new LargeBodyQueue.Turn();

  @Test
  void disconnectDoesNotEndTheTurnWhileTheBodyIsProcessed() {
    Promise<Void> processing = Promise.promise();
    turn.process(processing::future);

    turn.onExchangeEnded();
    assertThat(turn.ended).isNotDone();

    processing.fail("rejected");
    assertThat(turn.ended).isCompleted();
  }

  @Test
  void bodyIsNotProcessedAfterADisconnectHasEndedTheTurn() {
    turn.onExchangeEnded();

    assertThat(turn.ended).isCompleted();
    turn.process(() -> fail("the handler must not run"));
  }
}
