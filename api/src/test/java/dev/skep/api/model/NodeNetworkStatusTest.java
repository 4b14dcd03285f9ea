package dev.skep.api.model;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatNullPointerException;

import dev.skep.api.Id;
import dev.skep.api.model.NodeNetworkStatus.Attachment;
import dev.skep.api.model.NodeNetworkStatus.Condition;
import dev.skep.api.value.Ipv4;
import java.util.Collections;
import java.util.List;
import org.junit.jupiter.api.Test;

/** Tests that a node's report cannot break the managers or grow without bounds. */
class NodeNetworkStatusTest {
  private static final Attachment ATTACHMENT =
      new Attachment(new Id(0, 1), "c", Ipv4.parse("10.0.0.9"), List.of("c"), List.of());

  @Test
  @SuppressWarnings("NullAway") // A decoder passes null for a missing field.
  void rejectsMissingFields() {
    assertThatNullPointerException().isThrownBy(() -> ATTACHMENT.withNetwork(null));
    assertThatNullPointerException().isThrownBy(() -> ATTACHMENT.withAddress(null));
    assertThatNullPointerException().isThrownBy(() -> new Condition(null, "message"));
  }

  @Test
  void limitsTheNames() {
    assertThat(ATTACHMENT.withNames(Collections.nCopies(99, "c")).names()).hasSize(16);
    assertThat(ATTACHMENT.withNames(List.of("c", "x".repeat(254))).names()).containsExactly("c");
  }
}
