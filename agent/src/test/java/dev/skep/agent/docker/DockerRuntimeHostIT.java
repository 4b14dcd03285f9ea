package dev.skep.agent.docker;

import static dev.skep.agent.Tasks.file;
import static dev.skep.agent.Tasks.fullAssignment;
import static dev.skep.agent.Tasks.incrementalAssignment;
import static dev.skep.agent.Tasks.payload;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import com.github.dockerjava.api.model.MountType;
import dev.skep.agent.AssignmentCache;
import dev.skep.agent.Tasks;
import dev.skep.agent.runtime.ContainerRunner;
import dev.skep.agent.runtime.RuntimeFailure;
import dev.skep.agent.runtime.VolumeStore;
import dev.skep.api.Bytes;
import dev.skep.api.model.ContainerSpec.Mount;
import dev.skep.api.model.ContainerSpecBuilder;
import dev.skep.api.value.FileArchive;
import dev.skep.api.value.TaskState;
import dev.skep.api.wire.agent.AssignedTask;
import dev.skep.api.wire.agent.AssignedVolume;
import dev.skep.api.wire.agent.SessionMessage.Payload;
import dev.skep.testbed.Engines;
import dev.skep.testbed.Host;
import dev.skep.testbed.TestBed;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;
import java.util.function.UnaryOperator;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Tests the Docker runtime in the cases that need root: restarting the engine or its host, and
 * changing the owner of files. Each test must leave no containers behind.
 */
class DockerRuntimeHostIT {
  private static final Duration TIMEOUT = Duration.ofSeconds(60);

  @TempDir static Path directory;
  @AutoClose private static TestBed bed;
  @AutoClose private static EngineUnderTest engine;
  private static Host host;
  private EngineUnderTest.RunningAgent node;

  @BeforeAll
  static void startEngine() throws IOException {
    bed =
        TestBed.builder(Path.of("target", "bed").toAbsolutePath())
            .hosts(1)
            .engines(Engines.configuredOr(Engines.INSTALLED))
            .registry(true)
            .start();
    host = bed.host(1);
    engine = new EngineUnderTest(host);
  }

  @BeforeEach
  void startNode() throws IOException {
    node = engine.start();
  }

  @AfterEach
  void cleanUpAndVerifyNoLeftovers() {
    node.agent.assign(fullAssignment());
    await().atMost(TIMEOUT).until(node.agent::isIdle);
    node.close();
    assertThat(engine.docker("ps", "-aq").orThrow().text()).isEmpty();
    assertThat(engine.taskFiles()).isEmptyDirectory();
  }

  @Test
  void mountsSecretsAndConfigsWithPermissionsUntilShutdown() throws IOException {
    AssignedTask task =
        task(
            1,
            "skep/pause:1",
            container ->
                container
                    .readOnly(true)
                    .secrets(
                        List.of(
                            file("db", "db-password", "1000", "1001", 0440),
                            file("tls", "/etc/tls/key", "0", "0", 0400)))
                    .configs(List.of(file("conf", "/etc/app.conf", "0", "0", 0444))));

    node.agent.assign(
        fullAssignment(
            List.of(payload("db", "s3cret"), payload("tls", "key\n"), payload("conf", "a = 1\n")),
            task));
    node.awaitState(task, "running");

    String list = "stat -c '%n %u %g %a' /run/secrets/db-password /etc/tls/key /etc/app.conf";
    assertThat(engine.exec(task, "sh", "-c", list))
        .isEqualTo(
            """
            /run/secrets/db-password 1000 1001 440
            /etc/tls/key 0 0 400
            /etc/app.conf 0 0 444\
            """);
    assertThat(engine.exec(task, "cat", "/run/secrets/db-password", "/etc/app.conf"))
        .isEqualTo("s3creta = 1");
    assertThat(engine.exec(task, "sh", "-c", "echo x 2>&1 >/run/secrets/db-password || true"))
        .contains("Read-only file system");
    Path files = engine.taskFiles();
    assertThat(Files.getPosixFilePermissions(files)).hasSize(3);
    assertThat(files).isNotEmptyDirectory();

    node.agent.assign(incrementalAssignment(2, task.withDesired(TaskState.SHUTDOWN)));
    node.awaitState(task, "shutdown");
    await().atMost(TIMEOUT).untilAsserted(() -> assertThat(files).isEmptyDirectory());
  }

  @Test
  void mountsProjectFilesLikeBindMounts() throws IOException {
    FileArchive tree = new FileArchive();
    tree.add(new FileArchive.Entry("", 0755, 0, 0, null));
    tree.add(new FileArchive.Entry("empty", 0755, 0, 0, null));
    tree.add(new FileArchive.Entry("run.sh", 0755, 0, 0, Bytes.utf8("#!/bin/sh\necho ran\n")));
    tree.add(new FileArchive.Entry("sub", 0700, 1000, 1000, null));
    tree.add(new FileArchive.Entry("sub/schlüssel", 0600, 1000, 1000, Bytes.utf8("key ")));
    FileArchive single = new FileArchive();
    single.add(new FileArchive.Entry("", 0644, 0, 0, Bytes.utf8("nested")));
    AssignedTask task =
        task(
            1,
            "skep/pause:1",
            container ->
                container
                    .user("1000")
                    .mounts(List.of(Mount.of(Mount.Type.TMPFS, "", "/usr/sbin/cache", false)))
                    .secrets(
                        List.of(
                            file("single", "/usr/sbin/d/a.conf", "0", "0", 0).withArchive(true),
                            file("tree", "/usr/sbin", "0", "0", 0).withArchive(true))));

    node.agent.assign(
        fullAssignment(
            List.of(
                new Payload("digest-tree", tree.encode()),
                new Payload("digest-single", single.encode())),
            task));
    node.awaitState(task, "running");

    assertThat(engine.exec(task, "sh", "-c", "cd /usr/sbin; echo *; ./run.sh; cat sub/* d/a.conf"))
        .isEqualTo("cache d empty run.sh sub\nran\nkey nested");
    assertThat(engine.exec(task, "sh", "-c", "echo x 2>&1 >/usr/sbin/sub/new || true"))
        .contains("Read-only file system");
  }

  @Test
  void restartsTasksAfterRebootWithoutManagers() throws IOException {
    AssignmentCache cache = AssignmentCache.inFile(directory.resolve("assignments"));
    AssignedTask runs = pause(1);
    AssignedTask ended = task(2, "skep/job:1", container -> container);
    node.close();
    node = engine.start(cache);
    node.agent.assign(fullAssignment(runs, ended));
    node.awaitState(runs, "running");
    node.awaitState(ended, "complete");
    String before = engine.inspect(runs, "{{.Id}}");

    node.close();
    host.killHard();
    host.boot();
    node = engine.start(cache);

    await()
        .atMost(TIMEOUT)
        .until(() -> engine.container(runs.name()).filter(id -> !id.equals(before)).isPresent());
    node.awaitState(runs, "running");
    assertThat(engine.inspect(runs, "{{.State.Running}}")).isEqualTo("true");
    assertThat(engine.inspect(ended, "{{.State.Status}} {{.RestartCount}}")).isEqualTo("exited 0");
  }

  @Test
  void protectedVolumeSurvivesPrunesAfterAPowerLossAndWithoutAnAgent() throws IOException {
    engine.docker("volume", "create", "kept").orThrow();
    engine.docker("volume", "create", "unused").orThrow();
    node.agent.assignVolumes(
        List.of(
            new AssignedVolume(
                "kept", true, null, AssignedVolume.Requirement.NONE, List.of(), "")));
    await()
        .atMost(TIMEOUT)
        .until(() -> !engine.docker("ps", "-q", "--filter=volume=kept").text().isEmpty());
    node.close();

    host.stopEngine();
    host.restartEngine();
    assertThat(pruneAndListVolumes()).as("after an engine restart").isEqualTo("kept");

    host.killHard();
    host.boot();
    assertThat(pruneAndListVolumes()).as("after a power loss").isEqualTo("kept");

    node = engine.start();
    node.agent.releaseVolumes();
    assertThat(engine.docker("images").orThrow().text()).doesNotContain(PauseImage.NAME);
    engine.docker("volume", "rm", "kept").orThrow();
  }

  /** A manager ends a backup in this way when the node has lost its power. */
  @Test
  void closingTheStoreEndsASilentCommand() throws Exception {
    String image = bed.images().reference("skep/pause:1");
    engine.docker("pull", image).orThrow();
    DockerVolumeStore store = new DockerVolumeStore("unix://" + engine.socket());
    ContainerRunner.Request request =
        new ContainerRunner.Request(
            "silent",
            "silent",
            image,
            List.of("sleep", "600"),
            Map.of(),
            List.of(),
            Bytes.EMPTY,
            Duration.ofMinutes(10));
    FutureTask<ContainerRunner.Exit> run = new FutureTask<>(() -> store.containers().run(request));
    Thread.ofVirtual().start(run);
    try {
      await()
          .atMost(Duration.ofMinutes(1))
          .until(() -> engine.docker("exec", "silent", "ls", "/run/skep/busy").succeeded());

      store.close();

      assertThatThrownBy(() -> run.get(1, TimeUnit.MINUTES))
          .hasCauseInstanceOf(RuntimeFailure.Unavailable.class);
    } finally {
      engine.docker("rm", "--force", "silent");
    }
  }

  @Test
  void agentRemovesTheHelperOfAnInterruptedStampRead() throws Exception {
    try (DockerEngine client =
        new DockerEngine("unix://" + engine.socket(), DockerEngine.Timeouts.defaults())) {
      PauseContainers manager = new PauseContainers(client);
      VolumeGuard agent = new VolumeGuard(client);
      manager.create(PauseContainers.Role.ARCHIVE, List.of(), Map.of());

      assertThat(agent.protect(Set.of(), Instant.now())).isFalse();
      assertThat(manager.list()).hasSize(1);

      assertThat(agent.protect(Set.of(), Instant.now().plus(VolumeGuard.HELPER_TIMEOUT))).isTrue();
      assertThat(manager.list()).isEmpty();
    }
  }

  @Test
  void agentDeletesOnlyTheMarkerThatAnInterruptedDeletionHasLeft() throws Exception {
    String parked = VolumeStore.PARKED_PREFIX + "c1";
    try (DockerEngine client =
        new DockerEngine("unix://" + engine.socket(), DockerEngine.Timeouts.defaults())) {
      // The copy c3 is being created, and c4 was deleted.
      engine.docker("volume", "create", "--label", VolumeListing.COPY_LABEL + "=c2", "partial");
      for (String name : List.of(parked, "skep-incomplete-c2", "skep-incomplete-c4")) {
        engine.docker("volume", "create", name).orThrow();
      }
      PauseContainers helpers = new PauseContainers(client);
      String helper =
          helpers.create(
              PauseContainers.Role.COPY,
              List.of(
                  new com.github.dockerjava.api.model.Mount()
                      .withType(MountType.VOLUME)
                      .withSource("skep-incomplete-c3")
                      .withTarget("/marker")),
              Map.of());

      new LocalVolumes(client).inventory();

      // The running agent may delete c3 as soon as its helper is gone.
      String markers = engine.docker("volume", "ls", "-q", "-f", "name=skep-incomplete").text();
      helpers.remove(helper);
      assertThat(markers.lines())
          .containsExactlyInAnyOrder(parked, "skep-incomplete-c2", "skep-incomplete-c3");
    } finally {
      engine.docker(
          "volume", "rm", "-f", parked, "partial", "skep-incomplete-c2", "skep-incomplete-c3");
    }
  }

  @Test
  void volumeIsNotProtectedWhileItsDeletionIsMarked() throws Exception {
    Set<String> volumes = Set.of("first", "deleted");
    volumes.forEach(name -> engine.docker("volume", "create", name).orThrow());
    String address = "unix://" + engine.socket();
    try (DockerEngine client = new DockerEngine(address, DockerEngine.Timeouts.defaults());
        DockerVolumeStore manager = new DockerVolumeStore(address)) {
      VolumeGuard agent = new VolumeGuard(client);
      Instant start = Instant.now();
      new VolumeGuard(client).markDeletion("deleted");

      assertThat(agent.protect(volumes, start)).isFalse();
      assertThat(containersOf("first")).isNotEmpty();
      assertThat(containersOf("deleted")).isEmpty();

      Instant expiry = Instant.now().plus(VolumeGuard.HELPER_TIMEOUT);
      assertThat(agent.protect(volumes, expiry)).isTrue();
      assertThat(containersOf("deleted")).as("after the manager has failed").isNotEmpty();

      FutureTask<Boolean> deletion =
          new FutureTask<>(() -> {
            manager.remove("deleted");
            return true;
          });
      Thread.ofVirtual().start(deletion);
      while (!deletion.isDone()) {
        try {
          agent.protect(volumes, Instant.now());
        } catch (RuntimeFailure.Rejected _) {
          // The volume was deleted during the call, which an agent repeats.
        }
      }
      deletion.get();

      assertThat(agent.protect(volumes, Instant.now())).as("no marker remains").isTrue();
      assertThat(pruneAndListVolumes()).isEqualTo("first");
      agent.removeAll();
      engine.docker("volume", "rm", "first").orThrow();
    }
  }

  @Test
  void taskWithTheLabelsOfAHelperNeitherEndsAProtectionNorHidesItsWrites() throws Exception {
    Map<String, String> labels =
        Map.of(PauseContainers.LABEL, "deletion", "dev.skep.volume", "victim");
    List<Mount> mounts = List.of(Mount.of(Mount.Type.VOLUME, "own", "/data", false));
    AssignedTask attacker =
        task(1, "skep/pause:1", container -> container.labels(labels).mounts(mounts));
    engine.docker("volume", "create", "victim").orThrow();
    node.agent.assign(fullAssignment(attacker));
    node.awaitState(attacker, "running");
    String address = "unix://" + engine.socket();
    try (DockerEngine client = new DockerEngine(address, DockerEngine.Timeouts.defaults());
        DockerVolumeStore store = new DockerVolumeStore(address)) {
      VolumeGuard guard = new VolumeGuard(client);
      try {
        assertThat(guard.protect(Set.of("victim"), Instant.now()))
            .as("no deletion is marked")
            .isTrue();
        assertThat(pruneAndListVolumes()).contains("victim");
        assertThat(store.writingTasks("own")).containsExactly(attacker.name());
        assertThat(
                new DockerVolumeLocator(address)
                    .writers(List.of(store.inspect("own").orElseThrow())))
            .hasSize(1);
      } finally {
        guard.removeAll();
      }
      assertThat(engine.exists(attacker.name())).as("the task is not removed as a helper").isTrue();
    } finally {
      node.agent.assign(fullAssignment());
      await().atMost(TIMEOUT).until(node.agent::isIdle);
      engine.docker("volume", "rm", "-f", "victim", "own");
    }
  }

  private static String containersOf(String volume) {
    return engine.docker("ps", "-aq", "--filter=volume=" + volume).orThrow().text();
  }

  private static String pruneAndListVolumes() {
    engine.docker("system", "prune", "--all", "--force", "--volumes").orThrow();
    // From version 23, the first command keeps named volumes. Earlier versions reject this one.
    engine.docker("volume", "prune", "--all", "--force");
    return engine.docker("volume", "ls", "--quiet").orThrow().text();
  }

  @Test
  void reportsEngineOutageAndResumesAfterRecovery() {
    AssignedTask before = pause(1);
    AssignedTask duringOutage = pause(2);
    node.agent.assign(fullAssignment(before));
    node.awaitState(before, "running");
    String container = engine.inspect(before, "{{.Id}} {{.State.StartedAt}}");

    host.killEngine();
    node.agent.assign(incrementalAssignment(2, duringOutage));
    await()
        .atMost(TIMEOUT)
        .until(() ->
            node.agent
                .problem()
                .equals(
                    java.util.Optional.of(
                        "engine unavailable at unix://"
                            + host.dockerSocket()
                            + ": start the Docker Engine")));
    assertThat(node.state(before)).isEqualTo("running");
    assertThat(node.agent.describe().nanoCpus()).isPositive();

    host.restartEngine();
    node.awaitState(duringOutage, "running");
    await().atMost(TIMEOUT).until(() -> node.agent.problem().isEmpty());
    assertThat(node.state(before)).isEqualTo("running");
    assertThat(engine.inspect(before, "{{.Id}} {{.State.StartedAt}}")).isEqualTo(container);
    engine.docker("kill", before.name()).orThrow();
    node.awaitState(before, "failed: task: non-zero exit (137)");
  }

  private static AssignedTask pause(int number) {
    return task(number, "skep/pause:1", container -> container);
  }

  private static AssignedTask task(
      int number, String image, UnaryOperator<ContainerSpecBuilder> settings) {
    return Tasks.task(
        number, container -> settings.apply(container.image(bed.images().reference(image))));
  }
}
