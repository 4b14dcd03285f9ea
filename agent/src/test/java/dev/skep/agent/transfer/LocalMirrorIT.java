package dev.skep.agent.transfer;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import dev.skep.agent.docker.DockerVolumeLocator;
import dev.skep.net.netlink.FileHandle;
import dev.skep.testbed.process.Prerequisites;
import java.io.IOException;
import java.lang.foreign.Arena;
import java.lang.foreign.MemorySegment;
import java.lang.foreign.ValueLayout;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.atomic.AtomicBoolean;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Mirrors real directories, and lets rsync judge the result. */
class LocalMirrorIT {
  @TempDir private Path directory;
  private Path disk;
  private TransferServer server;
  private boolean mounted;

  @BeforeEach
  void startServer() throws Exception {
    Prerequisites.ensureForCaptures();
    disk = Files.createDirectory(directory.resolve("disk"));
    Files.createDirectory(disk.resolve("a"));
    server =
        TransferServer.listen(
            directory.resolve("run/sock"),
            new DockerVolumeLocator("unix:///unused"),
            _ -> {
              throw new IOException("the test has only one node");
            },
            0);
  }

  @AfterEach
  void stopServer() throws Exception {
    server.close();
    if (mounted) {
      Shell.run(directory, "umount -l disk");
    }
  }

  @ParameterizedTest
  @ValueSource(strings = {"ext4", "xfs"})
  void keepsEverythingThatAMoveKeeps(String fileSystem) throws Exception {
    mount(fileSystem);
    change(
        """
        mkdir -p dir/sub other kind; echo one > dir/sub/file; echo two > other/file
        head -c 3000001 /dev/urandom > large; head -c 1048576 /dev/zero > zeros
        truncate -s 5G sparse; echo end >> sparse
        echo odd > "$(printf 'odd\\377\\nname')"
        echo linked > first; ln first second; ln first dir/third
        ln -s /etc/hostname link; chown -h 7:8 link; ln -P link link2
        mkfifo fifo; mknod null c 1 3; mknod wide c 300 70000
        echo setuid > program; chown 5:6 program; chmod 4755 program
        setfacl -m u:9:r large; setfacl -d -m u:9:rwx dir; setfattr -n user.a -v b large .
        setfattr -n security.capability -v 0x0100000200200000000000000000000000000000 program
        touch -d @-1.5 other/file; chown 3:4 .; chmod 2750 .
        """);
    mirror();
    assertThat(blocks("b/sparse")).isLessThan(1000);
    assertThat(blocks("b/zeros")).isGreaterThanOrEqualTo(2048);

    change(
        """
        printf x | dd of=large bs=1 seek=70000 conv=notrunc; fallocate -p -o 1M -l 1M large
        setfattr -x user.a large; setfacl -b large; truncate -s 100 zeros
        echo new > dir/new; setfacl -b dir/new; chown 6:6 program; chmod 4755 program
        rm second; echo separate > second; ln other/file joined; echo more >> first
        mv dir/sub moved; mv other dir/sub; rmdir kind; ln -s dir kind; rm fifo; mkdir fifo
        ln -sfn elsewhere link; rm sparse
        """);
    mirror();
    assertThat(blocks("b/large")).isLessThan(4200);
    assertThat(Shell.run(disk, "stat -c %h b/first b/second b/joined")).isEqualTo("2\n1\n2");
  }

  @Test
  void unchangedFilesAreNeitherReadNorTouched() throws Exception {
    mount("ext4");
    change("echo cold > cold; echo same > same; echo hot > hot");
    mirrorUntilCurrent();
    String before = Shell.run(disk, "stat -c %z b/cold b/same");

    change("chmod u+r same; echo new > hot");
    try (LocalMirror mirror = open(() -> {})) {
      mirror.flush(List.of());
      mirror.copyQuiet(() -> {});
      assertThat(mirror.isConsistent(() -> {})).isTrue();
      mirror.finish();
      assertThat(mirror.totals().files()).isEqualTo(2);
    }

    assertEqual();
    assertThat(Shell.run(disk, "stat -c %z b/cold b/same")).isEqualTo(before);
  }

  @Test
  void clonesAFileUnlessItIsFragmented() throws Exception {
    mount("xfs");
    change("head -c 8M /dev/urandom > whole; cp --reflink=never whole split");
    mirror();
    assertThat(Shell.run(disk, "filefrag -v b/split")).contains("shared");

    change(
        """
        echo >> whole; xfs_io -c 'cowextsize 4096' split
        for block in $(seq 0 4 2047); do echo "pwrite -q $((block * 4096)) 4096"; done | xfs_io split
        """);
    mirror();

    assertThat(Shell.run(disk, "filefrag -v b/whole | grep -E '^ +[0-9]+:'").lines())
        .allMatch(extent -> extent.contains("shared"));
    assertThat(Shell.run(disk, "filefrag -v b/split | grep -E '^ +[0-9]+:'").lines())
        .anyMatch(extent -> !extent.contains("shared"));
  }

  @Test
  void repairsAChangedTarget() throws Exception {
    change("echo one > file; echo one > twin");
    mirrorUntilCurrent();

    Shell.run(
        disk, "echo two > b/file; touch -r a/file b/file; ln -f b/file b/twin; mkdir b/extra");

    mirror();
  }

  @Test
  void findsWritesThroughAMapping() throws Exception {
    change("head -c 4096 /dev/zero > file");
    try (Arena arena = Arena.ofConfined();
        FileChannel file =
            FileChannel.open(
                disk.resolve("a/file"), StandardOpenOption.READ, StandardOpenOption.WRITE)) {
      MemorySegment page = file.map(FileChannel.MapMode.READ_WRITE, 0, 4096, arena);
      page.set(ValueLayout.JAVA_BYTE, 0, (byte) 1);
      mirrorUntilCurrent();

      page.set(ValueLayout.JAVA_BYTE, 0, (byte) 2);

      mirror();
    }
  }

  @Test
  void filesThatAreReplacedAfterTheListingAreNotFollowedOrOpened() throws Exception {
    Shell.run(directory, "mkdir outside; echo private > outside/file");
    change("mkdir dir; echo 1 > dir/file; echo 2 > link; echo 3 > fifo; echo 4 > device");
    AtomicBoolean replaced = new AtomicBoolean();
    try (LocalMirror mirror = open(() -> {})) {
      mirror.flush(List.of());

      mirror.copyQuiet(() -> {
        if (!replaced.getAndSet(true)) {
          change(
              """
              rm -r dir link fifo device; mkfifo fifo; mknod device c 1 5
              ln -s %1$s/outside dir; ln -s %1$s/outside/file link
              """
                  .formatted(directory));
        }
      });

      assertThat(mirror.isConsistent(() -> {})).isFalse();
    }
    assertThat(Shell.run(disk, "find b -type f")).isEmpty();
    mirror();
  }

  @Test
  void linksInTheTargetAreNotFollowed() throws Exception {
    Shell.run(directory, "mkdir outside; echo private > outside/file");
    String before = Shell.run(directory, "stat -c %z outside outside/file");
    change("ln -s %1$s/outside dir; ln -s %1$s/outside/file file".formatted(directory));
    mirror();

    change("rm dir file; mkdir dir; echo new > dir/file; echo new > file");
    mirror();

    assertThat(Shell.run(directory, "stat -c %z outside outside/file")).isEqualTo(before);
  }

  @Test
  void handlesOpenOnlyRegularFilesAndStayInTheirDirectory() throws Exception {
    change("mkfifo fifo; mknod device c 1 3; echo 1 > file; ln -s file link; ln -s . dir");
    try (FileHandle root = FileHandle.of(disk.resolve("a"));
        FileTree tree = new FileTree(disk.resolve("a"))) {
      for (String name : new String[] {"fifo", "device", "link"}) {
        try (FileHandle file = Objects.requireNonNull(root.find(name))) {
          assertThatThrownBy(() -> file.open(false)).isInstanceOf(IllegalStateException.class);
        }
      }
      assertThat(tree.find("/volume/dir/file")).isNull();
      assertThatThrownBy(() -> root.find("..")).isInstanceOf(IllegalArgumentException.class);
      assertThatThrownBy(() -> root.find("dir/file")).isInstanceOf(IllegalArgumentException.class);
    }
  }

  @Test
  void noticesThatTheSourceWasExchanged() throws Exception {
    try (LocalMirror mirror = open(() -> {})) {
      mirror.flush(List.of());
      Shell.run(disk, "mv a old; mkdir a");

      mirror.copyQuiet(() -> {});
      assertThat(mirror.isConsistent(() -> {})).isFalse();
    }
  }

  @Test
  void writesNothingIfTheCopyDoesNotFit() throws Exception {
    mount("ext4");
    change("fallocate -l 200M file");

    assertThatThrownBy(this::mirror)
        .isInstanceOf(DiskBudget.ExceededException.class)
        .hasMessageContaining("MiB needed");

    assertThat(disk.resolve("b")).isEmptyDirectory();
  }

  @Test
  void deepTreeIsRejectedWithoutALongList() throws Exception {
    change("mkdir -p " + ("d".repeat(200) + "/").repeat(100));
    try (LocalMirror mirror = open(() -> {})) {
      mirror.flush(List.of());

      assertThatThrownBy(mirror::planLive).hasMessageContaining("too long to copy");

      // The complete list has a megabyte.
      assertThat(Files.size(disk.resolve("state/originals"))).isLessThan(64 * 1024);
    } finally {
      change("rm -r d*");
    }
  }

  private void mount(String fileSystem) throws Exception {
    Shell.run(
        directory,
        "truncate -s 320M image; mkfs.%s -q image; mount image disk".formatted(fileSystem));
    mounted = true;
    Files.createDirectory(disk.resolve("a"));
  }

  private void change(String script) throws IOException {
    try {
      Shell.run(disk.resolve("a"), script);
    } catch (InterruptedException e) {
      throw new IOException(e);
    }
  }

  private long blocks(String file) throws Exception {
    return Long.parseLong(Shell.run(disk, "stat -c %b " + file));
  }

  private LocalMirror open(LocalMirror.Cancellation cancellation) throws Exception {
    return new LocalMirror(
        server, disk.resolve("a"), disk.resolve("b"), disk.resolve("state"), cancellation);
  }

  private void mirror() throws Exception {
    try (LocalMirror mirror = open(() -> {})) {
      mirror.flush(List.of());
      mirror.planLive();
      mirror.copyLive();
      mirror.copyQuiet(() -> {});
      assertThat(mirror.isConsistent(() -> {})).isTrue();
      mirror.finish();
    }
    assertEqual();
  }

  private void mirrorUntilCurrent() {
    await()
        .atMost(Duration.ofMinutes(1))
        .pollInterval(Duration.ofMillis(500))
        .until(() -> {
          mirror();
          try (LocalMirror mirror = open(() -> {})) {
            return mirror.isCurrent();
          }
        });
  }

  private void assertEqual() throws Exception {
    String compare = "rsync -naHAXi --delete --numeric-ids --modify-window=-1 ";
    assertThat(Shell.run(disk, compare + "a/ b/")).isEmpty();
    assertThat(Shell.run(disk, compare + "--checksum --exclude=sparse a/ b/")).isEmpty();
  }
}
