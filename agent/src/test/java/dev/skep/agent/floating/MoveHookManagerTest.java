package dev.skep.agent.floating;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.skep.agent.floating.MoveHooks.Input;
import dev.skep.agent.floating.MoveHooks.Status;
import dev.skep.agent.runtime.ContainerRunner.Exit;
import dev.skep.agent.runtime.ContainerRunner.NodeEnvironmentSource;
import dev.skep.agent.runtime.ContainerRunner.Request;
import dev.skep.agent.runtime.MoveHookHost;
import dev.skep.agent.runtime.RegistryCredentials;
import dev.skep.agent.runtime.RuntimeFailure;
import dev.skep.api.Bytes;
import dev.skep.api.Id;
import dev.skep.api.model.FloatingAddressStatus.HookState;
import dev.skep.api.value.PushedImage;
import dev.skep.api.wire.agent.AssignedHook;
import java.io.IOException;
import java.net.InetAddress;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Base64;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.BooleanSupplier;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class MoveHookManagerTest implements MoveHookHost {
  private static final Id ID = new Id(1, 1);
  private static final String TOKEN = "open sesame";
  private static final Exit OK = new Exit(0, "", "");

  private final Path directory;
  private final AtomicLong nanos = new AtomicLong();
  private final Set<String> images = ConcurrentHashMap.newKeySet();
  private final Set<String> collectable = ConcurrentHashMap.newKeySet();
  private final List<Request> runs = new CopyOnWriteArrayList<>();
  private volatile CompletableFuture<Exit> container = CompletableFuture.completedFuture(OK);
  private volatile boolean registryUp = true;
  private MoveHookManager hooks;
  private boolean holding = true;
  private boolean hasLeader = true;
  private Set<Id> unreachable = Set.of();
  private long version = 1;
  private Map<String, String> environment = Map.of("SKEP_ADDRESS", "");

  MoveHookManagerTest(@TempDir Path directory) {
    this.directory = directory;
    this.hooks = start();
  }

  @AfterEach
  void close() {
    hooks.close();
  }

  @Test
  void candidatePullsInAdvanceAndRunsOnlyAsTheHolder() {
    holding = false;
    assign("tool:1", TOKEN, "");
    assertThat(status().problem()).asString().contains("waiting for its image");
    awaitStatus(it -> it.problem() == null);
    assertThat(runs).isEmpty();
    assertThat(collectable).containsExactly("tool:1");

    registryUp = false;
    holding = true;
    assertThat(finishRun(OK)).isEqualTo(new Status(HookState.SUCCEEDED, null, null));
    assertThat(runs.getFirst().environment())
        .isEqualTo(
            Map.of(
                "TOKEN",
                TOKEN,
                "SKEP_ADDRESS",
                "",
                "SKEP_NODE_IPV4",
                "10.0.0.1",
                "SKEP_NODE_IPV6",
                "fd00::1"));
  }

  @Test
  void pushedImageComesFromTheLeader() {
    registryUp = false;
    assign(new PushedImage("tool", "amd64", "a".repeat(64)).toString(), TOKEN, "");
    assertThat(finishRun(OK).state()).isEqualTo(HookState.SUCCEEDED);
  }

  @Test
  void failureHidesSecretsAndRemainsUntilARetrySucceeds() {
    assign("tool:1", TOKEN, "");
    String basic = Base64.getEncoder().encodeToString(Bytes.utf8("ann:" + TOKEN).toArray());
    Status failed = finishRun(new Exit(22, "noise ".repeat(999) + TOKEN, basic + " was rejected"));
    assertThat(failed.failure())
        .asString()
        .contains("exit code 22", "was rejected")
        .doesNotContain("sesame", basic.substring(8, 16));

    nanos.addAndGet(Duration.ofSeconds(1).toNanos());
    awaitRun();
    assertThat(status()).isEqualTo(failed);
    assertThat(finishRun(new Exit(Exit.TIMED_OUT, "", "")).failure())
        .asString()
        .endsWith("timed out after 60 s");
    nanos.addAndGet(Duration.ofSeconds(2).toNanos());
    assertThat(finishRun(OK).state()).isEqualTo(HookState.SUCCEEDED);
  }

  @Test
  void failureHidesTheValuesOfTheManifestAndEscapedSecrets() {
    environment = Map.of("PASSWORD", "swordfish", "TTL", "30", "SKEP_NODE_NAME", "worker-one");
    assign("tool:1", "/a/b/c/d", "");

    assertThat(
            finishRun(new Exit(1, "worker-one 30 swordfish", "%2fa%2fb%2fc%2fd \\/a\\/b\\/c\\/d"))
                .failure())
        .asString()
        .containsPattern("worker-one 30 \\(hidden\\)\\s\\(hidden\\) \\(hidden\\)$");
  }

  @Test
  void newHolderWhoseHookKeepsFailingYieldsForLongerEachTime() {
    holding = false;
    assign("tool:1", TOKEN, "");
    status();
    for (int minutes : List.of(4, 5, 7)) {
      holding = true;
      assertThat(failRuns(2).problem()).isNull();
      assertThat(failRuns(1).problem()).asString().contains("exit code " + runs.size());

      holding = false;
      nanos.addAndGet(Duration.ofMinutes(minutes).toNanos() - 1);
      assertThat(status().problem()).isNotNull();
      nanos.incrementAndGet();
      assertThat(status().problem()).isNull();
    }
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void nodeWhoseHookFailedDuringAPartitionIsSuitableAfterIt(boolean majority) {
    holding = false;
    hasLeader = majority;
    unreachable = majority ? Set.of(new Id(2, 2)) : Set.of();
    assign("tool:1", TOKEN, "");
    status();
    holding = true;
    assertThat(failRuns(3).problem()).isNotNull();

    holding = false;
    hasLeader = true;
    unreachable = Set.of();
    assertThat(status().problem()).isNull();
  }

  @Test
  void restartedHolderDoesNotYieldWhileTheApiIsDown() {
    assign("tool:1", TOKEN, "");
    finishRun(OK);
    hooks.close();
    hooks = start();

    assertThat(failRuns(3).problem()).isNull();
  }

  @Test
  void newHolderRepeatsAFailedPullImmediately() {
    holding = false;
    registryUp = false;
    assign("tool:1", TOKEN, "");
    awaitStatus(it -> String.valueOf(it.problem()).contains("pull failed"));

    registryUp = true;
    holding = true;
    assertThat(finishRun(OK).state()).isEqualTo(HookState.SUCCEEDED);
  }

  @Test
  void holderThatReceivesTrafficDoesNotYieldForFailedRepeats() {
    holding = false;
    assign("tool:1", TOKEN, "");
    status();
    holding = true;
    finishRun(OK);

    assertThat(failRuns(3).problem()).isNull();
  }

  private Status failRuns(int count) {
    for (int i = 0; i < count; i++) {
      nanos.addAndGet(Duration.ofSeconds(5).toNanos());
      finishRun(new Exit(runs.size() + 1, "", ""));
    }
    return status();
  }

  @Test
  void losingTheAddressKillsTheHookAndDiscardsItsResult() {
    assign("tool:1", TOKEN, "");
    awaitRun();
    holding = false;
    assertThat(awaitStatus(_ -> container.isDone()).state()).isEqualTo(HookState.NONE);

    holding = true;
    assertThat(awaitRun().state()).isEqualTo(HookState.PENDING);
    hooks.apply(Map.of());
    assertThat(container).succeedsWithin(Duration.ofSeconds(10));
  }

  @Test
  void newVersionIsPendingUntilItsOwnHookHasRun() {
    assign("tool:1", TOKEN, "");
    finishRun(OK);
    version++;
    assertThat(status().state()).isEqualTo(HookState.PENDING);

    assign("tool:2", "rotated", "");
    assertThat(status()).isEqualTo(new Status(HookState.PENDING, null, null));
    finishRun(OK);
    assertThat(runs.getLast().environment()).containsEntry("TOKEN", "rotated");
  }

  @Test
  void restartedDaemonRunsTheHookWithoutAManagerAndKeepsTheAddress() {
    assign("tool:1", TOKEN, "");
    awaitRun();
    hooks.close();
    assertThat(container).isDone();

    hasLeader = false;
    hooks = start();
    assertThat(status().problem()).isNull();
    finishRun(OK);
    assertThat(runs).hasSize(2).containsOnly(runs.getFirst());

    hooks.assign(List.of());
    assertThat(directory).isEmptyDirectory();
  }

  @Test
  void containerOfACrashedDaemonIsKilled() {
    assign("tool:1", TOKEN, "");
    container = new CompletableFuture<>();
    holding = false;
    hooks = start();
    awaitStatus(_ -> container.isDone());
  }

  @Test
  void nodeWithoutAReadableHookOrAManagerIsUnsuitable() throws IOException {
    Files.writeString(file(), "corrupt");
    hooks = start();
    holding = false;
    status();
    holding = true;
    assertThat(status().problem()).isNull();
    hasLeader = false;
    assertThat(status().problem()).asString().contains("waiting for a manager");
  }

  @Test
  void prunedImageMakesAHolderUnsuitableOnlyAfterItLosesTheAddress() {
    assign("tool:1", TOKEN, "");
    finishRun(OK);
    images.clear();
    registryUp = false;
    nanos.addAndGet(Duration.ofMinutes(1).toNanos());
    assertThat(awaitStatus(it -> it.state() == HookState.FAILED).problem()).isNull();

    holding = false;
    assertThat(status().problem()).asString().contains("pull failed");
    registryUp = true;
    nanos.addAndGet(Duration.ofMinutes(1).toNanos());
    awaitStatus(it -> it.problem() == null);
  }

  @Test
  void hookWithAMissingSecretDoesNotRun() {
    assign("tool:1", "", "no secret");
    assertThat(awaitStatus(_ -> !images.isEmpty()).failure()).asString().endsWith("no secret");
    assign("tool:1", TOKEN, "");
    finishRun(OK);
    assertThat(runs).hasSize(1);
  }

  private MoveHookManager start() {
    return new MoveHookManager(
        new HookExecutor(this, images::add, collectable::add, () -> false, Map::of), nanos::get);
  }

  private void assign(String image, String token, String error) {
    hooks.assign(
        List.of(
            new AssignedHook(
                ID,
                version,
                image,
                List.of("move"),
                environment,
                Map.of("TOKEN", token),
                List.of(new AssignedHook.Login(Bytes.utf8("login"), "the login")),
                Duration.ofMinutes(1),
                error)));
  }

  private Status status() {
    List<InetAddress> own =
        Stream.of("10.0.0.1", "10.0.0.2", "fd00::1").map(InetAddress::ofLiteral).toList();
    Input input = new Input(version, holding, hasLeader, unreachable, own);
    return Objects.requireNonNull(hooks.apply(Map.of(ID, input)).get(ID));
  }

  private Status awaitStatus(Predicate<Status> condition) {
    return await()
        .pollInSameThread()
        .pollInterval(Duration.ofMillis(2))
        .until(this::status, condition);
  }

  private Status awaitRun() {
    return awaitStatus(_ -> !container.isDone());
  }

  private Status finishRun(Exit exit) {
    Status before = awaitRun();
    container.complete(exit);
    return awaitStatus(it -> !it.equals(before));
  }

  @Override
  public Path file() {
    return directory.resolve("hooks");
  }

  @Override
  public void prepareTmpfs() {}

  @Override
  public boolean hasImage(String image) {
    return images.contains(image);
  }

  @Override
  public void pull(String image, List<RegistryCredentials> credentials, BooleanSupplier diskFull)
      throws RuntimeFailure {
    if (!registryUp || credentials.isEmpty()) {
      throw new RuntimeFailure.Rejected("pull failed");
    }
    images.add(image);
  }

  /** Ignores interrupts, like a command that ignores SIGINT. */
  @Override
  public Exit run(Request request, NodeEnvironmentSource defaults) {
    runs.add(request);
    container = new CompletableFuture<>();
    return container.join();
  }

  /** The command succeeds at the last moment. */
  @Override
  public void kill(String name) {
    container.complete(OK);
  }
}
