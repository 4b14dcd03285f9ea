package dev.skep.server.leader.identity;

import static java.nio.charset.StandardCharsets.UTF_8;

import dev.skep.api.wire.json.JsonReader;
import dev.skep.api.wire.json.Tree;
import dev.skep.server.httpclient.HttpProxy;
import dev.skep.server.httpclient.HttpProxySettings;
import dev.skep.server.leader.identity.ProviderException.Type;
import dev.skep.server.leader.webhook.TrustedCertificateAuthorities;
import java.io.IOException;
import java.net.HttpURLConnection;
import java.net.URI;
import java.net.URLEncoder;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpRequest.BodyPublishers;
import java.net.http.HttpResponse;
import java.net.http.HttpResponse.BodyHandlers;
import java.security.GeneralSecurityException;
import java.time.Duration;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.TreeMap;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLException;
import javax.net.ssl.TrustManager;
import org.jspecify.annotations.Nullable;

/** Sends HTTPS requests to one provider. It follows no redirect, and no error quotes a response. */
final class ProviderConnection {
  private static final Duration TIMEOUT = Duration.ofSeconds(10);

  /** Maximum size of a response, which is ample for keys with certificate chains. */
  private static final int MAX_RESPONSE_BYTES = 256 * 1024;

  private final String ca;
  private final HttpProxySettings httpProxy;
  private @Nullable SSLContext tls;

  /**
   * A response.
   *
   * @param body the JSON body, or an empty mapping if it is not JSON
   */
  record Response(int status, Tree body) {
    @Override
    public String toString() {
      return "Response[" + status + "]";
    }
  }

  ProviderConnection(String ca, HttpProxySettings httpProxy) {
    this.ca = ca;
    this.httpProxy = httpProxy;
  }

  /** Returns the body of a successful GET request. */
  Tree get(URI url) throws ProviderException, InterruptedException {
    Response response = send(HttpRequest.newBuilder(url));
    if (response.status() != HttpURLConnection.HTTP_OK) {
      throw new ProviderException(
          Type.UNAVAILABLE, "%s responded with status %d".formatted(url, response.status()));
    }
    return response.body();
  }

  /** Sends a GET request with an access token. */
  Response get(URI url, String accessToken) throws ProviderException, InterruptedException {
    return send(HttpRequest.newBuilder(url).header("Authorization", "Bearer " + accessToken));
  }

  /**
   * Posts a form.
   *
   * @param authorization the value of that header, if there is one
   */
  Response post(URI url, Map<String, String> form, Optional<String> authorization)
      throws ProviderException, InterruptedException {
    HttpRequest.Builder request =
        HttpRequest.newBuilder(url)
            .header("Content-Type", "application/x-www-form-urlencoded")
            .POST(BodyPublishers.ofString(encode(form)));
    authorization.ifPresent(value -> request.header("Authorization", value));
    return send(request);
  }

  /** Returns a query string or the body of a form. */
  static String encode(Map<String, String> parameters) {
    return new TreeMap<>(parameters)
        .entrySet().stream()
            .map(it ->
                it.getKey() + "=" + URLEncoder.encode(it.getValue(), UTF_8).replace("+", "%20"))
            .collect(Collectors.joining("&"));
  }

  private Response send(HttpRequest.Builder request)
      throws ProviderException, InterruptedException {
    URI url =
        request.header("Accept", "application/json").header("User-Agent", "skep").build().uri();
    Optional<HttpProxy> proxy = httpProxy.select(url);
    proxy
        .flatMap(HttpProxy::authorization)
        .ifPresent(it -> request.header("Proxy-Authorization", it));
    // Requests are rare, so no connection or thread outlives one.
    HttpClient client =
        HttpClient.newBuilder()
            .sslContext(tls())
            .proxy(httpProxy.selector())
            .version(HttpClient.Version.HTTP_1_1)
            .build();
    try {
      Future<HttpResponse<String>> pending =
          client.sendAsync(
              request.build(),
              BodyHandlers.limiting(BodyHandlers.ofString(UTF_8), MAX_RESPONSE_BYTES));
      HttpResponse<String> response = pending.get(TIMEOUT.toSeconds(), TimeUnit.SECONDS);
      return new Response(response.statusCode(), parse(response.body()));
    } catch (ExecutionException | TimeoutException e) {
      throw new ProviderException(
          Type.UNAVAILABLE, proxy.flatMap(it -> it.explain(e)).orElse(describe(url, e)));
    } finally {
      client.shutdownNow();
    }
  }

  private static Tree parse(String json) {
    try {
      return JsonReader.read(json);
    } catch (IllegalArgumentException _) {
      return Tree.ofStringMap(Map.of());
    }
  }

  private static String describe(URI url, Exception failure) {
    return Stream.<Throwable>iterate(failure, Objects::nonNull, Throwable::getCause)
            .anyMatch(SSLException.class::isInstance)
        ? "the TLS connection to %s failed; if a private CA has signed its certificate, set 'ca'"
            .formatted(url.getHost())
        : "%s is unreachable, or did not respond in time; check that the managers can connect to it"
            .formatted(url.getHost());
  }

  private synchronized SSLContext tls() throws ProviderException {
    if (tls == null) {
      try {
        SSLContext context = SSLContext.getInstance("TLS");
        context.init(null, new TrustManager[] {TrustedCertificateAuthorities.of(ca)}, null);
        tls = context;
      } catch (GeneralSecurityException | IOException _) {
        throw new ProviderException(Type.UNAVAILABLE, "the provider's CA certificates are invalid");
      }
    }
    return tls;
  }
}
