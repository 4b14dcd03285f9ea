package dev.skep.server.leader.certificate;

import dev.skep.controllers.certificate.CertificateProblem.Reason;
import java.io.IOException;
import java.io.InputStream;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.Proxy;
import java.net.Socket;
import java.net.UnknownHostException;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Checks that a host reaches this cluster's proxy, by sending the request that an ACME server would
 * send. Unlike a failed validation, a failed check does not count toward a rate limit.
 *
 * <p>The user who deploys a route controls its addresses. The check therefore follows no redirects
 * and reports nothing from a response.
 *
 * @param timeout how long to repeat the check while the proxies load a new route
 */
record HostSelfCheck(Resolver resolver, Duration timeout) {
  /**
   * The check with the system's resolver. The JVM caches addresses for 30 seconds and missing names
   * for 10, so a name is resolved once per attempt, and the backoff covers DNS changes.
   */
  static final HostSelfCheck SYSTEM =
      new HostSelfCheck(InetAddress::getAllByName, Duration.ofSeconds(5));

  private static final Duration RETRY_DELAY = Duration.ofMillis(250);
  private static final Duration REQUEST_TIMEOUT = Duration.ofSeconds(2);
  private static final int MAX_ADDRESSES = 16;
  private static final int MAX_RESPONSE_BYTES = 8_192;

  /** Resolves a host to its addresses. */
  interface Resolver {
    InetAddress[] resolve(String host) throws UnknownHostException;
  }

  private enum Outcome {
    PASSED,
    UNREACHABLE,
    WRONG_RESPONSE
  }

  /**
   * Returns if at least one address reaches the proxy and none reaches another server. The leader
   * may be unable to reach some addresses, for example if it has no IPv6 connectivity.
   */
  void verify(String host, int port, String thumbprint)
      throws IssuanceException, InterruptedException {
    List<InetAddress> addresses = resolve(host);
    Map<InetAddress, Outcome> outcomes = new LinkedHashMap<>();
    long start = System.nanoTime();
    while (true) {
      for (InetAddress address : addresses) {
        if (outcomes.get(address) != Outcome.PASSED) {
          outcomes.put(address, probe(new InetSocketAddress(address, port), host, thumbprint));
        }
      }
      if (outcomes.values().stream().allMatch(Outcome.PASSED::equals)) {
        return;
      }
      Thread.sleep(RETRY_DELAY);
      if (System.nanoTime() - start >= timeout.toNanos()) {
        break;
      }
    }
    if (outcomes.containsValue(Outcome.WRONG_RESPONSE)) {
      throw new IssuanceException(
          Reason.WRONG_SERVER,
          ("%s resolves to %s, where port %d is not served by this cluster's proxy; correct the"
                  + " DNS records, or forward /.well-known/acme-challenge/ to the proxy")
              .formatted(host, addresses(outcomes, Outcome.WRONG_RESPONSE), port));
    } else if (!outcomes.containsValue(Outcome.PASSED)) {
      throw new IssuanceException(
          Reason.HOST_UNREACHABLE,
          ("%s resolves to %s, where port %d does not respond; check the DNS records and the"
                  + " firewall, or set acme.selfCheck to false in the Ingress if only the leader"
                  + " cannot reach the address")
              .formatted(host, addresses(outcomes, Outcome.UNREACHABLE), port));
    }
  }

  private List<InetAddress> resolve(String host) throws IssuanceException {
    try {
      return Stream.of(resolver.resolve(host)).distinct().limit(MAX_ADDRESSES).toList();
    } catch (UnknownHostException e) {
      throw new IssuanceException(
          Reason.DNS_NOT_FOUND,
          "%s does not resolve; create an A or AAAA record that points to a node of the cluster"
              .formatted(host));
    }
  }

  private static String addresses(Map<InetAddress, Outcome> outcomes, Outcome outcome) {
    return outcomes.entrySet().stream()
        .filter(entry -> entry.getValue() == outcome)
        .map(entry -> entry.getKey().getHostAddress())
        .collect(Collectors.joining(", "));
  }

  /** Uses a socket because the JDK's HTTP client cannot set the address and the host separately. */
  private static Outcome probe(InetSocketAddress address, String host, String thumbprint) {
    String token = UUID.randomUUID().toString();
    String request =
        "GET /.well-known/acme-challenge/%s HTTP/1.1\r\nHost: %s\r\nConnection: close\r\n\r\n"
            .formatted(token, host);
    StringBuilder response = new StringBuilder();
    long start = System.nanoTime();
    try (Socket socket = new Socket(Proxy.NO_PROXY)) {
      socket.connect(address, (int) REQUEST_TIMEOUT.toMillis());
      socket.setSoTimeout((int) REQUEST_TIMEOUT.toMillis());
      socket.getOutputStream().write(request.getBytes(StandardCharsets.US_ASCII));
      InputStream in = socket.getInputStream();
      byte[] buffer = new byte[MAX_RESPONSE_BYTES];
      for (int length = in.read(buffer); length >= 0; length = in.read(buffer)) {
        response.append(new String(buffer, 0, length, StandardCharsets.ISO_8859_1));
        if (response.toString().startsWith(" 200", "HTTP/1.1".length())
            && response.indexOf(token + "." + thumbprint) >= 0) {
          return Outcome.PASSED;
        } else if (response.length() >= MAX_RESPONSE_BYTES
            || System.nanoTime() - start > REQUEST_TIMEOUT.toNanos()) {
          break;
        }
      }
    } catch (IOException _) {
      // The outcome depends only on whether a server sent anything.
    }
    return response.isEmpty() ? Outcome.UNREACHABLE : Outcome.WRONG_RESPONSE;
  }
}
