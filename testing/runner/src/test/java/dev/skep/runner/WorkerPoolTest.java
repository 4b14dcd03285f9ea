package dev.skep.runner;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CountDownLatch;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Nested;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Runs real JVMs, whose tests are the static classes below. Nothing else selects those. */
class WorkerPoolTest {
  private static final String EXCLUDED = "excluded";

  private final Report report = new Report();
  private final SampleProject sample;

  WorkerPoolTest(@TempDir Path root) {
    sample = new SampleProject(root);
    sample.write("testing/jvm.options", "-XX:TieredStopAtLevel=1 -XX:+UseSerialGC");
    sample.write("app/target/test.classpath", "");
    sample.write("testing/runner/target/test.classpath", System.getProperty("java.class.path"));
  }

  static class Mixed {
    @Test
    void passesAndLeavesAnInterrupt() {
      Thread.currentThread().interrupt();
    }

    @Test
    @Tag(EXCLUDED)
    void isExcluded() {
      throw new AssertionError();
    }

    @Nested
    class Inner {
      @Test
      void fails() {
        throw new AssertionError("expected");
      }
    }
  }

  static class BrokenSetup {
    @BeforeAll
    static void setUp() {
      assertThat("setup").isEqualTo("successful");
    }

    @Test
    void neverRuns() {}
  }

  static class Exits {
    @Test
    void exitsSuccessfully() {
      Runtime.getRuntime().halt(0);
    }
  }

  static class Hangs {
    @Test
    void waitsForever() throws InterruptedException {
      new CountDownLatch(1).await();
    }
  }

  private static Job job(Class<?> type, String methods) {
    String source = "app/src/test/java/" + type.getName().replace('.', '/') + ".java";
    return new Job(List.of(new TestClass("app", source)), "!" + EXCLUDED, methods);
  }

  private List<String> run(Duration timeout, Job... jobs) throws IOException, InterruptedException {
    JobQueue queue = new JobQueue(List.of(jobs));
    queue.release(_ -> true);
    new WorkerPool(sample.project(), 2, timeout, false, List.of(), report).run(queue);
    return report.lines().stream()
        .map(ClassResult::parse)
        .map(it -> it.name().replaceAll(".*\\$", "") + " " + it.passed() + "/" + it.failed())
        .toList();
  }

  @Test
  void reportsEveryKindOfFailureAndRunsTheRemainingJobs() throws Exception {
    assertThat(
            run(
                Duration.ofMinutes(2),
                job(Mixed.class, ".*"),
                job(BrokenSetup.class, ".*"),
                job(Exits.class, ".*"),
                job(Mixed.class, "passes.*")))
        .containsExactlyInAnyOrder("Mixed 1/1", "BrokenSetup 0/1", "Exits 0/1", "Mixed 1/0");
    assertThat(report.succeeded()).isFalse();
    assertThat(report.summary()).endsWith("2 passed, 3 failed, 0 skipped");
  }

  @Test
  void endsAJobThatExceedsTheTimeout() throws Exception {
    assertThat(run(Duration.ofMillis(100), job(Hangs.class, ".*"))).containsExactly("Hangs 0/1");
  }
}
