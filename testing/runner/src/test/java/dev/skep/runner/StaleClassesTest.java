package dev.skep.runner;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.FileTime;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class StaleClassesTest {
  private static final String TASK = "core/target/classes/dev/core/Task.class";
  private static final String NESTED = "core/target/classes/dev/core/Task$Status.class";
  private static final String TASKS = "core/target/classes/dev/core/Tasks.class";
  private static final String BUILDER = "core/target/generated-sources/dev/core/TaskBuilder.java";
  private static final String TEST = "app/target/test-classes/dev/app/AppTest.class";
  private static final List<String> OUTPUT = List.of(TASK, NESTED, TASKS, BUILDER, TEST);

  private final SampleProject sample;
  private final Path task;
  private final Path test;

  StaleClassesTest(@TempDir Path root) throws IOException {
    sample = new SampleProject(root);
    task = root.resolve(sample.source("core", "Task", ""));
    test = root.resolve(sample.source("app", "AppTest", "import dev.core.Task;"));
    sample.source("core", "Tasks", "");
    StaleClasses.delete(sample.project(), new SourceGraph(sample.project()));
    OUTPUT.forEach(file -> sample.write(file, ""));
  }

  private Stream<String> deletedFiles() throws IOException {
    StaleClasses.delete(sample.project(), new SourceGraph(sample.project()));
    return OUTPUT.stream().filter(file -> !Files.exists(sample.root().resolve(file)));
  }

  @Test
  void keepsEverythingIfNothingChanged() throws IOException {
    assertThat(deletedFiles()).isEmpty();
  }

  @Test
  void deletesTheClassesOfAChangedFileAndItsUsersEvenIfTheFileIsOlder() throws IOException {
    Files.setLastModifiedTime(task, FileTime.fromMillis(0));

    assertThat(deletedFiles()).containsExactly(TASK, NESTED, TEST);
  }

  @Test
  void deletesTheClassOfARemovedTest() throws IOException {
    Files.delete(test);

    assertThat(deletedFiles()).containsExactly(TEST);
  }

  @Test
  void deletesGeneratedCodeIfAMainSourceIsRemoved() throws IOException {
    Files.delete(task);

    assertThat(deletedFiles()).containsExactlyElementsOf(OUTPUT);
  }

  @Test
  void deletesEverythingIfAPomChanged() throws IOException {
    Files.setLastModifiedTime(sample.root().resolve("app/pom.xml"), FileTime.fromMillis(0));

    assertThat(deletedFiles()).containsExactlyElementsOf(OUTPUT);
  }
}
