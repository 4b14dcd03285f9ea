package dev.skep.api.pki;

import dev.skep.api.Id;
import java.security.cert.X509Certificate;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import javax.security.auth.x500.X500Principal;

/**
 * The identity that a user's client certificate claims, in the subject {@code O=<cluster>,
 * OU=skep-user, CN=<token>}. No subject is both this and a {@link NodeIdentity}.
 *
 * <p>The certificate is self-signed, so the claim holds only if the token in the cluster state has
 * the certificate's hash.
 *
 * @param token the ID of the token whose rights the certificate has
 * @param cluster the ID of the cluster that has the token
 */
public record UserIdentity(Id token, Id cluster) {
  private static final Pattern SUBJECT = Pattern.compile("CN=(\\w+),OU=skep-user,O=(\\w+)");

  /** Returns the identity that a certificate claims, or empty if it is not a user's certificate. */
  public static Optional<UserIdentity> of(X509Certificate certificate) {
    Matcher parts = SUBJECT.matcher(certificate.getSubjectX500Principal().getName());
    return parts.matches()
        ? Id.tryParse(parts.group(1))
            .flatMap(token ->
                Id.tryParse(parts.group(2)).map(cluster -> new UserIdentity(token, cluster)))
        : Optional.empty();
  }

  /** Returns the subject of a certificate with this identity. */
  public X500Principal subject() {
    return new X500Principal("CN=%s,OU=skep-user,O=%s".formatted(token, cluster));
  }
}
