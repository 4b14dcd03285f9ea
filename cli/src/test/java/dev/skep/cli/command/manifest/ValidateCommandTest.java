package dev.skep.cli.command.manifest;

import static org.assertj.core.api.Assertions.assertThat;

import dev.skep.api.wire.json.JsonReader;
import dev.skep.api.wire.json.Tree;
import dev.skep.cli.command.RootCommand;
import dev.skep.cli.command.base.Invocation;
import dev.skep.manifests.kinds.ApplySetReader;
import dev.skep.manifests.yaml.Limits;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.PrintStream;
import java.lang.management.ManagementFactory;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests {@code skep validate}. The command works offline, so no daemon is started. */
class ValidateCommandTest {
  private static final String VALID_FILE = "services: {a: {image: x}}\n";

  /**
   * CPU time limit for validating one file. It is generous enough for a slow machine but still
   * catches runaway parsing.
   */
  private static final Duration MAX_CPU_TIME = Duration.ofSeconds(10);

  @TempDir private Path tempDir;
  private final ByteArrayOutputStream out = new ByteArrayOutputStream();
  private final ByteArrayOutputStream err = new ByteArrayOutputStream();
  private InputStream in = InputStream.nullInputStream();

  private Map<String, String> environment = Map.of();

  private int validate(String... arguments) {
    out.reset();
    err.reset();
    String[] all = new String[arguments.length + 1];
    all[0] = "validate";
    System.arraycopy(arguments, 0, all, 1, arguments.length);
    return RootCommand.run(
        new Invocation(
            in,
            new PrintStream(out, false, StandardCharsets.UTF_8),
            new PrintStream(err, false, StandardCharsets.UTF_8),
            false,
            environment,
            tempDir,
            () -> Instant.EPOCH,
            _ -> {},
            _ -> () -> {}),
        all);
  }

  private void write(String name, String text) throws IOException {
    Files.writeString(tempDir.resolve(name), text);
  }

  private String out() {
    return out.toString(StandardCharsets.UTF_8);
  }

  private String err() {
    return err.toString(StandardCharsets.UTF_8);
  }

  @Test
  void skipsFilesThatSkepignoreLists() throws IOException {
    Files.createDirectories(tempDir.resolve("git/shop/ci"));
    write("git/shop/stack.yml", VALID_FILE);
    for (String other : List.of("mkdocs.yml", "shop/ci/lint.yml", "shop/stack.dev.yml")) {
      write("git/" + other, "other: true");
    }
    assertThat(validate("-R", "-f", "git")).isEqualTo(1);
    assertThat(out()).contains("list the file in .skepignore");

    write("git/.skepignore", "# Not manifests\n/mkdocs.yml\n\nci/\n*.dev.yml\n/stack.yml\n");
    assertThat(validate("-R", "-f", "git")).as(out()).isZero();

    write("git/.skepignore", "ci\n[a\n");
    assertThat(validate("-R", "-f", "git")).isEqualTo(1);
    assertThat(err()).contains("git/.skepignore:2: invalid pattern '[a'");
  }

  @Test
  void validFileExitsWith0() throws IOException {
    write("f.yml", VALID_FILE);
    assertThat(validate("-f", "f.yml")).isZero();
    assertThat(out()).isEqualTo("f.yml: valid\n");
    in = new ByteArrayInputStream(VALID_FILE.getBytes(StandardCharsets.UTF_8));
    assertThat(validate("-f", "-")).isZero();
  }

  @Test
  void printsEveryErrorWithSourceLineAndSuggestion() throws IOException {
    write(
        "f.yml",
        """
        services:
          a:
            imgae: x
            deploy:
              replica: 3
        """);
    assertThat(validate("-f", "f.yml")).isEqualTo(1);
    assertThat(out())
        .isEqualTo(
            """
            f.yml:3:5: error: unknown key 'imgae' in 'a'; did you mean 'image'?
                    imgae: x
                    ^
            f.yml:5:7: error: unknown key 'replica' in 'deploy'; did you mean 'replicas'?
                      replica: 3
                      ^
            f.yml: 2 errors, 0 warnings
            """);
  }

  @Test
  void failsOnWarningsOnlyIfTreatedAsErrors() throws IOException {
    write("f.yml", "services: {a: {image: x, attach: false}}\n");
    assertThat(validate("-f", "f.yml")).isZero();
    assertThat(out()).contains("f.yml:1:26: warning: 'attach' of 'a' is ignored");
    assertThat(validate("-f", "f.yml", "--warnings-as-errors")).isEqualTo(1);
    assertThat(out()).endsWith("f.yml: 0 errors, 1 warning\n");
  }

  @Test
  void strictModeMatchesDockerCli() throws IOException {
    write("f.yml", "services: {a: {image: x, scale: 2}, b: {image: x, ports: [\"80:80\"]}}\n");
    assertThat(validate("-f", "f.yml", "--strict")).isEqualTo(1);
    assertThat(out()).contains("f.yml:1:26: error: unknown key 'scale'");
    write("f.yml", "services: {a: {image: x, deploy: {placement: {constraints: [nonsense]}}}}\n");
    assertThat(validate("-f", "f.yml", "--strict")).isZero();
    assertThat(validate("-f", "f.yml")).isEqualTo(1);
  }

  @Test
  void profileOptionEnablesServices() throws IOException {
    write("f.yml", "services: {a: {image: x, depends_on: [b]}, b: {image: x, profiles: [p]}}\n");
    assertThat(validate("-f", "f.yml")).isEqualTo(1);
    assertThat(out()).contains("add --profile p");
    assertThat(validate("-f", "f.yml", "--profile", "p")).isZero();
  }

  @Test
  void jsonOutputIncludesPositions() throws IOException {
    write("f.yml", "services: {a: {}}\n");
    assertThat(validate("-f", "f.yml", "-o", "json")).isEqualTo(1);
    Tree json = JsonReader.read(out());
    assertThat(json.at("valid").isTrue()).isFalse();
    assertThat(json.at("errors").number()).isEqualTo(1);
    Tree problem = json.at("problems").items().getFirst();
    assertThat(problem.at("severity").text()).isEqualTo("error");
    assertThat(problem.at("line").number()).isEqualTo(1);
    assertThat(problem.at("column").number()).isEqualTo(15);
    assertThat(problem.at("message").text()).contains("has no image");
  }

  @Test
  void writesSarifOutput() throws IOException {
    Files.createDirectory(tempDir.resolve("a b"));
    write("a b/f.yml", "services: {a: {}}\n");
    assertThat(validate("-f", "a b/f.yml", "-o", "sarif", "-s", "s")).isEqualTo(1);
    Tree json = JsonReader.read(out());
    assertThat(json.at("version").text()).isEqualTo("2.1.0");
    Tree run = json.at("runs").items().getFirst();
    assertThat(run.at("tool").at("driver").at("name").text()).isEqualTo("skep");
    Tree result = run.at("results").items().getFirst();
    assertThat(result.at("level").text()).isEqualTo("error");
    assertThat(result.at("ruleId").text()).isEqualTo("manifest-error");
    Tree location = result.at("locations").items().getFirst().at("physicalLocation");
    assertThat(location.at("artifactLocation").at("uri").text()).isEqualTo("a%20b/f.yml");
    assertThat(location.at("region").at("startLine").number()).isEqualTo(1);
    assertThat(location.at("region").at("startColumn").number()).isEqualTo(15);
  }

  @Test
  void exitsWith2OnUsageErrorAnd1OnMissingFile() {
    assertThat(validate()).isEqualTo(2);
    assertThat(validate("-f", "f.yml", "-o", "xml")).isEqualTo(2);
    assertThat(validate("-f", "nothing.yml")).isEqualTo(1);
    assertThat(err()).contains("open nothing.yml: no such file or directory");
  }

  @Test
  void rejectsHostileInputQuicklyWithShortMessage() throws IOException {
    byte[] huge = new byte[100_000_000];
    java.util.Arrays.fill(huge, (byte) 'a');
    assertRejectedQuickly(huge, "f.yml:1:1: the file is larger than");
    byte[] binary = {0x7F, 'E', 'L', 'F', 2, 1, 1, 0, (byte) 0xC3, (byte) 0x28};
    assertRejectedQuickly(binary, "f.yml:1:1: error: character U+007F is not allowed in YAML");
    assertRejectedQuickly(
        "services:\n  a: {image: x\u0000}\n".getBytes(StandardCharsets.UTF_8),
        "f.yml:2:15: error: character U+0000 is not allowed in YAML");
    assertRejectedQuickly(
        "services:\n  a: {image: \"x\n".getBytes(StandardCharsets.UTF_8),
        "error: unexpected end of file inside a value");
    assertRejectedQuickly(
        billionLaughs().getBytes(StandardCharsets.UTF_8),
        "error: the files of a stack can contain at most");
    assertRejectedQuickly(
        "[".repeat(1_000_000).getBytes(StandardCharsets.UTF_8),
        "f.yml:1:52: error: values are nested more than 50 levels deep");
    assertRejectedQuickly(
        ("a: " + "b: ".repeat(1_000_000)).getBytes(StandardCharsets.UTF_8), "f.yml:1:");
  }

  private static String billionLaughs() {
    StringBuilder text = new StringBuilder("x-0: &l0 [ha, ha, ha, ha, ha, ha, ha, ha, ha]\n");
    for (int i = 1; i < 40; i++) {
      text.append("x-%d: &l%d [".formatted(i, i));
      text.append("*l%d,".formatted(i - 1).repeat(9)).append("]\n");
    }
    return text.append("services: {}\n").toString();
  }

  private void assertRejectedQuickly(byte[] content, String message) throws IOException {
    Files.write(tempDir.resolve("f.yml"), content);
    long start = ManagementFactory.getThreadMXBean().getCurrentThreadCpuTime();
    assertThat(validate("-f", "f.yml")).isEqualTo(1);
    assertThat(out() + err()).contains(message).hasSizeLessThan(2_000);
    assertThat(
            Duration.ofNanos(ManagementFactory.getThreadMXBean().getCurrentThreadCpuTime() - start))
        .isLessThan(MAX_CPU_TIME);
  }

  @Test
  void composeFileInTheEnvironmentOverridesDotEnvButNotTheFlag() throws IOException {
    write(".env", "COMPOSE_FILE=missing.yml");
    write("a.yml", VALID_FILE);
    write("compose.yml", VALID_FILE);
    environment = Map.of("COMPOSE_FILE", "a.yml:compose.yml");

    validate();
    assertThat(out()).isEqualTo("a.yml, compose.yml: valid\n");
    validate("-f", "a.yml");
    assertThat(out()).isEqualTo("a.yml: valid\n");
    validate("--strict");
    assertThat(out()).isEqualTo("compose.yml: valid\n");
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "volumes: ['./app:/a:ro']}}",
        "volumes: ['./app/a.yml:/a:ro']}}",
        "}, b: {image: x, profiles: [p], volumes: ['./app:/a']}}",
        "build: app}}",
        "build: {context: other, additional_contexts: [a=./app]}}}",
        "configs: [c]}}\nconfigs: {c: {file: app/a.yml}}",
        "secrets: [s]}}\nsecrets: {s: {file: app/a.yml}}"
      })
  void contentIsNeverReadAsAManifest(String use) throws IOException {
    Files.createDirectories(tempDir.resolve("app/app"));
    write("app/compose.yml", "services: {a: {image: x, " + use);
    for (String text :
        List.of(
            "apiVersion: 1\ndatasources: []",
            "apiVersion: v1\nkind: Pod\nspec: {image: x}",
            "{{ template }}: [",
            "- list",
            "version: 1\n---\nversion: 2",
            "services: {a: {image: x, unknown: 1}}",
            "age-encryption.org/v1\n\0")) {
      write("app/app/a.yml", text);
      assertThat(validate("-R", "-f", "app")).as(text + "\n" + out()).isZero();
    }
  }

  @Test
  void buildContextCanHaveLargeAndManyYamlFiles() throws IOException {
    write("compose.yml", "services: {a: {image: x, build: .}}");
    Files.write(tempDir.resolve("big.yml"), new byte[Limits.MAX_BYTES + 1]);
    for (int i = 0; i <= ApplySetReader.MAX_FILES; i++) {
      write(i + ".yml", "a: b");
    }
    assertThat(validate("-f", ".")).as(out()).isZero();
  }

  @Test
  void overrideInABuildContextIsNotSkipped() throws IOException {
    write("compose.yml", "services: {a: {image: x, build: .}}");
    write("live.yml", "services: {a: {user: b}}");
    assertThat(validate("-f", ".")).isEqualTo(1);
    assertThat(out()).contains("list them in COMPOSE_FILE");
  }

  @ParameterizedTest
  @ValueSource(strings = {"apiVersion: 1", "{{ [", "- a", "version: '3'\ntasks: {}"})
  void errorForAnUnusedFileMentionsSkepignore(String text) throws IOException {
    write("other.yml", text);
    assertThat(validate("-f", ".")).isEqualTo(1);
    assertThat(out()).containsOnlyOnce(".skepignore");
  }

  @Test
  void envFileIsContentAndAnInvalidStackReportsOnlyItsOwnError() throws IOException {
    write("env.yml", "A=1");
    write("compose.yml", "services: {a: {image: x, env_file: env.yml}}");
    assertThat(validate("-f", ".")).as(out()).isZero();
    write("compose.yml", "services: {a: {imag: x, env_file: env.yml}}");
    validate("-f", ".");
    assertThat(out()).endsWith("1 error, 0 warnings\n");
  }
}
