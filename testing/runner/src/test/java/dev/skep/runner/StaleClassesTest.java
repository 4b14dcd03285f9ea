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
  private static final String GENERATED = "core/target/generated-sources/annotations/dev/core/";
  private static final String BUILDER = GENERATED + "TaskBuilder.java";
  private static final String BUILDER_CLASS = "core/target/classes/dev/core/TaskBuilder.class";
  private static final String OTHER_BUILDER = GENERATED + "TasksBuilder.java";
  private static final String RESOURCE = "app/src/test/resources/routes.txt";
  private static final String TEST = "app/target/test-classes/dev/app/AppTest.class";
  private static final List<String> OUTPUT =
      List.of(TASK, NESTED, TASKS, BUILDER, BUILDER_CLASS, OTHER_BUILDER, TEST);

  private final SampleProject sample;
  private final Path task;
  private final Path test;

  StaleClassesTest(@TempDir Path root) throws IOException {
    sample = new SampleProject(root);
    task = root.resolve(sample.source("core", "Task", ""));
    test = root.resolve(sample.source("app", "AppTest", "import dev.core.Task;"));
    sample.source("core", "Tasks", "");
    sample.write(RESOURCE, "");
    StaleClasses.delete(sample.project(), new SourceGraph(sample.project()));
    OUTPUT.forEach(file -> sample.write(file, ""));
    sample.write(BUILDER, "Task build()");
    sample.write(OTHER_BUILDER, "Tasks build()");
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

    assertThat(deletedFiles()).containsExactly(TASK, NESTED, BUILDER, BUILDER_CLASS, TEST);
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
  void deletesEverythingIfAResourceIsRemovedButNotIfItChanged() throws IOException {
    Files.setLastModifiedTime(sample.root().resolve(RESOURCE), FileTime.fromMillis(0));
    assertThat(deletedFiles()).isEmpty();

    Files.delete(sample.root().resolve(RESOURCE));
    assertThat(deletedFiles()).containsExactlyElementsOf(OUTPUT);
  }

  @Test
  void deletesEverythingIfAPomChanged() throws IOException {
    Files.setLastModifiedTime(sample.root().resolve("app/pom.xml"), FileTime.fromMillis(0));

    assertThat(deletedFiles()).containsExactlyElementsOf(OUTPUT);
  }
}
