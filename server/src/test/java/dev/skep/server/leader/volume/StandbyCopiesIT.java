package dev.skep.server.leader.volume;

import static dev.skep.server.leader.volume.FileScripts.DESCRIBE;
import static dev.skep.server.leader.volume.FileScripts.MUTATE;
import static dev.skep.server.leader.volume.FileScripts.python;
import static dev.skep.server.leader.volume.FileScripts.shell;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.catchThrowable;
import static org.awaitility.Awaitility.await;

import dev.skep.agent.transfer.TransferServer;
import dev.skep.agent.transfer.VolumeLocator;
import dev.skep.agent.transfer.VolumeWriter;
import dev.skep.api.Id;
import dev.skep.api.model.ReasonCode;
import dev.skep.api.value.CapturePurpose;
import dev.skep.api.value.StoredVolume;
import dev.skep.server.cluster.data.InMemoryDataConnections;
import dev.skep.server.leader.volume.StandbyCopies.Round;
import dev.skep.server.leader.volume.StandbyCopies.Target;
import dev.skep.server.leader.volume.VolumeTransfer.Pass;
import dev.skep.server.leader.volume.VolumeTransfer.Request;
import dev.skep.server.leader.volume.VolumeTransfer.Result;
import dev.skep.testbed.process.Prerequisites;
import java.io.IOException;
import java.net.SocketAddress;
import java.net.UnixDomainSocketAddress;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Sends rounds between two transfer servers with the host's rsync, and promotes them. */
@Tag("scenario")
class StandbyCopiesIT {
  private static final Id SOURCE = new Id(0, 1);
  private static final Target TARGET = new Target(new Id(0, 2), "data", "c1", 1);
  private static final Duration TIMEOUT = Duration.ofMinutes(2);
  private static final long MIB = 1 << 20;

  /** Changes a page of the file {@code table}. The placeholder is its number. */
  private static final String WRITE_PAGE =
      "dd if=/dev/urandom of=table bs=8k count=1 conv=notrunc seek=%d";

  /** Changes large files in the ways that a redo log expresses. The placeholder is the seed. */
  private static final String MUTATE_BLOCKS =
      """
      import ctypes, os, random
      r = random.Random(%d)
      def size(): return r.choice([1, 4096, 8192, 9000, 200000])
      def at(): return r.randrange(100) * r.choice([4096, 5001])
      def allocate(mode): ctypes.CDLL(None).fallocate(f, mode, ctypes.c_long(at()), ctypes.c_long(size()))
      for _ in range(20):
          f = os.open('large' + r.choice('123'), os.O_RDWR | os.O_CREAT)
          r.choice(3 * [lambda: os.pwrite(f, r.randbytes(size()), at())] + [
              lambda: os.ftruncate(f, at()), lambda: allocate(0), lambda: allocate(3)])()
      """;

  @TempDir private Path directory;
  private final List<AutoCloseable> resources = new ArrayList<>();
  private final InMemoryDataConnections connections = new InMemoryDataConnections();
  private final InterceptingConnector connector = new InterceptingConnector(connections);
  private final Map<String, TransferServer> servers = new HashMap<>();

  /** The description of the files of each capture. */
  private final Map<Round, String> contents = new HashMap<>();

  private volatile List<VolumeWriter> copyWriters = List.of();
  private boolean relayed;
  private Path original;
  private Path copy;
  private RsyncTransfer transfer;
  private StandbyCopies copies;

  @BeforeAll
  static void installTools() {
    Prerequisites.ensureForCaptures();
    Prerequisites.ensureForDisks();
  }

  @BeforeEach
  void startServers() throws IOException {
    original = Files.createDirectories(directory.resolve("source/data/_data"));
    copy = Files.createDirectories(directory.resolve("target/data/_data"));
    Map<Id, SocketAddress> addresses =
        Map.of(SOURCE, listen("a", original, ""), TARGET.node(), listen("b", copy, TARGET.copy()));
    transfer =
        new RsyncTransfer(
            node -> CompletableFuture.completedStage(addresses.get(node)),
            node -> node.equals(SOURCE) ? "a" : "b",
            (term, _) -> term,
            (first, second) -> relayed ? Optional.empty() : connections.issue(first, second));
    copies = new RsyncStandbyCopies(transfer);
  }

  private SocketAddress listen(String node, Path data, String id) throws IOException {
    Path socket = directory.resolve(node).resolve("sock");
    VolumeLocator volumes =
        new VolumeLocator() {
          @Override
          public Optional<StoredVolume> find(String name) {
            return Optional.of(
                new StoredVolume(
                    name, Map.of(), Map.of(), true, id, !id.isEmpty(), data.toString()));
          }

          @Override
          public List<VolumeWriter> writers(List<StoredVolume> volumes) {
            return id.isEmpty() ? List.of() : copyWriters;
          }

          @Override
          public Path root() {
            return data.resolve("../..").normalize();
          }
        };
    TransferServer server = TransferServer.listen(socket, volumes, connector, 0);
    resources.add(server);
    servers.put(node, server);
    return UnixDomainSocketAddress.of(socket);
  }

  @AfterEach
  void stopServers() throws Exception {
    for (AutoCloseable resource : resources.reversed()) {
      resource.close();
    }
  }

  @Test
  void copyHoldsTheKeptRoundAndTheNewOneThroughRandomChanges() throws Exception {
    Round kept = capture("touch first");
    send(kept, kept);
    for (int seed = 0; seed < 8; seed++) {
      python(original, MUTATE.formatted(seed));
      Round next = capture("true");
      send(next, kept);

      assertThat(copies.rounds(TARGET)).containsExactly(next, kept);
      assertPromotes(kept);
      if (seed % 2 == 0) {
        assertPromotes(next);
      }
      // The leader fails to commit every third round.
      kept = seed % 3 == 2 ? kept : next;
    }
  }

  @Test
  void spareStateGivesWayOnceTheLaterRoundIsCommitted() throws Exception {
    Round first = capture("echo 1 > file");
    send(first, first);
    Round second = capture("echo 2 > file");
    send(second, first);
    deleteSpareFiles();
    assertThat(copies.rounds(TARGET)).containsExactly(second, first);

    copies.reportCommit(TARGET, second.capture());
    deleteSpareFiles();
    assertThat(copies.rounds(TARGET)).containsExactly(second);

    Round third = capture("echo 3 > file");
    send(third, second);
    assertPromotes(second);
    assertPromotes(third);
  }

  @Test
  void copyOfAMoveGivesWayUntilItIsVerified() throws Exception {
    shell(original, "mkdir dir; echo 1 > dir/file");
    for (VolumeTransfer.Pass pass : VolumeTransfer.Pass.values()) {
      transfer.copy(
          new VolumeTransfer.Request("data", SOURCE, TARGET.node(), TARGET.copy(), 1, pass, 0),
          _ -> {});

      deleteSpareFiles();

      assertThat(copy).isDirectory();
      assertThat(Files.exists(copy.resolve("dir/file")))
          .isEqualTo(pass == VolumeTransfer.Pass.FINAL);
    }
  }

  private void deleteSpareFiles() {
    TransferServer target = Objects.requireNonNull(servers.get("b"));
    await().atMost(TIMEOUT).until(() -> !target.spareFiles().delete(() -> true));
  }

  @ParameterizedTest
  @ValueSource(strings = {"ext4", "xfs"})
  void bothDirectoriesEqualTheirCapturesThroughRandomChanges(String fileSystem) throws Exception {
    mountSource(fileSystem);
    Round kept = roundWithLog("head -c 1M /dev/urandom | tee large1 large2 large3 > table");
    int logs = 0;
    int rounds = Integer.getInteger("skep.standby.rounds", 9);
    for (int seed = 0; seed < rounds; seed++) {
      python(original, MUTATE_BLOCKS.formatted(seed));
      switch (seed % 3) {
        case 0 -> capture("true");
        case 1 -> new NodeCaptures(transfer).prepare(captureRequest());
        default -> python(original, MUTATE.formatted(seed));
      }
      python(original, MUTATE_BLOCKS.formatted(rounds + seed));
      kept = round("true", kept);
      logs += redoLog().toFile().length() > 8192 ? 1 : 0;
    }
    assertThat(logs).isGreaterThan(rounds / 3);
  }

  @ParameterizedTest
  @CsvSource({"ext4, 300", "xfs, 12"})
  void roundReadsAndSendsOnlyWhatHasChanged(String fileSystem, int scannedMib) throws Exception {
    mountSource(fileSystem);
    shell(original, "for n in table wal index; do head -c 16M /dev/urandom > $n; done; touch old");
    // A capture recognizes a renamed file only if its ctime was settled.
    Instant settled = Instant.now().plusSeconds(2);
    await().atMost(TIMEOUT).until(() -> Instant.now().isAfter(settled));
    Round kept = roundWithLog("true");
    capture(WRITE_PAGE.formatted(500));

    for (String script :
        List.of(
            "mv wal recycled; rm old; echo 1 > new; seq 9999 >> table; truncate -s -1000001 index",
            "chmod 600 index; fallocate -p -l 1M recycled; " + WRITE_PAGE.formatted(900))) {
      shell(original, script);
      long start = readBytes();
      new NodeCaptures(transfer).capture(captureRequest());
      assertThat(readBytes() - start).isLessThan(scannedMib * MIB);
      Round next = capture("true");
      start = readBytes();

      assertThat(send(next, kept).sentBytes()).isLessThan(100_000);

      assertThat(readBytes() - start).isLessThan(8 * MIB);
      assertHolds(next, kept);
      kept = next;
    }
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "truncate -s 5000 target/data/skep-round-mirror/redo",
        "echo wrong | dd of=target/data/skep-round-mirror/redo bs=1 seek=5000 conv=notrunc",
        "truncate -s 20 target/data/skep-round-mirror/redo.index",
        "echo changed 1<> target/data/skep-round/table",
        "echo changed 1<> source/data/skep-capture-standby/data/table",
        "rm source/data/skep-capture-standby/mirror/changes target/data/skep-round-mirror/redo*"
      })
  void filesAreComparedIfTheirRecordedChangesAreUnusable(String damage) throws Exception {
    Round kept = roundWithLog("head -c 2M /dev/urandom > table");

    shell(directory, damage);
    Round next = capture("echo changed 1<> table; " + WRITE_PAGE.formatted(9));

    assertThat(send(next, kept).sentBytes()).isLessThan(64 * 1024);
    assertHolds(next, kept);
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void wrongOrTruncatedBlockFailsOnlyItsRound(boolean truncated) throws Exception {
    Round kept = roundWithLog("head -c 1M /dev/urandom > table");
    Round next = capture(WRITE_PAGE.formatted(9));
    connector.intercept((frame, to) -> {
      int length = frame.length;
      if (length > 8192 && truncated) {
        length = 5000;
        ByteBuffer.wrap(frame).putInt(1, length - 5);
      } else if (length > 8192) {
        frame[5000] ^= 1;
      }
      to.output().write(frame, 0, length);
    });

    assertThatThrownBy(() -> send(next, kept)).hasMessageContaining("the redo log is damaged");

    assertThat(copies.rounds(TARGET)).containsExactly(kept);
    connector.reset();
    send(next, kept);
    assertHolds(next, kept);
  }

  @Test
  void weeklyVerificationRepairsADifferenceInBothDirectories() throws Exception {
    Round kept = roundWithLog("head -c 1M /dev/urandom > table");
    // The checkpoint hides this change of the capture, so both directories are wrong.
    String version = "find ../skep-capture-standby/data/table -printf %i@%C@";
    String before = shell(original, version);
    Round wrong = capture("touch -r table ../time; echo new 1<> table; touch -r ../time table");
    shell(
        copy,
        "sed -zi s/%s/%s/ ../skep-transfer/checkpoint".formatted(before, shell(original, version)));
    send(wrong, kept);
    assertThat(python(copy, DESCRIBE)).isNotEqualTo(contents.get(wrong));

    shell(copy, "touch -d '7 days ago' ../skep-transfer/verified");
    Round repaired = capture("touch other");
    send(repaired, wrong);

    round(WRITE_PAGE.formatted(9), repaired);
  }

  @Test
  void copyThatAContainerCanWriteToIsCompared() throws Exception {
    Round kept = roundWithLog("head -c 1M /dev/urandom > table");
    copyWriters = List.of(new VolumeWriter("id", "writer", 1, Instant.EPOCH, Optional.empty()));

    round(WRITE_PAGE.formatted(9), kept);

    assertThat(redoLog()).doesNotExist();
  }

  @Test
  void roundThroughTheLeaderComparesTheFilesAsEarlierVersionsDo() throws Exception {
    Round kept = roundWithLog("head -c 1M /dev/urandom > table");

    relayed = true;
    kept = round(WRITE_PAGE.formatted(2), kept);
    assertThat(redoLog()).doesNotExist();

    relayed = false;
    round(WRITE_PAGE.formatted(3), kept);
    assertThat(Files.size(redoLog())).isBetween(8192L, 9000L);
  }

  @Test
  void redoLogNeedsNoSpaceBeyondTwoCopies() throws Exception {
    mount("-t tmpfs -o size=16m tmpfs");
    Round kept = roundWithLog("head -c 6M /dev/urandom > table");

    kept = round("head -c 6M /dev/urandom 1<> table", kept);
    kept = round("head -c 1500k /dev/urandom 1<> table", kept);
    assertThat(Files.size(redoLog())).isGreaterThan(MIB);
    round("head -c 1500k /dev/urandom >> table", kept);
  }

  @Test
  void copyKeepsItsNewestRoundIfItLacksTheRequestedOne() throws Exception {
    Round unknown = capture("echo 0 > file");
    List<Round> sent = new ArrayList<>();
    for (int i = 1; i <= 3; i++) {
      sent.addFirst(capture("echo %d > file".formatted(i)));
      send(sent.getFirst(), unknown);
    }
    assertThat(copies.rounds(TARGET)).isEqualTo(sent.subList(0, 2));

    assertThatThrownBy(() -> send(unknown, unknown)).hasMessageContaining("no longer has capture");
    assertThatThrownBy(() -> copies.promote(TARGET, unknown.capture()))
        .hasMessageContaining("does not hold round");
    assertThat(copies.rounds(TARGET)).isEqualTo(sent.subList(0, 2));
    assertThat(copies.rounds(new Target(TARGET.node(), "data", "c2", 1))).isEmpty();
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "touch -r dir/file ../time; echo 3 > dir/file; touch -r ../time dir/file",
        "rm dir/file",
        "touch new",
        "chmod 700 .",
        "mv dir other"
      })
  void modifiedRoundIsNeitherListedNorPromotedNorKept(String change) throws Exception {
    Round first = capture("mkdir dir; echo 1 > dir/file");
    send(first, first);
    Round second = capture("echo 2 > dir/file");
    send(second, first);

    shell(copy, change);

    assertThat(copies.rounds(TARGET)).containsExactly(first);
    assertThatThrownBy(() -> copies.promote(TARGET, second.capture()))
        .hasMessageContaining("was changed after round");
    Round third = capture("touch third");
    send(third, second);
    assertThat(copies.rounds(TARGET)).containsExactly(third, first);
    assertPromotes(third);
  }

  @Test
  void fileThatChangesAfterItsChecksumFailsTheRound() throws Exception {
    // A sparse file is in a later batch.
    Round round = capture("echo 1 > file; head -c 64M /dev/urandom > z; truncate -s 99M z");
    FutureTask<String> change =
        new FutureTask<>(
            () -> shell(copy, "touch -r file ../time; echo 2 > file; touch -r ../time file"));
    connector.beforeEachWrite(() -> {
      if (Files.exists(copy.resolve("z"))) {
        change.run();
      }
    });

    assertThatThrownBy(() -> copies.send(SOURCE, TARGET, round, Optional.empty(), _ -> {}))
        .hasMessageContaining("another process is changing the standby copy");
    assertThat(copies.rounds(TARGET)).isEmpty();
  }

  @Test
  void promotionStopsAMoveThatHasKeptTheRound() throws Exception {
    Round first = capture("echo 1 > file");
    send(first, first);
    Round uncommitted = capture("echo 2 > file");
    send(uncommitted, first);
    shell(original, "head -c 16M /dev/urandom > big");
    AtomicLong done = new AtomicLong();
    FutureTask<Result> move =
        new FutureTask<>(
            () -> transfer.copy(move(Pass.LIVE, MIB / 8, first), it -> done.set(it.doneBytes())));
    Thread.startVirtualThread(move);
    await().atMost(TIMEOUT).until(() -> done.get() > 1_000);
    assertThat(copies.rounds(TARGET)).containsExactly(first);

    copies.promote(new Target(TARGET.node(), "data", "c1", 2), first.capture());

    assertThatThrownBy(move::get).hasCauseInstanceOf(VolumeException.class);
    assertThat(python(copy, DESCRIBE)).isEqualTo(contents.get(first));
    assertThatThrownBy(() -> send(uncommitted, first)).hasMessageContaining("a newer leader");
    assertThatThrownBy(() -> copies.rounds(TARGET)).hasMessageContaining("a newer leader");
  }

  @Test
  void firstPassOfAMoveSetsTheRoundAside() throws Exception {
    Round round = capture("echo 1 > file");
    send(round, round);
    shell(original, "echo 2 > file");

    transfer.copy(move(Pass.LIVE, 0, round), _ -> {});
    String times = "stat -c %z ../skep-round/file ../skep-rounds.json";
    String before = shell(copy, times);
    transfer.copy(move(Pass.FINAL, 0, round), _ -> {});

    assertThat(shell(copy, times)).isEqualTo(before);
    assertThat(python(copy, DESCRIBE)).isEqualTo(python(original, DESCRIBE));
    assertPromotes(round);
  }

  @Test
  void roundThatDoesNotFitTwiceIsRejectedBeforeAnyChange() throws Exception {
    mount("-t tmpfs -o size=16m tmpfs");
    Round first = capture("head -c 4M /dev/urandom > small");
    send(first, first);

    Throwable failure = catchThrowable(() -> send(capture("head -c 5M /dev/urandom > big"), first));

    assertThat(failure).hasMessageContainingAll("node b has no room", "MiB needed");
    assertThat(VolumeException.failureOf(failure).reason().code())
        .isEqualTo(ReasonCode.STANDBY_DISK_FULL.of("b", "").code());
    shell(copy, "head -c $(($(stat -f -c '%a * %S' .) - 65536)) /dev/zero > ../../filler");
    assertThatThrownBy(() -> send(capture("rm big"), first)).hasMessageContaining("has no room");
    assertThat(copies.rounds(TARGET)).containsExactly(first);
    assertPromotes(first);
  }

  @Test
  void aclsSurviveRoundsToXfs() throws Exception {
    shell(directory, "truncate -s 320M image; mkfs.xfs -q image");
    mount("image");
    Round first =
        capture("mkdir dir; touch file; setfacl -m u:7:r dir file; setfacl -dm u:8:r dir");
    send(first, first);
    Round second = capture("touch dir file");
    send(second, first);

    assertPromotes(first);
    assertPromotes(second);
  }

  /** The file system is shut down at a random time, which discards what has not been flushed. */
  @ParameterizedTest
  @ValueSource(strings = {"ext4", "xfs"})
  void keptRoundSurvivesAPowerLossAtAnyTime(String fileSystem) throws Exception {
    long seed = Long.getLong("skep.power.seed", System.nanoTime());
    Random random = new Random(seed);
    shell(directory, "truncate -s 320M image; mkfs.%s -q image".formatted(fileSystem));
    mount("image");
    String rewrite =
        "for n in 1 2 3; do dd if=/dev/urandom of=table$n bs=1M count=1 conv=notrunc; done";
    Round kept = capture(rewrite);
    send(kept, kept);
    Round second = capture(rewrite);
    long nanos = send(second, kept).duration().toNanos();
    kept = second;

    for (int loss = 0; loss < Integer.getInteger("skep.power.rounds", 12); loss++) {
      // After two complete rounds, the next one replays a redo log and receives another.
      for (int complete = 0; complete < 2 && loss % 2 == 0; complete++) {
        kept = round(rewrite, kept);
      }
      python(original, MUTATE.formatted(random.nextInt(1_000)));
      Round next = capture(rewrite);
      Round keep = kept;
      FutureTask<Result> round = new FutureTask<>(() -> send(next, keep));
      Thread.startVirtualThread(round);
      Throwable unacknowledged =
          catchThrowable(() -> round.get(random.nextLong(nanos * 3 / 2), TimeUnit.NANOSECONDS));
      shell(directory, "xfs_io -x -c shutdown target");
      await().atMost(TIMEOUT).until(round::isDone);
      // Any mount namespace that was created in the meantime keeps the previous image mounted.
      shell(directory, "umount -l target; cp --sparse=always image next; mv next image");
      shell(
          directory,
          "mount %s image target".formatted(fileSystem.equals("xfs") ? "-o nouuid" : ""));

      List<Round> held = copies.rounds(TARGET);
      assertThat(held).as("seed %d", seed).contains(kept);
      if (unacknowledged == null) {
        assertThat(held).as("seed %d", seed).contains(next);
      } else {
        assertThat(unacknowledged).isInstanceOf(TimeoutException.class);
      }
      for (Round each : held.reversed()) {
        assertPromotes(each);
      }
      kept = held.getFirst();
    }
  }

  private void mount(String source) throws Exception {
    shell(
        directory, "mount %s target; mkdir -p target/data/_data; sync -f target".formatted(source));
    resources.add(() -> shell(directory, "umount -l target"));
  }

  /** Changes the volume with a script, and captures it. */
  private Round capture(String script) throws Exception {
    shell(original, script);
    Id id = new NodeCaptures(transfer).capture(captureRequest()).id();
    Round round = new Round(id, Instant.ofEpochSecond(id.low()));
    contents.put(round, python(original, DESCRIBE));
    return round;
  }

  private VolumeCaptures.Request captureRequest() {
    return new VolumeCaptures.Request(
        SOURCE,
        Map.of("data", VolumeCaptures.ANY_STAMP),
        CapturePurpose.STANDBY,
        new Id(1, contents.size()),
        1,
        TIMEOUT);
  }

  /** Runs a round after a script, and checks both directories without exchanging them. */
  private Round round(String script, Round keep) throws Exception {
    Round next = capture(script);
    send(next, keep);
    assertHolds(next, keep);
    return next;
  }

  private void assertHolds(Round next, Round kept) throws Exception {
    assertThat(copies.rounds(TARGET)).containsExactly(next, kept);
    assertThat(python(copy, DESCRIBE)).isEqualTo(contents.get(next));
    assertThat(python(copy.resolveSibling("skep-round"), DESCRIBE)).isEqualTo(contents.get(kept));
  }

  /** Returns a round that has a sibling, and a redo log for the file {@code table}. */
  private Round roundWithLog(String script) throws Exception {
    Round first = capture(script);
    send(first, first);
    Round second = round(WRITE_PAGE.formatted(1), first);
    assertThat(Files.size(redoLog())).isBetween(8192L, 9000L);
    return second;
  }

  private Path redoLog() {
    return copy.resolveSibling("skep-round-mirror/redo");
  }

  /** Returns the bytes that both nodes and their programs have read (proc_pid_io(5)). */
  private static long readBytes() throws IOException {
    return Long.parseLong(Files.readAllLines(Path.of("/proc/self/io")).getFirst().split(" ", 2)[1]);
  }

  private void mountSource(String fileSystem) throws Exception {
    shell(
        directory,
        "truncate -s 400M disk; mkfs.%s -q disk; mount disk source; mkdir -p source/data/_data"
            .formatted(fileSystem));
    resources.add(() -> shell(directory, "umount -l source"));
  }

  private Result send(Round round, Round keep) throws InterruptedException {
    return copies.send(SOURCE, TARGET, round, Optional.of(keep.capture()), _ -> {});
  }

  private static Request move(Pass pass, long bytesPerSecond, Round keep) {
    return new Request(
        "data", SOURCE, TARGET.node(), "c1", 1, pass, bytesPerSecond, Optional.of(keep.capture()));
  }

  private void assertPromotes(Round round) throws Exception {
    copies.promote(TARGET, round.capture());
    assertThat(python(copy, DESCRIBE)).isEqualTo(contents.get(round));
  }
}
