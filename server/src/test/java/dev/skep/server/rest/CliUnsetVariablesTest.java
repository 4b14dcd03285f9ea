package dev.skep.server.rest;

import static org.assertj.core.api.Assertions.assertThat;

import dev.skep.server.rest.CliFixture.CliResult;
import java.io.IOException;
import java.nio.file.Path;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests that an apply without a variable does not empty a deployed value. */
class CliUnsetVariablesTest {
  private static final String VALUE = "4711";

  @TempDir private Path directory;
  private CliFixture cli;

  @BeforeEach
  void start() throws IOException {
    cli = new CliFixture(directory);
    cli.write("with.env", "SECRET=" + VALUE + "\n");
  }

  @AfterEach
  void stop() {
    cli.close();
  }

  private CliResult apply(String flags) {
    return cli.skep(("apply -f compose.yml -s app " + flags).trim().split(" "));
  }

  private void assertApplied(String flags) {
    CliResult result = apply(flags);
    assertThat(result.code()).as(result.err()).isZero();
  }

  private void assertRefused(String flags, String... parts) {
    CliResult result = apply(flags + "--force");
    assertThat(result.code()).as(result.out()).isEqualTo(1);
    assertThat(result.err())
        .contains("would lose its current value")
        .contains(parts)
        .doesNotContain(VALUE);
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "services: {web: {image: web, environment: {PASSWORD: '${SECRET}'}}}",
        "services: {web: {image: web, environment: ['URL=db://user:$SECRET@db']}}",
        "services: {web: {image: web, environment: [SECRET]}}",
        "services: {web: {image: web, env_file: bare.env}}",
        "{x-skep: {env_file_format: compose}, services: {web: {image: web, env_file: built.env}}}",
        "services: {web: {image: web, label_file: built.env}}",
        "services: {web: {image: web, command: 'serve ${SECRET}'}}",
        "services: {web: {image: web, command: '${SECRET}'}}",
        "services: {web: {image: web, entrypoint: [serve, '--key=${SECRET}']}}",
        "services: {web: {image: 'web:1${SECRET}'}}",
        "services: {web: {image: web, ports: ['${SECRET}:80']}}",
        "services: {web: {image: web, volumes: ['/srv/${SECRET}/files:/data:ro']}}",
        "services: {web: {image: web, deploy: {labels: ['key=${OTHER:-${SECRET}}']}}}",
        "{services: {web: {image: web, volumes: ['data:/d']}}, volumes: {data: {name: 'data${SECRET}'}}}",
        "{services: {web: {image: web, configs: [c]}}, configs: {c: {content: 'key=${SECRET}'}}}",
        "jobs: {report: {image: web, environment: {KEY: '${SECRET}'}, triggers: {manual: true}}}"
      })
  void deployedValueIsKept(String file) throws IOException {
    cli.write("bare.env", "SECRET\n");
    cli.write("built.env", "SECRET_URL=db://${SECRET}@db\n");
    cli.write("compose.yml", file);
    assertApplied("--env-file with.env");

    assertRefused("", "SECRET");
    assertApplied("--env-file with.env");
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "environment: {KEY: 'a${SECRET}'}",
        "environment: [SECRET]",
        "command: 'serve ${SECRET}'"
      })
  void strictModeKeepsItToo(String setting) throws IOException {
    cli.write(
        "compose.yml", "{version: '3.8', services: {web: {image: web, %s}}}".formatted(setting));
    assertApplied("--strict --env-file with.env");

    assertRefused("--strict ", "variable SECRET is not set");
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "services: {web: {image: web, environment: {DATABASE: '${URL}'}}}",
        "services: {web: {image: web, environment: [URL]}}",
        "{services: {web: {image: web, secrets: [s]}}, secrets: {s: {environment: URL}}}"
      })
  void valueThatAnEnvFileBuildsIsKept(String file) throws IOException {
    String built = "USER_PART=u:${SECRET}\nURL=db://${USER_PART}@db\n";
    cli.write("compose.yml", file);
    cli.write(".env", "SECRET=" + VALUE + "\n" + built);
    assertApplied("");
    cli.write(".env", built);

    assertRefused("", "an env file builds URL");
    assertRefused("--env-file .env ", "an env file builds URL");
  }

  @Test
  void secretDocumentNeedsTheVariablesThatItIsBuiltFrom() throws IOException {
    cli.write(
        "secret.yml",
        "{apiVersion: skep.dev/v1, kind: Secret, metadata: {name: url}, spec: {environment: URL}}");
    cli.write(".env", "URL=db://u:${SECRET}@db\n");
    assertThat(cli.skep("apply", "-f", "secret.yml").err()).contains("an env file builds URL");

    cli.write(".env", "URL=db://u:${SECRET:-}@db\n");
    assertThat(cli.runOk("apply", "-f", "secret.yml")).contains("Creating secret url");
  }

  @Test
  void valueThatWasNeverSetOnlyWarns() throws IOException {
    String file =
        "services: {web: {image: 'web:%s', command: 'serve ${A}', environment: [B, 'C=${C}'%s], dns_search: ['a${A}.test', %1$s.test]}}";
    cli.write("compose.yml", file.formatted("one", ""));
    assertThat(apply("").err()).contains("not set, so an empty string is used");
    cli.write("compose.yml", file.formatted("two", ", 'D=${D}'"));

    assertApplied("");
  }

  @Test
  void emptyDefaultEmptiesTheValue() throws IOException {
    cli.write("compose.yml", "services: {web: {image: web, environment: {KEY: '${SECRET}'}}}");
    assertApplied("--env-file with.env");
    assertRefused("", "services.web.environment.KEY of stack app", "write ${SECRET:-}");
    cli.write("compose.yml", "services: {web: {image: web, environment: {KEY: '${SECRET:-}'}}}");

    assertThat(cli.runOk("apply", "-f", "compose.yml", "-s", "app"))
        .contains("Updating service app_web");
  }
}
