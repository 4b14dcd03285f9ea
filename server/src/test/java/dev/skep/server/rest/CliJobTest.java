package dev.skep.server.rest;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.skep.api.model.Task;
import dev.skep.server.rest.CliFixture.CliResult;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Tests triggered jobs with the CLI and an in-memory manager. */
class CliJobTest {
  private static final String STACK =
      """
      jobs:
        report:
          image: report:1
          environment: [FORMAT=pdf]
          triggers:
            schedule:
              - {cron: "15 4 29 2 *", timezone: Europe/Berlin}
          x-skep:
            timeout: 1h
            retries: 2
            placement: {constraints: [node.role == manager]}
            resources: {limits: {memory: 64m}}
      """;

  private static final String RELEASE =
      """
      services:
        web:
          image: %1$s
          deploy:
            update_config: {monitor: 200ms, failure_action: rollback}
            rollback_config: {monitor: 10ms}
      jobs:
        backup: {image: "backup:1", triggers: {manual: true}}
        report: {image: "%1$s", triggers: {manual: true}}
        cleanup: {image: "%1$s", triggers: {manual: true}, depends_on: [web]}
      """;

  @TempDir Path directory;

  private CliFixture cli;

  @BeforeEach
  void start() {
    cli = new CliFixture(directory);
  }

  @AfterEach
  void stop() {
    cli.close();
  }

  private String apply(String stack) throws IOException {
    cli.write("shop.yml", stack);
    return cli.runOk("apply", "-f", "shop.yml", "-s", "shop", "--wait");
  }

  @Test
  void applyingAndUpdatingAJobStartsNoRun() throws IOException {
    apply(STACK);

    String changed = STACK.replace("report:1", "report:2").replace("15 4", "20 4");
    cli.write("shop.yml", changed);
    assertThat(cli.skep("diff", "-f", "shop.yml", "-s", "shop").out())
        .contains("triggers.schedule.cron");
    assertThat(apply(changed)).doesNotContain("job complete");
    assertThat(cli.manager().store().state().tasks()).isEmpty();
    assertThat(cli.runOk("job", "ls")).contains("shop_report", "-02-29 04:20", "never");
    assertThat(cli.runOk("service", "ls")).contains("triggered job", "idle");
    assertThat(cli.runOk("stack", "ls")).contains("Healthy");
    assertThat(cli.skep("job", "logs", "shop_report").err()).contains("has no logs");
    assertThat(cli.skep("service", "scale", "shop_report=1").err()).contains("skep job run");
  }

  @Test
  void diffPredictsNeitherScheduledRunsNorReplacedTasks() throws IOException {
    apply(STACK);
    cli.write("shop.yml", STACK.replace("15 4 29 2", "0 * * *").replace("pdf", "csv"));

    assertThat(cli.skep("diff", "-f", "shop.yml", "-s", "shop").out())
        .contains("(in place)")
        .doesNotContain("Tasks:");
  }

  @Test
  void runThatWaitsForADegradedDependencyReportsTheCause() throws IOException {
    cli.write(
        "shop.yml",
        STACK.replace("environment: [FORMAT=pdf]", "depends_on: [db]")
            + "services: {db: {image: db, deploy: {placement: {constraints: [node.id == x]}}}}");
    cli.runOk("apply", "-f", "shop.yml", "-s", "shop");

    cli.runOk("job", "run", "shop_report");

    await()
        .atMost(Duration.ofMinutes(1))
        .untilAsserted(() -> {
          assertThat(cli.runOk("service", "ls")).contains("DependencyFailed");
          assertThat(cli.runOk("job", "history", "shop_report"))
              .contains("waiting for service shop_db");
        });
  }

  @Test
  void describeShowsTheScheduleAndAForcedUpdateWarnsThatItStartsNoRun() throws IOException {
    apply(STACK);

    assertThat(cli.runOk("describe", "service", "shop_report"))
        .contains("15 4 29 2 *", "Europe/Berlin");
    assertThat(cli.skep("service", "update", "--force", "-d", "shop_report").err())
        .contains("skep job run shop_report");
  }

  @Test
  void exportedAndPrintedFilesDescribeTheSameJob() throws IOException {
    apply(STACK);
    long revision = cli.revision();

    String printed = cli.runOk("config", "-f", "shop.yml");
    cli.write("printed.yml", printed);
    cli.write("export.yml", cli.runOk("get", "stack", "shop", "-o", "yaml"));

    assertThat(printed).contains("jobs:", "placement:").doesNotContain("deploy:");
    cli.runOk("diff", "-f", "printed.yml", "-s", "shop");
    cli.runOk("diff", "-f", "export.yml");
    assertThat(cli.revision()).isEqualTo(revision);
  }

  @Test
  void runWaitsForTheOutcome() throws IOException {
    apply(STACK);
    cli.runOk("job", "suspend", "shop_report");
    assertThat(cli.runOk("job", "ls")).contains("suspended");

    assertThat(cli.runOk("job", "run", "shop_report", "--wait")).contains("Run 1 succeeded");

    assertThat(cli.runOk("job", "history", "shop_report"))
        .contains("manual", "succeeded")
        .doesNotContain("ago ago");
    cli.runOk("job", "logs", "shop_report");
    cli.runOk("job", "resume", "shop_report");
    assertThat(cli.runOk("job", "ls")).contains("04:15", "succeeded").doesNotContain("suspended");
  }

  @Test
  void runThatTimesOutDegradesTheJobButDoesNotFailAnApply() throws IOException {
    String stuck = STACK.replace("1h", "100ms").replace("node.role == manager", "node.id == x");
    apply(stuck);

    CliResult run = cli.skep("job", "run", "shop_report", "--wait");

    assertThat(run.code()).isEqualTo(3);
    assertThat(run.err()).contains("not finished within 100ms");
    await()
        .atMost(Duration.ofMinutes(1))
        .untilAsserted(() -> assertThat(cli.runOk("stack", "ls")).contains("Degraded"));
    apply(stuck.replace("pdf", "csv"));
  }

  @Test
  void laterFileOverridesAJobWithoutRepeatingItsTriggers() throws IOException {
    cli.write("shop.yml", STACK);
    cli.write("more.yml", "jobs: {report: {image: 'report:2'}}");

    assertThat(cli.runOk("config", "-f", "shop.yml", "-f", "more.yml"))
        .contains("report:2", "15 4 29 2 *");
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          29 2          | 30 2                   | shop.yml:7: | never fires
          Europe/Berlin | Mars/Olympus           | shop.yml:7: | unknown time zone 'Mars/Olympus'
          timeout: 1h   | timeout: 0s            | shop.yml:9: | must be positive
          retries: 2    | history: 0             | shop.yml:10: | at least 1
          environment:  | restart:               | shop.yml:4: | unknown key 'restart'
          triggers:     | x-unused:              | shop.yml:2: | requires 'triggers'
          jobs:         | services: {a: {image: a, depends_on: [report]}}\\njobs: | shop.yml:1: | cannot depend on job
          jobs:         | services: {report: {image: a}}\\njobs: | shop.yml:3: | both a job and a service
          """)
  void invalidJobsAreRejectedWithFileAndLine(String from, String to, String line, String message)
      throws IOException {
    cli.write("shop.yml", STACK.replace(from, to.translateEscapes()));

    CliResult result = cli.skep("apply", "-f", "shop.yml", "-s", "shop");

    assertThat(result.code()).isNotZero();
    assertThat(result.err()).contains(line, message);
  }

  @Test
  void blockedRunReportsItsReasonAndCanBeCanceled() throws IOException {
    apply(STACK);
    cli.write(
        "shop.yml",
        STACK
            .replace("node.role == manager", "node.id == x")
            .replace("Berlin", "Berlin, concurrency: queue"));
    cli.runOk("apply", "--force", "-f", "shop.yml", "-s", "shop");
    cli.runOk("job", "run", "shop_report");
    await()
        .atMost(Duration.ofMinutes(1))
        .until(() -> cli.runOk("job", "history", "shop_report").contains("no suitable node"));
    cli.runOk("job", "run", "shop_report");
    assertThat(cli.runOk("job", "ls")).contains("running");

    cli.runOk("job", "cancel", "shop_report");
    await()
        .atMost(Duration.ofMinutes(1))
        .until(() -> cli.skep("job", "cancel", "shop_report").code() == 0);

    await()
        .atMost(Duration.ofMinutes(1))
        .until(() -> cli.manager().store().state().tasks().noneMatch(Task::shouldRun));
    assertThat(cli.runOk("describe", "job", "shop_report")).contains("it was canceled");
    assertThat(cli.skep("job", "cancel", "shop_report").err()).contains("no run in progress");
  }

  @Test
  void deployInAJobIsRejectedWithItsReplacement() throws IOException {
    cli.write("shop.yml", STACK.replace("environment: [FORMAT=pdf]", "deploy: {}"));

    assertThat(cli.skep("apply", "-f", "shop.yml", "-s", "shop").err()).contains("under 'x-skep'");
  }

  /** Applies a release whose web service is rolled back, and returns the command's messages. */
  private String applyBrokenRelease() throws IOException {
    apply(RELEASE.formatted("app:1"));
    cli.revision();
    cli.write("shop.yml", RELEASE.formatted(InMemoryManager.BROKEN_IMAGE));
    CliResult failed = cli.skep("apply", "-f", "shop.yml", "-s", "shop", "--wait");
    assertThat(failed.code()).as("%s", failed).isEqualTo(3);
    cli.revision();
    return failed.err();
  }

  @Test
  void jobThatKeepsARolledBackImageIsDegradedUntilTheStackIsRolledBack() throws IOException {
    assertThat(applyBrokenRelease())
        .contains("the rolled-back image remains in shop_report; ", "skep stack rollback shop");

    assertThat(cli.skep("status").out()).contains("shop_report", "ImageRolledBack");
    assertThat(cli.runOk("describe", "service", "shop_backup")).doesNotContain("Degraded");

    cli.runOk("stack", "rollback", "shop", "--wait");
    assertThat(cli.runOk("service", "ls")).doesNotContain("Degraded");
  }

  @Test
  void jobDoesNotRunTheReleaseThatItsDependencyRolledBack() throws IOException {
    applyBrokenRelease();
    // Scaling ends the status of the rollback, but does not fix the dependency.
    cli.runOk("service", "scale", "shop_web=2");
    cli.runOk("job", "run", "shop_cleanup");
    cli.revision();

    assertThat(cli.runOk("job", "history", "shop_cleanup")).contains("update was rolled back");
  }

  @Test
  void idleJobReportsThatItsDependencyWasRolledBack() throws IOException {
    applyBrokenRelease();
    assertThat(cli.runOk("describe", "service", "shop_cleanup")).contains("DependencyFailed");

    apply(RELEASE.formatted("app:2"));
    cli.runOk("job", "run", "shop_cleanup", "--wait");
  }

  @Test
  void rollbackOfAManualUpdateDoesNotDegradeAJob() throws IOException {
    apply(RELEASE.formatted("app:1"));
    cli.runOk("service", "update", "--image=app:2", "shop_web");
    cli.revision();
    cli.skep("service", "update", "--image=" + InMemoryManager.BROKEN_IMAGE, "shop_web");

    Polling.until(() -> cli.runOk("service", "ls").contains("RolledBack"));
    assertThat(cli.runOk("service", "ls")).containsOnlyOnce("RolledBack");
  }
}
