package dev.skep.server.leader.certificate;

import com.sun.net.httpserver.HttpExchange;
import com.sun.net.httpserver.HttpsConfigurator;
import com.sun.net.httpserver.HttpsServer;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.nio.charset.StandardCharsets;
import java.security.GeneralSecurityException;
import java.security.KeyStore;
import java.security.cert.Certificate;
import java.time.Instant;
import java.util.Base64;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Function;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import javax.net.ssl.KeyManagerFactory;
import javax.net.ssl.SSLContext;

/** An ACME server with fixed responses, for the behavior that Debian's Pebble does not have. */
final class ScriptedAcmeServer implements AutoCloseable {
  private static final Pattern PAYLOAD = Pattern.compile("\"payload\":\"([^\"]*)\"");

  /** A response with a JSON body. */
  record Reply(int status, String body, Map<String, String> headers) {
    static Reply problem(int status, String type, Map<String, String> headers) {
      String body = "{'type':'urn:ietf:params:acme:error:%s','detail':'details'}".formatted(type);
      return new Reply(status, body, headers);
    }
  }

  final TestCertificate identity = TestCertificate.of("127.0.0.1");
  private final Map<String, Function<String, Reply>> handlers = new ConcurrentHashMap<>();
  private final HttpsServer server;

  ScriptedAcmeServer() throws IOException, GeneralSecurityException {
    KeyStore store = KeyStore.getInstance("JKS");
    store.load(null, null);
    store.setKeyEntry(
        "server",
        identity.key().getPrivate(),
        new char[0],
        new Certificate[] {identity.certificate()});
    KeyManagerFactory keys = KeyManagerFactory.getInstance(KeyManagerFactory.getDefaultAlgorithm());
    keys.init(store, new char[0]);
    SSLContext tls = SSLContext.getInstance("TLS");
    tls.init(keys.getKeyManagers(), null, null);
    server = HttpsServer.create(new InetSocketAddress(CertificateFixture.LOOPBACK, 0), 0);
    server.setHttpsConfigurator(new HttpsConfigurator(tls));
    server.createContext("/", this::handle);
    server.start();
    directory(url("nonce"), url("account"), url("order"));
    on("nonce", _ -> new Reply(204, "", Map.of()));
    on("account", _ -> new Reply(200, "{'status':'valid'}", Map.of("Location", url("account"))));
  }

  /** Sets the directory, which always offers this server's renewal information. */
  void directory(String nonce, String account, String order) {
    String json =
        "{'newNonce':'%s','newAccount':'%s','newOrder':'%s','renewalInfo':'%s'}"
            .formatted(nonce, account, order, url("renewal"));
    on("dir", _ -> new Reply(200, json, Map.of()));
  }

  /** Sets the handler for a first path segment. It receives the payload of the signed request. */
  void on(String segment, Function<String, Reply> handler) {
    handlers.put(segment, handler);
  }

  void suggestRenewal(Instant start, Instant end) {
    String json = "{'suggestedWindow':{'start':'%s','end':'%s'}}".formatted(start, end);
    on("renewal", _ -> new Reply(200, json, Map.of("Retry-After", "43200")));
  }

  String url(String path) {
    return "https://127.0.0.1:%d/%s".formatted(server.getAddress().getPort(), path);
  }

  private void handle(HttpExchange exchange) throws IOException {
    try (exchange) {
      Matcher signed =
          PAYLOAD.matcher(
              new String(exchange.getRequestBody().readAllBytes(), StandardCharsets.UTF_8));
      byte[] payload = Base64.getUrlDecoder().decode(signed.find() ? signed.group(1) : "");
      Reply reply =
          handlers
              .getOrDefault(
                  exchange.getRequestURI().getPath().split("/", -1)[1],
                  _ -> Reply.problem(404, "malformed", Map.of()))
              .apply(new String(payload, StandardCharsets.UTF_8));
      byte[] body = reply.body().replace('\'', '"').getBytes(StandardCharsets.UTF_8);
      reply.headers().forEach(exchange.getResponseHeaders()::set);
      exchange.getResponseHeaders().set("Replay-Nonce", "bm9uY2U");
      exchange
          .getResponseHeaders()
          .set(
              "Content-Type",
              reply.status() < 400 ? "application/json" : "application/problem+json");
      exchange.sendResponseHeaders(reply.status(), body.length == 0 ? -1 : body.length);
      exchange.getResponseBody().write(body);
    }
  }

  @Override
  public void close() {
    server.stop(0);
  }
}
