package dev.skep.server.cluster.pki;

import static org.assertj.core.api.Assertions.assertThat;

import dev.skep.api.Id;
import dev.skep.api.model.Node.Role;
import dev.skep.api.pki.CaPin;
import dev.skep.api.value.AccessToken;
import dev.skep.server.InProcessCli;
import dev.skep.server.dashboard.DashboardCommandRunner;
import dev.skep.testbed.process.ExecResult;
import io.vertx.core.Vertx;
import io.vertx.core.http.HttpServerOptions;
import java.io.IOException;
import java.net.URI;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests where and how the CLI sends an access token. */
class CliTokenTransportTest {
  private static final Id CLUSTER = new Id(1, 1);
  private static final Id NODE = new Id(2, 2);

  private final Vertx vertx = Vertx.vertx();
  private final TestCertificateAuthority authority = new TestCertificateAuthority(CLUSTER);
  private final AccessToken token =
      new AccessToken(CaPin.of(authority.credentials(NODE, Role.MANAGER).root()), "s".repeat(25));
  private final List<String> authorizations = new CopyOnWriteArrayList<>();
  private final AtomicInteger connections = new AtomicInteger();

  @TempDir private Path home;

  @AfterEach
  void close() {
    vertx.close().await();
  }

  /** Starts a fake manager and returns its URL. */
  private String serve(ClusterTls tls) {
    return "https://127.0.0.1:"
        + vertx
            .createHttpServer(tls.configureServer(new HttpServerOptions()))
            .connectionHandler(_ -> connections.incrementAndGet())
            .requestHandler(request -> {
              authorizations.add(String.valueOf(request.getHeader("Authorization")));
              request.response().end("{}");
            })
            .listen(0, "127.0.0.1")
            .await()
            .actualPort();
  }

  private Map<String, String> environment(String... hosts) {
    return Map.of(
        "SKEP_HOST", String.join(",", hosts), "SKEP_TOKEN", token.text(), "HOME", home.toString());
  }

  @Test
  void sendsTokenWithEachRequestOnOneConnection() {
    String manager = serve(authority.tls(NODE, Role.MANAGER));

    new InProcessCli(Path.of(""), environment(manager)).run("service", "rm", "a", "b").orThrow();

    assertThat(authorizations).hasSize(2).containsOnly("Bearer " + token.text());
    assertThat(connections).hasValue(1);
  }

  @Test
  void healthCheckAndRequestShareOneConnection() {
    String manager = serve(authority.tls(NODE, Role.MANAGER));

    run(environment(manager, "https://127.0.0.1:1"), "service", "rm", "a").orThrow();

    assertThat(authorizations).hasSize(2);
    assertThat(connections).hasValue(1);
  }

  @Test
  void doesNotSendTokenToWorkerOrAnotherCluster() {
    String worker = serve(authority.tls(NODE, Role.WORKER));
    String foreign = serve(new TestCertificateAuthority(CLUSTER).tls(NODE, Role.MANAGER));

    assertThat(new InProcessCli(Path.of(""), environment(worker, foreign)).run("info").stderr())
        .contains("no manager is reachable", "is not a manager")
        .doesNotContain(token.secret());
    assertThat(authorizations).isEmpty();
  }

  @Test
  void dashboardFailsOverAndAddsToken() throws IOException {
    Map<String, String> environment =
        environment("https://127.0.0.1:1", serve(authority.tls(NODE, Role.MANAGER)));
    URI link = URI.create(new DashboardCommandRunner(environment).link());
    String signIn =
        CliFailoverTest.get(link.getPort(), link.getPath() + "?" + link.getQuery(), "a=b");
    String cookie = signIn.replaceFirst("(?is).*set-cookie: ([^;]+).*", "$1");

    assertThat(CliFailoverTest.get(link.getPort(), "/skep/v1/nodes", cookie))
        .startsWith("HTTP/1.1 200");
    assertThat(authorizations).containsOnly("Bearer " + token.text());
  }

  @Test
  void tokenOfAnotherClusterIsRejectedInsteadOfUnreachable() {
    String foreign = serve(new TestCertificateAuthority(CLUSTER).tls(NODE, Role.MANAGER));
    String own = serve(authority.tls(NODE, Role.MANAGER));

    var result = run(environment(foreign), "service", "rm", "a");

    assertThat(result.exitCode()).isOne();
    assertThat(result.stderr()).contains("another cluster").doesNotContain("certificate_unknown");
    assertThat(run(environment(foreign, own), "service", "rm", "a").exitCode()).isZero();
    assertThat(run(environment(foreign, "https://127.0.0.1:1"), "info").exitCode()).isEqualTo(4);
  }

  private static ExecResult run(Map<String, String> environment, String... arguments) {
    return new InProcessCli(Path.of(""), environment).run(arguments);
  }
}
