package dev.skep.server.cluster.dispatcher;

import static org.assertj.core.api.Assertions.assertThat;

import dev.skep.api.Id;
import dev.skep.api.state.Samples;
import org.junit.jupiter.api.Test;

class DuplicateNodeDetectorTest {
  private static final Id NODE = Samples.id("node");
  private final DuplicateNodeDetector detector = new DuplicateNodeDetector();

  private boolean tryAdmit(String process) {
    return detector.tryAdmit(NODE, Samples.id(process));
  }

  @Test
  void admitsNodeThatRestartsAndReconnects() {
    for (int start = 0; start < 10; start++) {
      assertThat(tryAdmit("start " + start)).isTrue();
      assertThat(tryAdmit("start " + start)).isTrue();
    }
  }

  @Test
  void rejectsDuplicateWhenTwoProcessesConnectAlternately() {
    for (int round = 0; round < 2; round++) {
      assertThat(tryAdmit("original")).isTrue();
      assertThat(tryAdmit("copy")).isTrue();
    }
    assertThat(tryAdmit("original")).isTrue();
    for (int round = 0; round < 3; round++) {
      assertThat(tryAdmit("copy")).isFalse();
      assertThat(tryAdmit("original")).isTrue();
    }
    assertThat(tryAdmit("original restarted")).isTrue();
    assertThat(tryAdmit("copy")).isFalse();
  }

  @Test
  void toleratesOneLateHelloFromPreviousProcess() {
    tryAdmit("before");
    tryAdmit("after");
    tryAdmit("before");
    assertThat(tryAdmit("after")).isTrue();
    assertThat(tryAdmit("after")).isTrue();
  }

  @Test
  void admitsDuplicateAfterNodeHistoryIsCleared() {
    for (int i = 0; i < 5; i++) {
      tryAdmit("original");
      tryAdmit("copy");
    }
    assertThat(tryAdmit("copy")).isFalse();
    detector.forget(NODE);
    assertThat(tryAdmit("copy")).isTrue();
  }
}
