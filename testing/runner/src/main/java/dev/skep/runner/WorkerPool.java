package dev.skep.runner;

import java.io.File;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;

/**
 * Runs jobs in several JVMs at a time. The working directory of each JVM is that of its module.
 *
 * @param slots the number of JVMs that run at a time
 * @param timeout the limit for each job
 * @param live whether to show all output as it appears, and not only that of failed jobs
 * @param jvmOptions options that follow those in {@code testing/jvm.options}
 */
record WorkerPool(
    Project project,
    int slots,
    Duration timeout,
    boolean live,
    List<String> jvmOptions,
    Report report) {
  /** The directory for the output of the JVMs. */
  static final String LOGS = "target/test-reports";

  /** The module of {@link WorkerMain}, which every JVM needs. */
  static final String RUNNER = "testing/runner";

  /** Runs all jobs of a queue, even if some fail. */
  void run(JobQueue queue) throws IOException, InterruptedException {
    Files.createDirectories(project.root().resolve(LOGS));
    Callable<Boolean> slot =
        () -> {
          for (var job = queue.nextForNewJvm(); job.isPresent(); job = queue.nextForNewJvm()) {
            runJvm(job.get(), queue);
          }
          return true;
        };
    try (ExecutorService threads = Executors.newFixedThreadPool(slots)) {
      for (Future<Boolean> result : threads.invokeAll(Collections.nCopies(slots, slot))) {
        var _ = result.get();
      }
    } catch (ExecutionException e) {
      throw new IOException(e.getMessage(), e);
    }
  }

  private void runJvm(Job first, JobQueue queue) throws IOException {
    String name = first.module().replace('/', '-') + "-" + first.classes().getFirst().simpleName();
    Optional<Path> log =
        live ? Optional.empty() : Optional.of(project.root().resolve(LOGS, name + ".log"));
    try (WorkerProcess worker =
        new WorkerProcess(command(first.module()), project.root().resolve(first.module()), log)) {
      for (var next = Optional.of(first); next.isPresent(); next = queue.nextAfter(next.get())) {
        if (!runJob(worker, next.get())) {
          queue.jvmLost(next.get());
          return;
        }
      }
    }
  }

  /** Returns whether the JVM can run another job. */
  private boolean runJob(WorkerProcess worker, Job job) throws IOException {
    long start = System.nanoTime();
    List<ClassResult> results = new ArrayList<>();
    boolean finished =
        worker.run(
            job,
            timeout,
            result -> {
              results.add(result);
              report.add(result);
            });
    if (!finished) {
      System.out.println("The JVM of " + job.title() + " ended before its tests did.");
      report.add(ClassResult.aborted(job.title(), (System.nanoTime() - start) / 1_000_000));
    }
    if (!finished || results.stream().anyMatch(result -> result.failed() > 0)) {
      System.out.println(worker.output());
    }
    return finished;
  }

  private List<String> command(String module) {
    List<String> command = new ArrayList<>();
    command.add(Path.of(System.getProperty("java.home"), "bin", "java").toString());
    command.add("@" + project.root().resolve("testing/jvm.options"));
    command.addAll(jvmOptions);
    command.addAll(List.of("-cp", classPath(module), "dev.skep.runner.WorkerMain"));
    return command;
  }

  /** Returns the module's test class path, followed by the worker and JUnit's launcher. */
  private String classPath(String module) {
    List<String> entries = new ArrayList<>();
    entries.add(project.root().resolve(module, "target/test-classes").toString());
    entries.add(project.root().resolve(module, "target/classes").toString());
    entries.addAll(dependencies(module));
    entries.add(project.root().resolve(RUNNER, "target/classes").toString());
    entries.addAll(dependencies(RUNNER));
    return String.join(File.pathSeparator, entries.stream().distinct().toList());
  }

  private List<String> dependencies(String module) {
    return List.of(project.read(Build.classPathFile(module)).split(File.pathSeparator));
  }
}
