package dev.skep.runner;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Future;
import java.util.concurrent.FutureTask;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Builds the project, runs a selection of its tests, and prints where the time went. The Makefile
 * starts it in the root of the repository, with one of these commands:
 *
 * <ul>
 *   <li>{@code test}: all unit tests that are not slow
 *   <li>{@code check [--base=REVISION]}: those that the current change can affect
 *   <li>{@code rotation [--share=NUMBER] [--core=false] [--chaos=COMMAND] [--list=true]}: the core
 *       and a share of the {@link Rotation}
 *   <li>{@code lint [--share=NUMBER]}: the linters, on the recently changed files and a share of
 *       the others
 *   <li>{@code select --tests=PATTERN [--tags=EXPRESSION]}: the tests of a {@link TestPattern}
 * </ul>
 *
 * <p>All commands accept {@code --maven=COMMAND}, {@code --jvms=NUMBER} and {@code
 * --timeout=MINUTES}, which is the limit for one class. An option with an empty value has its
 * default. Arguments with a single dash are options of the test JVMs.
 */
public final class TestRunner {
  /** More JVMs than processors fill the time that tests spend waiting. Each can use 2 GiB. */
  private static final int UNIT_JVMS = Math.min(Runtime.getRuntime().availableProcessors() + 2, 6);

  /** An integration test also runs daemons and engines. */
  private static final int INTEGRATION_JVMS = UNIT_JVMS - 1;

  private static final int DEFAULT_TIMEOUT_MINUTES = 30;

  /** Linux limits an argument of a command to 128 KiB. */
  private static final int MAX_ARGUMENT_LENGTH = 50_000;

  private final Project project = Project.at(Path.of(""));
  private final GitHistory git = new GitHistory(project.root());
  private final Report report = new Report();
  private final Map<String, String> options = new HashMap<>();
  private final List<String> jvmOptions = new ArrayList<>();

  private TestRunner(List<String> arguments) {
    for (String argument : arguments) {
      String[] option = argument.split("=", 2);
      if (!argument.startsWith("--")) {
        jvmOptions.add(argument);
      } else if (option.length == 2 && !option[1].isEmpty()) {
        options.put(option[0].substring(2), option[1]);
      }
    }
  }

  /** Exits with status 1 if a test or a phase fails, and with 2 if the run is impossible. */
  public static void main(String[] arguments) throws InterruptedException {
    try {
      TestRunner runner = new TestRunner(List.of(arguments).subList(1, arguments.length));
      switch (arguments[0]) {
        case "test" -> runner.test();
        case "check" -> runner.check();
        case "rotation" -> runner.rotation();
        case "lint" -> runner.lint();
        case "select" -> runner.select();
        default -> throw new IllegalArgumentException("unknown command '" + arguments[0] + "'");
      }
      if (!runner.options.containsKey("list")) {
        System.out.println(runner.report.summary());
      }
      System.exit(runner.report.succeeded() ? 0 : 1);
    } catch (IOException | IllegalArgumentException e) {
      System.err.println("Error: " + e.getMessage());
      System.exit(2);
    }
  }

  private void test() throws IOException, InterruptedException {
    // A source archive has no history, and can still be tested.
    String tree = Files.exists(project.root().resolve(".git")) ? git.workingTree() : "";
    List<Job> jobs = unitTests().map(test -> Job.of(test, Job.FAST)).toList();
    if (run(new SourceGraph(project), project.modules(), jobs) && !tree.isEmpty()) {
      git.recordPassed(tree);
    }
  }

  private void check() throws IOException, InterruptedException {
    String tree = git.workingTree();
    String base = options.containsKey("base") ? option("base", "") : git.defaultBase();
    String baseName = git.describe(base);
    List<String> changed = git.changedFiles(base, tree);
    SourceGraph graph = new SourceGraph(project);
    Set<String> affected = graph.affectedBy(changed);
    List<Job> jobs =
        unitTests()
            .filter(test -> affected.contains(test.source()))
            .map(test -> Job.of(test, Job.FAST))
            .toList();
    System.out.printf(
        "Files changed since %s: %d. They can affect %d of %d test classes.%n",
        baseName, changed.size(), jobs.size(), unitTests().count());
    Set<String> modules = new TreeSet<>();
    affected.forEach(source -> project.moduleOf(source).ifPresent(modules::add));
    // Unformatted code does not keep the tests from running, so that one run reports everything.
    boolean formatted = checkFormat(changed);
    boolean passed = modules.isEmpty() || run(graph, List.copyOf(modules), jobs);
    if (!formatted) {
      System.out.println("To fix the formatting with the right JDK, run: make format");
    }
    // Nothing is known about the difference between the last pass and a base that the user chose.
    if (formatted && passed && !options.containsKey("base")) {
      git.recordPassed(tree);
    }
  }

  private boolean checkFormat(List<String> changed) throws IOException, InterruptedException {
    List<String> files =
        changed.stream()
            .filter(file -> file.endsWith(".java") && Files.exists(project.root().resolve(file)))
            .filter(file -> project.moduleOf(file).isPresent())
            .toList();
    String modules =
        files.stream()
            .flatMap(file -> project.moduleOf(file).stream())
            .distinct()
            .collect(Collectors.joining(","));
    String only = "-DspotlessFiles=" + patternOf(files);
    return files.isEmpty()
        || report.phase("formatting", () -> execute(maven("-pl", modules, only, "spotless:check")));
  }

  /** Returns a regular expression that matches at least the paths of the given Java files. */
  private static String patternOf(List<String> files) {
    String names =
        files.stream()
            .map(file -> file.substring(file.lastIndexOf('/') + 1, file.lastIndexOf('.')))
            .distinct()
            .collect(Collectors.joining("|"));
    return names.length() > MAX_ARGUMENT_LENGTH ? ".*" : ".*/(" + names + ")[.]java";
  }

  private void lint() throws IOException, InterruptedException {
    int share = share();
    Set<String> changed = Set.copyOf(git.recentlyChangedFiles(Rotation.PERIOD));
    List<String> sources = new SourceGraph(project).sources();
    List<String> files =
        sources.stream()
            .filter(it -> changed.contains(it) || Rotation.shareOf(it) == share)
            .toList();
    System.out.printf(
        "Linting %d of %d Java files: the recently changed ones, and share %d.%n",
        files.size(), sources.size(), share);
    String pattern = patternOf(files);
    // Maven takes each file that it has compiled as checked, so a selection starts without classes.
    for (String module : project.modules()) {
      project.delete(module + "/target/lint-selection");
    }
    List<String> command =
        maven(
            "--threads=1C",
            "-Plint",
            "-Dskep.lint.output=lint-selection",
            "-Dskep.lint.files=" + pattern,
            "-DspotlessFiles=" + pattern,
            "test-compile");
    report.phase("linters", () -> execute(command));
  }

  private int share() throws IOException, InterruptedException {
    if (!options.containsKey("share") && git.isShallow()) {
      System.out.println("Warning: a shallow clone always has the same share. Fetch the history.");
    }
    return options.containsKey("share")
        ? Rotation.parseShare(option("share", ""))
        : Rotation.shareOf(git.commitTimes());
  }

  private void rotation() throws IOException, InterruptedException {
    int share = share();
    Rotation rotation = Rotation.read(project);
    List<Job> jobs = new ArrayList<>();
    if (Boolean.parseBoolean(option("core", "true"))) {
      jobs.addAll(print("Core", rotation.core(rotation.share(share))));
    }
    // The first job of the core and the share's tests take longest, so they start first.
    jobs.addAll(
        Math.min(1, jobs.size()),
        print("Share %d of %d".formatted(share, Rotation.SHARES), rotation.share(share)));
    if (!options.containsKey("list")
        && run(new SourceGraph(project), project.modules(), jobs)
        && options.containsKey("chaos")) {
      report.phase("chaos round", () -> execute(List.of("bash", "-c", option("chaos", ""))));
    }
  }

  private static List<Job> print(String title, List<Job> jobs) {
    System.out.println(title + ":");
    jobs.forEach(job ->
        System.out.println(
            "  " + job.title() + (job.tags().equals(Job.SLOW) ? " (slow tests)" : "")));
    return jobs;
  }

  private void select() throws IOException, InterruptedException {
    List<Job> jobs =
        TestPattern.select(
            option("tests", ""),
            project.tests(),
            test -> project.read(test.source()),
            option("tags", Job.ALL));
    if (run(new SourceGraph(project), jobs.stream().map(Job::module).distinct().toList(), jobs)
        && report.tests() == 0) {
      throw new IllegalArgumentException("no test method matches '" + option("tests", "") + "'");
    }
  }

  private Stream<TestClass> unitTests() {
    return project.tests().stream().filter(test -> !test.isIntegration());
  }

  /** Builds the modules, and runs the jobs. Unit tests start as soon as their module is built. */
  private boolean run(SourceGraph graph, List<String> modules, List<Job> jobs)
      throws IOException, InterruptedException {
    boolean integration = jobs.stream().anyMatch(Job::isIntegration);
    Duration timeout = Duration.ofMinutes(number("timeout", DEFAULT_TIMEOUT_MINUTES));
    int jvms = number("jvms", integration ? INTEGRATION_JVMS : UNIT_JVMS);
    boolean live = jvms == 1 || jobs.size() == 1;
    JobQueue queue = new JobQueue(jobs);
    FutureTask<Boolean> tests =
        new FutureTask<>(() -> {
          new WorkerPool(project, jvms, timeout, live, jvmOptions, report).run(queue);
          return true;
        });
    Thread.ofVirtual().start(tests);
    Build build = new Build(project, maven(), modules, integration);
    if (!report.phase("build", () -> build.run(graph, queue::release))) {
      queue.cancel();
    }
    report.phase("tests after the build", () -> await(tests));
    Files.write(project.root().resolve(WorkerPool.LOGS, "classes.tsv"), report.lines());
    return report.succeeded();
  }

  private static boolean await(Future<Boolean> result) throws IOException, InterruptedException {
    try {
      return result.get();
    } catch (ExecutionException e) {
      throw new IOException(Objects.requireNonNull(e.getCause()).getMessage(), e);
    }
  }

  private List<String> maven(String... arguments) {
    return Stream.of(
            option("maven", "mvn").strip().split(" +"), new String[] {"--quiet"}, arguments)
        .flatMap(Stream::of)
        .toList();
  }

  private static boolean execute(List<String> command) throws IOException, InterruptedException {
    return new ProcessBuilder(command).inheritIO().start().waitFor() == 0;
  }

  private String option(String name, String defaultValue) {
    return options.getOrDefault(name, defaultValue);
  }

  private int number(String name, int defaultValue) {
    String value = option(name, String.valueOf(defaultValue));
    if (!value.matches("[1-9]\\d{0,5}")) {
      throw new IllegalArgumentException(
          "invalid " + name + " '" + value + "': use a positive number");
    }
    return Integer.parseInt(value);
  }
}
