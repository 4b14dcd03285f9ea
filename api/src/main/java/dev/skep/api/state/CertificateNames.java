package dev.skep.api.state;

import dev.skep.api.model.Route;
import dev.skep.api.model.RouteCertificate;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * Relates routes to the names of {@link RouteCertificate} records.
 *
 * <p>A host's own record has the host's name. Each host that the Ingress lists for the DNS-01
 * challenge has a separate record, which all matching routes share. Routes cannot create or replace
 * such a record, so one stack's certificate is never served for the hosts of another.
 */
public final class CertificateNames {
  private static final String DNS = "dns:";

  private CertificateNames() {}

  /** Returns the names that may need a certificate. {@link CertificateSource} decides which do. */
  public static Stream<String> all(ClusterState state) {
    return Stream.concat(
        state.routedHosts(),
        state.ingress().acme().dnsHosts().stream().map(CertificateNames::forDns));
  }

  /** Returns the name of the certificate that the DNS-01 challenge obtains for a listed host. */
  public static String forDns(String host) {
    return DNS + host;
  }

  /** Returns whether a certificate is obtained with the DNS-01 challenge. */
  public static boolean usesDns(String name) {
    return name.startsWith(DNS);
  }

  /** Returns the exact or wildcard host for which a certificate is issued. */
  public static String hostOf(String name) {
    return usesDns(name) ? name.substring(DNS.length()) : name;
  }

  /** Returns the name of the certificate that a route needs. */
  public static String neededBy(ClusterState state, Route route) {
    List<String> listed = state.ingress().acme().dnsHosts();
    return Stream.of(route.host(), Route.wildcardOf(route.host()))
        .filter(host -> route.issuer() == Route.Issuer.ACME && listed.contains(host))
        .findFirst()
        .map(CertificateNames::forDns)
        .orElse(route.host());
  }

  /**
   * Returns the record whose certificate the proxies serve for a route, or empty if there is none.
   * Until the needed certificate is issued, that can be another one that covers the host.
   */
  public static Optional<RouteCertificate> servedFor(ClusterState state, Route route) {
    String host = route.host();
    return Stream.of(neededBy(state, route), host, forDns(host), forDns(Route.wildcardOf(host)))
        .filter(_ -> route.issuer() != Route.Issuer.NONE)
        .flatMap(name -> state.certificate(name).stream())
        .filter(record -> record.issued() != null)
        .findFirst();
  }
}
