package dev.skep.api.util;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.util.concurrent.CompletionException;
import java.util.concurrent.ExecutionException;
import org.junit.jupiter.api.Test;

class FuturesTest {
  @Test
  void unwrapRemovesOnlyTheWrappersOfFutures() {
    Exception failure = new IllegalStateException(new IOException());
    assertThat(Futures.unwrap(new ExecutionException(new CompletionException(failure))))
        .isSameAs(failure);
  }

  @Test
  void unwrapKeepsAWrapperWithoutACause() {
    Exception wrapper = new CompletionException("no cause", null);
    assertThat(Futures.unwrap(wrapper)).isSameAs(wrapper);
  }
}
