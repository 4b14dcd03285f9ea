package dev.skep.server.e2e.chaos;

import static dev.skep.server.e2e.chaos.ChaosCluster.await;
import static dev.skep.server.e2e.chaos.ChaosCluster.docker;
import static dev.skep.server.e2e.chaos.ChaosCluster.retryLater;

import dev.skep.server.e2e.chaos.Event.JournalSnapshot;
import dev.skep.server.e2e.chaos.Event.Restore;
import dev.skep.server.e2e.chaos.Event.Snapshot;
import dev.skep.testbed.Host;
import dev.skep.testbed.process.ExecResult;
import java.time.Instant;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.function.BiFunction;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.json.JsonMapper;

/** Restores the snapshots of the ledger and the journal, and records the results. */
record Backups(ChaosCluster cluster, Recorder recorder, String postgresImage) {
  /** The prefix of the volumes into which snapshots are restored for a test. */
  static final String SCRATCH = "scratch-";

  private static final Set<String> FINAL_PHASES = Set.of("succeeded", "failed");

  /** The number of attempts to restore a snapshot. A busy machine can fail one. */
  private static final int MAX_ATTEMPTS = 3;

  /** Runs a command that may restore the ledger's volume, and waits for the outcome. */
  ExecResult restore(Restore.Consent consent, String... command) {
    Instant start = Instant.now();
    ExecResult result = cluster.operate(command);
    // The restore continues if the command times out or loses its connection.
    List<JsonNode> restores = new ArrayList<>();
    await(
        "the restore to end",
        () -> {
          Optional<JsonNode> backup =
              cluster.getFromAny("/backups/" + Workload.BACKUP + "?fresh=true");
          restores.clear();
          backup.stream()
              .flatMap(view -> view.path("restores").valueStream())
              .filter(each -> each.path("volume").asString().equals(Workload.VOLUME))
              .filter(each -> Instant.parse(each.path("startedAt").asString()).isAfter(start))
              .forEach(restores::add);
          return (backup.isPresent()
                  && restores.stream()
                      .allMatch(each -> FINAL_PHASES.contains(each.path("phase").asString())))
              || retryLater();
        });
    Instant end = Instant.now();
    for (JsonNode restore : restores) {
      if (restore.path("phase").asString().equals("succeeded")) {
        String id = restore.path("snapshot").asString();
        Instant time =
            Objects.requireNonNull(
                listComplete(Workload.VOLUME).get(id),
                "restored snapshot " + id + " is not listed as complete");
        recorder.add(new Restore(start, end, time, consent));
        recorder.note("restored snapshot %s of %s".formatted(id, Timeline.time(time)));
      }
    }
    return result;
  }

  /** Restores each complete snapshot that has not been tested yet, and reads its content. */
  void testNewSnapshots() {
    try (ExecutorService thread = Executors.newSingleThreadExecutor()) {
      CompletableFuture<Void> journal = CompletableFuture.runAsync(this::testJournal, thread);
      testLedger();
      journal.join();
    }
  }

  private void testLedger() {
    Map<String, Instant> snapshots = listComplete(Workload.VOLUME);
    recorder.history().all(Snapshot.class).forEach(tested -> snapshots.remove(tested.id()));
    snapshots.forEach((id, time) ->
        read(Workload.VOLUME, id, time, this::queryLedger)
            .ifPresent(result -> {
              Optional<Rows> rows = Rows.parse(result.stdout());
              recorder.add(
                  new Snapshot(time, id, rows, rows.isPresent() ? "" : result.stderr().strip()));
            }));
  }

  private void testJournal() {
    Map<String, Instant> snapshots = listComplete(Journal.VOLUME);
    recorder.history().all(JournalSnapshot.class).forEach(tested -> snapshots.remove(tested.id()));
    snapshots.forEach((id, time) ->
        read(Journal.VOLUME, id, time, Journal::readFile)
            .ifPresent(result -> {
              Optional<Set<String>> entries =
                  result.succeeded()
                      ? Optional.of(Set.copyOf(Journal.parse(result.stdout())))
                      : Optional.empty();
              recorder.add(new JournalSnapshot(time, id, entries, result.stderr().strip()));
            }));
  }

  /**
   * Restores a snapshot into a scratch volume, and runs a command that reads it.
   *
   * @return the result of the reader or of the failed restore, or empty if the retention policy has
   *     removed the snapshot
   */
  private Optional<ExecResult> read(
      String volume, String id, Instant time, BiFunction<Host, String, ExecResult> reader) {
    Host host = cluster.bed().host(1);
    String scratch = SCRATCH + id;
    ExecResult result;
    int attempts = 0;
    do {
      result =
          cluster.skep(
              host,
              "volume",
              "restore",
              "--from",
              volume,
              "--snapshot",
              id,
              "--node",
              host.name(),
              scratch);
      if (!result.succeeded() && !listComplete(volume).containsKey(id)) {
        return Optional.empty();
      }
    } while (!result.succeeded() && ++attempts < MAX_ATTEMPTS);
    if (result.succeeded()) {
      result = reader.apply(host, scratch);
      cluster.skep(host, "volume", "rm", scratch);
    }
    recorder.note("tested snapshot %s of %s at %s".formatted(id, volume, Timeline.time(time)));
    return Optional.of(result);
  }

  private ExecResult queryLedger(Host host, String volume) {
    return docker(
        host,
        "run",
        "--rm",
        "--network=none",
        "--user=nobody",
        "--entrypoint=sh",
        "--volume=" + volume + ":/data",
        postgresImage,
        "-c",
        "echo \"$0\" | postgres --single -F -D /data/main postgres",
        Rows.QUERY);
  }

  /** Returns the time of each snapshot of a volume that is listed as complete, by its ID. */
  private Map<String, Instant> listComplete(String volume) {
    Map<String, Instant> snapshots = new LinkedHashMap<>();
    await(
        "the list of snapshots",
        () -> {
          ExecResult listed = cluster.skep("backup", "snapshots", "-o", "json", Workload.BACKUP);
          if (!listed.succeeded()) {
            recorder.note("cannot list the snapshots: " + listed.stderr());
            return retryLater();
          }
          for (JsonNode each : JsonMapper.shared().readTree(listed.stdout())) {
            if (each.path("complete").asBoolean(false)
                && each.path("target").asString().equals(volume)) {
              snapshots.put(
                  each.path("id").asString(), Instant.parse(each.path("time").asString()));
            }
          }
          return true;
        });
    return snapshots;
  }
}
