package dev.skep.agent.transfer;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.skep.agent.docker.DockerVolumeLocator;
import dev.skep.agent.docker.DockerVolumeStore;
import dev.skep.agent.runtime.RuntimeFailure;
import dev.skep.agent.runtime.VolumeStore;
import dev.skep.agent.transfer.TransferMessage.HeldRound;
import dev.skep.api.Id;
import dev.skep.api.model.Volume;
import dev.skep.api.value.StoredVolume;
import dev.skep.testbed.Engines;
import dev.skep.testbed.Host;
import dev.skep.testbed.TestBed;
import dev.skep.testbed.process.Prerequisites;
import java.io.IOException;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Proxy;
import java.net.UnixDomainSocketAddress;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Renames and reuses the volumes of a real engine, with crashes, prunes and reboots. */
@Tag("scenario")
class VolumeHandoverIT {
  private static final String IMAGE = "skep/pause:1";
  private static final Set<String> CHANGES =
      Set.of("protect", "createProtected", "createCopy", "remove", "removeIfUnchanged");

  @AutoClose private static TestBed bed;
  @AutoClose private static VolumeStore store;
  private static Host host;
  private static String address;
  private static VolumeHandover handover;

  @BeforeAll
  static void startEngine() {
    Prerequisites.ensureForTransfers();
    bed =
        TestBed.builder(Path.of("target", "bed").toAbsolutePath())
            .hosts(1)
            .engines(Engines.configuredOr(Engines.INSTALLED))
            .registry(true)
            .start();
    host = bed.host(1);
    address = "unix://" + host.dockerSocket();
    store = new DockerVolumeStore(address);
    handover = new VolumeHandover(store);
  }

  @AfterEach
  void removeVolumes() throws RuntimeFailure {
    store.remove("data");
    store.remove("diverged");
    assertThat(docker("ps", "-aq")).isEmpty();
    assertThat(volumes()).isEmpty();
  }

  @Test
  void renameKeepsTheFilesThroughACrashAtEveryStep() throws Exception {
    boolean crashed = true;
    for (int steps = 0; crashed; steps++) {
      removeVolumes();
      create("1 bound");
      store.protect("data");

      crashed = crashes(steps, crashing -> crashing.rename("data", "diverged", 2));
      prune();
      handover.rename("data", "diverged", 2);

      assertThat(volumes()).containsExactly("diverged");
      assertThat(path("diverged").resolve("file")).hasContent("rows");
    }
    assertThat(store.stamp("diverged")).isEmpty();
    assertThat(store.inspect("diverged").orElseThrow().labels())
        .isEqualTo(Map.of("stack", "shop", "dev.skep.renamed-from", "data"));
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void renameFinishesAfterACrashNextToTheMoveOfTheFiles(boolean moved) throws Exception {
    Path data = create("1 bound");
    store.createProtected(template("diverged", Map.of("dev.skep.renamed-from", "data")));
    Files.writeString(data.resolveSibling("skep-given-to"), "diverged");
    if (moved) {
      Shell.run(data.resolveSibling(""), "mv -T _data ../diverged/_data");
    }

    handover.rename("data", "diverged", 2);

    assertThat(volumes()).containsExactly("diverged");
    assertThat(path("diverged").resolve("file")).hasContent("rows");
  }

  @Test
  void standbyCopyIsSetAsideThroughACrashAtEveryStep() throws Exception {
    boolean crashed = true;
    for (int steps = 0; crashed; steps++) {
      removeVolumes();
      store.createCopy(template("data", Map.of()), "c1");
      Files.writeString(path("data").resolve("file"), "rows");

      crashed = crashes(steps, crashing -> crashing.setAside("data", "c1", "diverged"));
      prune();
      handover.setAside("data", "c1", "diverged");

      assertThat(volumes()).containsExactly("diverged");
      assertThat(path("diverged").resolve("file")).hasContent("rows");
    }
    assertThat(store.inspect("diverged").orElseThrow().incomplete()).isFalse();
  }

  /** Either the leader repeats the call, or the node's sweeper finishes it. */
  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void previousCopyBecomesARoundThroughACrashAtEveryStep(boolean swept, @TempDir Path run)
      throws Exception {
    HeldRound round = new HeldRound(new Id(0, 3), Instant.EPOCH);
    boolean crashed = true;
    for (int steps = 0; crashed; steps++) {
      removeVolumes();
      create("2 outdated");
      store.protect("data");
      // A long-running server would start a concurrent sweep.
      try (TransferServer server = listen(Files.createDirectory(run.resolve("run" + steps)))) {
        RoundDirectories directories = new RoundDirectories(server, server.budget(run), () -> {});
        VolumeHandover.Labeler labeler =
            data -> new RoundStore(data, "c1", directories).describe(round);

        crashed = crashes(steps, crashing -> crashing.createFromPrevious("data", "c1", 2, labeler));
        prune();
        LeftoverSweeper sweeper = new LeftoverSweeper(server);
        for (int i = 0; swept && i < 2; i++) {
          sweeper.sweep();
        }
        handover.createFromPrevious("data", "c1", 2, labeler);

        assertThat(volumes()).containsExactlyInAnyOrder("data", "skep-incomplete-c1");
        assertThat(path("data").resolve("file")).hasContent("rows");
        assertThat(new RoundStore(path("data"), "c1", directories).list()).containsExactly(round);
      }
    }
    StoredVolume copy = store.inspect("data").orElseThrow();
    assertThat(copy.incomplete()).isTrue();
    assertThat(copy.labels()).containsEntry("stack", "shop").containsKey(Volume.OWNER_LABEL);
    assertThat(store.stamp("data")).isEmpty();
  }

  @Test
  void parkedFilesWaitForAVolumeThatAUserHasCreatedInTheirPlace() throws Exception {
    String parked = VolumeStore.PARKED_PREFIX + "c1";
    store.createProtected(template(parked, Map.of(VolumeHandover.PARKED_LABEL, "data")));
    Files.writeString(path(parked).resolve("file"), "rows");
    docker("volume", "create", "data");

    assertThatThrownBy(() -> handover.unpark(parked)).hasMessageContaining("was re-created");
    docker("volume", "rm", "data");
    handover.unpark(parked);

    assertThat(path("data").resolve("file")).hasContent("rows");
  }

  @Test
  void volumeThatIsCurrentOrInUseIsLeftAlone() throws Exception {
    Path data = create("2 bound");
    assertThatThrownBy(() -> handover.rename("data", "diverged", 2))
        .hasMessageContaining("is the bound copy");
    assertThatThrownBy(() -> handover.createFromPrevious("data", "c1", 3, null))
        .hasMessageContaining("not an outdated copy");
    stamp(data, "3 outdated");
    assertThatThrownBy(() -> handover.createFromPrevious("data", "c1", 2, null))
        .hasMessageContaining("not an outdated copy");

    docker(
        "run",
        "-d",
        "--name=tool",
        "--network=none",
        "-v",
        "data:/data",
        bed.images().reference(IMAGE));
    for (String next : List.of("kill", "rm")) {
      assertThatThrownBy(() -> handover.rename("data", "diverged", 3))
          .hasMessageContaining("in use by container tool");
      assertThatThrownBy(() -> handover.createFromPrevious("data", "c1", 3, null))
          .hasMessageContaining("in use by container tool");
      docker(next, "tool");
    }
    docker("volume", "create", "diverged");
    assertThatThrownBy(() -> handover.rename("data", "diverged", 3))
        .hasMessageContaining("already exists");
    assertThat(data.resolve("file")).hasContent("rows");
  }

  @Test
  void volumeThatWasModifiedAfterTheSwitchoverDoesNotBecomeARound(@TempDir Path run)
      throws Exception {
    Path data = create("2 outdated");
    HeldRound round = new HeldRound(new Id(0, 3), Instant.EPOCH);
    TransferMessage request = new TransferMessage.CreateFromPrevious("data", "c1", 2, round);
    Shell.run(data, "until [ file -nt ../skep-stamp ]; do echo later > file; done");
    try (TransferServer _ = listen(run)) {
      assertThat(call(run, request))
          .isEqualTo(
              new TransferMessage.Failure("its volume data was modified after the switchover"));
      assertThat(store.inspect("data").orElseThrow().incomplete()).isFalse();
      assertThat(data.resolve("file")).hasContent("later");

      stamp(data, "2 outdated");
      assertThat(call(run, request)).isEqualTo(new TransferMessage.Succeeded());
      assertThat(call(run, new TransferMessage.ListRounds("data", "c1", 1)))
          .isEqualTo(new TransferMessage.Rounds(List.of(round)));
    }
  }

  @Test
  void promotedCopyIsUnchangedUntilItIsModified(@TempDir Path run) throws Exception {
    Path data = create("2 bound");
    stamp(data, "2 bound");
    TransferMessage request =
        new TransferMessage.CheckUnchanged("data", store.stamp("data").orElseThrow());
    try (TransferServer _ = listen(run)) {
      assertThat(call(run, request)).isEqualTo(new TransferMessage.Succeeded());

      Shell.run(data, "until [ file -nt ../skep-stamp ]; do echo later > file; done");

      assertThat(call(run, request))
          .isEqualTo(
              new TransferMessage.Failure("its volume data was modified after the failover"));
    }
  }

  private static TransferMessage call(Path directory, TransferMessage request) throws IOException {
    try (TransferLink link =
        TransferLink.connect(UnixDomainSocketAddress.of(directory.resolve("run/sock")))) {
      link.send(request);
      TransferMessage response;
      do {
        response = link.read().message();
      } while (response instanceof TransferMessage.Heartbeat);
      return response;
    }
  }

  @Test
  void standbyCopyAndRenamedVolumeSurvivePrunesAfterRestarts(@TempDir Path run) throws Exception {
    create("1 bound");
    handover.rename("data", "diverged", 2);
    store.createCopy(template("data", Map.of()), "c1");
    Shell.run(path("data"), "mkdir dir; echo rows > dir/file; sync -f .");
    try (TransferServer server = listen(run)) {
      RoundDirectories directories = new RoundDirectories(server, server.budget(run), () -> {});
      String before = directories.fingerprint(path("data")).digest();

      host.stopEngine();
      host.restartEngine();
      prune();
      host.killHard();
      host.boot();
      prune();
      handover.rename("data", "diverged", 2);

      assertThat(volumes()).containsExactlyInAnyOrder("data", "diverged", "skep-incomplete-c1");
      assertThat(directories.fingerprint(path("data")).digest()).isEqualTo(before);
      assertThat(path("diverged").resolve("file")).hasContent("rows");
    }
  }

  @Test
  void leftoversAreDeletedBySecondSweepAfterTheCopyIsBound(@TempDir Path run) throws Exception {
    store.createCopy(template("data", Map.of()), "c1");
    store.createProtected(
        template(VolumeStore.PARKED_PREFIX + "c1", Map.of(VolumeHandover.PARKED_LABEL, "data")));
    String similar = VolumeStore.PARKED_PREFIX + "stack_data";
    store.createProtected(template(similar, Map.of()));
    Path data = path("data");
    Path sibling = data.resolveSibling(RoundStore.SIBLING);
    Shell.run(data, "echo rows > file; cp -a . ../skep-round; touch ../skep-rounds.json");
    try (TransferServer server = listen(run)) {
      LeftoverSweeper sweeper = new LeftoverSweeper(server);
      sweeper.sweep();
      store.markComplete("c1");
      sweeper.sweep();
      stamp(data, "2 bound");
      sweeper.sweep();
      assertThat(sibling).isNotEmptyDirectory();

      sweeper.sweep();
    }

    assertThat(Shell.run(data, "ls .. | xargs")).isEqualTo("_data skep-stamp");
    assertThat(data.resolve("file")).hasContent("rows");
    assertThat(volumes()).containsExactlyInAnyOrder("data", similar);
    store.remove(similar);
  }

  private static TransferServer listen(Path directory) throws IOException {
    return TransferServer.listen(
        directory.resolve("run/sock"),
        new DockerVolumeLocator(address),
        _ -> {
          throw new IOException("the test has only one node");
        },
        0);
  }

  private interface Operation {
    void run(VolumeHandover handover) throws Exception;
  }

  private static final class Crash extends RuntimeException {
    private static final long serialVersionUID = 1L;
  }

  /** Ends an operation before or after one of its changes, and returns whether it had that many. */
  private static boolean crashes(int steps, Operation operation) throws Exception {
    AtomicInteger remaining = new AtomicInteger(steps);
    Object crashing =
        Proxy.newProxyInstance(
            VolumeStore.class.getClassLoader(),
            new Class<?>[] {VolumeStore.class},
            (_, method, arguments) -> {
              boolean isChange = CHANGES.contains(method.getName());
              if (isChange && remaining.getAndDecrement() == 0) {
                throw new Crash();
              }
              try {
                Object result = method.invoke(store, arguments);
                if (isChange && remaining.getAndDecrement() == 0) {
                  throw new Crash();
                }
                return result;
              } catch (InvocationTargetException e) {
                throw e.getTargetException();
              }
            });
    try {
      operation.run(new VolumeHandover((VolumeStore) crashing));
      return false;
    } catch (Crash _) {
      return true;
    }
  }

  /** Creates a complete volume as a move leaves it, and returns its data directory. */
  private static Path create(String stamp) throws Exception {
    String owner = Volume.OWNER_LABEL + "=" + new Id(0, 2);
    docker(
        "volume",
        "create",
        "--label=stack=shop",
        "--label=dev.skep.volume-copy=c0",
        "--label=" + owner,
        "data");
    Path data = path("data");
    Files.writeString(data.resolve("file"), "rows");
    stamp(data, stamp);
    return data;
  }

  private static void stamp(Path data, String stamp) throws IOException {
    Files.writeString(
        data.resolveSibling(VolumeLocator.STAMP_FILE), new Id(0, 1) + " " + stamp + " node\n");
  }

  private static StoredVolume template(String name, Map<String, String> labels) {
    return new StoredVolume(name, labels, Map.of(), true, "", false, "");
  }

  private static Path path(String volume) throws RuntimeFailure {
    return Path.of(store.inspect(volume).orElseThrow().mountpoint());
  }

  private static List<String> volumes() {
    return docker("volume", "ls", "--quiet").lines().toList();
  }

  private static void prune() {
    docker("system", "prune", "--all", "--force", "--volumes");
    // From version 23, the first command keeps named volumes. Earlier versions reject this one.
    host.docker("volume", "prune", "--all", "--force");
  }

  private static String docker(String... arguments) {
    return host.docker(arguments).orThrow().text();
  }
}
