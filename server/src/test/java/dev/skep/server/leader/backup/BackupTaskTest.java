package dev.skep.server.leader.backup;

import static org.awaitility.Awaitility.await;

import dev.skep.api.model.JobHistory;
import dev.skep.api.model.ScheduledBackup;
import dev.skep.api.model.ScheduledBackup.Result;
import dev.skep.api.state.Backup;
import dev.skep.api.state.Mutation;
import dev.skep.api.state.Samples;
import dev.skep.server.leader.runtime.TestLeader;
import dev.skep.server.leader.volume.FakeVolumeCaptures;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;

class BackupTaskTest {
  @AutoClose private final TestLeader leader = new TestLeader();

  private ScheduledBackup stored() {
    return leader.state().backups().findFirst().orElseThrow();
  }

  @Test
  void runContinuesAfterThePlannerHasThrown() {
    ScheduledBackup backup = Samples.backup("nightly", "data");
    JobHistory queued = JobHistory.EMPTY.enqueue(null);
    leader.commit(
        new Mutation.Put(Samples.cluster()),
        new Mutation.Put(
            backup
                .withSpec(backup.spec().withRetention(Map.of("last", 1)))
                .withHistory(queued.replace(queued.runs().getFirst().start(Instant.now())))
                // The planner cannot prune after a result that has no snapshot.
                .withResults(List.of(new Result("data", null, true, false, false, "")))));
    leader.run(
        new BackupTask(
            _ -> {
              throw new AssertionError("no node has the volume");
            },
            new FakeVolumeCaptures(_ -> {
              throw new AssertionError("no node has the volume");
            }),
            new BackupTask.Manager(
                TestLeader.SELF,
                InstantSource.system(),
                state -> new Backup(Instant.now(), "", "", state))));
    await().atMost(Duration.ofMinutes(1)).until(() -> leader.metric("failures") > 0);

    leader.commit(new Mutation.Put(stored().withResults(List.of())));

    await().atMost(Duration.ofMinutes(1)).until(() -> stored().hasResult("data"));
  }
}
