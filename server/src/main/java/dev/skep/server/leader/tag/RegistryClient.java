package dev.skep.server.leader.tag;

import dev.skep.agent.runtime.ImageResolver;
import dev.skep.agent.runtime.ImageResolver.RegistrySettings;
import dev.skep.agent.runtime.RegistryCredentials;
import dev.skep.agent.runtime.RuntimeFailure;
import dev.skep.api.Bytes;
import dev.skep.api.util.Backoff;
import dev.skep.api.value.ImageName;
import dev.skep.api.value.RegistryName;
import dev.skep.api.wire.json.Tree;
import dev.skep.server.httpclient.HttpProxySettings;
import dev.skep.server.leader.webhook.TrustedCertificateAuthorities;
import io.netty.handler.ssl.util.InsecureTrustManagerFactory;
import java.io.IOException;
import java.net.HttpURLConnection;
import java.net.InetAddress;
import java.net.URI;
import java.net.UnknownHostException;
import java.net.http.HttpResponse;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.MessageDigest;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HexFormat;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import javax.net.ssl.SSLContext;
import javax.net.ssl.TrustManager;
import javax.net.ssl.X509TrustManager;
import org.jspecify.annotations.Nullable;

/**
 * Queries registries with the OCI distribution API, and with the settings of this host's engine.
 * The engine itself downloads the manifest for each lookup, which Docker Hub counts as a pull. This
 * client sends a HEAD request, and downloads each manifest at most once.
 */
public final class RegistryClient implements TagRegistry {
  /** The time without requests after a rate limit, unless the registry asks for more. */
  private static final Backoff RATE_LIMIT = new Backoff(Duration.ofMinutes(2), Duration.ofHours(6));

  private static final int MAX_CACHED = 1_000;
  private static final Pattern DIGEST = Pattern.compile("sha256:[a-f0-9]{64}");

  private final ImageResolver engine;
  private final HttpProxySettings httpProxy;
  private final Path certificates;
  private final InstantSource clock;
  private final Map<String, Map<String, Set<String>>> indexes = boundedMap();
  private final Map<Account, Pause> pauses = boundedMap();
  private @Nullable X509TrustManager hostTrust;

  /** The scope of a rate limit. */
  private record Account(RegistryName registry, List<Bytes> logins) {}

  /** The pause after a number of consecutive rate limits. */
  private record Pause(int count, Instant until) {}

  /**
   * @param certificates the engine's directory with the CA certificates of each registry
   */
  public RegistryClient(
      ImageResolver engine, HttpProxySettings httpProxy, Path certificates, InstantSource clock) {
    this.engine = engine;
    this.httpProxy = httpProxy;
    this.certificates = certificates;
    this.clock = clock;
  }

  private static <K, V> Map<K, V> boundedMap() {
    return Collections.synchronizedMap(
        new LinkedHashMap<>() {
          @Override
          protected boolean removeEldestEntry(Map.Entry<K, V> eldest) {
            return size() > MAX_CACHED;
          }
        });
  }

  @Override
  public String digest(ImageName tag, List<RegistryCredentials> logins)
      throws RuntimeFailure, InterruptedException {
    String digest =
        found(request("HEAD", tag, logins))
            .headers()
            .firstValue("Docker-Content-Digest")
            .orElse("");
    if (DIGEST.matcher(digest).matches()) {
      return digest;
    }
    // The header is optional.
    return "sha256:" + HexFormat.of().formatHex(sha256(found(request("GET", tag, logins)).body()));
  }

  private static byte[] sha256(byte[] content) {
    try {
      return MessageDigest.getInstance("SHA-256").digest(content);
    } catch (GeneralSecurityException e) {
      throw new AssertionError("SHA-256 is not available in this Java runtime", e);
    }
  }

  private static HttpResponse<byte[]> found(HttpResponse<byte[]> response) throws RuntimeFailure {
    if (response.statusCode() == HttpURLConnection.HTTP_NOT_FOUND) {
      throw new RuntimeFailure.Rejected(
          "the registry does not have the tag; push it, or change the service's image");
    }
    return response;
  }

  @Override
  public Map<String, Set<String>> manifests(ImageName pinned, List<RegistryCredentials> logins)
      throws RuntimeFailure, InterruptedException {
    Map<String, Set<String>> known = indexes.get(pinned.normalized());
    if (known == null) {
      HttpResponse<byte[]> response = request("GET", pinned, logins);
      if (response.statusCode() != HttpURLConnection.HTTP_OK) {
        return Map.of();
      }
      known = parseIndex(response.body());
      indexes.put(pinned.normalized(), known);
    }
    return known;
  }

  /** Keeps a bounded part of an index. Attestations have the operating system {@code unknown}. */
  static Map<String, Set<String>> parseIndex(byte[] json) throws RuntimeFailure {
    return RegistrySession.parse(json).at("manifests").items().stream()
        .filter(it -> DIGEST.matcher(it.at("digest").text()).matches())
        .filter(it -> platformOf(it).matches("(?!unknown/)\\w{1,16}/\\w{1,16}"))
        .limit(64)
        .collect(
            Collectors.groupingBy(
                RegistryClient::platformOf,
                Collectors.mapping(it -> it.at("digest").text(), Collectors.toSet())));
  }

  private static String platformOf(Tree manifest) {
    Tree platform = manifest.at("platform");
    return platform.at("os").text() + "/" + platform.at("architecture").text();
  }

  /** Requests a manifest from the mirrors and then the registry. The status is 200 or 404. */
  private HttpResponse<byte[]> request(
      String method, ImageName image, List<RegistryCredentials> logins)
      throws RuntimeFailure, InterruptedException {
    RegistrySettings settings = engine.registrySettings(image);
    for (String mirror : settings.mirrors()) {
      URI url = URI.create(mirror);
      try (RegistrySession session = open(url.getRawAuthority(), url.getScheme().equals("http"))) {
        HttpResponse<byte[]> response = session.manifest(method, image, Optional.empty());
        if (response.statusCode() == HttpURLConnection.HTTP_OK) {
          return response;
        }
      } catch (RuntimeFailure _) {
        // As for a pull, the registry is the fallback.
      }
    }
    RegistryName registry = image.registry();
    Account account =
        new Account(registry, logins.stream().map(RegistryCredentials::header).toList());
    @Nullable Pause pause = pauses.get(account);
    if (pause != null && clock.instant().isBefore(pause.until())) {
      throw rateLimited();
    }
    String host =
        registry.equals(RegistryName.DOCKER_HUB) ? "registry-1.docker.io" : registry.host();
    try (RegistrySession session = open(host, isInsecure(host, settings))) {
      HttpResponse<byte[]> response =
          tryEach(logins, login -> session.manifest(method, image, login.or(settings::login)));
      if (response.statusCode() != RegistrySession.TOO_MANY_REQUESTS) {
        // Docker Hub limits only downloads, so a successful HEAD request proves nothing.
        if (pause != null && clock.instant().isAfter(pause.until().plus(RATE_LIMIT.max()))) {
          pauses.remove(account);
        }
        return response;
      }
      int count = pause == null ? 1 : pause.count() + 1;
      long requested =
          response
              .headers()
              .firstValue("Retry-After")
              .filter(it -> it.matches("\\d{1,5}"))
              .map(Long::parseLong)
              .orElse(0L);
      long seconds = Math.max(requested, RATE_LIMIT.delayAfter(count).toSeconds());
      pauses.put(account, new Pause(count, clock.instant().plusSeconds(seconds)));
      throw rateLimited();
    }
  }

  /** Some registries answer a login that lacks access with 404, so the next one is tried. */
  private static HttpResponse<byte[]> tryEach(
      List<RegistryCredentials> logins,
      RegistryCredentials.Attempt<HttpResponse<byte[]>, InterruptedException> attempt)
      throws RuntimeFailure, InterruptedException {
    List<HttpResponse<byte[]>> responses = new ArrayList<>();
    try {
      return RegistryCredentials.<HttpResponse<byte[]>, InterruptedException>tryEach(
          logins,
          login -> {
            responses.add(attempt.run(login));
            return found(responses.getLast());
          });
    } catch (RuntimeFailure.Rejected e) {
      return responses.stream().findFirst().orElseThrow(() -> e);
    }
  }

  private static RuntimeFailure rateLimited() {
    return new RuntimeFailure.Unavailable(
        "the registry limits the rate of requests, so checks are delayed; use a longer interval, or run 'skep registry login'");
  }

  private static boolean isInsecure(String host, RegistrySettings settings) {
    try {
      return settings.insecure()
          || Stream.of(InetAddress.getAllByName(host.replaceFirst(":\\d+$", "")))
              .anyMatch(address ->
                  settings.insecureRanges().stream()
                      .anyMatch(range -> HttpProxySettings.isInRange(address, range)));
    } catch (UnknownHostException _) {
      // Only a proxy may be able to resolve the name.
      return false;
    }
  }

  private RegistrySession open(String host, boolean insecure) throws RuntimeFailure {
    try {
      SSLContext tls = SSLContext.getInstance("TLS");
      tls.init(
          null,
          insecure
              ? InsecureTrustManagerFactory.INSTANCE.getTrustManagers()
              : new TrustManager[] {trustOf(host)},
          null);
      return new RegistrySession(host, insecure, tls, httpProxy);
    } catch (GeneralSecurityException | IOException e) {
      throw new RuntimeFailure.Unavailable(
          "the CA certificates in %s are unreadable or invalid"
              .formatted(certificates.resolve(host)),
          e);
    }
  }

  private synchronized X509TrustManager trustOf(String host)
      throws GeneralSecurityException, IOException {
    if (hostTrust == null) {
      hostTrust = TrustedCertificateAuthorities.of("");
    }
    List<X509TrustManager> all = new ArrayList<>(List.of(hostTrust));
    Path directory = certificates.resolve(host);
    if (Files.isDirectory(directory)) {
      try (DirectoryStream<Path> files = Files.newDirectoryStream(directory, "*.crt")) {
        for (Path file : files) {
          all.add(TrustedCertificateAuthorities.of(Files.readString(file)));
        }
      }
    }
    return all.size() == 1 ? all.getFirst() : TrustedCertificateAuthorities.union(all);
  }
}
