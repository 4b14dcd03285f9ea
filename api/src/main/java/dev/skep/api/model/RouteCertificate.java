package dev.skep.api.model;

import dev.skep.api.Bytes;
import dev.skep.api.Withers;
import dev.skep.api.value.SealedValue;
import java.time.Instant;
import org.jspecify.annotations.Nullable;

/**
 * The TLS certificate of a routed host, and the progress toward its next one. Each part records its
 * <em>source</em>, a string that changes whenever the host needs a certificate from elsewhere.
 *
 * @param meta the metadata, whose name is the host. A certificate from the DNS-01 challenge can
 *     serve several hosts, and its name has the prefix {@code dns:}.
 * @param issued the certificate that the proxies serve, or null if there is none yet
 * @param order the unfinished ACME order, which a new leader continues, or null
 * @param failure the reason why the last attempt failed, or null if it succeeded
 */
@Withers
public record RouteCertificate(
    Metadata meta, @Nullable Issued issued, @Nullable Order order, @Nullable Failure failure)
    implements Resource, RouteCertificateBuilder.With {

  /** Maximum size of a PEM chain together with its key, in bytes. */
  public static final int MAX_PEM_BYTES = 16 * 1024;

  /** The source of the events that the leader records for certificates. */
  public static final String EVENT_SOURCE = "certificate";

  /**
   * A certificate and its key.
   *
   * @param chain the PEM certificates, leaf first
   * @param key the PEM private key, encrypted with the cluster key
   * @param issuer the issuer's name, for display
   * @param notAfter the time at which the certificate expires
   * @param renewAt the time from which skep replaces the certificate, or warns that the user must
   * @param checkAt when to request the renewal information (RFC 9773), or null if there is none
   * @param warnAt when to report that the certificate expires soon, or null if that was reported
   */
  @Withers
  public record Issued(
      String source,
      String chain,
      SealedValue key,
      String issuer,
      Instant notAfter,
      Instant renewAt,
      @Nullable Instant checkAt,
      @Nullable Instant warnAt)
      implements RouteCertificateIssuedBuilder.With {
    /** Creates a certificate whose expiry is not reported. */
    public Issued(
        String source,
        String chain,
        SealedValue key,
        String issuer,
        Instant notAfter,
        Instant renewAt,
        @Nullable Instant checkAt) {
      this(source, chain, key, issuer, notAfter, renewAt, checkAt, null);
    }
  }

  /**
   * An ACME order.
   *
   * @param url the order's URL
   * @param publicKey the future certificate's public key in X.509 encoding
   * @param key its PEM private key, encrypted with the cluster key
   */
  public record Order(String source, String url, Bytes publicKey, SealedValue key) {}

  /**
   * A failed attempt to obtain a certificate.
   *
   * @param reason the class of the failure in CamelCase, such as {@code HostUnreachable}
   * @param message what failed and how to fix it
   * @param attempts the number of consecutive failures with this source
   * @param rejections how many of these failures were rejections by the ACME server
   * @param retryAt the time of the next attempt, or null if only a new source can help
   */
  @Withers
  public record Failure(
      String source,
      String reason,
      String message,
      int attempts,
      int rejections,
      @Nullable Instant retryAt)
      implements RouteCertificateFailureBuilder.With {
    /** The reason of a failure whose {@link #retryAt} was set by the ACME server. */
    public static final String RATE_LIMITED = "RateLimited";

    /** The reason of a self-check to which no address of the host responded. */
    public static final String HOST_UNREACHABLE = "HostUnreachable";

    /** The reason of a self-check that did not receive the proxy's response. */
    public static final String WRONG_SERVER = "WrongServer";

    /** Creates a failure of a host that the ACME server has not rejected. */
    public Failure(
        String source, String reason, String message, int attempts, @Nullable Instant retryAt) {
      this(source, reason, message, attempts, 0, retryAt);
    }

    /** Returns whether the cause may be a proxy that had not loaded a new route yet. */
    public boolean mayBePremature() {
      return attempts == 1 && (reason.equals(HOST_UNREACHABLE) || reason.equals(WRONG_SERVER));
    }
  }
}
