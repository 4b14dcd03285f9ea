package dev.skep.agent.disk;

import static org.assertj.core.api.Assertions.assertThat;

import dev.skep.agent.disk.EvictionPolicy.Sample;
import dev.skep.agent.disk.EvictionPolicy.Victim;
import dev.skep.agent.runtime.ContainerHandle;
import dev.skep.agent.runtime.ImageStore.DiskUsage;
import dev.skep.agent.runtime.NodeStorage.Disk;
import dev.skep.agent.runtime.NodeStorage.Footprints;
import dev.skep.agent.runtime.NodeStorage.Size;
import dev.skep.agent.runtime.NodeStorage.TaskFootprint;
import dev.skep.api.Id;
import dev.skep.api.model.DiskPressure.Content;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.Test;

/** Tests the choice of a victim on a disk of 100 GiB. Each volume is named after its task. */
class EvictionPolicyTest {
  private static final long GIB = 1L << 30;

  private final EvictionPolicy policy = new EvictionPolicy(new DiskLimit(90), _ -> false);
  private final List<Sample> samples = new ArrayList<>();
  private final Map<String, Size> volumes = new HashMap<>();
  private final Map<String, TaskFootprint> tasks = new HashMap<>();
  private List<Content> contents = List.of(Content.values());
  private Instant now = Instant.EPOCH;
  private long usedInodes;

  private static Size gib(long count) {
    return new Size(count * GIB, 0, true);
  }

  private void task(String name, Size layer, Size log, Size volume) {
    ContainerHandle handle = new ContainerHandle(new Id(1, name.hashCode()), name, Duration.ZERO);
    tasks.put(name, new TaskFootprint(handle, true, layer, log, List.of(name)));
    volumes.put(name, volume);
  }

  private void volume(String name, long size) {
    task(name, Size.ZERO, Size.ZERO, gib(size));
  }

  private void measure(long usedGib) {
    DiskUsage usage =
        new DiskUsage(usedGib * GIB, (100 - usedGib) * GIB, usedInodes, 1_000 - usedInodes);
    samples.add(
        new Sample(
            now,
            List.of(new Disk(contents, usage)),
            new Footprints(List.copyOf(tasks.values()), volumes)));
  }

  private Optional<Victim> victim(String... excluded) {
    return policy.select(
        samples.subList(0, samples.size() - 1),
        samples.getLast(),
        task -> !List.of(excluded).contains(task.task().name()));
  }

  private Optional<String> victimName(String... excluded) {
    return victim(excluded).map(it -> it.task().name());
  }

  @Test
  void floodIsEvictedOnlyAtTheHardThresholdAndNeverTheLargeDatabaseBesideIt() {
    volume("db", 70);
    volume("flood", 0);
    measure(70);
    volume("db", 71);
    volume("flood", 27);
    measure(98);
    assertThat(victim()).isEmpty();

    volume("flood", 29);
    measure(100);
    assertThat(victim().orElseThrow().cause()).endsWith("29GiB to the volume flood");
    assertThat(victim().orElseThrow().removesContainer()).isFalse();
    assertThat(victim("flood")).isEmpty();
  }

  @Test
  void databaseThatGrewBeforeAForeignFileFilledTheDiskIsNotEvicted() {
    volume("db", 0);
    measure(5);
    volume("db", 80);
    measure(85);
    volume("db", 81);
    measure(100);

    assertThat(victim()).isEmpty();
  }

  @Test
  void growthOfAVolumeLongAgoDoesNotCount() {
    volume("db", 90);
    measure(90);
    volume("db", 98);
    measure(98);
    now = now.plus(Duration.ofDays(2));
    measure(98);
    measure(100);

    assertThat(victim()).isEmpty();
  }

  @Test
  void severalWritersAreEvictedLargestFirst() {
    measure(10);
    task("a", gib(20), Size.ZERO, Size.ZERO);
    task("b", Size.ZERO, gib(40), Size.ZERO);
    volume("c", 30);
    measure(100);

    assertThat(victim().orElseThrow().cause()).endsWith("by writing at least 40GiB to its log");
    assertThat(victim().orElseThrow().removesContainer()).isTrue();
    assertThat(victimName("b")).contains("c");
    assertThat(victimName("b", "c")).contains("a");
  }

  @Test
  void inodesCountLikeBytes() {
    volume("db", 50);
    measure(50);
    task("flood", new Size(0, 990, true), Size.ZERO, Size.ZERO);
    usedInodes = 995;
    measure(50);

    assertThat(victim().orElseThrow().cause()).endsWith("990 files to its container");
  }

  @Test
  void restoredVolumeIsNotTheWorkOfItsTask() {
    measure(10);
    volumes.put("db", gib(89));
    measure(99);
    volume("db", 89);
    measure(100);

    assertThat(victim()).isEmpty();
  }

  @Test
  void incompleteBaselineIsNoEvidenceOfGrowth() {
    task("db", Size.ZERO, Size.ZERO, new Size(GIB, 0, false));
    measure(70);
    volume("db", 60);
    measure(100);

    assertThat(victim()).isEmpty();
  }

  @Test
  void volumeOnAnotherDiskDoesNotCount() {
    contents = List.of(Content.IMAGES, Content.CONTAINERS);
    volume("db", 0);
    measure(10);
    volume("db", 90);
    measure(100);

    assertThat(victim()).isEmpty();
  }

  @Test
  void withoutABaselineOnlyContainersCountUntilAWriterTakesFreedSpace() {
    volume("flood", 60);
    measure(100);
    assertThat(victim()).isEmpty();

    volume("flood", 66);
    measure(100);
    assertThat(victimName()).contains("flood");

    samples.clear();
    task("flood", gib(60), Size.ZERO, Size.ZERO);
    measure(100);
    assertThat(victimName()).contains("flood");
  }
}
