package dev.skep.agent.transfer;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.skep.agent.transfer.TransferMessage.Batch;
import dev.skep.testbed.process.Prerequisites;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.net.StandardProtocolFamily;
import java.net.UnixDomainSocketAddress;
import java.nio.channels.ServerSocketChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Runs rsync with names that an honest peer would not send. */
class SandboxIT {
  @TempDir private Path directory;
  private Path original;
  private Path copy;
  private Path outside;
  private HostPrograms programs;
  private Sandbox source;
  private Sandbox target;

  @BeforeEach
  void createSandboxes() throws Exception {
    Prerequisites.ensureForTransfers();
    original = Files.createDirectory(directory.resolve("original"));
    copy = Files.createDirectory(directory.resolve("copy"));
    outside = Files.createDirectory(directory.resolve("outside"));
    Path mountPoint = Files.createDirectory(directory.resolve("mount"));
    programs = new HostPrograms(HostPrograms.SEARCH_PATH);
    source = new Sandbox(programs, mountPoint, original, false, false);
    target = new Sandbox(programs, mountPoint, copy, true, false);
    Files.createFile(Files.createDirectory(source.root().resolve("dev")).resolve("null"));
    Files.createFile(original.resolve("control"));
  }

  @AfterEach
  void closeSandboxes() {
    source.close();
    target.close();
  }

  @Test
  void senderCannotWriteOutsideTheVolume() throws Exception {
    Path forged = Files.createDirectories(Path.of(source.root() + outside.toString()));
    Files.createFile(forged.resolve("file"));

    assertThat(copy("/volume/control", outside + "/file")).contains("Read-only file system");

    assertThat(copy.resolve("control")).exists();
    assertThat(outside).isEmptyDirectory();
  }

  @Test
  void passCannotReachTheDataThatARestoreHasPutInItsPlace() throws Exception {
    Files.createFile(copy.resolve("partial"));
    Files.move(copy, directory.resolve("previous"));
    Files.createFile(Files.createDirectory(copy).resolve("restored"));

    try (FileTree files = new FileTree(target.volume());
        var partial = files.find("/volume/partial")) {
      assertThat(partial).isNotNull();
      assertThat(files.find("/volume/restored")).isNull();
    }
  }

  @Test
  void linksInTheCopyDoNotLeadOutsideTheVolume() throws Exception {
    Files.createSymbolicLink(copy.resolve("absolute"), outside);
    Files.createSymbolicLink(copy.resolve("relative"), Path.of("../outside"));

    // rsync itself replaces such links, so the test uses a shell, which follows them.
    shell(target, "for d in absolute relative ../outside .; do echo > /volume/$d/file; done");

    assertThat(copy.resolve("file")).exists();
    assertThat(outside).isEmptyDirectory();
  }

  @Test
  void neitherATaskNorTheReceiverCanMakeTheSenderReadOutsideTheVolume() throws Exception {
    Files.createFile(outside.resolve("secret"));
    Files.createSymbolicLink(original.resolve("absolute"), outside);
    Files.createSymbolicLink(original.resolve("relative"), Path.of("../outside"));

    copy(
        "/volume/control",
        "/volume/absolute/secret",
        "/volume/relative/secret",
        outside + "/secret");

    try (Stream<Path> files = Files.walk(copy)) {
      assertThat(files).contains(copy.resolve("control")).noneMatch(it -> it.endsWith("secret"));
    }
    assertThat(shell(source, "cat /volume/absolute/secret")).contains("No such file");
  }

  @Test
  void sourceIsReadOnlyAndDevicesCannotBeOpened() throws Exception {
    assertThat(new ProcessBuilder("mknod", copy + "/null", "c", "1", "3").start().waitFor())
        .isZero();

    assertThat(shell(source, "echo > /volume/file")).contains("Read-only file system");
    assertThat(shell(target, "cat /volume/null")).contains("Permission denied");
  }

  @Test
  void programsEndWithTheThreadThatStartedThem() throws Exception {
    FutureTask<Process> start =
        new FutureTask<>(() -> {
          Process cat = target.start(List.of(programs.path("cat")), _ -> true).process();
          cat.getOutputStream().write('x');
          cat.getOutputStream().flush();
          assertThat(cat.getInputStream().read()).isEqualTo('x');
          assertThat(Path.of("/proc/" + cat.pid() + "/oom_score_adj")).hasContent("1000");
          return cat;
        });
    Thread.ofPlatform().start(start);
    Process cat = start.get();

    await().atMost(Duration.ofMinutes(1)).until(() -> !cat.isAlive());
  }

  @Test
  void programThatHangsOnAFifoIsStoppedAfterItsPeerHasEnded() throws Exception {
    // A task can replace a file between the calls of rsync to lstat(2) and open(2).
    assertThat(new ProcessBuilder("mkfifo", original + "/fifo").start().waitFor()).isZero();
    try (ServerSocketChannel listener = listen();
        TransferLink first = TransferLink.connect(listener.getLocalAddress());
        TransferLink peer = new TransferLink(listener.accept());
        ChildProcess reader =
            source.start(List.of(programs.path("cat"), "/volume/fifo"), _ -> true)) {
      peer.sendStream(InputStream.nullInputStream());

      FutureTask<Integer> exchange = new FutureTask<>(() -> Rsync.exchange(reader, first));
      Thread.ofPlatform().daemon().start(exchange);

      assertThat(exchange.get(1, TimeUnit.MINUTES)).isNotZero();
      peer.receiveStream(OutputStream.nullOutputStream());
    }
  }

  @Test
  void checksumsOfALivePassDoNotWaitForAFifo() throws Exception {
    Files.writeString(original.resolve("first"), "1");
    Files.writeString(original.resolve("replaced"), "2");
    assertThat(new ProcessBuilder("mkfifo", original + "/fifo").start().waitFor()).isZero();
    Path names =
        Files.writeString(
            directory.resolve("names"), "/volume/fifo\0/volume/first\0/volume/replaced\0");

    // The filter runs after the types have been checked, and before the files are opened.
    List<Checksums.Entry> entries =
        new Checksums(source, true, _ -> {})
            .read(
                names,
                file ->
                    !file.path().endsWith("replaced")
                        || original
                            .resolve("fifo")
                            .toFile()
                            .renameTo(original.resolve("replaced").toFile()));

    assertThat(original.resolve("fifo")).doesNotExist();
    assertThat(entries).noneMatch(entry -> entry.file().path().endsWith("replaced"));
  }

  private String shell(Sandbox sandbox, String script) throws Exception {
    try (ChildProcess shell =
        sandbox.start(List.of(programs.path("sh"), "-c", script), _ -> true)) {
      shell.await();
      return shell.errors();
    }
  }

  /** Runs one batch, and returns the errors of both sides. */
  private String copy(String... names) throws Exception {
    Files.writeString(source.root().resolve(Rsync.NAMES), String.join("\0", names) + "\0");
    Batch batch = new Batch(false, false, 0, 0);
    try (ServerSocketChannel listener = listen();
        TransferLink first = TransferLink.connect(listener.getLocalAddress());
        TransferLink second = new TransferLink(listener.accept());
        ChildProcess client =
            source.start(Rsync.client(programs, batch, 0), line -> line.startsWith("rsync"));
        ChildProcess server = target.start(Rsync.server(programs, batch), _ -> true)) {
      FutureTask<Integer> receiving = new FutureTask<>(() -> Rsync.exchange(server, second));
      Thread.ofPlatform().start(receiving);
      Rsync.exchange(client, first);
      receiving.get();
      return client.errors() + server.errors();
    }
  }

  private ServerSocketChannel listen() throws IOException {
    return ServerSocketChannel.open(StandardProtocolFamily.UNIX)
        .bind(UnixDomainSocketAddress.of(directory.resolve("sock")));
  }
}
