package dev.skep.server.cluster.membership.manager;

import static org.assertj.core.api.Assertions.assertThat;

import dev.skep.admission.gitsync.GitSourceAdmission;
import dev.skep.api.Bytes;
import dev.skep.api.intent.DesiredGitSource;
import dev.skep.api.model.GitSourceSpec;
import dev.skep.api.model.Metadata;
import dev.skep.api.model.Payload;
import dev.skep.api.state.Mutation;
import dev.skep.api.state.Samples;
import dev.skep.api.util.Futures;
import dev.skep.api.value.Kind;
import dev.skep.api.value.PayloadVersion;
import dev.skep.server.leader.runtime.TestLeader;
import io.vertx.core.Vertx;
import java.net.InetAddress;
import java.net.Socket;
import java.nio.charset.StandardCharsets;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class PushWebhookTest {
  @AutoClose private final TestLeader manager = new TestLeader();
  private final Vertx vertx = Vertx.vertx();

  @AfterEach
  void stop() {
    vertx.close().await();
  }

  private void addSource(String name, String secret) throws InterruptedException {
    GitSourceSpec spec =
        GitSourceSpec.of("https://git.example/" + name + ".git", name).withWebhookSecret(secret);
    DesiredGitSource source = new DesiredGitSource(name, Map.of(), spec);
    TestLeader.contextOf(manager.access())
        .commit(
            "test",
            (state, request) -> GitSourceAdmission.create(state, request, source, Map.of()));
  }

  @ParameterizedTest
  @ValueSource(strings = {"with-secret", "without-secret", "unknown"})
  void timeOfTheRejectionDoesNotRevealWhetherASourceExists(String source) throws Exception {
    PayloadVersion version = Futures.await(manager.access().stage("test", Bytes.utf8("hunter2")));
    Metadata meta = Metadata.of(Samples.id("hook"), "hook", Map.of());
    manager.commit(
        new Mutation.Put(Samples.cluster()),
        new Mutation.Put(Payload.of(Kind.SECRET, meta, version, "")));
    addSource("with-secret", "hook");
    addSource("without-secret", "");
    PushWebhook webhook = new PushWebhook(manager.access());
    CompletableFuture<CompletableFuture<PushWebhook.Response>> received = new CompletableFuture<>();
    int port =
        vertx
            .createHttpServer()
            .requestHandler(
                request -> received.complete(webhook.receive(request).toCompletableFuture()))
            .listen(0, "127.0.0.1")
            .await()
            .actualPort();

    try (Socket client = new Socket(InetAddress.getLoopbackAddress(), port)) {
      String head =
          "POST %s HTTP/1.1\r\nHost: skep\r\nX-Gitlab-Token:\r\nContent-Length: 2\r\n\r\n"
              .formatted(PushWebhook.PATH + source);
      client.getOutputStream().write(head.getBytes(StandardCharsets.UTF_8));
      CompletableFuture<PushWebhook.Response> response = received.get(1, TimeUnit.MINUTES);
      assertThat(response).as("the response before the body").isNotDone();

      client.getOutputStream().write("{}".getBytes(StandardCharsets.UTF_8));
      assertThat(response.get(1, TimeUnit.MINUTES).status()).isEqualTo(401);
    }
  }
}
