package dev.skep.server.leader.webhook;

import io.netty.handler.codec.DecoderException;
import java.net.ConnectException;
import java.net.UnknownHostException;
import java.time.Duration;
import java.util.concurrent.TimeoutException;
import javax.net.ssl.SSLException;

/** Describes failed connections to webhook receivers and SMTP servers. */
final class ConnectionFailure {
  private ConnectionFailure() {}

  /**
   * Returns a description to append to the receiver's name. It omits the exception's message, which
   * can include the URL or a response, and could therefore leak a secret.
   *
   * @param hasCustomCa whether the notification specifies a {@code ca}
   */
  static String describe(Throwable failure, Duration timeout, boolean hasCustomCa) {
    return switch (failure) {
      case TimeoutException _ -> "did not respond within " + timeout.toSeconds() + " s";
      case UnknownHostException _ -> "could not be resolved";
      case SSLException tls -> TlsFailure.of(tls, hasCustomCa).description();
      // In TLS 1.3, a rejection after the client has finished its part of the handshake arrives
      // wrapped in this exception.
      case DecoderException wrapper when wrapper.getCause() instanceof SSLException tls ->
          describe(tls, timeout, hasCustomCa);
      case ConnectException _ -> "is unreachable";
      default -> "did not respond: " + failure.getClass().getSimpleName();
    };
  }
}
