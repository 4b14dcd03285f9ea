package dev.skep.agent.images;

import static org.assertj.core.api.Assertions.assertThat;

import dev.skep.agent.Tasks;
import dev.skep.agent.runtime.ImageStore;
import dev.skep.agent.runtime.ImageStore.StoredImage;
import dev.skep.agent.timing.AgentScheduler;
import dev.skep.agent.timing.ExecutionContext;
import dev.skep.api.value.PushedImage;
import dev.skep.api.wire.agent.AssignedTask;
import dev.skep.api.wire.agent.SessionMessage.ImageUsageRequest;
import java.time.Instant;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicReference;
import org.junit.jupiter.api.Test;

class ImageGarbageCollectorTest {
  private static final String OLD = "old:1";

  private final List<StoredImage> stored = new ArrayList<>(List.of(image(OLD), image("theirs:1")));
  private final List<AssignedTask> tasks = new ArrayList<>();
  private long used = 900;
  private boolean isDiskAccessible = true;

  private static StoredImage image(String name) {
    return new StoredImage(name, List.of(name), 200, false);
  }

  /** An image store on a 1,000-byte disk. */
  private final class FakeImageStore implements ImageStore {
    @Override
    public Optional<DiskUsage> disk() {
      return isDiskAccessible ? Optional.of(new DiskUsage(used, 1_000 - used)) : Optional.empty();
    }

    @Override
    public List<StoredImage> list() {
      return List.copyOf(stored);
    }

    @Override
    public void remove(StoredImage image) {
      stored.remove(image);
      used -= image.bytes();
    }
  }

  private ImageGarbageCollector collector(int limit) {
    AgentScheduler scheduler =
        new AgentScheduler(
            new ExecutionContext(InstantSource.system(), (when, callback) -> {}, Runnable::run));
    ImageGarbageCollector collector =
        new ImageGarbageCollector(
            new FakeImageStore(), limit, scheduler, () -> tasks, () -> {}, () -> {});
    collector.start(Map.of(OLD, Instant.EPOCH));
    return collector;
  }

  private void pull(ImageGarbageCollector collector, String image) {
    stored.add(image(image));
    collector.pulled(image);
  }

  @Test
  void removesConfirmedUnusedImageAboveDiskThreshold() {
    ImageGarbageCollector collector = collector(80);
    pull(collector, "new:1");
    assertThat(collector.pollQuery())
        .as("least recently used image first")
        .contains(new ImageUsageRequest(List.of(OLD, "new:1")));
    assertThat(collector.pollQuery()).as("the query is sent only once").isEmpty();

    collector.onUnusedImages(List.of());
    assertThat(stored).hasSize(3);
    collector.onUnusedImages(List.of(OLD));

    assertThat(stored).containsExactly(image("theirs:1"), image("new:1"));
    assertThat(collector.pulled())
        .as("removed images are no longer tracked")
        .containsOnlyKeys("new:1");
    assertThat(used).isEqualTo(700);
  }

  @Test
  void sendsNoQueryBelowThresholdOrWhenDisabled() {
    ImageGarbageCollector belowThreshold = collector(95);
    pull(belowThreshold, "new:1");
    assertThat(belowThreshold.pollQuery()).isEmpty();
    ImageGarbageCollector disabled = collector(0);
    pull(disabled, "new:1");
    assertThat(disabled.pollQuery()).isEmpty();
    assertThat(disabled.pulled())
        .as("images are still tracked because the threshold may change")
        .containsKeys("new:1", OLD);
  }

  @Test
  void excludesImagesOfLocalTasksFromQuery() {
    AssignedTask task = Tasks.task(1);
    tasks.add(task);
    ImageGarbageCollector collector = collector(80);
    pull(collector, task.spec().container().image());
    assertThat(collector.pollQuery()).contains(new ImageUsageRequest(List.of(OLD)));
  }

  @Test
  void stopsTrackingExternallyRemovedImageRegardlessOfDiskUsage() {
    ImageGarbageCollector collector = collector(95);
    stored.removeIf(image -> image.id().equals(OLD));
    pull(collector, "new:1");
    assertThat(collector.pulled()).containsOnlyKeys("new:1");
  }

  @Test
  void sendsNoQueryWhenDiskIsInaccessible() {
    isDiskAccessible = false;
    ImageGarbageCollector collector = collector(80);
    pull(collector, "new:1");
    assertThat(collector.pollQuery()).isEmpty();
  }

  @Test
  void pushedImageExpiresEarlyWhileTheNodeNeedsSpace() throws Exception {
    String name = new PushedImage("web", "amd64", "0".repeat(64)).toString();
    stored.add(new StoredImage(name, List.of(name), 0, false));
    PushedImageExpiry expiry = new PushedImageExpiry(new FakeImageStore());
    expiry.onSpaceNeeded(Instant.EPOCH);
    assertThat(expiry.expired(Instant.EPOCH)).isEmpty();

    Instant later = Instant.EPOCH.plus(PushedImageExpiry.SHORT_GRACE_PERIOD);
    assertThat(expiry.expired(later)).isEmpty();
    expiry.onSpaceNeeded(later);
    assertThat(expiry.expired(later)).containsExactly(name);
  }

  @Test
  void removesPushedImageOnlyIfExpiredAndConfirmedUnused() {
    String name = new PushedImage("web", "amd64", "0".repeat(64)).toString();
    stored.add(new StoredImage(name, List.of(name), 0, false));
    used = 0;
    AtomicReference<Instant> now = new AtomicReference<>(Instant.EPOCH);
    AgentScheduler scheduler =
        new AgentScheduler(
            new ExecutionContext(
                () -> Objects.requireNonNull(now.get()), (_, _) -> {}, Runnable::run));
    ImageGarbageCollector collector =
        new ImageGarbageCollector(
            new FakeImageStore(), 80, scheduler, () -> tasks, () -> {}, () -> {});
    collector.pulled(OLD);
    assertThat(collector.pollQuery()).isEmpty();

    now.set(Instant.EPOCH.plus(PushedImageExpiry.GRACE_PERIOD));
    collector.pulled(OLD);
    assertThat(collector.pollQuery()).contains(new ImageUsageRequest(List.of(name)));
    collector.onUnusedImages(List.of());
    assertThat(stored).hasSize(3);
    collector.onUnusedImages(List.of(name));
    assertThat(stored).containsExactly(image(OLD), image("theirs:1"));
  }
}
