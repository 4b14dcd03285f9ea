package dev.skep.server.cluster.membership.manager;

import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.skep.api.Id;
import dev.skep.api.value.PushedImage;
import java.util.List;
import org.junit.jupiter.api.Test;

class LeaveCheckTest {
  private static final Id HOLDER = new Id(0, 1);

  @Test
  void onlyTheLastHolderOfAnImageMustStay() {
    PushedImage image = new PushedImage("web", "amd64", "a".repeat(64));
    LeaveCheck check = new LeaveCheck(node -> node.equals(HOLDER) ? List.of(image) : List.of());

    check.require(new Id(0, 2));
    assertThatThrownBy(() -> check.require(HOLDER))
        .hasMessageContainingAll(image.displayName(), "--force");
  }

  @Test
  void nodeStaysIfTheSearchFails() {
    LeaveCheck check =
        new LeaveCheck(_ -> {
          throw new IllegalStateException();
        });

    assertThatThrownBy(() -> check.require(HOLDER)).hasMessageContaining("cannot check");
  }
}
