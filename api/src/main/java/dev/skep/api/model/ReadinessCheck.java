package dev.skep.api.model;

import dev.skep.api.Withers;
import dev.skep.api.value.Immutable;
import java.time.Duration;
import java.util.List;
import java.util.stream.Stream;

/**
 * A check that decides whether a task {@linkplain Task#isServing serves}. Unlike a health check, it
 * never stops the task.
 *
 * @param test {@code CMD} or {@code CMD-SHELL}, followed by the command
 * @param interval the time between the end of one check and the start of the next
 * @param timeout the time after which a check is killed and counts as failed
 * @param retries the number of consecutive failures after which a ready task is unready
 * @param startPeriod how long a task can be unready before it fails the update that created it
 * @param startInterval replaces a longer interval until the first success or the end of the start
 *     period
 */
@Withers
public record ReadinessCheck(
    List<String> test,
    Duration interval,
    Duration timeout,
    int retries,
    Duration startPeriod,
    Duration startInterval)
    implements ReadinessCheckBuilder.With {
  public ReadinessCheck {
    test = Immutable.list(test);
  }

  /** Creates a check with the default settings. */
  public static ReadinessCheck of(List<String> test) {
    return new ReadinessCheck(
        test,
        Duration.ofSeconds(5),
        Duration.ofSeconds(5),
        3,
        Duration.ofMinutes(5),
        Duration.ofSeconds(1));
  }

  /** Returns the program and its arguments, or an empty list if the test is invalid. */
  public List<String> command() {
    return switch (test.size() < 2 ? "" : test.getFirst()) {
      case "CMD" -> test.subList(1, test.size());
      case "CMD-SHELL" -> Stream.concat(Stream.of("/bin/sh", "-c"), test.stream().skip(1)).toList();
      default -> List.of();
    };
  }
}
