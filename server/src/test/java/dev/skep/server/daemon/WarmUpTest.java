package dev.skep.server.daemon;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.skep.api.model.Task;
import dev.skep.api.value.TaskState;
import dev.skep.server.SkepdCommand;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests that a manager prepares its first deployment, by counting the classes that it loads. */
class WarmUpTest {
  private static final Duration TIMEOUT = Duration.ofMinutes(3);
  private static final String DEPLOYMENT_CLASSES =
      "admission.service|api.validation.rules|controllers.(placement|slots|task)";

  @Test
  void sampleDeploymentEndsWithRunningTasks() {
    assertThat(SampleDeployment.run().tasks().map(Task::state))
        .containsExactly(TaskState.RUNNING, TaskState.RUNNING);
  }

  @Test
  void firstDeploymentFindsMostOfItsClassesLoaded(@TempDir Path directory) throws IOException {
    Path log = directory.resolve("classes");
    List<String> command = new ArrayList<>(SkepdCommand.uncached());
    command.addAll(0, List.of("env", "_JAVA_OPTIONS=-Xlog:class+load:file=" + log));
    try (SkepdProcess manager = SkepdProcess.launch(command, directory)) {
      await().atMost(TIMEOUT).until(manager::isReady);
      manager.init();
      // The warm-up computes the service's health after it has run the controllers.
      await().atMost(TIMEOUT).until(() -> countLoaded(log, "controllers.health.SlotHealth") > 0);
      long prepared = countLoaded(log, DEPLOYMENT_CLASSES);

      manager.apply("shop", "services: {web: {image: web, deploy: {replicas: 6}}}");
      await().atMost(TIMEOUT).until(() -> manager.runningTasks() == 6);

      assertThat(countLoaded(log, DEPLOYMENT_CLASSES) - prepared).isLessThan(prepared / 2);
      assertThat(manager.log()).doesNotContain("warm-up failed");
    }
  }

  private static long countLoaded(Path log, String prefixes) throws IOException {
    Pattern name = Pattern.compile("] dev.skep.(" + prefixes + ")");
    try (Stream<String> lines = Files.lines(log)) {
      return lines.filter(name.asPredicate()).count();
    }
  }
}
