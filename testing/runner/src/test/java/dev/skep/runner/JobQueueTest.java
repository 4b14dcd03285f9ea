package dev.skep.runner;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

class JobQueueTest {
  private final List<Job> jobs = new ArrayList<>();

  private List<Job> add(String module, String suffix, int count) {
    List<Job> added =
        IntStream.range(0, count)
            .mapToObj(
                i -> new TestClass(module, module + "/src/test/java/C" + i + suffix + ".java"))
            .map(test -> Job.of(test, Job.FAST))
            .toList();
    jobs.addAll(added);
    return added;
  }

  private JobQueue queueAfterTheBuild() {
    JobQueue queue = new JobQueue(jobs);
    queue.release(_ -> true);
    return queue;
  }

  @Test
  void slotWaitsForTheNextModuleUntilTheBuildFails() throws Exception {
    List<Job> first = add("first", "Test", 9);
    List<Job> second = add("second", "Test", 1);
    add("third", "Test", 1);
    JobQueue queue = new JobQueue(jobs);
    queue.release("first"::equals);
    assertThat(queue.nextForNewJvm()).contains(first.get(0));

    try (ExecutorService slot = Executors.newSingleThreadExecutor()) {
      Future<Optional<Job>> next = slot.submit(queue::nextForNewJvm);
      queue.release("second"::equals);
      assertThat(next.get()).contains(second.get(0));

      next = slot.submit(queue::nextForNewJvm);
      queue.cancel();
      assertThat(next.get()).isEmpty();
    }
    assertThat(queue.nextAfter(first.get(0))).isEmpty();
  }

  @Test
  void largestModuleStartsFirstAndGetsFurtherJvmsOnlyForEnoughWork() throws Exception {
    List<Job> small = add("small", "Test", 2);
    List<Job> large = add("large", "Test", 6);
    JobQueue queue = queueAfterTheBuild();

    assertThat(queue.nextForNewJvm()).contains(large.get(0));
    assertThat(queue.nextForNewJvm()).contains(small.get(0));
    assertThat(queue.nextForNewJvm()).contains(large.get(1));
    assertThat(queue.nextForNewJvm()).as("a JVM for a few classes").isEmpty();
    assertThat(queue.nextAfter(small.get(0))).contains(small.get(1));
    assertThat(queue.nextAfter(small.get(1))).isEmpty();
  }

  @Test
  void integrationTestsStartInOrderAndEachInANewJvm() throws Exception {
    List<Job> tests = add("app", "IT", 2);
    JobQueue queue = queueAfterTheBuild();

    assertThat(queue.nextForNewJvm()).contains(tests.get(0));
    assertThat(queue.nextAfter(tests.get(0))).isEmpty();
    assertThat(queue.nextForNewJvm()).contains(tests.get(1));
  }

  @Test
  void newJvmTakesOverFromALostOne() throws Exception {
    List<Job> tests = add("app", "Test", 2);
    JobQueue queue = queueAfterTheBuild();

    queue.jvmLost(queue.nextForNewJvm().orElseThrow());

    assertThat(queue.nextForNewJvm()).contains(tests.get(1));
  }
}
