package dev.skep.server.rest;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.skep.admission.images.TagGroup;
import dev.skep.admission.images.TagObservation;
import dev.skep.admission.stack.ImageUpdateAdmission;
import dev.skep.api.model.GitSync;
import dev.skep.api.model.RolloutOutcome;
import dev.skep.api.model.ServiceSpec;
import dev.skep.api.util.Futures;
import dev.skep.server.GitServer;
import dev.skep.server.cluster.store.ClusterAccess;
import dev.skep.server.leader.git.GitClient;
import dev.skep.server.leader.git.GitSyncTask;
import dev.skep.server.leader.runtime.LeaderTaskRunner;
import dev.skep.server.leader.tag.ImageUpdateTask;
import dev.skep.server.leader.tag.TagChecker;
import dev.skep.server.ops.git.ManifestSynchronizer;
import dev.skep.server.ops.images.DigestResolver;
import dev.skep.server.ops.images.FakeImageResolver;
import dev.skep.server.rest.CliFixture.CliResult;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.time.InstantSource;
import java.time.ZoneOffset;
import java.util.Comparator;
import java.util.List;
import java.util.function.IntConsumer;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Follows tags with the CLI, an in-memory manager, and a fake registry. */
class CliImageUpdateTest {
  private static final String APP = "registry.example/app:1";
  private static final String STACK =
      """
      services:
        web:
          image: registry.example/app:1
          pull_policy: every_1h
          deploy: {update_config: {monitor: 10ms}, rollback_config: {monitor: 10ms}}
          x-skep: {image_update: {%s}}
        worker:
          image: registry.example/app:1
          depends_on: {web: {condition: service_healthy}}
          deploy: {update_config: {monitor: 10ms}, rollback_config: {monitor: 10ms}}
      """;

  @TempDir private Path directory;
  private final FakeImageResolver registry = new FakeImageResolver();
  private final DigestResolver resolver =
      new DigestResolver(registry, registry, InstantSource.system());
  private CliFixture cli;

  @BeforeEach
  void start() {
    cli = new CliFixture(directory, resolver);
    push(1);
  }

  @AfterEach
  void stop() {
    cli.close();
    resolver.close();
  }

  private static String digest(int version) {
    return "sha256:" + String.valueOf(version).repeat(64);
  }

  private void push(int version) {
    registry.push(APP, digest(version));
  }

  private CliResult apply(String settings) throws IOException {
    cli.write("compose.yml", STACK.formatted(settings));
    CliResult result = cli.skep("apply", "-f", "compose.yml", "-s", "s", "--wait");
    assertThat(result.code()).as("%s", result).isZero();
    cli.revision();
    return result;
  }

  /** Checks the tag as the leader does, and waits for the end of any rollout. */
  private void check() throws InterruptedException {
    ClusterAccess cluster = cli.manager().cluster();
    for (TagGroup group : TagGroup.following(cluster.store().state(), APP)) {
      TagObservation seen = new TagChecker(registry).check(cluster, group);
      Futures.await(
          cluster.submit(
              ImageUpdateAdmission.ACTOR,
              (state, request) -> ImageUpdateAdmission.observe(state, request, seen)));
    }
    cli.skep("wait", "stack", "s", "--timeout=1m");
    cli.revision();
  }

  private List<String> digests() {
    return cli.manager()
        .store()
        .state()
        .activeSpecs()
        .sorted(Comparator.comparing(ServiceSpec::name))
        .map(spec -> spec.image().digest())
        .toList();
  }

  @Test
  void newDigestUpdatesTheGroupAndABadOneIsRolledBackOnce() throws Exception {
    apply("");
    push(2);
    check();
    assertThat(digests()).containsOnly(digest(2));
    assertThat(cli.runOk("stack", "history", "s")).contains("image-updater", "image update");
    assertThat(apply("").out()).doesNotContain("Updating");

    cli.manager().breakImage(APP + "@" + digest(3));
    push(3);
    check();
    assertThat(cli.runOk("describe", "service", "s_worker"))
        .contains("whose update was rolled back");
    check();
    assertThat(digests()).as("the group after the rollback").containsOnly(digest(2));
    assertThat(cli.runOk("image", "outdated")).contains("s_web", "that digest was rolled back");
    assertThat(apply("").err()).contains("does not take digest 333333333333");
    assertThat(digests()).containsOnly(digest(2));
    assertThat(cli.runOk("describe", "service", "s_web")).containsOnlyOnce("UpdateRolledBack");

    push(4);
    check();
    assertThat(digests()).containsOnly(digest(4));
  }

  @Test
  void dependentStackIsHeldUntilARolledBackTagIsFixed() throws Exception {
    apply("");
    cli.manager().breakImage(APP + "@" + digest(2));
    push(2);
    check();

    cli.write("other.yml", "x-skep: {depends_on: [s/web]}\nservices: {app: {image: 'other:1'}}");
    cli.runOk("apply", "-f", "other.yml", "-s", "t");
    cli.revision();
    assertThat(cli.runOk("describe", "service", "t_app")).contains("DependencyFailed");

    push(3);
    check();
    cli.runOk("wait", "stack", "t", "--timeout=1m");
  }

  @Test
  void applyDoesNotReleaseAServiceThatAwaitsARolledBackOne() throws Exception {
    apply("");
    cli.manager().breakImage(APP + "@" + digest(2));
    push(2);
    check();

    apply("");

    assertThat(digests()).containsOnly(digest(1));
    assertThat(cli.runOk("service", "ps", "s_worker", "-q").lines()).hasSize(1);
  }

  @Test
  void applyDoesNotReleaseThatServiceIfItHasRolledBackTheRestoredDigest() throws Exception {
    apply("");
    push(2);
    check();
    cli.runOk("service", "rollback", "s_worker");
    cli.manager().breakImage(APP + "@" + digest(3));
    push(3);
    cli.runOk("image", "update", "--detach", "s_web");
    check();

    apply("");

    assertThat(digests()).containsOnly(digest(2));
  }

  @Test
  void applyDoesNotReturnADependencyToADigestThatItHasRolledBack() throws Exception {
    apply("");
    push(2);
    check();
    cli.runOk("service", "rollback", "s_web");
    push(3);
    cli.runOk("image", "update", "s_web");
    cli.runOk("service", "rollback", "s_worker");

    apply("");

    assertThat(digests()).containsExactly(digest(3), digest(2));
  }

  @Test
  void dependentStackDoesNotRunADigestThatItsDependencyRolledBack() throws Exception {
    apply("");
    cli.write("a.yml", "x-skep: {depends_on: [s/web]}\n" + STACK.formatted(""));
    cli.runOk("apply", "-f", "a.yml", "-s", "t", "--wait");
    cli.revision();
    cli.manager().breakImage(APP + "@" + digest(2));
    push(2);
    check();
    check();

    assertThat(digests()).containsOnly(digest(1));
    assertThat(cli.runOk("service", "ps", "t_web", "-q").lines()).hasSize(1);
    assertThat(cli.runOk("image", "outdated"))
        .contains("it depends on service s_web, which has rolled back")
        .doesNotContain("skep image update t_");
    assertThat(cli.skep("apply", "-f", "a.yml", "-s", "t", "--wait").err())
        .contains("does not take digest")
        .doesNotContain("skep image update");
    assertThat(digests()).containsOnly(digest(1));
    assertThat(cli.runOk("events")).doesNotContain("skep image update t_");

    push(3);
    check();
    check();
    assertThat(digests()).containsOnly(digest(3));

    push(2);
    assertThat(cli.skep("image", "update", "-d", "t_web").err())
        .contains("service s_web has rolled back digest");
  }

  @Test
  void manualChangeRemainsDriftAfterAnUpdate() throws Exception {
    apply("");
    cli.runOk("service", "scale", "s_worker=2");
    push(2);
    check();

    assertThat(digests()).containsOnly(digest(2));
    assertThat(cli.skep("get", "stack", "s", "-o", "yaml").err())
        .contains("s_worker")
        .doesNotContain("s_web");
  }

  @Test
  void minimumAgeHoldsChecksAndApplies() throws Exception {
    apply("min_age: 1d");
    push(2);
    check();
    cli.manager().skipTime(Duration.ofHours(23));
    assertThat(apply("min_age: 1d").err()).contains("reaches its minimum age at");
    check();
    assertThat(digests()).containsOnly(digest(1));

    cli.manager().skipTime(Duration.ofHours(1));
    check();
    assertThat(digests()).containsOnly(digest(2));
  }

  @Test
  void updateStartsOnlyInTheWindow() throws Exception {
    int hour =
        cli.manager().clock().instant().plus(Duration.ofHours(3)).atZone(ZoneOffset.UTC).getHour();
    apply("window: {cron: '0 %d * * *', duration: 2h}".formatted(hour));
    push(2);
    check();
    assertThat(cli.runOk("describe", "service", "s_web")).contains("its next window opens at");

    cli.manager().skipTime(Duration.ofHours(3));
    check();
    assertThat(digests()).containsOnly(digest(2));
  }

  @Test
  void notifyModeEmitsOneEventAndAdvisesTheCommand() throws Exception {
    apply("mode: notify");
    push(2);
    check();
    long revision = cli.revision();
    check();
    assertThat(cli.revision()).isEqualTo(revision);
    assertThat(cli.runOk("describe", "service", "s_web")).contains("ImageUpdateAvailable");
    assertThat(cli.runOk("image", "outdated")).contains("notify", "skep image update s_web");

    cli.runOk("image", "update", "s_web");

    assertThat(digests()).containsOnly(digest(2));
    assertThat(cli.runOk("image", "outdated", "-q")).isEmpty();
    assertThat(cli.runOk("image", "update", "s_web")).contains("has the latest image");
  }

  @Test
  void manualRollbackPausesUpdatesUntilAUserTakesOne() throws Exception {
    apply("");
    push(2);
    check();
    cli.runOk("stack", "rollback", "s", "--wait");
    push(3);
    check();
    assertThat(digests()).containsOnly(digest(1));

    cli.runOk("image", "update", "s_web");
    cli.revision();
    push(4);
    check();
    assertThat(digests()).containsOnly(digest(4));
  }

  @Test
  void serviceThatJoinsAGroupGetsItsDigest() throws IOException {
    apply("");
    push(2);
    cli.write("compose.yml", STACK.formatted("") + "  migrate: {image: '" + APP + "'}\n");

    cli.runOk("apply", "-f", "compose.yml", "-s", "s", "--resolve-image=changed");

    assertThat(digests()).hasSize(3).containsOnly(digest(1));
  }

  @Test
  void failedCheckIsAWarningAndMakesTheListFail() throws Exception {
    apply("");
    registry.setUnreachable(true);
    check();
    assertThat(cli.runOk("status")).contains("ImageUpdateFailed", "cannot check " + APP);
    assertThat(cli.skep("image", "outdated").err()).contains("the list is incomplete");

    registry.setUnreachable(false);
    check();
    assertThat(cli.runOk("status")).doesNotContain("ImageUpdateFailed");
  }

  @Test
  void otherServicesAreListedUnlessTheirFilePinsThem() throws IOException {
    cli.write(
        "compose.yml",
        "services: {plain: {image: '%1$s'}, pinned: {image: '%1$s@%2$s'}}"
            .formatted(APP, digest(1)));
    cli.runOk("apply", "-f", "compose.yml", "-s", "s");
    push(2);

    assertThat(cli.runOk("image", "outdated", "-q")).isEqualTo("s_plain\n");
    assertThat(cli.skep("image", "update", "s_pinned").err()).contains("pinned by digest");
    cli.runOk("image", "update", "-d", "s_plain");
    assertThat(digests()).containsExactly(digest(1), digest(2));
  }

  @Test
  void taskTakesANewDigestDespiteAnExistingPolicyViolation() throws IOException {
    apply("");
    cli.write(
        "policy.yml",
        """
        apiVersion: skep.dev/v1
        kind: Policy
        metadata: {name: users}
        spec: {message: set a user, schema: {required: [user]}}
        """);
    cli.runOk("apply", "-f", "policy.yml");
    push(2);

    try (LeaderTaskRunner _ =
        cli.manager().run(new ImageUpdateTask(registry, cli.manager().clock()))) {
      await().untilAsserted(() -> assertThat(digests()).containsOnly(digest(2)));
    }
  }

  @Test
  void updateOfOneServiceWarnsThatItOverridesTheSettings() throws IOException {
    apply("min_age: 1d");
    push(2);

    assertThat(cli.skep("service", "update", "-d", "--image", APP, "s_web").err())
        .contains("takes digest 222222222222 although that digest reaches its minimum age");
  }

  @Test
  void pausedUpdateOfAUserHoldsANewDigest() throws Exception {
    apply("");
    cli.manager().breakImage(APP + "@" + digest(1));
    cli.skep("service", "update", "--update-failure-action=pause", "--env-add=A=1", "s_web");
    push(2);
    check();

    assertThat(digests()).containsOnly(digest(1));
    assertThat(cli.runOk("image", "outdated")).contains("another change is paused");
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void repeatedApplyDoesNotStartTheSpecThatAwaitedARolledBackDigest(boolean pin) throws Exception {
    String stack =
        STACK.formatted("").replace(APP + "\n    depends_on", "worker:%d\n    depends_on");
    String[] apply = {"apply", "-f", "compose.yml", "-s", "s", "--wait"};
    cli.write("compose.yml", stack.formatted(1));
    cli.runOk(apply);
    cli.manager().breakImage(APP + "@" + digest(2));
    push(2);
    cli.write("compose.yml", stack.formatted(2));

    for (int attempt = 0; attempt < 2; attempt++) {
      assertThat(cli.skep(apply).code()).isEqualTo(3);
      cli.skep("wait", "service", "s_web", "--timeout=1m");
      assertThat(cli.runOk("service", "ps", "s_worker")).doesNotContain("worker:2");
    }

    stack = stack.replace("pull_policy:", "user: app\n    pull_policy:");
    cli.write("compose.yml", stack.formatted(2));
    assertThat(cli.skep(apply).code()).as("with another change of the dependency").isEqualTo(3);

    if (pin) {
      String pinned = stack.replace(APP, APP + "@" + digest(1));
      cli.write("compose.yml", pinned.formatted(2).replaceAll(".*(pull_policy|x-skep).*\n", ""));
    } else {
      push(3);
    }
    cli.runOk(apply);
    assertThat(cli.runOk("service", "ps", "s_worker")).contains("worker:2");
  }

  @Test
  void rolledBackApplyHoldsANewDigestAndItsDependentsUntilTheNextApply() throws Exception {
    apply("");
    registry.push("registry.example/app:2", digest(9));
    cli.manager().breakImage("registry.example/app:2@" + digest(9));
    cli.write(
        "compose.yml",
        STACK
            .formatted("")
            .replaceFirst("app:1", "app:2")
            .replace("depends_on:", "user: app\n    depends_on:")
            .replace("update_config: {", "update_config: {failure_action: rollback, "));
    cli.skep("apply", "-f", "compose.yml", "-s", "s", "--wait");
    push(2);
    check();
    assertThat(digests()).containsOnly(digest(1));
    assertThat(cli.runOk("image", "outdated")).contains("last apply of service s_web");

    CliResult forced = cli.skep("image", "update", "s_web");
    assertThat(forced.code()).as("%s", forced).isNotZero();
    assertThat(forced.out() + forced.err()).contains("apply a fixed or earlier version");
    assertThat(digests()).containsOnly(digest(2));
    assertThat(cli.runOk("service", "ps", "s_worker", "-q").lines()).hasSize(1);

    apply("");
    assertThat(digests()).containsOnly(digest(2));
  }

  @Test
  void digestWithoutAnImageForTheNodesIsNotTaken() throws Exception {
    apply("");
    registry.push(APP, digest(2), "linux/s390x");
    check();

    assertThat(digests()).containsOnly(digest(1));
    assertThat(cli.runOk("status")).contains("it has no image for linux/amd64");
  }

  @Test
  void waitingUpdateIsNoRollbackTarget() throws Exception {
    apply("");
    cli.manager().breakImage(APP + "@" + digest(2));
    push(2);
    check();
    push(3);
    check();
    cli.runOk("service", "rollback", "s_worker");

    assertThat(digests()).containsExactly(digest(3), digest(1));
  }

  @Test
  void migrationDoesNotReturnToAnEarlierDigest() throws Exception {
    cli.write(
        "compose.yml",
        STACK
                .formatted("")
                .replace(
                    "  web:\n",
                    "  web:\n    depends_on: {migrate: {condition: service_completed_successfully}}\n")
            + "  migrate: {image: '%s', restart: 'no'}\n".formatted(APP));
    cli.runOk("apply", "-f", "compose.yml", "-s", "s");
    cli.manager().completeRunningTasks("s_migrate");
    cli.runOk("wait", "stack", "s", "--timeout=1m");
    push(2);
    cli.runOk("image", "update", "-d", "s_web");
    cli.revision();
    cli.manager().breakImage(APP + "@" + digest(2));
    cli.manager().completeRunningTasks("s_migrate");
    check();
    check();

    assertThat(digests()).containsExactly(digest(2), digest(1), digest(1));
  }

  @Test
  void suspendedSourceHoldsADigestAndSelfHealingKeepsItsRollback() throws Exception {
    try (GitServer server = new GitServer(directory.resolve("git"));
        LeaderTaskRunner _ = runGitSync()) {
      GitServer.Repository repository = server.create("deploy");
      repository.write("s/compose.yml", STACK.formatted("")).push("Deploy");
      cli.runOk("git", "add", "prod", repository.httpUrl(), "--self-heal", "--timeout=30s");
      cli.runOk("git", "suspend", "prod");
      push(2);
      check();
      assertThat(cli.runOk("image", "outdated")).contains("Git source prod is suspended");

      cli.runOk("git", "resume", "prod");
      check();
      assertThat(digests()).containsOnly(digest(2));
      cli.runOk("stack", "rollback", "s", "--wait");
      cli.runOk("git", "sync", "prod");
      assertThat(digests()).containsOnly(digest(1));
    }
  }

  @Test
  void failedMigrationHoldsOnlyTheJobsThatAwaitIt() throws Exception {
    cli.write(
        "compose.yml",
        """
        services:
          migrate: {image: '%1$s', pull_policy: every_1h, restart: 'no'}
        jobs:
          independent: {image: '%1$s', triggers: {manual: true}}
          report:
            image: '%1$s'
            triggers: {manual: true}
            depends_on: {migrate: {condition: service_completed_successfully}}
        """
            .formatted(APP));
    cli.runOk("apply", "-f", "compose.yml", "-s", "s");
    cli.manager().completeRunningTasks("s_migrate");
    cli.runOk("wait", "stack", "s", "--timeout=1m");
    cli.revision();
    cli.manager().breakImage(APP + "@" + digest(2));
    push(2);
    check();

    assertThat(digests()).as(cli.runOk("image", "outdated")).containsOnly(digest(2));
    cli.runOk("job", "run", "s_independent", "--wait");
    cli.runOk("job", "run", "s_report");
    cli.revision();
    assertThat(cli.runOk("job", "history", "s_report")).contains("waiting for service s_migrate");
  }

  @ParameterizedTest
  @ValueSource(strings = {"rollback", "pause"})
  void commitFailsWithoutItsTimeoutIfItAwaitsAFailedUpdate(String action) throws Exception {
    String stack =
        """
        x-skep: {depends_on: [%s]}
        services:
          web:
            image: registry.example/app:%d
            pull_policy: every_1h
            deploy:
              update_config: {monitor: 200ms, failure_action: %s}
              rollback_config: {monitor: 10ms}
        """;
    InMemoryManager manager = cli.manager();
    registry.push("registry.example/app:2", digest(2));
    registry.push("registry.example/app:3", digest(3));
    manager.breakImage("registry.example/app:2@" + digest(2));
    try (GitServer server = new GitServer(directory.resolve("git"));
        LeaderTaskRunner _ = runGitSync()) {
      GitServer.Repository repository = server.create("deploy");
      IntConsumer release =
          version ->
              repository
                  .write("a/compose.yml", stack.formatted("", version, action))
                  .write("b/compose.yml", stack.formatted("a", version, action))
                  .write("c/compose.yml", stack.formatted("b", version, action))
                  .push("Release " + version);
      release.accept(1);
      for (String source : List.of("a", "b", "c")) {
        cli.runOk("git", "add", source, repository.httpUrl(), "--path", source, "--timeout=30s");
      }

      release.accept(2);
      for (String source : List.of("a", "b", "c")) {
        assertThat(cli.skep("git", "sync", source, "--timeout=10s").code()).isEqualTo(3);
        assertThat(outcome(source).isFailure()).as(source).isTrue();
      }

      // The fix can reach the dependents before their dependency.
      release.accept(3);
      for (String source : List.of("c", "b")) {
        cli.skep("git", "sync", source, "--timeout=1s");
        await().until(() -> lastApplied(source).commit().subject().equals("Release 3"));
        assertThat(outcome(source)).as(source).isEqualTo(RolloutOutcome.PROGRESSING);
      }
      cli.runOk("git", "sync", "a");
      await().until(() -> outcome("c") == RolloutOutcome.CONVERGED);
    }
  }

  private RolloutOutcome outcome(String source) {
    return lastApplied(source).outcome();
  }

  private GitSync lastApplied(String source) {
    return cli.manager()
        .store()
        .state()
        .gitSources()
        .filter(it -> it.meta().name().equals(source))
        .flatMap(it -> it.lastApplied().stream())
        .findFirst()
        .orElseThrow();
  }

  private LeaderTaskRunner runGitSync() {
    InMemoryManager manager = cli.manager();
    return manager.run(
        new GitSyncTask(
            cluster ->
                new ManifestSynchronizer(cluster, new GitClient(), resolver, manager.auditLog()),
            manager.clock()));
  }
}
