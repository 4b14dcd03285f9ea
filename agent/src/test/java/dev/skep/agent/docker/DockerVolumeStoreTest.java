package dev.skep.agent.docker;

import static java.nio.charset.StandardCharsets.US_ASCII;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import dev.skep.agent.runtime.RuntimeFailure;
import dev.skep.api.Id;
import dev.skep.api.model.VolumeStamp;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.FutureTask;
import org.apache.commons.compress.archivers.tar.TarArchiveEntry;
import org.apache.commons.compress.archivers.tar.TarArchiveOutputStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class DockerVolumeStoreTest {
  private static final Id VOLUME = new Id(1, 2);
  private static final String NOT_FOUND = "{\"message\":\"No such container\"}";

  private FakeEngine engine;
  private DockerVolumeStore store;

  @BeforeEach
  void start(@TempDir Path directory) throws IOException {
    engine = new FakeEngine(directory.resolve("engine.sock"));
    engine.setApiVersions("1.24", "1.44");
    engine
        .stub(
            "/volumes/data",
            200,
            "{\"Name\":\"data\",\"Driver\":\"local\",\"Mountpoint\":\"/volumes/data/_data\"}")
        .stub("/images/", 200, "{}")
        .stub("/containers/create", 201, "{\"Id\":\"helper\"}");
    store = new DockerVolumeStore(engine.address());
  }

  @AfterEach
  void stop() throws IOException {
    store.close();
    engine.close();
  }

  private static String stampArchive() throws IOException {
    byte[] content = (VOLUME + " 3 bound node-1\n").getBytes(US_ASCII);
    ByteArrayOutputStream bytes = new ByteArrayOutputStream();
    try (TarArchiveOutputStream tar = new TarArchiveOutputStream(bytes)) {
      TarArchiveEntry entry = new TarArchiveEntry(StampFile.NAME);
      entry.setSize(content.length);
      tar.putArchiveEntry(entry);
      tar.write(content);
      tar.closeArchiveEntry();
    }
    return bytes.toString(US_ASCII);
  }

  @Test
  void readsTheStampAgainIfAPruneRemovedTheHelperDuringTheRead() throws Exception {
    engine
        .stubOnce("/helper/archive", 200, "")
        .stub("/archive", 200, stampArchive())
        .stub("/helper/json", 404, NOT_FOUND);

    assertThat(store.stamp("data")).contains(new VolumeStamp(VOLUME, 3, "node-1", true));
  }

  @Test
  void failsInsteadOfReportingNoStampIfEveryReadIsInterrupted() {
    engine.stub("/archive", 200, "").stub("/helper/json", 404, NOT_FOUND);

    assertThatThrownBy(() -> store.stamp("data"))
        .isInstanceOf(RuntimeFailure.Unavailable.class)
        .hasMessageContaining("a prune keeps removing its helper container");
  }

  @Test
  void reportsNoStampIfTheHelperIsIntact() throws Exception {
    engine
        .stub("/archive", 404, "{\"message\":\"Could not find the file\"}")
        .stub("/helper/json", 200, "{\"State\":{\"Status\":\"created\"}}");

    assertThat(store.stamp("data")).isEmpty();
  }

  @Test
  void removalWaitsForAGuardThatTheEngineIsStillCreatingOrRemoving() throws Exception {
    engine
        .stub("/containers/json", 200, "[]")
        .stub("DELETE /v1.44/volumes/data", 409, "{\"message\":\"volume is in use\"}");
    FutureTask<Void> removal =
        new FutureTask<>(() -> {
          store.remove("data");
          return null;
        });
    Thread.startVirtualThread(removal);
    await().during(Duration.ofSeconds(2)).until(() -> !removal.isDone());

    engine.stub("DELETE /v1.44/volumes/data", 204, "");

    removal.get();
  }

  @Test
  void logOfAStoppedTaskIsArchivedBeforeItIsRemovedWithItsVolume() throws Exception {
    engine
        .stub(
            "/containers/json",
            200,
            """
            [{"Id": "old", "Names": ["/db.1.a"], "State": "exited", "Labels": {"%s": "n", "%s": "db.1.a"}}]
            """
                .formatted(Labels.NODE, Labels.TASK_NAME))
        .stub("DELETE /v1.44/containers/old", 204, "")
        .stub("DELETE /v1.44/volumes/data", 204, "");
    Map<String, List<String>> earlierRequests = new HashMap<>();

    try (DockerVolumeStore archiving =
        new DockerVolumeStore(
            engine.address(), id -> earlierRequests.put(id, engine.takePaths()))) {
      archiving.remove("data");
    }

    assertThat(earlierRequests).containsOnlyKeys("old");
    assertThat(earlierRequests.get("old")).noneMatch(path -> path.contains("/containers/old"));
    assertThat(engine.takePaths()).anyMatch(path -> path.contains("/containers/old"));
  }

  /** The list is outdated if the disk is full, or if a prune has begun to remove the container. */
  @ParameterizedTest
  @CsvSource({"exited", "removing"})
  void containerThatHasExitedIsNoWriterAlthoughItIsListedAsRunning(String status) throws Exception {
    String task =
        """
        {"Id": "%1$s", "Names": ["/%1$s"], "State": "running", "Mounts": [{"Name": "data", "RW": true}],
         "Labels": {"%2$s": "n", "%3$s": "%1$s"}}
        """;
    engine
        .stub(
            "/containers/json",
            200,
            "[%s,%s]"
                .formatted(
                    task.formatted("db.1.old", Labels.NODE, Labels.TASK_NAME),
                    task.formatted("db.1.new", Labels.NODE, Labels.TASK_NAME)))
        .stub("/db.1.old/json", 200, "{\"State\":{\"Status\":\"%s\"}}".formatted(status))
        .stub("/db.1.new/json", 200, "{\"State\":{\"Status\":\"running\"}}");

    assertThat(store.writingTasks("data")).containsExactly("db.1.new");
    assertThat(store.runningContainers("data")).containsExactly("db.1.new");
  }

  @ParameterizedTest
  @CsvSource({"running, false", "exited, true"})
  void guardThatIsListedAsRunningIsReplacedIfItHasExited(String state, boolean replaced)
      throws Exception {
    engine
        .stub(
            "/containers/json",
            200,
            """
            [{"Id": "old", "Names": ["/skep-volume-guard-1"], "State": "running",
              "Labels": {"%s": "guard"}, "Mounts": [{"Name": "data"}]}]
            """
                .formatted(PauseContainers.LABEL))
        .stub("/old/json", 200, "{\"State\":{\"Status\":\"%s\"}}".formatted(state));

    try (DockerEngine client =
        new DockerEngine(engine.address(), DockerEngine.Timeouts.defaults())) {
      new VolumeGuard(client).protect(Set.of("data"), Instant.EPOCH);
    }

    assertThat(engine.takePaths().stream().anyMatch(path -> path.contains("/containers/create")))
        .isEqualTo(replaced);
  }

  @Test
  void standaloneContainersExcludeThoseThatSkepCreated() throws Exception {
    engine.stub("/json", 200, "{\"State\":{\"Status\":\"running\"}}");
    engine.stub(
        "/containers/json",
        200,
        """
        [{"Id": "tool", "Names": ["/tool"], "State": "running"},
         {"Names": ["/old"], "State": "exited"},
         {"Id": "backup", "Names": ["/skep-backup-1"], "State": "running"},
         {"Names": ["/skep-volume-guard-1"], "State": "running", "Labels": {"%s": "guard"}},
         {"Id": "db", "Names": ["/db.1.a"], "State": "running", "Labels": {"%s": "n", "%s": "db.1.a"}}]
        """
            .formatted(PauseContainers.LABEL, Labels.NODE, Labels.TASK_NAME));

    assertThat(store.standaloneContainers("data", false)).containsExactly("tool");
    assertThat(store.standaloneContainers("data", true)).containsExactly("tool", "old");
  }
}
