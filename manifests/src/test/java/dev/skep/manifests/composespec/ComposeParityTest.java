package dev.skep.manifests.composespec;

import static org.assertj.core.api.Assertions.assertThat;

import dev.skep.api.model.ContainerSpec;
import dev.skep.api.model.ServiceSpec;
import dev.skep.manifests.ManifestReader;
import dev.skep.manifests.ReadOptions;
import dev.skep.manifests.ReadResult;
import dev.skep.manifests.TestManifests;
import dev.skep.manifests.input.Inputs;
import dev.skep.manifests.input.Source;
import dev.skep.manifests.support.FeatureCheck;
import dev.skep.manifests.tree.Dialect;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests the behavior and the warnings that follow from the comparison with Docker Compose. */
class ComposeParityTest {
  private static ReadResult read(String... files) {
    return read(Dialect.COMPOSE_SPEC, files);
  }

  private static ReadResult read(Dialect dialect, String... files) {
    List<Source> sources = new ArrayList<>();
    for (String text : files) {
      sources.add(new Source(sources.size() + ".yml", text));
    }
    Inputs none = new Inputs(Map.of(), Map.of());
    return ManifestReader.read(
        sources, none, none, new ReadOptions("s", "/w", FeatureCheck.ENABLED, dialect, Set.of()));
  }

  private static ServiceSpec service(ReadResult result, String name) {
    return TestManifests.stack(result).services().stream()
        .filter(spec -> spec.name().equals("s_" + name))
        .findFirst()
        .orElseThrow();
  }

  private static ContainerSpec container(ReadResult result) {
    return service(result, "a").task().container();
  }

  private static List<String> aliases(ReadResult result, String name) {
    return service(result, name).task().networks().stream()
        .flatMap(network -> network.aliases().stream())
        .toList();
  }

  @Test
  void containerNameBecomesAnAliasOfOnlyItsService() {
    ReadResult result =
        read(
            """
            services:
              a: {image: x, container_name: app, networks: [one, two], pre_start: [{command: y}]}
              b: {image: x, container_name: b}
              c: {image: x, container_name: hub, network_mode: host}
            networks: {one: , two: }
            """);

    assertThat(result.problems()).isEmpty();
    assertThat(aliases(result, "a")).containsExactlyInAnyOrder("a", "app", "a", "app");
    assertThat(aliases(result, "a-pre-start-1")).doesNotContain("app");
    assertThat(aliases(result, "b")).containsExactly("b");
    assertThat(aliases(result, "c")).isEmpty();
  }

  @Test
  void linkAliasIsAddedOnceAndOnlyOnSharedNetworks() {
    ReadResult result =
        read(
            """
            services:
              a: {image: x, links: ["db:mysql"]}
              b: {image: x, links: ["db:mysql", a]}
              db: {image: x, networks: [default, other]}
            networks: {other: }
            """);

    assertThat(result.problems()).isEmpty();
    assertThat(aliases(result, "db")).containsExactlyInAnyOrder("db", "db", "mysql");
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      quoteCharacter = '`',
      textBlock =
          """
          links: ["db:B"]                      | the name also refers to another service
          links: ["db:example.com"]            | cannot redirect a domain name
          links: ["db:sql"], networks: [other] | share none of this stack's own networks
          links: [missing]                     | this stack does not deploy such a service
          """)
  void linkThatCouldHideAnotherNameGetsAWarningAndNoAlias(String keys, String warning) {
    ReadResult result =
        read(
            """
            services:
              a: {image: x, %s}
              b: {image: x}
              db: {image: x, networks: [default, other]}
            networks: {other: {external: true}}
            """
                .formatted(keys));

    assertThat(TestManifests.warnings(result)).singleElement().asString().contains(warning);
    assertThat(aliases(result, "db")).containsOnly("db");
  }

  @ParameterizedTest
  @ValueSource(strings = {"[]", "''"})
  void emptyEntrypointRemovesThatOfTheImage(String value) {
    String file = "services: {a: {image: x, entrypoint: " + value + "}}";

    assertThat(container(read(file)).command()).containsExactly("");
    assertThat(container(read("services: {a: {entrypoint: y}}", file)).command())
        .containsExactly("");
  }

  @ParameterizedTest
  @EnumSource(names = {"DOCKER_STACK", "STACK_DEPLOY"})
  void otherModesKeepTheBehaviorOfSwarm(Dialect dialect) {
    ReadResult result =
        read(
            dialect,
            """
            services:
              a: {image: x, entrypoint: [], container_name: app, links: ["a:b"], volumes: [/d]}
            """);

    assertThat(container(result).command()).isEmpty();
    assertThat(aliases(result, "a")).containsExactly("a");
    assertThat(TestManifests.warnings(result)).hasSize(2).allMatch(it -> it.contains("is ignored"));
  }

  @Test
  void bridgeNetworkBecomesAnOverlay() {
    String file = "services: {a: {image: x}}\nnetworks: {default: {driver: bridge}}";

    assertThat(TestManifests.errors(read(Dialect.STACK_DEPLOY, file))).hasSize(1);
    assertThat(TestManifests.stack(read(file)).networks().getFirst().spec().driver())
        .isEqualTo("overlay");
  }

  @Test
  void gpuRequestAlwaysHasTheGpuCapability() {
    ReadResult result = read("services: {a: {image: x, gpus: [{capabilities: [compute]}]}}");

    assertThat(container(result).engine().deviceRequests().getFirst().capabilities())
        .containsExactly("compute", "gpu");
  }

  @Test
  void laterFileAddsAliasesAndCanRemoveTheCommand() {
    ReadResult result =
        read(
            "services: {a: {image: x, command: y, networks: {default: {aliases: [b, c]}}}}",
            "services: {a: {command: [], networks: {default: {aliases: [c, d]}}}}");

    assertThat(aliases(result, "a")).containsExactlyInAnyOrder("a", "b", "c", "d");
    assertThat(container(result).args()).isEmpty();
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      quoteCharacter = '`',
      textBlock =
          """
          volumes: {data: }                             | drops 'name'
          volumes: {data: {external: true}}             | might not find their data
          networks: {default: {attachable: true}}       | drops 'internal'
          volumes: {data: {name: other}}                |
          volumes: {data: !override {}}                 |
          networks: {default: {external: true, name: n}} |
          """)
  void warnsIfALaterFileDropsSettings(String later, String warning) {
    String base =
        """
        services: {a: {image: x, volumes: ["data:/d"]}}
        volumes: {data: {name: kept}}
        networks: {default: {internal: true}}
        """;

    assertWarning(read(base, later), warning);
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      quoteCharacter = '`',
      textBlock =
          """
          volumes: [/data]                             |
          volumes: [{type: volume, target: /data}]     |
          ports: ["8000-8002:80"]                      | all 3 ports of this range
          ports: ["8000-8002:80-82"]                   |
          environment: {URL: "http://s-db-1:80/"}      | connections to it fail; use 'db'
          command: [run, --host=s-db-1]                | connections to it fail; use 'db'
          environment: [A=s-db-1x, B=s-other-1, C=/s-db-1] |
          environment: [A=s-db-1], links: ["db:s-db-1"] |
          volumes: ["/a:/b:ro,Z"]                      | SELinux might deny access
          """)
  void warnsOnlyAboutHarmfulDifferences(String keys, String warning) {
    assertWarning(read("services: {db: {image: x}, a: {image: x, " + keys + "}}"), warning);
  }

  private static void assertWarning(ReadResult result, String warning) {
    assertThat(TestManifests.errors(result)).isEmpty();
    if (warning == null) {
      assertThat(TestManifests.warnings(result)).isEmpty();
    } else {
      assertThat(TestManifests.warnings(result)).singleElement().asString().contains(warning);
    }
  }

  @Test
  void resourcesOfInactiveProfilesAreNotReportedAsUnused() {
    ReadResult result =
        read(
            """
            services:
              a: {image: x}
              b: {image: x, profiles: [debug], volumes: ["data:/d"], networks: [tools]}
            volumes: {data: , spare: }
            networks: {tools: }
            """);

    assertWarning(result, "'spare' in the top-level 'volumes' section");
  }
}
