package dev.skep.agent.transfer;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import dev.skep.agent.transfer.TransferMessage.Capture;
import dev.skep.agent.transfer.TransferMessage.CaptureDone;
import dev.skep.agent.transfer.TransferMessage.CaptureSkipped;
import dev.skep.agent.transfer.TransferMessage.CaptureSkipped.Cause;
import dev.skep.agent.transfer.TransferMessage.CaptureValidity;
import dev.skep.agent.transfer.TransferMessage.CheckCapture;
import dev.skep.agent.transfer.TransferMessage.Failure;
import dev.skep.agent.transfer.TransferMessage.Heartbeat;
import dev.skep.agent.transfer.TransferMessage.Succeeded;
import dev.skep.api.Id;
import dev.skep.api.model.VolumeStamp;
import dev.skep.api.value.CapturePurpose;
import dev.skep.api.value.StoredVolume;
import dev.skep.api.wire.agent.AssignedVolume;
import dev.skep.testbed.process.Prerequisites;
import java.io.IOException;
import java.net.UnixDomainSocketAddress;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.FileTime;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Supplier;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Requests captures of two volumes, whose writers are processes in real cgroups. */
class VolumeCapturerIT implements VolumeLocator {
  private static final Duration LONG = Duration.ofMinutes(1);
  private static final List<String> VOLUMES = List.of("a", "b");
  private static final VolumeStamp STAMP = new VolumeStamp(new Id(1, 1), 1, "host", true);

  @TempDir private Path directory;
  private TransferServer server;
  private final List<TestContainer> containers = new ArrayList<>();
  private volatile Supplier<List<VolumeWriter>> writers = List::of;
  private volatile Optional<VolumeStamp> stamp = Optional.of(STAMP);
  private long token = 5;
  private long ids;

  @BeforeEach
  void startServer() throws Exception {
    Prerequisites.ensureForCaptures();
    Shell.run(
        directory,
        """
        truncate -s 64M image; mkfs.ext4 -q image; mkdir volumes; mount image volumes
        mkdir -p volumes/a/_data volumes/b/_data; echo 1 > volumes/a/_data/file
        """);
    server =
        TransferServer.listen(
            directory.resolve("run/sock"),
            this,
            _ -> {
              throw new IOException("the test has only one node");
            },
            0);
  }

  @AfterEach
  void stopServer() throws Exception {
    server.close();
    for (TestContainer container : containers) {
      container.remove();
    }
    Shell.run(directory, "umount -l volumes");
  }

  @Override
  public Optional<StoredVolume> find(String name) {
    Path data = root().resolve(name).resolve("_data");
    return Optional.of(new StoredVolume(name, Map.of(), Map.of(), true, "", false, data.toString()))
        .filter(_ -> Files.exists(data));
  }

  @Override
  public Path root() {
    return directory.resolve("volumes");
  }

  @Override
  public Optional<VolumeStamp> stamp(String name) {
    return stamp;
  }

  @Override
  public List<VolumeWriter> writers(List<StoredVolume> volumes) {
    return writers.get();
  }

  @Test
  void capturesAllVolumesAtOneMoment() throws Exception {
    TestContainer container =
        startWriter("while :; do echo >> a/_data/log; echo >> b/_data/log; sleep 0.002; done");
    await().atMost(LONG).until(() -> Files.exists(root().resolve("b/_data/log")));

    for (int round = 0; round < 3; round++) {
      long before = Files.size(root().resolve("b/_data/log"));
      CaptureDone done = capture();

      long a = Files.size(standby("a").data().resolve("log"));
      assertThat(Files.size(standby("b").data().resolve("log")))
          .isBetween(a - 1, a)
          .isGreaterThanOrEqualTo(before);
      assertThat(done.pause()).isPositive();
      assertThat(isValid(done.id())).isTrue();
      assertThat(container.pauseGroup()).doesNotExist();
    }
  }

  @Test
  void unchangedVolumesKeepTheirCaptureWithoutAPause() throws Exception {
    startWriter("exec sleep 600");
    CaptureDone first = await().atMost(LONG).until(this::capture, done -> done.pause().isZero());

    assertThat(capture().id()).isEqualTo(first.id());

    Shell.run(root(), "chmod 600 a/_data/file");
    assertThat(capture().id()).isNotEqualTo(first.id());
    assertThat(isValid(first.id())).isFalse();
  }

  @Test
  void directWriteThatLandsAfterTheLivePassIsCaptured() throws Exception {
    Shell.run(root(), "head -c 1M /dev/zero > a/_data/table; sync -f .");
    Path table = root().resolve("a/_data/table");
    FileTime before = Files.getLastModifiedTime(table);
    // The write stays in flight for eight seconds. Reads are not throttled.
    startWriter(
        """
        device=$(mountpoint -d .)
        if [ -d /sys/fs/cgroup/blkio ]; then
          group=/sys/fs/cgroup/blkio/${0##*/}; mkdir $group; echo $$ > $group/cgroup.procs
          echo $device 8192 > $group/blkio.throttle.write_bps_device
        else
          echo +io > $0/../cgroup.subtree_control; echo $device wbps=8192 > $0/io.max
        fi
        dd if=/dev/urandom of=a/_data/table bs=64k count=1 oflag=direct conv=notrunc
        if [ -n "$group" ]; then echo $$ > $group/../cgroup.procs; rmdir $group; fi
        touch ../written; exec sleep 600
        """);
    await().atMost(LONG).until(() -> !Files.getLastModifiedTime(table).equals(before));
    Instant settled = Files.getLastModifiedTime(table).toInstant().plusSeconds(2);
    await().atMost(LONG).until(() -> Instant.now().isAfter(settled));

    // The pause begins when the write has returned.
    capture();

    await().atMost(LONG).until(() -> Files.exists(directory.resolve("written")));
    assertThat(Files.mismatch(standby("a").data().resolve("table"), table)).isEqualTo(-1);
  }

  @Test
  void pauseThatIsTooLongLeavesNoValidCapture() throws Exception {
    TestContainer container = startWriter("while :; do echo >> a/_data/log; sleep 0.01; done");
    Id previous = capture().id();
    Shell.run(root(), "echo 2 > a/_data/file");

    assertThat(call(request(Duration.ofMillis(1), false)))
        .isInstanceOfSatisfying(
            CaptureSkipped.class, it -> assertThat(it.cause()).isEqualTo(Cause.PAUSE_TOO_LONG));

    assertThat(isValid(previous)).isFalse();
    assertThat(standby("a").id()).isEmpty();
    container.awaitReleased();
    assertThat(isValid(capture().id())).isTrue();
  }

  @Test
  void processThatIsNotFrozenInvalidatesTheCapture() throws Exception {
    // Many files make each pass long enough for the process to write during it.
    Shell.run(root(), "cd a/_data; seq 500 | xargs touch");
    startWriter("while :; do echo > b/_data/log; done");
    writers = List::of;

    await().atMost(LONG).untilAsserted(() -> assertSkipped(Cause.DISTURBED));

    assertThat(standby("a").id()).isEmpty();
  }

  @Test
  void containerThatStartsTooLateToBeFrozenInvalidatesTheCapture() throws Exception {
    VolumeWriter late = new VolumeWriter("id", "late", 1, Instant.now(), Optional.empty());
    AtomicInteger calls = new AtomicInteger();
    // The node asks before the flush, before the pause, and after it.
    writers = () -> calls.getAndIncrement() < 2 ? List.of() : List.of(late);

    assertThat(assertSkipped(Cause.DISTURBED).detail()).isEqualTo("late");

    assertThat(standby("a").id()).isEmpty();
  }

  @Test
  void captureThatDoesNotFitIsDeleted() throws Exception {
    capture();
    Shell.run(root(), "fallocate -l 35M b/_data/large");

    CaptureSkipped skipped = assertSkipped(Cause.NO_SPACE);

    assertThat(skipped.volume()).isEqualTo("b");
    assertThat(skipped.detail()).contains("MiB needed");
    assertThat(standby("a").path()).doesNotExist();
    assertThat(standby("b").path()).doesNotExist();
  }

  @Test
  void capturesAreDeletedIfTheDiskIsCompletelyFull() throws Exception {
    capture();
    Shell.run(root(), "cat /dev/zero > filler || true; sync -f .; cat /dev/zero >> filler || true");
    Shell.run(root(), "touch a/_data/file");

    assertSkipped(Cause.NO_SPACE);

    assertThat(standby("a").path()).doesNotExist();
  }

  @Test
  void captureInUseGivesWayOnACompletelyFullDisk() throws Exception {
    Id id = capture().id();
    AtomicReference<Runnable> abort = new AtomicReference<>(() -> {});
    abort.set(
        server.captureLocks().read(standby("a"), id, () -> abort.getAndSet(() -> {}).run())::close);
    assertThat(server.spareFiles().delete(() -> false)).isFalse();
    assertThat(isValid(id)).isTrue();
    Shell.run(root(), "cat /dev/zero > filler || true; sync -f .; cat /dev/zero >> filler || true");

    assertThat(server.spareFiles().delete(() -> true)).isTrue();

    await().atMost(LONG).until(() -> !server.spareFiles().delete(() -> true));
    assertThat(standby("a").path()).doesNotExist();
    assertThat(standby("b").path()).doesNotExist();
    assertThat(root().resolve("a/_data/file")).exists();
  }

  @Test
  void badRequestsLeaveTheCaptureValid() throws Exception {
    Id id = capture().id();

    token--;
    assertThat(call(request(LONG, false))).isInstanceOf(Failure.class);
    token++;
    stamp = Optional.empty();
    assertSkipped(Cause.OTHER_INSTANCE);

    assertThat(isValid(id)).isTrue();
  }

  @Test
  void newCaptureAbortsAndExcludesReaders() throws Exception {
    Id id = capture().id();
    AtomicReference<Runnable> abort = new AtomicReference<>(() -> {});
    CaptureLocks.Lock reader =
        server.captureLocks().read(standby("a"), id, () -> abort.getAndSet(() -> {}).run());
    abort.set(reader::close);

    assertThat(call(request(LONG, true))).isInstanceOf(Succeeded.class);

    assertThatThrownBy(() -> server.captureLocks().read(standby("a"), id, () -> {}))
        .hasMessageContaining("no longer has capture");
  }

  @Test
  void sweeperDeletesUnwantedCapturesAfterTheGracePeriod() throws Exception {
    Id id = capture().id();
    List<AssignedVolume> onlyA =
        List.of(
            new AssignedVolume("a", true, STAMP, AssignedVolume.Requirement.STAMPED, List.of(), "")
                .withCaptures(List.of(CapturePurpose.STANDBY)));
    // A new sweeper simulates a daemon that has restarted.
    CaptureSweeper sweeper = new CaptureSweeper(server);
    long later = 2 * CaptureSweeper.GRACE_PERIOD.toNanos();

    sweeper.sweep(List.of(), 0);
    try (CaptureLocks.Lock _ = server.captureLocks().read(standby("b"), id, () -> {})) {
      sweeper.sweep(onlyA, later);
    }
    assertThat(isValid(id)).isTrue();

    sweeper.sweep(onlyA, later);
    assertThat(standby("b").path()).doesNotExist();
    sweeper.sweep(List.of(), later + 1);
    assertThat(standby("a").id()).contains(id);
    sweeper.sweep(List.of(), 2 * later);
    assertThat(standby("a").path()).doesNotExist();
    assertThat(root().resolve("a/_data/file")).exists();
  }

  private TestContainer startWriter(String script) throws IOException {
    TestContainer container =
        new TestContainer(TestContainer.hierarchies().findFirst().orElseThrow(), root(), script);
    containers.add(container);
    writers = () -> List.of(container.writer());
    return container;
  }

  private CaptureDirectory standby(String volume) {
    return CaptureDirectory.of(root().resolve(volume).resolve("_data"), CapturePurpose.STANDBY);
  }

  private Capture request(Duration maxPause, boolean prepareOnly) {
    return new Capture(
        VOLUMES,
        Map.of("a", STAMP),
        CapturePurpose.STANDBY,
        new Id(0, ++ids),
        token,
        maxPause,
        prepareOnly);
  }

  private CaptureDone capture() throws IOException {
    TransferMessage response = call(request(LONG, false));
    assertThat(response).isInstanceOf(CaptureDone.class);
    return (CaptureDone) response;
  }

  private CaptureSkipped assertSkipped(Cause cause) throws IOException {
    TransferMessage response = call(request(LONG, false));
    assertThat(response)
        .isInstanceOfSatisfying(
            CaptureSkipped.class, it -> assertThat(it.cause()).isEqualTo(cause));
    return (CaptureSkipped) response;
  }

  private boolean isValid(Id id) throws IOException {
    return ((CaptureValidity) call(new CheckCapture(VOLUMES, CapturePurpose.STANDBY, id))).valid();
  }

  private TransferMessage call(TransferMessage request) throws IOException {
    try (TransferLink link =
        TransferLink.connect(UnixDomainSocketAddress.of(directory.resolve("run/sock")))) {
      link.send(request);
      while (true) {
        TransferMessage response = link.read().message();
        if (!(response instanceof Heartbeat)) {
          return response;
        }
      }
    }
  }
}
