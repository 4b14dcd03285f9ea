package dev.skep.server.daemon;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.skep.api.wire.rest.GitSourceView;
import dev.skep.api.wire.rest.NodeView;
import dev.skep.server.GitServer;
import dev.skep.testbed.measurement.MeasurementLog;
import dev.skep.testbed.process.Command;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.KeyStore;
import java.security.cert.CertificateFactory;
import java.time.Duration;
import java.util.Arrays;
import java.util.List;
import java.util.Objects;
import javax.net.ssl.SSLContext;
import javax.net.ssl.TrustManagerFactory;

/**
 * Measures the time from a webhook to the committed transaction, for a commit that changes 50
 * stacks. The baseline is what a CI job runs: {@code git clone --depth 1} and {@code skep apply
 * -R}. Both alternate against the same manager and HTTP Git server. The {@code skep.dist} property
 * must specify the directory of a distribution.
 */
public final class GitSyncBenchmark {
  private static final int STACKS = 50;
  private static final int WARM_UP_ROUNDS = 3;
  private static final int ROUNDS = 11;
  private static final double BUDGET = 1.0;
  private static final Duration TIMEOUT = Duration.ofMinutes(2);
  private static final Duration POLL_INTERVAL = Duration.ofMillis(10);

  /** Has no replicas, so that rollouts do not compete with the measured work. */
  private static final String STACK =
      """
      name: %s
      services:
        web: {image: "web:%2$d", environment: {MODE: production}, deploy: {replicas: 0}}
        worker: {image: "worker:%2$d", deploy: {replicas: 0}}
      """;

  private final Path directory;
  private final SkepdProcess manager;
  private final GitServer.Repository synced;
  private final GitServer.Repository cloned;
  private final String skep =
      Path.of(Objects.requireNonNull(System.getProperty("skep.dist"), "skep.dist"), "bin", "skep")
          .toAbsolutePath()
          .toString();

  private GitSyncBenchmark(Path directory, SkepdProcess manager, GitServer server) {
    this.directory = directory;
    this.manager = manager;
    this.synced = server.create("synced");
    this.cloned = server.create("cloned");
  }

  /** Prints the median times and their ratio. */
  public static void main(String[] arguments) throws Exception {
    Path directory = Files.createTempDirectory("skep-bench");
    try (GitServer server = new GitServer(directory.resolve("git"));
        SkepdProcess manager = SkepdProcess.launch(directory.resolve("manager"))) {
      await().atMost(TIMEOUT).until(manager::isReady);
      manager.init();
      new GitSyncBenchmark(directory, manager, server).run();
    } finally {
      Command.of("rm", "-rf", directory.toString()).run().orThrow();
    }
  }

  private void run() throws Exception {
    push(synced, "synced", 0);
    HttpRequest webhook = addSource();
    long[] syncNanos = new long[WARM_UP_ROUNDS + ROUNDS];
    long[] baselineNanos = new long[WARM_UP_ROUNDS + ROUNDS];
    SSLContext tls = trustCluster();
    for (int round = 0; round < syncNanos.length; round++) {
      syncNanos[round] = timeSync(tls, webhook, round + 1);
      baselineNanos[round] = timeCloneAndApply(round + 1);
    }
    double ratio = median(syncNanos) / median(baselineNanos);
    MeasurementLog.cost("git: webhook to commit, 50 stacks / clone and apply", ratio);
    System.out.printf(
        "webhook to commit %.0f ms, clone and apply %.0f ms, ratio %.2f%s%n",
        median(syncNanos) / 1e6,
        median(baselineNanos) / 1e6,
        ratio,
        ratio > BUDGET ? " (exceeds the budget of 1.0)" : "");
  }

  /** Adds a source that polls too rarely to matter, and returns a request for its webhook. */
  private HttpRequest addSource() {
    String label = "Webhook secret: ";
    String secret =
        skep("git", "add", "synced", synced.httpUrl(), "--interval=1h", "--webhook")
            .lines()
            .filter(line -> line.startsWith(label))
            .findFirst()
            .orElseThrow()
            .substring(label.length());
    return HttpRequest.newBuilder(URI.create("https://" + manager.listen + "/hooks/git/synced"))
        .header("X-Gitlab-Token", secret.strip())
        .POST(HttpRequest.BodyPublishers.ofString("{}"))
        .build();
  }

  private long timeSync(SSLContext tls, HttpRequest webhook, int version)
      throws IOException, InterruptedException {
    String commit = push(synced, "synced", version);
    // A Git server opens a new connection for each delivery.
    try (HttpClient client = HttpClient.newBuilder().sslContext(tls).build()) {
      long begin = System.nanoTime();
      assertThat(client.send(webhook, HttpResponse.BodyHandlers.discarding()).statusCode())
          .isEqualTo(202);
      await()
          .atMost(TIMEOUT)
          .pollInterval(POLL_INTERVAL)
          .until(() -> latestSync().commit().equals(commit));
      long nanos = System.nanoTime() - begin;
      await().atMost(TIMEOUT).until(() -> latestSync().outcome().equals("Converged"));
      return nanos;
    }
  }

  private long timeCloneAndApply(int version) {
    push(cloned, "cloned", version);
    String clone = directory.resolve("clone-" + version).toString();
    long begin = System.nanoTime();
    Command.of("git", "clone", "-q", "--depth", "1", cloned.httpUrl(), clone).run().orThrow();
    skep("apply", "--detach", "-R", "-f", clone, "--set", "cloned");
    return System.nanoTime() - begin;
  }

  private GitSourceView.Sync latestSync() {
    return manager.api.get("/gitsources/synced", GitSourceView.class).syncs().getFirst();
  }

  private SSLContext trustCluster() throws IOException, GeneralSecurityException {
    String node = manager.nodes().getFirst().id();
    String root = manager.api.get("/nodes/" + node, NodeView.Detail.class).trustRoot();
    KeyStore store = KeyStore.getInstance(KeyStore.getDefaultType());
    store.load(null, null);
    store.setCertificateEntry(
        "cluster",
        CertificateFactory.getInstance("X.509")
            .generateCertificate(new ByteArrayInputStream(root.getBytes(UTF_8))));
    TrustManagerFactory trust =
        TrustManagerFactory.getInstance(TrustManagerFactory.getDefaultAlgorithm());
    trust.init(store);
    SSLContext context = SSLContext.getInstance("TLS");
    context.init(null, trust.getTrustManagers(), null);
    return context;
  }

  private String skep(String... arguments) {
    return Command.of(List.of(skep, "--socket=" + manager.socket), arguments)
        .run(TIMEOUT)
        .orThrow()
        .stdout();
  }

  private static String push(GitServer.Repository repository, String prefix, int version) {
    for (int i = 0; i < STACKS; i++) {
      repository.write("stacks/" + i + "/compose.yml", STACK.formatted(prefix + i, version));
    }
    return repository.push("Deploy version " + version);
  }

  private static double median(long[] nanos) {
    return (double) Arrays.stream(nanos).skip(WARM_UP_ROUNDS).sorted().toArray()[ROUNDS / 2];
  }
}
