package dev.skep.server.rest;

import static dev.skep.server.rest.InMemoryManager.OTHER;
import static dev.skep.server.rest.InMemoryManager.SELF;
import static org.assertj.core.api.Assertions.assertThat;

import dev.skep.api.Id;
import dev.skep.api.model.Task;
import dev.skep.api.model.Volume;
import dev.skep.api.state.Samples;
import dev.skep.api.value.SlotKey;
import dev.skep.api.value.SlotVolumeName;
import dev.skep.server.leader.runtime.LeaderTaskRunner;
import dev.skep.server.leader.volume.FakeVolumeStore;
import dev.skep.server.rest.CliFixture.CliResult;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Objects;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests the commands that concern an anonymous volume, which is on node-1 at first. */
class CliAnonymousVolumesTest {
  private static final byte[] ROWS = FakeVolumeStore.archive("rows", _ -> {});

  @TempDir private Path directory;
  private CliFixture cli;
  private InMemoryManager manager;
  private LeaderTaskRunner mover;
  private String volume = "";

  @BeforeEach
  void start() {
    cli = new CliFixture(directory);
    manager = cli.manager();
    mover = manager.run(manager.moves());
    run(0, "node update --availability pause node-2");
    run(0, "service create --name=db --mount=dst=/data db:1");
    run(0, "node update --availability active node-2");
    Task task = manager.store().state().tasks().findFirst().orElseThrow();
    volume = SlotVolumeName.of("db", task.service(), task.slotKey(), task.id(), "/data").toString();
    manager.volumes(SELF).put(volume, ROWS);
    Polling.until(() -> manager.store().state().volumeByName(volume).isPresent());
  }

  @AfterEach
  void stop() {
    mover.close();
    cli.close();
  }

  private CliResult run(int code, String line) {
    CliResult result = cli.skep(line.split(" ", -1));
    assertThat(result.code()).as(result.out() + result.err()).isEqualTo(code);
    return result;
  }

  @ParameterizedTest
  @ValueSource(strings = {"node drain node-1", "node drain --move-volumes node-1"})
  void drainEndsWhenTheTaskRunsWithItsData(String command) {
    assertThat(run(0, command).out()).contains("db.1: moved to node-2");

    assertThat(manager.volumes(OTHER).get(volume)).isEqualTo(ROWS);
    assertThat(run(0, "describe volume db:/data").out()).contains(volume, "node-2");
  }

  @Test
  void newConstraintTakesTheDataAlong() {
    run(0, "service update --constraint-add node.hostname==node-2 db");

    assertThat(manager.volumes(OTHER).get(volume)).isEqualTo(ROWS);
  }

  @Test
  void removalOfTheNodeMustNameTheVolume() {
    run(0, "node drain node-1");
    run(0, "node update --availability active node-1");

    assertThat(cli.skep("node", "rm", "--force", "node-2").err())
        .contains("skep node drain node-2", "--abandon-volume " + volume);
  }

  @Test
  void namedVolumeInItsPlaceNamesTheOldData() {
    CliResult update = run(0, "service update --mount-add=src=fresh,dst=/data db");

    assertThat(update.err()).contains("remains in volume " + volume);
    assertThat(cli.skep("status").out()).contains("continued without its data in volume " + volume);
  }

  @Test
  void newServiceWithTheSameNameNamesTheOldData() {
    run(0, "service rm db");
    Polling.until(() -> manager.store().state().services().findAny().isEmpty());

    assertThat(run(0, "service create -d --name=db db:1").err())
        .contains("starts with new anonymous volumes", volume);
  }

  @Test
  void releasedVolumeMovesFromItsNodeAndNotFromAnEarlierOne() {
    run(0, "node drain node-1");
    run(0, "node update --availability active node-1");
    byte[] later = FakeVolumeStore.archive("later", _ -> {});
    run(0, "service scale db=0");
    Polling.until(() -> manager.store().state().tasks().noneMatch(Task::occupiesNode));
    manager.volumes(OTHER).put(volume, later);
    assertThat(run(1, "volume release " + volume).err()).contains("starts without", "--force");
    assertThat(run(0, "volume release --force " + volume).err())
        .contains("keeps its data on node node-2");

    assertThat(run(1, "volume move " + volume + " node-1").err())
        .contains("--replace", "from node node-2");
    run(0, "volume move --replace " + volume + " node-1");
    assertThat(manager.volumes(SELF).get(volume)).isEqualTo(later);
  }

  /** Moves the task to node-2, and leaves its volume there when that node fails. */
  private void loseSecondNode() {
    run(0, "node drain node-1");
    run(0, "node update --availability active node-1");
    manager.failNodeUntilDown(OTHER);
    Polling.until(() -> stored().isLeftBehind());
  }

  private Volume stored() {
    return manager.store().state().volumeByName(volume).orElseThrow();
  }

  @Test
  void serviceThatMountsTheOldDataWaitsUntilItIsGivenUp() {
    loseSecondNode();
    run(0, "volume rm --force --node node-1 " + volume);
    run(0, "service create -d --name=rescue --mount=src=%s,dst=/old db:1".formatted(volume));
    cli.revision();
    assertThat(run(0, "describe service rescue").out())
        .contains("node-2", "skep volume release --force " + volume);

    assertThat(run(0, "volume ls").out()).containsPattern("node-2 .*released.*rescue");

    run(1, "volume release " + volume);
    run(0, "volume release --force " + volume);

    Polling.until(() -> SELF.equals(stored().node()));
  }

  @Test
  void earlierCopyNeedsForceWhileTheLatestIsUnavailable() {
    loseSecondNode();
    assertThat(run(0, "describe volume " + volume).out())
        .contains("skep volume move " + volume + " node-1 --force");

    assertThat(run(1, "volume move " + volume + " node-1").err())
        .contains("node node-2, which is down", "is older", "--force");
    run(0, "volume move " + volume + " node-1 --force");
    assertThat(stored().node()).isEqualTo(SELF);
  }

  @Test
  void deletedVolumeIsForgotten() {
    run(0, "service scale db=0");
    Polling.until(() -> manager.store().state().tasks().noneMatch(Task::occupiesNode));
    run(0, "volume release --force " + volume);

    run(0, "volume rm --force " + volume);

    Polling.until(() -> manager.store().state().volumeByName(volume).isEmpty());
  }

  @Test
  void statusCountsTheVolumesThatItDoesNotName() {
    Id service = manager.store().state().serviceByName("db").orElseThrow().id();
    SlotKey slot = manager.store().state().tasks().findFirst().orElseThrow().slotKey();
    for (int task = 1; task <= 12; task++) {
      String name =
          SlotVolumeName.of("db", service, slot, Samples.id("t" + task), "/data").toString();
      manager.volumes(OTHER).put(name, ROWS);
    }
    cli.revision();

    assertThat(cli.skep("status").out())
        .contains("2 more anonymous volumes have stayed behind on node-2");
  }

  @Test
  void removalOfAStackNamesItsAnonymousVolumes() throws IOException {
    cli.write("shop.yml", "{name: shop, services: {db: {image: 'db:1', volumes: [/data]}}}");
    run(0, "apply -f shop.yml --wait");
    Id service = manager.store().state().serviceByName("shop_db").orElseThrow().id();
    Task task = manager.store().state().tasksOfService(service).findFirst().orElseThrow();
    String name =
        SlotVolumeName.of("shop_db", service, task.slotKey(), task.id(), "/data").toString();
    manager.volumes(Objects.requireNonNull(task.node())).put(name, ROWS);
    Polling.until(() -> manager.store().state().volumeByName(name).isPresent());

    assertThat(run(0, "stack rm shop").out()).contains("Keeping volume " + name);
  }

  @Test
  void volumeInUseCannotBeDeleted() {
    assertThat(cli.skep("volume", "rm", "--force", volume).err()).contains("in use by service db");
  }

  @ParameterizedTest
  @CsvSource({"/data: shared, cannot be shared", "data: disposable, absolute paths"})
  void impossibleDeclarationIsRejected(String declaration, String error) throws IOException {
    Path file =
        Files.writeString(
            directory.resolve("compose.yml"),
            "services: {web: {image: 'web:1', x-skep: {data: {%s}}}}".formatted(declaration));

    assertThat(cli.skep("validate", "-f", file.toString()).out()).contains("compose.yml:1", error);
  }
}
