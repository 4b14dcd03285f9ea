package dev.skep.runner;

import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Predicate;
import java.util.stream.Collectors;

/**
 * Assigns jobs to the slots of a {@link WorkerPool}. This class is thread-safe.
 *
 * <p>Each new JVM loads and compiles the code again, so a slot keeps its JVM while that module has
 * unit tests left. Integration tests get a new JVM in any case, and start in the given order.
 */
final class JobQueue {
  /** A further JVM for a module pays off only if more than this many classes remain for each. */
  private static final int MIN_CLASSES_PER_JVM = 2;

  /** The jobs whose module has not been built yet. */
  private final List<Job> held;

  private final List<Job> pending = new ArrayList<>();

  /** The number of JVMs that have been started for the unit tests of each module. */
  private final Map<String, Integer> jvms = new HashMap<>();

  JobQueue(List<Job> jobs) {
    held = new ArrayList<>(jobs);
  }

  /** Lets the jobs of the modules that have been built start. */
  synchronized void release(Predicate<String> isBuilt) {
    Set<String> built =
        held.stream().map(Job::module).distinct().filter(isBuilt).collect(Collectors.toSet());
    held.stream().filter(job -> built.contains(job.module())).forEach(pending::add);
    held.removeIf(job -> built.contains(job.module()));
    notifyAll();
  }

  /** Drops all jobs that have not started. */
  synchronized void cancel() {
    held.clear();
    pending.clear();
    notifyAll();
  }

  /** Returns the next job for the JVM that has finished the given one, or empty to end that JVM. */
  synchronized Optional<Job> nextAfter(Job previous) {
    return previous.isIntegration() ? Optional.empty() : takeUnitTest(previous.module());
  }

  /** Records that the JVM of a job has ended unexpectedly, so that another one takes over. */
  synchronized void jvmLost(Job job) {
    jvms.remove(job.module());
  }

  /**
   * Returns the first job of a new JVM, or empty if the running JVMs finish the rest sooner. Waits
   * for the build if necessary.
   */
  synchronized Optional<Job> nextForNewJvm() throws InterruptedException {
    Optional<Job> job = takeForNewJvm();
    while (job.isEmpty() && !held.isEmpty()) {
      wait();
      job = takeForNewJvm();
    }
    return job;
  }

  private Optional<Job> takeForNewJvm() {
    Optional<Job> integration = pending.stream().filter(Job::isIntegration).findFirst();
    if (integration.isPresent()) {
      pending.remove(integration.get());
      return integration;
    }
    Map<String, Long> remaining =
        pending.stream().collect(Collectors.groupingBy(Job::module, Collectors.counting()));
    // Until the build ends, there is enough other work for the processors.
    long minimum = held.isEmpty() ? MIN_CLASSES_PER_JVM : Integer.MAX_VALUE;
    // The module with the most work is next. Its work counts less for each JVM that it already has.
    Optional<String> module =
        pending.stream()
            .map(Job::module)
            .filter(it -> remaining.getOrDefault(it, 0L) > jvms(it) * minimum)
            .max(
                Comparator.comparingLong(
                    it -> remaining.getOrDefault(it, 0L) / (1 + 2L * jvms(it))));
    module.ifPresent(it -> jvms.merge(it, 1, Integer::sum));
    return module.flatMap(this::takeUnitTest);
  }

  private int jvms(String module) {
    return jvms.getOrDefault(module, 0);
  }

  private Optional<Job> takeUnitTest(String module) {
    Optional<Job> job =
        pending.stream()
            .filter(it -> !it.isIntegration() && it.module().equals(module))
            .findFirst();
    job.ifPresent(pending::remove);
    return job;
  }
}
