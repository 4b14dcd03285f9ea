package dev.skep.agent.proxy;

import dev.skep.api.Bytes;
import dev.skep.api.model.Network;
import dev.skep.api.model.Route;
import dev.skep.api.validation.rules.RouteRules;
import dev.skep.api.value.Cidr;
import dev.skep.api.wire.agent.NodeNetworks.Overlay;
import dev.skep.api.wire.agent.ProxyConfig;
import dev.skep.api.wire.agent.ProxyConfig.ProxyRoute;
import dev.skep.api.wire.agent.ProxyConfig.VirtualHost;
import java.io.ByteArrayOutputStream;
import java.time.Duration;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Renders the configuration for HAProxy 3.2 and later. The managers validate all values, but
 * invalid ones are skipped here too, so that they can never add directives.
 */
final class ProxyRenderer {
  private static final Pattern DIGEST = Pattern.compile("[0-9a-f]{64}");

  /** HAProxy rejects a certificate list that has a line of more than 64 KiB. */
  private static final int MAX_FILTERS_LENGTH = 64_000;

  /**
   * The built-in HTTP client is never used. Without verification, it does not load the system's CA
   * certificates, which takes most of the time of a reload. The single retry keeps a request that
   * crashes its task from crashing all tasks.
   */
  private static final String GLOBAL =
      """
      .if !version_atleast(3.2)
      .alert "skep needs HAProxy 3.2 or later; change the image of the Ingress"
      .endif
        localpeer local
        fd-hard-limit 65536
        hard-stop-after 24h
        mworker-max-reloads 1000
        tune.bufsize 37888
        tune.maxrewrite 4096
        tune.http.maxhdr 500
        httpclient.ssl.verify none
        ssl-default-bind-options ssl-min-ver TLSv1.2
        ssl-load-extra-files none

      defaults
        mode http
        balance roundrobin
        http-reuse always
        retries 1
        retry-on conn-failure empty-response
        option redispatch 1
        option idle-close-on-response
        option http-ignore-probes
        timeout connect 2s
        timeout server 60s
        timeout http-request 10s
        timeout http-keep-alive 60s
        http-error status 502 content-type text/plain string "502 no valid response from the task\\n"
        http-error status 503 content-type text/plain string "503 no task accepts connections\\n"
        http-error status 504 content-type text/plain string "504 the task did not respond in time\\n"

      backend suspended
        http-request return status 503 content-type text/plain string "503 down for maintenance\\n" \
      hdr Cache-Control no-store hdr Retry-After 60

      backend not_found
        http-request return status 404 content-type text/plain string "404 route not found\\n"
      """;

  /** The length keeps HAProxy from interpreting any part of a page. */
  private static final String PAGE_HEADERS =
      """
      HTTP/1.1 503 Service Unavailable\r
      Content-Type: text/html; charset=utf-8\r
      Cache-Control: no-store\r
      Retry-After: 60\r
      Content-Length: %s\r
      \r
      """;

  private final ProxyLayout layout;
  private final Map<String, Bytes> files = new HashMap<>();

  private ProxyRenderer(ProxyLayout layout) {
    this.layout = layout;
  }

  /**
   * Returns the configuration without servers, which {@link ServerSync#withServers} adds.
   *
   * @param certificates the PEM files and maintenance pages by digest
   */
  static RenderedConfig render(
      ProxyConfig config, Map<String, Bytes> certificates, Overlay ingress, ProxyLayout layout) {
    return new ProxyRenderer(layout).renderAll(config, certificates, ingress);
  }

  private RenderedConfig renderAll(
      ProxyConfig config, Map<String, Bytes> certificates, Overlay ingress) {
    List<VirtualHost> hosts =
        config.hosts().stream().filter(host -> RouteRules.isHost(host.name())).toList();
    List<ProxyRoute> routes = hosts.stream().flatMap(ProxyRenderer::validRoutes).toList();
    List<Cidr> mesh = ingress.subnets().stream().map(Network.Subnet::range).toList();
    List<String> clientTimeouts = routes.stream().flatMap(ProxyRenderer::timeoutLine).toList();
    List<String> restrictions =
        hosts.stream().flatMap(ProxyRenderer::restrictionLines).sorted(longestFirst()).toList();
    Map<BackendName, String> pages = new LinkedHashMap<>();
    routes.forEach(entry ->
        addPage(entry.route(), certificates)
            .ifPresent(path -> pages.put(BackendName.of(entry), path)));
    FrontendSection frontend =
        new FrontendSection(
            config,
            ingress,
            layout.bindAddress(),
            clientTimeouts.isEmpty() ? "" : addFile(".map", clientTimeouts.stream()),
            addFile(
                ".list",
                hosts.stream().flatMap(host -> certificateLine(host, hosts, certificates))),
            addFile(".map", hosts.stream().map(host -> host.name() + " " + host.issuer().name())),
            addFile(".map", routes.stream().map(ProxyRenderer::routeLine).sorted(longestFirst())),
            restrictions.isEmpty() ? "" : addFile(".map", restrictions.stream()),
            addFile(
                SuspensionSync.EXTENSION,
                SuspensionSync.of(config).versions().entrySet().stream()
                    .map(it -> it.getKey() + " " + it.getValue())),
            addFile(
                ".map",
                pages.keySet().stream()
                    .map(name -> name + " " + BackendSection.pageBackend(name))));
    files.put(ServerSync.OVERRIDES_FILE, Bytes.EMPTY);
    StringBuilder body =
        new StringBuilder(GLOBAL).append(BackendCounters.TABLES).append(frontend.render());
    boolean checksUpdates = routes.stream().anyMatch(ProxyRoute::checksUpdates);
    if (checksUpdates) {
      body.append(BrokenRequests.TABLES);
    }
    if (checksUpdates || routes.stream().anyMatch(entry -> entry.route().rateLimit() != null)) {
      body.append("\npeers %s\n".formatted(BackendSection.PEERS))
          .append("  peer local abns@skep-proxy%s\n".formatted(layout.bindAddress()));
    }
    routes.stream().map(BackendSection::userList).distinct().forEach(body::append);
    routes.forEach(route ->
        body.append(
            BackendSection.render(
                route, mesh, layout, pages.getOrDefault(BackendName.of(route), ""))));
    String version = RenderedConfig.hash(body.toString());
    return new RenderedConfig("global\n  description " + version + "\n" + body, files);
  }

  /** A route with an invalid allow list is kept, so that its path stays protected. */
  private static Stream<ProxyRoute> validRoutes(VirtualHost host) {
    Set<String> paths = new HashSet<>();
    return host.routes().stream()
        .filter(entry -> entry.route().host().equals(host.name()))
        .filter(entry -> RouteRules.isValid(entry.route().withAllow(List.of())))
        .filter(entry -> paths.add(entry.route().path()));
  }

  /** The trailing slash makes a prefix match whole segments. */
  private static String routeLine(ProxyRoute entry) {
    return entry.route().name() + "/ " + BackendName.of(entry);
  }

  /**
   * Returns a host's routes in lowercase if it restricts a path, because many applications ignore
   * case. Routes that differ only in case stay distinct.
   */
  private static Stream<String> restrictionLines(VirtualHost host) {
    List<ProxyRoute> routes = validRoutes(host).toList();
    if (routes.stream().noneMatch(entry -> isRestrictedPath(entry.route()))) {
      return Stream.empty();
    }
    Map<String, String> backends = new TreeMap<>();
    for (ProxyRoute entry : routes) {
      backends.merge(
          entry.route().name().toLowerCase(Locale.ROOT),
          isRestrictedPath(entry.route())
              ? BackendName.of(entry).toString()
              : FrontendSection.UNRESTRICTED,
          (_, _) -> FrontendSection.UNRESTRICTED);
    }
    return backends.entrySet().stream().map(line -> line.getKey() + "/ " + line.getValue());
  }

  private static boolean isRestrictedPath(Route route) {
    return !route.path().equals("/") && (route.basicAuth() != null || !route.allow().isEmpty());
  }

  /** The client of a bidirectional stream may be silent for as long as its task. */
  private static Stream<String> timeoutLine(ProxyRoute entry) {
    Duration timeout = BackendSection.timeout(entry.route());
    return timeout.compareTo(FrontendSection.CLIENT_TIMEOUT) > 0
        ? Stream.of(BackendName.of(entry) + " " + timeout.toMillis())
        : Stream.empty();
  }

  private static Comparator<String> longestFirst() {
    return Comparator.comparingInt(line -> -line.indexOf(' '));
  }

  private Stream<String> certificateLine(
      VirtualHost host, List<VirtualHost> all, Map<String, Bytes> certificates) {
    Bytes pem = certificates.get(host.certificate());
    if (pem == null || !DIGEST.matcher(host.certificate()).matches()) {
      return Stream.empty();
    }
    String name = host.certificate() + ".pem";
    files.put(name, pem);
    return Stream.of(layout.path(name) + " " + host.name() + exclusions(host, all));
  }

  /**
   * Returns the filters that keep a wildcard's certificate from the hosts that have another one, or
   * none. HAProxy would prefer an ECDSA wildcard to an exact RSA certificate. Only users supply RSA
   * keys, so their hosts come first.
   */
  private static String exclusions(VirtualHost wildcard, List<VirtualHost> all) {
    if (!Route.isWildcard(wildcard.name())) {
      return "";
    }
    String filters =
        all.stream()
            .filter(host -> !host.certificate().equals(wildcard.certificate()))
            .filter(host -> Route.wildcardOf(host.name()).equals(wildcard.name()))
            .sorted(Comparator.comparing(host -> host.issuer() != Route.Issuer.USER))
            .map(host -> " !" + host.name())
            .collect(Collectors.joining());
    return filters.length() <= MAX_FILTERS_LENGTH
        ? filters
        : filters.substring(0, filters.lastIndexOf(' ', MAX_FILTERS_LENGTH));
  }

  /** Adds the response with a route's page, and returns its path. HAProxy loads each path once. */
  private Optional<String> addPage(Route route, Map<String, Bytes> contents) {
    String digest = route.maintenancePage() == null ? "" : route.maintenancePage().digest();
    Bytes page = contents.get(digest);
    if (page == null || page.length() == 0 || page.length() > Route.MAX_PAGE_BYTES) {
      return Optional.empty();
    }
    String name = RenderedConfig.hash(PAGE_HEADERS + digest) + ".http";
    files.computeIfAbsent(
        name,
        _ -> {
          ByteArrayOutputStream response = new ByteArrayOutputStream();
          response.writeBytes(Bytes.utf8(PAGE_HEADERS.formatted(page.length())).toArray());
          response.writeBytes(page.toArray());
          return Bytes.of(response.toByteArray());
        });
    return Optional.of(layout.path(name));
  }

  /** Adds a file that is named after its content, and returns its path. */
  private String addFile(String extension, Stream<String> lines) {
    String content = lines.map(line -> line + "\n").collect(Collectors.joining());
    String name = RenderedConfig.hash(content) + extension;
    files.put(name, Bytes.utf8(content));
    return layout.path(name);
  }
}
