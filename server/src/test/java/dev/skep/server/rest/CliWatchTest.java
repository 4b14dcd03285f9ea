package dev.skep.server.rest;

import static java.util.Objects.requireNonNull;
import static org.assertj.core.api.Assertions.assertThat;

import dev.skep.api.Id;
import dev.skep.api.model.Event;
import dev.skep.api.model.EventReason;
import dev.skep.api.model.Network;
import dev.skep.api.model.ReasonCode;
import dev.skep.api.model.ServiceSpec;
import dev.skep.api.model.Stack;
import dev.skep.api.model.Task;
import dev.skep.api.state.ClusterState;
import dev.skep.api.state.EventHistory;
import dev.skep.api.state.FeatureLevel;
import dev.skep.api.state.Mutation;
import dev.skep.api.state.Samples;
import dev.skep.api.value.Kind;
import dev.skep.api.value.TaskState;
import dev.skep.api.wire.json.JsonReader;
import dev.skep.api.wire.json.RecordMapper;
import dev.skep.api.wire.rest.WatchEntry;
import dev.skep.cli.client.DaemonClient;
import dev.skep.cli.client.EventStream;
import dev.skep.cli.command.RootCommand;
import dev.skep.cli.command.base.Invocation;
import dev.skep.server.InProcessCli;
import dev.skep.server.http.UnixListener;
import dev.skep.server.ops.view.StackViews;
import io.vertx.core.Vertx;
import io.vertx.core.VertxOptions;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.PrintStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.function.Predicate;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Tests {@code skep watch} against the real API, admission and controllers, in virtual time. */
@Timeout(120)
class CliWatchTest {
  private static final String STACK =
      """
      services:
        api:
          image: ${IMAGE}
          deploy: {replicas: 3, restart_policy: {delay: 1s}}
        web:
          image: ${IMAGE}
          deploy: {replicas: 3, restart_policy: {delay: 1s}}
      """;

  /** The message of the event at which the output is closed, which ends the watch. */
  private static final String END = "end of test";

  private static final Duration STEP = Duration.ofMillis(200);

  @TempDir private Path files;
  private final Vertx vertx = Vertx.vertx(new VertxOptions().setEventLoopPoolSize(1));
  private final InMemoryManager manager = new InMemoryManager();
  private final WatchOutput out = new WatchOutput();
  private final ByteArrayOutputStream err = new ByteArrayOutputStream();
  private Map<String, String> environment = Map.of();
  private boolean terminal;
  private String start = "";

  @BeforeEach
  void start() throws IOException {
    NativeApi api = new NativeApi(vertx, manager.operations(vertx));
    UnixListener.listen(vertx, files.resolve("skep.sock"), api.router()).await();
    Files.writeString(files.resolve("stack.yml"), STACK);
    assertThat(skep("swarm init --advertise-addr 10.0.0.1")).as(text(err)).isZero();
    start = manager.store().state().revision().toString();
  }

  @AfterEach
  void stop() {
    vertx.close().await();
    manager.close();
  }

  @ParameterizedTest
  @CsvSource({
    "broken:1, FAILED, TaskFailed",
    "web:1, FAILED, TaskFailed",
    "web:1, COMPLETE, TaskExited"
  })
  void twoCrashLoopsPrintAtMostThirtyLinesInOneHundredSeconds(
      String image, TaskState exit, String reason) {
    deploy("shop", image);
    run(Duration.ofSeconds(100), () -> terminateRunningTasks(exit));
    markEnd("shop_web");

    List<String> lines = watch("--after " + start);
    assertThat(lines).hasSizeLessThanOrEqualTo(30);
    for (String service : List.of("shop_api", "shop_web")) {
      assertThat(lines)
          .anyMatch(
              line -> line.matches(".* warning +task " + service + ".*" + reason + " x\\d\\d+ .*"));
    }
    assertThat(watch("--all --after " + start))
        .hasSizeGreaterThan(200)
        .noneMatch(line -> line.matches(".* updated +[^:]*"));
    assertThat(dashboardCounts()).hasSizeLessThanOrEqualTo(40).anyMatch(count -> count >= 10);

    assertThat(skep("describe service shop_web")).isZero();
    assertThat(text(out).lines().filter(line -> line.contains(reason)))
        .singleElement()
        .asString()
        .containsPattern("Warning .* " + reason + " x\\d\\d+ ");
  }

  @Test
  void singleFailureShowsItsErrorAndTheRecovery() {
    deploy("shop", "web:1");
    start = manager.store().state().revision().toString();
    terminate(manager.store().state().tasks().findFirst().orElseThrow(), TaskState.FAILED);
    runUntil(state -> state.tasks().filter(task -> task.state() == TaskState.RUNNING).count() == 6);
    markEnd("shop_web");

    assertThat(watch("shop --after " + start))
        .satisfiesExactly(
            line -> assertThat(line).contains("warning", "TaskFailed", "on node node-", "exit (1)"),
            line -> assertThat(line).contains("TaskReplaced"),
            line -> assertThat(line).contains(": running on node-"));
  }

  @Test
  void filtersPastAndLiveEventsByObjectAndType() {
    deploy("shop", InMemoryManager.BROKEN_IMAGE);
    deploy("blog", InMemoryManager.BROKEN_IMAGE);
    markEnd("shop_web");

    for (String from : List.of("--since 1h", "--after " + start)) {
      assertThat(watch("shop " + from))
          .allMatch(line -> line.contains(" shop"))
          .anyMatch(line -> line.contains("StackApplied"))
          .anyMatch(line -> line.contains("shop_api"));
      assertThat(watch("service/shop_web --warnings " + from))
          .isNotEmpty()
          .allMatch(line -> line.matches(".* warning +task shop_web.*"));
    }
    assertThat(watch("shop_web --warnings --since 1h -o json"))
        .singleElement()
        .asString()
        .containsPattern("\"count\":([3-9]|\\d\\d+),\"warning\":true");
  }

  @Test
  void jsonOutputHasReasonCodesAndActors() throws IOException {
    Files.writeString(
        files.resolve("stack.yml"),
        "services: {web: {image: web, deploy: {placement: {constraints: [node.labels.a==b]}}}}");
    assertThat(skep("apply -f stack.yml -s shop")).as(text(err)).isZero();
    runUntil(state -> state.events().anyMatch(event -> event.reason().equals("NoSuitableNode")));
    markEnd("shop_web");

    List<WatchEntry> entries =
        watch("--all -o json --after " + start).stream()
            .map(line -> RecordMapper.read(JsonReader.read(line), WatchEntry.class))
            .toList();

    assertThat(entries)
        .filteredOn(entry -> entry.summary().equals("StackApplied"))
        .singleElement()
        .satisfies(entry -> {
          assertThat(entry.actor()).isNotEmpty().isNotEqualTo(entry.source());
          assertThat(entry.reason()).startsWith(entry.actor() + ": ");
        });
    assertThat(entries)
        .filteredOn(entry -> entry.detail() != null)
        .allMatch(entry -> requireNonNull(entry.detail()).has(ReasonCode.CONSTRAINT_MISMATCH))
        .extracting(entry -> entry.op() + " " + requireNonNull(entry.detail()).code())
        .containsExactlyInAnyOrder("event TasksPending", "waiting NoSuitableNode");
    for (String command : List.of("service ps shop_web -o json", "get services -o json")) {
      assertThat(skep(command)).as(text(err)).isZero();
      assertThat(text(out)).contains("waitReason", "ConstraintMismatch", "\"constraint\"");
    }
  }

  @Test
  void sinceOmitsOlderEvents() {
    deploy("shop", "web:1");
    manager.skipTime(Duration.ofHours(2));
    markEnd("shop_web");
    assertThat(watch("shop --since " + Instant.now().plus(Duration.ofHours(1)))).isEmpty();
  }

  @Test
  void nodeWatchShowsOnlyTheTasksOfThatNode() {
    deploy("shop", "web:1");
    manager.commit(
        new Mutation.EmitEvent(
            Event.of(
                "test", Kind.NODE, InMemoryManager.OTHER, "node-2", EventReason.NODE_DOWN, END)));
    assertThat(watch("node-2 --after " + start))
        .isNotEmpty()
        .allMatch(line -> line.endsWith("running on node-2"));
  }

  @Test
  void removedStackCanStillBeWatched() {
    deploy("shop", "web:1");
    markEnd("shop_web");
    assertThat(skep("stack rm shop")).isZero();
    runUntil(state -> state.stackByName("shop").isEmpty());
    assertThat(watch("shop --since 1h")).anyMatch(line -> line.contains("StackApplied"));
  }

  @Test
  void stackThatConsistsOnlyOfLabelsCanBeWatched() {
    ServiceSpec spec =
        Samples.spec("shop_web", 1).withLabels(Map.of(Stack.NAMESPACE_LABEL, "shop"));
    manager.commit(Samples.create(spec).toArray(Mutation[]::new));
    runUntil(state -> state.tasks().findAny().isPresent());
    markEnd("shop_web");
    assertThat(watch("shop --since 1h")).anyMatch(line -> line.contains("ScaledUp"));
  }

  @Test
  void objectOfAnyManifestKindCanBeWatched() {
    deploy("shop", "web:1");
    Network network = manager.store().state().networkByName("shop_default").orElseThrow();
    manager.commit(
        new Mutation.EmitEvent(Event.of("test", network, EventReason.NO_SUITABLE_NODE, END)));

    assertThat(watch("network/shop_default --after " + start))
        .singleElement()
        .asString()
        .contains("network shop_default: NetworkAllocated");
  }

  @Test
  void everyKindWithEventsCanBeWatched() {
    for (Kind kind : Kind.withEvents().toList()) {
      assertThat(skep("watch " + kind.argumentName() + "/missing")).isEqualTo(1);
      assertThat(text(err)).contains("missing").doesNotContain("/missing");
    }
    for (Kind kind : List.of(Kind.VOLUME, Kind.TOKEN, Kind.DECRYPTION_KEY, Kind.SET)) {
      Id id = Samples.id(kind.name());
      manager.commit(
          new Mutation.EmitEvent(
              Event.of("test", kind, id, "data", EventReason.SCALED_UP, kind.name())
                  .withReason("Created")),
          new Mutation.EmitEvent(
              Event.of("test", kind, id, "data", EventReason.SCALED_UP, END)
                  .withReason("Removed")));

      assertThat(watch(kind.argumentName() + "/data --after " + start))
          .singleElement()
          .asString()
          .contains(kind.name());
    }
  }

  @Test
  void taskWatchOmitsTheOtherTasksOfTheService() {
    deploy("shop", "web:1");
    Task task = ServiceRoutes.task(manager.store().state(), "shop_web.2");
    manager.commit(
        new Mutation.EmitEvent(
            Event.of("test", Kind.TASK, task.id(), "shop_web.2", EventReason.TASK_FAILED, END)));

    assertThat(watch("task/shop_web.2 --all --after " + start))
        .isNotEmpty()
        .allMatch(line -> line.contains("shop_web.2"));
  }

  @Test
  void unknownNameGetsASuggestion() {
    deploy("shop", "web:1");
    assertThat(skep("watch shpo")).isEqualTo(1);
    assertThat(text(err)).contains("no such stack, service or node: shpo; did you mean 'shop'?");
    assertThat(skep("watch web")).isEqualTo(1);
    assertThat(text(err)).contains("did you mean 'shop_web'?");
    assertThat(skep("watch job/web")).isEqualTo(1);
    assertThat(text(err)).contains("unknown kind in 'job/web'", "service");
  }

  @Test
  void colorIsUsedOnlyOnTerminalsWithoutNoColor() {
    deploy("shop", InMemoryManager.BROKEN_IMAGE);
    markEnd("shop_web");
    assertThat(watch("--since 1h")).noneMatch(line -> line.contains("\u001b"));
    terminal = true;
    assertThat(watch("--since 1h")).anyMatch(line -> line.contains("\u001b[31mwarning"));
    environment = Map.of("NO_COLOR", "1");
    assertThat(watch("--since 1h")).noneMatch(line -> line.contains("\u001b"));
  }

  @Test
  void filteredStreamReportsRevisionsWithoutMatches() {
    deploy("shop", "web:1");
    try (EventStream stream = events("/watch?warnings=true&after=" + start)) {
      EventStream.Event event = stream.next().orElseThrow();
      assertThat(event.event()).isEqualTo("progress");
      assertThat(Long.parseLong(event.id())).isEqualTo(Long.parseLong(start) + 1);
    }
  }

  @Test
  void eventsOfARemovedStackOutliveRoutineEvents() {
    manager.commit(new Mutation.RaiseFeatureLevel(FeatureLevel.EVENT_ARCHIVE));
    deploy("shop", "web:1");
    deploy("other", "web:1");
    var web = manager.store().state().serviceByName("shop_web").orElseThrow();
    Task task = manager.store().state().tasksOfService(web.id()).findFirst().orElseThrow();
    assertThat(pastEvents("shop_web --reason TaskAssigned")).hasSize(3);
    terminate(task, TaskState.FAILED);
    for (int i = 0; i < 2 * EventHistory.MAX_PER_OWNER; i++) {
      manager.commit(new Mutation.EmitEvent(Event.of("test", web, EventReason.SCALED_UP, "")));
    }
    assertThat(skep("stack rm shop")).as(text(err)).isZero();
    runUntil(state -> state.service(web.id()).isEmpty());
    assertThat(pastEvents("shop --reason StackApplied,TaskFailed --reason StackRemoved"))
        .extracting(WatchEntry::summary)
        .containsExactly("StackApplied", "TaskFailed", "StackRemoved");
    for (String target : List.of("shop_web", "service/" + web.id(), "task/" + task.id())) {
      assertThat(pastEvents(target + " --reason TaskFailed")).as(target).hasSize(1);
    }
  }

  @Test
  void eventsFindsRepeatsThatContinueAfterThePeriod() {
    manager.commit(new Mutation.RaiseFeatureLevel(FeatureLevel.EVENT_ARCHIVE));
    String message = "a \"b\"\n\u001bü";
    Event event =
        Event.of(
            "test", Kind.VOLUME, Samples.id("v"), "data", EventReason.VOLUME_MOVE_FAILED, message);
    run(Duration.ofSeconds(2), () -> manager.commit(new Mutation.EmitEvent(event)));
    Instant during = pastEvents("volume/data").getFirst().at().minusSeconds(1);
    assertThat(pastEvents("volume/data --since %s --until %s".formatted(during, during)))
        .extracting(WatchEntry::reason)
        .containsExactly(message);
    assertThat(pastEvents("volume/data --until " + during.minusSeconds(60))).isEmpty();
    assertThat(skep("events volume/data")).isZero();
    assertThat(text(out)).contains("VolumeMoveFailed x10", " since ");
  }

  @Test
  void eventsIncludesEarlierObjectsOfTheSameName() {
    for (String id : List.of("first", "second")) {
      manager.commit(
          new Mutation.EmitEvent(
              Event.of(
                  "test", Kind.SECRET, Samples.id(id), "key", EventReason.SECRET_REMOVED, "")));
    }
    assertThat(pastEvents("secret/key")).hasSize(2);
  }

  @Test
  void eventsRejectsFiltersThatCannotMatch() {
    assertThat(skep("events --reason taskfaild")).isNotZero();
    assertThat(text(err)).contains("did you mean 'TaskFailed'?");
    assertThat(skep("events --since 1h --until 2h")).isEqualTo(2);
    assertThat(text(err)).contains("--until 2h is before --since 1h");
  }

  private List<WatchEntry> pastEvents(String arguments) {
    int status = skep("events -o json " + arguments);
    assertThat(status).as(text(err)).isZero();
    return RecordMapper.readAll(JsonReader.read(text(out)), WatchEntry.class);
  }

  private void deploy(String stack, String image) {
    environment = Map.of("IMAGE", image);
    assertThat(skep("apply -f stack.yml -s " + stack)).as(text(err)).isZero();
    runUntil(state -> StackViews.tasks(state, stack).filter(Task::wasAttempted).count() >= 6);
  }

  private void runUntil(Predicate<ClusterState> condition) {
    for (int steps = 0; !condition.test(manager.store().state()); steps++) {
      assertThat(steps).as("steps until the condition holds").isLessThan(10_000);
      manager.skipTime(STEP);
    }
  }

  /** Advances the virtual time in small steps, and runs an action after each step. */
  private void run(Duration duration, Runnable action) {
    for (long i = 0; i < duration.dividedBy(STEP); i++) {
      manager.skipTime(STEP);
      action.run();
    }
  }

  private void terminateRunningTasks(TaskState exit) {
    manager
        .store()
        .state()
        .tasks()
        .filter(task -> task.state() == TaskState.RUNNING)
        .forEach(task -> terminate(task, exit));
  }

  private void terminate(Task task, TaskState exit) {
    String error = exit == TaskState.FAILED ? "task: non-zero exit (1)" : "";
    Task.Status status = task.status().withState(exit).withError(error);
    manager.commit(new Mutation.ReportTask(task.id(), task.node(), status));
  }

  private void markEnd(String name) {
    var service = manager.store().state().serviceByName(name).orElseThrow();
    manager.commit(
        new Mutation.EmitEvent(Event.of("test", service, EventReason.NO_SUITABLE_NODE, END)));
  }

  /** Returns the count of each event that the dashboard's stream contains. */
  private List<Long> dashboardCounts() {
    List<Long> counts = new ArrayList<>();
    try (EventStream stream = events("/watch?objects=true&after=" + start)) {
      EventStream.Event event = stream.next().orElseThrow();
      for (; !event.data().toString().contains(END); event = stream.next().orElseThrow()) {
        if (event.event().equals("change")) {
          counts.add(event.data().at("count").number());
        }
      }
    }
    return counts;
  }

  private EventStream events(String path) {
    return new DaemonClient(files.resolve("skep.sock")).events(path);
  }

  private List<String> watch(String arguments) {
    skep("watch " + arguments);
    assertThat(text(err)).startsWith("Error: cannot write to standard output");
    // A repeat moves a past event behind the end marker, so later lines count too.
    return text(out).lines().filter(line -> !line.contains(END)).toList();
  }

  /** Output that is searched only once for {@link #END}, although the CLI checks it per line. */
  private static final class WatchOutput extends ByteArrayOutputStream {
    private int searchFrom;

    synchronized boolean hasEnded() {
      if (new String(buf, searchFrom, count - searchFrom, StandardCharsets.UTF_8).contains(END)) {
        return true;
      }
      searchFrom = Math.max(0, count - END.length());
      return false;
    }

    @Override
    public synchronized void reset() {
      super.reset();
      searchFrom = 0;
    }
  }

  private int skep(String command) {
    out.reset();
    err.reset();
    PrintStream closedAtEnd =
        new PrintStream(out, false, StandardCharsets.UTF_8) {
          @Override
          public boolean checkError() {
            return command.startsWith("watch") && CliWatchTest.this.out.hasEnded();
          }
        };
    return RootCommand.run(
        new Invocation(
            InputStream.nullInputStream(),
            closedAtEnd,
            new PrintStream(err, false, StandardCharsets.UTF_8),
            terminal,
            environment,
            files,
            InstantSource.system(),
            Thread::sleep,
            _ -> () -> {}),
        InProcessCli.detached((command + " --socket=" + files.resolve("skep.sock")).split(" ")));
  }

  private static String text(ByteArrayOutputStream stream) {
    return stream.toString(StandardCharsets.UTF_8);
  }
}
