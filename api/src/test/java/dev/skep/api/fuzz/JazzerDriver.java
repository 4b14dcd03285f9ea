package dev.skep.api.fuzz;

import static org.assertj.core.api.Assertions.assertThat;

import com.sun.management.ThreadMXBean;
import java.lang.management.ManagementFactory;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/** The entry points that Jazzer calls in the child process. */
public final class JazzerDriver {
  /** Maximum CPU time for one input. Instrumented code is about ten times slower than normal. */
  private static final Duration MAX_CPU_TIME = Duration.ofSeconds(1);

  /** Maximum memory allocated for one input, which is 1,000 times the size of the largest input. */
  private static final long MAX_ALLOCATED_BYTES = 1_000L * JazzerProcess.MAX_INPUT_BYTES;

  private static final ThreadMXBean THREADS = (ThreadMXBean) ManagementFactory.getThreadMXBean();

  private static @Nullable FuzzTarget target;

  private JazzerDriver() {}

  /**
   * Creates the target and adds its seeds to the corpus. Seeds can depend on keys that the target
   * generates, so the parent process cannot write them.
   *
   * @param arguments the name of the target's class, and the corpus directory
   */
  public static void fuzzerInitialize(String[] arguments) throws Exception {
    var constructor =
        Class.forName(arguments[0]).asSubclass(FuzzTarget.class).getDeclaredConstructor();
    constructor.setAccessible(true);
    FuzzTarget created = constructor.newInstance();
    List<byte[]> seeds = created.seeds();
    for (int i = 0; i < seeds.size(); i++) {
      // Load and instrument the classes now, so that it does not count toward the time limit.
      created.check(seeds.get(i));
      Files.write(Path.of(arguments[1], "seed-" + i), seeds.get(i));
    }
    target = created;
  }

  /** Checks one input. */
  public static void fuzzerTestOneInput(byte[] input) throws Exception {
    checkWithinLimits(Objects.requireNonNull(target), input);
  }

  /** Checks an input, and fails if it needs too much CPU time or memory. */
  static void checkWithinLimits(FuzzTarget target, byte[] input) throws Exception {
    // The first attempt may have loaded classes.
    if (measure(target, input).isExcessive()) {
      Cost cost = measure(target, input);
      assertThat(cost.isExcessive()).as("%s exceeds the limits", cost).isFalse();
    }
  }

  private record Cost(Duration cpuTime, long allocatedBytes) {
    boolean isExcessive() {
      return cpuTime.compareTo(MAX_CPU_TIME) > 0 || allocatedBytes > MAX_ALLOCATED_BYTES;
    }
  }

  private static Cost measure(FuzzTarget target, byte[] input) throws Exception {
    long nanos = THREADS.getCurrentThreadCpuTime();
    long bytes = THREADS.getCurrentThreadAllocatedBytes();
    target.check(input);
    return new Cost(
        Duration.ofNanos(THREADS.getCurrentThreadCpuTime() - nanos),
        THREADS.getCurrentThreadAllocatedBytes() - bytes);
  }
}
