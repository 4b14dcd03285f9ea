package dev.skep.cli.progress;

import static org.assertj.core.api.Assertions.assertThat;

import dev.skep.cli.progress.ServiceProgress.Slot;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/** Tests waiting for several stacks concurrently. Each stack in these tests has one service. */
class ConvergenceWaiterTest {
  private static final Instant START = Instant.parse("2026-11-20T12:00:00Z");
  private static final Slot RUNNING = slot("running", "", Slot.Blocker.NONE, Slot.Termination.NONE);
  private static final Slot STARTING =
      slot("starting", "", Slot.Blocker.NONE, Slot.Termination.NONE);
  private static final Slot FAILED =
      slot("failed", "exit (1)", Slot.Blocker.NONE, Slot.Termination.FAILED);
  private static final Slot UNSCHEDULABLE =
      slot("pending", "no suitable node", Slot.Blocker.UNPLACED, Slot.Termination.NONE);

  private Instant now = START;

  private static Slot slot(
      String state, String detail, Slot.Blocker blocker, Slot.Termination termination) {
    return new Slot("1/1", state, detail, blocker, termination);
  }

  private static ServiceProgress service(String name, Slot slot, boolean stopping) {
    Duration monitor = Duration.ofSeconds(5);
    long done = slot.equals(RUNNING) ? 1 : 0;
    return new ServiceProgress(
        name,
        false,
        done,
        1,
        List.of(slot),
        monitor,
        stopping,
        "",
        "",
        ServiceProgress.ChangeOutcome.OPEN,
        List.of());
  }

  /**
   * Returns a stack whose service switches from one state to another after the given number of
   * seconds.
   */
  private Supplier<List<ServiceProgress>> stack(String name, Slot first, int seconds, Slot then) {
    return () ->
        List.of(service(name, now.isBefore(START.plusSeconds(seconds)) ? first : then, false));
  }

  private Supplier<List<ServiceProgress>> stack(String name, Slot always) {
    return stack(name, always, 0, always);
  }

  @SafeVarargs
  @SuppressWarnings("varargs") // List.of only copies the array.
  private ConvergenceWaiter.Result wait(Supplier<List<ServiceProgress>>... stacks)
      throws InterruptedException {
    return new ConvergenceWaiter(
            List.of(stacks),
            ProgressDisplay.quiet(),
            () -> now,
            duration -> now = now.plus(duration))
        .run(Duration.ofMinutes(5));
  }

  private static Stream<String> reasons(ConvergenceWaiter.Result result) {
    return result instanceof ConvergenceWaiter.Result.NotConverged(String reason, boolean _)
        ? reason.lines().map(line -> line.replaceAll(":.*; ", ": "))
        : Stream.of();
  }

  private Duration elapsed() {
    return Duration.between(START, now);
  }

  @Test
  void reportsEveryStackThatCannotConverge() throws InterruptedException {
    ConvergenceWaiter.Result result =
        wait(
            stack("a", FAILED),
            stack("b", STARTING, 30, RUNNING),
            stack("c", UNSCHEDULABLE),
            stack("d", STARTING, 40, FAILED));
    assertThat(reasons(result))
        .containsExactly(
            "service a cannot converge: 1/1 is failed: exit (1)",
            "service c is not making progress: 1/1 is pending: no suitable node",
            "service d cannot converge: 1/1 is failed: exit (1)");
  }

  @Test
  void convergesWhenSlowestStackIsStable() throws InterruptedException {
    assertThat(wait(stack("a", STARTING, 20, RUNNING), stack("b", STARTING, 10, RUNNING)))
        .isEqualTo(new ConvergenceWaiter.Result.Converged());
    assertThat(elapsed()).isBetween(Duration.ofSeconds(25), Duration.ofSeconds(26));
  }

  @Test
  void unschedulableStacksTimeOutTogether() throws InterruptedException {
    assertThat(
            reasons(
                wait(
                    stack("a", UNSCHEDULABLE),
                    stack("b", UNSCHEDULABLE),
                    stack("c", UNSCHEDULABLE))))
        .hasSize(3);
    assertThat(elapsed())
        .isBetween(StabilityTracker.IDLE_TIMEOUT, StabilityTracker.IDLE_TIMEOUT.plusMillis(300));
  }

  @Test
  void waitsLongerWhileTaskInAnotherStackIsStopping() throws InterruptedException {
    Supplier<List<ServiceProgress>> stoppingStack =
        () -> List.of(service("a", UNSCHEDULABLE, true));
    assertThat(reasons(wait(stoppingStack, stack("b", UNSCHEDULABLE, 60, RUNNING))))
        .containsExactly("service a is not making progress: 1/1 is pending: no suitable node");
  }

  @Test
  void reportsEachUnconvergedStackOnTimeout() throws InterruptedException {
    assertThat(reasons(wait(stack("a", STARTING), stack("b", RUNNING), stack("c", STARTING))))
        .containsExactly(
            "service a did not converge within 300 s: 1/1 is starting",
            "service c did not converge within 300 s: 1/1 is starting");
  }

  @Test
  void warnsAboutPortThatSomeNodesCannotOpen() throws InterruptedException {
    String conflict = "port 80/tcp is unavailable on node-2 because another process is using it";
    ServiceProgress web =
        new ServiceProgress(
            "web",
            false,
            1,
            1,
            List.of(RUNNING),
            Duration.ZERO,
            false,
            conflict,
            "",
            ServiceProgress.ChangeOutcome.OPEN,
            List.of());
    ConvergenceWaiter waiter =
        new ConvergenceWaiter(
            List.of(() -> List.of(web)), ProgressDisplay.quiet(), () -> now, _ -> {});
    assertThat(waiter.run(Duration.ZERO)).isEqualTo(new ConvergenceWaiter.Result.Converged());
    assertThat(waiter.warnings()).containsExactly("service web: " + conflict);
  }
}
