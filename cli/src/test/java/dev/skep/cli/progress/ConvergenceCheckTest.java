package dev.skep.cli.progress;

import static org.assertj.core.api.Assertions.assertThat;

import dev.skep.api.wire.rest.TaskFailureView;
import dev.skep.cli.command.base.SimulatedWaits;
import dev.skep.cli.progress.ServiceProgress.Slot;
import java.time.Duration;
import java.util.List;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/** Tests waiting for several stacks concurrently. Each stack in these tests has one service. */
class ConvergenceCheckTest {
  private static final Slot RUNNING = slot("running", "", Slot.Blocker.NONE, Slot.Termination.NONE);
  private static final Slot STARTING =
      slot("starting", "", Slot.Blocker.NONE, Slot.Termination.NONE);
  private static final Slot FAILED =
      slot("failed", "exit (1)", Slot.Blocker.NONE, Slot.Termination.FAILED);
  private static final Slot UNSCHEDULABLE =
      slot("pending", "no suitable node", Slot.Blocker.UNPLACED, Slot.Termination.NONE);

  private final SimulatedWaits waits = new SimulatedWaits();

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
    return () -> List.of(service(name, elapsed().toSeconds() < seconds ? first : then, false));
  }

  private Supplier<List<ServiceProgress>> stack(String name, Slot always) {
    return stack(name, always, 0, always);
  }

  @SafeVarargs
  @SuppressWarnings("varargs") // List.of only copies the array.
  private String wait(Supplier<List<ServiceProgress>>... stacks) {
    return waits.await(Duration.ofMinutes(5), check(List.of(stacks)));
  }

  private static ConvergenceCheck check(List<Supplier<List<ServiceProgress>>> stacks) {
    return new ConvergenceCheck(
        stacks,
        ProgressDisplay.quiet(),
        task -> new TaskFailureView(task.error(), "", List.of(), ""));
  }

  private static Stream<String> reasons(String error) {
    return error
        .lines()
        .filter(line -> !line.equals(SimulatedWaits.CONTINUES))
        .map(line -> line.replaceAll(": \\d out of.*; ", ": "));
  }

  private Duration elapsed() {
    return waits.elapsed();
  }

  @Test
  void reportsEveryStackThatCannotConverge() {
    String result =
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
  void convergesWhenSlowestStackIsStable() {
    assertThat(wait(stack("a", STARTING, 20, RUNNING), stack("b", STARTING, 10, RUNNING)))
        .isEmpty();
    assertThat(elapsed()).isBetween(Duration.ofSeconds(25), Duration.ofSeconds(26));
  }

  @Test
  void unschedulableStacksTimeOutTogether() {
    assertThat(
            reasons(
                wait(
                    stack("a", UNSCHEDULABLE),
                    stack("b", UNSCHEDULABLE),
                    stack("c", UNSCHEDULABLE))))
        .hasSize(3);
    assertThat(elapsed())
        .isBetween(StabilityTracker.IDLE_TIMEOUT, StabilityTracker.IDLE_TIMEOUT.plusMillis(400));
  }

  @Test
  void waitsLongerWhileTaskInAnotherStackIsStopping() {
    Supplier<List<ServiceProgress>> stoppingStack =
        () -> List.of(service("a", UNSCHEDULABLE, true));
    assertThat(reasons(wait(stoppingStack, stack("b", UNSCHEDULABLE, 60, RUNNING))))
        .containsExactly("service a is not making progress: 1/1 is pending: no suitable node");
  }

  @Test
  void reportsEachUnconvergedStackOnTimeout() {
    assertThat(reasons(wait(stack("a", STARTING), stack("b", RUNNING), stack("c", STARTING))))
        .containsExactly(
            "timed out after 300 s: service a has not converged: 1/1 is starting",
            "service c has not converged: 1/1 is starting");
  }

  @Test
  void warnsAboutPortThatSomeNodesCannotOpen() {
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
    ConvergenceCheck check = check(List.of(() -> List.of(web)));
    assertThat(waits.await(Duration.ZERO, check)).isEmpty();
    assertThat(check.warnings()).containsExactly("service web: " + conflict);
  }
}
