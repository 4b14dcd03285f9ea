package dev.skep.cli.command;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.util.List;
import java.util.concurrent.Phaser;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

@Timeout(value = 60, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
class DescribeCommandTest {
  @Test
  void requestsDoNotWaitForEachOtherAndKeepTheirOrder() {
    Phaser allSent = new Phaser(3);

    List<String> results =
        DescribeCommand.fetchAll(
            Stream.of("a", "b", "c"),
            service -> {
              allSent.arriveAndAwaitAdvance();
              return service;
            });

    assertThat(results).containsExactly("a", "b", "c");
  }

  @Test
  void failedRequestThrowsItsOwnException() {
    assertThatThrownBy(() -> DescribeCommand.fetchAll(Stream.of("a"), Integer::parseInt))
        .isInstanceOf(NumberFormatException.class);
  }
}
