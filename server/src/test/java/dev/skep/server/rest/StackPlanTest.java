package dev.skep.server.rest;

import static org.assertj.core.api.Assertions.assertThat;

import dev.skep.api.model.Service;
import dev.skep.api.model.Stack;
import dev.skep.api.state.ClusterState;
import dev.skep.api.value.Kind;
import dev.skep.server.rest.CliFixture.CliResult;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Tests diffing, applying, pruning and rolling back stacks, from the CLI to the store. */
class StackPlanTest {
  private static final String SHOP =
      """
      version: "3.8"
      services:
        web:
          image: web:1
          environment: {A: "1", B: "2"}
          stop_grace_period: 1m
          deploy:
            replicas: 2
            update_config: {monitor: 100ms}
            resources: {limits: {memory: 1g}}
          secrets: [key]
        db:
          image: db:1
          deploy: {update_config: {monitor: 100ms}}
      secrets:
        key: {file: ./key.txt}
      """;

  @TempDir private Path directory;
  private CliFixture cli;

  @BeforeEach
  void start() throws IOException {
    cli = new CliFixture(directory);
    cli.write("key.txt", "hunter2");
    cli.write("stack.yml", SHOP);
  }

  @AfterEach
  void stop() {
    cli.close();
  }

  private CliResult diff(String text) throws IOException {
    cli.write("new.yml", text);
    return cli.skep("diff", "-f", "new.yml", "-s", "shop");
  }

  private String apply(String text, String... extraArguments) throws IOException {
    cli.write("stack.yml", text);
    List<String> arguments = new ArrayList<>(List.of("apply", "-f", "stack.yml", "-s", "shop"));
    arguments.addAll(List.of(extraArguments));
    return cli.runOk(arguments.toArray(String[]::new));
  }

  private ClusterState state() {
    return cli.manager().store().state();
  }

  private long replicas(String service) {
    return state()
        .spec(state().serviceByName(service).orElseThrow().id())
        .orElseThrow()
        .replicas()
        .orElseThrow();
  }

  @Test
  void diffListsFieldsOfNewObjectsAndCommitsNothing() throws IOException {
    long before = cli.revision();
    CliResult plan = diff(SHOP);
    assertThat(plan.code()).as(plan.err()).isEqualTo(1);
    assertThat(plan.out())
        .contains("+ secret shop_key\n    content: digest ")
        .contains("+ service shop_web\n")
        .contains("    image: web:1\n")
        .containsPattern("    environment\\.A: digest [0-9a-f]{12}\n")
        .contains("    deploy.resources.limits.memory: 1g\n")
        .contains("    stop_grace_period: 1m\n")
        .doesNotContain("hunter2")
        .contains("    deploy.update_config.failure_action: rollback\n")
        .doesNotContain("parallelism")
        .doesNotContain("0444")
        .endsWith("Stack shop: 4 to create.\n");
    assertThat(cli.runOk("apply", "-f", "new.yml", "-s", "shop", "--dry-run"))
        .isEqualTo(plan.out());
    assertThat(cli.revision()).isEqualTo(before);
  }

  @Test
  void equivalentFileHasNoDiffAndReapplyCommitsNothing() throws IOException {
    apply(SHOP, "--wait");
    String equivalent =
        """
        secrets:
          key:
            file: key.txt
        services:
          db: {deploy: {replicas: 1, update_config: {monitor: 0.1s}}, image: "db:1"}
          web:
            secrets: [{source: key}]
            deploy:
              resources: {limits: {memory: "1073741824"}}
              update_config: {monitor: 100ms}
              replicas: 2
            stop_grace_period: 60s
            environment:
              - B=2
              - A=1
            image: web:1
        version: "3.8"
        """;
    CliResult plan = diff(equivalent);
    assertThat(plan.out()).isEqualTo("Stack shop is up to date.\n");
    assertThat(plan.code()).isZero();
    long before = cli.revision();
    int blobs = state().count(Kind.BLOB);
    assertThat(apply(SHOP)).doesNotContain("Creating").doesNotContain("Updating");
    assertThat(cli.revision()).isEqualTo(before);
    assertThat(state().count(Kind.BLOB)).isEqualTo(blobs);
  }

  @Test
  void diffShowsOldValuesAndWhetherTasksAreReplaced() throws IOException {
    apply(SHOP);
    cli.write("key.txt", "hunter3");
    CliResult plan =
        diff(
            SHOP.replace("db:1", "db:2")
                .replace("image: db", "user: nobody\n    image: db")
                .replace("B: \"2\"", "C: \"3\""));
    assertThat(plan.code()).isEqualTo(1);
    assertThat(plan.out())
        .containsPattern("~ secret shop_key\n    content: digest \\w{12} → digest \\w{12}\n")
        .contains("~ service shop_web (tasks will be replaced)\n")
        .containsPattern("    environment\\.B: digest [0-9a-f]{12} → \\(not set\\)\n")
        .containsPattern("    environment\\.C: \\(not set\\) → digest [0-9a-f]{12}\n")
        .containsPattern("    secrets\\[shop_key].content: digest \\w{12} → digest \\w{12}\n")
        .contains(
            "~ service shop_db (tasks will be replaced)\n    image: db:1 → db:2\n"
                + "    user: (not set) → nobody\n")
        .doesNotContain("hunter")
        .endsWith("Stack shop: 1 to change in place, 2 to roll out.\n");
  }

  @Test
  void manualScalingIsShownAsDriftAndRevertedOnApply() throws IOException {
    apply(SHOP);
    cli.runOk("service", "scale", "--detach", "shop_web=5");
    CliResult plan = diff(SHOP);
    assertThat(plan.out())
        .startsWith(
            "~ service shop_web (in place)\n    deploy.replicas: 5 → 2   (set by"
                + " 'service scale', not in the files)\n")
        .endsWith("\nStack shop: 1 to change in place.\n");
    assertThat(replicas("shop_web")).isEqualTo(5);
    apply(SHOP);
    assertThat(replicas("shop_web")).isEqualTo(2);
    assertThat(diff(SHOP).code()).isZero();
  }

  @Test
  void diffSupportsJsonOutput() throws IOException {
    apply(SHOP);
    cli.write("new.yml", SHOP.replace("replicas: 2", "replicas: 3"));
    CliResult plan = cli.skep("diff", "-f", "new.yml", "-s", "shop", "-o", "json");
    assertThat(plan.code()).isEqualTo(1);
    assertThat(plan.out().replaceAll("\\s+", " "))
        .contains(
            "\"replacesTasks\": false, \"fields\": [ { \"path\": \"deploy.replicas\", \"before\":"
                + " \"2\", \"after\": \"3\", \"setBy\": \"\" } ]");
  }

  @Test
  void diffExitsWith2OnError() throws IOException {
    assertThat(diff("services: {web: {image: a, imag: b}}\n").code()).isEqualTo(2);
    assertThat(cli.skep("diff").code()).isEqualTo(2);
    assertThat(cli.skep("diff", "-f", "missing.yml").code()).isEqualTo(2);
    assertThat(diff("version: '3'\nservices: {web: {image: a, nonsense: b}}\n").err())
        .contains("error");
  }

  @Test
  void removedServiceIsPrunedUnlessNoPruneIsSet() throws IOException {
    apply(SHOP);
    String withoutDb =
        SHOP.substring(0, SHOP.indexOf("  db:")) + SHOP.substring(SHOP.indexOf("secrets:\n"));
    CliResult kept = cli.skep("diff", "-f", "stack.yml", "-s", "shop", "--no-prune");
    assertThat(kept.code()).isZero();
    assertThat(apply(withoutDb, "--no-prune")).contains("Keeping service shop_db\n");
    assertThat(diff(withoutDb).out()).contains("- service shop_db\n").contains("1 to remove");
    assertThat(apply(withoutDb)).contains("Removing service shop_db\n");
    assertThat(state().serviceByName("shop_db")).isEmpty();
    assertThat(cli.skep("apply", "-f", "stack.yml", "--prune", "--no-prune").code()).isEqualTo(2);
  }

  private int applyAndWait(String web, String db, String failureAction) throws IOException {
    String policy = "{monitor: 100ms, failure_action: " + failureAction + "}";
    cli.write(
        "stack.yml",
        SHOP.replace("web:1", web)
            .replace("db:1", db)
            .replace("{monitor: 100ms}\n", policy + "\n      rollback_config: {monitor: 100ms}\n"));
    return cli.skep("apply", "-f", "stack.yml", "-s", "shop", "--wait").code();
  }

  /** Returns the first two columns of the history. */
  private List<String> outcomes() {
    return cli.runOk("stack", "history", "shop")
        .lines()
        .skip(1)
        .map(line -> line.replaceFirst("^(.+?)  +(\\w+) .*", "$1 $2"))
        .toList();
  }

  @Test
  void statusNamesTheCommandThatClearsAnAutomaticRollback() throws IOException {
    applyAndWait("web:1", "db:1", "rollback");
    applyAndWait(InMemoryManager.BROKEN_IMAGE, "db:1", "rollback");
    Polling.until(() -> cli.skep("status").out().contains("'skep stack rollback shop'"));

    cli.runOk("rollback", "stack", "shop");

    cli.runOk("wait", "stack", "shop");
  }

  @Test
  void rollbackSkipsARevisionThatWasRolledBack() throws IOException {
    assertThat(applyAndWait("web:1", "db:1", "rollback")).isZero();
    assertThat(outcomes()).containsExactly("1 * Converged");
    assertThat(applyAndWait(InMemoryManager.BROKEN_IMAGE, "db:1", "rollback")).isEqualTo(3);
    Polling.until(() -> outcomes().equals(List.of("1 * Converged", "2 RolledBack")));
    assertThat(applyAndWait("web:3", "db:1", "rollback")).isZero();

    CliResult rollback = cli.skep("rollback", "stack", "shop", "--wait");

    assertThat(rollback.code()).isZero();
    assertThat(rollback.err()).contains("revision 1, because revision 2 was rolled back");
    assertThat(cli.runOk("service", "ls")).contains("web:1");
    assertThat(outcomes())
        .containsExactly("1 Converged", "2 RolledBack", "3 Converged", "4 * Converged");
    assertThat(cli.skep("rollback", "stack", "shop", "--to=2", "--dry-run").err())
        .contains("did not converge; revision 2 was rolled back: service shop_web");
    assertThat(cli.runOk("stack", "history", "shop", "-o", "json"))
        .contains("\"outcome\": \"RolledBack\"", "\"running\": true");
  }

  @ParameterizedTest
  @CsvSource({"rollback, 2 (1/2 services) RolledBack", "pause, 2 (1/2 services) Failed"})
  void historyShowsThatServicesRunDifferentRevisions(String failureAction, String second)
      throws IOException {
    applyAndWait("web:1", "db:1", failureAction);
    applyAndWait(InMemoryManager.BROKEN_IMAGE, "db:2", failureAction);

    Polling.until(() -> outcomes().equals(List.of("1 (1/2 services) Converged", second)));
  }

  @Test
  void stackKeepsHistoryAndRollsBack() throws IOException {
    apply(SHOP, "--wait");
    cli.write("key.txt", "hunter3");
    apply(SHOP.replace("replicas: 2", "replicas: 4").replace("  db:", "  cache:"), "--wait");
    assertThat(cli.runOk("stack", "history", "shop").lines())
        .hasSize(3)
        .anyMatch(line -> line.startsWith("1          ") && line.contains("stack.yml"))
        .anyMatch(line -> line.startsWith("2 *        "));
    assertThat(cli.runOk("stack", "history", "shop", "-o", "json"))
        .contains("deploy.replicas: 2 → 4")
        .contains("service shop_db removed")
        .doesNotContain("hunter");
    assertThat(cli.runOk("rollback", "stack", "shop", "--dry-run"))
        .contains("+ service shop_db\n")
        .contains("- service shop_cache\n")
        .contains("    deploy.replicas: 4 → 2\n");
    assertThat(cli.runOk("rollback", "stack", "shop", "--wait"))
        .contains("Creating service shop_db\n")
        .contains("Removing service shop_cache\n");
    assertThat(replicas("shop_web")).isEqualTo(2);
    assertThat(cli.runOk("stack", "history", "shop", "-q")).isEqualTo("1\n2\n3\n");
    cli.write("key.txt", "hunter2");
    assertThat(diff(SHOP).code()).as("stack matches the original files").isZero();
    assertThat(cli.skep("rollback", "stack", "shop", "--to", "9").err())
        .isEqualTo(
            "Error: stack shop has no revision 9; the history contains revisions 1 to 3 (see 'skep"
                + " stack history shop')\n");
    assertThat(cli.runOk("delete", "-f", "stack.yml", "-s", "shop")).contains("Removing service");
  }

  @Test
  void oneInvalidServiceRejectsWholeStack() throws IOException {
    cli.write(
        "bad.yml",
        SHOP.replace("image: db:1", "image: db:1\n    secrets: [missing]")
            + "  missing: {external: true}\n");
    CliResult result = cli.skep("apply", "-f", "bad.yml", "-s", "shop");
    assertThat(result.code()).isEqualTo(1);
    assertThat(result.err()).containsPattern("^Error: bad.yml:\\d+:3: secret not found: missing\n");
    for (Kind kind : List.of(Kind.STACK, Kind.SERVICE, Kind.SERVICE_REVISION, Kind.SECRET)) {
      assertThat(state().count(kind)).as("%s", kind).isZero();
    }
  }

  @Test
  void concurrentAppliesAreAtomic() throws Exception {
    cli.write("one.yml", SHOP);
    cli.write("two.yml", SHOP.replace("replicas: 2", "replicas: 3").replace("  db:", "  cache:"));
    Map<String, Long> one = Map.of("shop_web", 2L, "shop_db", 1L);
    Map<String, Long> two = Map.of("shop_web", 3L, "shop_cache", 1L);
    try (ExecutorService users = Executors.newFixedThreadPool(4)) {
      for (int round = 0; round < 5; round++) {
        List<Future<CliResult>> results = new ArrayList<>();
        for (String file : List.of("one.yml", "two.yml", "one.yml", "two.yml")) {
          results.add(users.submit(() -> cli.skep("apply", "-f", file, "-s", "shop")));
        }
        for (Future<CliResult> result : results) {
          assertThat(result.get().code()).as(result.get().err()).isZero();
        }
        assertThat(services()).isIn(one, two);
        assertThat(recorded()).isEqualTo(services().keySet());
      }
    }
  }

  private Map<String, Long> services() {
    Map<String, Long> services = new TreeMap<>();
    state()
        .services()
        .filter(service -> !service.isRemoving())
        .map(Service::meta)
        .forEach(meta -> services.put(meta.name(), replicas(meta.name())));
    return services;
  }

  private java.util.Set<String> recorded() {
    return state()
        .idByName(Kind.STACK, "shop")
        .flatMap(state()::stack)
        .flatMap(Stack::current)
        .orElseThrow()
        .services()
        .keySet();
  }
}
