package dev.skep.cli.client;

import dev.skep.manifests.input.ClientPaths;
import java.nio.file.FileSystems;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** The location of a daemon, as written in {@code SKEP_HOST}, {@code -H} or a context. */
public sealed interface DaemonHost {
  /** Default path of the skepd socket. */
  String DEFAULT_SOCKET = "/run/skep/skep.sock";

  /** Returns the URL that {@link #parseList} converts to this host. */
  String url();

  /** A daemon on this machine. */
  record Unix(Path socket) implements DaemonHost {
    @Override
    public String url() {
      return "unix://" + ClientPaths.toUnix(socket);
    }
  }

  /**
   * A daemon whose socket is reached through the system's {@code ssh}. All parts become arguments
   * of {@code ssh}, which can pass them to a shell through {@code ProxyCommand}. They therefore
   * cannot start with a dash or contain characters that ssh or a shell would interpret.
   *
   * @param user the login name, or empty to use the SSH configuration
   * @param host the hostname or SSH alias; an IPv6 address is in brackets
   * @param port the port, or 0 to use the SSH configuration
   * @param socket the absolute path of the socket on the host
   */
  record Ssh(String user, String host, int port, String socket) implements DaemonHost {
    private static final Pattern URL =
        Pattern.compile(
            "ssh://(?:(?<user>\\w[\\w.@-]*)@)?" + Https.AUTHORITY + "(?<socket>/[\\w./-]*)?");

    @Override
    public String url() {
      return "ssh://"
          + (user.isEmpty() ? "" : user + "@")
          + host
          + (port == 0 ? "" : ":" + port)
          + (socket.equals(DEFAULT_SOCKET) ? "" : socket);
    }
  }

  /**
   * A manager's TLS port, which requires an access token.
   *
   * @param address the address as host:port
   */
  record Https(String address) implements DaemonHost {
    private static final int DEFAULT_PORT = 2377;
    private static final String AUTHORITY =
        "(?<host>\\w[\\w.-]*|\\[[\\p{XDigit}:.]+])(?::(?<port>[1-9]\\d{0,4}))?";
    private static final Pattern URL = Pattern.compile("https://" + AUTHORITY + "/?");

    @Override
    public String url() {
      return "https://" + address;
    }
  }

  /**
   * Parses a comma-separated list of URLs.
   *
   * @return at least one host
   * @throws IllegalArgumentException if a URL is invalid; the message is written for users, and
   *     omits a URL that may contain a credential
   */
  static List<DaemonHost> parseList(String urls) {
    return Arrays.stream(urls.split(",", -1)).map(url -> parse(url.strip())).toList();
  }

  private static DaemonHost parse(String url) {
    if (url.contains("SKEPTKN") || url.matches("\\w+://[^/]*:.*@.*")) {
      throw new IllegalArgumentException(
          "invalid host: the URL must not contain a password or token; set SKEP_TOKEN instead");
    }
    if (url.matches("unix:///\\P{Cntrl}+")) {
      return new Unix(
          ClientPaths.toLocal(url.substring("unix://".length()), FileSystems.getDefault()));
    }
    Matcher ssh = Ssh.URL.matcher(url);
    if (ssh.matches()) {
      String user = ssh.group("user");
      String socket = ssh.group("socket");
      return new Ssh(
          user == null ? "" : user,
          ssh.group("host"),
          port(ssh, 0),
          socket == null || socket.equals("/") ? DEFAULT_SOCKET : socket);
    }
    Matcher https = Https.URL.matcher(url);
    if (https.matches()) {
      return new Https(https.group("host") + ":" + port(https, Https.DEFAULT_PORT));
    }
    throw new IllegalArgumentException(
        "invalid host '%s': use ssh://[USER@]HOST[:PORT], https://HOST[:PORT] or unix:///PATH"
            .formatted(url));
  }

  private static int port(Matcher url, int defaultPort) {
    String digits = url.group("port");
    int port = digits == null ? defaultPort : Integer.parseInt(digits);
    if (port > 65_535) {
      throw new IllegalArgumentException(
          "invalid host '" + url.group() + "': the port must be between 1 and 65535");
    }
    return port;
  }
}
