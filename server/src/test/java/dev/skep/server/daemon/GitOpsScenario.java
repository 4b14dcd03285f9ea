package dev.skep.server.daemon;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.skep.api.wire.rest.GitSourceView;
import dev.skep.api.wire.rest.NodeView;
import dev.skep.api.wire.rest.ServiceView;
import dev.skep.api.wire.rest.StackView;
import dev.skep.api.wire.rest.WatchEntry;
import dev.skep.cli.client.DaemonException;
import dev.skep.server.GitServer;
import dev.skep.testbed.process.Command;
import dev.skep.testbed.process.ExecResult;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Base64;
import java.util.List;
import java.util.function.Function;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.awaitility.core.ThrowingRunnable;

/**
 * Deploys two stacks from a Git repository over SSH to skepd processes with simulated containers.
 * The steps build on each other. The SSH server requires root.
 */
final class GitOpsScenario {
  private static final Duration TIMEOUT = Duration.ofMinutes(2);
  private static final List<String> STACKS = List.of("front", "back");

  /** A poll and a fetch log in once each, so this many logins include a complete later poll. */
  private static final int LOGINS_TO_SETTLE = 3;

  private static final String STACK =
      """
      name: %s
      services:
        app:
          image: app:%d
          deploy: {update_config: {monitor: 500ms, failure_action: continue}}
      """;

  /** Simulated containers never fail, so this update fails because no node can run it. */
  private static final String BROKEN_STACK =
      """
      name: front
      services:
        app:
          image: app:broken
          deploy:
            placement: {constraints: [node.labels.missing == true]}
            update_config: {failure_action: rollback}
            rollback_config: {monitor: 500ms}
      """;

  private static final String STACK_WITH_SECRET =
      """
      name: vault
      services:
        app: {image: app:1, secrets: [password], deploy: {update_config: {monitor: 500ms}}}
      secrets:
        password: {file: password.age}
      """;

  private final Path directory;
  private final Function<List<String>, ExecResult> skep;
  private final GitServer server;
  private final GitServer.Repository repository;
  private final List<SkepdProcess> managers = new ArrayList<>();

  /** Everything that the CLI has printed. */
  private final StringBuilder printed = new StringBuilder();

  /** The index of the manager that receives all requests. It is not the one that is killed. */
  private int contact;

  private GitOpsScenario(
      Path directory, Function<List<String>, ExecResult> skep, GitServer server) {
    this.directory = directory;
    this.skep = skep;
    this.server = server;
    this.repository = server.create("shop");
  }

  /**
   * Runs the scenario.
   *
   * @param directory an empty directory
   * @param skep runs the CLI with the given arguments
   * @param skepd the command that starts skepd
   * @param managerCount the number of managers; if there are several, the leader is killed once
   */
  static void run(
      Path directory, Function<List<String>, ExecResult> skep, List<String> skepd, int managerCount)
      throws IOException {
    try (GitServer server = new GitServer(directory.resolve("git"))) {
      GitOpsScenario scenario = new GitOpsScenario(directory, skep, server);
      try {
        scenario.startCluster(skepd, managerCount);
        scenario.addSourceWithDeployKey();
        scenario.rollBackBrokenCommitOnce();
        scenario.followForcePush();
        if (managerCount > 1) {
          scenario.killLeaderBetweenCommits();
        }
        scenario.decryptSecretWithoutRevealingIt();
        scenario.rejectChangedHostKey();
      } catch (AssertionError | RuntimeException e) {
        scenario.managers.forEach(manager -> System.err.println(manager.log()));
        throw e;
      } finally {
        scenario.managers.forEach(SkepdProcess::close);
      }
    }
  }

  private void startCluster(List<String> skepd, int managerCount) throws IOException {
    for (int i = 0; i < managerCount; i++) {
      managers.add(SkepdProcess.launch(skepd, directory.resolve("node-" + i)));
    }
    eventually(() -> assertThat(managers).allMatch(SkepdProcess::isReady));
    SkepdProcess first = managers.getFirst();
    first.init();
    managers.subList(1, managerCount).forEach(manager -> manager.join(first, "manager"));
    if (managerCount > 1) {
      // Without tasks on the leader, no rollout waits for its heartbeat to time out after it dies.
      skep("node", "update", "--availability", "drain", self(first).id());
      contact = 1;
    }
  }

  private void addSourceWithDeployKey() {
    String first = pushVersion(1);
    String added = skep("git", "add", "shop", repository.sshUrl(), "--interval=1s", "--detach");
    assertThat(added).contains(server.hostKeyFingerprint()).doesNotContain("PRIVATE KEY");
    awaitReason("AuthenticationFailed");

    server.authorize(find("ssh-ed25519 AAAA\\S+", added));
    awaitConverged(first, 1);
    awaitConverged(pushVersion(2), 2);
  }

  private void rollBackBrokenCommitOnce() {
    String broken = repository.write("front.yml", BROKEN_STACK).push("Break the front end");
    // A change that leaves a running service without a node needs confirmation.
    awaitReason("Rejected");
    ExecResult forced = attempt("git", "sync", "shop", "--force");
    assertThat(forced.exitCode()).as("%s", forced).isEqualTo(3);
    awaitReason("RolledBack");

    awaitLaterPoll();
    assertThat(syncs(broken))
        .extracting(GitSourceView.Sync::outcome)
        .containsExactly("RolledBack", "Rejected");
    assertThat(appliedBy("front")).containsOnlyOnce(user(broken));
    assertThat(events())
        .containsOnlyOnce("summary=UpdateRolledBack")
        .containsOnlyOnce("CommitRolledBack");
    assertVersion(2);

    awaitConverged(pushVersion(3), 3);
  }

  private void followForcePush() {
    repository.git("reset", "--hard", "HEAD~2");
    writeVersion(4);
    String rewritten = repository.commit("Replace the last two commits");
    repository.forcePush();
    awaitConverged(rewritten, 4);
  }

  /** Kills the leader just after it has applied one commit, while it connects for the next. */
  private void killLeaderBetweenCommits() throws IOException {
    eventually(() -> assertThat(managers).anyMatch(GitOpsScenario::isLeader));
    SkepdProcess leader =
        managers.stream().filter(GitOpsScenario::isLeader).findFirst().orElseThrow();
    contact = (managers.indexOf(leader) + 1) % managers.size();
    String applied = pushVersion(5);
    eventually(() -> assertThat(syncs(applied)).isNotEmpty());
    String interrupted = pushVersion(6);
    awaitLogins(1);
    leader.kill();

    eventually(() -> assertThat(syncs(interrupted)).isNotEmpty());
    leader.restart();
    awaitConverged(interrupted, 6);
    awaitLaterPoll();
    assertThat(syncs(applied)).hasSize(1);
    assertThat(syncs(interrupted)).hasSize(1);
    for (String stack : STACKS) {
      assertThat(appliedBy(stack))
          .doesNotHaveDuplicates()
          .contains(user(applied), user(interrupted));
    }
    // One transaction has one commit time.
    for (String commit : List.of(applied, interrupted)) {
      assertThat(
              STACKS.stream()
                  .flatMap(stack -> revisions(stack).stream())
                  .filter(revision -> revision.appliedBy().equals(user(commit)))
                  .map(StackView.Revision::appliedAt)
                  .distinct())
          .hasSize(1);
    }
    eventually(() -> assertThat(self(leader).state()).isEqualTo("ready"));
  }

  private void decryptSecretWithoutRevealingIt() throws IOException {
    String first = "correct-horse-battery-staple";
    String second = "purple-monkey-dishwasher";
    String recipient = find("age1\\w+", skep("secret", "key", "create", "git", "--stack", "vault"));
    repository.write("vault.yml", STACK_WITH_SECRET);
    writeSecret(recipient, first);
    skep("wait", "gitsource", "shop", "--commit", repository.push("Add a secret"));
    // The stored secret has the size of the plain text, and not that of the encrypted file.
    assertThat(skep("get", "secret", "-o", "json"))
        .contains("vault_password", "\"sizeBytes\": " + first.length() + ",");

    repository.git("switch", "-c", "rotate");
    writeSecret(recipient, second);
    repository.push("Change the secret");
    ExecResult diff = attempt("diff", "--source", "shop", "--ref", "rotate");
    assertThat(diff.stdout()).as("%s", diff).contains("password");
    attempt("diff", "--source", "shop", "--ref", "rotate", "-o", "json");
    repository.git("switch", "main");
    skep("describe", "gitsource", "shop");
    skep("stack", "history", "vault");
    assertThat(skep("audit", "-o", "json")).contains("git:shop@");

    List<String> outputs = new ArrayList<>(List.of(printed.toString(), events()));
    managers.forEach(manager -> outputs.add(manager.log()));
    for (String secret : List.of(first, second)) {
      String encoded = Base64.getEncoder().encodeToString(secret.getBytes(UTF_8));
      assertThat(outputs).allSatisfy(text -> assertThat(text).doesNotContain(secret, encoded));
    }
  }

  private void rejectChangedHostKey() {
    List<String> before = appliedBy("front");
    server.changeHostKey();
    String untrusted = pushVersion(7);
    awaitReason("HostKeyRejected");
    assertThat(skep("git", "ls")).contains("shop");
    assertThat(syncs(untrusted)).isEmpty();
    assertThat(appliedBy("front")).isEqualTo(before);
  }

  private void writeSecret(String recipient, String text) throws IOException {
    Path plain = Files.writeString(directory.resolve("plain"), text);
    Path encrypted = repository.directory().resolve("password.age");
    Files.deleteIfExists(encrypted);
    // This command works offline, so it takes no socket.
    List<String> encrypt =
        List.of("secret", "encrypt", "-r", recipient, plain.toString(), "-o", encrypted.toString());
    skep.apply(encrypt).orThrow();
  }

  private void writeVersion(int version) {
    STACKS.forEach(stack -> repository.write(stack + ".yml", STACK.formatted(stack, version)));
  }

  private String pushVersion(int version) {
    writeVersion(version);
    return repository.push("Deploy version " + version);
  }

  private void awaitConverged(String commit, int version) {
    // Until the commit is fetched, the source can still report the previous step's failure.
    eventually(() -> assertThat(syncs(commit)).as("%s", source()).isNotEmpty());
    skep("wait", "gitsource", "shop", "--commit", commit);
    assertThat(syncs(commit)).extracting(GitSourceView.Sync::outcome).containsExactly("Converged");
    assertVersion(version);
  }

  private void assertVersion(int version) {
    eventually(() ->
        assertThat(contact().api.list("/services", ServiceView.class))
            .filteredOn(service -> STACKS.contains(service.stack()))
            .hasSameSizeAs(STACKS)
            .allMatch(service -> service.image().equals("app:" + version))
            .allMatch(service -> service.running() == 1));
  }

  private void awaitReason(String reason) {
    eventually(() -> {
      GitSourceView source = source();
      assertThat(source.health().reason()).as("%s", source).isEqualTo(reason);
    });
  }

  private void awaitLaterPoll() {
    awaitLogins(LOGINS_TO_SETTLE);
  }

  private void awaitLogins(int count) {
    long expected = server.sshLogins() + count;
    eventually(() -> assertThat(server.sshLogins()).isGreaterThanOrEqualTo(expected));
  }

  private GitSourceView source() {
    return contact().api.get("/gitsources/shop", GitSourceView.class);
  }

  private List<GitSourceView.Sync> syncs(String commit) {
    return source().syncs().stream().filter(sync -> sync.commit().equals(commit)).toList();
  }

  private List<StackView.Revision> revisions(String stack) {
    return contact().api.list("/stacks/" + stack + "/revisions", StackView.Revision.class);
  }

  private List<String> appliedBy(String stack) {
    return revisions(stack).stream().map(StackView.Revision::appliedBy).toList();
  }

  private String events() {
    return contact().api.list("/events", WatchEntry.class).toString();
  }

  private SkepdProcess contact() {
    return managers.get(contact);
  }

  /** Runs the CLI, asserts that it succeeds, and returns both of its output streams. */
  private String skep(String... arguments) {
    ExecResult result = attempt(arguments).orThrow();
    return result.stdout() + result.stderr();
  }

  private ExecResult attempt(String... arguments) {
    ExecResult result =
        skep.apply(Command.of(List.of(arguments), "--socket=" + contact().socket).arguments());
    printed.append(result.stdout()).append(result.stderr());
    return result;
  }

  private static NodeView self(SkepdProcess manager) {
    return manager.nodes().stream().filter(NodeView::self).findFirst().orElseThrow();
  }

  private static boolean isLeader(SkepdProcess manager) {
    NodeView node = self(manager);
    return node.manager() != null && node.manager().leader();
  }

  private static String user(String commit) {
    return "git:shop@" + commit.substring(0, 7);
  }

  private static String find(String pattern, String text) {
    Matcher matcher = Pattern.compile(pattern).matcher(text);
    assertThat(matcher.find()).as("%s in %s", pattern, text).isTrue();
    return matcher.group();
  }

  /** Retries an assertion. Requests can fail while the cluster has no leader. */
  private static void eventually(ThrowingRunnable assertion) {
    await()
        .atMost(TIMEOUT)
        .pollDelay(Duration.ZERO)
        .ignoreException(DaemonException.class)
        .untilAsserted(assertion);
  }
}
