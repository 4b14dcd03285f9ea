package dev.skep.agent.proxy;

import static dev.skep.agent.proxy.ProxyFixtures.SERVICE;
import static dev.skep.agent.proxy.ProxyFixtures.task;
import static dev.skep.api.wire.agent.NodeNetworks.Backend.State.SERVING;
import static org.assertj.core.api.Assertions.assertThat;

import dev.skep.agent.proxy.WorkerProcessStats.ServerStats;
import dev.skep.api.wire.agent.NodeNetworks;
import dev.skep.api.wire.agent.NodeNetworks.Backend;
import dev.skep.api.wire.rest.UpdateCountsView;
import dev.skep.api.wire.rest.UpdateCountsView.Responses;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;

/** Task 1 has the accepted release, task 2 a failed one, and task 3 the next. */
class UpdateMeterTest {
  private static final Responses GOOD = new Responses(100, 0);
  private static final Responses BAD = new Responses(40, 40);

  private final NodeNetworks.Service service =
      ProxyFixtures.ingress(SERVING, SERVING, SERVING)
          .services()
          .getFirst()
          .withRoutedPorts(List.of(80));
  private final Backend accepted = service.tasks().get(0);
  private final Backend failed = service.tasks().get(1);
  private final Backend next = service.tasks().get(2).withUpdated(true);
  private final UpdateMeter meter = new UpdateMeter();

  private void set(long rollout, Backend... tasks) {
    meter.setServices(
        List.of(
            service
                .withTasks(List.of(tasks))
                .withUpdate(rollout == 0 ? null : new NodeNetworks.WatchedUpdate(rollout, 0))));
  }

  private void respond(int task, Responses responses) {
    ServerStats stats = new ServerStats(true, 0, 1, responses, 0, 0, responses.requests());
    BackendName name = new BackendName("route", SERVICE, 80, BackendName.Transport.H1);
    var backend =
        new WorkerProcessStats.BackendStats(Map.of(task(task), stats), RouteCounts.ZERO, 0);
    meter.record(null, new WorkerProcessStats(Map.of(name, backend)));
  }

  private UpdateCountsView.Update counts() {
    return meter.counts(_ -> 5).getFirst();
  }

  @Test
  void errorsDuringARollbackAreNoBaselineForTheNextUpdate() {
    set(0, accepted, failed);
    respond(1, GOOD);
    respond(2, BAD);
    set(0, accepted);

    set(7, accepted, next);

    assertThat(counts().earlier()).isEqualTo(GOOD);
    assertThat(counts().pending()).isEqualTo(5);
  }

  @Test
  void rejectedTasksThatStillRunAreNoBaseline() {
    set(0, failed);
    respond(2, BAD);

    set(7, failed.withRejected(true), next);
    respond(2, BAD);
    respond(3, BAD);

    assertThat(counts().earlier().plus(counts().concurrent())).isEqualTo(Responses.NONE);
    assertThat(counts().updated()).isEqualTo(BAD);
  }

  @Test
  void firstSampleAfterARestartRestoresTheCounts() {
    set(7, accepted, next);
    respond(1, GOOD);
    respond(3, BAD);

    assertThat(counts().updated()).isEqualTo(BAD);
    assertThat(counts().earlier()).isEqualTo(GOOD);
  }
}
