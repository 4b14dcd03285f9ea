package dev.skep.store.atomix;

import static org.assertj.core.api.Assertions.assertThat;

import dev.skep.api.Id;
import dev.skep.api.model.Node;
import dev.skep.api.model.Resource;
import dev.skep.api.state.ClusterState;
import dev.skep.api.state.Mutation;
import dev.skep.api.state.Revision;
import dev.skep.api.state.Samples;
import dev.skep.api.state.Snapshot;
import dev.skep.api.value.Kind;
import dev.skep.store.atomix.log.RaftSettings;
import dev.skep.store.atomix.raft.StartMode;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Base64;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.UnaryOperator;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** Tests that a store starts with exactly the state that was imported. */
class StoreImportTest {

  private static final Id SELF = Samples.id("self");
  private static final Revision REVISION = new Revision(1_000_000);

  @TempDir Path directory;

  @Test
  void stateThatSpansSeveralCommandsIsImported() throws Exception {
    assertImported(state(10, 2 * StoreImport.PART_BYTES));
  }

  @Test
  @Tag("slow")
  void stateThatExceedsTheSizeLimitOfACommandIsImported() throws Exception {
    assertImported(state(100_000, RaftSettings.MAX_COMMAND_BYTES * 3 / 2));
  }

  /** The points at which a crash can interrupt a rebuild, with the files that it leaves. */
  enum Crash {
    AFTER_THE_MARKER,
    DURING_THE_IMPORT,
    BETWEEN_THE_RENAMES,
    BEFORE_THE_CLEANUP
  }

  @ParameterizedTest
  @EnumSource
  void forcedStoreIsRebuiltOnceDespiteACrash(Crash crash) throws Exception {
    Path store = directory.resolve("store");
    StoreSettings settings = settings(store);
    ClusterState state = state(3, 0);
    StoreImport.run(settings, state, 40);
    Files.writeString(Files.createDirectories(store.resolve("damaged")).resolve("tail"), "kept");
    UnaryOperator<ClusterState> skip =
        last -> Snapshot.fork(last, new Revision(last.revision().value() + REVISION.value()));
    assertThat(StoreRebuild.isPending(store)).isFalse();

    AtomixStore.forceNewCluster(settings);
    switch (crash) {
      case AFTER_THE_MARKER -> Files.delete(store.resolve("forced-new-cluster"));
      case DURING_THE_IMPORT ->
          StoreImport.run(settings(directory.resolve("store.next")), state(1, 0));
      case BETWEEN_THE_RENAMES, BEFORE_THE_CLEANUP -> {
        Files.move(store, directory.resolve("store.previous"));
        Path next = crash == Crash.BETWEEN_THE_RENAMES ? directory.resolve("store.next") : store;
        StoreImport.run(settings(next), skip.apply(state), 42);
      }
    }
    assertThat(StoreRebuild.isPending(store)).isTrue();
    StoreRebuild.complete(settings, skip);

    assertThat(StoreRebuild.isPending(store)).isFalse();
    assertThat(directory.toFile().list()).containsExactly("store");
    assertThat(store.resolve("damaged/tail")).hasContent("kept");
    StoreImport.Contents rebuilt = StoreImport.read(settings);
    assertThat(rebuilt.term()).isGreaterThan(42);
    assertThat(rebuilt.state().revision().value()).isEqualTo(2 * REVISION.value());
    assertThat(Snapshot.resources(rebuilt.state()).toList())
        .isEqualTo(Snapshot.resources(state).toList());
  }

  /** Returns a state whose nodes have labels that do not compress well. */
  private static ClusterState state(int tasks, int labelBytes) {
    List<Resource> resources = new ArrayList<>(List.of(Samples.cluster()));
    for (Mutation mutation : Samples.create(Samples.spec("web", tasks))) {
      resources.add(((Mutation.Put) mutation).resource());
    }
    for (int slot = 1; slot <= tasks; slot++) {
      resources.add(Samples.task("web", slot));
    }
    Random random = new Random(1);
    byte[] label = new byte[StoreImport.PART_BYTES / 2];
    for (int bytes = 0; bytes < labelBytes; bytes += label.length) {
      random.nextBytes(label);
      Map<String, String> labels = Map.of("value", Base64.getEncoder().encodeToString(label));
      Node node = Samples.node("node" + bytes);
      // A ready node would change when the store starts its term.
      resources.add(
          node.withMeta(node.meta().withLabels(labels)).withStatus(Node.Status.unknown()));
    }
    return Snapshot.fork(
        Snapshot.restore(Snapshot.header(ClusterState.EMPTY), resources), REVISION);
  }

  private static StoreSettings settings(Path directory) throws Exception {
    StoreSettings defaults =
        TestManager.settings(
            SELF, directory, new TestAuthority().manager(SELF.toString()), Map.of());
    return defaults.withRaft(
        defaults
            .raft()
            .withDirectory(directory)
            .withElectionTimeout(Duration.ofMillis(40))
            .withHeartbeatInterval(Duration.ofMillis(20)));
  }

  private void assertImported(ClusterState state) throws Exception {
    StoreSettings settings = settings(directory);

    StoreImport.run(settings, state);

    try (AtomixStore store = TestManager.open(settings, new TestManager.RecordingListener())) {
      store.start(new StartMode.Join(Set.of()));
      CompletableFuture<Void> elected = new CompletableFuture<>();
      store
          .leadership()
          .listen(view -> {
            if (view.isSelf()) {
              elected.complete(null);
            }
          });
      elected.get(2, TimeUnit.MINUTES);
      assertThat(store.state().revision()).isGreaterThan(REVISION);
      assertThat(
              Snapshot.resources(store.state()).toList().equals(Snapshot.resources(state).toList()))
          .as("the resources are equal")
          .isTrue();
      assertThat(store.state().tasksOfService(Samples.id("web")).count())
          .isEqualTo(state.count(Kind.TASK));
    }
  }
}
