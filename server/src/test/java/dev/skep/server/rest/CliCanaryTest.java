package dev.skep.server.rest;

import static dev.skep.api.wire.agent.NodeNetworks.Backend.State.CANARY;
import static dev.skep.api.wire.agent.NodeNetworks.Backend.State.DRAINING;
import static dev.skep.api.wire.agent.NodeNetworks.Backend.State.SERVING;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.skep.admission.service.RolloutAdmission;
import dev.skep.api.Id;
import dev.skep.api.model.Event;
import dev.skep.api.model.GitSource;
import dev.skep.api.model.GitSync;
import dev.skep.api.model.Reason;
import dev.skep.api.model.ReasonCode;
import dev.skep.api.model.RolloutOutcome;
import dev.skep.api.model.RolloutSpec;
import dev.skep.api.model.Service;
import dev.skep.api.model.ServiceSpec;
import dev.skep.api.model.Task;
import dev.skep.api.model.Task.StatusCause;
import dev.skep.api.state.ClusterState;
import dev.skep.api.state.Mutation;
import dev.skep.api.state.Samples;
import dev.skep.api.state.index.ObjectUsage;
import dev.skep.api.state.index.Usage;
import dev.skep.api.value.TaskState;
import dev.skep.api.wire.agent.NodeNetworks;
import dev.skep.api.wire.agent.NodeNetworks.Backend;
import dev.skep.api.wire.docker.InvalidFieldListener;
import dev.skep.api.wire.docker.ServiceCodec;
import dev.skep.api.wire.rest.UpdateCountsView;
import dev.skep.api.wire.rest.UpdateCountsView.Responses;
import dev.skep.controllers.autoscale.AutoscalePlanner;
import dev.skep.controllers.health.ClusterHealth;
import dev.skep.controllers.health.RolloutProgress;
import dev.skep.controllers.network.ClusterNetworks;
import dev.skep.controllers.rollingupdate.ErrorRatePlanner;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Collectors;
import org.awaitility.core.ThrowingRunnable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Tests {@code x-skep.rollout} with the real commands, admission rules and controllers. */
class CliCanaryTest {
  private static final String WEB = "shop_web";
  private static final String STACK =
      """
      name: shop
      volumes: {data: {name: "data-{{.Task.Slot}}"}}
      services:
        web:
          image: web:1
          deploy: {replicas: 2, update_config: {monitor: 10ms, failure_action: rollback}}
          x-skep:
            routes: [{host: shop.test, tls: none}]
            rollout: {max_error_rate: 2%, canary: {traffic: 20%}}
      """;
  private static final Responses GOOD = new Responses(400, 0);
  private static final Responses BAD = new Responses(100, 20);
  private static final Responses ELEVATED = new Responses(5, 1);

  private final CliFixture cli;

  CliCanaryTest(@TempDir Path directory) {
    cli = new CliFixture(directory);
  }

  @AfterEach
  void close() {
    cli.close();
  }

  private void apply(String stack, String image) throws IOException {
    cli.write("stack.yml", stack.replace("web:1", image));
    cli.runOk("apply", "-f", "stack.yml");
  }

  private void deploy(String stack) throws IOException {
    cli.write("stack.yml", stack);
    cli.runOk("apply", "-f", "stack.yml", "--wait");
    waitUntil(() -> assertThat(cli.runOk("stack", "history", "shop")).contains("Converged"));
    waitUntil(() -> assertThat(ErrorRatePlanner.proxyNodes(state())).hasSize(2));
  }

  private void startCanary(String stack) throws IOException {
    deploy(stack);
    apply(stack, "web:2");
    awaitCanary("web:1", "web:1", "web:2 canary");
  }

  private void awaitCanary(String... tasks) {
    awaitTasks(tasks);
    waitUntil(() -> assertThat(state().waitMessage(service().id())).contains("canary receives"));
  }

  private static void waitUntil(ThrowingRunnable assertion) {
    await()
        .pollInterval(Duration.ofMillis(20))
        .atMost(Duration.ofSeconds(60))
        .untilAsserted(assertion);
  }

  private ClusterState state() {
    return cli.manager().store().state();
  }

  private Service service() {
    return state().serviceByName(WEB).orElseThrow();
  }

  private List<Task> running(ClusterState state, String service) {
    return state
        .tasksOfService(state.serviceByName(service).orElseThrow().id())
        .filter(task -> task.shouldRun() && task.state() == TaskState.RUNNING)
        .toList();
  }

  private List<String> tasks(String service) {
    ClusterState state = state();
    return running(state, service).stream()
        .map(task ->
            state.serviceRevision(task.revision()).orElseThrow().spec().task().container().image()
                + (task.canary() ? " canary" : ""))
        .toList();
  }

  private void awaitTasks(String... expected) {
    waitUntil(() -> assertThat(tasks(WEB)).containsExactlyInAnyOrder(expected));
  }

  /** Reports the counts from each of the two proxies until the planner records a result. */
  private void report(Responses updated) {
    report(updated, GOOD, Duration.ZERO);
  }

  private void report(Responses updated, Responses old, Duration later) {
    waitUntil(() -> {
      ClusterState state = state();
      Service service = state.serviceByName(WEB).orElseThrow();
      var counts =
          new UpdateCountsView.Update(
              service.id().toString(), service.rollout(), updated, old, Responses.NONE, 0, 0);
      Map<Id, UpdateCountsView> reports =
          ErrorRatePlanner.proxyNodes(state).stream()
              .collect(Collectors.toMap(node -> node, _ -> new UpdateCountsView(List.of(counts))));
      Optional<Reason> result =
          ErrorRatePlanner.plan(
              state, service, reports, Duration.ZERO, cli.manager().clock().instant().plus(later));
      assertThat(result).isPresent();
      cli.manager()
          .cluster()
          .submit(
              "test",
              (latest, request) ->
                  RolloutAdmission.recordErrorRate(latest, request, service, result.orElseThrow()))
          .toCompletableFuture()
          .join();
    });
  }

  private List<Backend.State> backendStates() {
    ClusterNetworks networks = ClusterNetworks.of(state());
    return networks.forNode(InMemoryManager.SELF).overlays().stream()
        .filter(NodeNetworks.Overlay::isIngress)
        .flatMap(overlay -> overlay.services().stream())
        .filter(service -> service.name().equals(WEB))
        .flatMap(service -> service.tasks().stream().map(Backend::state))
        .toList();
  }

  private CompletableFuture<CliFixture.CliResult> inBackground(String... arguments) {
    return CompletableFuture.supplyAsync(() -> cli.skep(arguments), Thread::startVirtualThread);
  }

  @Test
  void canaryIsShownUntilItIsPromotedAndTheWaitPrintsBothCounts() throws IOException {
    startCanary(STACK);
    assertThat(cli.runOk("service", "ps", WEB)).contains("shop_web.3 (canary)");
    assertThat(cli.skep("status").out()).contains("receives 20%", "skep service promote shop_web");
    assertThat(cli.skep("apply", "-f", "stack.yml", "--wait", "--timeout", "500ms").err())
        .contains("has not converged", "skep service promote shop_web");
    assertThat(backendStates()).containsExactly(SERVING, SERVING, CANARY);

    var promotion = inBackground("service", "promote", WEB);
    report(new Responses(3, 0));
    awaitTasks("web:2", "web:2");
    assertThat(promotion).isNotDone();
    report(GOOD);

    assertThat(promotion.join().code()).isZero();
    assertThat(promotion.join().out())
        .contains("new tasks failed 0 of 800 requests, old tasks 0 of 800");
    assertThat(
            state().events().filter(it -> it.reason().equals("CanaryPromoted")).map(Event::message))
        .containsExactly(
            "not enough data to compare error rates: new tasks failed 0 of 6 requests, old tasks 0 of 800");
    assertThat(running(state(), WEB)).extracting(Task::slot).containsExactlyInAnyOrder(1, 2);
    assertThat(cli.skep("service", "promote", WEB).err()).contains("has no canary to promote");

    cli.runOk("stack", "rollback", "shop");
    awaitTasks("web:1", "web:1");
    assertThat(state().events().map(Event::message))
        .contains("updating without a canary, because this is a stack rollback");
  }

  @Test
  void failedCanaryIsRolledBackPastAnEarlierCanaryWithoutTouchingAReplica() throws IOException {
    startCanary(STACK);
    List<Task> replicas = running(state(), WEB).stream().filter(task -> !task.canary()).toList();
    cli.write("stack.yml", STACK.replace("web:1", "web:3"));
    assertThat(cli.skep("diff", "-f", "stack.yml").out()).contains("shop_web.1", "shop_web.2");
    var wait = inBackground("apply", "-f", "stack.yml", "--wait");
    awaitCanary("web:1", "web:1", "web:3 canary");

    report(BAD);

    assertThat(wait.join().code()).isEqualTo(3);
    assertThat(wait.join().err()).contains("rolled back", "40 of 200 requests, old tasks 0 of 800");
    awaitTasks("web:1", "web:1");
    assertThat(running(state(), WEB)).containsExactlyInAnyOrderElementsOf(replicas);
  }

  @Test
  void replicasKeepTheOldSpecThroughScalingNodeLossAndAManualRollback() throws IOException {
    startCanary(STACK);

    assertThat(cli.skep("service", "scale", "shop_web=0").err())
        .contains("cannot be scaled to zero", "skep service rollback shop_web");
    cli.runOk("service", "scale", "shop_web=3");
    awaitCanary("web:1", "web:1", "web:1", "web:2 canary");
    cli.manager().failNodeUntilDown(InMemoryManager.OTHER);
    waitUntil(() ->
        assertThat(running(state(), WEB))
            .allMatch(task -> InMemoryManager.SELF.equals(task.node())));
    awaitCanary("web:1", "web:1", "web:1", "web:2 canary");
    assertThat(AutoscalePlanner.servingTasks(state(), service().id())).hasSize(3);
    cli.runOk("service", "rollback", WEB);

    assertThat(cli.skep("service", "rollback", WEB).err()).contains("no earlier configuration");
    awaitTasks("web:1", "web:1", "web:1");
  }

  @Test
  void drainMovesReplicasAndCanaryWithoutChangingTheirSpecs() throws IOException {
    startCanary(STACK.replace("monitor: 10ms", "monitor: 10ms, order: start-first"));
    Task canary = running(state(), WEB).stream().filter(Task::canary).findFirst().orElseThrow();
    String node = state().node(Objects.requireNonNull(canary.node())).orElseThrow().meta().name();

    cli.runOk("node", "update", "--availability", "drain", node);

    waitUntil(() ->
        assertThat(running(state(), WEB))
            .noneMatch(task -> Objects.equals(task.node(), canary.node())));
    awaitCanary("web:1", "web:1", "web:2 canary");
  }

  @Test
  void gitSourceShowsTheWaitAndQuotasCountTheCanary() throws IOException {
    startCanary(STACK);
    GitSync sync =
        Samples.sync(RolloutOutcome.PROGRESSING).withServices(List.of(service().revision()));
    GitSource source = Samples.source("prod").withSyncs(List.of(sync));

    assertThat(
            RolloutProgress.of(
                new ClusterHealth(state(), cli.manager().clock().instant()), source, sync))
        .extracting(RolloutProgress::outcome, RolloutProgress::message)
        .containsExactly(
            RolloutOutcome.PROGRESSING,
            "service shop_web: the canary receives 20% of the requests; continue with 'skep service promote shop_web'");
    Usage usage = ObjectUsage.of(service(), id -> state().serviceRevision(id).orElseThrow().spec());
    assertThat(usage.get(Usage.Measure.TASKS, 2)).isEqualTo(3);
  }

  @Test
  void pausedCanaryGetsNoRequestsAndStartsAgainWhenResumed() throws IOException {
    startCanary(STACK.replace("failure_action: rollback", "failure_action: pause"));

    report(BAD);

    waitUntil(() -> assertThat(service().hasPausedUpdate()).isTrue());
    assertThat(backendStates()).containsExactly(SERVING, SERVING, DRAINING);
    assertThat(cli.skep("service", "promote", WEB).err()).contains("has failed", "40 of 200");
    cli.runOk("service", "update", "--detach", WEB);
    awaitCanary("web:1", "web:1", "web:2 canary");
    cli.runOk("stack", "rollback", "shop", "--wait");
    awaitTasks("web:1", "web:1");
  }

  /** Extends an update whose new tasks have failed 2 of 10 requests, and optionally pauses it. */
  private void startUndecidedUpdate(boolean canary, boolean paused) throws IOException {
    String stack =
        STACK.replace(", canary: {traffic: 20%}", canary ? ", canary: {duration: 10ms}" : "");
    deploy(stack);
    apply(stack, "web:2");
    waitUntil(() -> assertThat(ErrorRatePlanner.isRequested(service())).isTrue());
    report(ELEVATED);
    waitUntil(() ->
        assertThat(cli.skep("status").out()).contains("waiting for more requests", "2 of 10"));
    if (paused) {
      report(ELEVATED, GOOD, ErrorRatePlanner.MIN_EXTENSION);
      assertThat(cli.skep("wait", WEB).err())
          .contains(
              "Degraded",
              "2 of 10",
              "skep service rollback shop_web",
              "skep service promote shop_web");
    }
  }

  @ParameterizedTest
  @CsvSource({"true, true", "true, false", "false, true"})
  void undecidedUpdateCompletesWithAWarningAfterOnePromotion(boolean canary, boolean paused)
      throws IOException {
    startUndecidedUpdate(canary, paused);

    var promotion = inBackground("service", "promote", WEB);
    awaitTasks("web:2", "web:2");
    if (canary) {
      report(ELEVATED);
    }

    assertThat(promotion.join().code()).isZero();
    assertThat(promotion.join().err()).contains("warning: service shop_web: promoted manually");
  }

  @ParameterizedTest
  @CsvSource({"true", "false"})
  void undecidedUpdateCanBeRolledBack(boolean canary) throws IOException {
    startUndecidedUpdate(canary, true);

    cli.runOk("service", "rollback", WEB);

    awaitTasks("web:1", "web:1");
  }

  @Test
  void everyWaitWarnsAboutAResultWithoutEvidence() throws IOException {
    String stack = STACK.replace(", canary: {traffic: 20%}", "");
    deploy(stack);
    var update = inBackground("service", "update", "--quiet", "--image", "web:2", WEB);
    report(new Responses(3, 0));
    String warning = "warning: service shop_web: not enough data to compare error rates";
    assertThat(update.join().err()).contains(warning);
    assertThat(state().events().map(Event::reason)).contains("UpdateUnverified");
    GitSync sync =
        Samples.sync(RolloutOutcome.PROGRESSING).withServices(List.of(service().revision()));
    cli.manager().commit(new Mutation.Put(Samples.source("prod").withSyncs(List.of(sync))));

    for (String command :
        List.of(
            "wait gitsource prod",
            "wait gitsource prod --commit " + sync.commit().shortId(),
            "wait shop_web",
            "wait stack shop")) {
      CliFixture.CliResult result = cli.skep(command.split(" ", -1));
      assertThat(result.err()).as(command).containsOnlyOnce(warning);
      assertThat(result.code()).as(command).isZero();
    }
    cli.write("stack.yml", stack.replace("web:1", "web:3"));
    var apply = inBackground("apply", "-f", "stack.yml", "--wait");
    report(Responses.NONE);
    assertThat(apply.join().err()).contains(warning);
  }

  @Test
  void updateSkipsItsCanaryAndDelayIfOnlyTheOldTasksFail() throws IOException {
    startCanary(
        STACK.replace("20%", "20%, duration: 1h").replace("monitor:", "delay: 1h, monitor:"));

    // The first comparison ends the wait, and the second answers the last check.
    report(new Responses(2, 0), new Responses(5, 5), Duration.ZERO);
    report(new Responses(2, 0), new Responses(5, 5), Duration.ZERO);

    awaitTasks("web:2", "web:2");
  }

  @Test
  void dryRunListsTheCanaryAndTheServicesThatFollowAMigration() throws IOException {
    cli.write("password", "one");
    cli.runOk("secret", "create", "password", "password");
    cli.write(
        "stack.yml",
        STACK.replace("20%", "20%, duration: 45s")
            + """
                secrets: [password]
                depends_on: {migrate: {condition: service_completed_successfully}}
              migrate: {image: 'web:1', restart: 'no', secrets: [password]}
            secrets: {password: {external: true}}
            """);
    cli.runOk("apply", "-f", "stack.yml");
    waitUntil(() -> assertThat(running(state(), "shop_migrate")).hasSize(1));
    cli.manager().completeRunningTasks("shop_migrate");
    awaitTasks("web:1", "web:1");
    cli.write("password", "two");

    assertThat(cli.runOk("secret", "update", "--dry-run", "password", "password"))
        .contains("shop_migrate.1", "shop_web.1", "shop_web.2")
        .containsPattern("canary +shop_web.3 +receives 20% of the requests for 45s");
  }

  @Test
  void crashingCanaryFailsTheUpdateWhateverTheFailureRatio() throws IOException {
    String tolerant = STACK.replace("monitor: 10ms", "monitor: 10ms, max_failure_ratio: 1");
    deploy(tolerant);
    cli.manager().breakImage("web:2");
    cli.write("stack.yml", tolerant.replace("web:1", "web:2"));

    assertThat(cli.skep("apply", "-f", "stack.yml", "--wait").err()).contains("rolled back");
    awaitTasks("web:1", "web:1");
  }

  @Test
  void dependentServiceWaitsForTheEndOfATimedCanary() throws IOException {
    String stack =
        STACK.replace("traffic: 20%", "replicas: 2, duration: 50ms")
            + "  job: {image: 'web:1', depends_on: [web], deploy: {update_config: {monitor: 10ms}}}\n";
    deploy(stack);
    apply(stack, "web:2");
    waitUntil(() -> assertThat(ErrorRatePlanner.isRequested(service())).isTrue());
    assertThat(tasks("shop_job")).containsExactly("web:1");

    report(GOOD);

    awaitTasks("web:2", "web:2");
    assertThat(tasks("shop_job")).as("while the update can still fail").containsExactly("web:1");
    report(GOOD);
    waitUntil(() -> assertThat(tasks("shop_job")).containsExactly("web:2"));
  }

  @Test
  void errorRateFailsAnUpdateWithoutACanary() throws IOException {
    String stack = STACK.replace(", canary: {traffic: 20%}", "");
    deploy(stack);
    apply(stack, "web:2");
    awaitTasks("web:2", "web:2");

    report(BAD);

    awaitTasks("web:1", "web:1");
  }

  @Test
  void settingsSurviveUpdatesAndAppearInDiffAndExport() throws IOException {
    cli.write("stack.yml", STACK);
    assertThat(cli.skep("diff", "-f", "stack.yml").out())
        .containsPattern("x-skep.rollout.max_error_rate.*0.02")
        .containsPattern("x-skep.rollout.canary.traffic.*20");
    cli.runOk("apply", "-f", "stack.yml");
    cli.runOk("service", "update", "--detach", "--label-add", "a=b", WEB);

    ServiceSpec spec = state().spec(service().id()).orElseThrow();
    assertThat(spec.rollout())
        .isEqualTo(new RolloutSpec(0.02, new RolloutSpec.Canary(1, 20, null)));
    assertThat(
            ServiceCodec.read(ServiceCodec.write(spec), spec, InvalidFieldListener.THROW).rollout())
        .isEqualTo(spec.rollout());
    assertThat(cli.runOk("get", "stack", "shop", "-o", "yaml")).contains("max_error_rate");
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          2%,           | 0,                                      | 9  | above 0% and at most 100%
          2%,           | 5,                                      | 9  | such as 1% or 0.01
          2%,           | high,                                   | 9  | such as 1% or 0.01
          20%           | 100%                                    | 9  | from 1% to 99%
          20%           | 0.2                                     | 9  | whole percentage
          traffic: 20%  | replicas: 11                            | 9  | between 1 and 10
          traffic: 20%  | duration: 0s                            | 9  | omit it to wait
          rollback}     | continue}                               | 6  | use 'rollback' or 'pause'
          replicas: 2   | mode: global                            | 9  | only to replicated services
          tls: none     | redirect: 'https://a.test'              | 9  | add one to x-skep.routes
          image: web:1  | image: web:1\\n    volumes: [data:/d]    | 10 | pinned volume
          x-skep:       | x-skep:\\n      singleton: true          | 10 | remove 'canary' or 'singleton'
          image: web:1  | image: web:1\\n    ports: [{target: 1, mode: host}] | 10 | host-mode port
          """)
  void invalidSettingsAreRejectedWithTheirLine(String from, String to, int line, String message)
      throws IOException {
    cli.write("stack.yml", STACK.replace(from, to.replace("\\n", "\n")));

    CliFixture.CliResult result = cli.skep("validate", "-f", "stack.yml");

    assertThat(result.code()).isNotZero();
    assertThat(result.out() + result.err()).contains("stack.yml:" + line + ":", message);
  }

  private void reportUnready(Task task, StatusCause cause) {
    cli.manager()
        .commit(
            new Mutation.ReportTask(
                task.id(), task.node(), task.status().withMessage("not ready").withCause(cause)));
  }

  @Test
  void unreadyCanaryReceivesNoRequestsAndIsRolledBackAtItsTimeout() throws IOException {
    startCanary(STACK);
    Task canary = running(state(), WEB).stream().filter(Task::canary).findFirst().orElseThrow();
    List<Task> replicas = running(state(), WEB).stream().filter(task -> !task.canary()).toList();

    reportUnready(canary, StatusCause.NOT_READY);
    waitUntil(() ->
        assertThat(
                state().waitReason(service().id()).filter(it -> it.has(ReasonCode.CANARY_STARTING)))
            .isPresent());
    assertThat(backendStates()).doesNotContain(CANARY).filteredOn(SERVING::equals).hasSize(2);

    reportUnready(canary, StatusCause.READINESS_TIMED_OUT);
    awaitTasks("web:1", "web:1");
    assertThat(running(state(), WEB).stream().map(Task::id))
        .hasSameElementsAs(replicas.stream().map(Task::id).toList());
  }

  @Test
  void waitSucceedsOnlyWhileAllReplicasAreReady() throws IOException {
    deploy(STACK);
    Task task = running(state(), WEB).getFirst();

    reportUnready(task, StatusCause.NOT_READY);
    waitUntil(() -> assertThat(cli.runOk("service", "ls")).contains("1/2"));
    CliFixture.CliResult result = cli.skep("apply", "-f", "stack.yml", "--wait", "--timeout", "2s");
    assertThat(result.code()).isNotZero();
    assertThat(result.out() + result.err()).contains("not ready");

    cli.manager().commit(new Mutation.ReportTask(task.id(), task.node(), task.status()));
    waitUntil(() -> assertThat(cli.runOk("service", "ls")).contains("2/2"));
    cli.runOk("apply", "-f", "stack.yml", "--wait");
  }
}
