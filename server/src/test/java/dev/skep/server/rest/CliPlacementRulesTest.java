package dev.skep.server.rest;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Path;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests the admission of placement rules and dedicated nodes through the CLI. */
class CliPlacementRulesTest {
  private static final String DATABASES =
      """
      name: shop
      services:
        db:
          image: db:1
          deploy: {replicas: %d}
          volumes: [data:/data]
          x-skep: {placement: {%s}}
      volumes: {data: {name: "data-{{.Task.Slot}}"}}
      """;

  private final CliFixture cli;

  CliPlacementRulesTest(@TempDir Path directory) {
    cli = new CliFixture(directory);
  }

  @AfterEach
  void close() {
    cli.close();
  }

  private String run(String line) {
    return cli.runOk(line.split(" ", -1));
  }

  private String fail(String line) {
    CliFixture.CliResult result = cli.skep(line.split(" ", -1));
    assertThat(result.code()).as("%s", result).isNotZero();
    return result.out() + result.err();
  }

  private void apply(String file) throws IOException {
    cli.write("stack.yml", file);
    run("apply --wait -f stack.yml");
  }

  @Test
  void rulesAreShownAndCheckedByServiceCommands() throws IOException {
    cli.write(
        "stack.yml",
        """
        name: shop
        services:
          cache: {image: "cache:1"}
          web:
            image: web:1
            x-skep:
              placement:
                require: ["node.role == worker"]
                prefer: [node.labels.a, {expression: node.labels.b, weight: 80}]
                with: [cache]
                apart: [web, {service: web, per: node.labels.zone, weight: 9}]
        """);
    assertThat(fail("diff -f stack.yml"))
        .contains(
            "x-skep.placement.require",
            "[node.labels.a (weight 50), node.labels.b (weight 80)]",
            "[shop_web, shop_web per node.labels.zone (weight 9)]");
    run("apply -f stack.yml");
    run("service update --detach --env-add A=b shop_web");

    assertThat(fail("diff -f stack.yml")).doesNotContain("x-skep.placement");
    assertThat(run("service inspect --pretty shop_web")).containsPattern("With:\\s+shop_cache");
    assertThat(fail("service scale shop_web=2")).contains("too few replicas");
    assertThat(fail("service update --constraint-add node.role==manager shop_cache"))
        .contains("exclude each other");
    assertThat(fail("service rm shop_cache")).contains("shop_web must run with shop_cache");
    run("stack rm shop");
  }

  @Test
  void dedicationIsSetByCommandOrManifest() throws IOException {
    String node = "apiVersion: skep.dev/v1\nkind: Node\nmetadata: {name: node-2}\nspec: {%s}\n";
    assertThat(fail("node update --dedicated * node-2")).contains("lowercase");
    run("node update --dedicated gpu node-2");
    run("node update --label-add a=b node-2");
    apply(node.formatted("role: worker"));
    assertThat(run("node ls")).contains("DEDICATED", "gpu");
    assertThat(run("get node node-2 -o yaml")).contains("dedicated: gpu");

    cli.runOk("node", "update", "--dedicated", "", "node-2");
    assertThat(run("node ls")).doesNotContain("DEDICATED");

    apply(node.formatted("dedicated: db"));
    assertThat(run("describe node node-2")).containsPattern("Dedicated:\\s+db");
    apply(node.formatted("role: worker"));
    assertThat(run("node ls")).doesNotContain("DEDICATED");
  }

  @Test
  void nodeUpdateThatStrandsOneReplicaIsRefusedAndItsAdviceWorks() throws IOException {
    apply(DATABASES.formatted(2, "require: ['!node.labels.spot']"));

    assertThat(fail("node update --label-add spot node-2")).contains("requires !node.labels.spot");
    assertThat(fail("node update --dedicated db node-2"))
        .contains("shop_db could not start a task on node node-2", "dedicated: \"*\"", "--force");

    apply(DATABASES.formatted(2, "dedicated: '*'"));
    run("node update --dedicated db node-1");
    run("node update --dedicated db node-2");
    apply(DATABASES.formatted(2, "dedicated: db"));
    assertThat(cli.manager().store().state().tasks()).hasSize(2);
  }

  @Test
  void ruleThatContradictsBoundVolumesIsRefused() throws IOException {
    apply(DATABASES.formatted(3, ""));
    cli.write("stack.yml", DATABASES.formatted(3, "apart: [db]"));

    assertThat(fail("apply -f stack.yml"))
        .contains("must run apart from shop_db", "skep volume move data-", "--force");
  }

  @Test
  void copyOfStackHasItsOwnRules() throws IOException {
    apply(
        """
        name: shop
        services:
          db: {image: "db:1"}
          web: {image: "web:1", x-skep: {placement: {with: [db]}}}
          batch: {image: "batch:1", x-skep: {placement: {apart: [web]}}}
        """);

    run("stack deploy --detach=false -c stack.yml staging");

    assertThat(run("service inspect --pretty staging_web")).contains("staging_db");
  }

  @Test
  void changeThatStrandsAFollowerRequiresForceAndCausesAStatusWarning() throws IOException {
    String stack =
        """
        name: shop
        services:
          cache: {image: "cache:1", x-skep: {placement: {require: [node.hostname == node-1]}}}
          app: {image: "app:1", x-skep: {placement: {with: [cache], apart: [batch]}}}
          batch: {image: "batch:1"}
        """;
    String refusal = "running service shop_app would violate a placement rule";
    apply(stack);
    assertThat(fail("service scale shop_cache=0")).contains(refusal, "--force");
    cli.write("stack.yml", stack.replace("node-1", "node-2"));
    assertThat(fail("diff -f stack.yml")).contains(refusal, "--force");
    assertThat(fail("apply -f stack.yml")).contains(refusal, "--force");

    run("apply --wait --force -f stack.yml");
    assertThat(cli.skep("status", "-o", "json").out())
        .contains("PlacementRuleViolated", "task shop_app.1 cannot move");

    apply(stack);
    assertThat(cli.skep("status", "-o", "json").out()).doesNotContain("PlacementRuleViolated");
  }
}
