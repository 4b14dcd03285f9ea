package dev.skep.store.atomix.transport;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

class UnauthenticatedConnectionsTest {
  private final List<String> evicted = new ArrayList<>();
  private final UnauthenticatedConnections<String> connections =
      new UnauthenticatedConnections<>(2, evicted::add);

  @Test
  void evictsOldestConnectionWhenLimitIsExceeded() {
    List.of("a", "b", "c").forEach(connections::add);
    assertThat(evicted).containsExactly("a");
    assertThat(connections.remove("a")).isFalse();
  }

  @Test
  void authenticatedConnectionFreesItsSlotAndIsNotEvicted() {
    List.of("a", "b").forEach(connections::add);
    assertThat(connections.remove("a")).isTrue();
    List.of("c", "d").forEach(connections::add);
    assertThat(evicted).containsExactly("b");
  }
}
