package dev.skep.store.atomix;

import dev.skep.api.Id;
import dev.skep.api.state.Samples;
import dev.skep.api.store.Leadership;
import dev.skep.api.store.Store;
import dev.skep.api.store.StoreContract;
import dev.skep.store.atomix.log.RaftSettings;
import dev.skep.store.atomix.raft.StartMode;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.io.TempDir;

/** Runs the store contract tests against a single-manager cluster. */
class AtomixStoreTest extends StoreContract {
  private static final Id SELF = Samples.id("self");
  @TempDir Path directory;
  private AtomixStore store;

  @BeforeEach
  void open() throws Exception {
    StoreSettings settings =
        TestManager.settings(
            SELF, directory, new TestAuthority().manager(SELF.toString()), Map.of());
    RaftSettings singleNodeSettings =
        settings
            .raft()
            .withElectionTimeout(Duration.ofMillis(40))
            .withHeartbeatInterval(Duration.ofMillis(20));
    store =
        TestManager.open(
            settings.withRaft(singleNodeSettings), new TestManager.RecordingListener());
    store.start(new StartMode.Bootstrap(Set.of(SELF.toString())));
    CountDownLatch elected = new CountDownLatch(1);
    try (AutoCloseable _ = store.leadership().listen(view -> countDownIfLeader(view, elected))) {
      if (!elected.await(20, TimeUnit.SECONDS)) {
        throw new AssertionError("the only manager did not become the leader");
      }
    }
  }

  private static void countDownIfLeader(Leadership.View view, CountDownLatch elected) {
    if (view.isSelf()) {
      elected.countDown();
    }
  }

  @AfterEach
  void close() {
    store.close();
  }

  @Override
  protected Store store() {
    return store;
  }
}
