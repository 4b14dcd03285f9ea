package dev.skep.agent;

import static org.assertj.core.api.Assertions.assertThat;

import dev.skep.agent.runtime.RuntimeFailure;
import dev.skep.api.Id;
import dev.skep.api.model.ContainerSpec.Mount;
import dev.skep.api.model.Durability;
import dev.skep.api.model.ProxyService;
import dev.skep.api.model.ReasonCode;
import dev.skep.api.model.Task.StatusCause;
import dev.skep.api.wire.agent.AssignedTask;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.function.LongConsumer;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests an agent whose tasks fill its disk. No manager reacts to its reports. */
class DiskEvictorTest {
  private static final Duration A_FEW_CHECKS = Duration.ofSeconds(10);

  private final SimulatedNode node = new SimulatedNode();
  private final FakeDisk disk = new FakeDisk(node.runtime);
  private final List<AssignedTask> tasks = new ArrayList<>();
  private AssignmentCache cache;
  private AssignedTask neighbor;
  private AssignedTask writer;

  @BeforeEach
  void start(@TempDir Path directory) {
    cache = AssignmentCache.inFile(directory.resolve("cache"));
    node.runtime.disk = disk;
    disk.images.add("app:1");
    restart(90);
    neighbor = assign(task(1).withService(new Id(7, 7)));
    writer = assign(task(2));
  }

  private static AssignedTask task(int number) {
    return Tasks.task(number, container -> Tasks.withFixedImage(container, "app:1"));
  }

  private void restart(int diskLimit) {
    node.settings = Agent.Settings.defaults().withDiskLimit(diskLimit);
    node.replaceAgent(cache);
    node.agent.setSpareFiles(disk::deleteCapture);
    node.agent.assign(Tasks.fullAssignment(tasks.toArray(AssignedTask[]::new)));
  }

  private AssignedTask assign(AssignedTask task) {
    tasks.add(task);
    node.agent.assign(Tasks.fullAssignment(tasks.toArray(AssignedTask[]::new)));
    node.advance(A_FEW_CHECKS);
    return task;
  }

  private void fillLayer(AssignedTask task) {
    disk.layerBytes.put(task.id(), 900L);
    node.advance(A_FEW_CHECKS);
  }

  @Test
  void writerIsEvictedAndItsReplacementsWaitLongerEachTime() {
    fillLayer(writer);

    assertThat(node.state(writer))
        .startsWith("failed: task: evicted because it filled the disk by writing at least")
        .contains("900B to its container");
    assertThat(node.status(writer).container()).isNotNull();
    assertThat(disk.layerBytes).isEmpty();
    assertThat(node.state(neighbor)).isEqualTo("running");

    AssignedTask second = assign(task(3));
    assertThat(node.status(second).cause()).isEqualTo(StatusCause.START_DELAYED);
    assertThat(node.status(second).message()).startsWith("waiting for a delay of 1 min, because");
    node.advance(Duration.ofMinutes(1));
    assertThat(node.state(second)).isEqualTo("running");

    fillLayer(second);
    assertThat(node.status(assign(task(4))).message()).startsWith("waiting for a delay of 2 min");
  }

  @Test
  void updateOrRollbackDoesNotWaitForTheBackoff() {
    fillLayer(writer);
    AssignedTask fixed = Tasks.task(3, container -> Tasks.withFixedImage(container, "app:2"));

    assertThat(node.state(assign(fixed))).isEqualTo("running");
  }

  @Test
  void writerOfAVolumeIsStoppedBeforeTheReserveIsReleasedAndWaitsForSpaceAcrossRestarts()
      throws RuntimeFailure {
    disk.volumeUsers.add(writer.id());
    disk.volumeBytes = 20;
    node.advance(A_FEW_CHECKS);
    disk.volumeBytes = 900;
    assertThat(node.agent.isEvictionPending()).isTrue();
    node.advance(A_FEW_CHECKS);

    assertThat(node.state(writer)).contains("evicted", "880B to the volume data");
    assertThat(node.agent.isEvictionPending()).isFalse();
    assertThat(disk.containers(false)).hasSize(2);

    restart(90);
    AssignedTask second = assign(task(3));
    node.advance(Duration.ofMinutes(5));
    assertThat(node.status(second).message()).startsWith("waiting for free disk space");
    assertThat(node.status(second).waitReason().orElseThrow().is(ReasonCode.DISK_FULL)).isTrue();
    assertThat(node.state(neighbor)).isEqualTo("running");

    disk.volumeBytes = 100;
    node.advance(A_FEW_CHECKS);
    assertThat(node.state(second)).isEqualTo("running");
  }

  private void fillAnonymousVolume(AssignedTask task) {
    disk.volumeName = "a".repeat(64);
    disk.volumeUsers.add(task.id());
    disk.volumeBytes = 20;
    node.advance(A_FEW_CHECKS);
    disk.volumeBytes = 900;
    node.advance(A_FEW_CHECKS);
  }

  @Test
  void disposableAnonymousVolumeIsRemovedWithTheContainer() {
    List<Mount> mounts = List.of(Mount.of(Mount.Type.VOLUME, "", "/cache", false));
    AssignedTask cached =
        assign(
            Tasks.task(
                    3,
                    it ->
                        Tasks.withFixedImage(it, "app:1")
                            .mounts(mounts)
                            .data(Map.of("/cache", Durability.DISPOSABLE)))
                .withSlotStorage(new AssignedTask.SlotStorage(List.of(), Map.of())));
    fillAnonymousVolume(cached);

    assertThat(node.state(cached)).contains("to the anonymous volume").doesNotContain("is kept");
    assertThat(disk.volumeBytes).isZero();
    assertThat(node.state(assign(task(4)))).isEqualTo("running");
  }

  @Test
  void anonymousVolumeThatMayHaveKeptDataStaysWithItsContainer() throws RuntimeFailure {
    fillAnonymousVolume(writer);

    assertThat(node.state(writer)).contains("to the anonymous volume", "the volume is kept");
    assertThat(disk.volumeBytes).isEqualTo(900);
    assertThat(disk.containers(false)).hasSize(2);
  }

  @Test
  void containerOfAWriterThatHasExitedIsRemovedAndKeepsItsOutcome() {
    node.runtime.exit(writer.id(), 0);
    fillLayer(writer);

    assertThat(disk.layerBytes).isEmpty();
    assertThat(node.state(writer)).isEqualTo("complete");
  }

  @Test
  void foreignFileEvictsNothingAndDoesNotHoldTheReserve() {
    disk.layerBytes.put(writer.id(), 600L);
    node.advance(A_FEW_CHECKS);
    disk.foreignBytes = 300;
    node.advance(DiskEvictor.CHECK_INTERVAL);

    assertThat(node.agent.isEvictionPending()).isFalse();
    node.advance(Duration.ofMinutes(1));
    assertThat(node.state(writer)).isEqualTo("running");
  }

  @Test
  void nothingIsEvictedIfTheCleanupHelps() {
    disk.logBytes = 300;
    node.advance(A_FEW_CHECKS);
    disk.layerBytes.put(writer.id(), 600L);
    node.advance(A_FEW_CHECKS);

    assertThat(node.state(writer)).isEqualTo("running");
  }

  private void everySecond(int seconds, Runnable write) {
    for (int i = 0; i < seconds && node.state(writer).equals("running"); i++) {
      write.run();
      node.advance(DiskEvictor.CHECK_INTERVAL);
    }
  }

  /** Writes in steps of 10 ms until the task has written a total or has been killed. */
  private void write(AssignedTask task, int bytesPerSecond, int total, LongConsumer file) {
    long written = 0;
    for (int step = 1; written < total && node.state(task).equals("running"); step++) {
      long next = Math.min(total, (long) bytesPerSecond * step / 100);
      file.accept(next - written);
      written = next;
      node.advance(Duration.ofMillis(10));
    }
  }

  private LongConsumer layerOf(AssignedTask task) {
    return bytes -> disk.layerBytes.merge(task.id(), bytes, Long::sum);
  }

  @ParameterizedTest
  @ValueSource(ints = {30, 100, 300, 1_000})
  void fastWriterIsEvictedInTimeForTheEngineToKillIt(int bytesPerSecond) {
    disk.volumeUsers.add(writer.id());

    write(writer, bytesPerSecond, 900, bytes -> disk.volumeBytes += bytes);

    assertThat(node.state(writer)).contains("evicted", "to the volume data");
    assertThat(node.state(neighbor)).isEqualTo("running");
    // The image takes 100 bytes, and the store's alarm is at 50 free bytes.
    long room = 850 - disk.volumeBytes;
    assertThat(room).isBetween(Math.min(bytesPerSecond * 5L / 2, 100), 150L);
  }

  @Test
  void writerThatSleepsBetweenLargeWritesIsEvictedBeforeTheDiskIsFull() {
    disk.volumeUsers.add(writer.id());
    everySecond(9, () -> disk.volumeBytes += 100);

    assertThat(node.state(writer)).contains("evicted");
    assertThat(disk.volumeBytes).isLessThan(850);
  }

  @Test
  void writersThatAreFastOnlyTogetherAreEvictedBeforeTheHardThreshold() {
    AssignedTask second = assign(task(3));
    write(
        writer,
        60,
        385,
        bytes -> {
          layerOf(writer).accept(bytes);
          layerOf(second).accept(bytes);
        });
    node.advance(A_FEW_CHECKS);

    assertThat(node.state(writer) + node.state(second)).contains("evicted");
    assertThat(node.state(neighbor)).isEqualTo("running");
  }

  @ParameterizedTest
  @CsvSource({"10000, 300", "1000, 700", "30, 730", "15, 790"})
  void burstThatFitsIsNotEvicted(int bytesPerSecond, int total) {
    write(writer, bytesPerSecond, total, layerOf(writer));
    node.advance(A_FEW_CHECKS);

    assertThat(node.state(writer)).isEqualTo("running");
  }

  @Test
  void databaseThatAllocatesItsFilesAtOnceIsNotEvicted() {
    write(writer, 1_000, 50, layerOf(writer));
    node.advance(Duration.ofMillis(200));
    layerOf(writer).accept(730);
    write(writer, 5, 20, layerOf(writer));

    assertThat(node.state(writer)).isEqualTo("running");
  }

  @Test
  void singleBurstOrSlowGrowthBeyondTheLimitIsNoReasonToEvict() {
    restart(70);
    node.advance(A_FEW_CHECKS);
    disk.layerBytes.put(writer.id(), 700L);
    node.advance(A_FEW_CHECKS);
    everySecond(20, () -> disk.layerBytes.merge(writer.id(), 2L, Long::sum));

    assertThat(node.state(writer)).isEqualTo("running");
  }

  @Test
  void taskThatGrewEarlierIsNotBlamedForFastWritesOfOthers() {
    restart(70);
    node.advance(A_FEW_CHECKS);
    disk.layerBytes.put(writer.id(), 600L);
    node.advance(A_FEW_CHECKS);
    everySecond(4, () -> disk.foreignBytes += 40);
    node.advance(A_FEW_CHECKS);

    assertThat(node.state(writer)).isEqualTo("running");
  }

  @Test
  void proxyIsNotEvicted() {
    AssignedTask proxy = assign(task(3).withServiceName(ProxyService.NAME));
    fillLayer(proxy);

    assertThat(node.state(proxy)).isEqualTo("running");
  }

  @Test
  void diskLimitOfZeroDisablesEviction() {
    restart(0);
    fillLayer(writer);

    assertThat(node.status(writer).error()).isEmpty();
    assertThat(node.agent.isEvictionPending()).isFalse();
  }

  @Test
  void captureIsDeletedOnlyWhenItsDiskReachesTheLimit() {
    disk.captureBytes = 300;
    disk.foreignBytes = 490;
    node.advance(Duration.ofMinutes(1));
    assertThat(disk.captureBytes).isEqualTo(300);

    disk.foreignBytes = 500;
    node.advance(A_FEW_CHECKS);

    assertThat(disk.captureBytes).isZero();
    assertThat(node.agent.describe().diskPressure()).isNull();
  }

  @ParameterizedTest
  @ValueSource(ints = {2, 30, 300, 1_000})
  void writerThatFitsWithoutTheCaptureIsNotEvicted(int bytesPerSecond) {
    disk.volumeUsers.add(writer.id());
    disk.captureBytes = 400;
    node.advance(A_FEW_CHECKS);

    write(
        writer,
        bytesPerSecond,
        650,
        bytes -> {
          disk.volumeBytes += bytes;
          assertThat(disk.disks().getFirst().usage().free()).isPositive();
        });
    node.advance(A_FEW_CHECKS);

    assertThat(node.state(writer)).isEqualTo("running");
  }

  @Test
  void writerThatDoesNotFitIsEvictedAfterTheCaptureIsDeleted() {
    disk.volumeUsers.add(writer.id());
    disk.captureBytes = 400;
    node.advance(A_FEW_CHECKS);

    write(writer, 100, 900, bytes -> disk.volumeBytes += bytes);

    assertThat(node.state(writer)).contains("evicted");
    assertThat(disk.captureBytes).isZero();
  }
}
