package dev.skep.server.leader.volume;

import static dev.skep.server.leader.volume.FileScripts.DESCRIBE;
import static dev.skep.server.leader.volume.FileScripts.MUTATE;
import static dev.skep.server.leader.volume.FileScripts.python;
import static dev.skep.server.leader.volume.FileScripts.shell;
import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import dev.skep.agent.transfer.TransferLink;
import dev.skep.agent.transfer.TransferMessage;
import dev.skep.agent.transfer.TransferMessage.Accepted;
import dev.skep.agent.transfer.TransferMessage.Copied;
import dev.skep.agent.transfer.TransferMessage.Heartbeat;
import dev.skep.agent.transfer.TransferMessage.PeerLost;
import dev.skep.agent.transfer.TransferMessage.Receive;
import dev.skep.agent.transfer.TransferMessage.Send;
import dev.skep.agent.transfer.TransferServer;
import dev.skep.agent.transfer.VolumeLocator;
import dev.skep.api.Id;
import dev.skep.api.value.StoredVolume;
import dev.skep.net.netlink.Libc;
import dev.skep.server.cluster.data.DataTickets;
import dev.skep.server.cluster.data.InMemoryDataConnections;
import dev.skep.server.leader.volume.VolumeTransfer.Pass;
import dev.skep.server.leader.volume.VolumeTransfer.Request;
import dev.skep.server.leader.volume.VolumeTransfer.Result;
import dev.skep.testbed.process.Prerequisites;
import java.io.IOException;
import java.io.InputStream;
import java.lang.foreign.Arena;
import java.lang.foreign.MemorySegment;
import java.lang.foreign.ValueLayout;
import java.net.SocketAddress;
import java.net.StandardProtocolFamily;
import java.net.UnixDomainSocketAddress;
import java.nio.channels.FileChannel;
import java.nio.channels.ServerSocketChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Future;
import java.util.concurrent.FutureTask;
import java.util.concurrent.atomic.AtomicLong;
import org.assertj.core.api.ThrowableAssert.ThrowingCallable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Copies local directories between two transfer servers, with the host's rsync. */
class RsyncTransferIT {
  private static final Id SOURCE = new Id(0, 1);
  private static final Id TARGET = new Id(0, 2);
  private static final Duration TIMEOUT = Duration.ofMinutes(2);
  private static final long MIB = 1 << 20;

  /** Overwrites bytes that rsync has already written and added to its checksum. */
  private static final String DAMAGE = "echo damaged | dd of=big conv=notrunc";

  @TempDir private Path directory;
  private final List<AutoCloseable> resources = new ArrayList<>();
  private final InMemoryDataConnections connections = new InMemoryDataConnections();
  private final InterceptingConnector connector = new InterceptingConnector(connections);
  private DataTickets tickets = connections;
  private Path original;
  private Path copy;
  private VolumeTransfer transfer;
  private volatile boolean incomplete = true;
  private final Map<String, String> dataRoots = new ConcurrentHashMap<>();

  @BeforeAll
  static void installTools() {
    Prerequisites.ensureForTransfers();
  }

  @BeforeEach
  void startServers() throws IOException {
    original = Files.createDirectories(directory.resolve("source/data/_data"));
    copy = Files.createDirectories(directory.resolve("target/data/_data"));
    Map<Id, SocketAddress> addresses =
        Map.of(SOURCE, listen("a", original), TARGET, listen("b", copy));
    transfer =
        new RsyncTransfer(
            node -> CompletableFuture.completedStage(addresses.get(node)),
            node -> node.equals(SOURCE) ? "a" : "b",
            (term, _) -> term,
            (first, second) -> tickets.issue(first, second));
  }

  private SocketAddress listen(String node, Path data) throws IOException {
    Path socket = directory.resolve(node).resolve("sock");
    boolean isCopy = node.equals("b");
    VolumeLocator volumes =
        new VolumeLocator() {
          @Override
          public Optional<StoredVolume> find(String name) {
            return Optional.of(
                    new StoredVolume(
                        name,
                        Map.of(),
                        Map.of(),
                        true,
                        isCopy ? "c1" : "",
                        isCopy && incomplete,
                        data.toString()))
                .filter(_ -> Files.exists(data));
          }

          @Override
          public Path root() {
            return directory.resolve(dataRoots.getOrDefault(node, "docker")).resolve("volumes");
          }
        };
    resources.add(TransferServer.listen(socket, volumes, connector, 0));
    return UnixDomainSocketAddress.of(socket);
  }

  @AfterEach
  void stopServers() throws Exception {
    awaitNoPrograms();
    await().atMost(TIMEOUT).until(() -> connections.openEnds() == 0);
    for (AutoCloseable resource : resources.reversed()) {
      resource.close();
    }
  }

  @Test
  void copyKeepsAllKindsOfFilesAndAttributes() throws Exception {
    python(
        original,
        """
        import os, socket, stat, struct
        def write(name, data=b'x'): open(name, 'wb').write(data)
        def acl(user):
            entries = [(1, 6, -1), (2, 6, user), (4, 0, -1), (16, 6, -1), (32, 0, -1)]
            return struct.pack('<I', 2) + b''.join(struct.pack('<HHi', *e) for e in entries)
        os.makedirs('dir/empty')
        for name in [b'\\xff\\xfe', b'a\\nb', b' a  b ', b'-rf', b'#x', b'*[\\\\', b'dir-', b'dir/f']: write(name)
        write('acl'); os.setxattr('acl', 'system.posix_acl_access', acl(1234))
        os.setxattr('dir', 'system.posix_acl_default', acl(77))
        write('attrs')
        for name in ['user.a', 'user.rsync.%stat', 'trusted.overlay.opaque']: os.setxattr('attrs', name, b'v' * 99)
        write('program'); os.chown('program', 70000, 70001); os.chmod('program', 0o6755)
        os.setxattr('program', 'security.capability', struct.pack('<5I', 0x2000001, 1 << 13, 0, 0, 0))
        write('one'); os.link('one', 'dir/two')
        with open('sparse', 'wb') as f: f.seek(32 << 20); f.write(b'x'); f.truncate(64 << 20)
        os.symlink('/etc/passwd', 'link'); os.lchown('link', 5, 6)
        os.mkfifo('fifo'); os.link('fifo', 'fifo2'); socket.socket(socket.AF_UNIX).bind('socket')
        os.mknod('null', stat.S_IFCHR | 0o666, os.makedev(1, 3))
        os.utime('one', ns=(0, 1234567890123456789))
        os.chown('.', 999, 998); os.chmod('.', 0o2750); os.setxattr('.', 'user.top', b'1')
        """);

    assertThat(pass(Pass.FINAL).sentBytes()).isLessThan(MIB);
    assertIdentical();
    assertThat(Long.parseLong(shell(copy, "stat -c %b sparse").strip())).isLessThan(1_000);

    // A write in place clears file capabilities.
    pass(Pass.FINAL);
    assertIdentical();
  }

  @Test
  void finalPassFindsWritesThatKeepSizeAndTimes() throws Exception {
    // On a shared file system, the target's flush would hide a missing flush of the source.
    mountTmpfs(copy.resolveSibling(""), "8m");
    Files.createDirectory(copy);
    shell(original, "head -c 8192 /dev/urandom | tee mapped reset idle > /dev/null");
    try (FileChannel file =
            FileChannel.open(
                original.resolve("mapped"), StandardOpenOption.READ, StandardOpenOption.WRITE);
        Arena arena = Arena.ofConfined()) {
      MemorySegment page = file.map(FileChannel.MapMode.READ_WRITE, 0, 8192, arena);
      page.set(ValueLayout.JAVA_LONG, 0, 1);
      settle();
      // Unless a pass has flushed the page, this write changes no time.
      page.set(ValueLayout.JAVA_LONG, 0, 2);
    }
    shell(original, "cp -p reset ../old; echo x | dd of=reset conv=notrunc; touch -r ../old reset");

    assertThat(pass(Pass.FINAL).changedBytes()).isEqualTo(2 * 8192);
    assertIdentical();

    shell(original, "echo 1 > fast");
    pass(Pass.LIVE);
    shell(original, "echo 2 > fast");
    pass(Pass.FINAL);
    assertIdentical();
  }

  @Test
  @Tag("scenario")
  void writesThroughAMappingOnTmpfsAreFound() throws Exception {
    mountTmpfs(original, "8m");
    shell(original, "head -c 8192 /dev/urandom > mapped");
    try (FileChannel file =
            FileChannel.open(
                original.resolve("mapped"), StandardOpenOption.READ, StandardOpenOption.WRITE);
        Arena arena = Arena.ofConfined()) {
      MemorySegment page = file.map(FileChannel.MapMode.READ_WRITE, 0, 8192, arena);
      page.set(ValueLayout.JAVA_LONG, 0, 1);
      awaitSettledTimes();
      pass(Pass.LIVE);
      page.set(ValueLayout.JAVA_LONG, 0, 2);
    }

    pass(Pass.FINAL);

    assertIdentical();
  }

  @Test
  @Tag("scenario")
  void finalPassAppliesRenamesDeletionsLinksAndAttributes() throws Exception {
    shell(
        original,
        """
        mkdir a b gone moved kind; echo 1 > a/f; echo 2 > b/f; touch -r a/f b/f gone/f kind/f
        echo 3 | tee single mode moved/link shared type; ln moved/link stays; ln shared split
        ln -s a link; ln link link2; head -c 1M /dev/urandom | tee holes > idle
        """);
    settle();
    shell(
        original,
        """
        mv a c; mv b a; mv c b; rm -r gone kind type; ln -s /etc kind; mkdir type; touch type/f
        ln single a/new; chmod 600 mode; mv moved renamed; rm split link2; echo 4 > split
        ln -s a link2; fallocate --punch-hole --offset 4096 --length 512K holes
        """);

    assertThat(pass(Pass.FINAL).changedBytes()).isBetween(MIB, MIB + 100);
    assertIdentical();
  }

  @Test
  @Tag("scenario")
  void hardLinksAndDirectoryTimesSurviveSeveralBatches() throws Exception {
    python(
        original,
        """
        import os
        os.mkdir('a'); os.mkdir('b'); os.mkdir('c')
        for i in range(7000):
            os.mknod('a/%d' % i); os.link('a/%d' % i, 'b/%d' % i); os.link('a/%d' % i, 'c/%d' % i)
        """);

    pass(Pass.FINAL);

    assertIdentical();
  }

  @Test
  @Tag("scenario")
  void copyIsIdenticalAfterRandomChanges() throws Exception {
    for (int seed = 0; seed < Integer.getInteger("skep.transfer.seeds", 6); seed++) {
      python(original, MUTATE.formatted(seed));
      pass(Pass.FINAL);
      assertIdentical();
      if (seed % 2 == 0) {
        settle();
      }
    }
  }

  /** The block checksums of the later files exceed a socket buffer while the source is busy. */
  @Test
  void targetMaySendChecksumsFasterThanTheSourceReadsThem() throws Exception {
    shell(
        original,
        "head -c 4M /dev/urandom > big; mkdir d; head -c 64M /dev/zero | split -b 256K - d/");
    shell(copy, "mkdir d; head -c 64M /dev/zero | split -b 256K - d/");

    transfer.copy(request(Pass.FINAL, 1, 4 * MIB), _ -> {});

    assertIdentical();
  }

  @Test
  void zerosAtTheEndOfAFileReplaceOldData() throws Exception {
    shell(original, "head -c 1M /dev/urandom | tee zeros > hole");
    pass(Pass.LIVE);
    shell(
        original,
        "truncate -s 64K zeros hole; head -c 960K /dev/zero >> zeros; truncate -s 1M hole");

    pass(Pass.FINAL);

    assertIdentical();
    assertThat(Long.parseLong(shell(copy, "stat -c %b hole").strip())).isLessThan(1_000);
  }

  @Test
  void finalPassDoesNotReadHoles() throws Exception {
    shell(original, "truncate -s 2G map; echo old | dd of=map conv=notrunc");
    pass(Pass.LIVE);
    shell(original, "echo new | dd of=map conv=notrunc; echo end >> map");
    long readBefore = bytesReadByThisProcess();

    Result result = pass(Pass.FINAL);

    assertThat(bytesReadByThisProcess() - readBefore).isLessThan(100 * MIB);
    assertThat(result.changedBytes()).isLessThan(MIB);
    assertThat(shell(copy, "head -c 4 map; tail -c 4 map; stat -c %s map"))
        .isEqualTo("new\nend\n2147483652\n");
  }

  /** Includes the child processes that have ended (proc_pid_io(5)). */
  private static long bytesReadByThisProcess() throws IOException {
    return Long.parseLong(
        Files.readAllLines(Path.of("/proc/self/io")).getFirst().substring("rchar: ".length()));
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void sparseFilesKeepTheirHolesLinksAndAttributes(boolean relays) throws Exception {
    tickets = relays ? (_, _) -> Optional.empty() : connections;
    shell(
        original,
        """
        mkdir dir; head -c 3M /dev/urandom | tee punched dir/linked split shrunk > filled
        truncate -s 9M punched dir/linked split shrunk empty; ln dir/linked second; ln split parted
        """);
    pass(Pass.LIVE);
    shell(
        original,
        """
        fallocate -p -o 4096 -l 1M punched; truncate -s 5000 shrunk; truncate -s 2M shrunk
        echo x | dd of=second conv=notrunc; ln second dir/third; chown 5:6 second; chmod 4750 second
        rm parted; cp --sparse=always split parted; echo y | dd of=parted conv=notrunc
        truncate -s 0 filled; truncate -s 3M filled; printf z >> filled
        """);

    assertThat(pass(Pass.FINAL).sentBytes()).isLessThan(7 * MIB);

    assertIdentical();
    assertThat(Long.parseLong(shell(copy, "stat -c %b filled").strip())).isLessThan(100);
    settle();
  }

  @Test
  void wrongPageOfASparseFileFailsAFinalPass() throws Exception {
    shell(original, "seq -f 'genuine %g' 999 > file; truncate -s 1M file");
    connector.intercept((frame, to) ->
        to.output()
            .write(
                new String(frame, ISO_8859_1).replace("genuine", "altered").getBytes(ISO_8859_1)));
    String files = python(original, DESCRIBE);

    assertThatThrownBy(() -> pass(Pass.FINAL)).hasMessageContaining("content of the copy differs");

    assertNextPassCopies(files);
  }

  @Test
  void rsyncCopiesSparseFilesFromASourceThatSendsNoPages() throws Exception {
    shell(original, "head -c 1M /dev/urandom > map; truncate -s 8M map");
    connector.intercept((frame, to) ->
        to.output()
            .write(
                new String(frame, ISO_8859_1)
                    .replace("sendsPages", "otherField")
                    .getBytes(ISO_8859_1)));

    assertThat(pass(Pass.FINAL).changedBytes()).isEqualTo(8 * MIB);

    assertIdentical();
  }

  @Test
  void bandwidthLimitAppliesToSparseFiles() throws Exception {
    shell(original, "head -c 2M /dev/urandom > map; truncate -s 8M map");

    assertThat(transfer.copy(request(Pass.LIVE, 1, MIB), _ -> {}).duration())
        .isGreaterThan(Duration.ofMillis(1_500));
  }

  @Test
  @Tag("scenario")
  void volumeThatContainsAMountIsRejected() throws Exception {
    mountTmpfs(Files.createDirectory(original.resolve("w al")), "1m");
    shell(original, "echo 1 > 'w al/log'");

    assertThatThrownBy(() -> pass(Pass.FINAL)).hasMessageContaining("is mounted inside volume");
    assertThatThrownBy(() -> transfer.measure("data", SOURCE, TARGET))
        .hasMessageContainingAll("node a: ", "_data/w al");
  }

  @Test
  @Tag("scenario")
  void enginesMustMapUserIdsInTheSameWay() throws Exception {
    dataRoots.put("a", "docker/231072.231072");
    assertThatThrownBy(() -> transfer.measure("data", SOURCE, TARGET))
        .hasMessageContainingAll("231072.231072 on node a", "0.0 on node b", "userns-remap");

    dataRoots.put("b", "other/231072.231072");
    transfer.measure("data", SOURCE, TARGET);
  }

  @Test
  @Tag("scenario")
  void damageToTheCopyIsRepaired() throws Exception {
    shell(original, "mkdir dir; echo 1 | tee changed deleted dir/mode; echo 22222 > idle");
    settle();
    shell(
        copy,
        """
        echo 2 > changed; rm deleted; chmod 0 dir/mode; touch dir/extra
        touch -r ../../../source/data/_data/changed changed
        """);

    assertThat(pass(Pass.FINAL).changedBytes()).isEqualTo(6);
    assertIdentical();
  }

  @Test
  void damageThatRsyncDoesNotNoticeFailsAFinalPass() throws Exception {
    shell(original, "head -c 8M /dev/urandom > big");

    assertThatThrownBy(() -> passWith(Pass.FINAL, DAMAGE))
        .hasMessageContaining("node b: the content of the copy differs from the original at ./big");
  }

  @Test
  @Tag("scenario")
  void damageThatRsyncDoesNotNoticeIsCopiedAgainAfterALivePass() throws Exception {
    shell(original, "head -c 8M /dev/urandom > big; echo 1 > intact");
    awaitSettledTimes();
    passWith(Pass.LIVE, DAMAGE);

    assertThat(pass(Pass.FINAL).changedBytes()).isEqualTo(8 * MIB);
    assertIdentical();
  }

  @Test
  @Tag("scenario")
  void directoriesThatAreSwappedDuringALivePassAreCopiedAgain() throws Exception {
    shell(original, "head -c 8M /dev/urandom > big; mkdir x y; echo 1 > x/f; echo 2 > y/f");
    shell(original, "touch -r x/f y/f");
    awaitSettledTimes();
    String swap = "cd " + original + "; mv x z; mv y x; mv z y";
    passWith(Pass.LIVE, swap);
    shell(original, swap);

    pass(Pass.FINAL);

    assertIdentical();
  }

  @Test
  @Tag("scenario")
  void livePassesTolerateFilesThatVanishOrChangeTheirType() throws Exception {
    Process writer =
        new ProcessBuilder(
                "/usr/bin/python3",
                "-c",
                """
                import os, shutil
                while not os.path.exists('../stop'):
                    os.makedirs('d/e')
                    for i in range(50): open('d/e/%d' % i, 'w').write('x' * 9999)
                    for i in range(50): os.truncate('d/e/%d' % i, 1)
                    shutil.rmtree('d'); os.symlink('/usr', 'd'); os.unlink('d')
                    # rsync can find such a file, but not its directory.
                    for i in range(500):
                        os.mkdir('f'); os.mkfifo('f/g'); os.unlink('f/g'); os.rmdir('f')
                """)
            .directory(original.toFile())
            .start();
    try {
      for (int round = 0; round < 20; round++) {
        pass(Pass.LIVE);
      }
    } finally {
      Files.createFile(original.resolveSibling("stop"));
      assertThat(writer.waitFor()).isZero();
    }

    pass(Pass.FINAL);
    assertIdentical();
  }

  @Test
  @Tag("scenario")
  void interruptedPassContinuesInTheMiddleOfAFile() throws Exception {
    shell(original, "head -c 32M /dev/urandom > big");
    AtomicLong done = new AtomicLong();
    FutureTask<Result> slow =
        new FutureTask<>(
            () -> transfer.copy(request(Pass.LIVE, 1, 2 * MIB), it -> done.set(it.doneBytes())));
    Thread.startVirtualThread(slow);
    await()
        .atMost(TIMEOUT)
        .until(() -> done.get() > 4 * MIB && copy.resolve("big").toFile().length() > 4 * MIB);
    assertThat(shell(directory, "cut -d ' ' -f 19 /proc/" + rsyncs().getFirst().pid() + "/stat"))
        .isNotEqualTo(shell(directory, "nice"));

    slow.cancel(true);
    awaitNoPrograms();

    assertThat(Files.size(copy.resolve("big"))).isLessThan(32 * MIB);
    assertThat(pass(Pass.FINAL).sentBytes()).isLessThan(29 * MIB);
    assertIdentical();
  }

  @Test
  @Tag("scenario")
  void newLeaderReplacesARunningPassAndKeepsItsFinishedBatches() throws Exception {
    // Files with hard links are in a later batch.
    shell(original, "head -c 1000 /dev/urandom > first; head -c 8M /dev/urandom > a; ln a b");
    awaitSettledTimes();
    AtomicLong done = new AtomicLong();
    FutureTask<Result> old =
        new FutureTask<>(
            () -> transfer.copy(request(Pass.LIVE, 1, MIB / 8), it -> done.set(it.doneBytes())));
    Thread.startVirtualThread(old);
    await().atMost(TIMEOUT).until(() -> done.get() > 1_000);

    assertThat(transfer.copy(request(Pass.FINAL, 2, 0), _ -> {}).changedBytes())
        .isEqualTo(16 * MIB);

    assertIdentical();
    assertThatThrownBy(old::get).hasCauseInstanceOf(VolumeException.class);
    assertThatThrownBy(() -> pass(Pass.LIVE)).hasMessageContaining("a newer leader");
  }

  @Test
  @Tag("scenario")
  void errorOnTheTargetFailsALivePass() throws Exception {
    shell(original, "echo 1 > file");
    shell(copy, "touch file; chattr +i file");
    resources.add(() -> shell(copy, "chattr -i file"));

    assertThatThrownBy(() -> pass(Pass.LIVE))
        .hasMessageContainingAll("node b: cannot receive the files", "Operation not permitted");
  }

  /** The race that makes rsync give up is rare, so the test writes its message instead. */
  @Test
  @Tag("scenario")
  void abandonedBatchIsCopiedAgain() throws Exception {
    shell(original, "head -c 8M /dev/urandom > big");
    awaitSettledTimes();
    passWith(
        Pass.LIVE,
        "echo 'ABORTING due to invalid path from sender: d/e' > /proc/$(pgrep -o -P %d -f -- '--[s]erver')/fd/2"
            .formatted(ProcessHandle.current().pid()));

    assertThat(pass(Pass.FINAL).changedBytes()).isEqualTo(8 * MIB);
  }

  @Test
  void failureNamesTheErrorOfTheTargetsRsync() throws Exception {
    shell(original, "head -c 8M /dev/urandom > big");
    FutureTask<Result> slow =
        new FutureTask<>(() -> transfer.copy(request(Pass.LIVE, 1, MIB / 2), _ -> {}));
    Thread.startVirtualThread(slow);
    await().atMost(TIMEOUT).until(() -> copy.resolve("big").toFile().length() > 0);

    rsyncs().stream()
        .filter(process -> process.info().commandLine().orElse("").contains("--server"))
        .forEach(ProcessHandle::destroy);

    assertThatThrownBy(slow::get).hasMessageContainingAll("on the target: ", "SIGTERM");
  }

  @Test
  @Tag("scenario")
  void targetWritesOnlyToTheIncompleteCopy() throws Exception {
    shell(original, "touch new");
    assertThatThrownBy(() ->
            transfer.copy(new Request("data", SOURCE, TARGET, "c2", 1, Pass.LIVE, 0), _ -> {}))
        .hasMessage("node b: it has no incomplete copy c2 of volume data");
    incomplete = false;
    assertThatThrownBy(() -> pass(Pass.FINAL)).hasMessageContaining("no incomplete copy c1");
    assertThat(copy).isEmptyDirectory();
  }

  @Test
  void targetDoesNotWriteToACopyThatARestoreHasReplaced() throws Exception {
    shell(original, "touch new");
    shell(copy, "touch restored ../skep-restored-1");

    assertThatThrownBy(() -> pass(Pass.FINAL)).hasMessageContaining("a restore has replaced");
    assertThat(shell(copy, "ls")).isEqualTo("restored\n");
  }

  @Test
  @Tag("scenario")
  void targetWithoutEnoughSpaceIsRejectedBeforeTheCopy() throws Exception {
    mountTmpfs(copy.resolveSibling(""), "8m");
    shell(original, "head -c 9M /dev/urandom > big; ln big link");

    VolumeTransfer.Space space = transfer.measure("data", SOURCE, TARGET);
    assertThat(space.neededBytes()).isBetween(9 * MIB, 10 * MIB);

    Files.createDirectory(copy);
    assertThat(transfer.measure("data", SOURCE, TARGET).availableBytes()).isLessThan(8 * MIB);
    assertThatThrownBy(() -> pass(Pass.LIVE))
        .hasMessageContainingAll("node b: not enough disk space", "10 MiB needed, 7 MiB available");
    assertThat(copy).isEmptyDirectory();
  }

  @Test
  @Tag("scenario")
  void passStopsWhenTheTargetFillsUpAndContinuesLater() throws Exception {
    mountTmpfs(copy.resolveSibling(""), "16m");
    Files.createDirectory(copy);
    shell(original, "head -c 8M /dev/urandom > big");
    FutureTask<Result> slow =
        new FutureTask<>(() -> transfer.copy(request(Pass.LIVE, 1, MIB / 2), _ -> {}));
    Thread.startVirtualThread(slow);
    await().atMost(TIMEOUT).until(() -> Files.exists(copy.resolve("big")));

    shell(copy, "cat /dev/zero > ../other || true");

    assertThatThrownBy(slow::get).hasMessageContaining("node b: not enough disk space");
    shell(copy, "rm ../other");
    pass(Pass.FINAL);
    assertIdentical();
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void managerRelaysTheDataOnlyWithoutTickets(boolean relays) throws Exception {
    tickets = relays ? (_, _) -> Optional.empty() : connections;
    shell(original, "head -c 2M /dev/urandom > big");

    assertThat(pass(Pass.LIVE).sentBytes()).isBetween(2 * MIB, 2 * MIB + 65_536);
    shell(original, DAMAGE);
    assertThat(pass(Pass.FINAL).sentBytes()).isBetween(4_096L, 65_536L);

    assertThat(connections.bytes() / MIB).isEqualTo(relays ? 0 : 2);
    assertIdentical();
  }

  @Test
  void wrongBlockFailsAFinalPass() throws Exception {
    shell(original, "seq -f 'genuine %g' 999 > file");
    connector.intercept((frame, to) ->
        to.output()
            .write(
                new String(frame, ISO_8859_1).replace("genuine", "altered").getBytes(ISO_8859_1)));
    String files = python(original, DESCRIBE);

    assertThatThrownBy(() -> pass(Pass.FINAL)).hasMessageContaining("failed verification");

    assertNextPassCopies(files);
  }

  @Test
  void truncatedBlockFailsThePass() throws Exception {
    shell(original, "head -c 1M /dev/urandom > big");
    connector.intercept((frame, to) -> {
      to.output().write(frame, 0, Math.min(frame.length, 4_000));
      if (frame.length > 4_000) {
        to.closeOutput();
      }
    });
    String files = python(original, DESCRIBE);

    assertRetryable(() -> pass(Pass.FINAL), "the data connection between nodes");

    assertNextPassCopies(files);
  }

  @Test
  void passIsRetriedAfterTheLossOfOnlyTheDataConnection() throws Exception {
    shell(original, "head -c 8M /dev/urandom > big");
    connector.beforeEachWrite(() -> {
      if (connections.bytes() > MIB) {
        connections.disconnect();
      }
    });
    String files = python(original, DESCRIBE);

    assertRetryable(() -> pass(Pass.LIVE), "the data connection between nodes");

    assertNextPassCopies(files);
  }

  @Test
  void replayedTicketsChangeNothing() throws Exception {
    Optional<DataTickets.Pair> used = connections.issue(SOURCE, TARGET);
    tickets = (_, _) -> used;
    pass(Pass.FINAL);
    shell(original, "touch new");

    assertRetryable(() -> pass(Pass.FINAL), "already used");

    assertThat(copy).isEmptyDirectory();
  }

  @Test
  void validTicketsDoNotAuthorizeAStaleLeader() throws Exception {
    transfer.copy(request(Pass.FINAL, 2, 0), _ -> {});
    shell(original, "touch new");

    assertThatThrownBy(() -> pass(Pass.FINAL))
        .hasMessage("node b: a newer leader has taken over the copy");

    assertThat(copy).isEmptyDirectory();
  }

  @Test
  void requestsHaveNoEffectUntilTheManagerConfirmsThem() throws Exception {
    shell(copy, "touch kept");
    try (TransferLink source = control("a");
        TransferLink target = control("b")) {
      requestSlowPass(source, target);
      await().atMost(TIMEOUT).until(() -> connections.bytes() > 0);

      for (int heartbeats = 0; heartbeats < 10; heartbeats++) {
        target.receive(Heartbeat.class);
      }
    }

    assertThat(shell(copy, "ls")).isEqualTo("kept\n");
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void lossOfOneControlConnectionStopsBothNodes(boolean ofSource) throws Exception {
    try (TransferLink source = control("a");
        TransferLink target = control("b")) {
      startSlowPass(source, target);

      (ofSource ? source : target).close();

      assertThat(response(ofSource ? target : source)).isInstanceOf(PeerLost.class);
      awaitNoPrograms();
    }
  }

  @Test
  @Tag("scenario")
  void nodeEndsThePassIfItsManagerIsSilent() throws Exception {
    try (TransferLink source = control("a");
        TransferLink target = control("b")) {
      startSlowPass(source, target);

      // Only the source's lease is renewed, so it outlasts that of the target.
      while (!(source.read().message() instanceof PeerLost)) {
        source.send(new Heartbeat());
        assertThat(Files.size(copy.resolve("big"))).isLessThan(16 * MIB);
      }

      assertThatThrownBy(() -> response(target)).isInstanceOf(IOException.class);
      awaitNoPrograms();
    }
  }

  @Test
  void managerRenewsBothLeasesAndRejectsDataOnAControlConnection() throws Exception {
    SocketAddress address = UnixDomainSocketAddress.of(directory.resolve("nodes"));
    transfer =
        new RsyncTransfer(
            _ -> CompletableFuture.completedStage(address),
            _ -> "a",
            (term, _) -> term,
            connections);
    try (ServerSocketChannel nodes =
        ServerSocketChannel.open(StandardProtocolFamily.UNIX).bind(address)) {
      FutureTask<Result> pass = new FutureTask<>(() -> pass(Pass.LIVE));
      Thread.startVirtualThread(pass);
      try (TransferLink source = new TransferLink(nodes.accept());
          TransferLink target = new TransferLink(nodes.accept())) {
        source.receive(Send.class);
        source.receive(Heartbeat.class);
        target.receive(Receive.class);
        target.receive(Heartbeat.class);

        source.sendStream(InputStream.nullInputStream());

        assertThatThrownBy(pass::get).hasMessageContaining("received an unexpected response");
      }
    }
  }

  private TransferLink control(String node) throws IOException {
    return TransferLink.connect(UnixDomainSocketAddress.of(directory.resolve(node + "/sock")));
  }

  /** Acts as a manager until the target has accepted a pass that takes a minute. */
  private void requestSlowPass(TransferLink source, TransferLink target) throws Exception {
    shell(original, "head -c 16M /dev/zero > big");
    DataTickets.Pair pair = connections.issue(SOURCE, TARGET).orElseThrow();
    source.send(new Send("data", false, MIB / 4, null, pair.first()));
    target.send(new Receive("data", "c1", 1, false, true, null, null, pair.second()));
    assertThat(response(target)).isInstanceOf(Accepted.class);
  }

  private void startSlowPass(TransferLink source, TransferLink target) throws Exception {
    requestSlowPass(source, target);
    target.send(new Accepted());
    await().atMost(TIMEOUT).until(() -> Files.exists(copy.resolve("big")));
    source.send(new Heartbeat());
    target.send(new Heartbeat());
  }

  private static TransferMessage response(TransferLink node) throws IOException {
    TransferMessage message;
    do {
      message = node.read().message();
    } while (message instanceof Heartbeat || message instanceof Copied);
    return message;
  }

  private static void assertRetryable(ThrowingCallable pass, String message) {
    assertThatThrownBy(pass)
        .hasMessageContaining(message)
        .isInstanceOfSatisfying(VolumeException.class, e -> assertThat(e.isUnreachable()).isTrue());
  }

  private void assertNextPassCopies(String files) throws Exception {
    connector.reset();
    pass(Pass.FINAL);
    assertThat(python(copy, DESCRIBE)).isEqualTo(files);
  }

  private static Request request(Pass pass, long term, long bytesPerSecond) {
    return new Request("data", SOURCE, TARGET, "c1", term, pass, bytesPerSecond);
  }

  private Result pass(Pass pass) throws InterruptedException {
    return transfer.copy(request(pass, 1, 0), _ -> {});
  }

  /** Runs a slow pass, and runs a script in the copy while rsync is writing the file "big". */
  private void passWith(Pass pass, String script) throws InterruptedException {
    FutureTask<String> action = new FutureTask<>(() -> shell(copy, script));
    connector.beforeEachWrite(() -> {
      if (copy.resolve("big").toFile().length() > 0) {
        action.run();
      }
    });
    transfer.copy(request(pass, 1, 4 * MIB), _ -> {});
    assertThat(action.state()).isEqualTo(Future.State.SUCCESS);
  }

  /** Waits until the existing files are old enough for a checkpoint. */
  private static void awaitSettledTimes() {
    long written = System.currentTimeMillis();
    await().atMost(TIMEOUT).until(() -> System.currentTimeMillis() > written + 2_000);
  }

  /** Runs live passes until the checkpoint has all files. */
  private void settle() {
    await().atMost(TIMEOUT).until(() -> pass(Pass.LIVE).changedBytes() == 0);
  }

  private void assertIdentical() throws Exception {
    assertThat(python(copy, DESCRIBE)).isEqualTo(python(original, DESCRIBE));
  }

  private void mountTmpfs(Path path, String size) {
    Libc.mount("tmpfs", path.toString(), "tmpfs", 0, "size=" + size);
    resources.add(() -> Libc.unmountIfMounted(path.toString()));
  }

  private static List<ProcessHandle> rsyncs() {
    return ProcessHandle.current()
        .descendants()
        .filter(process -> process.info().command().orElse("").endsWith("/rsync"))
        .toList();
  }

  private static void awaitNoPrograms() {
    await().atMost(TIMEOUT).until(() -> rsyncs().isEmpty());
  }
}
