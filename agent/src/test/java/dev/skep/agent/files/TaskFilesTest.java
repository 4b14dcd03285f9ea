package dev.skep.agent.files;

import static dev.skep.agent.Tasks.file;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import dev.skep.agent.Tasks;
import dev.skep.agent.files.TaskFiles.TaskFile;
import dev.skep.agent.runtime.IdMapping;
import dev.skep.agent.runtime.RuntimeFailure;
import dev.skep.api.Bytes;
import dev.skep.api.model.Node;
import dev.skep.api.value.FileArchive;
import dev.skep.api.wire.agent.AssignedTask;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

class TaskFilesTest {
  private static final Path SHARED_MEMORY = Path.of("/dev/shm");
  private static final Node.Description HOST = Tasks.HOST;

  private Path directory = SHARED_MEMORY;
  private TaskFiles files = new TaskFiles(SHARED_MEMORY);

  @BeforeEach
  void start() throws IOException {
    assumeTrue(Files.isWritable(SHARED_MEMORY), "/dev/shm is not writable");
    directory = Files.createTempDirectory(SHARED_MEMORY, "skep-files");
    files = new TaskFiles(directory.resolve("files"));
  }

  @AfterEach
  void stop() throws IOException {
    try (Stream<Path> tree = Files.walk(directory)) {
      for (Path path : tree.sorted(Comparator.reverseOrder()).toList()) {
        Files.delete(path);
      }
    }
  }

  @Test
  void targetPathsMatchSwarm() throws Exception {
    String uid = String.valueOf(Files.getAttribute(directory, "unix:uid"));
    String gid = String.valueOf(Files.getAttribute(directory, "unix:gid"));
    AssignedTask task =
        Tasks.task(
            1,
            container ->
                container
                    .secrets(
                        List.of(
                            file("a", "name", uid, gid, 0440), file("b", "/abs", uid, gid, 0400)))
                    .configs(List.of(file("c", "etc/app", uid, gid, 0444))));

    List<TaskFile> written =
        files.write(
            task,
            HOST,
            Map.of(
                "digest-a", Bytes.utf8("1"), "digest-b", Bytes.utf8("2"), "digest-c", Bytes.EMPTY),
            IdMapping.IDENTITY);

    assertThat(written)
        .extracting(TaskFile::target)
        .containsExactly("/run/secrets/name", "/abs", "/etc/app");
    assertThat(Files.readString(written.get(1).source())).isEqualTo("2");
    assertThat(files.tasks()).containsExactly(task.id());

    files.remove(task.id());
    files.remove(task.id());
    assertThat(files.tasks()).isEmpty();
  }

  @Test
  void expandsTemplatesAndWritesOtherFilesUnchanged() throws Exception {
    String uid = String.valueOf(Files.getAttribute(directory, "unix:uid"));
    String gid = String.valueOf(Files.getAttribute(directory, "unix:gid"));
    AssignedTask task =
        Tasks.task(
            4,
            container ->
                container
                    .secrets(List.of(file("a", "key", uid, gid, 0400)))
                    .configs(
                        List.of(
                            file("b", "/b", uid, gid, 0444).asTemplate(),
                            file("c", "/c", uid, gid, 0444))));
    String text = "{{.Node.Hostname}} {{.Task.Slot}} {{secret \"key\"}}";

    List<TaskFile> written =
        files.write(
            task,
            HOST,
            Map.of(
                "digest-a", Bytes.utf8("s"),
                "digest-b", Bytes.utf8(text),
                "digest-c", Bytes.utf8(text)),
            IdMapping.IDENTITY);

    assertThat(Files.readString(written.get(1).source())).isEqualTo("host1 4 s");
    assertThat(Files.readString(written.get(2).source())).isEqualTo(text);
  }

  @Test
  void writesNothingForTaskWithoutFiles() throws Exception {
    assertThat(files.write(Tasks.task(1), HOST, Map.of(), IdMapping.IDENTITY)).isEmpty();
    assertThat(directory).isEmptyDirectory();
  }

  @Test
  void rejectsArchivesThatNeedTooMuchMemory() throws IOException {
    FileArchive archive = new FileArchive();
    archive.add(new FileArchive.Entry("", 0644, 0, 0, Bytes.of(new byte[3 << 20])));
    Map<String, Bytes> contents = Map.of("digest-a", archive.encode());
    AssignedTask task =
        Tasks.task(
            1,
            container ->
                container.secrets(
                    Stream.of("/a", "/b", "/c")
                        .map(target -> file("a", target, "0", "0", 0444).withArchive(true))
                        .toList()));

    assertThatThrownBy(() -> files.write(task, HOST, contents, IdMapping.IDENTITY))
        .isInstanceOf(RuntimeFailure.Rejected.class)
        .hasMessageContaining("more than 8 MiB of memory");
    assertThat(directory).isEmptyDirectory();
  }

  @Test
  void rejectsNonNumericOwner() {
    AssignedTask task =
        Tasks.task(
            1, container -> container.secrets(List.of(file("a", "name", "root", "0", 0440))));

    assertThatThrownBy(
            () -> files.write(task, HOST, Map.of("digest-a", Bytes.utf8("1")), IdMapping.IDENTITY))
        .isInstanceOf(RuntimeFailure.Rejected.class)
        .hasMessage("secret a: uid must be a number, not \"root\"");
  }

  @Test
  void rejectsFileWhoseDataIsMissing() {
    AssignedTask task =
        Tasks.task(1, container -> container.configs(List.of(file("c", "/c", "0", "0", 0444))));

    assertThatThrownBy(() -> files.write(task, HOST, Map.of(), IdMapping.IDENTITY))
        .isInstanceOf(RuntimeFailure.Rejected.class)
        .hasMessage("config c: the data has not been received from the managers");
  }
}
