package dev.skep.api.validation.rules;

import dev.skep.api.model.Network;
import dev.skep.api.model.Route;
import dev.skep.api.model.ServiceSpec;
import dev.skep.api.model.TaskSpec;
import java.net.InetAddress;
import java.time.Duration;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * Validates the routes of one service. Route values are written to the proxy's configuration, so
 * each pattern lists the permitted characters, none of which has a meaning to HAProxy. Only the
 * values of headers need quoting.
 */
public final class RouteRules {

  /** Maximum number of entries in a list of addresses. */
  public static final int MAX_ADDRESS_RANGES = 64;

  private static final int MAX_HOST_LENGTH = 253;
  private static final int MAX_PATH_LENGTH = 200;
  private static final int MAX_PORT = 65_535;
  private static final Duration MIN_TIMEOUT = Duration.ofSeconds(1);
  private static final Duration MAX_TIMEOUT = Duration.ofHours(24);

  private static final int MAX_HEADERS = 16;

  /** Maximum length of all header names and values. The proxy reserves this room in a response. */
  private static final int MAX_HEADERS_LENGTH = 3_000;

  private static final Pattern HEADER_NAME = Pattern.compile("[A-Za-z0-9][A-Za-z0-9-]*");
  private static final Pattern HEADER_VALUE = Pattern.compile("[ -~]*");

  /** The headers that frame a message, control its connection, or carry a session. */
  private static final Set<String> RESERVED_HEADERS =
      Set.of(
          "connection",
          "content-encoding",
          "content-length",
          "keep-alive",
          "proxy-connection",
          "set-cookie",
          "te",
          "trailer",
          "transfer-encoding",
          "upgrade");

  private static final String LABEL = "[a-z0-9](?:[a-z0-9-]{0,61}[a-z0-9])?";

  /** The last label starts with a letter, which excludes IP addresses. */
  private static final Pattern HOST = Pattern.compile("(?:" + LABEL + "\\.)*(?=[a-z])" + LABEL);

  private static final String SEGMENTS = "(?:/(?!\\.\\.?(?:/|$))[A-Za-z0-9._~@-]+)+";
  private static final Pattern PATH = Pattern.compile("/|" + SEGMENTS);
  private static final Pattern REDIRECT =
      Pattern.compile("https?://([a-z0-9.-]+)(?::[0-9]{1,5})?(" + SEGMENTS + ")?");
  private static final Pattern ADDRESS_RANGE =
      Pattern.compile("([0-9a-fA-F:.]{2,45})(?:/(0|[1-9][0-9]{0,2}))?");
  private static final Pattern DOTTED_QUAD =
      Pattern.compile("(?:(?:0|[1-9][0-9]{0,2})\\.){3}(?:0|[1-9][0-9]{0,2})");

  private final Route route;
  private final String prefix;
  private final Violations violations;

  private RouteRules(Route route, String prefix, Violations violations) {
    this.route = route;
    this.prefix = prefix;
    this.violations = violations;
  }

  /**
   * Returns whether a string is a lowercase DNS name (RFC 1123) that is not an IP address, or a
   * wildcard. Clients accept a wildcard certificate only if at least two labels follow the star.
   */
  public static boolean isHost(String host) {
    String name = Route.isWildcard(host) && host.lastIndexOf('.') > 1 ? host.substring(2) : host;
    return host.length() <= MAX_HOST_LENGTH && HOST.matcher(name).matches();
  }

  /** Returns whether a string is an IPv4 or IPv6 address, with or without a prefix length. */
  public static boolean isAddressRange(String range) {
    Matcher parts = ADDRESS_RANGE.matcher(range);
    if (!parts.matches()) {
      return false;
    }
    String address = parts.group(1);
    // Other notations, such as octal or embedded IPv4, mean different things to different parsers.
    if (address.contains(":") ? address.contains(".") : !DOTTED_QUAD.matcher(address).matches()) {
      return false;
    }
    try {
      int bits = InetAddress.ofLiteral(address).getAddress().length * Byte.SIZE;
      return parts.group(2) == null || Integer.parseInt(parts.group(2)) <= bits;
    } catch (IllegalArgumentException e) {
      return false;
    }
  }

  /** Returns whether a route is valid, regardless of the other routes. */
  public static boolean isValid(Route route) {
    Violations violations = new Violations();
    new RouteRules(route, "", violations).checkAll();
    return violations.toList().isEmpty();
  }

  static void check(ServiceSpec spec, Violations violations) {
    List<Route> routes = spec.routes();
    Violations.DuplicateDetector names = violations.new DuplicateDetector();
    Map<String, Route> firstOfHost = new HashMap<>();
    for (int i = 0; i < routes.size(); i++) {
      Route route = routes.get(i);
      String path = "routes[" + i + "]";
      new RouteRules(route, path + ".", violations).checkAll();
      violations.require(
          !loops(route, routes),
          path + ".redirect",
          Rule.REDIRECT_LOOP,
          printable(route.redirect()));
      names.add(route.name(), path, Rule.DUPLICATE_ROUTE, printable(route.name()));
      violations.require(
          firstOfHost.computeIfAbsent(route.host(), _ -> route).hasSameTls(route),
          path,
          Rule.ROUTE_TLS_CONFLICT,
          printable(route.host()));
    }
    violations.require(routes.isEmpty() || !spec.isJob(), "routes", Rule.ROUTE_ON_JOB);
    spec.task().networks().stream()
        .map(TaskSpec.NetworkAttachment::network)
        .filter(name -> name.equals(Network.HOST) || name.equals(Network.NONE))
        .filter(_ -> spec.isProxied())
        .findFirst()
        .ifPresent(name -> violations.add("routes", Rule.ROUTE_WITHOUT_NETWORK, name));
  }

  private void checkAll() {
    require(
        isHost(route.host()),
        "host",
        route.host().contains("*") ? Rule.WILDCARD_ROUTE : Rule.ROUTE_HOST,
        printable(route.host()));
    require(
        route.path().length() <= MAX_PATH_LENGTH && PATH.matcher(route.path()).matches(),
        "path",
        Rule.ROUTE_PATH,
        printable(route.path()));
    require(!route.stripPrefix() || !route.path().equals("/"), "stripPrefix", Rule.NO_PREFIX);
    if (route.forwards()) {
      require(route.port() >= 1 && route.port() <= MAX_PORT, "port", Rule.ROUTE_PORT);
    } else {
      checkRedirect();
    }
    require(
        route.allow().size() <= MAX_ADDRESS_RANGES,
        "allow",
        Rule.ADDRESS_RANGE_COUNT,
        MAX_ADDRESS_RANGES);
    for (int i = 0; i < route.allow().size(); i++) {
      String range = route.allow().get(i);
      require(isAddressRange(range), "allow[" + i + "]", Rule.ADDRESS_RANGE, printable(range));
    }
    checkTimeout("timeout", "timeout", route.timeout());
    checkTimeout("websocketTimeout", "websocket_timeout", route.websocketTimeout());
    boolean hasCertificate = route.tlsCertificate() != null;
    require(
        hasCertificate == (route.tlsKey() != null),
        hasCertificate ? "tlsCertificate" : "tlsKey",
        Rule.CERTIFICATE_WITHOUT_KEY);
    require(!hasCertificate || route.tls() == Route.Tls.AUTO, "tls", Rule.CERTIFICATE_WITH_TLS);
    require(!route.hsts() || route.tls() != Route.Tls.NONE, "hsts", Rule.HSTS_WITHOUT_TLS);
    checkResponseHeaders();
    if (route.rateLimit() != null) {
      checkRateLimit(route.rateLimit());
    }
  }

  /** The errors do not quote a value, because it may contain a token. */
  private void checkResponseHeaders() {
    Set<String> seen = new HashSet<>();
    int length = 0;
    for (Map.Entry<String, String> header : route.responseHeaders().entrySet()) {
      String name = printable(header.getKey());
      String lowercase = name.toLowerCase(Locale.ROOT);
      String field = "responseHeaders";
      require(HEADER_NAME.matcher(header.getKey()).matches(), field, Rule.HEADER_NAME, name);
      require(!RESERVED_HEADERS.contains(lowercase), field, Rule.HEADER_RESERVED, name);
      require(seen.add(lowercase), field, Rule.HEADER_DUPLICATE, name);
      require(HEADER_VALUE.matcher(header.getValue()).matches(), field, Rule.HEADER_VALUE, name);
      length += header.getKey().length() + header.getValue().length();
    }
    require(
        route.responseHeaders().size() <= MAX_HEADERS && length <= MAX_HEADERS_LENGTH,
        "responseHeaders",
        Rule.HEADERS_SIZE,
        MAX_HEADERS,
        MAX_HEADERS_LENGTH);
  }

  private void checkRateLimit(Route.RateLimit limit) {
    require(
        limit.requests() >= 1 && limit.requests() <= Route.RateLimit.MAX_REQUESTS,
        "rateLimit.requests",
        Rule.RATE_LIMIT_REQUESTS,
        Route.RateLimit.MAX_REQUESTS);
    require(
        limit.period().compareTo(MIN_TIMEOUT) >= 0
            && limit.period().compareTo(Route.RateLimit.MAX_PERIOD) <= 0,
        "rateLimit.period",
        Rule.RATE_LIMIT_PERIOD);
  }

  private void checkRedirect() {
    require(route.port() == 0, "port", Rule.REDIRECT_WITH_PORT);
    String target = route.redirect();
    require(
        target.length() <= MAX_HOST_LENGTH + MAX_PATH_LENGTH && REDIRECT.matcher(target).matches(),
        "redirect",
        Rule.REDIRECT_URL,
        printable(target));
  }

  /** Returns whether a route is the one of its service that matches its own redirect. */
  private static boolean loops(Route route, List<Route> routes) {
    String scheme = route.issuer() == Route.Issuer.NONE ? "http://" : "https://";
    String location = route.redirect() + (route.stripPrefix() ? "" : route.path()) + "/";
    return !route.forwards()
        && routes.stream()
            .filter(other -> location.startsWith(scheme + other.name() + "/"))
            .max(Comparator.comparingInt(other -> other.path().length()))
            .filter(route::equals)
            .isPresent();
  }

  private void checkTimeout(String field, String key, @Nullable Duration timeout) {
    require(
        timeout == null
            || (timeout.compareTo(MIN_TIMEOUT) >= 0 && timeout.compareTo(MAX_TIMEOUT) <= 0),
        field,
        Rule.ROUTE_TIMEOUT,
        key);
  }

  private void require(boolean condition, String field, Rule rule, Object... values) {
    violations.require(condition, prefix + field, rule, values);
  }

  /** Keeps an invalid value from adding lines or terminal commands to an error message. */
  private static String printable(String value) {
    return value.substring(0, Math.min(value.length(), MAX_HOST_LENGTH)).replaceAll("\\p{Cc}", "?");
  }
}
