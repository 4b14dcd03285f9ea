package dev.skep.server.rest;

import static org.assertj.core.api.Assertions.assertThat;

import dev.skep.server.rest.CliFixture.CliResult;
import java.io.IOException;
import java.nio.file.Path;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests policies, from the manifest to the CLI output. */
class CliPoliciesTest {
  private static final String EXAMPLES =
      Path.of("../examples/policies").toAbsolutePath().toString();
  private static final String COMPLIANT_STACK =
      """
      services:
        web:
          image: registry.example.com/web:1
          deploy:
            resources:
              limits:
                memory: 64m
      """;

  private final CliFixture cli;

  CliPoliciesTest(@TempDir Path directory) {
    cli = new CliFixture(directory);
  }

  @AfterEach
  void close() {
    cli.close();
  }

  private CliResult apply(String stack) throws IOException {
    cli.write("stack.yml", stack);
    return cli.skep("apply", "-f", "stack.yml", "--stack", "shop");
  }

  private static String policy(String schema) {
    return """
    apiVersion: skep.dev/v1
    kind: Policy
    metadata: {name: p}
    spec:
      message: follow the policy
      schema:
    """
        + schema.indent(4);
  }

  @Test
  void scaleReportsPolicyViolationsAndOtherWarnings() throws IOException {
    cli.runOk("service", "create", "-d", "--name=db", "--mount=src=data,dst=/data", "db:1");
    cli.write(
        "p.yml",
        policy("properties: {deploy: {properties: {replicas: {maximum: 1}}}}")
            .replace("spec:\n", "spec:\n  enforce: warn\n"));
    cli.runOk("apply", "-f", "p.yml");

    CliResult result = cli.skep("service", "scale", "-d", "--force", "db=2");

    assertThat(result.code()).as(result.err()).isZero();
    assertThat(result.err())
        .contains("follow the policy", "warning: the replicas of service db will write");
  }

  @Test
  void examplePoliciesRejectViolationsWithSourcePosition() throws IOException {
    cli.runOk("apply", "-R", "-f", EXAMPLES, "--set", "policies");
    assertThat(apply(COMPLIANT_STACK).err()).isEmpty();

    CliResult image = apply(COMPLIANT_STACK.replace("registry.example.com/", ""));
    assertThat(image.code()).isEqualTo(1);
    assertThat(image.err())
        .contains("stack.yml:3:12: ")
        .contains(
            "service shop_web violates policy our-registry: Push the image to registry.example.com"
                + " and use it from there (image does not match the pattern"
                + " ^registry\\.example\\.com/)");

    CliResult memory = apply(COMPLIANT_STACK.replace("memory: 64m", "cpus: 0.5"));
    assertThat(memory.err())
        .contains("stack.yml:6:9: ")
        .contains("(deploy.resources.limits.memory is missing)");

    CliResult privileged = apply(COMPLIANT_STACK + "    privileged: true\n");
    assertThat(privileged.err())
        .contains("stack.yml:8:17: ")
        .contains("violates policy nothing-privileged")
        .contains("(privileged must be false)");
    assertThat(cli.runOk("service", "ls")).contains("registry.example.com/web:1");
  }

  @Test
  void diffReportsViolationsWithoutCommitting() throws IOException {
    cli.runOk("apply", "-R", "-f", EXAMPLES, "--set", "policies");
    cli.write("stack.yml", COMPLIANT_STACK + "    privileged: true\n");
    long before = cli.revision();
    CliResult diff = cli.skep("diff", "-f", "stack.yml", "--stack", "shop");
    assertThat(diff.code()).isEqualTo(2);
    assertThat(diff.err()).contains("stack.yml:8:17: ").contains("nothing-privileged");
    assertThat(cli.revision()).isEqualTo(before);
  }

  @Test
  void reportsNoncompliantServiceAndKeepsItRunning() throws IOException {
    assertThat(apply(COMPLIANT_STACK.replace("registry.example.com/", "")).code()).isZero();
    CliResult applied = cli.skep("apply", "-R", "-f", EXAMPLES, "--set", "policies");
    assertThat(applied.code()).isZero();
    assertThat(applied.err()).contains("service shop_web violates policy our-registry");

    assertThat(cli.runOk("get", "policies"))
        .contains("our-registry")
        .containsPattern("our-registry +refuse +all services +1 service ")
        .containsPattern("memory-limits +refuse +all services +none ");
    assertThat(cli.runOk("describe", "policy", "our-registry"))
        .contains("Violations:\n")
        .containsPattern("shop_web +image +does not match");
    assertThat(cli.runOk("service", "scale", "-d", "shop_web=2")).contains("shop_web scaled to 2");

    CliResult update = cli.skep("service", "update", "-d", "--image", "other:2", "shop_web");
    assertThat(update.code()).isEqualTo(1);
    assertThat(update.err()).contains("service shop_web violates policy our-registry");
  }

  /** Neither change touches the fields that violate the policy. */
  @ParameterizedTest
  @ValueSource(
      strings = {
        "anyOf: [{required: [healthcheck]}, {required: [secrets]}]\n",
        "properties: {labels: {properties: {team: {}}, additionalProperties: false}}\n",
        "properties: {labels: {propertyNames: {enum: [team]}}}\n"
      })
  void existingViolationDoesNotBlockUnrelatedChanges(String schema) throws IOException {
    String stack = COMPLIANT_STACK + "    labels: {old: x, team: a}\n";
    assertThat(apply(stack).code()).isZero();
    cli.write("p.yml", policy(schema));
    assertThat(cli.skep("apply", "-f", "p.yml", "--set", "p").err()).contains("violates policy");

    assertThat(cli.runOk("service", "scale", "-d", "shop_web=2")).contains("scaled to 2");
    CliResult changed = apply(stack.replace("team: a", "team: b"));
    assertThat(changed.code()).as(changed.err()).isZero();
  }

  @Test
  void policiesApplyToServiceCreate() {
    cli.runOk("apply", "-R", "-f", EXAMPLES, "--set", "policies");
    CliResult created = cli.skep("service", "create", "-d", "--name", "web", "web:1");
    assertThat(created.code()).isEqualTo(1);
    assertThat(created.err()).contains("our-registry").contains("memory-limits");
    cli.runOk("service", "create", "-d", "--limit-memory", "64m", "registry.example.com/web:1");
  }

  @Test
  void exportsPoliciesAsManifestsAndDeletesThemByFile() throws IOException {
    cli.runOk("apply", "-R", "-f", EXAMPLES, "--set", "policies");
    String exported = cli.runOk("get", "policies", "-o", "yaml");
    cli.write("again.yml", exported);
    assertThat(cli.skep("diff", "-f", "again.yml", "--set", "policies").code()).isZero();
    cli.runOk("delete", "-R", "-f", EXAMPLES, "--set", "policies");
    assertThat(cli.runOk("get", "policies", "-o", "name")).isEmpty();
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          properties: 5                            | p.yml:7:17: | integer found, object expected
          properties: {image: {patern: a}}         | p.yml:7:26: | Keyword 'patern' is unknown
          properties: {image: {pattern: 'a('}}     | p.yml:7:35: | invalid regular expression
          properties: {a: {pattern: '(^){9999}'}}  | p.yml:7:31: | repeated more than 5000 times
          properties: {image: {$ref: '#/$defs/x'}} | p.yml:7:32: | cannot be resolved
          properties: {image: {$ref: 'file:///x'}} | p.yml:7:32: | not allowed to be loaded
          $ref: '#'                                | p.yml:7:5:  | takes too many steps
          """)
  void rejectsInvalidSchemaWithSourcePosition(String schema, String position, String problem)
      throws IOException {
    cli.write("p.yml", policy(schema));
    CliResult result = cli.skep("apply", "-f", "p.yml");
    assertThat(result.code()).isEqualTo(1);
    assertThat(result.err()).contains(position).contains("invalid schema: ").contains(problem);
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      quoteCharacter = '`',
      textBlock =
          """
          properties: {imgae: {const: a}}       | 7:18: | 'imgae' at this level, so this rule has no effect; did you mean 'image'
          properties: {mem_limit: {const: 1}}   | 7:18: | use deploy.resources.limits.memory
          properties: {restart: {const: a}}     | 7:18: | use deploy.restart_policy
          properties: {tmpfs: false}            | 7:18: | use volumes with type tmpfs
          properties: {gpus: false}             | 7:18: | use deploy.resources.reservations.devices
          properties: {env_file: false}         | 7:18: | use environment
          properties: {deploy.labels: {}}       | 7:18: | 'deploy.labels'
          not: {properties: {deploy: {properties: {mode: {}, modes: {}}}}} | 7:56: | 'modes'
          """)
  void warnsAboutRuleForUnknownKey(String schema, String position, String problem)
      throws IOException {
    cli.write("p.yml", policy(schema));
    CliResult result = cli.skep("apply", "-f", "p.yml");
    assertThat(result.code()).isZero();
    assertThat(result.err()).containsOnlyOnce("warning").contains(position).contains(problem);
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      quoteCharacter = '`',
      textBlock =
          """
          cap_add: false | cap_add: [NET_BIND_SERVICE] | cap_add: [SYS_ADMIN]
          cap_add: {items: {enum: [CHOWN]}} | cap_add: [SYS_ADMIN] | cap_add: [SYS_ADMIN, NET_ADMIN]
          volumes: {items: {properties: {type: {const: volume}}}} | volumes: ["/srv:/a"] | volumes: ["/srv:/a", "/var/run/docker.sock:/s"]
          volumes: {items: {properties: {type: {const: volume}}}} | volumes: ["/srv:/a"] | volumes: ["/var/run/docker.sock:/a"]
          image: {anyOf: [{pattern: ^a/}, {pattern: ^b/}]} | image: old/x | image: evil/x
          image: {not: {pattern: /x}} | image: old/x | image: evil/x
          network_mode: {not: {const: host}} | hostname: a | network_mode: host
          """)
  void toleratesExistingViolationButRejectsNewOne(String rule, String before, String after)
      throws IOException {
    assertThat(apply(service(before, 1)).code()).isZero();
    cli.write("p.yml", policy("properties: {" + rule + "}"));
    cli.runOk("apply", "-f", "p.yml", "--set", "policies");
    assertThat(apply(service(before, 2)).code()).isZero();
    assertThat(apply(service(after, 2)).code()).isEqualTo(1);
  }

  @Test
  void allowsUnrelatedChangesDespiteServiceLevelViolation() throws IOException {
    assertThat(apply(service("image: old/x", 1)).code()).isZero();
    cli.write("p.yml", policy("anyOf: [{properties: {image: {const: a}}}, {required: [user]}]"));
    cli.runOk("apply", "-f", "p.yml", "--set", "policies");
    assertThat(apply(service("image: old/x", 2)).code()).isZero();
    assertThat(apply(service("image: evil/x", 2)).code()).isEqualTo(1);
  }

  private static String service(String line, int replicas) {
    String image = line.startsWith("image") ? "" : "    image: web:1\n";
    return "services:\n  web:\n"
        + image
        + "    "
        + line
        + "\n    deploy: {replicas: "
        + replicas
        + "}\n";
  }

  @Test
  void rulesForUserAndPrivilegesApplyToHooks() throws IOException {
    cli.write(
        "p.yml", policy("properties: {privileged: {const: false}, user: {not: {const: root}}}"));
    cli.runOk("apply", "-f", "p.yml");

    assertThat(apply(COMPLIANT_STACK + "    pre_stop: [{command: a, privileged: true}]").err())
        .contains("privileged must be false");
    assertThat(apply(COMPLIANT_STACK + "    post_start: [{command: a, user: '0'}]").err())
        .contains("follow the policy (user");
  }
}
