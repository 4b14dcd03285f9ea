package dev.skep.cli.command.container;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.skep.api.wire.json.JsonReader;
import dev.skep.api.wire.json.RecordMapper;
import dev.skep.api.wire.rest.TaskView;
import dev.skep.cli.client.StreamDemultiplexer;
import dev.skep.cli.command.base.CliException;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.EOFException;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.io.PrintStream;
import java.net.SocketException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.atomic.AtomicBoolean;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Tests the argument parsing and stream handling of {@code exec}, {@code cp} and {@code
 * port-forward}.
 */
class ContainerArgumentsTest {
  private static TaskView task(String name, int slot, String node, String desired, String state) {
    return RecordMapper.read(
        JsonReader.read(
            """
            {"name": "%s", "slot": %d, "node": "%s", "desired": "%s", "state": "%s"}
            """
                .formatted(name, slot, node, desired, state)),
        TaskView.class);
  }

  @Test
  void prefersRunningTasksThatAreNotShuttingDown() {
    List<TaskView> tasks =
        List.of(
            task("web.1", 1, "a", "shutdown", "running"),
            task("web.1", 1, "b", "running", "preparing"),
            task("web.3", 3, "a", "running", "running"),
            task("web.2", 2, "b", "running", "running"));
    assertThat(RunningTaskResolver.running(tasks))
        .extracting(TaskView::slot)
        .containsExactly(2, 3, 1);
    assertThat(RunningTaskResolver.inSlot(tasks, "3")).hasSize(1);
  }

  @Test
  void staysOnTheChosenNodeOfAGlobalService() {
    TaskView onA = task("agent.a", 0, "a", "running", "running");
    TaskView onB = task("agent.b", 0, "b", "running", "running");

    assertThat(RunningTaskResolver.follow(List.of(onA, onB), "agent", onB)).isEqualTo(onB);
  }

  @Test
  void matchesGlobalServiceSlotByNodeName() {
    List<TaskView> tasks =
        List.of(
            task("agent.a", 0, "host-a", "running", "running"),
            task("agent.b", 0, "host-b", "running", "running"));
    assertThat(RunningTaskResolver.inSlot(tasks, "host-b"))
        .extracting(TaskView::name)
        .contains("agent.b");
    assertThat(RunningTaskResolver.inSlot(tasks, "1")).isEmpty();
  }

  @Test
  void distinguishesContainerPathsFromLocalPaths() {
    assertThat(CopyLocation.parse("web.1:/etc/hosts"))
        .isEqualTo(new CopyLocation("web.1", "/etc/hosts"));
    assertThat(CopyLocation.parse("./a:b")).isEqualTo(new CopyLocation("", "./a:b"));
    assertThat(CopyLocation.parse("/a:b")).isEqualTo(new CopyLocation("", "/a:b"));
    assertThat(CopyLocation.parse("-").isStream()).isTrue();
    assertThat(CopyLocation.parse("web:/srv/site/").name()).isEqualTo("site");
    assertThat(CopyLocation.parse("web:/srv/site/").parent()).isEqualTo("/srv/");
    assertThat(CopyLocation.parse("note").parent()).isEqualTo(".");
  }

  @Test
  void parsesPortMappingWithOptionalLocalPort() {
    assertThat(PortForwardCommand.PortMapping.parse("80"))
        .isEqualTo(new PortForwardCommand.PortMapping(80, 80));
    assertThat(PortForwardCommand.PortMapping.parse("0:80"))
        .isEqualTo(new PortForwardCommand.PortMapping(0, 80));
    for (String invalid : List.of("", "a:80", "80:0", "70000:80", "1:2:3")) {
      assertThatThrownBy(() -> PortForwardCommand.PortMapping.parse(invalid))
          .isInstanceOf(CliException.class)
          .hasMessageContaining("invalid port mapping '" + invalid + "'");
    }
  }

  @Test
  void execOutputFailsWhenThePipeIsClosed() {
    PrintStream closed = new PrintStream(new ByteArrayOutputStream());
    closed.close();
    byte[] frames = {1, 0, 0, 0, 0, 0, 0, 2, 'o', 'k'};
    OutputStream out = new ProcessStreams.CheckedOutput(closed);
    assertThatThrownBy(() -> StreamDemultiplexer.copy(new ByteArrayInputStream(frames), out, out))
        .isInstanceOf(ProcessStreams.OutputClosedException.class);
  }

  @Test
  void demultiplexesStdoutAndStderr() throws IOException {
    byte[] frames = {1, 0, 0, 0, 0, 0, 0, 2, 'o', 'k', 2, 0, 0, 0, 0, 0, 0, 1, '!'};
    ByteArrayOutputStream out = new ByteArrayOutputStream();
    ByteArrayOutputStream err = new ByteArrayOutputStream();
    StreamDemultiplexer.copy(
        new ByteArrayInputStream(frames), new PrintStream(out), new PrintStream(err));
    assertThat(out).hasToString("ok");
    assertThat(err).hasToString("!");
    assertThatThrownBy(() ->
            StreamDemultiplexer.copy(
                new ByteArrayInputStream(frames, 0, 9), new PrintStream(out), new PrintStream(err)))
        .isInstanceOf(EOFException.class);
  }

  @Test
  void extractsOnlyRequestedEntryAndClearsSetuidBits(@TempDir Path tempDir) throws IOException {
    Path tool = Files.writeString(tempDir.resolve("tool"), "x");
    assertThat(new ProcessBuilder("chmod", "6755", tool.toString()).start().onExit().join())
        .returns(0, Process::exitValue);
    Path target = Files.createDirectory(tempDir.resolve("target"));
    TarProcess.pack(tool, "tool", archive -> TarProcess.unpack(archive, target, "tool"));
    TarProcess.pack(tool, "other", archive -> TarProcess.unpackAs(archive, target, "same"));
    for (String name : List.of("tool", "same")) {
      int mode = (int) Files.getAttribute(target.resolve(name), "unix:mode");
      assertThat(mode & 07000).as(name).isZero();
    }
    assertThatThrownBy(() ->
            TarProcess.pack(tool, ".bashrc", archive -> TarProcess.unpack(archive, target, "tool")))
        .isInstanceOf(CliException.class);
    assertThat(target.resolve(".bashrc")).doesNotExist();
  }

  @Test
  void downloadMergesDirectoriesAndDoesNotFollowLinks(@TempDir Path target) throws IOException {
    Path site = Files.createDirectory(target.resolve("site"));
    Files.writeString(site.resolve("kept"), "old");
    Path link = Files.createSymbolicLink(target.resolve("link"), site);
    try (StagedCopy copy = new StagedCopy(target)) {
      Files.createDirectories(copy.directory().resolve("site/new"));
      copy.commit(".");
      Files.createDirectories(copy.directory().resolve("link/other"));
      assertThatThrownBy(() -> copy.commit(".")).hasMessage(link + " is not a directory");
    }
    assertThat(site.toFile().list()).containsExactlyInAnyOrder("kept", "new");
  }

  @Test
  void closesContainerConnectionWhenClientResets() {
    AtomicBoolean closed = new AtomicBoolean();
    @SuppressWarnings("InputStreamSlowMultibyteRead") // The first read fails.
    InputStream reset =
        new InputStream() {
          @Override
          public int read() throws IOException {
            throw new SocketException("Connection reset");
          }
        };
    assertThatThrownBy(() ->
            new PortForwardCommand.ClientInputStream(reset, () -> closed.set(true))
                .read(new byte[1]))
        .hasMessage("Connection reset");
    assertThat(closed).isTrue();
  }

  @Test
  void renamingArchiveRootPreservesSymlinkTargets(@TempDir Path tempDir) throws IOException {
    Path site = Files.createDirectories(tempDir.resolve("site"));
    Files.writeString(site.resolve("page"), "hello");
    Files.createSymbolicLink(site.resolve("link"), Path.of("site/page"));
    Path target = Files.createDirectory(tempDir.resolve("target"));
    TarProcess.pack(site, "a&b, c\\", archive -> TarProcess.unpackAs(archive, target, "a&b, c\\"));
    Path copy = target.resolve("a&b, c\\");
    assertThat(copy.resolve("page")).hasContent("hello");
    assertThat(Files.readSymbolicLink(copy.resolve("link"))).isEqualTo(Path.of("site/page"));
  }
}
