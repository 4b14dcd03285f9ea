package dev.skep.server.daemon;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.skep.api.wire.json.JsonReader;
import dev.skep.api.wire.json.JsonWriter;
import dev.skep.api.wire.json.Tree;
import dev.skep.testbed.ReservedPorts;
import dev.skep.testbed.process.Command;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Reports commit statuses to a real Gitea from three managers with simulated containers. */
class GiteaIT {
  private static final Duration TIMEOUT = Duration.ofMinutes(3);
  private static final Duration OUTAGE = Duration.ofMinutes(1);
  private static final String STACK =
      """
      services:
        app:
          image: app:%d
          deploy:
            update_config: {monitor: %s, failure_action: rollback}
            rollback_config: {monitor: 500ms}
            placement: {constraints: [%s]}
      """;

  @TempDir private Path directory;
  private final List<SkepdProcess> managers = new ArrayList<>();
  private GiteaServer gitea;

  @BeforeEach
  void start() throws IOException {
    for (int i = 0; i < 3; i++) {
      managers.add(SkepdProcess.launch(directory.resolve("node-" + i)));
    }
    gitea = new GiteaServer(directory, "http");
    gitea.api("user/repos", "-d", "name=shop", "-d", "private=true").orThrow();
    git("init", "--initial-branch=main");
    await().atMost(TIMEOUT).until(() -> managers.stream().allMatch(SkepdProcess::isReady));
    SkepdProcess first = managers.getFirst();
    first.init();
    managers.subList(1, 3).forEach(manager -> manager.join(first, "manager"));
    // Without tasks on the leader, its death delays no rollout.
    first.skep("node", "update", "--availability=drain", first.info().nodeId()).orThrow();
  }

  @AfterEach
  void stop() {
    managers.forEach(SkepdProcess::close);
    gitea.close();
  }

  private String url(String path) {
    return gitea.url() + "/" + path;
  }

  private String tokenFile(String scope) throws IOException {
    String token =
        gitea
            .command(
                "admin",
                "user",
                "generate-access-token",
                "--raw",
                "--username=ann",
                "--token-name=" + scope,
                "--scopes=" + scope)
            .run()
            .orThrow()
            .text();
    // As root, Gitea prints a warning first.
    return Files.writeString(directory.resolve("token"), token.lines().toList().getLast())
        .toString();
  }

  private String git(String... arguments) throws IOException {
    String repository = Files.createDirectories(directory.resolve("clone")).toString();
    return Command.of(
            List.of(
                "git", "-C", repository, "-c", "user.name=Ann", "-c", "user.email=ann@example.com"),
            arguments)
        .run()
        .orThrow()
        .text();
  }

  private String push(String content) throws IOException {
    Files.writeString(directory.resolve("clone/compose.yml"), content);
    git("add", ".");
    git("commit", "--message=Change the shop");
    git("push", url("ann/shop.git").replace("//", "//ann:" + GiteaServer.PASSWORD + "@"), "main");
    return git("rev-parse", "HEAD");
  }

  /** Returns all statuses that were posted for a commit, oldest first. */
  private List<Tree> statuses(String commit) {
    return JsonReader.read(gitea.api("repos/ann/shop/statuses/" + commit).orThrow().stdout())
        .items()
        .stream()
        .sorted(Comparator.comparingLong(status -> Long.parseLong(status.at("id").text())))
        .toList();
  }

  private Tree awaitStatus(String commit, String state, String description) {
    await()
        .atMost(TIMEOUT)
        .pollInterval(Duration.ofMillis(500))
        .untilAsserted(() ->
            assertThat(
                    statuses(commit).stream()
                        .map(it -> it.at("status").text() + " " + it.at("description").text()))
                .last()
                .asString()
                .startsWith(state)
                .contains(description));
    return statuses(commit).getLast();
  }

  @Test
  void eachCommitEndsWithItsOutcome() throws IOException {
    SkepdProcess contact = managers.getLast();
    String good = push(STACK.formatted(1, "3s", ""));
    Path revoked = Files.writeString(directory.resolve("revoked"), "0".repeat(40));
    assertThat(
            contact
                .skep("git", "add", "old", url("ann/shop.git"), "--token-file=" + revoked)
                .stderr())
        .contains("rejected the token");
    contact.skep("git", "rm", "old").orThrow();
    String[] add = {
      "git",
      "add",
      "prod",
      url("ann/shop.git"),
      "--interval=1s",
      "--report-status",
      "--token-file=" + tokenFile("read:repository")
    };
    assertThat(contact.skep(add).orThrow().stderr()).contains("status 403", "write:repository");
    contact.skep("secret", "update", "git-prod-token", tokenFile("write:repository")).orThrow();
    assertThat(awaitStatus(good, "success", "converged").at("context").text())
        .isEqualTo("skep/prod");

    // The managers share an address, so only one of them can serve the dashboard.
    assertThat(
            contact
                .skep(
                    "swarm", "update", "--dashboard", "--dashboard-port=" + ReservedPorts.reserve())
                .stdout())
        .contains("Swarm updated");
    Tree rejected =
        awaitStatus(
            push("services: {app: {image: a, ports: [hunter2]}}"),
            "failure",
            "InvalidManifest in compose.yml:1");
    assertThat(JsonWriter.compact(rejected))
        .contains("/#/gitsource/prod")
        .doesNotContain("hunter2");

    // Simulated containers never fail, so this update fails because no node can run it.
    String broken = push(STACK.formatted(2, "3s", "node.labels.missing == true"));
    awaitStatus(broken, "failure", "ForceRequired");
    contact.skep("git", "sync", "prod", "--force", "--detach").orThrow();
    awaitStatus(broken, "failure", "was rolled back: service shop_app: ");

    String superseded = push(STACK.formatted(3, "1h", ""));
    awaitStatus(superseded, "pending", "is rolling out");
    String last = push(STACK.formatted(4, "20s", ""));
    awaitStatus(superseded, "error", "was superseded");
    awaitStatus(last, "pending", "is rolling out");

    gitea.close();
    Instant restart = Instant.now().plus(OUTAGE);
    managers.getFirst().kill();
    await()
        .atMost(TIMEOUT)
        .pollInterval(Duration.ofSeconds(2))
        .until(() ->
            contact.skep("status").stdout().contains("CommitStatusFailed")
                && Instant.now().isAfter(restart));
    gitea.start();
    awaitStatus(last, "success", "converged");

    assertThat(statuses(last)).hasSize(2);
    assertThat(statuses(good)).as("the statuses that the new leader repeats").hasSize(1);
    await()
        .atMost(TIMEOUT)
        .until(() -> !contact.skep("status").stdout().contains("CommitStatusFailed"));

    String abandoned = push(STACK.formatted(5, "1h", ""));
    awaitStatus(abandoned, "pending", "is rolling out");
    contact.skep("git", "rm", "prod").orThrow();
    awaitStatus(abandoned, "error", "was superseded");
  }
}
