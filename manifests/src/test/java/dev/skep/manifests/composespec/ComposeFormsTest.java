package dev.skep.manifests.composespec;

import static dev.skep.manifests.TestManifests.errors;
import static dev.skep.manifests.TestManifests.read;
import static dev.skep.manifests.TestManifests.readAs;
import static dev.skep.manifests.TestManifests.stack;
import static dev.skep.manifests.TestManifests.warnings;
import static org.assertj.core.api.Assertions.assertThat;

import dev.skep.api.intent.DesiredStack;
import dev.skep.api.model.ContainerSpec;
import dev.skep.api.model.ServiceSpec;
import dev.skep.manifests.ReadResult;
import dev.skep.manifests.tree.Dialect;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;

/** Tests the forms that Docker Compose accepts and {@code docker stack} does not. */
class ComposeFormsTest {
  private static final String AWAITED =
      """
      services:
        db.migrate: {image: a, %s}
        web: {image: a, depends_on: {db.migrate: {condition: service_completed_successfully}}}
      """;

  private static ReadResult service(Dialect dialect, String settings) {
    return readAs(
        dialect,
        """
        services: {a: {image: a, %s}}
        secrets: {key: {external: true}}
        configs: {key: {external: true}}
        """
            .formatted(settings),
        Map.of(),
        Map.of("/w/one", "A=1", "/w/two", "A=2"));
  }

  @ParameterizedTest
  @EnumSource(names = {"COMPOSE_SPEC", "STACK_DEPLOY"})
  void derivesValidNamesAndKeepsTheDnsName(Dialect dialect) {
    ReadResult result =
        readAs(
            dialect,
            """
            services:
              search.indexer: {image: a, networks: [back.end], configs: [env]}
              web_: {image: a, networks: [proxy.net], depends_on: [search.indexer]}
            jobs:
              x.clean: {image: a, networks: [back.end], triggers: {manual: true}}
            networks: {back.end: {}, proxy.net: {external: true}}
            configs: {env: {name: .app.env, content: x}}
            """,
            Map.of(),
            Map.of());

    DesiredStack stack = stack(result);
    assertThat(result.problems()).isEmpty();
    assertThat(stack.services())
        .map(ServiceSpec::name)
        .containsExactly("s_search-indexer", "s_web", "s_x-clean")
        .hasSameElementsAs(((ReadResult.Accepted) result).services().keySet());
    assertThat(stack.services())
        .map(spec -> spec.task().networks().getFirst())
        .map(it -> it.network() + it.aliases())
        .containsExactly("s_back-end[search.indexer]", "proxy-net[web_]", "s_back-end[x.clean]");
    assertThat(stack.services().get(1).dependencies().getFirst().service())
        .isEqualTo("s_search-indexer");
    assertThat(stack.configs().getFirst().name()).isEqualTo("app.env");
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          services: {a.b: {image: a}, a-b: {image: a}}                                     | s_a-b
          services: {a.b: {image: a, pre_start: [{command: x}]}, a-b-pre-start-1: {image: a}} | s_a-b-pre-start-1
          networks: {a-b: {}, a.b: {}}                                                     | s_a-b
          networks: {default.: {}}                                                         | s_default
          configs: {a: {content: x}, a_: {content: x}}                                     | s_a
          """)
  void rejectsNamesThatBecomeEqual(String text, String name) {
    assertThat(errors(read(text)))
        .singleElement()
        .asString()
        .endsWith("both be named " + name + " in the cluster; rename one of them");
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          deploy: {restart_policy: {condition: always}}         | restart: always
          deploy: {restart_policy: {condition: unless-stopped}} | restart: always
          deploy: {restart_policy: {condition: "no"}}           | restart: "no"
          restart: any                                          | restart: always
          restart: none                                         | restart: "no"
          environment: [A=1, A=2, A=1]                          | environment: [A=1]
          env_file: [one, two, one]                             | environment: [A=2]
          labels: [a=1, a=1], cap_add: [CHOWN, CHOWN]           | labels: [a=1], cap_add: [CHOWN]
          dns: [10.0.0.2, 10.0.0.1, 10.0.0.2]                   | dns: [10.0.0.2, 10.0.0.1]
          ports: ["80:80", "80:80"], tmpfs: [/t, /t]            | ports: ["80:80"], tmpfs: /t
          volumes: ["/a:/a", "/a:/a:rw"]                        | volumes: ["/a:/a"]
          secrets: [key, {source: key}], configs: [key, key]    | secrets: [key], configs: [key]
          devices: [/dev/fuse, /dev/fuse]                       | devices: [/dev/fuse]
          networks: {default: {aliases: [b, b]}}                | networks: {default: {aliases: [b]}}
          expose: [80, 80]                                      | ''
          """)
  void formEqualsItsPlainSpellingWithoutAWarning(String form, String plain) {
    ReadResult result = service(Dialect.COMPOSE_SPEC, form);

    assertThat(result.problems()).isEmpty();
    assertThat(stack(result).services())
        .isEqualTo(stack(service(Dialect.COMPOSE_SPEC, plain)).services());
  }

  @Test
  void strictModeRejectsAliasesAndDuplicates() {
    assertThat(errors(service(Dialect.DOCKER_STACK, "restart: any"))).hasSize(1);
    assertThat(errors(service(Dialect.DOCKER_STACK, "ports: [80, 80]")))
        .singleElement()
        .asString()
        .contains("'ports' contains a duplicate item");
  }

  @Test
  void removesInheritedDuplicatesButNotRepeatedArguments() {
    ContainerSpec container =
        stack(
                read(
                    """
                    services:
                      a: {extends: b, tmpfs: [/t], command: [-v, -v]}
                      b: {image: a, tmpfs: [/t]}
                    """))
            .services()
            .getFirst()
            .task()
            .container();

    assertThat(container.mounts()).hasSize(1);
    assertThat(container.args()).containsExactly("-v", "-v");
  }

  @ParameterizedTest
  @CsvSource({
    "'', NONE",
    "restart: \"no\", NONE",
    "restart: on-failure, ON_FAILURE",
    "deploy: {mode: replicated-job}, ON_FAILURE"
  })
  void awaitedServiceRunsOnceByDefault(String setting, String condition) {
    for (Dialect dialect : List.of(Dialect.COMPOSE_SPEC, Dialect.STACK_DEPLOY)) {
      ReadResult result = readAs(dialect, AWAITED.formatted(setting), Map.of(), Map.of());

      assertThat(result.problems()).isEmpty();
      assertThat(stack(result).services())
          .map(spec -> spec.restart().condition().name())
          .containsExactly(condition, "ANY");
    }
  }

  @Test
  void awaitedServiceThatRestartsGetsTheAdviceOfTheGuide() {
    assertThat(warnings(read(AWAITED.formatted("restart: always"))))
        .singleElement()
        .asString()
        .contains("'db.migrate' restarts")
        .endsWith("set restart: \"no\" on that service");
    assertThat(warnings(read(AWAITED.formatted("deploy: {restart_policy: {delay: 1s}}"))))
        .singleElement()
        .asString()
        .endsWith("in place of its 'restart_policy'");
  }
}
