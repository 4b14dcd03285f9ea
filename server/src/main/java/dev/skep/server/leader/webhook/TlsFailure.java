package dev.skep.server.leader.webhook;

import java.security.cert.CertPathBuilderException;
import java.security.cert.CertificateException;
import java.security.cert.CertificateExpiredException;
import java.security.cert.CertificateNotYetValidException;
import java.util.regex.Pattern;
import javax.net.ssl.SSLException;
import org.jspecify.annotations.Nullable;

/** The reason why a TLS connection to a webhook receiver or an SMTP server failed. */
enum TlsFailure {
  UNKNOWN_AUTHORITY(
      "has a certificate signed by an untrusted authority; set 'ca' to the authority's"
          + " certificate"),
  NOT_SIGNED_BY_CA(
      "has a certificate that cannot be verified with 'ca'; configure the receiver to send its"
          + " intermediate certificates, or add them to 'ca'"),
  INVALID_KEY_USAGE(
      "has a certificate whose key usage or extended key usage does not allow server"
          + " authentication"),
  HOSTNAME_MISMATCH("has a certificate for a different hostname"),
  EXPIRED("has an expired certificate"),
  NOT_YET_VALID("has a certificate that is not valid yet; check this host's clock"),
  CLIENT_CERTIFICATE_REQUIRED("requires a client certificate, which notifications do not support"),
  HANDSHAKE_FAILED("does not support a compatible version of TLS");

  /**
   * Matches Java's message for the alerts that a server sends when a client certificate is missing
   * (RFC 8446, section 6.2).
   */
  private static final Pattern CLIENT_CERTIFICATE_ALERT =
      Pattern.compile("certificate_required|bad_certificate");

  private final String description;

  TlsFailure(String description) {
    this.description = description;
  }

  /** Returns a user-facing description of the failure, to be appended to the receiver's name. */
  String description() {
    return description;
  }

  /**
   * Classifies a failure by inspecting its causes. Two cases have no dedicated exception type.
   * Java's hostname verification is the only check that throws a plain {@link
   * CertificateException}. A trusted certificate that is not valid for servers produces an
   * exception without a cause.
   *
   * @param hasCustomCa whether the notification specifies a {@code ca}
   */
  static TlsFailure of(Throwable failure, boolean hasCustomCa) {
    TlsFailure found = HANDSHAKE_FAILED;
    for (@Nullable Throwable cause = failure; cause != null; cause = cause.getCause()) {
      switch (cause) {
        case CertificateExpiredException _ -> {
          return EXPIRED;
        }
        case CertificateNotYetValidException _ -> {
          return NOT_YET_VALID;
        }
        case CertPathBuilderException _ ->
            found = hasCustomCa ? NOT_SIGNED_BY_CA : UNKNOWN_AUTHORITY;
        case CertificateException plain when plain.getClass() == CertificateException.class ->
            found = HOSTNAME_MISMATCH;
        case CertificateException other when other.getCause() == null -> found = INVALID_KEY_USAGE;
        case CertificateException _ -> found = hasCustomCa ? NOT_SIGNED_BY_CA : UNKNOWN_AUTHORITY;
        case SSLException sslFailure
            when CLIENT_CERTIFICATE_ALERT.matcher(String.valueOf(sslFailure.getMessage())).find() ->
            found = CLIENT_CERTIFICATE_REQUIRED;
        default -> {
          // Other exceptions only wrap the ones above.
        }
      }
    }
    return found;
  }
}
