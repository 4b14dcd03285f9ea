package dev.skep.server.leader.webhook;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.skep.api.Bytes;
import dev.skep.api.Id;
import dev.skep.api.model.Event;
import dev.skep.api.model.Metadata;
import dev.skep.api.model.Notification;
import dev.skep.api.model.Secret;
import dev.skep.api.state.ClusterState;
import dev.skep.api.state.Mutation;
import dev.skep.api.state.Samples;
import dev.skep.api.store.StoreException;
import dev.skep.api.value.Kind;
import dev.skep.api.value.PayloadVersion;
import dev.skep.server.httpclient.HttpProxySettings;
import dev.skep.server.leader.runtime.LeaderTask;
import dev.skep.server.leader.runtime.TestLeader;
import io.vertx.core.Vertx;
import java.time.Duration;
import java.time.InstantSource;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CopyOnWriteArrayList;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Tests when the leader requests a heartbeat URL. The tests call the steps directly. */
class HeartbeatTaskTest {
  private static final Id ID = Samples.id("monitor");
  private static final Duration INTERVAL = Duration.ofMinutes(1);

  private final TestLeader leader = new TestLeader();
  private final Vertx vertx = Vertx.vertx();
  private final List<String> requests = new CopyOnWriteArrayList<>();
  private volatile int status = 200;
  private long nanos;
  private final HeartbeatTask task =
      new HeartbeatTask(vertx, HttpProxySettings.NONE, InstantSource.system(), () -> nanos);
  private final LeaderTask.Activity sender = task.start(ID, TestLeader.contextOf(leader.access()));

  @BeforeEach
  void createNotification() {
    int port =
        vertx
            .createHttpServer()
            .requestHandler(request -> {
              requests.add(
                  request.method()
                      + " "
                      + request.uri()
                      + " "
                      + request.headers().getAll("Authorization"));
              request.response().setStatusCode(status).end(request.uri());
            })
            .listen(0, "127.0.0.1")
            .await()
            .actualPort();
    PayloadVersion token =
        leader.access().stage("test", Bytes.utf8("hunter2")).toCompletableFuture().join();
    Notification.Spec spec =
        DeliveryStateTest.spec("http://127.0.0.1:1/")
            .withHeaders(Map.of("Authorization", "for the webhook"))
            .withHeartbeat(
                new Notification.Heartbeat(
                    "http://127.0.0.1:" + port + "/{{secret:token}}", INTERVAL, ""));
    leader.commit(
        new Mutation.Put(
            new Secret(Metadata.of(Samples.id("token"), "token", Map.of()), List.of(token), "")),
        new Mutation.Put(new Notification(Metadata.of(ID, "monitor", Map.of()), spec, 0, "")));
  }

  @AfterEach
  void stop() {
    leader.close();
    task.close();
    vertx.close().await();
  }

  private Notification stored() {
    return (Notification) leader.state().resource(Kind.NOTIFICATION, ID).orElseThrow();
  }

  /** Sends one heartbeat, advances the clock to the next one, and returns the delay. */
  private Duration beat() throws InterruptedException {
    sender.step();
    Duration delay = sender.step().delay();
    nanos += delay.toNanos();
    return delay;
  }

  @Test
  void sendsOneRequestPerIntervalWithoutWritesOrWebhookHeaders() throws InterruptedException {
    ClusterState before = leader.state();

    assertThat(List.of(beat(), beat())).containsOnly(INTERVAL);

    assertThat(requests).containsExactly("GET /hunter2 []", "GET /hunter2 []");
    assertThat(leader.state()).isSameAs(before);
  }

  @Test
  void isolatedLeaderSendsNothingUntilItHasAQuorum() throws InterruptedException {
    leader.setQuorum(false);
    assertThatThrownBy(sender::step).isInstanceOf(StoreException.class);
    assertThat(requests).isEmpty();

    leader.setQuorum(true);
    beat();
    assertThat(requests).hasSize(1);
  }

  @Test
  void deposedLeaderSendsNothingBeforeItNoticesTheElection() {
    leader.startTerm(Samples.id("other"));

    assertThatThrownBy(sender::step).isInstanceOf(StoreException.class);
    assertThat(requests).isEmpty();
  }

  @Test
  void retriesEarlyAndReportsRepeatedFailuresWithoutTheSecret() throws InterruptedException {
    status = 404;
    assertThat(List.of(beat(), beat()))
        .containsExactly(Duration.ofSeconds(1), Duration.ofSeconds(2));
    assertThat(stored().heartbeatProblem()).isEmpty();
    beat();
    beat();
    assertThat(stored().heartbeatProblem()).endsWith("status 404").doesNotContain("hunter2");
    assertThat(leader.state().events().map(Event::reason)).containsOnlyOnce("NotificationFailed");

    status = 200;
    beat();
    assertThat(stored().heartbeatProblem()).isEmpty();
  }
}
