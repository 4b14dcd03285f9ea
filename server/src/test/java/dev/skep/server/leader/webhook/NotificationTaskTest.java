package dev.skep.server.leader.webhook;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.sun.net.httpserver.HttpExchange;
import com.sun.net.httpserver.HttpServer;
import dev.skep.api.Bytes;
import dev.skep.api.model.Event;
import dev.skep.api.model.EventReason;
import dev.skep.api.model.Metadata;
import dev.skep.api.model.Notification;
import dev.skep.api.model.Secret;
import dev.skep.api.state.FeatureLevel;
import dev.skep.api.state.Mutation;
import dev.skep.api.state.Samples;
import dev.skep.api.state.Transaction;
import dev.skep.api.value.Kind;
import dev.skep.api.value.PayloadVersion;
import dev.skep.server.cluster.store.ClusterAccess;
import dev.skep.server.httpclient.HttpProxySettings;
import dev.skep.server.leader.runtime.TestLeader;
import dev.skep.testbed.ReservedPorts;
import io.vertx.core.Vertx;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.List;
import java.util.Map;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Tests webhook delivery from the store to a receiver on the loopback address. */
class NotificationTaskTest {
  private static final String KEY = "0123456789abcdef";

  private record Received(String event, String signature, String timestamp, String body) {}

  private final TestLeader leader = new TestLeader();
  private final ClusterAccess access = leader.access();
  private final Vertx vertx = Vertx.vertx();
  private final BlockingQueue<Received> received = new LinkedBlockingQueue<>();

  /** The number of upcoming requests that the webhook receiver responds to with an error. */
  private final AtomicInteger failuresRemaining = new AtomicInteger();

  /**
   * The fake clock advances by an hour on every read, so the tests never wait for a retry delay.
   */
  private final AtomicLong hours = new AtomicLong();

  private volatile InstantSource clock =
      () -> Instant.EPOCH.plus(Duration.ofHours(hours.incrementAndGet()));
  private final NotificationTask task =
      new NotificationTask(vertx, HttpProxySettings.NONE, () -> clock.instant());
  private final HttpServer receiver;

  NotificationTaskTest() throws IOException {
    receiver = HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0);
    receiver.createContext("/hook", this::receive);
  }

  private void receive(HttpExchange request) throws IOException {
    try (request) {
      String body = new String(request.getRequestBody().readAllBytes(), StandardCharsets.UTF_8);
      boolean unreadable = body.contains("unreadable");
      boolean accepted =
          !unreadable && failuresRemaining.getAndUpdate(left -> Math.max(0, left - 1)) == 0;
      if (accepted) {
        received.add(
            new Received(
                request.getRequestHeaders().getFirst("Skep-Event"),
                request.getRequestHeaders().getFirst("Skep-Signature"),
                request.getRequestHeaders().getFirst("Skep-Timestamp"),
                body));
      }
      request.sendResponseHeaders(accepted ? 204 : unreadable ? 400 : 500, -1);
    }
  }

  @BeforeEach
  void start() {
    receiver.start();
    leader.run(task);
  }

  @AfterEach
  void stop() {
    leader.close();
    task.close();
    vertx.close().toCompletionStage().toCompletableFuture().join();
    receiver.stop(0);
  }

  private void emitEvent(String message) {
    leader.commit(
        new Mutation.EmitEvent(
            Event.of("test", Kind.SERVICE, Samples.id("web"), "web", EventReason.SCALED_UP, message)
                .withReason("Tested")));
  }

  private void createNotification(String name, String url, String key) {
    Notification.Spec spec = DeliveryStateTest.spec(url).withSigningKey(key);
    Metadata meta = Metadata.of(Samples.id(name), name, Map.of());
    leader.commit(new Mutation.Put(new Notification(meta, spec, 0, "")));
  }

  private String hookUrl() {
    return "http://127.0.0.1:" + receiver.getAddress().getPort() + "/hook";
  }

  private Received next() throws InterruptedException {
    Received next = received.poll(60, TimeUnit.SECONDS);
    assertThat(next).as("a message within a minute").isNotNull();
    return next;
  }

  @Test
  void deliversSignedEventsInOrderAndRetriesAfterError() throws Exception {
    PayloadVersion key =
        access
            .stage("test", Bytes.utf8(KEY + "\n"))
            .toCompletableFuture()
            .get(60, TimeUnit.SECONDS);
    leader.commit(
        new Mutation.Put(
            new Secret(Metadata.of(Samples.id("key"), "key", Map.of()), List.of(key), "")));
    failuresRemaining.set(1);
    createNotification("chat", hookUrl(), "key");
    emitEvent("one");
    emitEvent("two");
    emitEvent("three");
    for (String message : List.of("one", "two", "three")) {
      Received next = next();
      assertThat(next.body()).isEqualTo("{\"text\":\"" + message + "\"}");
      Notification.Spec same =
          DeliveryStateTest.spec(hookUrl()).withBody(next.body()).withSigningKey("key");
      assertThat(next.signature())
          .isEqualTo(
              WebhookMessage.of(
                      same,
                      leader.state().events().findFirst().orElseThrow(),
                      _ -> Bytes.utf8(KEY),
                      Instant.ofEpochSecond(Long.parseLong(next.timestamp())))
                  .headers()
                  .get("Skep-Signature"));
    }
  }

  @Test
  void skipsAndReportsPermanentlyRejectedEvent() throws Exception {
    createNotification("chat", hookUrl(), "");
    emitEvent("unreadable");
    emitEvent("two");
    assertThat(next().body()).contains("two");
    assertThat(next().body()).contains("responded with status 400; skipped event 1");
  }

  @Test
  void newLeaderResumesWithoutLosingEvents() throws Exception {
    createNotification("chat", hookUrl(), "");
    emitEvent("one");
    assertThat(next().event()).isEqualTo("1");
    leader.depose();
    // A step that has already begun could still send the next event.
    await().atMost(Duration.ofMinutes(1)).until(() -> leader.metric("active") == 0);
    emitEvent("two");
    emitEvent("three");
    leader.elect();
    Received next = next();
    while (next.event().equals("1")) {
      next = next();
    }
    assertThat(next.event()).isEqualTo("2");
    assertThat(next().event()).isEqualTo("3");
  }

  @Test
  void retryAndLastCheckpointNeedNoFurtherEvent() throws Exception {
    clock = InstantSource.system();
    failuresRemaining.set(1);
    createNotification("chat", hookUrl(), "");
    emitEvent("one");
    await().atMost(Duration.ofMinutes(1)).until(() -> stored("chat").lastSentEvent() == 1);

    // Skip most of the interval between checkpoints.
    clock = InstantSource.offset(InstantSource.system(), Duration.ofSeconds(4));
    emitEvent("two");

    await().atMost(Duration.ofMinutes(1)).until(() -> stored("chat").lastSentEvent() == 2);
  }

  private Notification stored(String name) {
    return (Notification)
        leader.state().resource(Kind.NOTIFICATION, Samples.id(name)).orElseThrow();
  }

  private String problem(String name) {
    return stored(name).problem();
  }

  private void awaitProblem(String expected) {
    await()
        .atMost(Duration.ofMinutes(1))
        .untilAsserted(() -> assertThat(problem("chat")).contains(expected));
  }

  @Test
  void deliversAllEventsAfterOutageAndHostnameMismatch() throws Exception {
    int port = ReservedPorts.reserve();
    Notification.Spec spec =
        DeliveryStateTest.spec("https://127.0.0.1:" + port + "/hook").withCa(TlsReceiver.ca());
    leader.commit(
        new Mutation.Put(
            new Notification(Metadata.of(Samples.id("chat"), "chat", Map.of()), spec, 0, "")));
    emitEvent("one");
    emitEvent("two");
    awaitProblem("https://127.0.0.1:" + port + " is unreachable");
    try (TlsReceiver other = TlsReceiver.named(port, "hooks.example.com", this::receive)) {
      awaitProblem(other.address() + " " + TlsFailure.HOSTNAME_MISMATCH.description());
      assertThat(received).isEmpty();
    }
    try (TlsReceiver recovered = TlsReceiver.named(port, "127.0.0.1", this::receive)) {
      assertThat(next().body()).as("at %s", recovered.address()).contains("one");
      assertThat(next().body()).contains("two");
      await().atMost(Duration.ofMinutes(1)).until(() -> problem("chat").isEmpty());
    }
  }

  @Test
  void unresponsiveReceiverDoesNotBlockOthers() throws Exception {
    try (ServerSocket unresponsive = new ServerSocket(0, 1, InetAddress.getLoopbackAddress())) {
      createNotification("silent", "http://127.0.0.1:" + unresponsive.getLocalPort() + "/", "");
      emitEvent("one");
      unresponsive.accept().getInputStream().read();
      createNotification("chat", hookUrl(), "");
      assertThat(next().event()).isEqualTo("1");
    }
  }

  @Test
  void alertsAndHeartbeatsRequireFeatureLevelTwo() {
    Notification.Spec events = DeliveryStateTest.spec(hookUrl());
    Metadata meta = Metadata.of(Samples.id("chat"), "chat", Map.of());
    for (Notification.Spec spec :
        List.of(
            events.withAlerts(true),
            events.withHeartbeat(
                new Notification.Heartbeat(hookUrl(), Duration.ofMinutes(1), "")))) {
      Transaction put =
          Transaction.of(meta.id(), List.of(new Mutation.Put(new Notification(meta, spec, 0, ""))));
      assertThat(FeatureLevel.checkTransaction(leader.state(), put).orElseThrow())
          .contains("requires feature level 2", "skep cluster finalize");
    }
  }
}
