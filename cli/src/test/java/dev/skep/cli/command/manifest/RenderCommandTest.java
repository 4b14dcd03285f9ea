package dev.skep.cli.command.manifest;

import static org.assertj.core.api.Assertions.assertThat;

import dev.skep.api.wire.json.JsonReader;
import dev.skep.api.wire.json.Tree;
import dev.skep.cli.command.RootCommand;
import dev.skep.cli.command.base.Invocation;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.PrintStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests {@code skep render}. The command works offline, so no daemon is started. */
class RenderCommandTest {
  private static final String VALID_FILE = "services: {a: {image: 'x:$TAG', ports: ['80:8080']}}\n";

  @TempDir private Path tempDir;
  private final ByteArrayOutputStream out = new ByteArrayOutputStream();
  private final ByteArrayOutputStream err = new ByteArrayOutputStream();
  private Map<String, String> environment = Map.of();
  private InputStream in = InputStream.nullInputStream();

  private int render(String... arguments) {
    out.reset();
    err.reset();
    String[] all = new String[arguments.length + 1];
    all[0] = "render";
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
  void printsCanonicalFormAsYaml() throws IOException {
    write("a.yml", VALID_FILE);
    environment = Map.of("TAG", "1");
    assertThat(render("-f", "a.yml", "--strict")).as(err()).isZero();
    assertThat(out())
        .isEqualTo(
            """
            version: "3.13"
            services:
              a:
                image: x:1
                ports:
                  - mode: ingress
                    target: 8080
                    published: 80
                    protocol: tcp
            """);
  }

  @Test
  void printsCanonicalFormAsJson() throws IOException {
    write("a.yml", VALID_FILE);
    environment = Map.of("TAG", "1");
    assertThat(render("-f", "a.yml", "--format", "json")).as(err()).isZero();
    Tree service = JsonReader.read(out()).at("services").at("a");
    assertThat(service.at("image").text()).isEqualTo("x:1");
    assertThat(service.at("ports").items().getFirst().at("published").number()).isEqualTo(80);
  }

  @Test
  void outputCanBeReadBack() throws IOException {
    write("a.env", "PASS=pa$$w0rd$x${HOME}\n");
    write(
        "a.yml",
        """
        name: shop
        services:
          a: {image: x, env_file: [{path: a.env, format: raw}], command: 'echo $$HOME 5$$', labels: ['r=^/a$$']}
        configs: {c: {content: 'costs $$5'}}
        """);
    environment = Map.of("HOME", "/home/me", "x", "y");
    for (String format : List.of("yaml", "json")) {
      assertThat(render("-f", "a.yml", "--format", format)).as(err()).isZero();
      String once = out();
      assertThat(once).contains("shop", "pa$$$$w0rd$$x$${HOME}", "5$$", "^/a$$", "costs $$5");
      in = new ByteArrayInputStream(once.getBytes(StandardCharsets.UTF_8));
      assertThat(render("-f", "-", "--format", format)).as(err()).isZero();
      assertThat(out()).isEqualTo(once);
    }
    assertThat(render("-f", "a.yml", "--strict")).isEqualTo(1);
    write("a.yml", "services: {a: {image: x, command: 'echo $$HOME'}}\n");
    assertThat(render("-f", "a.yml", "--strict")).isZero();
    assertThat(out())
        .as("strict mode prints dollar signs unescaped, as Docker does")
        .contains("$HOME")
        .doesNotContain("$$");
  }

  @Test
  void dockerApiFormatPrintsDeployRequests() throws IOException {
    write("a.yml", VALID_FILE);
    environment = Map.of("TAG", "1");
    assertThat(render("-f", "a.yml", "--stack", "s", "--format", "docker-api", "--strict"))
        .as(err())
        .isZero();
    Tree requests = JsonReader.read(out());
    assertThat(requests.at("networks").at("s_default").at("Driver").text()).isEqualTo("overlay");
    Tree service = requests.at("services").items().getFirst();
    assertThat(service.at("Name").text()).isEqualTo("s_a");
    assertThat(service.at("EndpointSpec").at("Ports").items().getFirst().at("TargetPort").number())
        .isEqualTo(8080);
  }

  @Test
  void prefersEnvironmentOverEnvFileWhichReplacesDotEnv() throws IOException {
    write("a.yml", "services: {a: {image: 'x:$TAG', hostname: '${HOST:-none}'}}\n");
    write(".env", "HOST=default\n");
    write("my.env", "# tags\nexport TAG=\"1.0\" # quoted\nHOST='a'\n");
    environment = Map.of("TAG", "2");
    assertThat(render("-f", "a.yml", "--env-file", "my.env", "--format", "json")).isZero();
    Tree service = JsonReader.read(out()).at("services").at("a");
    assertThat(service.at("image").text()).isEqualTo("x:2");
    assertThat(service.at("hostname").text()).isEqualTo("a");
    assertThat(render("-f", "a.yml", "--format", "json")).isZero();
    assertThat(JsonReader.read(out()).at("services").at("a").at("hostname").text())
        .isEqualTo("default");
  }

  @Test
  void composeVariablesSelectTheEnvFiles() throws IOException {
    write("a.yml", "services: {a: {image: 'x:${A:-none}-${B:-none}'}}\n");
    write(".env", "A=dot\nB=dot\n");
    write("1.env", "A=1\nB=1\n");
    write("2.env", "B=2\n");

    environment = Map.of("COMPOSE_ENV_FILES", "1.env,2.env");
    assertRenders("x:1-2", "-f", "a.yml");
    assertRenders("x:none-2", "-f", "a.yml", "--env-file", "2.env");
    assertRenders("x:none-none", "-f", "a.yml", "--strict");
    environment = Map.of("COMPOSE_DISABLE_ENV_FILE", "true");
    assertRenders("x:none-none", "-f", "a.yml");
    assertRenders("x:1-1", "-f", "a.yml", "--env-file", "1.env");
    environment = Map.of("COMPOSE_DISABLE_ENV_FILE", "0");
    assertRenders("x:dot-dot", "-f", "a.yml");
  }

  private void assertRenders(String text, String... arguments) {
    assertThat(render(arguments)).as(err()).isZero();
    assertThat(out()).contains(text);
  }

  @Test
  void reportsInvalidEnvFileWithLineNumber() throws IOException {
    write("a.yml", VALID_FILE);
    write("my.env", "A=1\nwhat is this\n");
    assertThat(render("-f", "a.yml", "--env-file", "my.env")).isNotZero();
    assertThat(err()).contains("my.env: line 2").doesNotContain("Exception");
  }

  @Test
  void printsErrorWithPositionAndCaret() throws IOException {
    write("a.yml", "version: \"3.8\"\nservices:\n  a:\n    imgae: x\n");
    assertThat(render("-f", "a.yml", "--strict")).isEqualTo(1);
    assertThat(out()).isEmpty();
    assertThat(err())
        .contains("a.yml:4:5: error: unknown key 'imgae'")
        .contains("        imgae: x\n        ^")
        .doesNotContain("Exception");
  }

  @Test
  void validationDependsOnOutputFormat() throws IOException {
    write("a.yml", "services: {a: {command: x}}\n");
    assertThat(render("-f", "a.yml", "--strict")).isZero();
    assertThat(render("-f", "a.yml", "-s", "s", "--strict", "--format", "docker-api")).isEqualTo(1);
    assertThat(err()).contains("has no image");
  }

  @Test
  void mergesStandardInputAndFiles() throws IOException {
    write("b.yml", "services: {a: {hostname: h}}\n");
    in = new ByteArrayInputStream("services: {a: {image: x}}\n".getBytes(StandardCharsets.UTF_8));
    assertThat(render("-f", "-", "-f", "b.yml", "--strict", "--format", "json")).as(err()).isZero();
    Tree service = JsonReader.read(out()).at("services").at("a");
    assertThat(service.at("image").text()).isEqualTo("x");
    assertThat(service.at("hostname").text()).isEqualTo("h");
  }

  @Test
  void unknownFormatIsUsageError() throws IOException {
    write("a.yml", VALID_FILE);
    assertThat(render("-f", "a.yml", "--format", "toml")).isEqualTo(2);
    assertThat(err()).contains("must be yaml, json or docker-api");
  }
}
