package dev.skep.server.leader.webhook;

import com.sun.net.httpserver.HttpExchange;
import com.sun.net.httpserver.HttpServer;
import dev.skep.server.httpclient.HttpProxyContract;
import io.vertx.core.Vertx;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.URI;
import java.util.Map;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

class WebhookHttpProxyIT extends HttpProxyContract {
  private final Vertx vertx = Vertx.vertx();

  @AfterEach
  void stop() {
    vertx.close().toCompletionStage().toCompletableFuture().join();
  }

  @Test
  void deliversOverHttps() throws Exception {
    check((settings, host) -> {
      try (TlsReceiver receiver = TlsReceiver.named(0, host, WebhookHttpProxyIT::accept)) {
        return clientOf(receiver.address()).request(settings, host);
      }
    });
  }

  @Test
  void deliversOverHttp() throws Exception {
    HttpServer receiver =
        HttpServer.create(
            new InetSocketAddress(InetAddress.getLoopbackAddress(), 0),
            0,
            "/",
            WebhookHttpProxyIT::accept);
    receiver.start();
    try {
      check(clientOf("http://127.0.0.1:" + receiver.getAddress().getPort()));
    } finally {
      receiver.stop(0);
    }
  }

  private static void accept(HttpExchange request) throws IOException {
    try (request) {
      boolean leaked = request.getRequestHeaders().containsKey("Proxy-Authorization");
      request.sendResponseHeaders(leaked ? 400 : 204, -1);
    }
  }

  private Client clientOf(String address) {
    return (settings, host) -> {
      URI url = URI.create(address.replace("127.0.0.1", host) + "/hunter");
      try (WebhookClient client = new WebhookClient(vertx, settings)) {
        DeliveryResult result =
            client
                .send(new WebhookMessage(host, url, Map.of(), "{}", TlsReceiver.ca()))
                .toCompletableFuture()
                .get();
        return result instanceof DeliveryResult.Delivered ? "" : result.toString();
      }
    };
  }
}
