package dev.skep.server.leader.certificate;

import static java.net.HttpURLConnection.HTTP_PROXY_AUTH;

import dev.skep.api.model.Ingress;
import dev.skep.controllers.certificate.CertificateProblem.Reason;
import dev.skep.server.httpclient.HttpProxy;
import dev.skep.server.httpclient.HttpProxySettings;
import dev.skep.server.leader.webhook.TrustedCertificateAuthorities;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.InterruptedIOException;
import java.net.ConnectException;
import java.net.URI;
import java.net.URL;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.net.http.HttpResponse.BodySubscribers;
import java.net.http.HttpTimeoutException;
import java.security.GeneralSecurityException;
import java.security.cert.CertificateException;
import java.time.Duration;
import java.time.Instant;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.Consumer;
import javax.net.ssl.SSLContext;
import javax.net.ssl.TrustManager;
import org.jspecify.annotations.Nullable;
import org.shredzone.acme4j.Session;
import org.shredzone.acme4j.connector.Connection;
import org.shredzone.acme4j.connector.DefaultConnection;
import org.shredzone.acme4j.connector.HttpConnector;
import org.shredzone.acme4j.connector.NetworkSettings;
import org.shredzone.acme4j.exception.AcmeRateLimitedException;
import org.shredzone.acme4j.exception.AcmeServerException;
import org.shredzone.acme4j.provider.GenericAcmeProvider;

/**
 * The HTTPS connections of one attempt to an ACME server. It limits the duration and the size of
 * each response, and classifies failures. Not thread-safe.
 */
final class AcmeTransport extends GenericAcmeProvider implements AutoCloseable {
  private static final Duration REQUEST_TIMEOUT = Duration.ofSeconds(30);
  private static final int MAX_RESPONSE_BYTES = 256 * 1024;
  private static final int TOO_MANY_REQUESTS = 429;

  private final String directory;
  private final HttpProxySettings httpProxy;
  private final HttpClient client;

  /** The proxy of the last request. */
  private Optional<HttpProxy> proxy = Optional.empty();

  /** The status code of the last response, or 0 if the last request had no response. */
  private int status;

  private @Nullable Instant retryAfter;

  AcmeTransport(Ingress.Acme settings, HttpProxySettings httpProxy) throws IssuanceException {
    this.httpProxy = httpProxy;
    directory = settings.directory();
    try {
      SSLContext tls = SSLContext.getInstance("TLS");
      tls.init(null, new TrustManager[] {TrustedCertificateAuthorities.of(settings.ca())}, null);
      client =
          HttpClient.newBuilder()
              .sslContext(tls)
              .proxy(httpProxy.selector())
              .version(HttpClient.Version.HTTP_1_1)
              .connectTimeout(REQUEST_TIMEOUT.dividedBy(3))
              .build();
    } catch (GeneralSecurityException | IOException e) {
      throw unavailable("acme.ca of the Ingress is invalid: " + e.getMessage());
    }
  }

  @Override
  public HttpClient createHttpClient(NetworkSettings settings) {
    return client;
  }

  @Override
  public Connection connect(URI server, NetworkSettings settings, HttpClient http) {
    return new BoundedConnection(createHttpConnector(settings, http));
  }

  /** Classifies the failure of the last request. */
  IssuanceException classify(Exception failure) {
    String detail = describe(failure);
    if (failure instanceof AcmeRateLimitedException || status == TOO_MANY_REQUESTS) {
      return new IssuanceException(
          Reason.RATE_LIMITED, "the ACME server reported a rate limit: " + detail, retryAfter);
    } else if (status >= 400 && status < 500) {
      return new IssuanceException(
          Reason.ORDER_FAILED, "the ACME server rejected the request: " + detail, retryAfter);
    }
    return unavailable(detail);
  }

  /** Returns a failure after which the next attempt continues the order. */
  IssuanceException unavailable(String detail) {
    return new IssuanceException(
        Reason.ACME_UNAVAILABLE,
        "cannot use the ACME server %s: %s".formatted(directory, detail),
        status >= 400 ? retryAfter : null);
  }

  /** Describes the failure of the last request. */
  String describe(Throwable failure) {
    return proxy
        .filter(_ -> status == 0)
        .flatMap(it -> it.explain(failure))
        .orElseGet(() -> describeServer(failure));
  }

  private static String describeServer(Throwable failure) {
    String detail = failure.getClass().getSimpleName();
    for (Throwable cause = failure; cause != null; cause = cause.getCause()) {
      if (cause instanceof AcmeServerException rejection) {
        return rejection.getProblem().toString();
      } else if (cause instanceof CertificateException) {
        return "its TLS certificate is not trusted; for a private CA, set acme.ca in the Ingress";
      } else if (cause instanceof ConnectException || cause instanceof HttpTimeoutException) {
        return "it is unreachable; check that the managers can resolve its name and connect to it";
      }
      detail = Objects.requireNonNullElse(cause.getMessage(), detail);
    }
    return detail;
  }

  @Override
  public void close() {
    client.shutdownNow();
  }

  private final class BoundedConnection extends DefaultConnection {
    BoundedConnection(HttpConnector connector) {
      super(connector);
    }

    @Override
    protected void sendRequest(Session session, URL url, Consumer<HttpRequest.Builder> body)
        throws IOException {
      status = 0;
      retryAfter = null;
      if (!url.getProtocol().equals("https")) {
        throw new IOException("it returned a URL that does not use HTTPS");
      }
      HttpRequest.Builder request = httpConnector.createRequestBuilder(url);
      body.accept(request);
      proxy = httpProxy.select(url.getProtocol(), url.getHost(), url.getPort());
      // The client sends this header only in the CONNECT request.
      proxy
          .flatMap(HttpProxy::authorization)
          .ifPresent(it -> request.header("Proxy-Authorization", it));
      Future<HttpResponse<InputStream>> response =
          client.sendAsync(
              request.timeout(REQUEST_TIMEOUT).build(),
              _ ->
                  BodySubscribers.mapping(
                      BodySubscribers.limiting(BodySubscribers.ofByteArray(), MAX_RESPONSE_BYTES),
                      ByteArrayInputStream::new));
      try {
        lastResponse = response.get(REQUEST_TIMEOUT.toSeconds(), TimeUnit.SECONDS);
      } catch (ExecutionException e) {
        throw new IOException(e.getCause());
      } catch (TimeoutException e) {
        throw new HttpTimeoutException("request timed out");
      } catch (InterruptedException e) {
        Thread.currentThread().interrupt();
        throw new InterruptedIOException("request was canceled");
      }
      if (lastResponse.statusCode() == HTTP_PROXY_AUTH && proxy.isPresent()) {
        throw new IOException(proxy.get().explain(HTTP_PROXY_AUTH));
      }
      retryAfter = getRetryAfter().orElse(null);
      status = lastResponse.statusCode();
    }
  }
}
