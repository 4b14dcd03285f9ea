package dev.skep.agent.images;

import static org.assertj.core.api.Assertions.assertThat;

import dev.skep.agent.runtime.ImageStore.DiskUsage;
import dev.skep.agent.runtime.ImageStore.StoredImage;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.junit.jupiter.api.Test;

class ImageGcPlanTest {
  private static final Instant MONDAY = Instant.parse("2026-01-05T00:00:00Z");
  private static final Instant TUESDAY = Instant.parse("2026-01-06T00:00:00Z");
  private static final String ONE = "reg:5000/app:1@sha256:1";
  private static final String TWO = "docker.io/library/app:2";
  private static final Map<String, Instant> PULLED = Map.of(ONE, TUESDAY, TWO, MONDAY);

  private static final StoredImage FIRST = image("1", false, "reg:5000/app@sha256:1");
  private static final StoredImage SECOND = image("2", false, "app:2", "app@sha256:2");

  private static StoredImage image(String id, boolean inUse, String... names) {
    return new StoredImage(id, List.of(names), 100, inUse);
  }

  private static List<StoredImage> toRemove(
      Set<String> unused, long excess, StoredImage... stored) {
    return ImageGcPlan.of(PULLED, unused, List.of(stored), excess).toRemove();
  }

  @Test
  void removesLeastRecentlyUsedImagesUntilEnoughSpaceIsFreed() {
    assertThat(toRemove(PULLED.keySet(), 100, FIRST, SECOND)).containsExactly(SECOND);
    assertThat(toRemove(PULLED.keySet(), 101, FIRST, SECOND)).containsExactly(SECOND, FIRST);
    assertThat(toRemove(PULLED.keySet(), 0, FIRST, SECOND)).isEmpty();
  }

  @Test
  void keepsImagesUsedByServiceOrContainer() {
    assertThat(toRemove(Set.of(ONE), 1_000, FIRST, SECOND)).containsExactly(FIRST);
    assertThat(toRemove(Set.of(ONE), 1_000, image("1", true, "reg:5000/app@sha256:1"))).isEmpty();
  }

  @Test
  void keepsImagesPulledOrTaggedExternally() {
    StoredImage foreign = image("3", false, "theirs:1");
    StoredImage named = image("1", false, "reg:5000/app:1", "reg:5000/app@sha256:1");
    StoredImage tagged = image("2", false, "mine:1", "app:2", "app@sha256:2");
    assertThat(toRemove(PULLED.keySet(), 1_000, foreign, named, tagged)).isEmpty();
  }

  @Test
  void detectsExternallyRemovedImages() {
    assertThat(ImageGcPlan.findDeleted(PULLED.keySet(), List.of(FIRST))).containsExactly(TWO);
  }

  @Test
  void computesDiskUsageLikeDf() {
    DiskUsage disk = new DiskUsage(850, 150);
    assertThat(disk.percent()).isEqualTo(85);
    assertThat(disk.bytesOverLimit(80)).isEqualTo(50);
    assertThat(disk.bytesOverLimit(90)).isZero();
  }
}
