package dev.skep.server.leader.certificate;

import dev.skep.controllers.certificate.CertificateProblem.Reason;
import dev.skep.server.httpclient.HttpProxy;
import dev.skep.server.httpclient.HttpProxySettings;
import java.io.DataInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.Proxy;
import java.net.Socket;
import java.net.UnknownHostException;
import java.nio.charset.StandardCharsets;
import java.security.GeneralSecurityException;
import java.security.cert.CertificateException;
import java.security.cert.X509Certificate;
import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import javax.net.ssl.KeyManager;
import javax.net.ssl.SSLContext;
import javax.net.ssl.TrustManager;
import javax.net.ssl.X509TrustManager;
import org.jspecify.annotations.Nullable;

/**
 * Checks that a host reaches this cluster's proxy, by sending the request that an ACME server would
 * send. Unlike a failed validation, a failed check does not count toward a rate limit.
 *
 * <p>The user who deploys a route controls its addresses. The check therefore follows only a
 * redirect to HTTPS on the same address, as a CDN sends it, and reports nothing from a response.
 *
 * @param httpProxy selects the proxy for a host that the leader cannot resolve or reach
 * @param timeout how long to repeat the check while the proxies load a new route
 */
record HostSelfCheck(Resolver resolver, HttpProxySettings httpProxy, Duration timeout) {
  private static final Duration RETRY_DELAY = Duration.ofMillis(250);
  private static final Duration REQUEST_TIMEOUT = Duration.ofSeconds(2);
  private static final int MAX_ADDRESSES = 16;
  private static final int MAX_RESPONSE_BYTES = 16_384;
  private static final int DEFAULT_HTTPS_PORT = 443;

  private static final Pattern REDIRECT = Pattern.compile("HTTP/1\\.[01] 30[12378]");
  private static final Pattern LOCATION = Pattern.compile("(?i)\r\nlocation: *(\\S+)");

  /**
   * Returns the check with the system's resolver. The JVM caches addresses for 30 seconds and
   * missing names for 10, so a name is resolved once per attempt, and the backoff covers DNS
   * changes.
   */
  static HostSelfCheck system(HttpProxySettings httpProxy) {
    return new HostSelfCheck(InetAddress::getAllByName, httpProxy, Duration.ofSeconds(5));
  }

  /** Resolves a host to its addresses. */
  interface Resolver {
    InetAddress[] resolve(String host) throws UnknownHostException;
  }

  private enum Outcome {
    PASSED,
    UNREACHABLE,
    WRONG_RESPONSE,
    REDIRECTED_ELSEWHERE,
    FAILED_OVER_HTTPS
  }

  /**
   * Returns if at least one address reaches the proxy and none reaches another server. The leader
   * may be unable to reach some addresses, for example if it has no IPv6 connectivity.
   *
   * @param httpsPort the port other than 443 to which a redirect may lead
   */
  void verify(String host, int port, int httpsPort, String thumbprint)
      throws IssuanceException, InterruptedException {
    Map<InetAddress, Outcome> outcomes =
        probe(resolve(host), it -> new Probe(it, null, host, thumbprint).run(port, httpsPort));
    HttpProxy proxy =
        httpProxy
            .select("http", host, port)
            .or(() -> httpProxy.select("https", host, port))
            .orElse(null);
    if (proxy != null && outcomes.values().stream().allMatch(Outcome.UNREACHABLE::equals)) {
      if (!probe(
              resolve(proxy.host()),
              it -> new Probe(it, proxy, host, thumbprint).run(port, httpsPort))
          .containsValue(Outcome.PASSED)) {
        throw new IssuanceException(
            Reason.HOST_UNREACHABLE,
            ("port %d of %s does not reach this cluster, directly or through %s; check that proxy"
                    + " and the DNS records, or set acme.selfCheck to false in the Ingress")
                .formatted(port, host, proxy));
      }
    } else if (outcomes.isEmpty()) {
      throw new IssuanceException(
          Reason.DNS_NOT_FOUND,
          "%s does not resolve; create an A or AAAA record that points to a node or a floating address of the cluster"
              .formatted(host));
    } else if (outcomes.containsValue(Outcome.WRONG_RESPONSE)) {
      throw new IssuanceException(
          Reason.WRONG_SERVER,
          ("%s resolves to %s, where port %d is not served by this cluster's proxy; correct the"
                  + " DNS records, or forward /.well-known/acme-challenge/ to the proxy")
              .formatted(host, addresses(outcomes, Outcome.WRONG_RESPONSE), port));
    } else if (outcomes.containsValue(Outcome.REDIRECTED_ELSEWHERE)) {
      throw new IssuanceException(
          Reason.WRONG_SERVER,
          ("%s resolves to %s, where port %d redirects the challenge to another host, port or path;"
                  + " correct the DNS records, or exclude /.well-known/acme-challenge/ from the"
                  + " redirect")
              .formatted(host, addresses(outcomes, Outcome.REDIRECTED_ELSEWHERE), port));
    } else if (outcomes.containsValue(Outcome.FAILED_OVER_HTTPS)) {
      throw new IssuanceException(
          Reason.WRONG_SERVER,
          ("%s resolves to %s, where port %d redirects to HTTPS, which does not reach this"
                  + " cluster's proxy; correct the DNS records or, if that is a CDN that verifies"
                  + " the origin's certificate, exclude /.well-known/acme-challenge/ from the"
                  + " redirect, or add the host to acme.dns.hosts in the Ingress")
              .formatted(host, addresses(outcomes, Outcome.FAILED_OVER_HTTPS), port));
    } else if (!outcomes.containsValue(Outcome.PASSED)) {
      throw new IssuanceException(
          Reason.HOST_UNREACHABLE,
          ("%s resolves to %s, where port %d does not respond; check the DNS records and the"
                  + " firewall, or set acme.selfCheck to false in the Ingress if only the leader"
                  + " cannot reach the address")
              .formatted(host, addresses(outcomes, Outcome.UNREACHABLE), port));
    }
  }

  /** Repeats a probe until it has passed for all addresses, or until the timeout. */
  private Map<InetAddress, Outcome> probe(
      List<InetAddress> addresses, Function<InetAddress, Outcome> probe)
      throws InterruptedException {
    Map<InetAddress, Outcome> outcomes = new LinkedHashMap<>();
    long start = System.nanoTime();
    do {
      for (InetAddress address : addresses) {
        if (outcomes.get(address) != Outcome.PASSED) {
          outcomes.put(address, probe.apply(address));
        }
      }
      if (outcomes.values().stream().allMatch(Outcome.PASSED::equals)) {
        break;
      }
      Thread.sleep(RETRY_DELAY);
    } while (System.nanoTime() - start < timeout.toNanos());
    return outcomes;
  }

  /** Returns no address for an unknown host. */
  private List<InetAddress> resolve(String host) {
    try {
      return Stream.of(resolver.resolve(host)).distinct().limit(MAX_ADDRESSES).toList();
    } catch (UnknownHostException _) {
      return List.of();
    }
  }

  private static String addresses(Map<InetAddress, Outcome> outcomes, Outcome outcome) {
    return outcomes.entrySet().stream()
        .filter(entry -> entry.getValue() == outcome)
        .map(entry -> entry.getKey().getHostAddress())
        .collect(Collectors.joining(", "));
  }

  /**
   * Uses sockets because the JDK's HTTP client cannot set the address and the host separately.
   *
   * @param proxy the HTTP proxy that has the address, or null if the host has it
   */
  private record Probe(
      InetAddress address,
      @Nullable HttpProxy proxy,
      String host,
      String thumbprint,
      String token) {
    Probe(InetAddress address, @Nullable HttpProxy proxy, String host, String thumbprint) {
      this(address, proxy, host, thumbprint, UUID.randomUUID().toString());
    }

    Outcome run(int port, int httpsPort) {
      String response = get(port, false);
      if (isAnswer(response)) {
        return Outcome.PASSED;
      } else if (!REDIRECT.matcher(response).lookingAt()) {
        return response.isEmpty() ? Outcome.UNREACHABLE : Outcome.WRONG_RESPONSE;
      }
      Matcher header = LOCATION.matcher(response);
      String location = header.find() ? header.group(1) : "";
      for (int target : List.of(DEFAULT_HTTPS_PORT, httpsPort)) {
        if (location.equalsIgnoreCase("https://" + host + ":" + target + path())
            || (target == DEFAULT_HTTPS_PORT
                && location.equalsIgnoreCase("https://" + host + path()))) {
          return isAnswer(get(target, true)) ? Outcome.PASSED : Outcome.FAILED_OVER_HTTPS;
        }
      }
      return Outcome.REDIRECTED_ELSEWHERE;
    }

    private String path() {
      return "/.well-known/acme-challenge/" + token;
    }

    private boolean isAnswer(String response) {
      return response.startsWith(" 200", "HTTP/1.1".length())
          && response.contains(token + "." + thumbprint);
    }

    /** Returns what the server has sent until the timeout, which can be nothing. */
    private String get(int port, boolean tls) {
      String request =
          (proxy == null || tls
                  ? "GET %s HTTP/1.1\r\nHost: %s\r\n".formatted(path(), host)
                  : toProxy(proxy, "GET http://%s:%d%s".formatted(host, port, path())))
              + "Connection: close\r\n\r\n";
      StringBuilder response = new StringBuilder();
      try (Socket plain = new Socket(Proxy.NO_PROXY)) {
        plain.connect(
            new InetSocketAddress(address, proxy == null ? port : proxy.port()),
            (int) REQUEST_TIMEOUT.toMillis());
        // A read timeout would not limit a handshake that arrives byte by byte.
        CompletableFuture.delayedExecutor(REQUEST_TIMEOUT.toMillis(), TimeUnit.MILLISECONDS)
            .execute(() -> abort(plain));
        Socket socket = tls ? withTls(plain, port) : plain;
        socket.getOutputStream().write(request.getBytes(StandardCharsets.US_ASCII));
        InputStream in = socket.getInputStream();
        byte[] buffer = new byte[MAX_RESPONSE_BYTES];
        for (int length = in.read(buffer); length >= 0; length = in.read(buffer)) {
          response.append(new String(buffer, 0, length, StandardCharsets.ISO_8859_1));
          if (isAnswer(response.toString()) || response.length() >= MAX_RESPONSE_BYTES) {
            break;
          }
        }
      } catch (IOException _) {
        // The outcome depends only on what the server has sent.
      }
      return response.toString();
    }

    private String toProxy(HttpProxy proxy, String methodAndTarget) {
      return "%s HTTP/1.1\r\nHost: %s\r\n".formatted(methodAndTarget, host)
          + proxy.authorization().map(it -> "Proxy-Authorization: " + it + "\r\n").orElse("");
    }

    /** If the proxy refuses the tunnel, the TLS handshake fails. */
    private void openTunnel(HttpProxy proxy, Socket plain, int port) throws IOException {
      String request = toProxy(proxy, "CONNECT " + host + ":" + port) + "\r\n";
      plain.getOutputStream().write(request.getBytes(StandardCharsets.US_ASCII));
      DataInputStream in = new DataInputStream(plain.getInputStream());
      String last = "----";
      while (!last.equals("\r\n\r\n")) {
        last = last.substring(1) + (char) in.readUnsignedByte();
      }
    }

    private Socket withTls(Socket plain, int port) throws IOException {
      if (proxy != null) {
        openTunnel(proxy, plain, port);
      }
      try {
        SSLContext context = SSLContext.getInstance("TLS");
        context.init(new KeyManager[0], new TrustManager[] {new AnyServer()}, null);
        return context.getSocketFactory().createSocket(plain, host, port, true);
      } catch (GeneralSecurityException e) {
        throw new IllegalStateException("TLS is not available in this Java runtime", e);
      }
    }

    private static void abort(Socket socket) {
      try {
        socket.close();
      } catch (IOException _) {
        // The socket is unusable either way.
      }
    }
  }

  /** Accepts every certificate, as an ACME server does. The request contains nothing secret. */
  private static final class AnyServer implements X509TrustManager {
    @Override
    public void checkServerTrusted(X509Certificate[] chain, String authType) {}

    @Override
    public void checkClientTrusted(X509Certificate[] chain, String authType)
        throws CertificateException {
      throw new CertificateException("the self-check accepts no clients");
    }

    @Override
    public X509Certificate[] getAcceptedIssuers() {
      return new X509Certificate[0];
    }
  }
}
