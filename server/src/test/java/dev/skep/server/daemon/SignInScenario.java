package dev.skep.server.daemon;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.skep.api.wire.json.JsonWriter;
import dev.skep.api.wire.json.RecordMapper;
import dev.skep.cli.command.RootCommand;
import dev.skep.cli.command.base.Invocation;
import dev.skep.server.InProcessCli;
import dev.skep.server.dashboard.Chromium;
import dev.skep.server.leader.webhook.TlsReceiver;
import dev.skep.testbed.ReservedPorts;
import dev.skep.testbed.process.Command;
import dev.skep.testbed.process.ExecResult;
import dev.skep.testbed.process.Prerequisites;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.PrintStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicReference;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Signs in with a real provider, a real browser and the CLI, on three managers. The provider's user
 * {@code bob} has a verified address at example.com, and is in the group {@code ops}.
 */
abstract class SignInScenario {
  static final Duration TIMEOUT = Duration.ofMinutes(2);
  static final String PASSWORD = GiteaServer.PASSWORD;
  static final String LOOPBACK = "http://127.0.0.1/callback/company";

  /** Fills in and submits the current page of any of the providers, once. */
  private static final String SUBMIT =
      """
      (() => {
        if (location.origin !== new URL('%s').origin || window.submitted || document.readyState !== 'complete') return;
        const password = document.querySelector('input[type=password]');
        if (password) {
          password.form.querySelector('input[type=text]').value = 'bob';
          password.value = '%s';
        }
        const button = password?.form.querySelector('button.primary, [type=submit]')
          ?? document.querySelector('#authorize-app, #kc-login, button[autofocus]');
        window.submitted = Boolean(button);
        button?.click();
      })()\
      """;

  /** Contains cert.pem and key.pem for the provider. */
  @TempDir Path directory;

  private final List<SkepdProcess> managers = new ArrayList<>();
  private String issuer = "";

  /**
   * Starts the provider, with a client that redirects to the dashboard and to {@link #LOOPBACK}.
   *
   * @return the keys {@code issuer}, {@code clientId} and {@code scopes} of the manifest, and
   *     {@code clientSecret} if the client has the secret {@code client} with the {@link #PASSWORD}
   */
  abstract Map<String, Object> startProvider(String dashboard) throws Exception;

  abstract void setAvailable(boolean available) throws Exception;

  abstract void rotateKey() throws Exception;

  abstract void leaveGroup() throws Exception;

  abstract void disableUser() throws Exception;

  @AfterEach
  void stopManagers() {
    managers.forEach(SkepdProcess::close);
  }

  @Test
  void sessionFollowsTheProvider() throws Exception {
    Prerequisites.ensureForBrowser();
    TlsReceiver.writeCertificate(directory);
    int port = ReservedPorts.reserve();
    String dashboard = "https://skep.localhost:" + port;
    Map<String, Object> spec = new HashMap<>(startProvider(dashboard + "/sign-in/company"));
    issuer = String.valueOf(spec.get("issuer"));
    SkepdProcess contact = startCluster(spec, port);
    String login = contact.api.get("/identityproviders/company").at("login").text();

    try (Chromium browser = new Chromium(directory)) {
      browser.ignoreCertificateErrors();
      browser.open(dashboard + "/#/nodes");
      browser.awaitPage("the button", "document.querySelector('#providers button')");
      browser.evaluate("document.querySelector('#providers button').click()");
      drive(
          browser,
          () ->
              browser
                  .evaluate("location.hash === '#/nodes' && !!document.querySelector('.identity')")
                  .isTrue());
      browser.awaitText("oidc:company/bob@example.com");
      browser.evaluate("document.querySelector('.identity button').click()");
      browser.awaitPage("the sign-in page", "document.querySelector('#providers button')");
      assertThat(contact.skep("token", "ls").stdout()).doesNotContain("session-");

      login(browser, ("prod --no-browser " + login).split(" "));
      cli("context", "use", "prod").orThrow();
      rotateKey();
      login(browser, "--docker-context=docker.zip");
    }
    assertThat(contact.skep("token", "ls").stdout()).containsOnlyOnce("session-");
    docker("context", "import", "skep", directory + "/docker.zip").orThrow();
    docker("--context=skep", "service", "ls").orThrow();
    assertThat(cli("whoami").stdout()).contains("admin", "ops (groups=ops)");

    setAvailable(false);
    eventually(() -> contact.skep("status").stdout().contains("SessionRenewalFailed"));
    cli("node", "ls").orThrow();
    // No renewal is in progress, so the new leader has the latest refresh token.
    managers.getFirst().kill();
    setAvailable(true);
    leaveGroup();
    eventually(() -> cli("whoami").stdout().contains("staff (email=bob@example.com)"));
    assertThat(contact.skep("status").stdout()).doesNotContain("SessionRenewalFailed");

    CompletableFuture<ExecResult> watch =
        CompletableFuture.supplyAsync(() -> cli("watch"), Thread::startVirtualThread);
    disableUser();
    assertThat(watch.get(TIMEOUT.toSeconds(), TimeUnit.SECONDS).stderr())
        .contains("run 'skep login'");
    assertThat(docker("--context=skep", "service", "ls").succeeded()).isFalse();
  }

  private SkepdProcess startCluster(Map<String, Object> spec, int dashboardPort)
      throws IOException {
    for (int i = 0; i < 3; i++) {
      managers.add(SkepdProcess.launch(directory.resolve("node-" + i)));
    }
    eventually(() -> managers.stream().allMatch(SkepdProcess::isReady));
    SkepdProcess first = managers.getFirst();
    first.init();
    first
        .skep(
            "swarm",
            "update",
            "--dashboard",
            "--dashboard-port=" + dashboardPort,
            "--dashboard-host=skep.localhost")
        .orThrow();
    managers.subList(1, 3).forEach(manager -> manager.join(first, "manager"));
    spec.put("ca", TlsReceiver.ca());
    spec.put("renewInterval", "5s");
    spec.put(
        "rules",
        List.of(
            Map.of("name", "ops", "claims", Map.of("groups", "ops"), "role", "admin"),
            Map.of("name", "staff", "claims", Map.of("email", "*@example.com"), "role", "viewer")));
    Path manifest =
        Files.writeString(
            directory.resolve("provider.yml"),
            "{apiVersion: skep.dev/v1, kind: IdentityProvider, metadata: {name: company}, spec: %s}"
                .formatted(JsonWriter.compact(RecordMapper.toTree(spec))));
    first
        .skep(
            "secret",
            "create",
            "client",
            Files.writeString(directory.resolve("password"), PASSWORD).toString())
        .orThrow();
    assertThat(first.skep("apply", "-f", manifest.toString()).orThrow().stderr()).isEmpty();
    SkepdProcess contact = managers.getLast();
    eventually(() -> contact.skep("get", "identityprovider", "company").succeeded());
    return contact;
  }

  private static void eventually(Callable<Boolean> condition) {
    await().atMost(TIMEOUT).pollInterval(Duration.ofMillis(500)).until(condition);
  }

  /** Works through the provider's pages. A script fails while the browser changes the page. */
  private void drive(Chromium browser, Callable<Boolean> done) {
    AtomicReference<String> page = new AtomicReference<>("");
    await()
        .atMost(TIMEOUT)
        .pollInterval(Duration.ofMillis(200))
        .ignoreExceptions()
        .untilAsserted(() -> {
          page.set(browser.evaluate("location.href + ' ' + document.body?.innerText").text());
          browser.evaluate(SUBMIT.formatted(issuer, PASSWORD));
          assertThat(done.call()).as("the end of the sign-in at %s", page).isTrue();
        });
  }

  private Map<String, String> environment() {
    return Map.of("HOME", directory.toString(), "BROWSER", "true");
  }

  private ExecResult cli(String... arguments) {
    return new InProcessCli(directory, environment()).run(arguments);
  }

  /** Runs {@code skep login}, and opens the link that it prints. */
  private void login(Chromium browser, String... options) throws Exception {
    ByteArrayOutputStream output = new ByteArrayOutputStream();
    PrintStream stream = new PrintStream(output, true, UTF_8);
    Invocation invocation =
        new Invocation(
            InputStream.nullInputStream(),
            stream,
            stream,
            false,
            environment(),
            directory,
            InstantSource.system(),
            Thread::sleep,
            _ -> () -> {});
    String[] arguments =
        Stream.concat(Stream.of("login"), Stream.of(options)).toArray(String[]::new);
    CompletableFuture<Integer> exit =
        CompletableFuture.supplyAsync(
            () -> RootCommand.run(invocation, arguments), Thread::startVirtualThread);
    eventually(() -> exit.isDone() || output.toString(UTF_8).matches("(?s).*\n  https://\\S+\n.*"));
    assertThat(exit).as(output.toString(UTF_8)).isNotDone();
    browser.navigate(output.toString(UTF_8).replaceFirst("(?s).*\n  (https://\\S+)\n.*", "$1"));
    drive(browser, exit::isDone);
    assertThat(output.toString(UTF_8))
        .contains("Signed in as oidc:company/bob")
        .doesNotContain("warning");
  }

  private ExecResult docker(String... arguments) {
    return Command.of(List.of("docker", "--config=" + directory.resolve("docker")), arguments)
        .run();
  }
}
