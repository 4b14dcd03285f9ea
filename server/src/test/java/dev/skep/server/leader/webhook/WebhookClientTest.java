package dev.skep.server.leader.webhook;

import static org.assertj.core.api.Assertions.assertThat;

import com.sun.net.httpserver.HttpServer;
import dev.skep.server.httpclient.HttpProxySettings;
import io.vertx.core.Vertx;
import java.io.IOException;
import java.io.OutputStream;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.URI;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class WebhookClientTest {
  private final Vertx vertx = Vertx.vertx();
  private final WebhookClient client = new WebhookClient(vertx, HttpProxySettings.NONE);
  private final HttpServer receiver;
  private final String address;

  WebhookClientTest() throws IOException {
    receiver = HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0);
    receiver.start();
    address = "http://127.0.0.1:" + receiver.getAddress().getPort();
  }

  @AfterEach
  void stop() {
    client.close();
    vertx.close().toCompletionStage().toCompletableFuture().join();
    receiver.stop(0);
  }

  private DeliveryResult send(String path) throws Exception {
    return sendTo(address + path);
  }

  private DeliveryResult sendTo(String url) throws Exception {
    return client
        .send(new WebhookMessage(address, URI.create(url), Map.of(), "{}", ""))
        .toCompletableFuture()
        .get(60, TimeUnit.SECONDS);
  }

  @Test
  void doesNotFollowRedirectAndOmitsPathFromErrors() throws Exception {
    AtomicInteger followed = new AtomicInteger();
    receiver.createContext(
        "/secret",
        request -> {
          request.getResponseHeaders().add("Location", address + "/other");
          request.sendResponseHeaders(302, -1);
          request.close();
        });
    receiver.createContext(
        "/other",
        request -> {
          followed.incrementAndGet();
          request.sendResponseHeaders(200, -1);
          request.close();
        });
    assertThat(send("/secret"))
        .isEqualTo(
            new DeliveryResult.Failed(
                address
                    + " responded with status 302; redirects are not followed, so update the URL"));
    assertThat(followed).hasValue(0);
    receiver.stop(0);
    assertThat(send("/secret").toString()).contains(address).doesNotContain("secret");
  }

  @ParameterizedTest
  @CsvSource({
    "204, Delivered",
    "400, Rejected",
    "413, Rejected",
    "422, Rejected",
    "404, Failed",
    "410, Failed",
    "429, Failed",
    "500, Failed"
  })
  void classifiesResultByStatusCode(int status, String result) throws Exception {
    receiver.createContext(
        "/",
        request -> {
          request.sendResponseHeaders(status, -1);
          request.close();
        });
    assertThat(send("/").getClass().getSimpleName()).isEqualTo(result);
  }

  @Test
  void invalidUrlIsReportedAsFailure() throws Exception {
    assertThat(sendTo("http://127.0.0.1:80800/secret"))
        .isInstanceOfSatisfying(
            DeliveryResult.Failed.class,
            failed -> assertThat(failed.problem()).doesNotContain("secret"));
  }

  @Test
  void reportsDeliveryWhenSuccessResponseBodyNeverEnds() throws Exception {
    receiver.createContext(
        "/",
        request -> {
          request.sendResponseHeaders(200, 0);
          try (OutputStream body = request.getResponseBody()) {
            while (true) {
              body.write(new byte[10_000]);
            }
          } catch (IOException e) {
            // The client closed the connection.
          }
        });
    assertThat(send("/")).isEqualTo(new DeliveryResult.Delivered());
  }
}
