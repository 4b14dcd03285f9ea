package dev.skep.cli.progress;

import static org.assertj.core.api.Assertions.assertThat;

import dev.skep.api.state.TaskMessages;
import dev.skep.api.wire.rest.ProgressView;
import dev.skep.api.wire.rest.TaskView;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.OptionalInt;
import java.util.function.IntFunction;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

/** Polls scripted services once per second. Each script maps the time in seconds to progress. */
class CrashLoopDetectorTest {
  /** When the attempts of a crashing task fail, in seconds, with the default restart backoff. */
  private static final List<Integer> FAILURE_TIMES = List.of(1, 7, 18, 39, 70, 101);

  private static final IntFunction<ProgressView> WEB = crashing("web", 0, _ -> "exit (1)");

  private static ProgressView service(String name, String state) {
    return ProgressSamples.service(name, state, "", "");
  }

  /** Returns a service with one crashing slot and the given number of working slots. */
  private static IntFunction<ProgressView> crashing(
      String name, int working, IntFunction<String> errorOfAttempt) {
    return second -> {
      int attempt = (int) FAILURE_TIMES.stream().filter(time -> time <= second).count();
      TaskView task = ProgressSamples.task(Map.of("id", name + attempt));
      String signature = TaskMessages.normalize(errorOfAttempt.apply(attempt));
      List<ProgressView.Failure> failures =
          attempt == 0 ? List.of() : List.of(new ProgressView.Failure(name, signature, task));
      return ProgressSamples.with(
          service(name, ProgressView.STARTING),
          Map.of("done", working, "total", working + 1, "failures", failures));
    };
  }

  private static IntFunction<ProgressView> runningAfter(int seconds) {
    return second -> service("db", second >= seconds ? ProgressView.DONE : ProgressView.STARTING);
  }

  /** Returns the second in which a crash loop is detected, or empty after two minutes. */
  private static OptionalInt detectedAt(List<IntFunction<ProgressView>> scripts) {
    CrashLoopDetector detector = new CrashLoopDetector();
    return IntStream.range(0, 120)
        .filter(second ->
            !detector
                .evaluate(
                    scripts.stream().map(script -> script.apply(second)).toList(),
                    Instant.EPOCH.plusSeconds(second))
                .isEmpty())
        .findFirst();
  }

  @Test
  void detectsRepeatedFailureEvenIfEphemeralPortsDiffer() {
    assertThat(detectedAt(List.of(WEB))).hasValue(7);
    assertThat(detectedAt(List.of(crashing("web", 0, attempt -> "udp :4000" + attempt))))
        .hasValue(7);
  }

  @Test
  void keepsWaitingWhileErrorsDiffer() {
    assertThat(detectedAt(List.of(crashing("web", 0, attempt -> "exit " + attempt)))).isEmpty();
  }

  @Test
  void keepsWaitingWhileAnotherServiceStarts() {
    assertThat(detectedAt(List.of(WEB, runningAfter(500)))).isEmpty();
  }

  @Test
  void allowsAnotherAttemptAfterOtherServicesHaveWarmedUp() {
    assertThat(detectedAt(List.of(WEB, runningAfter(1)))).hasValue(18);
    assertThat(detectedAt(List.of(WEB, runningAfter(35)))).hasValue(70);
  }

  @Test
  void doesNotWaitForServicesThatAlreadyRunOrAreBlocked() {
    assertThat(detectedAt(List.of(WEB, runningAfter(0)))).hasValue(7);
    assertThat(detectedAt(List.of(WEB, crashing("api", 0, _ -> "exit (2)")))).hasValue(7);
    ProgressView proxy = service("proxy", ProgressView.WAITING_FOR_DEPENDENCY);
    assertThat(detectedAt(List.of(WEB, _ -> proxy))).hasValue(7);
  }

  @Test
  void allowsMoreAttemptsIfOtherReplicasWork() {
    assertThat(detectedAt(List.of(crashing("web", 2, _ -> "exit (1)")))).hasValue(39);
  }

  @Test
  void detectsRepeatedFailureEvenIfTaskIdsDiffer() {
    String error = "endpoint web.1.ya43ddnnlh98zkq%sxwpmtrs7u: address already in use";
    assertThat(detectedAt(List.of(crashing("web", 0, error::formatted)))).hasValue(7);
  }

  @Test
  void keepsWaitingWhileServiceOfAnotherAwaitedStackStarts() {
    StabilityTracker tracker = new StabilityTracker();
    IntStream detections =
        IntStream.range(0, 120)
            .filter(second -> {
              ProgressView web = WEB.apply(second);
              List<ProgressView> all = List.of(web, runningAfter(35).apply(second));
              return tracker.evaluate(List.of(web), all, Instant.EPOCH.plusSeconds(second))
                  instanceof StabilityTracker.Status.CrashLoop;
            });
    assertThat(detections.findFirst()).hasValue(70);
  }
}
