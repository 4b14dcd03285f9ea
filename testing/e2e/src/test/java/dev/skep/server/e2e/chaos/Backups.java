package dev.skep.server.e2e.chaos;

import static dev.skep.server.e2e.chaos.ChaosCluster.await;
import static dev.skep.server.e2e.chaos.ChaosCluster.docker;
import static dev.skep.server.e2e.chaos.ChaosCluster.retryLater;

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
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.json.JsonMapper;

/** Restores the ledger's snapshots, and records the results. */
record Backups(ChaosCluster cluster, Recorder recorder, String postgresImage) {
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
                listComplete().get(id), "restored snapshot " + id + " is not listed as complete");
        recorder.add(new Restore(start, end, time, consent));
        recorder.note("restored snapshot %s of %s".formatted(id, Timeline.time(time)));
      }
    }
    return result;
  }

  /** Restores each complete snapshot that has not been tested yet, and reads its database. */
  void testNewSnapshots() {
    Map<String, Instant> snapshots = listComplete();
    recorder.history().all(Snapshot.class).forEach(tested -> snapshots.remove(tested.id()));
    snapshots.forEach(this::test);
  }

  private void test(String id, Instant time) {
    Host host = cluster.bed().host(1);
    String scratch = "scratch-" + id;
    ExecResult result;
    int attempts = 0;
    do {
      result =
          cluster.skep(
              host,
              "volume",
              "restore",
              "--from",
              Workload.VOLUME,
              "--snapshot",
              id,
              "--node",
              host.name(),
              scratch);
      if (!result.succeeded() && !listComplete().containsKey(id)) {
        return; // The retention policy has removed it.
      }
    } while (!result.succeeded() && ++attempts < MAX_ATTEMPTS);
    if (result.succeeded()) {
      result =
          docker(
              host,
              "run",
              "--rm",
              "--network=none",
              "--user=nobody",
              "--entrypoint=sh",
              "--volume=" + scratch + ":/data",
              postgresImage,
              "-c",
              "echo \"$0\" | postgres --single -F -D /data/main postgres",
              Rows.QUERY);
      cluster.skep(host, "volume", "rm", scratch);
    }
    Optional<Rows> rows = Rows.parse(result.stdout());
    recorder.add(new Snapshot(time, id, rows, rows.isPresent() ? "" : result.stderr().strip()));
    recorder.note("tested snapshot %s of %s".formatted(id, Timeline.time(time)));
  }

  /** Returns the time of each snapshot of the ledger that is listed as complete, by its ID. */
  private Map<String, Instant> listComplete() {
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
                && each.path("target").asString().equals(Workload.VOLUME)) {
              snapshots.put(
                  each.path("id").asString(), Instant.parse(each.path("time").asString()));
            }
          }
          return true;
        });
    return snapshots;
  }
}
