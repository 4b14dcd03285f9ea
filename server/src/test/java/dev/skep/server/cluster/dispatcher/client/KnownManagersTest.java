package dev.skep.server.cluster.dispatcher.client;

import static org.assertj.core.api.Assertions.assertThat;

import dev.skep.api.Id;
import dev.skep.api.wire.agent.SessionMessage.ManagerAddress;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

class KnownManagersTest {
  private final List<List<ManagerAddress>> saved = new ArrayList<>();
  private final KnownManagers managers =
      new KnownManagers(addresses("a", "b", "c"), saved::add, new Random(1));

  @Test
  void triesAllManagersBeforeRepeating() {
    assertThat(List.of(managers.next(), managers.next(), managers.next()))
        .containsExactlyInAnyOrder("a", "b", "c");
    assertThat(List.of(managers.next(), managers.next(), managers.next()))
        .containsExactlyInAnyOrder("a", "b", "c");
  }

  @Test
  void triesPreferredManagerFirst() {
    managers.prefer("c");

    assertThat(managers.next()).isEqualTo("c");
  }

  @Test
  void triesRecentlyFailedManagerLastEvenIfPreferred() {
    managers.markFailed("b");
    managers.prefer("b");

    assertThat(List.of(managers.next(), managers.next())).containsExactlyInAnyOrder("a", "c");
    assertThat(managers.next()).isEqualTo("b");
  }

  @Test
  void failedManagerCanBePreferredAfterSuccessfulConnection() {
    managers.markFailed("b");
    managers.markConnected("b");
    managers.prefer("b");

    assertThat(managers.next()).isEqualTo("b");
  }

  @Test
  void savesAddressesOnlyWhenTheyChange() {
    managers.update(List.of());
    managers.update(addresses("a", "b", "c"));
    managers.update(addresses("a", "d"));

    assertThat(saved).containsExactly(addresses("a", "d"));
    assertThat(List.of(managers.next(), managers.next())).containsExactlyInAnyOrder("a", "d");
  }

  private static List<ManagerAddress> addresses(String... all) {
    return IntStream.range(0, all.length)
        .mapToObj(i -> new ManagerAddress(new Id(0, all[i].charAt(0)), all[i]))
        .toList();
  }
}
