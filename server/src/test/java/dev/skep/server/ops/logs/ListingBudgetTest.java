package dev.skep.server.ops.logs;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

class ListingBudgetTest {
  private final ListingBudget budget = new ListingBudget(80);

  @Test
  void sessionsOfOneClientLeaveHalfForOthers() {
    assertThat(budget.shareOf("a").reserve(30)).isEqualTo(30);
    assertThat(budget.shareOf("a").reserve(30)).isEqualTo(10);
    assertThat(budget.shareOf("b").reserve(30)).isEqualTo(20);
    assertThat(budget.shareOf("a").reserve(30)).isZero();
  }

  @Test
  void releasedEntriesCanBeReservedAgain() {
    ListingBudget.Share share = budget.shareOf("a");
    share.release(share.reserve(100));

    assertThat(share.reserve(100)).isEqualTo(40);
  }
}
