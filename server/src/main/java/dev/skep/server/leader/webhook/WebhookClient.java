package dev.skep.server.leader.webhook;

import static java.net.HttpURLConnection.HTTP_PROXY_AUTH;

import dev.skep.server.httpclient.HttpProxy;
import dev.skep.server.httpclient.HttpProxySettings;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import io.vertx.core.Vertx;
import io.vertx.core.buffer.Buffer;
import io.vertx.core.http.HttpClientAgent;
import io.vertx.core.http.HttpClientRequest;
import io.vertx.core.http.HttpClientResponse;
import io.vertx.core.http.HttpMethod;
import io.vertx.core.http.PoolOptions;
import io.vertx.core.http.RequestOptions;
import io.vertx.core.net.ClientSSLOptions;
import io.vertx.core.net.PemTrustOptions;
import io.vertx.core.net.ProxyOptions;
import io.vertx.core.net.TrustOptions;
import java.time.Duration;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.TimeUnit;
import java.util.function.BiFunction;
import java.util.function.Function;

/**
 * Sends webhook messages. Redirects are not followed, and only the response's status code is used.
 */
final class WebhookClient implements AutoCloseable {
  /**
   * Timeout for connecting and for the response. Receivers are expected to accept a message quickly
   * and process it later.
   */
  static final Duration REQUEST_TIMEOUT = Duration.ofSeconds(10);

  /**
   * Timeout for draining the response body. It is short because the body is read only so that the
   * connection can be reused.
   */
  private static final int DRAIN_TIMEOUT_SECONDS = 1;

  private static final int MAX_RESPONSE_BYTES = 64 << 10;

  /**
   * Maximum number of connections per receiver. Each notification has at most one message in
   * flight.
   */
  private static final int MAX_CONNECTIONS = 100;

  /**
   * The 4xx status codes that do not depend on the message (RFC 9110, section 15.5). They indicate
   * a wrong URL, wrong credentials or a temporary condition. All other 4xx codes mean that the
   * specific message was rejected.
   */
  private static final Set<Integer> RETRYABLE_CLIENT_ERRORS =
      Set.of(401, 402, 403, 404, 405, 407, 408, 410, 421, 425, 426, 429);

  private final Vertx vertx;
  private final HttpProxySettings httpProxy;
  private final HttpClientAgent client;
  private final TrustedCertificateAuthorities authorities;
  private final Duration timeout;

  /** Creates a client. Connections are opened on demand. */
  WebhookClient(Vertx vertx, HttpProxySettings httpProxy) {
    this(vertx, httpProxy, TrustedCertificateAuthorities.forLocalHost(), REQUEST_TIMEOUT);
  }

  /**
   * @param authorities the authorities to trust when a message does not specify a CA
   * @param timeout the timeout for the start of a response
   */
  WebhookClient(
      Vertx vertx,
      HttpProxySettings httpProxy,
      TrustedCertificateAuthorities authorities,
      Duration timeout) {
    this.vertx = vertx;
    this.httpProxy = httpProxy;
    this.authorities = authorities;
    this.timeout = timeout;
    this.client = vertx.createHttpClient(new PoolOptions().setHttp1MaxSize(MAX_CONNECTIONS));
  }

  /** Sends a message. The returned stage never completes exceptionally. */
  CompletionStage<DeliveryResult> send(WebhookMessage message) {
    return send(message, WebhookClient::result);
  }

  /**
   * Sends a message to a receiver whose status codes have their own meaning.
   *
   * @param result interprets a status code, given a description of the receiver
   */
  CompletionStage<DeliveryResult> send(
      WebhookMessage message, BiFunction<Integer, String, DeliveryResult> result) {
    Promise<Integer> status = Promise.promise();
    vertx
        .getOrCreateContext()
        .runOnContext(_ ->
            // Run everything inside compose so that an exception fails the future instead of
            // leaving it incomplete.
            Future.succeededFuture()
                .compose(_ -> trustOptions(message))
                .compose(trust -> client.request(requestOptions(message, trust)))
                .compose(request -> exchange(request, message.body()))
                .onComplete(status));
    Optional<HttpProxy> proxy = httpProxy.select(message.url());
    String receiver = message.receiver() + proxy.map(it -> " (through " + it + ")").orElse("");
    Function<String, DeliveryResult> notForwarded =
        cause -> new DeliveryResult.Failed(message.receiver() + " was not reached: " + cause);
    return status
        .future()
        .map(code ->
            code == HTTP_PROXY_AUTH && proxy.isPresent()
                ? notForwarded.apply(proxy.get().explain(code))
                : result.apply(code, receiver))
        .otherwise(failure ->
            proxy
                .flatMap(it -> it.explain(failure))
                .map(notForwarded)
                .orElseGet(() ->
                    new DeliveryResult.Failed(
                        receiver
                            + " "
                            + ConnectionFailure.describe(
                                failure, timeout, !message.ca().isEmpty()))))
        .toCompletionStage();
  }

  static DeliveryResult result(int status, String receiver) {
    String problem = receiver + " responded with status " + status;
    if (status / 100 == 2) {
      return new DeliveryResult.Delivered();
    } else if (status / 100 == 3) {
      return new DeliveryResult.Failed(problem + "; redirects are not followed, so update the URL");
    }
    return status / 100 == 4 && !RETRYABLE_CLIENT_ERRORS.contains(status)
        ? new DeliveryResult.Rejected(problem)
        : new DeliveryResult.Failed(problem);
  }

  /** Returns the certificate authorities used to verify the receiver. */
  private Future<TrustOptions> trustOptions(WebhookMessage message) {
    if (!message.ca().isEmpty()) {
      return Future.succeededFuture(
          new PemTrustOptions().addCertValue(Buffer.buffer(message.ca())));
    }
    // The trusted certificates are read from disk once, on the first HTTPS delivery.
    return "https".equalsIgnoreCase(message.url().getScheme())
        ? vertx.executeBlocking(authorities::trust)
        : Future.succeededFuture(new PemTrustOptions());
  }

  private RequestOptions requestOptions(WebhookMessage message, TrustOptions trust) {
    RequestOptions requestOptions =
        new RequestOptions()
            .setAbsoluteURI(message.url().toString())
            .setMethod(message.body().isEmpty() ? HttpMethod.GET : HttpMethod.POST)
            .setFollowRedirects(false)
            .setSslOptions(
                new ClientSSLOptions()
                    .setHostnameVerificationAlgorithm("HTTPS")
                    .setTrustOptions(trust))
            .setConnectTimeout(timeout.toMillis());
    message.headers().forEach(requestOptions::putHeader);
    httpProxy
        .select(message.url())
        .map(WebhookClient::proxyOptions)
        .ifPresent(requestOptions::setProxyOptions);
    return requestOptions;
  }

  private static ProxyOptions proxyOptions(HttpProxy proxy) {
    ProxyOptions options =
        new ProxyOptions().setHost(proxy.address().getHostString()).setPort(proxy.port());
    return proxy.username().isEmpty()
        ? options
        : options.setUsername(proxy.username()).setPassword(proxy.password());
  }

  private Future<Integer> exchange(HttpClientRequest request, String body) {
    return request
        .send(Buffer.buffer(body))
        .timeout(timeout.toMillis(), TimeUnit.MILLISECONDS)
        .onFailure(_ -> request.reset())
        .compose(response ->
            drainBody(response)
                .timeout(DRAIN_TIMEOUT_SECONDS, TimeUnit.SECONDS)
                .onFailure(_ -> request.reset())
                .transform(_ -> Future.succeededFuture(response.statusCode())));
  }

  private static Future<Void> drainBody(HttpClientResponse response) {
    Promise<Void> drained = Promise.promise();
    int[] length = {0};
    response
        .exceptionHandler(drained::tryFail)
        .endHandler(_ -> drained.tryComplete())
        .handler(chunk -> {
          length[0] += chunk.length();
          if (length[0] > MAX_RESPONSE_BYTES) {
            drained.tryFail("response body is too large");
          }
        });
    return drained.future();
  }

  @Override
  public void close() {
    client.close();
  }
}
