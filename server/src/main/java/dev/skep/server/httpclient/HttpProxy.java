package dev.skep.server.httpclient;

import static java.net.HttpURLConnection.HTTP_PROXY_AUTH;
import static java.nio.charset.StandardCharsets.UTF_8;

import java.net.ConnectException;
import java.net.InetSocketAddress;
import java.net.NoRouteToHostException;
import java.net.URI;
import java.net.URLDecoder;
import java.net.URLEncoder;
import java.net.UnknownHostException;
import java.util.Base64;
import java.util.Objects;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * A forward proxy. Only {@link #url} and {@link #authorization} reveal its credentials.
 *
 * @param host a name or an IP address, with brackets for IPv6
 * @param username the user for basic authentication, or empty for none
 */
public record HttpProxy(String host, int port, String username, String password) {
  private static final int DEFAULT_PORT = 80;
  private static final int MAX_PORT = 65_535;
  private static final String UNREACHABLE =
      "is unreachable; start it, or correct the http-proxy setting of skepd";

  /** Unlike {@link URI}, this accepts an underscore in the host and an at sign in the password. */
  private static final Pattern URL =
      Pattern.compile(
          "(?i)(?:http://)?(?:(?<user>[^:/]+)(?::(?<password>[^/]*))?@)?"
              + "(?<host>[\\w.-]+|\\[[\\p{XDigit}:.]+])(?::(?<port>\\d{1,5}))?/?");

  /** Matches how the JDK's two clients, JGit, and Netty report the response of a proxy. */
  private static final Pattern REFUSAL =
      Pattern.compile(
          "(?:Proxy returns \"HTTP/\\S+|Tunnel failed, got:|, status:|:(?= 407 )) (\\d{3})");

  /**
   * Parses {@code [http://][USER:PASSWORD@]HOST[:PORT]}, with percent-encoded credentials.
   *
   * @return empty if the URL has another form
   */
  public static Optional<HttpProxy> parse(String url) {
    Matcher parts = URL.matcher(url.strip());
    if (!parts.matches()) {
      return Optional.empty();
    }
    int port = parts.group("port") == null ? DEFAULT_PORT : Integer.parseInt(parts.group("port"));
    try {
      return Optional.of(
              new HttpProxy(
                  parts.group("host"), port, decode(parts, "user"), decode(parts, "password")))
          .filter(_ -> port > 0 && port <= MAX_PORT);
    } catch (IllegalArgumentException invalidEscape) {
      return Optional.empty();
    }
  }

  private static String decode(Matcher parts, String group) {
    String text = Objects.requireNonNullElse(parts.group(group), "");
    return URLDecoder.decode(text.replace("+", "%2B"), UTF_8);
  }

  private static String encode(String text) {
    return URLEncoder.encode(text, UTF_8).replace("+", "%20");
  }

  /** Returns the URL with the credentials. */
  String url() {
    String login = username.isEmpty() ? "" : encode(username) + ":" + encode(password) + "@";
    return "http://" + login + host + ":" + port;
  }

  /** Returns the unresolved address, so that a client resolves it for each connection. */
  public InetSocketAddress address() {
    return InetSocketAddress.createUnresolved(host.replaceAll("[\\[\\]]", ""), port);
  }

  /** Returns the value of the {@code Proxy-Authorization} header, or empty without a user. */
  public Optional<String> authorization() {
    return Optional.of(username + ":" + password)
        .filter(_ -> !username.isEmpty())
        .map(login -> "Basic " + Base64.getEncoder().encodeToString(login.getBytes(UTF_8)));
  }

  /**
   * Explains why a request did not get past this proxy, and names the remedy.
   *
   * @return empty if the failure is not known to come from the proxy
   */
  public Optional<String> explain(Throwable failure) {
    boolean unreachable = false;
    for (Throwable cause = failure; cause != null; cause = cause.getCause()) {
      Matcher refusal = REFUSAL.matcher(String.valueOf(cause.getMessage()));
      if (refusal.find()) {
        return Optional.of(explain(Integer.parseInt(refusal.group(1))));
      }
      // A client resolves and connects to only the proxy.
      unreachable |=
          cause instanceof ConnectException
              || cause instanceof NoRouteToHostException
              || cause instanceof UnknownHostException;
    }
    return unreachable ? Optional.of(this + " " + UNREACHABLE) : Optional.empty();
  }

  /** Explains the status code with which this proxy has refused a request. */
  public String explain(int status) {
    if (status != HTTP_PROXY_AUTH) {
      return "%s responded with status %d; check that it allows and can reach the server, or add the server to the no-proxy setting of skepd"
          .formatted(this, status);
    }
    return this
        + (username.isEmpty()
            ? " requires authentication; add USER:PASSWORD@ to"
            : " rejected the credentials; correct them in")
        + " the http-proxy setting of skepd";
  }

  /**
   * Explains why a request of restic or lego did not get past the proxy of its node.
   *
   * @param output the program's error output, which includes the errors of Go's HTTP client
   * @return empty if the failure is not known to come from a proxy
   */
  public static Optional<String> explainOutput(String output) {
    if (output.contains("proxyconnect tcp")) {
      return Optional.of("the node's HTTP proxy " + UNREACHABLE);
    } else if (output.contains("Proxy Authentication Required")) {
      return Optional.of(
          "the node's HTTP proxy requires other credentials; correct the http-proxy setting of skepd");
    }
    return Optional.empty();
  }

  /** Returns a phrase for messages, such as {@code the HTTP proxy squid.example.com:3128}. */
  @Override
  public String toString() {
    return "the HTTP proxy " + host + ":" + port;
  }
}
