package dev.skep.server.rest;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.skep.api.model.Access;
import dev.skep.api.model.Service;
import dev.skep.api.wire.rest.ChangeReport;
import dev.skep.server.GitServer;
import dev.skep.server.cluster.membership.manager.PushWebhook;
import dev.skep.server.httpclient.HttpProxySettings;
import dev.skep.server.leader.certificate.TestCertificate;
import dev.skep.server.leader.git.GitClient;
import dev.skep.server.leader.git.GitSyncTask;
import dev.skep.server.leader.git.SshKeys;
import dev.skep.server.leader.runtime.LeaderTaskRunner;
import dev.skep.server.ops.access.Principal;
import dev.skep.server.ops.git.ManifestSynchronizer;
import dev.skep.server.ops.images.ImageLookup;
import dev.skep.server.rest.CliFixture.CliResult;
import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Stream;
import javax.crypto.Mac;
import javax.crypto.spec.SecretKeySpec;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.api.parallel.Execution;
import org.junit.jupiter.api.parallel.ExecutionMode;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Syncs from a real {@code git http-backend} with the CLI and an in-memory manager. */
@Execution(ExecutionMode.CONCURRENT)
class CliGitTest {
  private static final String STACK =
      """
      services:
        web:
          image: %s
          deploy:
            update_config: {monitor: 10ms, failure_action: rollback}
            rollback_config: {monitor: 10ms}
      """;

  @TempDir Path directory;
  private CliFixture cli;
  private GitServer server;
  private GitServer.Repository repository;
  private LeaderTaskRunner runner;

  /** The client of the sources that are added next. */
  private volatile GitClient client = new GitClient();

  @BeforeEach
  void start() {
    cli = new CliFixture(directory);
    server = new GitServer(directory.resolve("git"));
    repository = server.create("deploy");
    InMemoryManager manager = cli.manager();
    GitSyncTask task =
        new GitSyncTask(
            cluster ->
                new ManifestSynchronizer(cluster, client, ImageLookup.none(), manager.auditLog()),
            manager.clock());
    runner = manager.run(task);
  }

  @AfterEach
  void stop() {
    runner.close();
    server.close();
    cli.close();
  }

  private String push(String stack, String image) {
    return repository.write(stack + "/stack.yml", STACK.formatted(image)).push("Deploy " + image);
  }

  private CliResult add(String name, String url, String... options) {
    return cli.skep(
        Stream.concat(Stream.of("git", "add", name, url, "--timeout=30s"), Stream.of(options))
            .toArray(String[]::new));
  }

  private void follow(String name, String... options) {
    CliResult result = add(name, repository.httpUrl(), options);
    assertThat(result.code()).as("%s", result).isZero();
  }

  private CliResult waitFor(String source, String commit) {
    return cli.skep("wait", "gitsource", source, "--commit", commit, "--timeout=30s");
  }

  private void awaitStatus(String source, String... texts) {
    await()
        .atMost(Duration.ofSeconds(60))
        .untilAsserted(
            () -> assertThat(cli.runOk("describe", "gitsource", source)).contains(texts));
  }

  private Service service(String name) {
    return cli.manager().store().state().serviceByName(name).orElseThrow();
  }

  @Test
  void failedCommitIsRolledBackOnceAndDoesNotBlockTheFix() {
    String first = push("shop", "web:1");
    follow("prod", "--interval=1s", "--self-heal");
    assertThat(cli.runOk("stack", "history", "shop")).contains("git:prod@" + first.substring(0, 7));

    CliResult broken = waitFor("prod", push("shop", InMemoryManager.BROKEN_IMAGE));
    assertThat(broken.code()).isEqualTo(3);
    assertThat(broken.err()).contains("was rolled back", "shop_web", "run 'skep git sync prod'");
    long rolledBack = service("shop_web").number();
    CliResult unrelated =
        waitFor("prod", repository.write("README.md", "text").push("Add a README"));
    assertThat(unrelated.err()).contains("was rolled back");
    assertThat(service("shop_web").number()).isEqualTo(rolledBack);
    assertThat(cli.runOk("describe", "gitsource", "prod")).doesNotContain("Drift");

    assertThat(waitFor("prod", push("shop", "web:2")).out())
        .contains("image: web:1 → web:2", "converged");
  }

  @Test
  void failingRequestsFailOnlyTheCommitsOfTheirStack() {
    String routed = STACK + "    x-skep: {routes: [{host: shop.test, tls: none}]}\n";
    String first = repository.write("shop/stack.yml", routed.formatted("web:1")).push("Deploy");
    follow("prod", "--interval=1s");

    cli.manager().failRoute("shop.test");
    awaitStatus("prod", "Degraded (RequestsFailing)");
    assertThat(waitFor("prod", first).code()).isEqualTo(3);

    String second = repository.write("shop/stack.yml", routed.formatted("web:2")).push("Fix");
    assertThat(waitFor("prod", second).err()).contains("14 of 16 requests");
    assertThat(waitFor("prod", push("blog", "web:1")).out())
        .contains("shop_web was already degraded", "converged");
  }

  /** Pushes a commit whose image fails, and repairs the image after the commit has failed. */
  private String pushBeforeItsImage(String failureAction) {
    push("shop", "web:1");
    follow("prod", "--interval=1s");
    cli.manager().breakImage("web:2");
    String stack = STACK.formatted("web:2").replace("action: rollback", "action: " + failureAction);
    String commit = repository.write("shop/stack.yml", stack).push("Deploy too early");
    assertThat(waitFor("prod", commit).code()).isEqualTo(3);
    cli.manager().repairImage("web:2");
    return commit;
  }

  @ParameterizedTest
  @ValueSource(strings = {"pause", "rollback"})
  void syncRetriesAnUpdateThatFailedForAnotherCause(String failureAction) {
    pushBeforeItsImage(failureAction);

    assertThat(cli.runOk("git", "sync", "prod")).contains("converged");
    assertThat(cli.runOk("stack", "history", "shop")).containsPattern("3 \\* +Converged");
  }

  @ParameterizedTest
  @CsvSource({"pause, --detach", "rollback, --image=web:2"})
  void sourceRecoversWhenAUserRepeatsTheUpdate(String failureAction, String option) {
    String commit = pushBeforeItsImage(failureAction);

    cli.runOk("service", "update", option, "shop_web");

    await().atMost(Duration.ofSeconds(60)).until(() -> waitFor("prod", commit).code() == 0);
    assertThat(cli.runOk("stack", "history", "shop")).containsPattern("2 \\* +Converged");
  }

  @Test
  void suspendingASourceDoesNotHideItsFailure() {
    pushBeforeItsImage("pause");

    cli.runOk("git", "suspend", "prod");

    assertThat(cli.runOk("git", "ls")).contains("Degraded (Failed)", "syncing is suspended");
  }

  private static final String CLIENT =
      """
      services:
        app:
          image: client:1
          deploy: {update_config: {monitor: 10ms}, restart_policy: {delay: 10ms}}
      """;

  @Test
  void commitFailsIfItBreaksAnUnchangedService() {
    repository.write("client/stack.yml", CLIENT);
    push("shop", "web:1");
    follow("prod", "--interval=1h");
    String slow = STACK.formatted("web:2").replace("monitor: 10ms,", "monitor: 1m,");
    String commit = repository.write("shop/stack.yml", slow).push("Change the port");
    CompletableFuture<CliResult> sync =
        CompletableFuture.supplyAsync(
            () -> cli.skep("git", "sync", "prod"), Thread::startVirtualThread);
    awaitStatus("prod", "web:1 → web:2");

    cli.manager().crashImage("client:1");
    await()
        .atMost(Duration.ofSeconds(60))
        .until(() -> {
          cli.manager().skipTime(Duration.ofSeconds(2));
          return sync.isDone();
        });

    assertThat(sync.join().code()).isEqualTo(3);
    assertThat(sync.join().err()).contains("failed: service client_app is no longer healthy");
    assertThat(waitFor("prod", commit).code()).isEqualTo(3);
  }

  @Test
  void commitIsNotBlamedForAServiceThatWasAlreadyBroken() {
    repository.write("client/stack.yml", CLIENT);
    push("shop", "web:1");
    follow("prod", "--interval=1h");
    cli.manager().crashImage("client:1");
    await()
        .atMost(Duration.ofSeconds(60))
        .until(() -> cli.runOk("stack", "ls").contains("CrashLoop"));

    push("shop", "web:2");

    assertThat(cli.runOk("git", "sync", "prod"))
        .contains("service client_app was already degraded", "converged");
  }

  @Test
  void rollbackThatSelfHealingWouldUndoIsRefused() {
    push("shop", "web:1");
    follow("prod", "--interval=1s", "--self-heal");
    assertThat(waitFor("prod", push("shop", "web:2")).code()).isZero();

    CliResult refused = cli.skep("rollback", "stack", "shop");
    assertThat(refused.code()).isEqualTo(1);
    assertThat(refused.err()).contains("first run 'skep git suspend prod'", "--force");

    cli.runOk("git", "suspend", "prod");
    cli.runOk("rollback", "stack", "shop", "--wait");
    assertThat(cli.runOk("service", "ls")).contains("web:1");
  }

  @Test
  void unchangedPollWritesNothingAndBadCommitsChangeNothing() {
    push("shop", "web:1");
    follow("prod", "--interval=1s", "--prune");
    long revision = cli.revision();
    int requests = server.requests();
    await().atMost(Duration.ofSeconds(60)).until(() -> server.requests() >= requests + 4);
    assertThat(cli.revision()).isEqualTo(revision);

    Service before = service("shop_web");
    Map.of(
            "services: {web: {imag: web}}", "shop/stack.yml:1:",
            "services: {web: {image: web, volumes: ['./lost:/data:ro']}}", "./lost",
            "services: {web: {image: web, env_file: /etc/hostname}}", "outside the repository",
            "services: {web: {image: '${PATH:?not set}'}}", "not set")
        .forEach((text, error) -> {
          String commit = repository.write("shop/stack.yml", text).push("Break it");
          cli.runOk("git", "sync", "prod", "--detach");
          assertThat(waitFor("prod", commit).err()).contains("was rejected", error);
        });
    repository.delete("shop").push("Delete everything");
    assertThat(cli.skep("git", "sync", "prod").err()).contains("no .yml or .yaml files");
    cli.runOk("git", "rm", "prod");
    assertThat(service("shop_web")).isEqualTo(before);
  }

  @Test
  void commitThatChangesOnlyDotEnvIsDeployed() {
    repository.write("shop/.env", "TAG=1\nNAME=ignored\n");
    push("shop", "${NAME}:${TAG:-0}");
    follow("prod", "--var=NAME=web", "--interval=1s");
    assertThat(cli.runOk("service", "ls")).contains("web:1");

    String commit = repository.write("shop/.env", "TAG=2\n").push("Change the tag");
    assertThat(waitFor("prod", commit).code()).isZero();
    assertThat(cli.runOk("service", "ls")).contains("web:2");
    assertThat(cli.runOk("stack", "history", "shop")).contains("shop/.env");

    repository.write("shop/.env", "TAG=3\nPASSWORD='hunter2\n").push("Break it");
    assertThat(cli.skep("git", "sync", "prod").err())
        .contains(" shop/.env:2:1")
        .doesNotContain("hunter2");
  }

  @Test
  void symbolicLinksWorkOnlyInsideTheRepository() throws IOException {
    repository.write("base/web.txt", STACK.formatted("web:1")).write("prod/shop/README", "");
    Path link = repository.directory().resolve("prod/shop/stack.yml");
    Files.createSymbolicLink(link, Path.of("../../base/web.txt"));
    repository.push("Add a link");
    follow("prod", "--path=prod");
    for (String target : List.of("../../../stack.yml", "/etc/hostname")) {
      Files.delete(link);
      Files.createSymbolicLink(link, Path.of(target));
      repository.push("Change the link");
      assertThat(cli.skep("git", "sync", "prod").err()).contains("outside the repository");
    }
  }

  private void replaceWithSubmodule(String path) throws IOException {
    repository.delete(path);
    Files.createDirectories(repository.directory().resolve(path));
    repository.git("update-index", "--add", "--cacheinfo", "160000," + "1".repeat(40) + "," + path);
    repository.push("Move to a submodule");
  }

  @Test
  void stackThatMovesIntoASubmoduleIsNotPruned() throws IOException {
    push("blog", "web:1");
    push("shop", "web:1");
    follow("prod", "--prune");

    replaceWithSubmodule("shop");

    assertThat(cli.skep("git", "sync", "prod").err())
        .contains("was rejected", "'/shop': it is a submodule", ".skepignore");
    assertThat(service("shop_web").isRemoving()).isFalse();
  }

  @Test
  void stackThatMayMoveToAnUnreadableSourceIsPrunedOnlyByForce() throws IOException {
    push("a/keep", "web:1");
    push("a/shop", "web:1");
    push("b/blog", "web:1");
    follow("a", "--path=a", "--prune");
    follow("b", "--path=b");

    repository.delete("a/shop").write("b/shop/stack.yml", "").commit("Move to b");
    replaceWithSubmodule("b/shop");

    assertThat(cli.skep("git", "sync", "a").err())
        .contains("is blocked", "shop may be moving to Git source b");
    assertThat(cli.runOk("git", "sync", "--force", "a")).contains("service shop_web removed");
  }

  @Test
  void sharedTokenIsRemovedWithItsLastSource() throws IOException {
    push("shop", "web:1");
    cli.write("token", "token\n");
    cli.write(
        "source.yml",
        """
        apiVersion: skep.dev/v1
        kind: GitSource
        metadata: {name: staging}
        spec: {url: "%s", suspend: true, credentials: {token: git-cluster-token}}
        """
            .formatted(repository.httpUrl()));
    follow("cluster", "--token-file=token");
    cli.runOk("apply", "-f", "source.yml");

    cli.runOk("git", "rm", "cluster", "staging");
    assertThat(cli.runOk("secret", "ls")).doesNotContain("git-cluster-token");

    follow("cluster", "--token-file=token");
    cli.runOk("apply", "-f", "source.yml");
    cli.runOk("git", "rm", "cluster");
    assertThat(cli.runOk("secret", "ls")).contains("git-cluster-token");
    cli.runOk("delete", "-f", "source.yml");
    follow("cluster", "--token-file=token");
  }

  @Test
  void stalledDownloadIsATimeout() {
    push("shop", "web:1");
    server.stallDownloads();
    client = new GitClient(HttpProxySettings.NONE, Duration.ofSeconds(2));

    assertThat(add("prod", repository.httpUrl()).err()).contains("did not respond in time");
  }

  @Test
  void stackWaitsUntilTheSourceOfItsDependencyHasAppliedTheCommit() {
    String dependent = "x-skep: {depends_on: [data]}\n" + STACK;
    repository.write("apps/shop/compose.yml", dependent.formatted("shop:1"));
    push("infra/data", "db:1");
    follow("infra", "--path=infra", "--interval=1h");
    follow("apps", "--path=apps", "--interval=1s");

    repository.write("apps/shop/compose.yml", dependent.formatted("shop:2"));
    String commit = push("infra/data", "db:2");
    await()
        .atMost(Duration.ofSeconds(60))
        .untilAsserted(() ->
            assertThat(cli.runOk("describe", "service", "shop_web"))
                .contains(
                    "waiting for Git source infra to apply commit " + commit.substring(0, 7)));

    String next = push("infra/data", "db:3");
    awaitStatus("apps", next.substring(0, 7));
    cli.runOk("git", "sync", "infra");
    assertThat(waitFor("apps", next).code()).isZero();
    awaitStatus("apps", "Superseded");
  }

  @Test
  void driftNamesTheFieldAndAuthorAndIsRevertedBySelfHeal() throws IOException {
    push("shop", "web:1");
    follow("prod");
    cli.runOk("service", "scale", "-d", "shop_web=3");
    awaitStatus("prod", "Drifted", "deploy.replicas 1 → 3", ": scale");
    assertThat(cli.skep("diff", "--source=prod", "-o", "markdown").out())
        .contains("```diff", "deploy.replicas: 3 → 1");

    String manifest = cli.runOk("get", "gitsource", "prod", "-o", "yaml");
    cli.write("source.yml", manifest.replace("spec:\n", "spec:\n  selfHeal: true\n"));
    cli.runOk("apply", "-f", "source.yml");
    awaitStatus("prod", "DriftReverted", "Converged");
    assertThat(cli.runOk("diff", "--source=prod")).contains("up to date");
  }

  @Test
  void stackMovesBetweenSourcesWithoutRestartingInEitherOrder() {
    push("a/keep-a", "web:1");
    push("b/keep-b", "web:1");
    push("a/shop", "web:1");
    follow("a", "--path=a", "--prune");
    follow("b", "--path=b", "--prune");
    Service before = service("shop_web");

    push("b/shop", "web:1");
    assertThat(cli.skep("git", "sync", "b").err())
        .contains("is blocked", "b/shop/stack.yml:1", "belongs to Git source a");
    repository.delete("a/shop").push("Move to b");
    cli.runOk("git", "sync", "b");
    cli.runOk("git", "sync", "a");

    repository.delete("b/shop");
    push("a/shop", "web:1");
    cli.runOk("git", "sync", "b");
    cli.runOk("git", "sync", "a");
    assertThat(service("shop_web")).isEqualTo(before);

    repository.delete("a/shop").push("Remove the shop");
    assertThat(cli.runOk("git", "sync", "a")).contains("service shop_web removed");
  }

  @Test
  void sourceIsLimitedToItsStacksAndSigners() {
    push("shop", "web:1");
    assertThat(add("team", repository.httpUrl(), "--stack=team-*").err())
        .contains("not one of your stacks");
    assertThat(
            add("signed", repository.httpUrl(), "--allowed-signers=" + server.allowedSigners())
                .err())
        .contains("no SSH signature");
    repository.commitSigned("Sign it");
    repository.push();
    cli.runOk("git", "sync", "signed");
  }

  @Test
  void commitSignedByAnotherKeyIsRejected() throws Exception {
    repository.write("shop/stack.yml", STACK.formatted("web:1")).commitSigned("Sign it");
    repository.push();
    cli.write("signers", SshKeys.publicKeyOf(SshKeys.generate()));
    assertThat(add("prod", repository.httpUrl(), "--allowed-signers=signers").err())
        .contains("not in allowedSigners");
  }

  @Test
  void fetchErrorsNameTheFix() throws IOException {
    push("shop", "web:1");
    repository.git("tag", "-a", "v1", "-m", "Release");
    repository.push();
    assertThat(add("a", repository.httpUrl(), "--branch=mian").err())
        .contains("no ref refs/heads/mian");
    assertThat(add("b", repository.httpUrl() + "-typo").err()).contains("repository not found");
    assertThat(add("c", "http://127.0.0.1:1/deploy").err()).contains("cannot connect to 127.0.0.1");
    assertThat(add("d", repository.httpsUrl()).err()).contains("credentials.ca");
    assertThat(add("e", "https://hunter2@127.0.0.1/deploy").err())
        .contains("must not contain")
        .doesNotContain("hunter2");
    server.requireLogin("git", "right-token");
    cli.write("token", "wrong-token\n");
    assertThat(add("f", repository.httpUrl(), "--token-file=token").err())
        .contains("rejected the token")
        .doesNotContain("wrong-token");
    cli.write("token", "right-token\n");
    CliResult result =
        add(
            "g",
            repository.httpsUrl(),
            "--token-file=token",
            "--tag=v1",
            "--ca=" + server.certificate());
    assertThat(result.code()).as("%s", result).isZero();
    cli.runOk("git", "rm", "g");
    assertThat(cli.runOk("secret", "ls")).contains("git-f-token").doesNotContain("git-g-token");
  }

  @Test
  void hangingServerTimesOutWithoutDelayingOtherSources() {
    try (GitServer hanging = new GitServer(directory.resolve("hanging"))) {
      hanging.setResponding(false);
      cli.runOk("git", "add", "stuck", hanging.create("stuck").httpUrl(), "--detach");
      push("shop", "web:1");
      follow("prod");

      // Only a source that must fail gets a timeout that a busy machine can exceed.
      client = new GitClient(HttpProxySettings.NONE, Duration.ofSeconds(1));
      cli.runOk("git", "add", "slow", hanging.create("slow").httpUrl(), "--detach");
      awaitStatus("slow", "Timeout", "check the server");
    }
  }

  @Test
  void diffOfAnotherBranchHidesConfidentialValuesFromViewers() {
    push("shop", "web:1");
    follow("prod");
    repository.git("switch", "-c", "change");
    repository
        .write("shop/stack.yml", STACK.formatted("web:2") + "    command: [serve, hunter2]\n")
        .push("Change it");

    assertThat(viewerDiff("change").toString())
        .contains("web:2", "command")
        .doesNotContain("hunter2");
    assertThat(cli.skep("diff", "--source=prod", "--ref=change").out()).contains("hunter2");
    assertThat(cli.skep("diff", "--source=prod", "--ref=refs/pull/1/merge").err())
        .contains("use refs/pull/1/head");
    assertThat(cli.runOk("service", "ls")).contains("web:1");
  }

  @Test
  void diffDoesNotConfirmAViewersGuessOfASecret() throws IOException {
    String key = cli.runOk("secret", "key", "create", "shop", "--stack=shop").strip();
    cli.write("plain", "hunter2");
    repository
        .write(
            "shop/stack.yml", STACK.formatted("web:1") + "secrets: {password: {file: password}}\n")
        .write("shop/password", cli.runOk("secret", "encrypt", "-r", key, "plain"))
        .push("Add a secret");
    follow("prod");
    repository.git("switch", "-c", "change");
    repository.push("Change nothing");
    assertThat(viewerDiff("change").changes())
        .allMatch(change -> change.action().equals("unchanged"));

    for (String guess : List.of("hunter2", cli.runOk("secret", "encrypt", "-r", key, "plain"))) {
      repository.write("shop/password", guess).push("Guess");
      assertThat(viewerDiff("change").changes())
          .anyMatch(change -> change.action().equals("updated"));
    }
  }

  @Test
  void mismatchedKeyIsRejectedButNotRevealedByAViewersDiff() {
    TestCertificate shop = TestCertificate.of("shop.test");
    String route =
        """
            x-skep: {routes: [{host: shop.test, tls_certificate: chain, tls_key: key}]}
        secrets: {chain: {file: chain}, key: {file: key}}
        """;
    repository
        .write("shop/stack.yml", STACK.formatted("web:1") + route)
        .write("shop/chain", shop.pem())
        .write("shop/key", shop.keyPem())
        .push("Add a certificate");
    follow("prod");
    repository.write("shop/key", TestCertificate.of("shop.test").keyPem()).push("Replace the key");

    assertThat(cli.skep("git", "sync", "prod").err())
        .contains("shop/stack.yml:7:", "the private key does not belong");

    repository.git("switch", "-c", "change");
    repository.write("shop/key", "guess").push("Guess");
    assertThat(viewerDiff("change").changes())
        .anyMatch(change -> change.action().equals("updated"));
  }

  private ChangeReport viewerDiff(String ref) {
    return cli.manager()
        .operations(cli.vertx())
        .forPrincipal(new Principal("token:ci", Access.VIEWER, ""))
        .git()
        .diff("prod", ref)
        .toCompletableFuture()
        .join();
  }

  @Test
  void truncatedFileDoesNotPruneItsStack() {
    push("blog", "web:1");
    push("shop", "web:1");
    follow("prod", "--prune");
    repository.write("shop/stack.yml", "").push("Truncate a file");
    assertThat(cli.skep("git", "sync", "prod").err())
        .contains("shop/stack.yml", "the file is empty");
    assertThat(service("shop_web").isRemoving()).isFalse();
  }

  @Test
  void renamedFileDoesNotPruneItsStack() {
    push("blog", "web:1");
    push("shop", "web:1");
    follow("prod", "--prune");

    repository.delete("shop").write("shop/stack.YML", STACK.formatted("web:2")).push("Rename");
    assertThat(cli.runOk("git", "sync", "prod")).contains("image: web:1 → web:2");

    repository.delete("shop").write("shop/stack.ymal", STACK.formatted("web:2")).push("Rename");
    assertThat(cli.skep("git", "sync", "prod").err())
        .contains("was rejected", "shop/stack.ymal", "defines stack shop");
    assertThat(cli.skep("diff", "--source=prod").err()).contains("defines stack shop");
    assertThat(service("shop_web").isRemoving()).isFalse();

    repository.write(".skepignore", "*.ymal").push("Ignore the file");
    assertThat(cli.runOk("git", "sync", "prod")).contains("service shop_web removed");
  }

  @Test
  void suspendedSourceAppliesNothingUntilItIsResumed() {
    push("shop", "web:1");
    follow("prod", "--interval=1s");
    cli.runOk("git", "suspend", "prod");
    String commit = push("shop", "web:2");

    assertThat(cli.skep("wait", "gitsource", "prod", "--commit", commit, "--timeout=3s").code())
        .isEqualTo(3);
    assertThat(cli.runOk("service", "ls")).contains("web:1");
    cli.runOk("git", "resume", "prod");
    assertThat(waitFor("prod", commit).code()).isZero();
  }

  @Test
  void renamedSourceAdoptsItsStacksWithoutChangingThem() {
    push("shop", "web:1");
    follow("old", "--prune");
    Service before = service("shop_web");

    cli.runOk("git", "rm", "old");
    follow("new", "--prune");

    assertThat(service("shop_web")).isEqualTo(before);
  }

  @Test
  void ageFileWithLeadingCommentIsRejected() throws IOException {
    String key = cli.runOk("secret", "key", "create", "shop", "--stack=shop").strip();
    cli.write("plain", "hunter2");
    repository
        .write(
            "shop/stack.yml", STACK.formatted("web:1") + "secrets: {password: {file: password}}\n")
        .write("shop/password", "# note\n" + cli.runOk("secret", "encrypt", "-r", key, "plain"))
        .push("Add a secret");

    assertThat(add("prod", repository.httpUrl()).err())
        .contains("cannot decrypt secret shop_password");
  }

  @Test
  void sourceCanStayOnAnOlderCommit() {
    String first = push("shop", "web:1");
    push("shop", "web:2");
    follow("prod", "--commit=" + first);
    assertThat(cli.runOk("service", "ls")).contains("web:1");
  }

  @Test
  void oversizedCommitIsRejected() throws IOException {
    byte[] noise = new byte[34 * 1024 * 1024];
    new Random(1).nextBytes(noise);
    Files.write(repository.directory().resolve("large.bin"), noise);
    repository.disableCompression();
    push("shop", "web:1");
    assertThat(add("prod", repository.httpUrl()).err()).contains("was rejected", "too large");
  }

  @Test
  void onlyAuthenticWebhooksTriggerAPoll() throws Exception {
    push("shop", "web:1");
    String secret =
        add("prod", repository.httpUrl(), "--interval=1h", "--webhook")
            .out()
            .replaceFirst("(?s).*Webhook secret: (\\w+).*", "$1");
    PushWebhook webhook = new PushWebhook(cli.manager().cluster());
    int port =
        cli.vertx()
            .createHttpServer()
            .requestHandler(request ->
                webhook
                    .receive(request)
                    .thenAccept(response ->
                        request
                            .response()
                            .setStatusCode(response.status())
                            .end(response.message())))
            .listen(0, "127.0.0.1")
            .await()
            .actualPort();
    Mac mac = Mac.getInstance("HmacSHA256");
    mac.init(new SecretKeySpec(secret.getBytes(StandardCharsets.UTF_8), "HmacSHA256"));
    String signature = HexFormat.of().formatHex(mac.doFinal("{}".getBytes(StandardCharsets.UTF_8)));

    assertThat(post(port, "prod", "X-Hub-Signature-256", "sha256=00")).isEqualTo(401);
    assertThat(post(port, "other", "X-Gitlab-Token", secret)).isEqualTo(401);
    assertThat(send(port, "prod", "Content-Type", "application/x-www-form-urlencoded").body())
        .contains("application/json");
    int version = 1;
    for (var header :
        Map.of(
                "X-Hub-Signature-256",
                "sha256=" + signature,
                "X-Gitea-Signature",
                signature,
                "X-Gitlab-Token",
                secret)
            .entrySet()) {
      String commit = push("shop", "web:" + ++version);
      assertThat(post(port, "prod", header.getKey(), header.getValue())).isEqualTo(202);
      assertThat(waitFor("prod", commit).code()).isZero();
    }
  }

  private static int post(int port, String source, String header, String value) throws Exception {
    return send(port, source, header, value).statusCode();
  }

  private static HttpResponse<String> send(int port, String source, String header, String value)
      throws Exception {
    try (HttpClient client = HttpClient.newBuilder().version(HttpClient.Version.HTTP_1_1).build()) {
      URI uri = URI.create("http://127.0.0.1:" + port + PushWebhook.PATH + source);
      return client.send(
          HttpRequest.newBuilder(uri)
              .header(header, value)
              .POST(HttpRequest.BodyPublishers.ofString("{}"))
              .build(),
          HttpResponse.BodyHandlers.ofString());
    }
  }

  @Test
  void applyDecryptsSecretsAndReportsItsOutcomeAsJson() throws IOException {
    String key = cli.runOk("secret", "key", "create", "shop", "--stack=shop").strip();
    cli.write("plain", "hunter2");
    cli.runOk("secret", "encrypt", "-r", key, "plain", "-o", "password.age");
    String secrets = "    secrets: [password]\nsecrets: {password: {file: password.age}}\n";
    cli.write("stack.yml", STACK.formatted("web:1") + secrets);

    assertThat(cli.skep("apply", "-f", "stack.yml", "-s", "other", "-o", "json").out())
        .contains("\"outcome\": \"rejected\"");
    assertThat(cli.runOk("apply", "-f", "stack.yml", "-s", "shop", "-o", "json", "--wait"))
        .contains("\"outcome\": \"converged\"")
        .doesNotContain("hunter2");
    assertThat(cli.runOk("get", "secret", "-o", "json")).contains("\"sizeBytes\": 7,");
    cli.write("stack.yml", STACK.formatted(InMemoryManager.BROKEN_IMAGE) + secrets);
    assertThat(cli.skep("apply", "-f", "stack.yml", "-s", "shop", "-o", "json", "--wait").out())
        .contains("\"outcome\": \"rolled-back\"", "\"code\": \"UpdateRolledBack\"");
  }

  @Test
  void commitThatTakesTheVolumeFromAServiceMustNameIt() {
    String stack =
        "volumes: {%1$s: {}}\nservices: {db: {image: 'db:1', volumes: ['%1$s:/data'],"
            + " deploy: {update_config: {monitor: 10ms}}}}";
    repository.write("shop/stack.yml", stack.formatted("data")).push("Add a database");
    follow("prod", "--interval=1s", "--prune");
    long revision = service("shop_db").number();

    String typo = repository.write("shop/stack.yml", stack.formatted("dta")).push("Rename");

    assertThat(waitFor("prod", typo).err())
        .contains(
            "empty volume shop_dta", "is lost", "'skep git sync --abandon-volume shop_data prod'");
    assertThat(cli.skep("git", "sync", "--force", "prod").err())
        .contains("--abandon-volume shop_data");
    assertThat(service("shop_db").number()).isEqualTo(revision);
    cli.runOk("git", "sync", "--abandon-volume", "shop_data", "prod");
  }

  @Test
  void commitThatDropsAVariableDoesNotEmptyItsValue() {
    repository.write("shop/.env", "PASSWORD=hunter2\n");
    repository
        .write(
            "shop/stack.yml",
            "services: {db: {image: 'db:1', environment: {KEY: '${PASSWORD}'}, deploy: {update_config: {monitor: 10ms}}}}")
        .push("Add a database");
    follow("prod", "--interval=1s");
    long revision = service("shop_db").number();

    String commit = repository.write("shop/.env", "OTHER=1\n").push("Drop the password");

    assertThat(waitFor("prod", commit).err())
        .contains("variable PASSWORD is not set")
        .doesNotContain("hunter2");
    assertThat(service("shop_db").number()).isEqualTo(revision);
  }

  @Test
  void severalReasonsForForceDoNotDisplaceTheRemedy() {
    String stack =
        "volumes: {%1$s: {}}\nservices: {db: {image: 'db:1', volumes: ['%1$s:/data'],"
            + " deploy: {update_config: {monitor: 10ms}}}}";
    List<String> files = List.of("a/stack.yml", "b/stack.yml", "c/stack.yml");
    files.forEach(file -> repository.write(file, stack.formatted("data")));
    repository.push("Add databases");
    follow("prod", "--interval=1s", "--prune");

    files.forEach(file -> repository.write(file, stack.formatted("dta")));

    assertThat(waitFor("prod", repository.push("Rename")).err())
        .contains(
            "'skep git sync --abandon-volume a_data --abandon-volume b_data --abandon-volume c_data prod'");
    assertThat(cli.runOk("describe", "gitsource", "prod")).contains("a_dta", "b_dta", "c_dta");
  }

  @Test
  void secretUpdateThatSelfHealingWouldUndoRequiresForce() throws IOException {
    repository.write("shop/key", "old");
    repository
        .write(
            "shop/stack.yml",
            STACK.formatted("web:1") + "    secrets: [key]\nsecrets: {key: {file: key}}\n")
        .push("Add a secret");
    follow("prod", "--self-heal");
    cli.write("key", "new");

    CliResult result = cli.skep("secret", "update", "shop_key", "key");

    assertThat(result.code()).isEqualTo(1);
    assertThat(result.err()).contains("managed by Git source prod", "--force");
  }

  @Test
  void removalAsksOnATerminalAndSaysWhatRemains() throws IOException {
    String file = STACK.formatted("web:1") + "    volumes: ['data:/d']\nvolumes: {data: {}}\n";
    repository.write("shop/stack.yml", file).push("Deploy");
    follow("prod");
    cli.write("s.yml", "name: shop\n" + file);
    for (String command :
        List.of(
            "stack rm shop", "service rm shop_web", "delete shop", "delete --set prod -f s.yml")) {
      CliResult declined = cli.answering("\n", command.split(" "));
      assertThat(declined.err()).contains("Git source prod manages", "[y/N]", "canceled");
      assertThat(declined.code()).isEqualTo(1);
    }

    assertThat(cli.answering("y\n", "stack", "rm", "shop").out().lines())
        .containsExactly(
            "Removing service shop_web",
            "Keeping volume shop_data",
            "To restore the stack, run 'skep stack rollback shop'");
    awaitStatus("prod", "Degraded (Drifted)");
  }

  @Test
  void manualChangesWarnOnlyIfTheSourceRevertsThem() throws IOException {
    repository.write(
        "node.yml",
        "{apiVersion: skep.dev/v1, kind: Node, metadata: {name: node-1, labels: {a: b}}}");
    push("shop", "web:1");
    follow("prod");
    push("shop", "web:2");
    assertThat(cli.runOk("git", "sync", "prod")).doesNotContain("managed by");
    cli.write("s.yml", STACK.formatted("web:3"));
    for (String command :
        List.of(
            "service update -d --force shop_web",
            "node update --label-add c=d node-1",
            "git suspend prod",
            "service scale -d shop_web=3")) {
      assertThat(cli.skep(command.split(" ")).err()).as(command).isEmpty();
    }
    cli.runOk("git", "resume", "prod");
    cli.runOk("git", "sync", "prod");

    for (String command :
        List.of(
            "node update --label-add a=c node-1",
            "service scale -d shop_web=2",
            "service update -d --env-add A=1 shop_web",
            "service rollback -d shop_web",
            "apply -f s.yml -s shop",
            "service rm shop_web",
            "stack rm shop")) {
      CliResult result = cli.skep(command.split(" "));
      assertThat(result.err()).as(command).containsOnlyOnce("is managed by Git source prod");
      assertThat(result.code()).isZero();
    }
  }

  @Test
  void missingDotEnvIsReportedOnce() {
    repository
        .write(
            "shop/stack.yml",
            "services: {web: {image: web, environment: [A=$A, B=$A$B], x-skep: {routes: ['${HOST}:80']}}}")
        .push("Deploy");

    CliResult result = add("prod", repository.httpUrl());

    assertThat(result.out()).doesNotContain("stack.yml");
    assertThat(result.err())
        .hasLineCount(2)
        .contains(
            "variables A, B, HOST are not set", "without HOST", "prod will try the next commit");
  }

  @Test
  void floatingAddressNeedsAnAdminSourceAndConvergesWhenANodeHoldsIt() {
    push("shop", "web:1");
    follow("prod", "--interval=1s");
    String commit =
        repository
            .write(
                "front.yml",
                "{apiVersion: skep.dev/v1, kind: FloatingAddress, metadata: {name: front}, spec: {address: 192.168.77.50}}")
            .push("Add an address");

    awaitStatus("prod", "floating address front: waiting for a node");
    cli.manager().reportAddresses(InMemoryManager.SELF, it -> it.withHeldSince(Instant.EPOCH));
    cli.manager().reportAddresses(InMemoryManager.OTHER, it -> it);

    assertThat(waitFor("prod", commit).out()).contains("converged");
    assertThat(add("team", repository.httpUrl(), "--stack=shop*").err()).contains("admin role");
  }
}
