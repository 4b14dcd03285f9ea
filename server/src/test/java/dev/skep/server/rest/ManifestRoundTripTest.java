package dev.skep.server.rest;

import static org.assertj.core.api.Assertions.assertThat;

import dev.skep.api.intent.ManifestKind;
import dev.skep.api.model.Network;
import dev.skep.api.model.ServiceSpec;
import dev.skep.api.state.ClusterState;
import dev.skep.api.wire.json.JsonReader;
import dev.skep.api.wire.json.JsonWriter;
import dev.skep.api.wire.json.Mapping;
import dev.skep.api.wire.json.Scalar;
import dev.skep.api.wire.json.Sequence;
import dev.skep.api.wire.json.Tree;
import dev.skep.cli.command.list.Listing;
import dev.skep.manifests.tree.Problems;
import dev.skep.manifests.yaml.YamlReader;
import dev.skep.manifests.yaml.YamlWriter;
import dev.skep.schemas.Schemas;
import dev.skep.server.cluster.pki.ClusterCa;
import dev.skep.server.cluster.pki.Pem;
import dev.skep.server.leader.certificate.TestCertificate;
import dev.skep.server.rest.CliFixture.CliResult;
import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.SecureRandom;
import java.time.Instant;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;

/**
 * Applies every manifest kind with every field set, and checks that the export reproduces it. The
 * tests also use each kind with the commands that accept a kind, so they name what a new kind
 * lacks.
 */
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
class ManifestRoundTripTest {
  private static final String FIXTURE = "every-kind.yml";

  /** The fields that an export replaces with the content or its default value, or omits. */
  private static final Set<String> NOT_EXPORTED =
      Set.of(
          "Network.spec.ipv6",
          "Secret.spec.file",
          "Secret.spec.environment",
          "Secret.spec.content",
          "Secret.spec.base64",
          "Config.spec.file",
          "Config.spec.environment",
          // Compose content is exported in long syntax. RoundTripTest covers its keys.
          "Stack.spec",
          "Stack.file");

  private final String fixture;

  /** A cluster to which the fixture has been applied. No test changes it. */
  private final CliFixture original;

  private final Path originalDirectory;
  private final String export;

  ManifestRoundTripTest(@TempDir Path directory) throws IOException {
    String certificate = Pem.of(ClusterCa.create(Instant.now(), new SecureRandom()).root());
    TestCertificate dashboard = TestCertificate.of("skep.example.com");
    try (InputStream in = Objects.requireNonNull(getClass().getResourceAsStream(FIXTURE))) {
      fixture =
          new String(in.readAllBytes(), StandardCharsets.UTF_8)
              .replace("\"@CA@\"", JsonWriter.compact(Tree.of(certificate)))
              .replace("\"@CERTIFICATE@\"", JsonWriter.compact(Tree.of(dashboard.pem())))
              .replace("\"@KEY@\"", JsonWriter.compact(Tree.of(dashboard.keyPem())));
    }
    originalDirectory = directory;
    original = new CliFixture(directory);
    original.write(FIXTURE, fixture);
    original.write("content.txt", "from a file\n");
    original.write("wiki.yml", "services: {app: {image: 'wiki:1', profiles: [full]}}");
    original.runOk("apply", "-f", FIXTURE, "--profile", "full");
    // A controller creates this network, so it could otherwise appear during a test.
    Polling.until(() -> original.manager().store().state().networkByName("ingress").isPresent());
    export = original.runOk("get", "all", "-o", "yaml");
  }

  @AfterAll
  void close() {
    original.close();
  }

  @ParameterizedTest
  @EnumSource
  void fixtureSetsEveryPropertyOfTheSchema(ManifestKind kind) {
    List<Tree> documents = documents(fixture, kind);

    assertThat(properties(schema(kind), List.of()))
        .as("every property of %s must be set in %s", kind.documentName(), FIXTURE)
        .isNotEmpty()
        .allMatch(path -> documents.stream().anyMatch(document -> !at(document, path).isNull()));
  }

  @ParameterizedTest
  @EnumSource
  void exportHasEveryValueThatWasApplied(ManifestKind kind) {
    for (Tree applied : documents(fixture, kind)) {
      Tree exported =
          documents(export, kind).stream()
              .filter(document -> name(document).equals(name(applied)))
              .findFirst()
              .orElseThrow(() -> new AssertionError(name(applied) + " is not exported"));
      for (List<String> path : properties(schema(kind), List.of())) {
        String field = kind.documentName() + "." + String.join(".", path);
        if (!at(applied, path).isNull() && !NOT_EXPORTED.contains(field)) {
          assertThat(plain(at(exported, path))).as(field).isEqualTo(plain(at(applied, path)));
        }
      }
    }
  }

  @Test
  void exportIsInDependencyOrderAndHasNoSecrets() {
    assertThat(documents(export).stream().map(document -> document.at("kind").text()).distinct())
        .containsExactlyElementsOf(ManifestKind.all().map(ManifestKind::documentName).toList());
    assertThat(export).doesNotContain("hunter2");
  }

  @Test
  void exportChangesNothingInTheSameCluster() throws IOException {
    original.write("export.yml", export);

    assertUpToDate(original, "export.yml");
  }

  @Test
  void exportRecreatesEverythingInANewCluster(@TempDir Path directory) throws IOException {
    try (CliFixture copy = new CliFixture(directory)) {
      // An export has no secret values, so the user provides them first.
      Path secrets = originalDirectory.resolve("secrets.yml");
      Files.write(
          secrets,
          documents(fixture, ManifestKind.SECRET).stream()
              .map(it -> "---\n" + YamlWriter.write(it))
              .toList());
      copy.runOk("apply", "-f", secrets.toString());
      copy.write("export.yml", export);

      copy.runOk("apply", "-f", "export.yml");

      assertThat(copy.runOk("get", "all", "-o", "yaml")).isEqualTo(export);
      // Admission compares the stored objects, so this also finds what both exports omit.
      assertUpToDate(copy, originalDirectory.resolve(FIXTURE).toString());

      long revision =
          copy.manager().store().state().stackByName("shop").orElseThrow().meta().version();
      assertThat(copy.runOk("apply", "-f", "export.yml")).doesNotContain("Creating", "Updating");
      assertThat(copy.manager().store().state().stackByName("shop").orElseThrow().meta().version())
          .isEqualTo(revision);
    }
  }

  @Test
  void exportWarnsAboutServicesThatNoManifestDeclares(@TempDir Path directory) throws IOException {
    assertThat(original.skep("get", "all", "-o", "yaml").err()).isEmpty();
    try (CliFixture cluster = new CliFixture(directory)) {
      cluster.write(
          "stack.yml",
          "{services: {web: {image: 'a:1'}}, jobs: {tick: {image: 'a:1', triggers: {manual: true}}}}");
      cluster.runOk("apply", "-f", "stack.yml", "-s", "app");
      cluster.runOk("service", "create", "-d", "--name=alone", "a:1");
      for (String stack : List.of("app", "other")) {
        String label = "--label=com.docker.stack.namespace=" + stack;
        cluster.runOk("service", "create", "-d", "--name=" + stack + "_extra", label, "a:1");
      }

      assertThat(cluster.skep("get", "all", "-o", "yaml").err())
          .contains("no manifest declares: alone, app_extra, other_extra;");
    }
  }

  @Test
  void exportWarnsAboutChangesSinceTheLastApply(@TempDir Path directory) throws IOException {
    try (CliFixture cluster = new CliFixture(directory)) {
      cluster.write("stack.yml", "services: {web: {image: 'a:1'}, db: {image: 'a:1'}}");
      cluster.runOk("apply", "-f", "stack.yml", "-s", "app");
      cluster.runOk("service", "update", "-d", "--force", "app_web");
      assertThat(cluster.skep("get", "all", "-o", "yaml").err()).isEmpty();

      cluster.runOk("service", "scale", "-d", "app_web=3");
      cluster.runOk("service", "rm", "app_db");

      for (String objects : List.of("all", "stacks", "stack app")) {
        assertThat(cluster.skep(("get " + objects + " -o yaml").split(" ")).err())
            .contains("stack app is exported", "app_db (removed), app_web (deploy.replicas);");
      }
      cluster.runOk("service", "scale", "-d", "app_web=1");
      assertThat(cluster.skep("get", "all", "-o", "yaml").err()).doesNotContain("app_web");
    }
  }

  @Test
  void eachApplySetCanBeExportedAndAppliedAgain(@TempDir Path directory) throws IOException {
    try (CliFixture cluster = new CliFixture(directory)) {
      cluster.write(
          "infra.yml",
          """
          {apiVersion: skep.dev/v1, kind: Network, metadata: {name: shared}}
          ---
          {apiVersion: skep.dev/v1, kind: Node, metadata: {name: node-1, labels: {disk: ssd}}}
          ---
          {apiVersion: skep.dev/v1, kind: Cluster, metadata: {name: default}, spec: {taskHistoryLimit: 7}}
          """);
      cluster.write("stack.yml", "{name: app, services: {web: {image: 'a:1'}}}");
      cluster.runOk("apply", "--set", "infra", "-f", "infra.yml");
      cluster.runOk("apply", "--set", "apps", "-f", "stack.yml");
      cluster.runOk("network", "create", "manual");
      CliResult whole = cluster.skep("get", "all", "-o", "yaml");

      Map<String, String> exports = new LinkedHashMap<>();
      for (String set : List.of("default", "apps", "infra")) {
        assertThat(whole.err()).contains("skep get all -o yaml --set " + set + " > ");
        exports.put(set, cluster.runOk("get", "all", "-o", "yaml", "--set", set));
        cluster.write("export.yml", exports.get(set));
        cluster.runOk("apply", "--set", set, "--prune", "-f", "export.yml");
      }

      assertThat(cluster.runOk("get", "all", "-o", "yaml")).isEqualTo(whole.out());
      assertThat(exports.get("default"))
          .contains("manual", "availability", "heartbeatPeriod")
          .doesNotContain("shared", "ssd", "taskHistoryLimit", "kind: Stack");
      assertThat(exports.get("infra"))
          .contains("shared", "ssd", "taskHistoryLimit")
          .doesNotContain("manual", "availability", "heartbeatPeriod", "kind: Stack");
      assertThat(cluster.skep("get", "all", "-o", "yaml", "--set", "typo").err())
          .contains("no such set: typo");
    }
  }

  @Test
  void applyingAnExportNamesTheObjectsThatItAdopts(@TempDir Path directory) throws IOException {
    try (CliFixture cluster = new CliFixture(directory)) {
      cluster.runOk("network", "create", "manual");
      cluster.write("export.yml", cluster.runOk("get", "network", "manual", "-o", "yaml"));

      for (String command : List.of("diff", "apply")) {
        assertThat(cluster.skep(command, "-f", "export.yml").err())
            .contains("set default adopts network manual;");
      }
      assertThat(cluster.skep("apply", "-f", "export.yml").err()).isEmpty();
    }
  }

  @Test
  void deleteAcceptsEveryKind() throws IOException {
    // Deleting a Cluster document keeps its settings, which use the dashboard's secrets.
    String removable =
        fixture.replaceAll("(?:.*\\n){3}metadata: \\{name: dashboard-.*\\n.*\\n", "");
    original.write("removable.yml", removable);
    String report = original.runOk("delete", "--dry-run", "-f", "removable.yml");

    for (ManifestKind kind : ManifestKind.values()) {
      // The report lists the services of a stack instead of the stack.
      assertThat(report)
          .contains(
              kind == ManifestKind.STACK
                  ? "service shop_web"
                  : kind.displayName() + " " + name(documents(removable, kind).getFirst()));
    }
  }

  @Test
  void serviceUsesTheTemplateDriverOfAConfigFromTheSameApply() {
    ClusterState state = original.manager().store().state();
    ServiceSpec web = state.spec(state.serviceByName("shop_web").orElseThrow().id()).orElseThrow();

    assertThat(web.task().container().configs())
        .filteredOn(file -> file.templateDriver().equals("golang"))
        .map(file -> file.name())
        .containsExactly("text");
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          Config  | binary | {templateDriver: golang}                          | already exists without a template driver
          Config  | new    | {templateDriver: golang, content: a, base64: YQ==} | must have only one content source
          Network | new    | {gateways: [10.8.0.1]}                            | no matching subnet for gateway 10.8.0.1
          Network | new    | {subnets: [10.8.0.0/24], ranges: [10.8.0.0/16]}   | no matching subnet for range 10.8.0.0/16
          """)
  void rejectsConflictingFields(String kind, String name, String spec, String problem)
      throws IOException {
    original.write(
        "invalid.yml",
        "{apiVersion: skep.dev/v1, kind: %s, metadata: {name: %s}, spec: %s}"
            .formatted(kind, name, spec));

    assertThat(original.skep("apply", "-f", "invalid.yml").err())
        .contains("invalid.yml:1:", problem);
  }

  @Test
  void exportKeepsTheOptionsOfCreateCommands(@TempDir Path directory, @TempDir Path other)
      throws IOException {
    try (CliFixture source = new CliFixture(directory);
        CliFixture copy = new CliFixture(other)) {
      source.write("content.txt", "{{.Task.Slot}}");
      source.runOk("config", "create", "--template-driver=golang", "slot", "content.txt");
      source.runOk(
          "network",
          "create",
          "--subnet=10.9.0.0/16",
          "--gateway=10.9.0.254",
          "--ip-range=10.9.4.0/24",
          "web");
      source.write("export.yml", source.runOk("get", "all", "-o", "yaml"));

      assertUpToDate(source, "export.yml");
      copy.runOk("apply", "-f", directory.resolve("export.yml").toString());

      ClusterState state = copy.manager().store().state();
      Network.Spec network = state.networkByName("web").orElseThrow().spec();
      assertThat(network.gateways()).containsExactly("10.9.0.254");
      assertThat(network.ranges()).containsExactly("10.9.4.0/24");
      assertThat(copy.runOk("describe", "config", "slot")).contains("Template driver:\tgolang");
    }
  }

  @ParameterizedTest
  @EnumSource
  void objectCanBeListedDescribedAndExportedOnItsOwn(ManifestKind kind) {
    String name = name(documents(fixture, kind).getFirst());

    assertThat(original.runOk("get", kind.displayName())).contains(name);
    assertThat(original.runOk("describe", kind.displayName(), name)).contains(name, "Events:");
    assertThat(export).contains(original.runOk("get", kind.displayName(), name, "-o", "yaml"));
  }

  @ParameterizedTest
  @EnumSource
  void waitAcceptsExactlyTheKindsWhoseViewsHaveACondition(ManifestKind kind) {
    String name = name(documents(fixture, kind).getFirst());
    Tree view = JsonReader.read(original.runOk("get", kind.displayName(), name, "-o", "json"));
    assertThat(Listing.of(kind).summary(view).at("health").isPresent()).isEqualTo(kind.hasHealth());

    CliResult wait = original.skep("wait", kind.displayName(), name, "--timeout", "0s");

    assertThat(wait.out() + wait.err())
        .contains(kind.hasHealth() ? kind.displayName() + " " + name + " is " : "unsupported kind");
  }

  @Test
  void statusEvaluatesEveryKindThatHasACondition() {
    assertThat(original.skep("status").out()).contains("over-ssh");
  }

  @Test
  void notificationsCanSelectEveryKind() {
    Tree kinds =
        at(schema(ManifestKind.NOTIFICATION), List.of("properties", "spec", "properties", "kinds"));

    assertThat(kinds.at("items").at("enum").strings())
        .containsAll(ManifestKind.all().map(ManifestKind::displayName).toList());
  }

  private static void assertUpToDate(CliFixture cluster, String file) {
    CliResult diff = cluster.skep("diff", "-f", file, "--profile", "full");
    assertThat(diff.code()).as(diff.out() + diff.err()).isZero();
  }

  private static Tree schema(ManifestKind kind) {
    return JsonReader.read(Schemas.read(Schemas.fileNameOf(kind.documentName())));
  }

  /** Returns the paths of the innermost properties of a schema. Compose content is one property. */
  private static List<List<String>> properties(Tree schema, List<String> path) {
    Map<String, Tree> properties = new LinkedHashMap<>(schema.at("properties").fields());
    String common = "common.schema.json";
    String reference = schema.at("$ref").text();
    if (reference.startsWith(common)) {
      Tree definitions = JsonReader.read(Schemas.read(common)).at("$defs");
      String definition = reference.substring(reference.lastIndexOf('/') + 1);
      properties.putAll(definitions.at(definition).at("properties").fields());
    }
    List<List<String>> paths = new ArrayList<>();
    properties.forEach((name, property) ->
        paths.addAll(properties(property, Stream.concat(path.stream(), Stream.of(name)).toList())));
    return paths.isEmpty() ? List.of(path) : paths;
  }

  private static List<Mapping> documents(String yaml) {
    return new YamlReader(new Problems()).readAll(FIXTURE, yaml).orElseThrow();
  }

  private static List<Tree> documents(String yaml, ManifestKind kind) {
    return documents(yaml).stream()
        .filter(document -> document.text("kind").equals(kind.documentName()))
        .map(Tree.class::cast)
        .toList();
  }

  private static String name(Tree document) {
    return document.at("metadata").at("name").text();
  }

  private static Tree at(Tree tree, List<String> path) {
    return path.isEmpty() ? tree : at(tree.at(path.getFirst()), path.subList(1, path.size()));
  }

  /** Returns a value that can be compared regardless of source positions and the order of keys. */
  private static Object plain(Tree tree) {
    return switch (tree) {
      case Mapping mapping ->
          mapping.names().stream().map(key -> Map.entry(key, plain(mapping.at(key)))).toList();
      case Sequence list -> list.items().stream().map(ManifestRoundTripTest::plain).toList();
      case Scalar scalar -> JsonWriter.compact(scalar);
    };
  }

  @Test
  void scalarClaimsAreEquivalentToTheExportedLists() throws IOException {
    String scalars = fixture;
    for (Map.Entry<String, String> claim :
        Map.of(
                "email: [\"*@example.com\"]", "email: \"*@example.com\"",
                "repository_id: [\"4711\"]", "repository_id: 4711",
                "ref_protected: [\"true\"]", "ref_protected: true")
            .entrySet()) {
      assertThat(scalars).contains(claim.getKey());
      scalars = scalars.replace(claim.getKey(), claim.getValue());
    }
    original.write("scalars.yml", scalars);

    assertUpToDate(original, "scalars.yml");
  }
}
