package dev.skep.server.cluster.pki;

import dev.skep.api.pki.UserIdentity;
import dev.skep.api.value.AccessToken;
import io.netty.util.Attribute;
import io.netty.util.AttributeKey;
import io.vertx.core.http.HttpConnection;
import io.vertx.core.http.HttpHeaders;
import io.vertx.core.http.HttpServerRequest;
import io.vertx.core.http.impl.HttpServerConnection;
import java.security.cert.X509Certificate;
import java.util.Optional;
import javax.net.ssl.SSLPeerUnverifiedException;

/**
 * Reads the credentials of users from requests. A request that has one acts as that user or is
 * rejected, whatever rights its connection has otherwise.
 */
public final class UserRequests {
  private static final String BEARER = "Bearer";
  private static final AttributeKey<Boolean> AUTHENTICATED =
      AttributeKey.valueOf(UserRequests.class, "authenticated");

  private UserRequests() {}

  /** Returns whether a request has a user's credential, which may be invalid or malformed. */
  public static boolean hasCredential(HttpServerRequest request) {
    return bearerToken(request).isPresent()
        || clientCertificate(request).flatMap(UserIdentity::of).isPresent();
  }

  /**
   * Returns the credential of a request that {@linkplain #hasCredential has one}. A bearer token
   * takes precedence over a client certificate.
   *
   * @throws IllegalArgumentException if the bearer token is malformed
   */
  public static UserCredential credentialOf(HttpServerRequest request) {
    Optional<String> bearer = bearerToken(request);
    if (bearer.isPresent()) {
      return new UserCredential.Bearer(AccessToken.parse(bearer.get()));
    }
    X509Certificate certificate = clientCertificate(request).orElseThrow();
    return new UserCredential.Certificate(
        UserIdentity.of(certificate).orElseThrow(), UserCertificate.hashOf(certificate));
  }

  /** Exempts a connection from the limits on unauthenticated connections. */
  public static void markAuthenticated(HttpConnection connection) {
    authenticated(connection).set(true);
  }

  /** Returns whether a connection has carried a valid credential. */
  public static boolean isAuthenticated(HttpConnection connection) {
    return authenticated(connection).get() != null;
  }

  private static Attribute<Boolean> authenticated(HttpConnection connection) {
    return ((HttpServerConnection) connection)
        .channelHandlerContext()
        .channel()
        .attr(AUTHENTICATED);
  }

  private static Optional<String> bearerToken(HttpServerRequest request) {
    for (String value : request.headers().getAll(HttpHeaders.AUTHORIZATION)) {
      if (value.regionMatches(true, 0, BEARER, 0, BEARER.length())) {
        return Optional.of(value.substring(BEARER.length()));
      }
    }
    return Optional.empty();
  }

  private static Optional<X509Certificate> clientCertificate(HttpServerRequest request) {
    if (!request.isSSL()) {
      return Optional.empty();
    }
    try {
      return Optional.of(
          (X509Certificate) request.connection().sslSession().getPeerCertificates()[0]);
    } catch (SSLPeerUnverifiedException e) {
      return Optional.empty();
    }
  }
}
