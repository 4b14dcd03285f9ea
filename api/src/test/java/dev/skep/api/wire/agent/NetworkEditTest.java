package dev.skep.api.wire.agent;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.skep.api.Id;
import dev.skep.api.model.Network;
import dev.skep.api.value.Cidr;
import dev.skep.api.value.Ipv4;
import dev.skep.api.wire.agent.NodeNetworks.Backend;
import dev.skep.api.wire.agent.NodeNetworks.Endpoint;
import dev.skep.api.wire.agent.NodeNetworks.Overlay;
import dev.skep.api.wire.agent.NodeNetworks.Service;
import dev.skep.api.wire.codec.SessionCodec;
import java.util.List;
import java.util.Random;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

class NetworkEditTest {
  private static final int LARGE_LINE_LIMIT = 1_000;

  /**
   * Returns random networks in which each possible element is present with a probability of one
   * half.
   */
  private static List<Overlay> randomNetworks(Random random) {
    return IntStream.range(0, 4)
        .filter(any -> random.nextBoolean())
        .mapToObj(number -> overlay(number, random))
        .toList();
  }

  private static Overlay overlay(int number, Random random) {
    return new Overlay(
        new Id(1, number),
        "net" + number,
        4096 + number,
        List.of(Network.Subnet.of(Cidr.parse("10.0." + number + ".0/24"))),
        address(number, 2),
        false,
        null,
        0,
        IntStream.range(3, 9)
            .filter(any -> random.nextBoolean())
            .mapToObj(last -> new Endpoint(address(number, last), "192.0.2." + random.nextInt(2)))
            .toList(),
        IntStream.range(0, 3)
            .filter(any -> random.nextBoolean())
            .mapToObj(service -> service(number, service, random))
            .toList(),
        false,
        List.of());
  }

  private static Service service(int network, int number, Random random) {
    return new Service(
        new Id(2, number),
        "service" + number,
        List.of(),
        null,
        List.of(),
        IntStream.range(0, 6)
            .filter(any -> random.nextBoolean())
            .mapToObj(slot -> backend(network, number * 10 + slot, state(random)))
            .toList());
  }

  @SuppressWarnings("EnumOrdinal") // Any state will do.
  private static Backend.State state(Random random) {
    return Backend.State.values()[random.nextInt(3)];
  }

  private static Backend backend(int network, int slot, Backend.State state) {
    return new Backend(new Id(3, slot), "task" + slot, "", address(network, 100 + slot), state, "");
  }

  private static Ipv4 address(int network, int last) {
    return Ipv4.parse("10.0." + network + "." + last);
  }

  private static List<NetworkStateLine> tasks(Backend.State... states) {
    return IntStream.range(0, states.length)
        .<NetworkStateLine>mapToObj(slot -> backend(1, slot, states[slot]))
        .toList();
  }

  @Test
  void batchedEditsAlwaysReachTargetState() {
    Random random = new Random(7);
    for (int round = 0; round < 2_000; round++) {
      List<Overlay> desired = randomNetworks(random);
      List<NetworkStateLine> known =
          NetworkStateLine.of(new NodeNetworks(0, 0, randomNetworks(random)));
      List<NetworkStateLine> target = NetworkStateLine.of(new NodeNetworks(0, 0, desired));
      int maxLines = 1 + random.nextInt(20);
      for (int part = 0; !known.equals(target); part++) {
        assertThat(part).as("parts").isLessThan(target.size() + 2);
        List<NetworkEdit> edits = NetworkEdit.diff(known, target, maxLines);
        assertThat(edits.stream().mapToInt(edit -> edit.add().size()).sum())
            .isLessThanOrEqualTo(maxLines);
        known = NetworkEdit.apply(known, edits);
      }
      assertThat(NetworkStateLine.parse(0, 0, 0, known).overlays()).isEqualTo(desired);
    }
  }

  @Test
  void changedTaskProducesSingleLineEdit() {
    Backend.State serving = Backend.State.SERVING;
    Backend.State draining = Backend.State.DRAINING;
    List<NetworkStateLine> before = tasks(serving, serving, serving, serving, serving);
    List<NetworkStateLine> after = tasks(serving, draining, serving, draining, serving);

    assertThat(NetworkEdit.diff(before, after, LARGE_LINE_LIMIT))
        .containsExactly(
            new NetworkEdit(1, 1, List.of(after.get(1))),
            new NetworkEdit(1, 1, List.of(after.get(3))));
    assertThat(NetworkEdit.diff(after, after, LARGE_LINE_LIMIT)).isEmpty();
  }

  @Test
  void rejectsEditsThatDoNotMatchLocalState() {
    List<NetworkEdit> edits = List.of(new NetworkEdit(2, Integer.MAX_VALUE, List.of()));
    assertThatThrownBy(() -> NetworkEdit.apply(tasks(Backend.State.UNAVAILABLE), edits))
        .isInstanceOf(IllegalArgumentException.class)
        .hasMessageContaining("do not match the local network state");
    assertThatThrownBy(
            () -> NetworkStateLine.parse(0, 0, 0, tasks(Backend.State.UNAVAILABLE)).overlays())
        .isInstanceOf(IllegalArgumentException.class)
        .hasMessageContaining("unexpected line");
  }

  @Test
  void roundTripsEditsThroughSessionCodec() {
    List<NetworkStateLine> lines =
        NetworkStateLine.of(new NodeNetworks(0, 0, randomNetworks(new Random(3))));
    assertThat(lines).hasSizeGreaterThan(10);
    SessionMessage message =
        new SessionMessage.Networks(
            1, 7, 4789, 7946, NetworkEdit.diff(List.of(), lines, LARGE_LINE_LIMIT));
    assertThat(SessionCodec.decode(SessionCodec.encode(message))).isEqualTo(message);
  }
}
