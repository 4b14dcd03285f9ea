package dev.skep.api.util;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import org.junit.jupiter.api.Test;

class SerialQueueTest {
  @Test
  void operationWaitsOnlyForItsOwnKeyAndRunsAfterAFailure() {
    SerialQueue<String> queue = new SerialQueue<>(2);
    CompletableFuture<String> first = new CompletableFuture<>();
    CompletionStage<String> done = CompletableFuture.completedStage("done");

    assertThat(queue.submit("a", () -> first)).isPresent();
    CompletionStage<String> second = queue.submit("a", () -> done).orElseThrow();

    assertThat(second).isNotDone();
    assertThat(queue.submit("a", () -> done)).isEmpty();
    assertThat(queue.submit("b", () -> done).orElseThrow()).isCompleted();

    first.completeExceptionally(new IllegalStateException());

    assertThat(second).succeedsWithin(Duration.ofMinutes(1));
    assertThat(queue.submit("a", () -> done).orElseThrow()).isCompleted();
  }
}
