package dev.skep.agent;

import static org.assertj.core.api.Assertions.assertThat;

import dev.skep.agent.disk.DiskMonitor;
import dev.skep.agent.runtime.ImageStore;
import dev.skep.agent.runtime.RuntimeFailure;
import dev.skep.api.model.DiskPressure;
import dev.skep.api.model.DiskPressure.Content;
import dev.skep.api.value.ImageName;
import dev.skep.api.value.PushedImage;
import dev.skep.api.value.TaskState;
import dev.skep.api.wire.agent.AssignedTask;
import dev.skep.api.wire.agent.SessionMessage.DiskReport;
import dev.skep.api.wire.rest.DiskUsageView.Item;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests an agent on a small disk. No manager answers its queries about unused images. */
class DiskPressureTest {
  private static final DiskPressure SPACE = new DiskPressure(Content.IMAGES, false, 90);

  private final SimulatedNode node = new SimulatedNode();
  private final FakeDisk disk = new FakeDisk(node.runtime);
  private final List<AssignedTask> tasks = new ArrayList<>();

  @BeforeEach
  void start() {
    node.runtime.disk = disk;
    restart(80, 90);
  }

  private void restart(int imageLimit, int diskLimit) {
    node.settings =
        Agent.Settings.defaults().withImageGcThreshold(imageLimit).withDiskLimit(diskLimit);
    node.replaceAgent(AssignmentCache.none());
  }

  /** Replaces the running task with one of a new image. Earlier tasks keep their containers. */
  private AssignedTask release() {
    int number = tasks.size() + 1;
    AssignedTask next =
        Tasks.task(number, container -> Tasks.withFixedImage(container, "app:" + number));
    tasks.replaceAll(task -> task.withDesired(TaskState.SHUTDOWN));
    tasks.add(next);
    node.agent.assign(Tasks.fullAssignment(tasks.toArray(AssignedTask[]::new)));
    node.advance(Duration.ofSeconds(1));
    return next;
  }

  private Optional<DiskReport> reportAfterTwoChecks() {
    node.advance(DiskMonitor.CHECK_INTERVAL.multipliedBy(2));
    return AgentReports.poll(node.agent, DiskReport.class);
  }

  @Test
  void twentyReleasesDeployOnADiskThatHoldsNineImages() {
    for (int i = 0; i < 20; i++) {
      assertThat(node.state(release())).isEqualTo("running");
    }
  }

  /** Replaces all tasks with one that needs the same image each time, and returns its state. */
  private String retryLargeImage() {
    node.runtime.missingImages.add("large:1");
    AssignedTask next =
        Tasks.task(tasks.size() + 1, container -> Tasks.withFixedImage(container, "large:1"));
    tasks.add(next);
    node.agent.assign(Tasks.fullAssignment(next));
    node.advance(Duration.ofSeconds(5));
    return node.state(next);
  }

  @Test
  void imageThatDoesNotFitIsCanceledAndThenDownloadedRarely() {
    disk.volumeBytes = 600;
    disk.oversized = true;

    // These tasks start at 0 s to 235 s, and the downloads at 0 s, 60 s and 180 s.
    for (int i = 0; i < 48; i++) {
      assertThat(retryLargeImage()).contains("image large:1 does not fit on the node's disk");
      assertThat(disk.partialBytes).isZero();
    }
    assertThat(disk.downloads).hasValue(3);

    disk.oversized = false;
    assertThat(node.state(release())).isEqualTo("running");
  }

  @Test
  void imageOfAPullThatIsCanceledTooLateIsCollected() {
    disk.volumeBytes = 600;
    disk.oversized = true;
    disk.completesWhenCanceled = true;
    retryLargeImage();
    assertThat(disk.images).containsExactly("large:1");

    node.agent.assign(Tasks.fullAssignment());
    disk.volumeBytes = 850;
    node.advance(Duration.ofMinutes(1));

    assertThat(disk.images).isEmpty();
  }

  @Test
  void imageIsDownloadedAsSoonAsAForeignFileIsGone() {
    disk.volumeBytes = 950;
    assertThat(retryLargeImage()).contains("does not fit");
    assertThat(disk.downloads).hasValue(0);

    disk.volumeBytes = 850;
    assertThat(retryLargeImage()).contains("does not fit", "no space left on device");
    assertThat(retryLargeImage()).contains("does not fit", "no space left on device");
    assertThat(disk.downloads).hasValue(1);

    disk.volumeBytes = 0;
    assertThat(retryLargeImage()).isEqualTo("running");
  }

  @Test
  void downloadsAreNotLimitedWithoutADiskLimit() {
    restart(80, 0);
    disk.volumeBytes = 950;

    retryLargeImage();
    assertThat(retryLargeImage()).doesNotContain("does not fit");
    assertThat(disk.downloads).hasValue(2);
    assertThat(node.agent.imageSpace()).isEmpty();
  }

  @Test
  void pressureBeginsAtTheLimitAndEndsWellBelowIt() {
    disk.volumeBytes = 890;
    assertThat(reportAfterTwoChecks()).isEmpty();
    disk.volumeBytes = 900;
    assertThat(reportAfterTwoChecks()).contains(new DiskReport(SPACE));
    disk.volumeBytes = 860;
    assertThat(reportAfterTwoChecks()).isEmpty();
    disk.volumeBytes = 850;
    assertThat(reportAfterTwoChecks()).contains(new DiskReport(null));
    disk.usedInodes = 95;
    assertThat(reportAfterTwoChecks())
        .contains(new DiskReport(new DiskPressure(Content.IMAGES, true, 90)));
  }

  @Test
  void restartedAgentDescribesThePressureImmediately() {
    disk.volumeBytes = 950;
    restart(80, 90);
    assertThat(node.agent.describe().diskPressure()).isEqualTo(SPACE);

    restart(80, 0);
    assertThat(node.agent.describe().diskPressure()).isNull();
    assertThat(reportAfterTwoChecks()).isEmpty();
  }

  @Test
  void restartDoesNotEndThePressureAboveTheRecoveryThreshold(@TempDir Path directory) {
    AssignmentCache cache = AssignmentCache.inFile(directory.resolve("cache"));
    node.replaceAgent(cache);
    node.agent.assign(Tasks.fullAssignment());
    disk.volumeBytes = 920;
    assertThat(reportAfterTwoChecks()).contains(new DiskReport(SPACE));
    disk.volumeBytes = 880;

    node.replaceAgent(cache);

    assertThat(node.agent.describe().diskPressure()).isEqualTo(SPACE);
    assertThat(reportAfterTwoChecks()).isEmpty();
  }

  @Test
  void removesOnlyAsManyOldImagesAsNeededAndThenReportsNothing() {
    for (int i = 0; i < 4; i++) {
      release();
    }
    disk.logBytes = 50;
    disk.volumeBytes = 500;

    assertThat(reportAfterTwoChecks()).isEmpty();
    assertThat(disk.images).containsExactly("app:3", "app:4");
    assertThat(disk.logBytes).isEqualTo(50);
    assertThat(tasks)
        .extracting(node::state)
        .containsExactly("shutdown", "shutdown", "shutdown", "running");
  }

  @Test
  void deletesArchivedLogsOnlyUntilThePressureEnds() {
    disk.logBytes = 200;
    disk.volumeBytes = 750;

    assertThat(reportAfterTwoChecks()).isEmpty();
    assertThat(disk.logBytes).isEqualTo(100);
  }

  @Test
  void keepsASmallArchiveAndDeletesNoLogsForInodes() {
    disk.logBytes = 100;
    disk.usedInodes = 95;
    assertThat(reportAfterTwoChecks()).isPresent();
    assertThat(disk.logBytes).isEqualTo(100);

    disk.volumeBytes = 880;
    node.advance(DiskMonitor.RECLAIM_INTERVAL);
    assertThat(disk.logBytes).isEqualTo(10);
  }

  @Test
  void keepsASmallContainerWhileItsLogCannotBeArchived() throws RuntimeFailure {
    restart(0, 90);
    AssignedTask task = release();
    node.agent.assign(Tasks.fullAssignment(task.withDesired(TaskState.SHUTDOWN)));
    disk.foreignBytes = 900;

    assertThat(reportAfterTwoChecks()).contains(new DiskReport(SPACE));
    assertThat(disk.containers(false)).hasSize(1);
  }

  @Test
  void listsTheUsersOfScarceInodesFirst() {
    AssignedTask task = release();
    disk.layerInodes.put(task.id(), 90L);
    disk.usedInodes = 92;

    assertThat(node.agent.diskUsage().toCompletableFuture().join().largest())
        .startsWith(new Item("container", task.name(), 0, 90, "its task has not ended"));
  }

  @Test
  void keepsWhatItCannotGetAgainAndSaysWhy() {
    String pushed = new PushedImage("web", "amd64", "0".repeat(64)).toString();
    disk.withAnonymousVolume.add(release().id());
    release();
    release();
    release();
    disk.deletedFromRegistry.add("app:2");
    disk.images.addAll(List.of("theirs:1", pushed));
    disk.volumeBytes = 400;

    assertThat(reportAfterTwoChecks()).contains(new DiskReport(SPACE));
    assertThat(node.agent.diskUsage().toCompletableFuture().join().largest())
        .containsExactlyInAnyOrder(
            new Item("volume", "data", 400, "it holds data"),
            new Item("image", "app:1", 100, "a container uses it"),
            new Item("image", "app:2", 100, "its registry did not confirm that it has it"),
            new Item("image", "app:4", 100, "a container uses it"),
            new Item("image", "theirs:1", 100, "skep did not pull it, or it has another tag"),
            new Item(
                "image",
                ImageName.of(pushed).displayName(),
                100,
                "it was used recently, or a service needs it"));
  }

  @Test
  void keepsAContainerUntilTheManagersKnowThatItsTaskHasEnded() throws RuntimeFailure {
    AssignedTask task = release();
    node.runtime.exit(task.id(), 0);
    disk.volumeBytes = 850;

    assertThat(reportAfterTwoChecks()).contains(new DiskReport(SPACE));
    assertThat(disk.containers(false)).hasSize(1);

    node.agent.assign(Tasks.fullAssignment(task.withDesired(TaskState.SHUTDOWN)));
    node.advance(DiskMonitor.RECLAIM_INTERVAL);
    assertThat(disk.containers(false)).isEmpty();
    assertThat(node.state(task)).isEqualTo("complete");
  }

  @Test
  void removesAnExitedContainerThatTheEngineListsAsRunning() throws RuntimeFailure {
    AssignedTask task = release();
    node.runtime.exit(task.id(), 1);
    disk.listedAsRunning.add(task.id());
    node.agent.assign(Tasks.fullAssignment(task.withDesired(TaskState.SHUTDOWN)));
    node.advance(Duration.ofSeconds(1));
    assertThat(node.agent.diskUsage().toCompletableFuture().join().largest())
        .containsExactly(new Item("image", "app:1", 100, ""));

    disk.volumeBytes = 850;
    node.advance(DiskMonitor.RECLAIM_INTERVAL);
    assertThat(disk.containers(false)).isEmpty();
  }

  @Test
  void keepsAllImagesIfImageGarbageCollectionIsDisabled() {
    restart(0, 90);
    release();
    release();
    disk.volumeBytes = 750;

    assertThat(reportAfterTwoChecks()).contains(new DiskReport(SPACE));
    assertThat(disk.images).containsExactly("app:1", "app:2");
  }

  @Test
  void measuresTheInodesOfARealDirectory(@TempDir Path directory) {
    ImageStore.DiskUsage usage = ImageStore.DiskUsage.of(directory).orElseThrow();

    assertThat(usage.used() + usage.free()).isPositive();
    assertThat(usage.inodesPercent()).isBetween(0, 100);
  }
}
