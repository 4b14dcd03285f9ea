package dev.skep.store.atomix;

import static dev.skep.store.atomix.ManagerCluster.await;
import static org.assertj.core.api.Assertions.assertThat;

import dev.skep.api.Id;
import dev.skep.api.state.Mutation;
import dev.skep.api.state.Samples;
import dev.skep.api.state.Transaction;
import dev.skep.api.value.ClusterTime;
import dev.skep.store.atomix.raft.StartMode;
import dev.skep.testbed.ReservedPorts;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ForkJoinPool;
import java.util.stream.Collectors;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests that the cluster's time follows a majority of the managers' clocks while they run. */
class ClockCorrectionIT {
  private static final long TIMEOUT_SECONDS = 120;
  private static final Duration ERROR = Duration.ofHours(3);

  @TempDir Path directory;
  private final List<AtomixStore> stores = new ArrayList<>();
  private final Map<Id, InetSocketAddress> addresses = new LinkedHashMap<>();
  private final Set<Id> ahead = ConcurrentHashMap.newKeySet();

  private void start(int managers) throws Exception {
    for (int i = 0; i < managers; i++) {
      addresses.put(
          Samples.id("manager " + i),
          new InetSocketAddress(InetAddress.getLoopbackAddress(), ReservedPorts.reserve()));
    }
    TestAuthority authority = new TestAuthority();
    for (Id id : addresses.keySet()) {
      StoreSettings settings =
          TestManager.settings(
              id, directory.resolve(id.toString()), authority.manager(id.toString()), addresses);
      stores.add(
          AtomixStore.open(
              settings,
              () -> Instant.now().plus(ahead.contains(id) ? ERROR : Duration.ZERO),
              ForkJoinPool.commonPool(),
              new TestManager.RecordingListener()));
    }
    Set<String> members = addresses.keySet().stream().map(Id::toString).collect(Collectors.toSet());
    stores.forEach(store -> store.start(new StartMode.Bootstrap(members)));
  }

  @AfterEach
  void close() {
    stores.forEach(AtomixStore::close);
  }

  private AtomixStore awaitLeaderWithError(Duration error) {
    List<AtomixStore> leaders = new ArrayList<>();
    await(
        "a leader whose time is off by " + error,
        TIMEOUT_SECONDS,
        () ->
            leaders.addAll(
                stores.stream()
                    .filter(store ->
                        store.leadership().view().isSelf()
                            && ClusterTime.agree(
                                store.clock().instant(), Instant.now().plus(error)))
                    .toList()));
    return leaders.getFirst();
  }

  @ParameterizedTest(name = "{0} managers")
  @ValueSource(ints = {1, 3})
  void timeIsCorrectedWhenMajorityOfClocksIsFixed(int managers) throws Exception {
    start(managers);
    awaitLeaderWithError(Duration.ZERO);
    ahead.addAll(addresses.keySet());
    Transaction create =
        Transaction.of(Samples.id("create"), List.of(new Mutation.Put(Samples.node("n"))));
    awaitLeaderWithError(ERROR).commit(create).toCompletableFuture().join();

    addresses.keySet().stream().limit(managers / 2 + 1).forEach(ahead::remove);

    AtomixStore leader = awaitLeaderWithError(Duration.ZERO);
    assertThat(leader.state().node(Samples.id("n")).orElseThrow().meta().createdAt())
        .isBetween(Instant.now().minus(ERROR.dividedBy(2)), leader.clock().instant());
  }
}
