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
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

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

  private void assertImported(ClusterState state) throws Exception {
    StoreSettings defaults =
        TestManager.settings(
            SELF, directory, new TestAuthority().manager(SELF.toString()), Map.of());
    StoreSettings settings =
        defaults.withRaft(
            defaults
                .raft()
                .withElectionTimeout(Duration.ofMillis(40))
                .withHeartbeatInterval(Duration.ofMillis(20)));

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
