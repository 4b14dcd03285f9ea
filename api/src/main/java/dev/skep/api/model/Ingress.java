package dev.skep.api.model;

import dev.skep.api.SinceLevel;
import dev.skep.api.Withers;
import dev.skep.api.value.Immutable;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * The settings of the proxy that serves all {@link Route routes}. A cluster has at most one, and
 * uses {@link Spec#DEFAULTS} without it.
 *
 * @param meta the metadata, whose name is always {@link #NAME}
 * @param startsProxy whether the proxy is created even without a route. It is false until the
 *     manifest is created or changed at feature level 2, so that an upgrade opens no port.
 */
@Withers
public record Ingress(Metadata meta, Spec spec, @SinceLevel(2) boolean startsProxy)
    implements Resource, IngressBuilder.With {

  /** The only valid name. */
  public static final String NAME = "default";

  /** The error for a change after which both {@link Spec#persistConfig} and autolock are on. */
  public static final String AUTOLOCK_CONFLICT =
      "autolock cannot be combined with 'persistConfig' in the Ingress, which stores TLS keys"
          + " unencrypted on the nodes; turn one of them off first";

  /** Creates settings that keep an existing proxy, but do not start one. */
  public Ingress(Metadata meta, Spec spec) {
    this(meta, spec, false);
  }

  /**
   * The proxy's settings.
   *
   * @param image the HAProxy image, version 3.2 or later
   * @param constraints the placement constraints that select the proxy's nodes
   * @param httpPort the published port for HTTP
   * @param httpsPort the published port for HTTPS
   * @param trustedProxies the IP addresses and CIDR ranges of the load balancers whose forwarding
   *     headers are trusted
   * @param proxyProtocol the IPv4 addresses and CIDR ranges of the load balancers whose connections
   *     must begin with a PROXY protocol header
   * @param accessLog whether the proxy logs each request to its container log
   * @param persistConfig whether the proxy's nodes store the routes and their keys on disk, so that
   *     they serve them after a boot without a leader
   */
  @Withers
  public record Spec(
      String image,
      List<String> constraints,
      int httpPort,
      int httpsPort,
      List<String> trustedProxies,
      List<String> proxyProtocol,
      boolean accessLog,
      Acme acme,
      boolean persistConfig)
      implements IngressSpecBuilder.With {

    /** The settings of a cluster that has no Ingress. */
    public static final Spec DEFAULTS =
        new Spec(
            "haproxy:3.2", List.of(), 80, 443, List.of(), List.of(), false, Acme.DEFAULTS, false);

    public Spec {
      constraints = Immutable.list(constraints);
      trustedProxies = Immutable.list(trustedProxies);
      proxyProtocol = Immutable.list(proxyProtocol);
    }

    /** Returns the URL at which clients reach a route. */
    public String url(Route route) {
      boolean plain = route.issuer() == Route.Issuer.NONE;
      int port = plain ? httpPort : httpsPort;
      return (plain ? "http://" : "https://")
          + route.host()
          + (port == (plain ? DEFAULTS.httpPort : DEFAULTS.httpsPort) ? "" : ":" + port)
          + (route.path().equals("/") ? "" : route.path());
    }
  }

  /**
   * The settings for ordering certificates (RFC 8555).
   *
   * @param directory the HTTPS URL of the server's directory
   * @param email the account's contact address, or empty
   * @param ca the PEM certificates that verify the server, or empty for the default trust store
   * @param selfCheck whether the leader checks that a host reaches the cluster before it orders
   * @param dns the settings of the DNS-01 challenge, or null if all hosts use HTTP-01
   */
  @Withers
  public record Acme(
      String directory, String email, String ca, boolean selfCheck, @Nullable DnsChallenge dns)
      implements IngressAcmeBuilder.With {

    /** Let's Encrypt, without a contact address. */
    public static final Acme DEFAULTS =
        new Acme("https://acme-v02.api.letsencrypt.org/directory", "", "", true);

    public Acme {
      email = Immutable.string(email);
      ca = Immutable.string(ca);
    }

    /** Creates settings without a DNS provider. */
    public Acme(String directory, String email, String ca, boolean selfCheck) {
      this(directory, email, ca, selfCheck, null);
    }

    /** Returns the hosts whose certificates are ordered with the DNS-01 challenge. */
    public List<String> dnsHosts() {
      return dns == null ? List.of() : dns.hosts();
    }

    /** Returns the names of the secrets with the DNS provider's credentials. */
    public Collection<String> secrets() {
      return dns == null ? List.of() : dns.secrets().values();
    }
  }

  /**
   * The certificates that lego orders with the DNS-01 challenge (RFC 8555, section 8.4).
   *
   * @param provider lego's code of the DNS provider, such as {@code cloudflare}
   * @param hosts the exact and wildcard hosts, each of which gets one certificate
   * @param environment lego's variables that every role may read
   * @param secrets the name of the secret for each of lego's other variables
   * @param resolvers the name servers that lego queries, as {@code HOST[:PORT]}, or empty for those
   *     of the leader's node
   * @param image an image with lego 4 and a POSIX shell
   */
  public record DnsChallenge(
      String provider,
      List<String> hosts,
      Map<String, String> environment,
      Map<String, String> secrets,
      List<String> resolvers,
      String image) {

    /** A release of lego 4, because version 5 has other flags. */
    public static final String DEFAULT_IMAGE = "goacme/lego:v4.35.2";

    public DnsChallenge {
      hosts = Immutable.list(hosts);
      environment = Immutable.map(environment);
      secrets = Immutable.map(secrets);
      resolvers = Immutable.list(resolvers);
    }
  }
}
