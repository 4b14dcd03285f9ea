package dev.skep.server.httpclient;

import java.io.IOException;
import java.math.BigInteger;
import java.net.Authenticator;
import java.net.InetAddress;
import java.net.PasswordAuthentication;
import java.net.Proxy;
import java.net.ProxySelector;
import java.net.SocketAddress;
import java.net.URI;
import java.net.URL;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * Selects the proxy for a request to a server outside the cluster. Only the clients of such servers
 * get these settings, so they cannot affect the traffic between nodes.
 *
 * <p>The rules are those of Go's {@code httpproxy} package, which the Docker Engine, restic, and
 * lego follow too.
 *
 * @param http the proxy for {@code http} URLs
 * @param https the proxy for {@code https} URLs
 * @param noProxy the servers to reach directly: {@code *}, CIDR blocks, and IP addresses or domains
 *     with an optional port. A domain includes its subdomains, and with a leading dot only those.
 */
public record HttpProxySettings(
    Optional<HttpProxy> http, Optional<HttpProxy> https, List<String> noProxy) {
  /** The settings of a host without a proxy. */
  public static final HttpProxySettings NONE =
      new HttpProxySettings(Optional.empty(), Optional.empty(), List.of());

  private static final Pattern WITH_PORT = Pattern.compile("(\\[.*]|[^:]*):(\\d{1,5})");
  private static final Pattern CIDR = Pattern.compile("(.+)/(\\d{1,3})");

  public HttpProxySettings {
    noProxy = noProxy.stream().map(entry -> entry.toLowerCase(Locale.ROOT)).toList();
  }

  /** Returns the proxy for a URL, or empty for a direct connection. */
  public Optional<HttpProxy> select(URI url) {
    String authority = String.valueOf(url.getRawAuthority()).replaceFirst(".*@", "");
    Matcher server = WITH_PORT.matcher(authority);
    return server.matches()
        ? select(url.getScheme(), server.group(1), Integer.parseInt(server.group(2)))
        : select(url.getScheme(), authority, -1);
  }

  /**
   * Returns the proxy for a server, or empty for a direct connection. Resolves no names.
   *
   * @param port the server's port, or -1 for the default of the scheme
   */
  public Optional<HttpProxy> select(String scheme, String host, int port) {
    boolean secure = "https".equalsIgnoreCase(scheme);
    String name = host.toLowerCase(Locale.ROOT);
    int defaultPort = secure ? 443 : 80;
    return (secure ? https : http.filter(_ -> "http".equalsIgnoreCase(scheme)))
        .filter(_ -> !isDirect(name, port < 0 ? defaultPort : port));
  }

  private boolean isDirect(String host, int port) {
    return host.equals("localhost")
        || literal(host).filter(InetAddress::isLoopbackAddress).isPresent()
        || noProxy.stream().anyMatch(entry -> matches(entry, host, port));
  }

  private static boolean matches(String entry, String host, int port) {
    Matcher withPort = WITH_PORT.matcher(entry);
    Optional<InetAddress> address = literal(host);
    if (entry.equals("*")) {
      return true;
    } else if (withPort.matches()) {
      return Integer.parseInt(withPort.group(2)) == port && matches(withPort.group(1), host, port);
    } else if (address.isEmpty()) {
      return host.equals(entry) || host.endsWith(entry.replaceFirst("^(\\*?\\.)?", "."));
    }
    return isInRange(address.get(), entry) || address.equals(literal(entry));
  }

  /** Returns whether a string is a CIDR range that contains an address. */
  public static boolean isInRange(InetAddress address, String range) {
    Matcher cidr = CIDR.matcher(range);
    return cidr.matches()
        && literal(cidr.group(1))
            .filter(network -> contains(network, Integer.parseInt(cidr.group(2)), address))
            .isPresent();
  }

  private static boolean contains(InetAddress network, int prefixLength, InetAddress address) {
    byte[] first = network.getAddress();
    byte[] second = address.getAddress();
    return first.length == second.length
        && new BigInteger(1, first).xor(new BigInteger(1, second)).bitLength()
            <= first.length * Byte.SIZE - prefixLength;
  }

  private static Optional<InetAddress> literal(String host) {
    try {
      return Optional.of(InetAddress.ofLiteral(host));
    } catch (IllegalArgumentException notAnAddress) {
      return Optional.empty();
    }
  }

  /** Returns the variables that give a program these settings. They include the credentials. */
  public Map<String, String> environment() {
    Map<String, String> variables = new HashMap<>();
    http.ifPresent(proxy -> variables.put("HTTP_PROXY", proxy.url()));
    https.ifPresent(proxy -> variables.put("HTTPS_PROXY", proxy.url()));
    if (hasProxy()) {
      variables.put("NO_PROXY", String.join(",", noProxy));
    }
    return variables;
  }

  private boolean hasProxy() {
    return http.isPresent() || https.isPresent();
  }

  /** Returns the selector for a client of the JDK. Without a proxy, it is the JVM's default. */
  public ProxySelector selector() {
    if (!hasProxy()) {
      return ProxySelector.getDefault();
    }
    return new ProxySelector() {
      @Override
      public List<Proxy> select(URI url) {
        return List.of(
            HttpProxySettings.this
                .select(url)
                .map(proxy -> new Proxy(Proxy.Type.HTTP, proxy.address()))
                .orElse(Proxy.NO_PROXY));
      }

      @Override
      public void connectFailed(URI url, SocketAddress proxy, IOException failure) {
        // The client reports the failure, and there is no other proxy to select.
      }
    };
  }

  /**
   * Lets the JDK's clients authenticate to the proxies. This affects the whole process, because
   * JGit does not expose its connections. Call it before the first request.
   */
  public void installCredentials() {
    if (!hasProxy()) {
      return;
    }
    // By default, the JDK omits basic credentials from a CONNECT request.
    System.setProperty("jdk.http.auth.tunneling.disabledSchemes", "");
    // Otherwise, it sends a rejected password 20 times. JGit has its own redirect limit.
    System.setProperty("http.maxRedirects", "3");
    Authenticator.setDefault(
        new Authenticator() {
          @Override
          protected @Nullable PasswordAuthentication getPasswordAuthentication() {
            URL url = getRequestingURL();
            return getRequestorType() != RequestorType.PROXY
                ? null
                : select(url.getProtocol(), url.getHost(), url.getPort())
                    .filter(proxy -> !proxy.username().isEmpty())
                    .map(it ->
                        new PasswordAuthentication(it.username(), it.password().toCharArray()))
                    .orElse(null);
          }
        });
  }
}
