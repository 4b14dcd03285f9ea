package dev.skep.simulation;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.File;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Objects;
import javax.tools.ToolProvider;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Mutation tests that verify that the simulation detects every planted bug. */
class PlantedBugsTest {
  /** Maximum number of seeds to search if a bug's recorded seed does not detect it. */
  private static final int SEEDS = Integer.getInteger("skep.mutations.seeds", 2_000);

  /** Whether to write each detecting seed to its bug's file. */
  private static final boolean RECORD = !System.getProperty("skep.mutations.record", "").isEmpty();

  /** Comma-separated names of the bugs to test, or empty to test all of them. */
  private static final String SELECTED_BUGS = System.getProperty("skep.mutations.bugs", "");

  /**
   * Limit of the processor time per search, because a bug can also make the simulation run forever.
   * A limit of the elapsed time would report survivors on a busy machine.
   */
  private static final Duration CPU_LIMIT = Duration.ofMinutes(20);

  /** Ends a search that is blocked, or whose processor time the system does not report. */
  private static final Duration TIMEOUT = Duration.ofHours(3);

  @TempDir Path directory;

  @Test
  void everyBugCanBePlantedInCurrentSources() {
    assertThat(PlantedBug.all())
        .hasSizeGreaterThan(10)
        .allSatisfy(bug -> assertThat(bug.source()).isNotEmpty())
        .allSatisfy(bug -> assertThat(FailingSeedSearch.scenario(bug.simulation())).isNotNull());
  }

  /** Reports every bug that no longer compiles, without waiting for the simulation. */
  @Test
  @Tag("slow")
  void everyBugCompiles() {
    assertThat(selectedBugs()).allSatisfy(this::compile);
  }

  @Test
  @Tag("slow")
  void simulationDetectsEveryBug()
      throws IOException, InterruptedException, ReflectiveOperationException {
    List<String> survivors = new ArrayList<>();
    for (PlantedBug bug : selectedBugs()) {
      long start = System.nanoTime();
      String found = searchForFailure(bug);
      System.out.printf(
          Locale.ROOT,
          "%-36s %5.1f s  %s%n",
          bug.name(),
          (System.nanoTime() - start) / 1e9,
          found.isEmpty() ? "SURVIVED" : "seed " + found);
      if (found.isEmpty()) {
        survivors.add(bug.name() + ": " + bug.effect());
        continue;
      }
      long seed = Long.parseLong(found.substring(0, found.indexOf(':')));
      if (Simulation.run(seed, Trace.DEFAULT_LIMIT, FailingSeedSearch.scenario(bug.simulation()))
          .violation()
          .isPresent()) {
        survivors.add(bug.name() + ": seed " + seed + " also fails without the bug");
      } else if (RECORD) {
        bug.recordSeed(seed);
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

  /**
   * Tries the recorded seed, and then searches. The optimizing JIT compiler pays off only in a
   * search.
   */
  private String searchForFailure(PlantedBug bug) throws IOException, InterruptedException {
    Path classes = compile(bug);
    String found = search(bug, classes, 0, "-XX:TieredStopAtLevel=1");
    return found.isEmpty() ? search(bug, classes, SEEDS, "-Xmn200m") : found;
  }

  /**
   * Runs {@link FailingSeedSearch} in a separate process with the mutated class first on the class
   * path, and returns its output, or an empty string after a timeout.
   */
  private static String search(PlantedBug bug, Path classes, int seeds, String jvmOption)
      throws IOException, InterruptedException {
    Process process =
        new ProcessBuilder(
                Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                jvmOption,
                "-XX:+UseSerialGC",
                "-Xmx1g",
                "-cp",
                classes + File.pathSeparator + System.getProperty("java.class.path"),
                FailingSeedSearch.class.getName(),
                String.valueOf(seeds),
                String.valueOf(bug.seed()),
                bug.simulation())
            .redirectError(ProcessBuilder.Redirect.INHERIT)
            .redirectOutput(classes.resolve("found").toFile())
            .start();
    long start = System.nanoTime();
    while (!process.waitFor(Duration.ofSeconds(10))) {
      Duration cpu = process.info().totalCpuDuration().orElse(Duration.ZERO);
      if (cpu.compareTo(CPU_LIMIT) > 0 || System.nanoTime() - start > TIMEOUT.toNanos()) {
        process.destroyForcibly().waitFor();
        System.out.println(bug.name() + ": no result after " + cpu.toMinutes() + " CPU minutes");
        return "";
      }
    }
    assertThat(process.exitValue()).as(bug.name()).isZero();
    return Files.readString(classes.resolve("found"), StandardCharsets.UTF_8).strip();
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
                "-cp",
                System.getProperty("java.class.path"),
                "-d",
                classes.toString(),
                source.toString());
    assertThat(status).as("compiling " + bug.name()).isZero();
    return classes;
  }
}
