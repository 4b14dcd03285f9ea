package dev.skep.server.rest;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.skep.api.Id;
import dev.skep.api.model.Metadata;
import dev.skep.api.model.Route;
import dev.skep.api.model.RouteCertificate;
import dev.skep.api.model.RouteFailure;
import dev.skep.api.model.Task;
import dev.skep.api.state.CertificateSource;
import dev.skep.api.state.ClusterState;
import dev.skep.api.state.Mutation;
import dev.skep.api.state.Samples;
import dev.skep.api.wire.rest.RouteTrafficView;
import dev.skep.api.wire.rest.RouteView;
import dev.skep.server.rest.CliFixture.CliResult;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Tests the status of routes with the CLI and an in-memory manager, which issues no certificates.
 */
class CliRouteTest {
  private static final String HOST = "shop.example.com";
  private static final String STACK =
      """
      services:
        web:
          image: web:1
          deploy: {update_config: {monitor: 10ms}}
          x-skep: {routes: [%s]}
      """;

  @TempDir Path directory;
  private CliFixture cli;

  @BeforeEach
  void start() throws IOException {
    cli = new CliFixture(directory);
    cli.write("shop.yml", STACK.formatted("'" + HOST + ":8000', '" + HOST + "/api'"));
    cli.write("blog.yml", STACK.formatted("{host: blog.test, tls: none}"));
  }

  @AfterEach
  void stop() {
    cli.close();
  }

  private void awaitOutput(String command, String... texts) {
    await()
        .atMost(Duration.ofSeconds(60))
        .untilAsserted(() -> assertThat(cli.skep(command.split(" ")).out()).contains(texts));
  }

  private String source() {
    return CertificateSource.of(cli.manager().store().state(), HOST).orElseThrow();
  }

  private static RouteCertificate certificate() {
    return new RouteCertificate(Metadata.of(Samples.id(HOST), HOST, Map.of()), null, null, null);
  }

  private void issueCertificate() {
    Instant expiry = Instant.now().plus(Duration.ofDays(90));
    RouteCertificate.Issued issued =
        new RouteCertificate.Issued(
            source(), "PEM", Samples.encrypted("key"), "Test CA", expiry, expiry, null);
    cli.manager().commit(new Mutation.Put(certificate().withIssued(issued)));
  }

  private void failCertificate() {
    RouteCertificate.Failure failure =
        new RouteCertificate.Failure(
            source(), "HostUnreachable", "no DNS record", 2, Instant.now().plusSeconds(3_600));
    cli.manager().commit(new Mutation.Put(certificate().withFailure(failure)));
  }

  @Test
  void applyPrintsOnlyTheUrlsOfItsOwnStacks() {
    assertThat(cli.runOk("apply", "-f", "shop.yml", "-s", "shop", "--dry-run"))
        .doesNotContain("Routes:");
    assertThat(cli.runOk("apply", "-f", "blog.yml", "-s", "blog", "--wait"))
        .endsWith("Routes:\n  http://blog.test\n");
    assertThat(cli.runOk("stack", "deploy", "-c", "shop.yml", "shop"))
        .contains("  https://shop.example.com/api (pending): ", "run 'skep route ls'")
        .doesNotContain("blog");
    assertThat(cli.runOk("apply", "-f", "blog.yml", "-s", "blog", "-o", "json"))
        .contains("\"routes\": [", "\"url\": \"http://blog.test\"");
    awaitOutput("service ls --filter name=skep-proxy", "global", "2/2");
  }

  @Test
  void applyWaitsForAPendingCertificate() {
    CompletableFuture<String> apply =
        CompletableFuture.supplyAsync(
            () -> cli.runOk("apply", "-f", "shop.yml", "-s", "shop", "--wait"),
            Thread::startVirtualThread);
    awaitOutput("stack ls", "Healthy");
    awaitOutput("route ls", "acme, not issued", "pending (CertificatePending)");
    assertThat(apply).isNotDone();
    assertThat(cli.runOk("status")).doesNotContain("route " + HOST);

    issueCertificate();

    assertThat(apply.join())
        .endsWith("Routes:\n  https://shop.example.com\n  https://shop.example.com/api\n");
  }

  @Test
  void routeThatIsStillPendingFailsAWaitingApply() {
    String[] apply = "apply -f shop.yml -s shop --wait --timeout 1s -o json".split(" ");

    // On a busy machine, the first attempts time out before the service has converged.
    await()
        .atMost(Duration.ofSeconds(60))
        .untilAsserted(() -> {
          CliResult result = cli.skep(apply);
          assertThat(result.code()).isEqualTo(3);
          assertThat(result.out())
              .contains("\"outcome\": \"timed-out\"", "is not ready: waiting for a certificate");
        });
  }

  @Test
  void routesAreListedWithTheirCertificates() {
    cli.runOk("apply", "-f", "shop.yml", "-s", "shop");
    cli.runOk("apply", "-f", "blog.yml", "-s", "blog");
    issueCertificate();

    awaitOutput(
        "route ls",
        """
        URL                            SERVICE    CERTIFICATE                STATUS    REQUESTS (5M)   ERRORS    LATENCY
        http://blog.test               blog_web   none                       ready     -               -         -
        https://shop.example.com       shop_web   acme, expires in 89 days   ready     -               -         -
        https://shop.example.com/api   shop_web   acme, expires in 89 days   ready     -               -         -
        """);
    assertThat(cli.runOk("get", "routes")).isEqualTo(cli.runOk("route", "ls"));
    assertThat(cli.runOk("get", "route", HOST + "/api", "-o", "wide"))
        .contains("port 80 ", "Test CA")
        .hasLineCount(2);
    assertThat(cli.runOk("route", "ls", "--stack", "blog", "--format", "{{.url}}"))
        .isEqualTo("http://blog.test\n");
    assertThat(cli.runOk("route", "ls", "-q", "--service", "shop_web"))
        .isEqualTo(HOST + "\n" + HOST + "/api\n");
    assertThat(cli.runOk("describe", "service", "shop_web"))
        .contains("Routes:\n URL:\t\thttps://shop.example.com\n  Target:\tport 8000\n");
  }

  @Test
  void failedCertificateIsExplainedAndFailsOnlyAWaitingApply() {
    cli.runOk("apply", "-f", "shop.yml", "-s", "shop");
    failCertificate();

    String explanation = "https://shop.example.com (failed): no certificate: no DNS record";
    assertThat(cli.runOk("apply", "-f", "shop.yml", "-s", "shop")).contains(explanation);
    CliResult text = cli.skep("apply", "-f", "shop.yml", "-s", "shop", "--wait");
    assertThat(text.code()).isEqualTo(3);
    assertThat(text.out()).contains(explanation);
    assertThat(text.err()).contains("the change was applied", "and 1 more", "skep route ls");
    CliResult json = cli.skep("apply", "-f", "shop.yml", "-s", "shop", "--wait", "-o", "json");
    assertThat(json.code()).isEqualTo(3);
    assertThat(json.out()).contains("\"outcome\": \"failed\"", "no DNS record");
    assertThat(cli.skep("stack", "deploy", "-c", "shop.yml", "--detach=false", "shop").code())
        .isEqualTo(3);
    assertThat(cli.runOk("route", "ls"))
        .contains("failed (CertificateFailed)", "\n\n" + HOST + ", " + HOST + "/api:\n  no cert")
        .containsOnlyOnce("no DNS record");
    CliResult status = cli.skep("status");
    assertThat(status.code()).isEqualTo(1);
    assertThat(status.out()).contains("route " + HOST + ": Degraded (CertificateFailed)");
  }

  @Test
  void renewClearsTheFailureAndRejectsUnknownHosts() {
    cli.runOk("apply", "-f", "shop.yml", "-s", "shop");
    failCertificate();
    awaitOutput("route ls", "CertificateFailed");

    assertThat(cli.runOk("route", "renew", HOST)).isEqualTo(HOST + "\n");

    assertThat(cli.runOk("route", "ls")).contains("pending").doesNotContain("CertificateFailed");
    CliResult unknown = cli.skep("route", "renew", "other.test");
    assertThat(unknown.code()).isNotZero();
    assertThat(unknown.err()).contains("no route has the host other.test");
  }

  @Test
  void invalidPasswordFileFailsTheRoute() throws IOException {
    cli.write("users", "anna:canary");
    cli.runOk("secret", "create", "users", "users");
    cli.write(
        "admin.yml",
        STACK.formatted("{host: admin.test, tls: none, basic_auth: users}")
            + "secrets: {users: {external: true}}");

    assertThat(cli.runOk("apply", "-f", "admin.yml", "-s", "admin"))
        .contains("secret users is invalid: line 1")
        .doesNotContain("canary");
  }

  @Test
  void serviceWithoutReplicasDoesNotFailAWaitingApply() throws IOException {
    cli.write(
        "idle.yml",
        STACK
            .formatted("{host: idle.test, tls: none}")
            .replace("deploy: {", "deploy: {replicas: 0, "));

    assertThat(cli.runOk("apply", "-f", "idle.yml", "-s", "idle", "--wait"))
        .contains("http://idle.test (failed)", "has no replicas");
  }

  private void reportBlog(RouteFailure... failures) {
    Id service = cli.manager().store().state().serviceByName("blog_web").orElseThrow().id();
    cli.manager().commit(new Mutation.ReportRoutes(service, List.of(failures)));
  }

  @Test
  void failingRequestsDegradeTheStackButBlockNothingElse() throws IOException {
    cli.runOk("apply", "-f", "blog.yml", "-s", "blog", "--wait");
    awaitOutput("stack history blog", "Converged");
    cli.manager().failRoute("blog.test");
    cli.manager()
        .setRouteTraffic(
            new RouteTrafficView(Map.of("blog.test", new RouteView.Traffic(200, 50, 12))));

    assertThat(cli.runOk("route", "ls"))
        .containsPattern("degraded \\(RequestsFailing\\) +200 +50 \\(25%\\) +12ms");
    assertThat(cli.runOk("describe", "service", "blog_web")).contains("200 in the last 5 minutes");
    assertThat(cli.runOk("stack", "ls")).contains("RequestsFailing");
    assertThat(cli.skep("status").out())
        .contains("service blog_web: Degraded (RequestsFailing)", "route blog.test: Degraded");
    awaitOutput("stack history blog", "Failed");
    CliResult apply = cli.skep("apply", "-f", "blog.yml", "-s", "blog", "--wait");
    assertThat(apply.code()).isEqualTo(3);
    assertThat(apply.err()).contains("14 of 16 requests");

    cli.runOk("service", "scale", "blog_web=2");
    cli.write("other.yml", STACK.formatted("{host: other.test, tls: none}"));
    cli.runOk("apply", "-f", "other.yml", "-s", "other", "--wait");
  }

  @Test
  void failingRequestsDoNotBlockADependentService() throws IOException {
    cli.runOk("apply", "-f", "blog.yml", "-s", "blog", "--wait");
    cli.manager().failRoute("blog.test");
    cli.write(
        "blog.yml",
        STACK.formatted("{host: blog.test, tls: none}")
            + "  worker: {image: 'worker:1', depends_on: [web]}\n");

    cli.runOk("apply", "-f", "blog.yml", "-s", "blog");

    awaitOutput("describe service blog_worker", "Healthy");
    assertThat(cli.runOk("route", "ls")).contains("RequestsFailing");
  }

  @Test
  void failingRequestsDoNotFailAnApplyThatChangesOnlyAnotherStack() throws IOException {
    Files.createDirectory(directory.resolve("sites"));
    String other = "name: other\n" + STACK.formatted("{host: other.test, tls: none}");
    cli.write("sites/blog.yml", "name: blog\n" + STACK.formatted("{host: blog.test, tls: none}"));
    cli.write("sites/other.yml", other);
    String[] apply = "apply -f sites --wait".split(" ");
    cli.runOk(apply);
    cli.manager().failRoute("blog.test");
    cli.write("sites/other.yml", other.replace("web:1", "web:2"));

    cli.runOk(apply);

    assertThat(cli.skep(apply).code()).as("an apply without changes").isEqualTo(3);
  }

  @Test
  void waitForAFixEndsWhenItsRequestsSucceed() throws IOException {
    cli.runOk("apply", "-f", "blog.yml", "-s", "blog", "--wait");
    reportBlog(new RouteFailure("blog.test", Instant.now(), false, Instant.now(), 14, 16, 0));
    cli.write(
        "blog.yml", STACK.formatted("{host: blog.test, tls: none}").replace("web:1", "web:2"));
    String[] apply = "apply -f blog.yml -s blog --wait --timeout 1s -o json".split(" ");
    await()
        .atMost(Duration.ofSeconds(60))
        .untilAsserted(
            () -> assertThat(cli.skep(apply).out()).contains("timed-out", "VerifyingRequests"));
    assertThat(cli.runOk("stack", "history", "blog"))
        .contains("Progressing")
        .doesNotContain("Failed");

    reportBlog();
    cli.runOk("apply", "-f", "blog.yml", "-s", "blog", "--wait");
    cli.runOk("wait", "stack", "blog");
  }

  private void writePage(String content) throws IOException {
    cli.write("page.html", content);
    cli.write(
        "blog.yml",
        STACK.formatted("{host: blog.test, tls: none, maintenance_page: page}")
            + "configs: {page: {file: page.html}}\n");
  }

  private List<Id> blogTasks() {
    ClusterState state = cli.manager().store().state();
    return state
        .tasksOfService(state.serviceByName("blog_web").orElseThrow().id())
        .map(Task::id)
        .toList();
  }

  @Test
  void pageIsAConfigOfLimitedSize() throws IOException {
    writePage("one");
    cli.runOk("apply", "-f", "blog.yml", "-s", "blog");
    assertThat(cli.skep("config", "rm", "blog_page").err()).contains("blog_web");

    writePage("x".repeat(Route.MAX_PAGE_BYTES + 1));
    assertThat(cli.skep("apply", "-f", "blog.yml", "-s", "blog").err()).contains("at most 32768");
    assertThat(cli.skep("config", "update", "blog_page", "page.html").err())
        .contains("at most 32768");
  }

  @Test
  void suspensionOutlastsChangesOfTheStackAndRestartsNothing() throws IOException {
    writePage("one");
    cli.runOk("apply", "-f", "blog.yml", "-s", "blog", "--wait");
    List<Id> tasks = blogTasks();
    assertThat(cli.skep("route", "suspend", "other.test").err()).contains("no route has the host");
    assertThat(cli.skep("route", "suspend", "blog.test/a").err()).contains("not a host name");
    assertThat(cli.skep("route", "suspend", "blog.test", "--allow", "office").err())
        .contains("not an IP address");
    assertThat(cli.manager().store().state().suspensions()).isEmpty();

    // The nodes of this cluster have no real proxy.
    CliResult unconfirmed =
        cli.skep("route", "suspend", "Blog.test", "--allow", "10.0.0.0/8", "--timeout", "0s");
    assertThat(unconfirmed.code()).isEqualTo(3);
    assertThat(unconfirmed.err()).contains("has not confirmed");

    cli.runOk("diff", "-f", "blog.yml", "-s", "blog");
    writePage("two");
    assertThat(cli.runOk("apply", "-f", "blog.yml", "-s", "blog", "--wait"))
        .contains("(suspended)");
    cli.runOk("stack", "rollback", "blog", "--wait");
    assertThat(blogTasks()).isEqualTo(tasks);
    awaitOutput("route ls", "suspended", "except for 10.0.0.0/8");

    cli.runOk("stack", "rm", "blog");
    awaitOutput("status", "Healthy", "skep route resume blog.test");
    assertThat(cli.skep("apply", "-f", "blog.yml", "-s", "other", "--dry-run").toString())
        .contains("warning", "host blog.test has been suspended");
    cli.skep("route", "resume", "blog.test", "--timeout", "0s");
    assertThat(cli.manager().store().state().needsProxy()).isFalse();
  }
}
