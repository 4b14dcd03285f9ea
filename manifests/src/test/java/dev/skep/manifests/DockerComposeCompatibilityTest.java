package dev.skep.manifests;

import static org.assertj.core.api.Assertions.assertThat;

import dev.skep.api.intent.DesiredPayload;
import dev.skep.api.intent.Problem;
import dev.skep.api.model.ServiceSpec;
import dev.skep.api.model.TaskSpec.RestartPolicy;
import dev.skep.manifests.input.Inputs;
import dev.skep.manifests.input.Source;
import dev.skep.manifests.support.FeatureCheck;
import dev.skep.manifests.tree.Dialect;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests reading files that {@code docker compose} generates or that users wrote for it. */
class DockerComposeCompatibilityTest {
  /** The output of {@code docker compose config} for a small file. */
  private static final String COMPOSE_CONFIG_OUTPUT =
      """
      name: shop
      services:
        web:
          command: null
          depends_on: {db: {condition: service_started, required: true}}
          deploy:
            resources: {limits: {cpus: 0.5, memory: "134217728"}}
            placement: {}
          entrypoint: null
          environment: {EMPTY: "", PRICE: 5$$, UNSET: null}
          healthcheck: {test: [CMD, "true"], timeout: 5s, interval: 1m0s, retries: 3}
          image: web:1
          networks: {default: null}
          ports: [{mode: host, target: 80, published: "8085", protocol: tcp}]
          shm_size: "67108864"
          ulimits: {nofile: {soft: 1024, hard: 2048}}
          volumes:
            - {type: volume, source: data, target: /data, volume: {}}
            - {type: bind, source: /srv, target: /srv, bind: {create_host_path: true}}
            - {type: tmpfs, target: /tmp, tmpfs: {size: "1048576"}}
        db: {command: null, entrypoint: null, image: db:1, networks: {default: null}}
      networks: {default: {name: shop_default, ipam: {}}}
      volumes: {data: {name: shop_data}}
      x-common: {a: null}
      """;

  private static ReadResult read(String text, Map<String, String> variables, String envFile) {
    return TestManifests.readWith(
        text, variables, Map.of("/w/app.env", envFile), FeatureCheck.SKIPPED);
  }

  private static List<String> environment(ReadResult result) {
    return TestManifests.stack(result).services().getFirst().task().container().env();
  }

  private static String service(String line) {
    return "services:\n  a:\n    image: x\n    " + line + "\n";
  }

  @Test
  void acceptsOutputOfDockerComposeConfig() {
    ReadResult result = TestManifests.read(COMPOSE_CONFIG_OUTPUT);
    ServiceSpec web = TestManifests.stack(result).services().getLast();
    assertThat(web.task().container().command()).isEmpty();
    assertThat(web.task().container().args()).isEmpty();
    assertThat(web.task().container().env()).contains("EMPTY=", "PRICE=5$");
  }

  @Test
  void strictModeRejectsNullCommand() {
    ReadResult result =
        ManifestReader.read(
            List.of(new Source("f.yml", service("command: null"))),
            Inputs.none(),
            Inputs.none(),
            new ReadOptions("s", "/w", FeatureCheck.SKIPPED, Dialect.DOCKER_STACK, Set.of()));
    assertThat(result).isInstanceOf(ReadResult.Rejected.class);
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "ports:",
        "environment:",
        "volumes:",
        "labels:",
        "env_file:",
        "deploy: {resources: , placement: {constraints: }, labels: }",
        "healthcheck: {test: }",
        "logging: {options: }",
        "networks: {default: {aliases: }}",
        "build: {args: }",
        "depends_on:",
      })
  void acceptsNullListsAndMappings(String line) {
    assertThat(TestManifests.errors(TestManifests.read(service(line)))).isEmpty();
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      quoteCharacter = '`',
      value = {
        "services: {a: {image: }} | 'image' must be a string",
        "services: {a: } | 'a' must be a mapping",
        "networks: {a: {external: }} | 'external' must be true or false",
        "services: {a: {image: x, ports: [{target: }]}} | 'target' must be an integer",
      })
  void rejectsNullWhereValueIsRequired(String text, String message) {
    assertThat(TestManifests.errors(TestManifests.read(text)))
        .singleElement()
        .asString()
        .contains(message);
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      quoteCharacter = '`',
      value = {
        "hostname: 1.10 | not 1.10; if you meant a string, quote the value: \"1.10\"",
        "hostname: 017 | quote the value: \"017\"",
        "hostname: 0x10 | quote the value: \"0x10\"",
        "hostname: 1e3 | quote the value: \"1e3\"",
        "hostname: 1_000 | quote the value: \"1_000\"",
        "hostname: True | quote the value: \"True\"",
        "stop_grace_period: 10 | must be a duration, not 10; use 10s",
        "healthcheck: {interval: 1.50} | must be a duration, not 1.50; use 1.50s",
        "labels: {3.10: a} | quote it: \"3.10\"",
        "labels: {007: a} | quote it: \"007\"",
      })
  void quotesOriginalSourceTextInHint(String line, String hint) {
    assertThat(TestManifests.errors(TestManifests.read(service(line))))
        .singleElement()
        .asString()
        .contains(hint);
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      quoteCharacter = '`',
      value = {
        "1.10 | 1.1",
        "1.0 | 1",
        "0123 | 83",
        "0x10 | 16",
        "1e3 | 1000",
        "1_000 | 1000",
        "True | true",
        "2024-05-01 | 2024-05-01 00:00:00 +0000 UTC",
      })
  void warnsWhenStringConversionChangesValue(String yamlValue, String text) {
    ReadResult result = TestManifests.read(service("environment: {V: " + yamlValue + "}"));
    assertThat(environment(result)).containsExactly("V=" + text);
    assertThat(TestManifests.warnings(result))
        .singleElement()
        .asString()
        .contains("is converted to the string " + text, "quote the value: \"" + yamlValue + "\"");
  }

  @ParameterizedTest
  @ValueSource(strings = {"5", "1.5", "true", "yes", "22:22", "\"1.10\"", "-1", "null"})
  void doesNotWarnWhenStringConversionPreservesValue(String yamlValue) {
    assertThat(
            TestManifests.warnings(
                TestManifests.read(service("environment: {V: " + yamlValue + "}"))))
        .isEmpty();
  }

  @Test
  void suggestsApiVersionForSkepDocumentWithoutOne() {
    assertThat(TestManifests.errors(TestManifests.read("kind: Node\nmetadata: {name: a}\n")))
        .first()
        .asString()
        .contains(
            "unknown key 'kind'", "if this is a skep document, add 'apiVersion: skep.dev/v1'");
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      quoteCharacter = '`',
      value = {
        "environment: [\"A: b\", A: b] | so use '=' instead",
        "\u00A0user: a | starts with a non-ASCII space",
        "exclude_from_hc: true | rename it to 'x-exclude_from_hc' if another tool reads it",
        "ports: [{target: 80, preserve_client_ip: true}] | move it under 'x-skep'",
      })
  void suggestsFixesForCommonMistakes(String line, String message) {
    assertThat(TestManifests.errors(TestManifests.read(service(line))))
        .singleElement()
        .asString()
        .contains(message);
  }

  @ParameterizedTest
  @CsvSource({"{encrypted: true}", "{x-skep: {encrypted: true}}"})
  void rejectsMisplacedEncryptionOption(String network) {
    String file = "services: {a: {image: a, networks: [n]}}\nnetworks: {n: " + network + "}";

    assertThat(TestManifests.errors(TestManifests.read(file)))
        .singleElement()
        .asString()
        .contains("under 'driver_opts'");
  }

  @Test
  void warnsAboutQuotesAfterEqualsSignInListItem() {
    ReadResult result =
        TestManifests.read(service("environment: [A=\"b\", 'C={\"d\": 1}', \"E=f\"]"));
    assertThat(environment(result)).containsExactly("A=\"b\"", "C={\"d\": 1}", "E=f");
    assertThat(TestManifests.warnings(result))
        .singleElement()
        .asString()
        .contains("quotes after '=' are part of the value");
  }

  @Test
  void reportsErrorAfterManyWarnings() {
    String items =
        IntStream.range(0, 150).mapToObj(i -> "A" + i + "=\"b\"").collect(Collectors.joining(", "));
    String text =
        service("environment: [" + items + "]\n    deploy: {placement: {constraints: [nonsense]}}");
    assertThat(TestManifests.errors(TestManifests.read(text)))
        .anyMatch(error -> error.contains("nonsense"));
  }

  @ParameterizedTest
  @ValueSource(strings = {"3", "3.8", "3.10", "\"3.9\""})
  void ignoresQuotedAndUnquotedVersion(String version) {
    ReadResult result = TestManifests.read("version: " + version + "\n" + service("tty: true"));
    assertThat(result.problems()).isEmpty();
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "{target: 80, published: 8000-8003, mode: host}",
        "{target: 80-83, published: 8000, mode: host}",
        "{target: 80, published: http, mode: host}",
      })
  void suggestsSeparateEntriesForRangeInLongPortSyntax(String port) {
    assertThat(TestManifests.errors(TestManifests.read(service("ports: [" + port + "]"))))
        .singleElement()
        .asString()
        .contains("use a separate entry for each port, such as {target: 80, published: 8080");
  }

  @Test
  void stackDeployParsesEnvFilesLikeDockerStackAndWarnsOncePerDifference() {
    String text = service("env_file: app.env") + "  b: {image: x, env_file: [app.env]}\n";
    ReadResult result =
        TestManifests.readAs(
            Dialect.STACK_DEPLOY,
            text,
            Map.of(),
            Map.of("/w/app.env", "A=\"x y\"\nB='z'\nexport C=1\nD=secret # why\nE=\n"));
    assertThat(environment(result))
        .containsExactly("A=\"x y\"", "B='z'", "C=1", "D=secret # why", "E=");
    assertThat(TestManifests.warnings(result))
        .hasSize(3)
        .allMatch(warning -> warning.contains("env file /w/app.env, line "))
        .allMatch(warning -> warning.contains("x-skep: {env_file_format: compose}"))
        .noneMatch(warning -> warning.contains("secret"))
        .anyMatch(warning -> warning.contains("line 1: the surrounding quotes"))
        .anyMatch(warning -> warning.contains("line 3: 'export'"))
        .anyMatch(warning -> warning.contains("line 4: '#'"));
  }

  @Test
  void rejectsMultilineEnvValueAndSuggestsComposeFormat() {
    String file = "KEY=\"-----BEGIN KEY-----\nabc=\n-----END KEY-----\"\n";
    assertThat(TestManifests.errors(read(service("env_file: app.env"), Map.of(), file)))
        .singleElement()
        .asString()
        .contains("line 3", "x-skep: {env_file_format: compose}")
        .doesNotContain("END");
    String withComposeFormat = "env_file: app.env\n    x-skep: {env_file_format: compose}";
    assertThat(environment(read(service(withComposeFormat), Map.of(), file)))
        .containsExactly("KEY=-----BEGIN KEY-----\nabc=\n-----END KEY-----");
  }

  @Test
  void serviceCanOptInToComposeEnvFileFormat() {
    ReadResult result =
        read(
            service("env_file: app.env\n    x-skep: {env_file_format: compose}"),
            Map.of("SHELL_ONLY", "s"),
            "A=\"x\ny\"\nexport B='$A' # c\nC=${SHELL_ONLY}-$$\n");
    assertThat(environment(result)).containsExactly("A=x\ny", "B=$A", "C=s-$");
    assertThat(TestManifests.warnings(result)).isEmpty();
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "env_file: app.env\n    x-skep: {env_file_format: raw}",
        "env_file: [{path: app.env, format: raw}]",
        "env_file: [{path: app.env, format: raw}]\n    x-skep: {env_file_format: compose}",
      })
  void doesNotWarnWhenEnvFileFormatIsRaw(String lines) {
    ReadResult result = read(service(lines), Map.of(), "A=\"x\"\n");
    assertThat(environment(result)).containsExactly("A=\"x\"");
    assertThat(TestManifests.warnings(result)).isEmpty();
  }

  @Test
  void warnsAboutEnvFileFormatWithoutEnvFile() {
    assertThat(
            TestManifests.warnings(
                TestManifests.read(service("x-skep: {env_file_format: compose}"))))
        .singleElement()
        .asString()
        .contains("has no effect");
  }

  @Test
  void doesNotFillEmptyVariablesFromShell() {
    ReadResult result =
        read(
            service("env_file: app.env\n    environment: {PROXY: \"\", HOME: }"),
            Map.of("PROXY", "p", "TOKEN", "t", "HOME", "/h"),
            "TOKEN=\n");
    assertThat(environment(result)).containsExactlyInAnyOrder("HOME=/h", "PROXY=", "TOKEN=");
  }

  @Test
  void skipsSecretsUsedOnlyByBuild() {
    String text =
        service("build: {context: ., secrets: [npm, {source: pip}]}\n    secrets: [token]")
            + "secrets: {npm: {environment: NPM}, pip: {file: ./pip}, token: {environment: T}}\n";
    ReadResult result = read(text, Map.of("NPM", "n", "T", "t"), "");
    assertThat(TestManifests.stack(result).secrets())
        .extracting(DesiredPayload::name)
        .containsExactly("s_token");
    assertThat(TestManifests.warnings(result))
        .filteredOn(warning -> warning.contains("only 'build' uses it"))
        .hasSize(2);
  }

  @Test
  void warnsAboutMissingVariableUsedOnlyByBuild() {
    String text =
        service("build: {context: ., args: {T: \"${TOKEN:?set it}\"}}\n    pull_policy: build");
    ReadResult result = read(text, Map.of(), "");
    assertThat(TestManifests.errors(result)).isEmpty();
    assertThat(TestManifests.warnings(result))
        .anyMatch(warning -> warning.contains("TOKEN must be set: set it (used only by 'build')"))
        .anyMatch(warning -> warning.contains("'pull_policy: build' is ignored"));
    assertThat(result.problems())
        .filteredOn(Problem::preventsBuild)
        .singleElement()
        .asString()
        .contains("TOKEN must be set");
    assertThat(TestManifests.errors(read(service("command: \"${TOKEN:?set it}\""), Map.of(), "")))
        .hasSize(1);
  }

  @Test
  void warnsAboutMissingInputOfUnusedResource() {
    String text =
        """
        services:
          a: {image: x}
          debug: {image: x, profiles: [debug], env_file: debug.env, configs: [d]}
        secrets: {s: {environment: S}, t: {file: ./app.env}}
        configs: {c: {file: ./c}, d: {file: ./d}}
        """;
    ReadResult result = read(text, Map.of(), "kept");
    assertThat(TestManifests.stack(result).secrets())
        .extracting(DesiredPayload::name)
        .containsExactly("s_t");
    assertThat(TestManifests.stack(result).configs()).isEmpty();
    assertThat(TestManifests.warnings(result))
        .anyMatch(warning -> warning.contains("variable S is not set"))
        .anyMatch(warning -> warning.contains("the file /w/c does not exist"));
  }

  @Test
  void rejectsMissingInputUsedByService() {
    String text =
        service("env_file: gone.env\n    secrets: [s]") + "secrets: {s: {environment: S}}\n";
    assertThat(TestManifests.errors(read(text, Map.of(), "")))
        .containsExactly(
            "4:15 env file /w/gone.env does not exist",
            "6:28 variable S is not set; it provides the content of secret 's'");
  }

  @ParameterizedTest
  @CsvSource({"COMPOSE_SPEC, NONE, 0", "STACK_DEPLOY, ANY, 1", "DOCKER_STACK, ANY, 1"})
  void restartNoTakesEffectExceptWhereSwarmIsFollowed(
      Dialect dialect, RestartPolicy.Condition condition, int warnings) {
    ReadResult result =
        TestManifests.readAs(dialect, service("restart: \"no\""), Map.of(), Map.of());
    assertThat(TestManifests.stack(result).services().getFirst().restart().condition())
        .isEqualTo(condition);
    assertThat(TestManifests.warnings(result))
        .hasSize(warnings)
        .allMatch(warning -> warning.contains("restart: \"no\" has no effect"));
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "B=\"hunter2\"",
        "B='hunter2'",
        "B=hunter2 # why",
        "B=hunter2 ",
        "B= hunter2",
        "B=pa$hunter2",
        "B=hunter2$$",
        "B=${A}hunter2",
        "B:hunter2",
        "B=\"hunter2",
        "B=${hunter2"
      })
  void rejectsEnvFileThatComposeAndSwarmReadDifferently(String line) {
    String file = "A=1\n" + line + "\n";
    String text = service("env_file: app.env");
    assertThat(TestManifests.errors(read(text, Map.of(), file)))
        .singleElement()
        .asString()
        .contains("/w/app.env", "line 2", "env_file_format")
        .doesNotContain("hunter2");
    assertThat(read("x-skep: {env_file_format: raw}\n" + text, Map.of(), file).problems())
        .isEmpty();
  }

  @Test
  void acceptsEnvFileWhoseValuesAreUnambiguous() {
    ReadResult result =
        read(
            service("env_file: app.env"),
            Map.of(),
            "# c\r\nexport A=a#b\r\nB={\"c\": 5$}\nC=\nD\n");
    assertThat(environment(result)).containsExactly("A=a#b", "B={\"c\": 5$}", "C=");
    assertThat(result.problems()).isEmpty();
  }

  @Test
  void topLevelEnvFileFormatAppliesToServicesAndJobsThatSetNone() {
    String text =
        """
        x-skep: {env_file_format: compose}
        services:
          a: {image: x, env_file: app.env}
          b: {image: x, env_file: app.env, x-skep: {env_file_format: raw}}
          c: {image: x}
        jobs:
          d: {image: x, env_file: app.env, triggers: {manual: true}}
        """;
    ReadResult result = read(text, Map.of(), "A='x'\n");
    assertThat(result.problems()).isEmpty();
    assertThat(TestManifests.stack(result).services())
        .extracting(spec -> String.join(",", spec.task().container().env()))
        .containsExactly("A=x", "A='x'", "", "A=x");
    assertThat(TestManifests.errors(read(text.replace("compose", "shell"), Map.of(), "")))
        .containsExactly("1:27 'env_file_format' must be compose or raw");
  }

  /** The values were recorded from Docker Compose 5.5.1. */
  @Test
  void envFileRefersToTheProjectThenTheServiceThenEarlierLines() {
    String lines =
        "env_file: app.env\n    environment: {E: e}\n    x-skep: {env_file_format: compose}";
    assertThat(environment(read(service(lines), Map.of("P", "p"), "P=1\nE=2\nQ=3\nZ=$P $E $Q\n")))
        .containsExactlyInAnyOrder("P=1", "E=e", "Q=3", "Z=p e 3");
  }
}
