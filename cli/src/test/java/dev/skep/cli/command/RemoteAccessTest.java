package dev.skep.cli.command;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import dev.skep.api.value.AccessToken;
import dev.skep.cli.client.ScriptedDaemon;
import dev.skep.cli.command.base.Invocation;
import dev.skep.cli.command.base.StandardOutput;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.FilterOutputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.io.PrintStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.time.InstantSource;
import java.util.HashMap;
import java.util.Map;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Tests contexts, the selection of a daemon, failover, output errors, and SSH with a fake {@code
 * ssh}.
 */
class RemoteAccessTest {
  private static final AccessToken TOKEN = new AccessToken("p".repeat(50), "s".repeat(25));
  private static final String DELETE = "DELETE /services/web";

  /** Records its arguments and environment, and imitates a forwarding with a symbolic link. */
  private static final String FORWARDING_SSH =
      """
      echo "$* token=$SKEP_TOKEN" >> "$HOME/calls"; echo $$ > "$HOME/pid"
      while [ "$1" != -L ]; do shift; done
      ln -s "${2#*:}" "${2%:*}"
      [ -e "${2#*:}" ] || echo 'channel 3: open failed: connect failed' >&2
      echo 'output of a startup file'
      SSH_CLIENT='10.1.2.3 40000 22' exec sh -c "$5"
      """;

  private final Path home;
  private final Map<String, String> environment = new HashMap<>();
  private final ScriptedDaemon first;
  private final ScriptedDaemon second;
  private String outputError = "";

  private record Result(int code, String out, String err) {}

  RemoteAccessTest(@TempDir Path home) throws IOException {
    this.home = home;
    environment.put("HOME", home.toString());
    environment.put("TMPDIR", home.toString());
    environment.put("PATH", home + ":/usr/bin:/bin");
    first = manager("first");
    second = manager("second");
  }

  private ScriptedDaemon manager(String name) throws IOException {
    return new ScriptedDaemon(home.resolve(name))
        .json("GET /cluster", 200, "{}")
        .json("GET /services", 200, "[{\"name\":\"on-" + name + "\"}]")
        .json(DELETE, 200, "{}");
  }

  @AfterEach
  void stop() throws IOException {
    first.close();
    second.close();
  }

  /** Runs a command with the token as its standard input, and checks that it is not printed. */
  private Result skep(String line) {
    ByteArrayOutputStream out = new ByteArrayOutputStream();
    OutputStream device =
        new FilterOutputStream(out) {
          @Override
          public void write(int value) throws IOException {
            if (!outputError.isEmpty()) {
              throw new IOException(outputError);
            }
            super.write(value);
          }
        };
    ByteArrayOutputStream err = new ByteArrayOutputStream();
    Invocation invocation =
        new Invocation(
            new ByteArrayInputStream((TOKEN.text() + "\n").getBytes(UTF_8)),
            new StandardOutput(device),
            new PrintStream(err, true, UTF_8),
            false,
            environment,
            home,
            InstantSource.system(),
            _ -> {},
            _ -> () -> {});
    int code = RootCommand.run(invocation, line.split(" ", -1));
    assertThat(out.toString(UTF_8) + err.toString(UTF_8)).doesNotContain(TOKEN.secret());
    return new Result(code, out.toString(UTF_8), err.toString(UTF_8));
  }

  private static String url(ScriptedDaemon daemon) {
    return "unix://" + daemon.socket();
  }

  private void useBothManagers() {
    skep("context create both -H " + url(first) + " --host " + url(second));
    skep("context use both");
  }

  private void installSsh(String script) throws IOException {
    Path ssh = Files.writeString(home.resolve("ssh"), "#!/bin/sh\n" + script);
    Files.setPosixFilePermissions(ssh, PosixFilePermissions.fromString("rwx------"));
  }

  private static String permissions(Path file) throws IOException {
    return PosixFilePermissions.toString(Files.getPosixFilePermissions(file));
  }

  @Test
  void createsSelectsAndRemovesContext() {
    assertThat(skep("context create prod -H https://a -H ssh://b --token-stdin").code()).isZero();
    assertThat(skep("context create prod -H ssh://c").err()).contains("already exists");
    assertThat(skep("context use prod").out()).isEqualTo("prod\n");
    assertThat(skep("context ls").out())
        .isEqualTo(
            """
            NAME      TOKEN     HOSTS
            default             unix:///run/skep/skep.sock
            prod *    stored    https://a:2377,ssh://b
            """);
    assertThat(skep("context rm prod").err()).contains("is in use");
    assertThat(skep("context rm -f prod").code()).isZero();
    assertThat(skep("context ls").out()).contains("default *").doesNotContain("prod");
    assertThat(skep("context use prod").err()).contains("context 'prod' not found");
    assertThat(skep("context create ../x -H ssh://c").err()).contains("invalid context name");
  }

  @Test
  void storedTokenIsPrivateAndNeverPrinted() throws IOException {
    skep("context create prod -H https://a --token-stdin");
    Path file = home.resolve(".config/skep/contexts/prod.json");
    assertThat(permissions(file)).isEqualTo("rw-------");
    assertThat(permissions(home.resolve(".config/skep/contexts"))).isEqualTo("rwx------");

    Files.writeString(file, TOKEN.text());
    assertThat(skep("context ls").out()).contains("is damaged");
    Files.setPosixFilePermissions(file, PosixFilePermissions.fromString("rw-r--r--"));
    assertThat(skep("--context prod node ls").err()).contains("chmod 600");
    assertThat(skep("--context " + TOKEN.text() + " node ls").code()).isEqualTo(2);
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "--context other service rm",
        "--context=other service rm",
        "service rm --context other",
        "-H URL service rm",
        "--host=URL service rm",
        "service rm -H URL"
      })
  void optionOverridesEnvironment(String command) {
    skep("context create other -H " + url(second));
    environment.put("SKEP_HOST", url(first));
    String line = command.replace("URL", url(second));

    assertThat(skep("__complete " + line + " ").out()).isEqualTo("on-second\n");
    assertThat(skep(line + " web").out()).isEqualTo("web\n");
    assertThat(first.requests()).isEmpty();
  }

  @Test
  void environmentOverridesCurrentContext() {
    skep("context create other -H " + url(second));
    skep("context use other");
    assertThat(skep("__complete service rm ").out()).isEqualTo("on-second\n");
    environment.put("SKEP_HOST", url(first));
    assertThat(skep("__complete service rm ").out()).isEqualTo("on-first\n");
    assertThat(skep("--context other context ls").err()).contains("SKEP_HOST is set");
    assertThat(skep("__complete --context o").out()).isEqualTo("other\n");
  }

  @ParameterizedTest
  @ValueSource(strings = {"apply -f", "diff -f", "delete -f", "stack deploy shop -c"})
  void fileForAnotherContextNeedsAnExplicitSelection(String command) throws IOException {
    String stack = "name: shop\nx-context: %s\nservices: {web: {image: web}}";
    Files.writeString(home.resolve("prod.yml"), stack.formatted("prod"));
    Files.writeString(home.resolve("both.yml"), stack.formatted("both"));
    useBothManagers();

    assertThat(skep(command + " prod.yml").err())
        .contains("prod.yml sets x-context to 'prod', but the current context is 'both'");
    assertThat(first.requests()).isEmpty();

    skep(command + " both.yml");
    assertThat(first.requests()).isNotEmpty();
    skep("-H " + url(second) + " " + command + " prod.yml");
    assertThat(second.requests()).isNotEmpty();
  }

  @Test
  void rejectsEmptyOrConflictingSelection() {
    useBothManagers();
    assertThat(skep("--context  service rm web").err()).contains("--context must not be empty");
    assertThat(skep("--context both service rm -H ssh://a web").err()).contains("only one of");
    assertThat(skep("-H https://a service rm web").err()).contains("requires an access token");
    assertThat(skep("swarm leave --force").err()).contains("changes a single node");
    assertThat(first.requests()).isEmpty();
  }

  @Test
  void failsOverFromManagerThatIsDownOrHasNoQuorum() throws IOException {
    useBothManagers();
    first.json("GET /cluster", 503, "{\"code\":\"no-quorum\",\"message\":\"no quorum\"}");
    assertThat(skep("service rm web").code()).isZero();
    first.close();
    assertThat(skep("service rm web").code()).isZero();
    assertThat(first.requests()).doesNotContain(DELETE);

    second.close();
    assertThat(skep("service rm web").err())
        .contains("no manager is reachable", first.socket().toString(), second.socket().toString());
  }

  @ParameterizedTest
  @ValueSource(booleans = {true, false})
  void triesTheLastWorkingHostFirst(boolean homeIsWritable) throws IOException {
    useBothManagers();
    if (!homeIsWritable) {
      Files.createFile(home.resolve(".cache")); // Permissions would not stop root.
    }
    first.json("GET /cluster", 503, "{\"code\":\"no-quorum\",\"message\":\"no quorum\"}");
    assertThat(skep("service rm web").err())
        .containsSubsequence(
            "warning: ", first.socket() + " is not available", second.socket() + " from now on");
    int requests = first.requests().size();

    assertThat(skep("service rm web")).isEqualTo(new Result(0, "web\n", ""));
    assertThat(first.requests()).hasSize(requests);

    first.json("GET /cluster", 200, "{}");
    second.close();
    assertThat(skep("__complete service rm ")).isEqualTo(new Result(0, "on-first\n", ""));
    assertThat(skep("service rm web")).isEqualTo(new Result(0, "web\n", ""));
  }

  @Test
  void listsContextsForScripts() {
    skep("context create prod -H https://a --token-stdin");
    assertThat(skep("context ls -q").out()).isEqualTo("default\nprod\n");
    assertThat(skep("context ls --format {{.Name}}={{.Current}}").out())
        .isEqualTo("default=true\nprod=false\n");
    assertThat(skep("context ls -o json").out())
        .contains("\"tokenStored\": true", "\"https://a:2377\"");
  }

  @Test
  void usesManagerWithoutQuorumIfNoOtherResponds() throws IOException {
    useBothManagers();
    first.close();
    second.json("GET /cluster", 503, "{\"code\":\"no-quorum\",\"message\":\"no quorum\"}");
    assertThat(skep("__complete service rm ").out()).isEqualTo("on-second\n");
  }

  @Test
  void demotedNodeDoesNotHideFailureOfManager() throws IOException {
    useBothManagers();
    first.json("GET /cluster", 503, notManager("This node is not a swarm manager. Use swarm init"));
    second.json("GET /cluster", 503, "{\"code\":\"no-quorum\",\"message\":\"no quorum\"}");
    assertThat(skep("__complete service rm ").out()).isEqualTo("on-second\n");

    second.close();
    Result result = skep("service rm web");

    assertThat(result.code()).isEqualTo(4);
    assertThat(result.err())
        .contains(
            "no manager is reachable",
            first.socket() + " is not a manager",
            second.socket().toString())
        .doesNotContain("swarm init");
  }

  @Test
  void reportsWhyManagerCannotStart() throws IOException {
    useBothManagers();
    first.json(
        "GET /cluster",
        503,
        "{\"code\":\"manager-unavailable\",\"message\":\"This node cannot run as a manager: disk full\"}");
    second.close();

    assertThat(skep("service rm web").err())
        .contains(first.socket() + ": This node cannot run as a manager: disk full");
  }

  private static String notManager(String message) {
    return "{\"code\":\"not-manager\",\"message\":\"" + message + "\"}";
  }

  @Test
  void usesFirstHostIfNoHostIsManager() {
    useBothManagers();
    first.json("GET /cluster", 503, notManager("a worker"));
    second.json("GET /cluster", 503, notManager("a worker"));
    assertThat(skep("__complete service rm ").out()).isEqualTo("on-first\n");
  }

  @Test
  void neverRepeatsRequestThatMayHaveBeenApplied() {
    useBothManagers();
    first.raw(DELETE, "");

    Result result = skep("service rm web");

    assertThat(result.code()).isEqualTo(4);
    assertThat(result.err()).contains("the change may have been applied");
    assertThat(first.requests()).containsOnlyOnce(DELETE);
    assertThat(second.requests()).isEmpty();
  }

  @Test
  void doesNotOfferRejectedTokenToOtherManagers() {
    useBothManagers();
    first.json("GET /cluster", 401, "{\"code\":\"unauthenticated\",\"message\":\"revoked\"}");
    assertThat(skep("service rm web").err()).isEqualTo("Error: revoked\n");
    assertThat(second.requests()).isEmpty();
  }

  @Test
  void warnsThatTokenDoesNotLimitSocket() {
    environment.put("SKEP_TOKEN", TOKEN.text());
    assertThat(skep("-H " + url(first) + " service rm web web").err())
        .containsOnlyOnce("warning: SKEP_TOKEN is ignored for " + url(first));
  }

  @ParameterizedTest
  @ValueSource(strings = {"context ls", "service ls -q", "service rm web", "--help", "version"})
  void failedWriteToStandardOutputIsAnError(String command) {
    useBothManagers();
    outputError = "No space left on device";
    assertThat(skep(command))
        .isEqualTo(
            new Result(1, "", "Error: cannot write to standard output: " + outputError + "\n"));

    outputError = "Broken pipe";
    assertThat(skep(command)).isEqualTo(new Result(141, "", ""));
  }

  @Test
  void tokenThatCannotBePrintedIsRevoked() {
    useBothManagers();
    first.json("POST /tokens", 200, "{\"token\":\"%s\",\"ca\":\"\"}".formatted(TOKEN.text()));
    outputError = "Broken pipe";
    assertThat(skep("token create ci --role viewer").err()).contains("run 'skep token revoke ci'");

    first.json("DELETE /tokens/ci", 200, "{}");
    assertThat(skep("token create ci --role viewer"))
        .isEqualTo(
            new Result(
                1,
                "",
                "Error: cannot write the token to standard output; the token was revoked\n"));
  }

  @Test
  void invalidLifetimeListsTheUnits() {
    assertThat(skep("token create ci --role viewer --ttl 1y").err()).contains("s, m, h or d");
  }

  @Test
  void commandLogsInOnceAndStopsSsh() throws IOException {
    installSsh(FORWARDING_SSH);
    environment.put("SKEP_TOKEN", TOKEN.text());
    environment.put("SKEP_HOST", "ssh://ann@node:2222" + first.socket());

    assertThat(skep("service rm web web").out()).isEqualTo("web\nweb\n");

    assertThat(Files.readAllLines(home.resolve("calls")))
        .singleElement()
        .asString()
        .contains("-l ann -p 2222 -L ", " -- node ", "ExitOnForwardFailure=no")
        .endsWith("token=");
    assertThat(first.headers()).contains("Skep-Ssh-Client: 10.1.2.3");
    long pid = Long.parseLong(Files.readString(home.resolve("pid")).strip());
    assertThat(ProcessHandle.of(pid)).isEmpty();
  }

  @Test
  void completionOverSshNeverPrompts() throws IOException {
    installSsh(FORWARDING_SSH);
    assertThat(skep("__complete -H ssh://node" + first.socket() + " service rm ").out())
        .isEqualTo("on-first\n");
    assertThat(home.resolve("calls")).content().contains("BatchMode=yes");
  }

  @Test
  void reportsErrorsOfSsh() throws IOException {
    installSsh("printf 'ann@node: Permission denied (publickey).\\r\\n' >&2; exit 255");
    assertThat(skep("-H ssh://ann@node node ls"))
        .isEqualTo(
            new Result(
                4,
                "",
                "Error: cannot connect to skepd at ssh://ann@node: ann@node: Permission denied"
                    + " (publickey).\n"));

    installSsh(FORWARDING_SSH);
    assertThat(skep("-H ssh://node/missing node ls").err())
        .contains("channel 3: open failed", "in the group of /missing");
  }
}
