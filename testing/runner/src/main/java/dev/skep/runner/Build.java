package dev.skep.runner;

import java.io.IOException;
import java.nio.file.Files;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Consumer;
import java.util.function.Predicate;

/**
 * A Maven run that compiles what is outdated in some modules and their dependencies.
 *
 * @param maven the command that starts Maven
 * @param jars whether the tests need the JAR files
 */
record Build(Project project, List<String> maven, List<String> modules, boolean jars) {
  private static final Duration POLL_INTERVAL = Duration.ofMillis(250);

  /** Returns the file with a module's test class path, which Maven writes after compiling it. */
  static String classPathFile(String module) {
    return module + "/target/test.classpath";
  }

  /**
   * Runs Maven, and returns whether it succeeded.
   *
   * @param progress repeatedly receives a predicate for the modules whose tests can run
   */
  boolean run(SourceGraph graph, Consumer<Predicate<String>> progress)
      throws IOException, InterruptedException {
    StaleClasses.delete(project, graph);
    List<String> projects = new ArrayList<>(modules);
    projects.add(WorkerPool.RUNNER);
    for (String module : projects) {
      Files.deleteIfExists(project.root().resolve(classPathFile(module)));
    }
    List<String> command = new ArrayList<>(maven);
    command.addAll(
        List.of(
            "--threads=1C",
            "--also-make",
            "--projects=" + String.join(",", projects),
            "-DskipTests",
            "-Dmaven.compiler.useIncrementalCompilation=false",
            jars ? "package" : "process-test-classes"));
    Process process = new ProcessBuilder(command).inheritIO().start();
    while (!process.waitFor(POLL_INTERVAL)) {
      progress.accept(module -> !jars && isCompiled(WorkerPool.RUNNER) && isCompiled(module));
    }
    boolean succeeded = process.exitValue() == 0;
    progress.accept(_ -> succeeded);
    return succeeded;
  }

  /** A file that is still being written does not end with a complete entry. */
  private boolean isCompiled(String module) {
    return Files.exists(project.root().resolve(classPathFile(module)))
        && project.read(classPathFile(module)).endsWith(".jar");
  }
}
