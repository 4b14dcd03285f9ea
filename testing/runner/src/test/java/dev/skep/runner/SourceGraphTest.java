package dev.skep.runner;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Path;
import java.util.List;
import java.util.Set;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class SourceGraphTest {
  private final SampleProject sample;
  private final String task;

  SourceGraphTest(@TempDir Path root) {
    sample = new SampleProject(root);
    task = sample.source("core", "Task", "record Task() {}");
  }

  private Set<String> affectedBy(String file) {
    return new SourceGraph(sample.project()).affectedBy(List.of(file));
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "import dev.core.Task;",
        "import dev.core.Task.Status;",
        "import static dev.core.Task.of;",
        "import dev.core.*; Task task;",
        "import dev.core.TaskStatusBuilder;",
        "String mainClass = \"dev.core.Task\";",
        "String url = \"http://host/*\"; dev.core.Task task;",
        "char quote = '\"'; /* a */ String s = \"//\"; dev.core.Task task;",
        "String s = \"\"\"\n \" // \"\"\"; dev.core.Task task;",
        "classes = new ClassFileImporter().importPackages(\"dev.core\");",
        "Files.walk(Repository.resolve(\"\"));",
        "Path sources = Path.of(\"..\", module, \"src\");",
        "Path sources = Path.of(\n  \"..\", \"core\", \"src\");"
      })
  void changeAffectsTestThatRefersToIt(String code) {
    String test = sample.source("app", "AppTest", code);

    assertThat(affectedBy(task)).containsExactly(test, task);
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "import dev.other.Task; Task task;",
        "import dev.core.Tasks;",
        "/** See {@link dev.core.Task}. */",
        "// dev.core.Task",
        "Path page = Path.of(\"../docs/page.txt\");",
        "assertRejected(\"..\");"
      })
  void changeDoesNotAffectTestThatOnlyResemblesAReference(String code) {
    sample.source("app", "AppTest", code);

    assertThat(affectedBy(task)).containsExactly(task);
  }

  @Test
  void changeAffectsIndirectUsersButNotWhatItUses() {
    String plan = sample.source("core", "Plan", "Task task;");
    String main = sample.source("app", "Main", "import dev.core.Plan;");
    String test = sample.source("app", "MainTest", "Main.run();");

    assertThat(affectedBy(task)).containsExactlyInAnyOrder(task, plan, main, test);
    assertThat(affectedBy(main)).containsExactlyInAnyOrder(main, test);
  }

  @Test
  void removedFileAffectsItsFormerUsers() {
    String test = sample.source("core", "PlanTest", "new Plan();");

    assertThat(affectedBy("core/src/main/java/dev/core/Plan.java")).contains(test);
  }

  @Test
  void resourceAffectsTheCodeBesideIt() {
    String coreTest = sample.source("core", "CoreTest", "");
    String user = sample.source("app", "UserTest", "import dev.core.Task;");
    sample.source("app", "OtherTest", "");

    assertThat(affectedBy("core/src/main/resources/a.json")).containsOnly(task, coreTest, user);
    assertThat(affectedBy("core/src/test/data/a.yml")).containsOnly(coreTest);
  }

  @Test
  void documentAffectsOnlyTheTestsThatReadIt() {
    String reader = sample.source("app", "PageTest", "Path.of(\"..\", \"docs\", \"page.txt\")");
    String options = sample.source("app", "HeapTest", "run(\"@../packaging/options\")");

    assertThat(affectedBy("docs/page.txt")).containsOnly(reader);
    assertThat(affectedBy("packaging/options")).containsOnly(options);
    assertThat(affectedBy("docs/other.txt")).isEmpty();
  }

  @ParameterizedTest
  @ValueSource(strings = {"pom.xml", "app/pom.xml", ".mvn/jvm.config", "testing/jvm.options"})
  void buildFileAffectsEverything(String file) {
    String test = sample.source("app", "AppTest", "");

    assertThat(affectedBy(file)).containsOnly(task, test);
  }
}
