package dev.skep.agent.proxy;

import dev.skep.api.model.Ingress;
import dev.skep.api.model.Network;
import dev.skep.api.model.ProxyService;
import dev.skep.api.model.Route;
import dev.skep.api.validation.rules.RouteRules;
import dev.skep.api.value.Cidr;
import dev.skep.api.wire.agent.NodeNetworks;
import dev.skep.api.wire.agent.NodeNetworks.Overlay;
import dev.skep.api.wire.agent.ProxyConfig;
import java.time.Duration;
import java.util.List;
import java.util.regex.Pattern;
import java.util.stream.Collectors;

/**
 * Renders the listeners and the rules that apply to every request. The number of rules does not
 * depend on the number of routes, but only on the suspensions that have exceptions.
 *
 * @param clientTimeouts the path of the map from backend to a longer timeout than {@link
 *     #CLIENT_TIMEOUT} in milliseconds, or empty if no route has one
 * @param certificates the path of the certificate list
 * @param hosts the path of the map from host to {@link Route.Issuer}
 * @param routes the path of the map from host and path prefix to backend
 * @param restrictions the path of the map from lowercase host and path prefix to the backend of a
 *     restricted route or {@link #UNRESTRICTED}, or empty if no path is restricted
 * @param suspensions the path of the map from suspended host to the version of its suspension
 * @param pages the path of the map from backend to the backend of its maintenance page
 */
record FrontendSection(
    ProxyConfig config,
    Overlay ingress,
    String bindAddress,
    String clientTimeouts,
    String certificates,
    String hosts,
    String routes,
    String restrictions,
    String suspensions,
    String pages) {

  /** The value in {@link #restrictions} of a route whose path must match exactly. */
  static final String UNRESTRICTED = "-";

  /** How long a client may pause an upload or a download. */
  static final Duration CLIENT_TIMEOUT = Duration.ofMinutes(5);

  /** Maximum number of {@code X-Forwarded-For} entries that are searched for the client. */
  private static final int MAX_TRUSTED_HOPS = 4;

  private static final Pattern THUMBPRINT = Pattern.compile("[A-Za-z0-9_-]{1,128}");

  /** The log omits the query and all headers, which can contain credentials. */
  private static final String ACCESS_LOG =
      """
        log stdout format raw daemon
        log-format '%[var(txn.client)] [%tr] %{+Q,+E}[var(txn.host)] %HM \
      %{+Q,+E}HPO %ST %B %Ta %s %ts'
      """;

  /**
   * Routes are matched on a normalized copy of the path, because servers treat many spellings as
   * the same path. Paths on which servers disagree are rejected. The request itself is unchanged.
   */
  private static final String PATH_RULES =
      """
        acl special var(txn.special) -m found
        acl has_path var(txn.path) -m beg /
        acl dot_segment var(txn.path) -m reg '/[.][.]?(/|$)'
        acl ambiguous path -m reg -i '#|%00|;[^/]*(%2f|%5c|\\x5c)'
        http-request set-var(txn.special) bool(1) if { path -m reg '[%;#\\x5c]|/[/.]' }
        http-request set-var(txn.path) path if !special
        http-request set-var(txn.path) 'path,regsub(";[^/]*","",g),url_dec,\
      regsub("[/\\x5c]+","/",g),regsub("(;[^/]*)","",g),regsub("//+","/",g)' if special
        http-request return status 400 content-type text/plain string "400 invalid path\\n" \
      if !has_path || special dot_segment || special ambiguous
      """;

  /** A host that has routes never uses those of a wildcard, even for the paths that it lacks. */
  private static final String WILDCARD_RULES =
      """
        acl exact_host var(txn.issuer) -m found
        http-request set-var(txn.vhost) 'var(txn.host),regsub("^[a-z0-9_-]+[.]","*.")' \
      if !exact_host
        http-request set-var(txn.issuer) var(txn.vhost),map_str(%s) if !exact_host
        http-request unset-var(txn.issuer) if { var(txn.host) -m beg * }
      """;

  String render() {
    return "\nfrontend routes\n"
        + listeners()
        + proxyProtocol()
        + "  timeout client %sms\n".formatted(CLIENT_TIMEOUT.toMillis())
        + "  monitor-uri %s\n".formatted(ProxyService.HEALTH_PATH)
        + (config.accessLog() ? ACCESS_LOG : "")
        + "  http-request set-var(txn.client) src\n"
        + (config.trustedProxies().isEmpty() ? directHeaders() : trustedHeaders())
        + hostRules()
        + PATH_RULES
        + acmeChallenge()
        + redirectAndRoute();
  }

  /** Only the node's relay, which connects from the gateway, may use the relay ports. */
  private String listeners() {
    String tls = "ssl crt-list " + certificates + " strict-sni alpn h2,http/1.1";
    int httpRelay = ProxyService.relayPort(ProxyService.HTTP_PORT);
    int httpsRelay = ProxyService.relayPort(ProxyService.HTTPS_PORT);
    String notGateway =
        ingress.subnets().stream()
            .map(subnet -> " !{ src " + subnet.gateway() + " }")
            .collect(Collectors.joining());
    return bind(ProxyService.HTTP_PORT, "")
        + bind(httpRelay, " accept-proxy")
        + bind(ProxyService.HTTPS_PORT, " " + tls)
        + bind(httpsRelay, " accept-proxy " + tls)
        + "  tcp-request connection reject if { dst_port %s %s }%s\n"
            .formatted(httpRelay, httpsRelay, notGateway);
  }

  /** A listed load balancer must send the header, so its clients cannot supply one. */
  private String proxyProtocol() {
    if (config.proxyProtocol().isEmpty()) {
      return "";
    }
    AddressAcl balancer = new AddressAcl("balancer", config.proxyProtocol(), mesh());
    return balancer.declare("src")
        + "  tcp-request connection expect-proxy layer4 if { dst_port %s %s } %s\n"
            .formatted(ProxyService.HTTP_PORT, ProxyService.HTTPS_PORT, balancer.condition());
  }

  private List<Cidr> mesh() {
    return ingress.subnets().stream().map(Network.Subnet::range).toList();
  }

  private String bind(int port, String options) {
    return "  bind " + bindAddress + ":" + port + options + "\n";
  }

  private String directHeaders() {
    return """
      http-request del-header '^(x[-_]forwarded[-_]|x[-_]real[-_]ip$|forwarded$)' -m reg
      http-request add-header X-Forwarded-For %%[src]
      http-request add-header X-Real-IP %%[src]
      http-request add-header X-Forwarded-Proto %%[ssl_fc,iif(https,http)]
      http-request add-header X-Forwarded-Host %%[req.fhdr(host)]
      http-request add-header X-Forwarded-Port %%[ssl_fc,iif(%s,%s)]
    """
        .formatted(config.httpsPort(), httpPort());
  }

  /** The client is the right-most {@code X-Forwarded-For} entry that is not a trusted proxy. */
  private String trustedHeaders() {
    List<Cidr> mesh = mesh();
    AddressAcl peer = new AddressAcl("trusted_peer", config.trustedProxies(), mesh);
    StringBuilder rules = new StringBuilder(peer.declare("src"));
    rules.append("  acl trusted var(txn.trusted) -m found\n");
    rules.append("  http-request set-var(txn.trusted) bool(1) if " + peer.condition() + "\n");
    StringBuilder condition = new StringBuilder("trusted");
    for (int hop = 1; hop <= MAX_TRUSTED_HOPS; hop++) {
      String entry = "req.hdr_ip(x-forwarded-for,-" + hop + ")";
      rules.append("  http-request set-var(txn.client) %s if %s\n".formatted(entry, condition));
      if (hop < MAX_TRUSTED_HOPS) {
        rules.append(new AddressAcl("trusted_hop" + hop, peer.ranges(), mesh).declare(entry));
        condition.append(" trusted_hop").append(hop);
      }
    }
    return rules
        + """
          acl https req.hdr(x-forwarded-proto) -m str -i https
          http-request del-header '^(x-forwarded-|forwarded$)' -m reg if !trusted
          http-request del-header '^x(_forwarded[-_]|-forwarded_|[-_]real[-_]ip$)' -m reg
          http-request set-header X-Forwarded-For %%[var(txn.client)]
          http-request add-header X-Real-IP %%[var(txn.client)]
          http-request add-header X-Forwarded-Proto %%[ssl_fc,iif(https,http)] \
        unless { req.fhdr(x-forwarded-proto) -m found }
          http-request add-header X-Forwarded-Host %%[req.fhdr(host)] \
        unless { req.fhdr(x-forwarded-host) -m found }
          http-request add-header X-Forwarded-Port %s \
        if https !{ req.fhdr(x-forwarded-port) -m found }
          http-request add-header X-Forwarded-Port %s \
        unless { req.fhdr(x-forwarded-port) -m found }
        """
            .formatted(config.httpsPort(), httpPort());
  }

  private int httpPort() {
    return ingress.services().stream()
        .filter(NodeNetworks.Service::isProxy)
        .flatMap(service -> service.ports().stream())
        .filter(port -> port.target() == ProxyService.HTTP_PORT)
        .map(NodeNetworks.IngressPort::published)
        .findFirst()
        .orElse(Ingress.Spec.DEFAULTS.httpPort());
  }

  /**
   * Sets {@code txn.vhost} to the host whose routes apply. The whole host must match, so that a
   * Host header cannot supply a part of the path.
   */
  private String hostRules() {
    boolean hasWildcard = config.hosts().stream().anyMatch(host -> Route.isWildcard(host.name()));
    return """
      http-request set-var(txn.host) 'req.fhdr(host),lower,regsub("[.]?(:[0-9]+)?$","")'
      http-request set-var(txn.vhost) var(txn.host)
      http-request set-var(txn.issuer) var(txn.host),map_str(%s)
    %s  http-request return status 404 content-type text/plain string "404 route not found\\n" \
    unless { var(txn.issuer) -m found }
    """
        .formatted(hosts, hasWildcard ? WILDCARD_RULES.formatted(hosts) : "");
  }

  /** Responds to HTTP-01 challenges without any state (RFC 8555, section 8.3). */
  private String acmeChallenge() {
    if (!THUMBPRINT.matcher(config.acmeThumbprint()).matches()) {
      return "";
    }
    return """
      http-request return status 200 content-type text/plain lf-string %%[path,field(4,/)].%s \
    if special { var(txn.issuer) -m str ACME } \
    { path -m reg '^/[.]well-known/acme-challenge/[A-Za-z0-9_-]{1,256}$' }
    """
        .formatted(config.acmeThumbprint());
  }

  private String redirectAndRoute() {
    boolean defaultPort = config.httpsPort() == Ingress.Spec.DEFAULTS.httpsPort();
    String backend = "var(txn.vhost),concat(,txn.path,/),map_beg(%s)".formatted(routes);
    String timeout = "%s,map_str_int(%s)".formatted(backend, clientTimeouts);
    return """
      http-request redirect location https://%%[var(txn.host)]%1$s%%[pathq] code 308 \
    if !{ ssl_fc } !{ var(txn.issuer) -m str NONE } \
    !{ req.hdr(x-forwarded-proto) -m str -i https } !{ %2$s -m end %3$s }
    %4$s%5$s  use_backend %%[%2$s]
      default_backend not_found
    """
        .formatted(
            defaultPort ? "" : ":" + config.httpsPort(),
            backend,
            BackendName.Transport.DIRECT.suffix(),
            clientTimeouts.isEmpty()
                ? ""
                : "  http-request set-timeout client %1$s if { %1$s -m found }\n"
                    .formatted(timeout),
            suspension(backend) + (restrictions.isEmpty() ? "" : restrictedRoute()));
  }

  /** An exception applies to one version, so that {@link SuspensionSync} can revoke it. */
  private String suspension(String backend) {
    StringBuilder exceptions = new StringBuilder();
    for (ProxyConfig.VirtualHost host : config.hosts()) {
      ProxyConfig.Suspension suspension = host.suspension();
      if (suspension != null && !suspension.allow().isEmpty() && RouteRules.isHost(host.name())) {
        AddressAcl exempt =
            new AddressAcl(
                "exempt_" + RenderedConfig.hash(host.name()), suspension.allow(), mesh());
        exceptions
            .append(exempt.declare("var(txn.client)"))
            .append(
                "  http-request unset-var(txn.suspension) if { var(txn.suspension) -m str %s } { var(txn.vhost) -m str %s } %s\n"
                    .formatted(suspension.version(), host.name(), exempt.condition()));
      }
    }
    return """
      acl suspended var(txn.suspension) -m found
      http-request set-var(txn.suspension) var(txn.vhost),map_str(%1$s)
    %2$s  use_backend %%[%3$s] if suspended { %3$s -m found }
      use_backend suspended if suspended
    """
        .formatted(suspensions, exceptions, "%s,map_str(%s)".formatted(backend, pages));
  }

  private String restrictedRoute() {
    String backend = "var(txn.vhost),concat(,txn.path,/),lower,map_beg(%s)".formatted(restrictions);
    return "  use_backend %%[%1$s] if { %1$s -m found } !{ %1$s -m str -- %2$s }\n"
        .formatted(backend, UNRESTRICTED);
  }
}
