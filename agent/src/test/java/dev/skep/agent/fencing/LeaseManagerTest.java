package dev.skep.agent.fencing;

import static org.assertj.core.api.Assertions.assertThat;

import dev.skep.agent.Tasks;
import dev.skep.agent.fencing.LeaseFile.Content;
import dev.skep.agent.fencing.LeaseFile.Lease;
import dev.skep.api.Id;
import dev.skep.api.model.IsolationPolicy;
import dev.skep.api.wire.agent.AssignedTask;
import dev.skep.api.wire.agent.SessionMessage.LeaseGrant;
import dev.skep.api.wire.agent.SessionMessage.LeaseRequest;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Test;

class LeaseManagerTest {
  private static final Duration LEASE = Duration.ofSeconds(15);
  private static final String CONTAINER = "c0ffee";

  private long now = 1_000_000;
  private String watchdogProblem = "";
  private boolean diskWritable = true;
  private Content written = Content.empty();
  private final AssignedTask singleton = task(1, new IsolationPolicy(null, LEASE));
  private LeaseManager leases = leases();

  private LeaseManager leases() {
    return new LeaseManager(
        () -> now,
        new Watchdog() {
          @Override
          public Content readLeases() {
            return written;
          }

          @Override
          public void writeLeases(Content content) throws IOException {
            if (!diskWritable) {
              throw new IOException("the disk is full");
            }
            written = content;
          }

          @Override
          public String checkHealth() {
            return watchdogProblem;
          }
        });
  }

  private static AssignedTask task(int number, IsolationPolicy isolation) {
    AssignedTask task = Tasks.task(number);
    return task.withSpec(task.spec().withIsolation(isolation));
  }

  private LeaseRequest requestLeases() {
    return leases.pollRequest(true).orElseThrow();
  }

  private List<Id> grant(LeaseRequest request) {
    return leases.onGranted(new LeaseGrant(request.number(), request.tasks()));
  }

  private LeaseStatus status() {
    return leases.status(singleton, CONTAINER);
  }

  @Test
  void singletonWaitsForItsLease() {
    leases.track(singleton, true);
    assertThat(status().holdReason()).contains("waiting for a lease from a manager");
    assertThat(grant(requestLeases())).containsExactly(singleton.id());
    assertThat(status()).isEqualTo(LeaseStatus.unrestricted());
  }

  @Test
  void leaseStartsAtRequestTimeNotGrantTime() {
    leases.track(singleton, false);
    long requestedAt = now;
    LeaseRequest request = requestLeases();
    now += 4_000;
    grant(request);
    status();

    assertThat(written.leases())
        .containsExactly(
            new Lease(singleton.id().toString(), CONTAINER, requestedAt + LEASE.toMillis()));
    now = requestedAt + LEASE.toMillis() - 1;
    assertThat(status().fenceReason()).isEmpty();
    now++;
    assertThat(status().fenceReason()).contains("its 15 s lease expired");
    assertThat(status().killImmediately()).isTrue();
  }

  @Test
  void extendedLeaseSurvivesTheRestartOfTheAgent() {
    leases.track(singleton, true);
    LeaseRequest request = requestLeases();
    leases.onGranted(new LeaseGrant(request.number(), request.tasks(), Duration.ofSeconds(50)));
    status();

    now += 49_999;
    LeaseManager restarted = leases();
    assertThat(restarted.isFenced(singleton)).isFalse();
    now++;
    assertThat(restarted.isFenced(singleton)).isTrue();
  }

  @Test
  void extendedLeasePostponesTheGracefulStop() {
    AssignedTask graceful = task(9, new IsolationPolicy(Duration.ofSeconds(10), LEASE));
    leases.track(graceful, true);
    LeaseRequest request = requestLeases();
    leases.onGranted(new LeaseGrant(request.number(), request.tasks(), Duration.ofSeconds(50)));

    now += 45_000;
    assertThat(leases.isFenced(graceful)).isFalse();
    now++;
    assertThat(leases.status(graceful, CONTAINER).fenceReason()).contains("no manager responded");
  }

  @Test
  void delaysTaskStartUntilLeaseIsPublishedToWatchdog() {
    leases.track(singleton, true);
    grant(requestLeases());
    diskWritable = false;
    assertThat(status().holdReason()).contains("cannot write the lease file");
    diskWritable = true;
    watchdogProblem = "the fencing watchdog is starting";
    assertThat(status().holdReason()).contains("the fencing watchdog is starting");
    watchdogProblem = "";
    assertThat(status().holdReason()).isEmpty();
    assertThat(written.leases()).extracting(Lease::container).containsExactly(CONTAINER);
  }

  @Test
  void delaysTaskStartWhenLeaseIsAboutToExpire() {
    leases.track(singleton, true);
    grant(requestLeases());
    now += LEASE.toMillis() * 3 / 4;
    assertThat(status().holdReason()).contains("waiting for the lease to be renewed");
    assertThat(status().fenceReason()).isEmpty();
  }

  @Test
  void doesNotRequestLeaseWithoutWatchdog() {
    leases.track(singleton, true);
    watchdogProblem = "cannot start the fencing watchdog";
    assertThat(leases.pollRequest(true)).isEmpty();
  }

  @Test
  void leaseExpiresWhenRenewalIsDenied() {
    leases.track(singleton, true);
    grant(requestLeases());
    now += 10_000;
    leases.onGranted(new LeaseGrant(requestLeases().number(), List.of()));
    now += 5_000;
    assertThat(status().fenceReason()).contains("its 15 s lease expired");
  }

  @Test
  void leaseExpiresWhenManagerDoesNotRespond() {
    leases.track(singleton, true);
    grant(requestLeases());
    for (int second = 0; second < LEASE.toSeconds(); second++) {
      assertThat(status().fenceReason()).isEmpty();
      now += 1_000;
      requestLeases();
    }
    assertThat(status().fenceReason()).contains("its 15 s lease expired");
  }

  @Test
  void ignoresGrantFromPreviousSession() {
    leases.track(singleton, true);
    LeaseRequest request = requestLeases();
    leases.onSessionStart();
    assertThat(grant(request)).isEmpty();
    assertThat(status().holdReason()).contains("waiting for a lease from a manager");
  }

  @Test
  void leasesSurviveAgentRestart() {
    leases.track(singleton, true);
    grant(requestLeases());
    status();
    now += 5_000;
    leases = leases();
    assertThat(status()).isEqualTo(LeaseStatus.unrestricted());
    now += 10_000;
    assertThat(status().fenceReason()).contains("lease expired");
  }

  @Test
  void fencesContainerWithoutLease() {
    leases.track(singleton, false);
    assertThat(status().fenceReason()).contains("no manager granted a lease");
  }

  @Test
  void fencesTaskWithStopPolicyAfterDisconnectTimeout() {
    AssignedTask stoppingTask = task(2, new IsolationPolicy(Duration.ofSeconds(30), null));
    now += 3_600_000;
    leases.track(stoppingTask, true);
    now += 30_000;
    assertThat(leases.isFenced(stoppingTask)).as("the task was assigned only 30 s ago").isFalse();
    grant(requestLeases());
    now += 30_000;
    assertThat(leases.isFenced(stoppingTask)).isFalse();
    now++;
    assertThat(leases.status(stoppingTask, CONTAINER))
        .isEqualTo(
            new LeaseStatus(
                "no manager responded for 30 s", "no manager responded for 30 s", false));
  }

  @Test
  void doesNotRequestLeaseForTaskWithKeepPolicy() {
    leases.track(Tasks.task(3), true);
    assertThat(leases.pollRequest(true)).isEmpty();
    assertThat(leases.status(Tasks.task(3), CONTAINER)).isEqualTo(LeaseStatus.unrestricted());
  }

  @Test
  void removingTaskRemovesItsLeaseFromWatchdog() {
    leases.track(singleton, true);
    grant(requestLeases());
    status();
    leases.remove(singleton.id());
    assertThat(written.leases()).isEmpty();
    assertThat(leases.pollRequest(true)).isEmpty();
  }
}
