package dev.skep.server.ops.identity;

import dev.skep.api.model.Cluster;
import dev.skep.api.pki.CaPin;
import dev.skep.api.pki.UserIdentity;
import dev.skep.api.value.AccessToken;
import dev.skep.api.wire.rest.TokenView;
import dev.skep.server.cluster.pki.Pem;
import dev.skep.server.cluster.pki.UserCertificate;
import java.security.SecureRandom;
import java.util.List;
import java.util.Optional;

/**
 * The secrets of a token that is about to be stored.
 *
 * @param ca the cluster's root certificate in PEM format
 * @param client the client certificate, if one was requested
 */
public record NewCredentials(AccessToken token, String ca, Optional<UserCertificate> client) {
  /** Generates a bearer token, and optionally a client certificate. */
  public static NewCredentials generate(Cluster cluster, boolean certificate) {
    String ca = cluster.trust().caCertificate();
    AccessToken token = AccessToken.generate(CaPin.of(Pem.certificate(ca)), new SecureRandom());
    return new NewCredentials(
        token,
        ca,
        certificate
            ? Optional.of(UserCertificate.create(new UserIdentity(token.id(), cluster.id())))
            : Optional.empty());
  }

  /** Returns the hash of the client certificate, or an empty string if there is none. */
  public String certificateHash() {
    return client.map(it -> UserCertificate.hashOf(it.certificate())).orElse("");
  }

  /** Returns the response for the token's user. */
  public TokenView.Credentials toView(List<String> managers) {
    return new TokenView.Credentials(
        token.text(),
        managers,
        ca,
        client.map(it -> Pem.of(it.certificate())).orElse(""),
        client.map(it -> Pem.of(it.key())).orElse(""));
  }
}
