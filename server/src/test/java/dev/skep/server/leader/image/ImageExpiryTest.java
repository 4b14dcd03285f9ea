package dev.skep.server.leader.image;

import static dev.skep.server.leader.image.TestImage.layer;
import static org.assertj.core.api.Assertions.assertThat;

import dev.skep.api.state.Samples;
import dev.skep.api.wire.rest.LayerStoreView;
import dev.skep.api.wire.rest.LayerStoreView.Image;
import java.time.Instant;
import java.util.List;
import java.util.Random;
import java.util.Set;
import org.junit.jupiter.api.Test;

class ImageExpiryTest {
  private static final TestImage IMAGE = TestImage.of("web", layer(1, 10));
  private static final long GRACE = ImageExpiry.GRACE_PERIOD.toNanos();

  private static LayerSurvey survey(long version, long spareBytes) {
    Image record =
        new Image(IMAGE.name(), IMAGE.layers(), Instant.ofEpochSecond(version), List.of());
    LayerStoreView view = new LayerStoreView(1, spareBytes, List.of(), List.of(record), false);
    return new LayerSurvey(List.of(new LayerSurvey.Reply(Samples.node("a"), view)), List.of());
  }

  private static boolean expires(long spareBytes, Set<String> retained, long nanos) {
    LayerSurvey survey = survey(0, spareBytes);
    return !ImageExpiry.INITIAL
        .next(survey, retained, 0)
        .next(survey, retained, nanos)
        .expired()
        .isEmpty();
  }

  @Test
  void unusedImageExpiresSoonerOnANearlyFullDisk() {
    assertThat(expires(1, Set.of(), GRACE - 1)).isFalse();
    assertThat(expires(1, Set.of(), GRACE)).isTrue();
    assertThat(expires(0, Set.of(), ImageExpiry.SHORT_GRACE_PERIOD.toNanos())).isTrue();
  }

  @Test
  void imageIsKeptWhileAServiceNeedsItsContentUnderAnyName() {
    assertThat(expires(0, Set.of(IMAGE.name()), GRACE)).isFalse();
    assertThat(expires(0, Set.of(new TestImage("other", IMAGE.contents()).name()), GRACE))
        .isFalse();
  }

  @Test
  void imageExpiresOnlyAGracePeriodAfterItsLastPushOrUseAndTheLastElection() {
    Random random = new Random(1);
    ImageExpiry expiry = ImageExpiry.INITIAL;
    long version = 0;
    long protectedAt = 0;
    int removals = 0;
    for (long now = 0; now < 500 * GRACE; now += GRACE / 12) {
      int event = random.nextInt(40);
      if (event == 0) {
        // A restore also starts a new leader.
        expiry = ImageExpiry.INITIAL;
      } else if (event == 1) {
        version++;
      }
      protectedAt = event <= 2 ? now : protectedAt;
      expiry = expiry.next(survey(version, 1), event == 2 ? Set.of(IMAGE.name()) : Set.of(), now);
      if (!expiry.expired().isEmpty()) {
        assertThat(now - protectedAt).isGreaterThanOrEqualTo(GRACE);
        removals++;
      }
    }
    assertThat(removals).isPositive();
  }
}
