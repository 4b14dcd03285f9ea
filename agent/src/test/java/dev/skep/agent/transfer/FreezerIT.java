package dev.skep.agent.transfer;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import dev.skep.net.netlink.Libc;
import dev.skep.testbed.process.Prerequisites;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedClass;
import org.junit.jupiter.params.provider.MethodSource;

/** Freezes real processes in each cgroup hierarchy of the host. */
@ParameterizedClass
@MethodSource("dev.skep.agent.transfer.TestContainer#hierarchies")
class FreezerIT {
  private static final Duration TIMEOUT = Duration.ofMinutes(1);
  private static final Duration LONG = Duration.ofHours(1);
  private static final int SIGSTOP = 19;
  private static final String WRITE = "while :; do echo >> log; sleep 0.01; done";

  private final Path hierarchy;
  @TempDir private Path directory;
  private TestContainer container;
  private final List<ProcessHandle> processes = new ArrayList<>();

  FreezerIT(Path hierarchy) {
    this.hierarchy = hierarchy;
  }

  /** Simulates a daemon that freezes a container, and then does nothing. */
  static final class Daemon {
    private Daemon() {}

    static void main(String[] arguments) throws Exception {
      VolumeWriter writer =
          new VolumeWriter(
              arguments[1], "db", Long.parseLong(arguments[2]), Instant.EPOCH, Optional.empty());
      new Freezer(Path.of(arguments[0]))
          .prepare(() -> List.of(writer), Duration.parse(arguments[3]), () -> {})
          .freeze();
      System.out.print('!');
      System.out.flush();
      System.exit(System.in.read());
    }
  }

  @BeforeEach
  void startContainer() throws IOException {
    Prerequisites.ensureForTransfers();
    Files.createFile(directory.resolve("log"));
    container = new TestContainer(hierarchy, directory, WRITE);
  }

  @AfterEach
  void stopProcesses() throws IOException {
    processes.forEach(ProcessHandle::destroyForcibly);
    container.remove();
  }

  @Test
  void freezesNestedGroupsWithoutPausingTheContainer() throws Exception {
    container.remove();
    String nested = "mkdir $0/in; sh -c 'echo $$ > $0/cgroup.procs; touch ready; %s' $0/in & ";
    container = new TestContainer(hierarchy, directory, nested.formatted(WRITE) + WRITE);
    await().atMost(TIMEOUT).until(() -> Files.exists(directory.resolve("ready")));

    try (Freezer.Pause pause = freeze(LONG)) {
      assertFrozen();
      assertThat(container.isPaused()).isFalse();
      pause.requireUninterrupted();
    }

    assertThat(container.group().resolve("in/skep-pause")).doesNotExist();
    assertThat(container.group().resolve("in/cgroup.procs")).content().isNotBlank();
    assertRuns();
  }

  @Test
  void freezesAShellThatIsStartingAProgram() throws Exception {
    container.remove();
    container = new TestContainer(hierarchy, directory, "while :; do /bin/true; done");

    for (int round = 0; round < 100; round++) {
      freeze(Duration.ofSeconds(20)).close();
    }
  }

  @Test
  void retryKeepsTheThreadsOfAnEarlierFreezeFrozen() throws Exception {
    try (Freezer.Pause _ = freeze(LONG)) {
      PauseGroup group = new PauseGroup(container.group().resolve("skep-pause"));
      List<String> frozen = group.threads();

      group.retry(Set.copyOf(frozen));

      assertThat(group.threads()).isNotEmpty().isEqualTo(frozen);
      assertFrozen();
    }
  }

  @Test
  void containerThatAUserHasPausedStaysPaused() throws Exception {
    container.setPaused(true);

    freeze(LONG).close();

    assertThat(container.isPaused()).isTrue();
    assertFrozen();
    container.setPaused(false);
    assertRuns();
  }

  @Test
  void deadlineEndsAPauseWhoseOwnerHangs() throws Exception {
    try (Freezer.Pause pause = prepare(container.writer(), Duration.ofSeconds(1))) {
      try {
        pause.freeze();
      } catch (Freezer.ExpiredException _) {
        // A busy machine can need that long.
      }

      assertRuns();
      assertThatThrownBy(pause::requireUninterrupted).isInstanceOf(IOException.class);
      assertThatThrownBy(pause::freeze).isInstanceOf(IOException.class);
      assertRuns();
    }
  }

  @Test
  void healthCheckShortensThePause() throws Exception {
    VolumeWriter plain = container.writer();
    Optional<Duration> tolerance = Optional.of(Duration.ofSeconds(1));
    try (Freezer.Pause pause =
        prepare(new VolumeWriter(plain.id(), "db", plain.pid(), Instant.EPOCH, tolerance), LONG)) {
      await()
          .atMost(TIMEOUT)
          .untilAsserted(() ->
              assertThatThrownBy(pause::check)
                  .isInstanceOfSatisfying(
                      Freezer.ExpiredException.class,
                      e -> assertThat(e.limitedBy()).isEqualTo("db")));
    }
  }

  @Test
  void earlyThawInvalidatesThePause() throws Exception {
    try (Freezer.Pause pause = freeze(LONG)) {
      new PauseGroup(container.pauseGroup()).thaw();

      assertThatThrownBy(pause::requireUninterrupted).hasMessageContaining("ended the pause");
    }
    assertRuns();
  }

  @Test
  void groupThatCannotBeDeletedDoesNotProlongThePause() throws Exception {
    long start = System.nanoTime();
    Freezer.Pause pause = freeze(LONG);
    Files.createDirectory(container.pauseGroup().resolve("busy"));

    pause.close();

    // The attempts to delete the group take a second.
    assertThat(pause.length())
        .isLessThan(Duration.ofNanos(System.nanoTime() - start).minusMillis(500));
    long size = Files.size(directory.resolve("log"));
    await().atMost(TIMEOUT).until(() -> Files.size(directory.resolve("log")) > size);
  }

  @Test
  void killedDaemonLeavesNothingFrozen() throws Exception {
    Process daemon = startDaemon(LONG);

    Shell.run(directory, "kill -KILL -" + daemon.pid());

    assertRuns();
  }

  @Test
  void stoppedDaemonLeavesNothingFrozen() throws Exception {
    Process daemon = startDaemon(Duration.ofSeconds(3));

    Shell.run(directory, "kill -STOP -" + daemon.pid());

    assertRuns();
  }

  @Test
  void nextDaemonThawsIfAllProcessesWereKilled() throws Exception {
    Process daemon = startDaemon(LONG);
    List<ProcessHandle> all = new ArrayList<>(daemon.descendants().toList());
    all.add(daemon.toHandle());
    all.forEach(process -> Libc.kill((int) process.pid(), SIGSTOP));
    all.forEach(ProcessHandle::destroyForcibly);
    daemon.waitFor();
    assertFrozen();

    var _ = new Freezer(directory.resolve("paused"));

    assertRuns();
  }

  private Process startDaemon(Duration limit) throws IOException {
    Process daemon =
        new ProcessBuilder(
                "setsid",
                Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                "-XX:TieredStopAtLevel=1",
                "-cp",
                System.getProperty("java.class.path"),
                Daemon.class.getName(),
                directory.resolve("paused").toString(),
                container.writer().id(),
                String.valueOf(container.writer().pid()),
                limit.toString())
            .start();
    processes.add(daemon.toHandle());
    assertThat(daemon.getInputStream().read()).isEqualTo('!');
    return daemon;
  }

  private Freezer.Pause prepare(VolumeWriter writer, Duration limit) throws Exception {
    return new Freezer(directory.resolve("paused")).prepare(() -> List.of(writer), limit, () -> {});
  }

  private Freezer.Pause freeze(Duration limit) throws Exception {
    Freezer.Pause pause = prepare(container.writer(), limit);
    pause.freeze();
    return pause;
  }

  private void assertFrozen() throws IOException {
    long size = Files.size(directory.resolve("log"));
    await()
        .during(Duration.ofMillis(200))
        .atMost(TIMEOUT)
        .until(() -> Files.size(directory.resolve("log")) == size);
  }

  private void assertRuns() throws IOException {
    container.awaitReleased();
    long size = Files.size(directory.resolve("log"));
    await().atMost(TIMEOUT).until(() -> Files.size(directory.resolve("log")) > size);
  }
}
