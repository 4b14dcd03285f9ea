package dev.skep.agent.docker.host;

import static org.assertj.core.api.Assertions.assertThat;

import dev.skep.agent.runtime.NodeStorage.Size;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Optional;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Measures a real process, which a substitute for proc(5) places in a container's cgroup. */
class DeletedFilesTest {
  private static final String CONTAINER = "a".repeat(64);
  private static final Duration TIMEOUT = Duration.ofMinutes(1);

  /** Only "big" counts. It is open twice, and ends with a hole. */
  private static final String SCRIPT =
      """
      set -e
      memory=$(mktemp -p /dev/shm)
      exec 3>big 4<big 5>"$memory" 6>'kept (deleted)'
      rm "$memory"
      for descriptor in 3 5 6; do head -c 1048576 /dev/urandom >&$descriptor; done
      truncate -s 1G big
      rm big
      echo ready
      read -r line
      exec 3>&-
      echo closed
      read -r line
      """;

  @TempDir private Path directory;
  @TempDir private Path proc;
  private Process child;

  @BeforeEach
  void start() throws IOException {
    child = new ProcessBuilder("sh", "-c", SCRIPT).directory(directory.toFile()).start();
    assertThat(child.inputReader().readLine()).isEqualTo("ready");
  }

  @AfterEach
  void stop() throws InterruptedException {
    child.destroyForcibly().waitFor();
  }

  private void addProcess(String pid, String cgroup, Path root) throws IOException {
    Path process = Files.createDirectory(proc.resolve(pid));
    Files.writeString(process.resolve("cgroup"), cgroup + "\n");
    Files.createSymbolicLink(process.resolve("fd"), Path.of("/proc/" + child.pid() + "/fd"));
    Files.createSymbolicLink(process.resolve("root"), root);
  }

  private static void assertOnlyBigCounts(Size size) {
    assertThat(size.bytes()).isBetween(1L << 20, (2L << 20) - 1);
    assertThat(size.inodes()).isEqualTo(1);
    assertThat(size.complete()).isTrue();
  }

  @Test
  void countsEachFileInTheRootFileSystemOnceUntilItIsClosed() throws Exception {
    addProcess("1", "0::/system.slice/docker-" + CONTAINER + ".scope", directory);
    addProcess("2", "0::/system.slice/docker-" + CONTAINER + ".scope/child", directory);
    DeletedFiles files = new DeletedFiles(proc, Optional.empty(), TIMEOUT);

    assertOnlyBigCounts(files.of(CONTAINER));
    assertThat(files.of("b".repeat(64))).isEqualTo(Size.ZERO);
    stop();
    assertThat(files.of(CONTAINER)).isEqualTo(Size.ZERO);
  }

  @Test
  void countsAVolumeOnlyOnTheDiskOfTheLayers() throws IOException {
    addProcess("1", "4:memory:/docker/" + CONTAINER, Path.of("/proc"));
    Optional<String> device = Optional.of(Files.getAttribute(directory, "unix:dev").toString());

    assertOnlyBigCounts(new DeletedFiles(proc, device, TIMEOUT).of(CONTAINER));
    assertThat(new DeletedFiles(proc, Optional.empty(), TIMEOUT).of(CONTAINER))
        .isEqualTo(Size.ZERO);
  }

  @Test
  void readerIsChargedOnlyForFilesInItsRootFileSystem() throws IOException {
    String owner = "b".repeat(64);
    addProcess("1", "0::/docker/" + CONTAINER, Path.of("/proc"));
    addProcess("2", "0::/docker/" + owner, directory);
    child.outputWriter().append('\n').flush();
    assertThat(child.inputReader().readLine()).isEqualTo("closed");
    Optional<String> device = Optional.of(Files.getAttribute(directory, "unix:dev").toString());

    DeletedFiles files = new DeletedFiles(proc, device, TIMEOUT);

    assertThat(files.of(CONTAINER)).isEqualTo(Size.ZERO);
    assertOnlyBigCounts(files.of(owner));
  }

  @Test
  void isIncompleteAfterTheTimeLimit() throws IOException {
    addProcess("1", "0::/docker/" + CONTAINER, directory);

    Size size = new DeletedFiles(proc, Optional.empty(), Duration.ZERO).of(CONTAINER);

    assertThat(size.complete()).isFalse();
  }
}
