package dev.skep.server.leader.runtime;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.skep.api.state.ClusterState;
import java.io.IOException;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.Semaphore;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Function;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** Tests the supervision of calls. {@link LeaderTaskRunnerTest} covers the other methods. */
@Timeout(120)
class TermContextTest {
  private static final Function<ClusterState, Optional<String>> NEVER = _ -> Optional.empty();

  @AutoClose private final TestLeader leader = new TestLeader();
  private final TermContext context = TestLeader.contextOf(leader.access());
  private final AtomicInteger cancellations = new AtomicInteger();
  private final CompletableFuture<Thread> caller = new CompletableFuture<>();
  private final CountDownLatch interrupted = new CountDownLatch(1);
  private final Semaphore response = new Semaphore(0);

  @AfterEach
  void endCall() throws InterruptedException {
    response.release();
    context.joinLastCall();
  }

  /** Blocks until the response, even after an interrupt. */
  private String hang() {
    caller.complete(Thread.currentThread());
    try {
      response.acquire();
    } catch (InterruptedException _) {
      interrupted.countDown();
      response.acquireUninterruptibly();
    }
    return "late";
  }

  @Test
  void returnsTheValueOfACall() throws InterruptedException {
    assertThat(context.supervise(() -> 7, NEVER, cancellations::incrementAndGet))
        .isEqualTo(new CallResult.Succeeded<>(7));
    assertThat(cancellations).hasValue(0);
  }

  @Test
  void returnsTheFailureOfACall() throws InterruptedException {
    IOException cause = new IOException("connection reset");

    CallResult<String, String> result =
        context.supervise(
            () -> {
              throw cause;
            },
            NEVER,
            cancellations::incrementAndGet);

    assertThat(result).isEqualTo(new CallResult.Failed<>(cause));
    assertThat(cancellations).hasValue(0);
  }

  @Test
  void plannerReplacesAHangingCallWithoutACommit() throws InterruptedException {
    CallResult<String, String> result =
        context.supervise(
            this::hang,
            _ -> Optional.of("abort").filter(_ -> caller.isDone()),
            cancellations::incrementAndGet);

    assertThat(result).isEqualTo(new CallResult.Interrupted<>("abort"));
    assertThat(cancellations).hasValue(1);
    interrupted.await();
    assertThat(caller.join().isAlive()).isTrue();
    response.release();
    context.joinLastCall();
    assertThat(caller.join().isAlive()).isFalse();
  }

  @Test
  void callThatHasEndedIsNotReplaced() throws InterruptedException {
    CallResult<String, String> result =
        context.supervise(
            () -> "done",
            _ -> {
              try {
                context.joinLastCall();
              } catch (InterruptedException e) {
                throw new AssertionError(e);
              }
              return Optional.of("abort");
            },
            cancellations::incrementAndGet);

    assertThat(result).isEqualTo(new CallResult.Succeeded<>("done"));
    assertThat(cancellations).hasValue(0);
  }

  @Test
  void endOfTheActivityCancelsTheCall() throws InterruptedException {
    Function<ClusterState, Optional<String>> endActivity =
        _ -> {
          caller.join();
          context.setCanceled(true);
          context.wakeUp();
          return Optional.empty();
        };

    assertThatThrownBy(
            () -> context.supervise(this::hang, endActivity, cancellations::incrementAndGet))
        .isInstanceOf(InterruptedException.class);

    assertThat(cancellations).hasValue(1);
    interrupted.await();
  }

  @Test
  void failureOfThePlannerCancelsTheCall() throws InterruptedException {
    Function<ClusterState, Optional<String>> failing =
        _ -> {
          caller.join();
          throw new IllegalStateException();
        };

    assertThatThrownBy(() -> context.supervise(this::hang, failing, cancellations::incrementAndGet))
        .isInstanceOf(IllegalStateException.class);

    assertThat(cancellations).hasValue(1);
    interrupted.await();
  }
}
