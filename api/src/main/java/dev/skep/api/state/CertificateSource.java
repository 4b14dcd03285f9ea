package dev.skep.api.state;

import dev.skep.api.model.ContainerSpec.FileReference;
import dev.skep.api.model.Route;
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

  /** Returns the source that a host needs, or empty if it has no route or does not use TLS. */
  public static Optional<String> of(ClusterState state, String host) {
    return route(state, host).flatMap(route -> of(state, route));
  }

  private static Optional<String> of(ClusterState state, Route route) {
    return switch (route.issuer()) {
      case ACME -> Optional.of(ACME + state.ingress().acme().directory());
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
