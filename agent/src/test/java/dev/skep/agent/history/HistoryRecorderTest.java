package dev.skep.agent.history;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.skep.agent.proxy.ProxyTraffic;
import dev.skep.agent.proxy.RouteCounts;
import dev.skep.agent.runtime.ContainerHandle;
import dev.skep.agent.runtime.NodeStorage;
import dev.skep.agent.usage.ContainerCounters;
import dev.skep.agent.usage.HostCounters;
import dev.skep.agent.usage.NodeUsage;
import dev.skep.agent.usage.UsageSample;
import dev.skep.api.Id;
import dev.skep.api.util.AtomicFile;
import dev.skep.api.wire.rest.MetricHistoryView.Point;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Each service uses half a core, and its route gets two requests per second, of which one fails.
 */
class HistoryRecorderTest {
  private final Path directory;
  private Instant now = Instant.parse("2026-03-01T00:00:00Z");
  private long seconds;
  private List<String> services = List.of("web");
  private HistoryRecorder recorder;

  HistoryRecorderTest(@TempDir Path parent) {
    directory = parent.resolve("history");
    recorder = start();
  }

  private HistoryRecorder create() {
    return new HistoryRecorder(directory, () -> now, () -> seconds * 1_000_000_000);
  }

  private HistoryRecorder start() {
    HistoryRecorder started = create();
    started.open();
    started.record(reading());
    return started;
  }

  private NodeReading reading() {
    Map<Id, NodeUsage.TaskUsage> tasks = new HashMap<>();
    Map<Id, String> names = new HashMap<>();
    List<ProxyTraffic.RouteTraffic> routes = new ArrayList<>();
    for (String service : services) {
      // Each task is replaced every five minutes.
      Id task = new Id(seconds / 300, names.size());
      names.put(task, service);
      tasks.put(
          task,
          new NodeUsage.TaskUsage(
              new UsageSample(now, 0.5, 100, 0, 0),
              new ContainerCounters((seconds % 300 + 60) * 500_000_000, 100, null, 0, 0)));
      routes.add(
          new ProxyTraffic.RouteTraffic(
              service + ".test",
              service,
              new RouteCounts(9000 + seconds, 0, 0, seconds, 0, 2 * seconds * 40, 0),
              Duration.ZERO));
    }
    return new NodeReading(
        new NodeUsage(now, 1, new HostCounters(4, seconds * 1_000_000_000, 800, 1000), tasks),
        names,
        Map.of("web", 70L),
        routes);
  }

  private void run(int minutes) {
    for (int i = 0; i < minutes; i++) {
      seconds += 60;
      now = now.plusSeconds(60);
      recorder.record(reading());
    }
  }

  private List<Point> points(String service, String route, Duration range) {
    return recorder.query(new HistoryQuery(service, route, now, range)).points();
  }

  private void assertMinutesOfSamples(int minutes) {
    assertThat(points("web", "", Duration.ofHours(6)))
        .hasSize(minutes)
        .allSatisfy(it ->
            assertThat(it).isEqualTo(new Point(it.at(), 60, 0.5, 100.0, 70.0, 2.0, 1.0, 40.0)));
  }

  private List<Path> files() throws IOException {
    try (Stream<Path> files = Files.list(directory)) {
      return files.sorted().toList();
    }
  }

  private long diskBytes() throws IOException {
    return files().stream()
        .mapToLong(file -> Math.ceilDiv(file.toFile().length(), 4096) * 4096)
        .sum();
  }

  private static List<String> names(String prefix, int count) {
    return IntStream.range(0, count).mapToObj(i -> i == 0 ? "web" : prefix + i).toList();
  }

  @Test
  void samplesSpanTaskReplacementsAndRestartsAndDowntimeIsAGap() {
    run(70);
    now = now.plusSeconds(600);
    recorder = start();
    run(10);
    assertMinutesOfSamples(80);
    assertThat(recorder.warnings()).isEmpty();
  }

  @Test
  void separatesNodeServicesAndRoutes() {
    services = List.of("web", "api");
    run(2);
    Instant at = now.minusSeconds(60);
    Duration minute = Duration.ofMinutes(1);
    assertThat(points("", "", minute))
        .containsExactly(new Point(at, 60, 1.0, 800.0, null, 4.0, 2.0, 40.0));
    assertThat(points("api", "api.test", minute))
        .containsExactly(new Point(at, 60, 0.5, 100.0, null, 2.0, 1.0, 40.0));
    assertThat(points("api", "idle.test", minute))
        .containsExactly(new Point(at, 60, 0.5, 100.0, null, 0.0, 0.0, null));
    assertThat(points("api", "", Duration.ofHours(1)).getFirst().requestsPerSecond())
        .as("the first counts of a route are a baseline")
        .isZero();
  }

  @ParameterizedTest
  @CsvSource({
    "PT5M,false",
    "-PT5M,false",
    "P4000D,false",
    "-P30000D,false",
    "P4000D,true",
    "-P4000D,true"
  })
  void correctedClockStepLosesNothing(Duration step, boolean duringRestart) {
    run(70);
    now = now.plus(step);
    if (duringRestart) {
      recorder = start();
    }
    run(1);
    assertThat(recorder.warnings().toString()).contains("the clock jumped");
    run(69);
    now = now.minus(step);
    run(10);
    recorder = start();
    assertMinutesOfSamples(150);
  }

  @Test
  void repeatedPeriodIsNotCountedTwiceAndTheWarningExpires() {
    run(30);
    now = now.minusSeconds(600);
    run(70);
    assertMinutesOfSamples(90);
    assertThat(recorder.warnings()).isEmpty();
  }

  @Test
  void damageToAnyByteLosesOneFrame() throws IOException {
    run(3);
    Path file = files().getFirst();
    byte[] intact = Files.readAllBytes(file);
    for (int i = 0; i < intact.length; i++) {
      byte[] damaged = intact.clone();
      damaged[i] ^= (byte) 0x81;
      Files.write(file, damaged);
      assertMinutesOfSamples(2);
    }
    Files.write(file, Arrays.copyOf(intact, intact.length - 5));
    recorder = start();
    assertThat(recorder.warnings().toString()).contains(file + " is damaged");
    run(3);
    assertMinutesOfSamples(5);
  }

  @Test
  void recordingContinuesAfterTheDirectoryIsDeleted() throws IOException {
    run(3);
    AtomicFile.deleteTree(directory);
    run(2);
    assertMinutesOfSamples(2);
  }

  @Test
  void fullDiskKeepsSamplesInMemoryUntilItHasSpace() throws IOException {
    run(60);
    Path next =
        Files.createSymbolicLink(
            directory.resolve("1_" + now.getEpochSecond() + ".samples"), Path.of("/dev/full"));
    run(90);
    assertMinutesOfSamples(150);
    assertThat(recorder.warnings().toString()).contains("cannot save samples");
    Files.delete(next);
    run(1);
    assertThat(recorder.warnings()).isEmpty();
    recorder = start();
    assertMinutesOfSamples(151);
  }

  @Test
  void oldSamplesAreDeletedButNotBecauseOfAClockStep() throws IOException {
    run(9 * 24 * 60);
    assertThat(files()).hasSize(FrameLog.MIN_SEGMENTS);
    now = now.plus(Duration.ofDays(4000));
    run(120);
    now = now.minus(Duration.ofDays(4000));
    run(1);
    assertThat(points("web", "", HistoryQuery.RETENTION)).hasSizeGreaterThanOrEqualTo(360);
  }

  @Test
  void twoHundredServicesWithRoutesAreStoredEveryMinute() throws IOException {
    services = names("s", 200);
    recorder = start();
    run(5);
    assertThat(files().getFirst()).hasSize(5L * SampleFrame.sizeOf(602));
  }

  @ParameterizedTest
  @ValueSource(ints = {200, 2000})
  void serviceChurnStaysWithinTheWriteBudget(int count) throws IOException {
    for (int i = 0; i < 15; i++) {
      services = names(i + "-", count);
      run(2);
    }
    assertThat(diskBytes()).isBetween(1L, 30L * HistoryRecorder.BYTES_PER_MINUTE);
    assertMinutesOfSamples(30);
    assertThat(recorder.warnings()).hasSize(count == 200 ? 0 : 1);
  }

  @Test
  void filesStayBelow200MegabytesAndHoldSevenDaysAtTheWriteBudget() throws IOException {
    SortedMap<Long, float[]> series =
        new TreeMap<>(Map.of(SeriesKey.usage("web").id(), new float[3]));
    while (SampleFrame.sizeOf(series.size()) < HistoryRecorder.BYTES_PER_MINUTE) {
      series.put((long) series.size(), new float[3]);
    }
    FrameLog log = new FrameLog(directory, new HistoryWarnings(() -> 0));
    for (int minute = 0; minute < 9 * 24 * 60; minute++) {
      log.append(now.getEpochSecond(), 60, series);
      now = now.plusSeconds(60);
    }
    assertThat(diskBytes()).isLessThan(FrameLog.MAX_BYTES).isLessThan(200_000_000);
    recorder = start();
    assertThat(points("web", "", HistoryQuery.RETENTION)).hasSizeGreaterThanOrEqualTo(360);

    // No file expires if the clock is set back by years.
    for (int minute = 0; minute < 24 * 60; minute++) {
      log.rotate();
      log.append(0, 60, series);
    }
    assertThat(diskBytes()).isLessThan(FrameLog.MAX_BYTES);
  }

  @Test
  void diskThatHangsIsReportedAndBlocksNoCaller() {
    CompletableFuture<NodeReading> disk = new CompletableFuture<>();
    HistoryQuery query = new HistoryQuery("", "", now, Duration.ofHours(1));
    try (MetricHistory history = new MetricHistory(create())) {
      for (int i = 0; i < MetricHistory.MAX_QUERIES; i++) {
        history.record(disk::join);
        assertThat(history.query(query)).isPresent();
      }
      assertThat(history.query(query)).isEmpty();
      assertThat(history.warnings().toString()).contains("not responding");
      disk.complete(reading());
      await().until(() -> history.warnings().isEmpty() && history.query(query).isPresent());
    }
  }

  @Test
  void diskUsageCountsASharedVolumeOnceAndOmitsIncompleteSizes() {
    NodeStorage.Size one = new NodeStorage.Size(1, 0, true);
    Map<Id, String> names = Map.of(new Id(1, 1), "web", new Id(1, 2), "web", new Id(1, 3), "db");
    List<NodeStorage.TaskFootprint> tasks =
        names.entrySet().stream()
            .map(it ->
                new NodeStorage.TaskFootprint(
                    new ContainerHandle(it.getKey(), "", Duration.ZERO),
                    true,
                    one,
                    one,
                    List.of(it.getValue())))
            .toList();
    NodeStorage.Footprints files =
        new NodeStorage.Footprints(
            tasks,
            Map.of(
                "web",
                new NodeStorage.Size(100, 0, true),
                "db",
                new NodeStorage.Size(5, 0, false)));
    assertThat(DiskSampler.byService(files, names)).isEqualTo(Map.of("web", 104L));
  }
}
