package dev.skep.store.atomix;

import static org.assertj.core.api.Assertions.assertThat;

import dev.skep.api.Id;
import dev.skep.api.state.Samples;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests which errors users receive, and how quickly, when the disks of some managers are full. */
class FullDisksIT {
  private static final long TIMEOUT_SECONDS = 60;

  /** Maximum time that a user should have to wait to find out whether a change was applied. */
  private static final Duration MAX_LATENCY = Duration.ofSeconds(5);

  @TempDir Path directory;
  private int transactions;

  /** A response from the store and its latency. */
  private record TimedResponse(String message, Duration latency) {
    boolean reportsFullDiskOf(ManagerProcess manager) {
      return message.startsWith("error NoQuorum")
          && message.contains("manager " + name(manager) + ": only ")
          && message.contains("MiB are available on the disk that holds " + manager.directory());
    }
  }

  private static String name(ManagerProcess manager) {
    return manager.directory().getFileName().toString();
  }

  /** Reads the latest state and then commits a change, as {@code skep} does. */
  private CompletableFuture<TimedResponse> change(ManagerProcess manager) {
    long start = System.nanoTime();
    Id transaction = Samples.id("transaction " + ++transactions);
    String key = "key" + transactions;
    return manager
        .send("latest")
        .thenCompose(response ->
            response.startsWith("error")
                ? CompletableFuture.completedFuture(response)
                : manager.send("put " + transaction + " " + key + " x"))
        .thenApply(
            response -> new TimedResponse(response, Duration.ofNanos(System.nanoTime() - start)));
  }

  /** Applies a change through every manager concurrently. */
  private Map<ManagerProcess, TimedResponse> changeThroughEach(ManagerCluster cluster) {
    Map<ManagerProcess, CompletableFuture<TimedResponse>> pending = new LinkedHashMap<>();
    cluster.all().forEach(manager -> pending.put(manager, change(manager)));
    Map<ManagerProcess, TimedResponse> responses = new LinkedHashMap<>();
    pending.forEach((manager, response) ->
        responses.put(manager, response.orTimeout(TIMEOUT_SECONDS, TimeUnit.SECONDS).join()));
    responses.forEach((manager, response) ->
        System.out.printf(
            "  through %s after %d ms: %s%n",
            name(manager), response.latency().toMillis(), response.message()));
    return responses;
  }

  private static boolean isExpectedResponse(
      ManagerProcess manager,
      TimedResponse response,
      ManagerCluster cluster,
      List<ManagerProcess> full) {
    boolean shouldSucceed = !full.contains(manager) && full.size() <= cluster.all().size() / 2;
    return response.latency().compareTo(MAX_LATENCY) < 0
        && (shouldSucceed
            ? response.message().startsWith("ok")
            : full.stream().anyMatch(response::reportsFullDiskOf));
  }

  private void assertResponsesWhileFull(ManagerCluster cluster, List<ManagerProcess> full) {
    List<String> names = full.stream().map(FullDisksIT::name).sorted().toList();
    System.out.println("full disks: " + names);
    full.forEach(manager -> SmallDisks.fill(manager.directory()));
    // A store that waited for free space would not respond for a minute. The measured latency is
    // printed.
    assertThat(changeThroughEach(cluster).values())
        .allSatisfy(result -> assertThat(result.latency()).isLessThan(MAX_LATENCY.multipliedBy(4)));
    ManagerCluster.await(
        "timely responses",
        TIMEOUT_SECONDS,
        () ->
            changeThroughEach(cluster).entrySet().stream()
                .allMatch(result ->
                    isExpectedResponse(result.getKey(), result.getValue(), cluster, full)));
    for (ManagerProcess manager : cluster.all()) {
      ManagerCluster.await(
          "every manager to report the alarms",
          TIMEOUT_SECONDS,
          () -> {
            String alarms = manager.call("alarms");
            return names.stream().allMatch(alarms::contains);
          });
    }
    long start = System.nanoTime();
    full.forEach(manager -> SmallDisks.free(manager.directory()));
    ManagerCluster.await(
        "all managers to accept writes",
        TIMEOUT_SECONDS,
        () ->
            changeThroughEach(cluster).values().stream()
                .allMatch(result -> result.message().startsWith("ok")));
    System.out.printf("recovered after %d ms%n", (System.nanoTime() - start) / 1_000_000);
  }

  @Test
  void errorIdentifiesFullDiskWithinSeconds() throws Exception {
    try (SmallDisks disks = new SmallDisks(directory, 3);
        ManagerCluster cluster =
            new ManagerCluster(directory, 3, disks.mountPoints(), SmallDisks.JVM_OPTIONS)) {
      ManagerCluster.await(
          "the cluster to accept writes",
          TIMEOUT_SECONDS,
          () -> change(cluster.leader()).join().message().startsWith("ok"));
      assertResponsesWhileFull(cluster, List.of(followers(cluster).getFirst()));
      assertResponsesWhileFull(cluster, List.of(cluster.leader()));
      assertResponsesWhileFull(cluster, followers(cluster));
    }
  }

  private static List<ManagerProcess> followers(ManagerCluster cluster) {
    ManagerProcess leader = cluster.leader();
    List<ManagerProcess> followers = new ArrayList<>(cluster.all());
    followers.remove(leader);
    return followers;
  }
}
