package dev.skep.api.state;

import dev.skep.api.model.ContainerSpec.FileReference;
import dev.skep.api.model.Route;
import dev.skep.api.model.ServiceRoute;
import java.nio.charset.StandardCharsets;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.util.HexFormat;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * Identifies where a routed host must get its certificate from. A {@link
 * dev.skep.api.model.RouteCertificate} with a different source is outdated.
 */
public final class CertificateSource {
  private static final String ACME = "acme ";

  private CertificateSource() {}

  /**
   * Returns the source that a certificate needs, or empty if skep does not have to obtain it.
   *
   * @param name one of the {@link CertificateNames}
   */
  public static Optional<String> of(ClusterState state, String name) {
    if (CertificateNames.usesDns(name)) {
      return Optional.of(acme(state))
          .filter(_ -> state.ingress().acme().dnsHosts().contains(CertificateNames.hostOf(name)));
    }
    return route(state, name)
        .filter(route -> CertificateNames.neededBy(state, route).equals(name))
        .filter(route -> !lacksDnsProvider(state, route))
        .flatMap(route -> of(state, route));
  }

  /** Returns the issuer of a certificate that has a {@linkplain #of source}. */
  public static Route.Issuer issuer(ClusterState state, String name) {
    return CertificateNames.usesDns(name)
        ? Route.Issuer.ACME
        : route(state, name).orElseThrow().issuer();
  }

  /** Returns whether a route needs the DNS-01 challenge, but the Ingress does not list its host. */
  public static boolean lacksDnsProvider(ClusterState state, Route route) {
    return route.issuer() == Route.Issuer.ACME
        && Route.isWildcard(route.host())
        && !CertificateNames.usesDns(CertificateNames.neededBy(state, route));
  }

  /** Returns the error message for a wildcard host that {@link #lacksDnsProvider}. */
  public static String describeMissingProvider(String host) {
    return ("an ACME server issues wildcard certificates only through a DNS provider; add %s to"
            + " acme.dns.hosts in the Ingress, or set 'tls: internal' or tls_certificate")
        .formatted(host);
  }

  private static String acme(ClusterState state) {
    return ACME + state.ingress().acme().directory();
  }

  private static Optional<String> of(ClusterState state, Route route) {
    return switch (route.issuer()) {
      case ACME -> Optional.of(acme(state));
      case CLUSTER_CA ->
          state
              .cluster()
              .map(cluster -> cluster.trust().signingCertificate())
              .map(pem -> "cluster " + fingerprint(pem));
      case USER ->
          Optional.of("user " + digest(route.tlsCertificate()) + " " + digest(route.tlsKey()));
      case NONE -> Optional.empty();
    };
  }

  private static String fingerprint(String pem) {
    try {
      byte[] content = pem.getBytes(StandardCharsets.UTF_8);
      return HexFormat.of().formatHex(MessageDigest.getInstance("SHA-256").digest(content));
    } catch (NoSuchAlgorithmException e) {
      throw new IllegalStateException("SHA-256 is not available in this Java runtime", e);
    }
  }

  private static String digest(@Nullable FileReference secret) {
    return secret == null ? "" : secret.digest();
  }

  /** Returns the route whose TLS settings apply to a host, or empty if it has no route. */
  public static Optional<Route> route(ClusterState state, String host) {
    return state.routes(host).stream().findFirst().map(ServiceRoute::route);
  }

  /** Returns whether a source is an ACME server. */
  public static boolean isAcme(String source) {
    return source.startsWith(ACME);
  }
}
