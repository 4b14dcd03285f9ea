package dev.skep.server.rest;

import static org.assertj.core.api.Assertions.assertThat;

import dev.skep.api.model.ServiceSpec;
import dev.skep.api.model.ServiceSpec.UpdatePolicy;
import dev.skep.api.model.ServiceSpec.UpdatePolicy.FailureAction;
import dev.skep.api.model.ServiceSpec.UpdatePolicy.Order;
import dev.skep.api.state.ClusterState;
import java.io.IOException;
import java.nio.file.Path;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests the values of unset release settings with the CLI and an in-memory manager. */
class CliReleaseDefaultsTest {
  @TempDir private Path directory;
  private CliFixture cli;

  @BeforeEach
  void start() {
    cli = new CliFixture(directory);
  }

  @AfterEach
  void stop() {
    cli.close();
  }

  private void write(String settings) throws IOException {
    cli.write(
        "compose.yml",
        "services: {web: {image: 'web:1', %s}}\nvolumes: {data: {}}".formatted(settings));
  }

  private ServiceSpec spec(String name) {
    cli.revision();
    ClusterState state = cli.manager().store().state();
    return state.spec(state.serviceByName(name).orElseThrow().id()).orElseThrow();
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      quoteCharacter = '"',
      textBlock =
          """
          ports: ['80:80']                                                  | START_FIRST
          x-skep: {routes: ['a.test:80']}                                   | START_FIRST
          ports: ['80:80'], volumes: ['data:/data:ro']                      | START_FIRST
          ports: ['80:80'], volumes: ['data:/data'], deploy: {replicas: 2}  | START_FIRST
          deploy: {update_config: {order: start-first}}                     | START_FIRST
          init: true                                                        | STOP_FIRST
          ports: ['80:80'], deploy: {update_config: {order: stop-first}}    | STOP_FIRST
          ports: [{target: 80, published: 80, mode: host}]                  | STOP_FIRST
          ports: ['80:80'], volumes: ['data:/data']                         | STOP_FIRST
          ports: ['80:80'], volumes: ['/srv:/data'], x-skep: {data: {/data: shared}} | STOP_FIRST
          ports: ['80:80'], x-skep: {singleton: true}                       | STOP_FIRST
          """)
  void replacementStartsFirstIfTheServiceHasClientsAndCanOverlap(String settings, Order order)
      throws IOException {
    write(settings);
    cli.runOk("apply", "-f", "compose.yml", "-s", "s");

    assertThat(spec("s_web").update().order()).isEqualTo(order);
    assertThat(spec("s_web").rollback().order()).isEqualTo(order);
    assertThat(spec("s_web").update().onFailure()).isEqualTo(FailureAction.ROLLBACK);
    assertThat(cli.runOk("apply", "-f", "compose.yml", "-s", "s")).contains("Unchanged");
  }

  @ParameterizedTest
  @ValueSource(strings = {"apply --strict -f compose.yml -s s", "stack deploy -c compose.yml s"})
  void swarmCommandsKeepTheDefaultsOfSwarm(String command) throws IOException {
    write("ports: ['80:80']");
    cli.runOk(command.split(" "));

    assertThat(spec("s_web").update()).isEqualTo(UpdatePolicy.defaults());
    assertThat(spec("s_web").releaseDefaults()).isNull();
  }

  @Test
  void diffAndDescribeShowTheEffectiveValues() throws IOException {
    write("x-skep: {routes: ['a.test:80']}");
    assertThat(cli.skep("diff", "-f", "compose.yml", "-s", "s").out())
        .contains("start-first", "rollback", "max_error_rate");

    cli.runOk("apply", "-f", "compose.yml", "-s", "s");

    assertThat(cli.runOk("describe", "service", "s_web"))
        .contains("start-first; error rate of at most 1%");

    write("x-skep: {routes: ['a.test:80']}, init: true");
    assertThat(cli.skep("diff", "-f", "compose.yml", "-s", "s").out())
        .contains("s_web: start-first; error rate of at most 1%; on failure: rollback");
  }

  @Test
  void diffOfAConstraintSaysWhetherTasksAreReplaced() throws IOException {
    write("init: true");
    cli.runOk("apply", "-f", "compose.yml", "-s", "s");

    write("init: true, deploy: {placement: {constraints: [node.hostname != other]}}");
    assertThat(cli.skep("diff", "-f", "compose.yml", "-s", "s").out()).contains("(in place)");
    write("init: true, deploy: {placement: {constraints: [node.hostname == other]}}");
    assertThat(cli.skep("diff", "-f", "compose.yml", "-s", "s").out())
        .contains("(tasks will be replaced)");
  }

  @Test
  void orderFollowsTheServiceUntilAFlagSetsIt() {
    cli.runOk("service", "create", "-d", "--name", "web", "web:1");
    cli.runOk("service", "update", "-d", "--publish-add", "80:80", "web");
    assertThat(spec("web").update().order()).isEqualTo(Order.START_FIRST);

    cli.runOk("service", "update", "-d", "--update-order", "start-first", "web");
    cli.runOk("service", "update", "-d", "--publish-rm", "80", "web");
    assertThat(spec("web").update().order()).isEqualTo(Order.START_FIRST);
  }
}
