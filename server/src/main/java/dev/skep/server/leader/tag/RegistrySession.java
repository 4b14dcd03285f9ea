package dev.skep.server.leader.tag;

import static java.net.HttpURLConnection.HTTP_FORBIDDEN;
import static java.net.HttpURLConnection.HTTP_NOT_FOUND;
import static java.net.HttpURLConnection.HTTP_OK;
import static java.net.HttpURLConnection.HTTP_UNAUTHORIZED;
import static java.nio.charset.StandardCharsets.UTF_8;

import dev.skep.agent.runtime.RuntimeFailure;
import dev.skep.api.Bytes;
import dev.skep.api.value.ImageName;
import dev.skep.api.value.RegistryName;
import dev.skep.api.wire.docker.RegistryAuth;
import dev.skep.api.wire.json.JsonReader;
import dev.skep.api.wire.json.Tree;
import dev.skep.server.httpclient.HttpProxy;
import dev.skep.server.httpclient.HttpProxySettings;
import java.net.URI;
import java.net.URLEncoder;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpRequest.BodyPublishers;
import java.net.http.HttpResponse;
import java.net.http.HttpResponse.BodyHandlers;
import java.time.Duration;
import java.util.Base64;
import java.util.HashMap;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLException;
import org.jspecify.annotations.Nullable;

/**
 * The connections of one lookup to a registry and its token service. A deployer chooses the
 * registry, so each response is limited, and no error quotes one. Not thread-safe.
 */
final class RegistrySession implements AutoCloseable {
  static final int TOO_MANY_REQUESTS = 429;

  private static final Duration TIMEOUT = Duration.ofSeconds(10);

  /** The size of a manifest that the distribution specification expects clients to support. */
  private static final int MAX_RESPONSE_BYTES = 4 << 20;

  /** Without one of these types, a registry can respond with another digest than a pull gets. */
  private static final String ACCEPT =
      String.join(
          ", ",
          "application/vnd.oci.image.index.v1+json",
          "application/vnd.oci.image.manifest.v1+json",
          "application/vnd.docker.distribution.manifest.list.v2+json",
          "application/vnd.docker.distribution.manifest.v2+json");

  private static final Pattern PARAMETER = Pattern.compile("(realm|service)=\"([^\"]*)\"");

  private final String host;
  private final boolean insecure;
  private final HttpProxySettings httpProxy;
  private final HttpClient client;

  /** The response to {@code /v2/}, or null before the first request. */
  private @Nullable HttpResponse<byte[]> probe;

  private String scheme = "https";

  /**
   * @param insecure whether to use plain HTTP if HTTPS fails
   */
  RegistrySession(String host, boolean insecure, SSLContext tls, HttpProxySettings httpProxy) {
    this.host = host;
    this.insecure = insecure;
    this.httpProxy = httpProxy;
    // The client does not send the credentials along a redirect to another server.
    this.client =
        HttpClient.newBuilder()
            .sslContext(tls)
            .proxy(httpProxy.selector())
            .version(HttpClient.Version.HTTP_1_1)
            .followRedirects(HttpClient.Redirect.NORMAL)
            .connectTimeout(TIMEOUT.dividedBy(2))
            .build();
  }

  /**
   * Requests a manifest, and returns a response with the status 200, 404 or 429.
   *
   * @param login an {@code X-Registry-Auth} header value, or empty for anonymous access
   */
  HttpResponse<byte[]> manifest(String method, ImageName image, Optional<Bytes> login)
      throws RuntimeFailure, InterruptedException {
    boolean official =
        image.registry().equals(RegistryName.DOCKER_HUB) && !image.path().contains("/");
    String repository = (official ? "library/" : "") + image.path();
    String reference =
        image.isPinned()
            ? image.digest()
            : image.tagged().substring(image.repository().length() + 1);
    try {
      RegistryAuth auth =
          login
              .map(header -> RegistryAuth.fromHeader(new String(header.toArray(), UTF_8)))
              .orElse(RegistryAuth.of("", ""));
      HttpResponse<byte[]> response = probe();
      HttpRequest.Builder request =
          HttpRequest.newBuilder(url(repository + "/manifests/" + reference))
              .method(method, BodyPublishers.noBody())
              .header("Accept", ACCEPT);
      if (response.statusCode() != HTTP_UNAUTHORIZED) {
        // Some registries ask for credentials only for a specific repository.
        response = send(request);
      }
      if (response.statusCode() == HTTP_UNAUTHORIZED) {
        response = authenticate(response, request, repository, auth);
      }
      return switch (response.statusCode()) {
        case HTTP_OK, HTTP_NOT_FOUND, TOO_MANY_REQUESTS -> response;
        case HTTP_UNAUTHORIZED, HTTP_FORBIDDEN ->
            throw new RuntimeFailure.Rejected(
                "the registry denied access, or does not have the repository; check the image name, or run 'skep registry login %s'"
                    .formatted(image.registry()));
        default ->
            throw new RuntimeFailure.Unavailable(
                "the registry responded with status " + response.statusCode());
      };
    } catch (IllegalArgumentException _) {
      throw new RuntimeFailure.Unavailable("the registry's address, token or login is malformed");
    }
  }

  private URI url(String path) {
    return URI.create(scheme + "://" + host + "/v2/" + path);
  }

  /** Finds the scheme and the authentication method without a request for a manifest. */
  private HttpResponse<byte[]> probe() throws RuntimeFailure, InterruptedException {
    if (probe == null) {
      try {
        probe = send(HttpRequest.newBuilder(url("")));
      } catch (RuntimeFailure e) {
        if (!insecure || scheme.equals("http")) {
          throw e;
        }
        scheme = "http";
        probe = send(HttpRequest.newBuilder(url("")));
      }
    }
    return probe;
  }

  /** Answers a challenge, and returns the response to the request or the token service's error. */
  private HttpResponse<byte[]> authenticate(
      HttpResponse<byte[]> denial,
      HttpRequest.Builder request,
      String repository,
      RegistryAuth auth)
      throws RuntimeFailure, InterruptedException {
    String challenge = denial.headers().firstValue("WWW-Authenticate").orElse("");
    if (!auth.registryToken().isEmpty()) {
      return send(request.header("Authorization", "Bearer " + auth.registryToken()));
    } else if (!challenge.regionMatches(true, 0, "Bearer ", 0, "Bearer ".length())) {
      return auth.hasSecret() ? send(withPassword(request, auth)) : denial;
    }
    Map<String, String> parameters = new HashMap<>();
    PARAMETER.matcher(challenge).results().forEach(it -> parameters.put(it.group(1), it.group(2)));
    String realm = parameters.getOrDefault("realm", "");
    if (!realm.startsWith("https://") && !insecure) {
      throw new RuntimeFailure.Unavailable("the registry's token service does not use HTTPS");
    }
    String query =
        "service=%s&scope=%s"
            .formatted(
                URLEncoder.encode(parameters.getOrDefault("service", ""), UTF_8),
                URLEncoder.encode("repository:" + repository + ":pull", UTF_8));
    HttpResponse<byte[]> issued = send(tokenRequest(realm, query, auth));
    if (issued.statusCode() != HTTP_OK) {
      return issued.statusCode() == TOO_MANY_REQUESTS || issued.statusCode() >= 500
          ? issued
          : denial;
    }
    Tree body = parse(issued.body());
    String token = body.at(body.at("token").text().isEmpty() ? "access_token" : "token").text();
    return send(request.header("Authorization", "Bearer " + token));
  }

  private static HttpRequest.Builder tokenRequest(String realm, String query, RegistryAuth auth) {
    if (auth.identityToken().isEmpty()) {
      return withPassword(
          HttpRequest.newBuilder(URI.create(realm + (realm.contains("?") ? "&" : "?") + query)),
          auth);
    }
    String grant = "&client_id=skep&grant_type=refresh_token&refresh_token=";
    return HttpRequest.newBuilder(URI.create(realm))
        .header("Content-Type", "application/x-www-form-urlencoded")
        .POST(
            BodyPublishers.ofString(
                query + grant + URLEncoder.encode(auth.identityToken(), UTF_8)));
  }

  private static HttpRequest.Builder withPassword(HttpRequest.Builder request, RegistryAuth auth) {
    byte[] login = (auth.username() + ":" + auth.password()).getBytes(UTF_8);
    return auth.password().isEmpty()
        ? request
        : request.header("Authorization", "Basic " + Base64.getEncoder().encodeToString(login));
  }

  static Tree parse(byte[] json) throws RuntimeFailure {
    try {
      return JsonReader.read(new String(json, UTF_8));
    } catch (IllegalArgumentException _) {
      throw new RuntimeFailure.Unavailable("the registry's response is not JSON");
    }
  }

  private HttpResponse<byte[]> send(HttpRequest.Builder template)
      throws RuntimeFailure, InterruptedException {
    HttpRequest.Builder request = template.copy().header("User-Agent", "skep");
    Optional<HttpProxy> proxy = httpProxy.select(request.build().uri());
    proxy
        .flatMap(HttpProxy::authorization)
        .ifPresent(it -> request.header("Proxy-Authorization", it));
    Future<HttpResponse<byte[]>> response =
        client.sendAsync(
            request.build(), BodyHandlers.limiting(BodyHandlers.ofByteArray(), MAX_RESPONSE_BYTES));
    try {
      return response.get(TIMEOUT.toSeconds(), TimeUnit.SECONDS);
    } catch (ExecutionException | TimeoutException e) {
      throw new RuntimeFailure.Unavailable(
          proxy.flatMap(it -> it.explain(e)).orElse(describe(e)), e);
    }
  }

  private String describe(Exception failure) {
    return Stream.<Throwable>iterate(failure, Objects::nonNull, Throwable::getCause)
            .anyMatch(SSLException.class::isInstance)
        ? "the TLS connection to the registry failed; on each manager, add its CA to /etc/docker/certs.d/%s, or add it to the engine's insecure-registries"
            .formatted(host)
        : "the registry is unreachable, or did not respond in time; check that the managers can connect to it";
  }

  @Override
  public void close() {
    client.shutdownNow();
  }
}
