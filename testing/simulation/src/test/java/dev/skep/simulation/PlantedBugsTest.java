package dev.skep.simulation;

import static org.assertj.core.api.Assertions.assertThat;

import dev.skep.simulation.DetectionCache.Detection;
import java.io.IOException;
import java.lang.management.ManagementFactory;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.PrimitiveIterator;
import java.util.concurrent.Callable;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.FutureTask;
import java.util.function.LongFunction;
import java.util.stream.LongStream;
import javax.tools.ToolProvider;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Mutation tests that verify that the simulation detects every planted bug. */
class PlantedBugsTest {
  /** Maximum number of seeds to search if a bug's cached seed does not detect it. */
  private static final int SEEDS = Integer.getInteger("skep.mutations.seeds", 2_000);

  /** Comma-separated names of the bugs to test, or empty to test all of them. */
  private static final String SELECTED_BUGS = System.getProperty("skep.mutations.bugs", "");

  /**
   * Limit of the processor time per bug, because a bug can also make the simulation run forever. A
   * limit of the elapsed time would report survivors on a busy machine.
   */
  private static final Duration CPU_LIMIT = Duration.ofMinutes(20);

  /** Ends a search that is blocked, or whose processor time the system does not report. */
  private static final Duration TIMEOUT = Duration.ofHours(3);

  /** The result without a bug, by simulation and seed. Many bugs are detected by the same seed. */
  private final Map<String, Optional<String>> originalResults = new ConcurrentHashMap<>();

  @TempDir Path directory;

  /** The result of injecting one bug. */
  private record Verdict(boolean detected, String details) {}

  @Test
  void everyBugCanBePlantedInCurrentSources() {
    assertThat(PlantedBug.all())
        .hasSizeGreaterThan(10)
        .allSatisfy(bug -> assertThat(bug.source()).isNotEmpty())
        .allSatisfy(bug -> new SeedRunner(bug.simulation()));
  }

  @Test
  void cachedSeedIsCurrentOnlyForTheSameCodeAndBug() throws IOException {
    PlantedBug bug = new PlantedBug("bug", "", "A.java", "", List.of());
    PlantedBug edited = new PlantedBug("bug", "", "B.java", "", List.of());
    DetectionCache cache = new DetectionCache(directory, "code");
    assertThat(cache.find(bug)).isEmpty();

    cache.put(bug, 7);

    assertThat(cache.find(bug)).contains(new Detection(7, true));
    assertThat(cache.find(edited)).contains(new Detection(7, false));
    assertThat(new DetectionCache(directory, "new").find(bug)).contains(new Detection(7, false));
    Files.writeString(directory.resolve("bug"), "damaged\nfile\n");
    assertThat(cache.find(bug)).isEmpty();
  }

  @Test
  @Tag("slow")
  void simulationDetectsEveryBug() throws IOException, InterruptedException, ExecutionException {
    DetectionCache cache = DetectionCache.open();
    List<Callable<Optional<String>>> checks = new ArrayList<>();
    selectedBugs().forEach(bug -> checks.add(() -> check(bug, cache)));
    List<String> survivors = new ArrayList<>();
    try (ExecutorService pool =
        Executors.newFixedThreadPool(Runtime.getRuntime().availableProcessors())) {
      for (Future<Optional<String>> result : pool.invokeAll(checks)) {
        result.get().ifPresent(survivors::add);
      }
    }
    assertThat(survivors).isEmpty();
  }

  private static List<PlantedBug> selectedBugs() {
    List<PlantedBug> all = PlantedBug.all();
    if (SELECTED_BUGS.isEmpty()) {
      return all;
    }
    List<String> names = List.of(SELECTED_BUGS.split(","));
    List<PlantedBug> selected = all.stream().filter(bug -> names.contains(bug.name())).toList();
    assertThat(selected).as("bugs named " + SELECTED_BUGS).hasSameSizeAs(names);
    return selected;
  }

  /** Prints the verdict on a bug, and returns a description of the bug if it survives. */
  private Optional<String> check(PlantedBug bug, DetectionCache cache) throws InterruptedException {
    long start = System.nanoTime();
    Verdict verdict = withinLimits(() -> search(bug, cache));
    System.out.printf(
        Locale.ROOT,
        "%-36s %5.1f s  %s%s%n",
        bug.name(),
        (System.nanoTime() - start) / 1e9,
        verdict.detected() ? "" : "SURVIVED: ",
        verdict.details());
    return verdict.detected()
        ? Optional.empty()
        : Optional.of("%s (%s): %s".formatted(bug.name(), verdict.details(), bug.effect()));
  }

  /** Runs a search on a daemon thread, which is abandoned if it exceeds a limit. */
  private static Verdict withinLimits(Callable<Verdict> search) throws InterruptedException {
    FutureTask<Verdict> task = new FutureTask<>(search);
    Thread thread = Thread.ofPlatform().daemon().start(task);
    long start = System.nanoTime();
    while (!thread.join(Duration.ofSeconds(10))) {
      long cpuNanos = ManagementFactory.getThreadMXBean().getThreadCpuTime(thread.threadId());
      if (cpuNanos > CPU_LIMIT.toNanos() || System.nanoTime() - start > TIMEOUT.toNanos()) {
        thread.interrupt();
        return new Verdict(false, "no result within the time limit");
      }
    }
    try {
      return task.get();
    } catch (ExecutionException e) {
      return new Verdict(false, String.valueOf(e.getCause()));
    }
  }

  /** Tries the cached seed, and then the seeds from 0. */
  private Verdict search(PlantedBug bug, DetectionCache cache)
      throws IOException, ReflectiveOperationException {
    Optional<Detection> cached = cache.find(bug);
    if (cached.filter(Detection::current).isPresent()) {
      return new Verdict(true, "seed " + cached.orElseThrow().seed() + ": cached");
    }
    LongFunction<Optional<String>> mutant = load(bug);
    SeedRunner original = new SeedRunner(bug.simulation());
    PrimitiveIterator.OfLong seeds =
        LongStream.concat(cached.stream().mapToLong(Detection::seed), LongStream.range(0, SEEDS))
            .iterator();
    while (seeds.hasNext() && !Thread.currentThread().isInterrupted()) {
      long seed = seeds.nextLong();
      Optional<String> violated = mutant.apply(seed);
      if (violated.isPresent()) {
        if (originalResults
            .computeIfAbsent(bug.simulation() + " " + seed, _ -> original.apply(seed))
            .isPresent()) {
          return new Verdict(false, "seed " + seed + " also fails without the bug");
        }
        cache.put(bug, seed);
        return new Verdict(true, "seed " + seed + ": " + violated.get());
      }
    }
    return new Verdict(false, SEEDS + " seeds pass");
  }

  /** Returns a {@link SeedRunner} whose code contains the bug. */
  @SuppressWarnings("unchecked") // The class is a copy of SeedRunner.
  private LongFunction<Optional<String>> load(PlantedBug bug)
      throws IOException, ReflectiveOperationException {
    return (LongFunction<Optional<String>>)
        new MutantLoader(compile(bug))
            .loadClass(SeedRunner.class.getName())
            .getConstructor(String.class)
            .newInstance(bug.simulation());
  }

  private Path compile(PlantedBug bug) throws IOException {
    Path classes = Files.createDirectories(directory.resolve(bug.name()));
    Path name = Objects.requireNonNull(Path.of(bug.file()).getFileName());
    Path source = Files.writeString(classes.resolve(name), bug.source());
    int status =
        ToolProvider.getSystemJavaCompiler()
            .run(
                null,
                null,
                null,
                "-nowarn",
                "-proc:none",
                "-parameters",
                "-cp",
                System.getProperty("java.class.path"),
                "-d",
                classes.toString(),
                source.toString());
    assertThat(status).as("the exit status of the compiler").isZero();
    return classes;
  }
}
