package dev.skep.testbed;

import static org.assertj.core.api.Assertions.assertThat;

import dev.skep.testbed.process.Prerequisites;
import dev.skep.testbed.process.ProcessSpec;
import dev.skep.testbed.process.TestBedException;
import dev.skep.testbed.process.Wait;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.PrintStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Tests the lifecycle of test beds and of the processes that start them. The hosts have no engines,
 * which makes them start faster and does not affect their lifecycle.
 */
class TestBedMainIT {
  private static final Duration TIMEOUT = Duration.ofSeconds(60);

  @TempDir Path directory;
  private final ByteArrayOutputStream output = new ByteArrayOutputStream();

  private int runMain(String... arguments) {
    PrintStream stream = new PrintStream(output, true, StandardCharsets.UTF_8);
    return new TestBedMain(stream, stream).run(List.of(arguments));
  }

  /** A process that starts a non-detached test bed and then runs until it is killed. */
  static final class Owner {
    public static void main(String[] arguments) throws InterruptedException {
      TestBed testBed =
          TestBed.builder(Path.of(arguments[0])).hosts(2).engines(Engines.NONE).start();
      testBed.host(1).start(ProcessSpec.of("sleeper", "sleep", "600")).pause();
      Thread.currentThread().join();
    }
  }

  @BeforeEach
  void requireRoot() {
    Prerequisites.requireRoot("a test bed");
  }

  private static Process java(Class<?> main, String... arguments) throws IOException {
    List<String> command =
        new ArrayList<>(
            List.of(
                Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                "-XX:TieredStopAtLevel=1",
                "-cp",
                System.getProperty("java.class.path"),
                main.getName()));
    command.addAll(List.of(arguments));
    return new ProcessBuilder(command)
        .redirectError(ProcessBuilder.Redirect.INHERIT)
        .redirectOutput(ProcessBuilder.Redirect.DISCARD)
        .start();
  }

  @Test
  void stopsWhenOwnerIsKilledAndCleansUpOnNextStart() throws Exception {
    Path bedDirectory = directory.resolve("bed");
    Process owner = java(Owner.class, bedDirectory.toString());
    assertThat(Wait.until(TIMEOUT, () -> hasSleeper(bedDirectory))).isTrue();
    TestBed orphan = TestBed.attach(bedDirectory);
    TestBedFootprint footprint = TestBedFootprint.of(orphan);
    owner.destroyForcibly().waitFor();
    assertThat(Wait.until(TIMEOUT, () -> !orphan.bridge().init().isAlive())).isTrue();

    try (TestBed next = TestBed.builder(bedDirectory).hosts(1).engines(Engines.NONE).start()) {
      assertThat(next.hosts()).hasSize(1);
    }
    // The kernel removes a namespace's links some time after its last process exits.
    assertThat(Wait.until(TIMEOUT, () -> footprint.remaining().isEmpty()))
        .as(() -> footprint.remaining().toString())
        .isTrue();
  }

  private static boolean hasSleeper(Path bedDirectory) {
    try {
      return TestBed.attach(bedDirectory).host(1).process("sleeper").isPresent();
    } catch (TestBedException e) {
      return false; // The test bed is not running yet.
    }
  }

  @Test
  void detachedTestBedRunsUntilAnotherProcessStopsIt() throws Exception {
    String bedDirectory = directory.resolve("bed").toString();
    Process up =
        java(TestBedMain.class, "up", "--dir", bedDirectory, "--hosts", "2", "--engines", "none");
    assertThat(up.waitFor()).isZero();

    TestBedFootprint footprint = TestBedFootprint.of(TestBed.attach(Path.of(bedDirectory)));
    HostProcess sleeper =
        TestBed.attach(Path.of(bedDirectory))
            .host(2)
            .start(ProcessSpec.of("sleeper", "sleep", "600"));
    assertThat(runMain("exec", "--dir", bedDirectory, "node-1", "sh", "-c", "exit 7")).isEqualTo(7);
    assertThat(runMain("cut", "node-1", "--dir", bedDirectory)).isZero();
    output.reset();
    assertThat(runMain("status", "--dir", bedDirectory)).isZero();
    assertThat(output.toString(StandardCharsets.UTF_8))
        .containsPattern("node-1 +10\\.87\\.\\d+\\.1 +up +down +- ")
        .containsPattern("node-2 +10\\.87\\.\\d+\\.2 +up +up +- +sleeper " + sleeper.pid());
    assertThat(runMain("heal", "node-1", "--dir", bedDirectory)).isZero();
    assertThat(runMain("kill", "node-2", "--dir", bedDirectory)).isZero();
    assertThat(sleeper.exitCode()).hasValue(137);
    assertThat(runMain("boot", "node-2", "--dir", bedDirectory)).isZero();
    assertThat(runMain("boot", "node-2", "--dir", bedDirectory)).isEqualTo(1);
    assertThat(runMain("fly", "--dir", bedDirectory)).isEqualTo(2);

    assertThat(java(TestBedMain.class, "down", "--dir", bedDirectory).waitFor()).isZero();
    assertThat(footprint.remaining()).isEmpty();
    assertThat(runMain("down", "--dir", bedDirectory)).isZero();
    assertThat(runMain("status", "--dir", bedDirectory)).isEqualTo(1);
  }
}
