package dev.skep.server.e2e.chaos;

import static org.assertj.core.api.Assertions.assertThat;

import dev.skep.server.e2e.chaos.Check.Violation;
import dev.skep.server.e2e.chaos.Event.Disturbance;
import dev.skep.server.e2e.chaos.Event.LeftBehind;
import dev.skep.server.e2e.chaos.Event.MountRead;
import dev.skep.server.e2e.chaos.Event.MountWrite;
import dev.skep.server.e2e.chaos.Event.Status;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;

class MountCheckTest {
  private final List<Event> events = new ArrayList<>();

  private static Instant at(int second) {
    return Instant.EPOCH.plusSeconds(second);
  }

  private void write(int second, Mount mount, String id, String volume) {
    events.add(new MountWrite(at(second), mount, "node-1", id, volume));
  }

  private void read(int second, Mount mount, String... entries) {
    events.add(new MountRead(at(second), mount, "node-2", Optional.of(Set.of(entries))));
  }

  /** Runs the whole list, so that these tests fail if the check is missing from it. */
  private List<String> violations() {
    History history = new History(events);
    assertThat(SavedHistory.parse(SavedHistory.format(history))).isEqualTo(history);
    return Check.runAll(history).stream().map(Violation::message).toList();
  }

  private void assertViolation(String text) {
    assertThat(violations()).singleElement().asString().startsWith("MountCheck").contains(text);
  }

  @ParameterizedTest
  @EnumSource(names = "DISPOSABLE", mode = EnumSource.Mode.EXCLUDE)
  void everyReadHasTheEarlierWrites(Mount mount) {
    write(1, mount, "a", "v");
    read(2, mount, "a", "unacknowledged");
    write(3, mount, "b", "v");
    read(4, mount, "a", "b");
    assertThat(violations()).isEmpty();

    read(4, mount, "b");
    assertViolation(mount.label + " on node-2 lacks 1 of 2 entries");
  }

  @Test
  void disposablePathMayLoseWrites() {
    write(1, Mount.DISPOSABLE, "a", "v");
    read(2, Mount.DISPOSABLE);

    assertThat(violations()).isEmpty();
  }

  @ParameterizedTest
  @CsvSource({
    "power loss, node-3, old, true",
    "partition, node-3, old, true",
    "power loss, node-3, another, false",
    "power loss, node-4, old, false",
    "drain, node-3, old, false",
    "prune, node-3, old, false"
  })
  void statusMustNameTheVolumeAfterTheLossOfItsNode(
      String operation, String node, String named, boolean accepted) {
    write(1, Mount.IMAGE, "a", "old");
    events.add(new Disturbance(at(2), at(20), "%s (%s, 18 s)".formatted(operation, node)));
    write(15, Mount.IMAGE, "b", "new");
    read(30, Mount.IMAGE, "b");
    assertViolation("lacks 1 of 2");

    events.add(new LeftBehind(at(14), named, "node-3"));
    assertThat(violations()).hasSize(accepted ? 0 : 1);
  }

  @Test
  void nodeCanBeLostWithoutAFaultButThatExcusesOnlyItsVolume() {
    write(1, Mount.ANONYMOUS, "a", "old");
    Problem down = new Problem("node node-1: Degraded (Down)", "is down");
    events.add(new Status(at(5), at(6), "node-2", List.of(down)));
    events.add(new LeftBehind(at(5), "old", "node-1"));
    write(7, Mount.ANONYMOUS, "b", "new");
    read(10, Mount.ANONYMOUS, "b");
    assertThat(violations()).isEmpty();

    read(20, Mount.ANONYMOUS);
    assertViolation("lacks 1 of 2");
  }

  @Test
  void mountMustBeWrittenAndReadable() {
    events.add(new MountRead(at(2), Mount.RELATIVE, "", Optional.empty()));
    assertViolation("has never acknowledged a write");

    write(1, Mount.RELATIVE, "a", "v");
    assertViolation("could not be read");
  }
}
