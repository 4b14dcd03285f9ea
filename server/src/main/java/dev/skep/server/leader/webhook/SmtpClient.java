package dev.skep.server.leader.webhook;

import dev.skep.api.model.AlertMessage;
import dev.skep.api.model.Notification.Email;
import dev.skep.api.value.Strings;
import io.netty.handler.ssl.NotSslRecordException;
import io.vertx.core.Future;
import io.vertx.core.Vertx;
import io.vertx.core.buffer.Buffer;
import io.vertx.core.net.PemTrustOptions;
import io.vertx.core.net.TrustOptions;
import io.vertx.ext.mail.LoginOption;
import io.vertx.ext.mail.MailClient;
import io.vertx.ext.mail.MailConfig;
import io.vertx.ext.mail.MailMessage;
import io.vertx.ext.mail.MailResult;
import io.vertx.ext.mail.SMTPException;
import io.vertx.ext.mail.StartTLSOptions;
import io.vertx.ext.mail.impl.MailClientImpl;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.UUID;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;

/**
 * Sends alerts by email, each on its own connection. The password and the message are sent only
 * after the server's certificate has been verified. Errors contain the codes of a reply but never
 * its text, because a server can repeat the password in any encoding.
 */
final class SmtpClient {
  /** Timeout for a whole message. Some servers delay their greeting or scan the content. */
  static final Duration SEND_TIMEOUT = Duration.ofSeconds(20);

  /** Maximum length of a subject, which is well below the limit for a line (RFC 5322, 2.1.1). */
  private static final int MAX_SUBJECT_LENGTH = 160;

  /** The reply code for "authentication required" (RFC 4954, section 6). */
  private static final int AUTHENTICATION_REQUIRED = 530;

  /** Matches the enhanced status code (RFC 3463) at the start of a reply. */
  private static final Pattern ENHANCED_CODE =
      Pattern.compile("\\d{3}[ -]([45]\\.\\d\\.\\d{1,3}) ");

  private final Vertx vertx;
  private final TrustedCertificateAuthorities authorities =
      TrustedCertificateAuthorities.forLocalHost();
  private final Duration timeout;

  SmtpClient(Vertx vertx, Duration timeout) {
    this.vertx = vertx;
    this.timeout = timeout;
  }

  /**
   * Sends a message. The returned stage never completes exceptionally.
   *
   * @param password the content of the password's secret, or empty if there is no username
   * @param ca the CA certificates that verify the server, or empty for the host's
   */
  CompletionStage<DeliveryResult> send(
      Email email, String password, String ca, AlertMessage alert) {
    return vertx
        .<TrustOptions>executeBlocking(
            () ->
                ca.isEmpty()
                    ? authorities.trust()
                    : new PemTrustOptions().addCertValue(Buffer.buffer(ca)),
            false)
        .compose(trust -> submit(config(email, password, trust), message(email, alert)))
        .map(result -> accepted(email, result))
        .otherwise(failure -> failed(email, failure, !ca.isEmpty()))
        .toCompletionStage();
  }

  private Future<MailResult> submit(MailConfig config, MailMessage message) {
    MailClientImpl client = (MailClientImpl) MailClient.create(vertx, config);
    return client
        .sendMail(message)
        .timeout(timeout.toMillis(), TimeUnit.MILLISECONDS)
        // Closing only the mail client would wait for a server that does not finish its reply.
        .onComplete(
            _ -> client.getConnectionPool().netClient().close().onComplete(_ -> client.close()));
  }

  private static MailConfig config(Email email, String password, TrustOptions trust) {
    MailConfig config =
        new MailConfig(email.host(), email.port())
            .setSsl(email.tls() == Email.Tls.IMPLICIT)
            .setStarttls(StartTLSOptions.REQUIRED)
            // Keep the library's default for host name verification, which SmtpClientIT checks.
            .setTrustOptions(trust)
            // Many servers require a fully qualified name in the greeting, which few hosts have.
            .setOwnHostname(domain(email))
            .setKeepAlive(false)
            // Without pipelining, the rejection of all recipients is a distinct error.
            .setPipelining(false)
            .setAllowRcptErrors(email.to().size() > 1);
    return email.username().isEmpty()
        ? config.setLogin(LoginOption.DISABLED)
        : config
            .setLogin(LoginOption.REQUIRED)
            .setAuthMethods("PLAIN LOGIN")
            .setUsername(email.username())
            .setPassword(password);
  }

  /** Builds a message whose ID is the same in every attempt. A recovery replies to its alert. */
  private static MailMessage message(Email email, AlertMessage alert) {
    MailMessage message =
        new MailMessage()
            .setFrom(email.from())
            .setTo(email.to())
            .setSubject(Strings.truncate(alert.title(), MAX_SUBJECT_LENGTH))
            .setText(alert.text() + "\n")
            .addHeader("Message-ID", messageId(email, alert.id(), alert.status()))
            // This header prevents out-of-office replies (RFC 3834).
            .addHeader("Auto-Submitted", "auto-generated");
    if (alert.status() == AlertMessage.Status.RESOLVED) {
      String firing = messageId(email, alert.id(), AlertMessage.Status.FIRING);
      message.addHeader("In-Reply-To", firing).addHeader("References", firing);
    }
    return message;
  }

  private static String messageId(Email email, String alert, AlertMessage.Status status) {
    byte[] name = (alert + status + email.to()).getBytes(StandardCharsets.UTF_8);
    return "<" + UUID.nameUUIDFromBytes(name) + "@" + domain(email) + ">";
  }

  private static String domain(Email email) {
    return email.from().substring(email.from().indexOf('@') + 1);
  }

  private static String server(Email email) {
    return "SMTP server " + email.host() + ":" + email.port();
  }

  /** Identifies rejected recipients by position, because only administrators may see addresses. */
  private static DeliveryResult accepted(Email email, MailResult result) {
    String rejected =
        email.to().stream()
            .filter(address -> !result.getRecipients().contains(address))
            .map(address -> String.valueOf(email.to().indexOf(address) + 1))
            .collect(Collectors.joining(", "));
    return new DeliveryResult.Delivered(
        rejected.isEmpty()
            ? ""
            : "%s accepted the message, but rejected recipient %s of %d; check 'to'"
                .formatted(server(email), rejected, email.to().size()));
  }

  /** Classifies a failure. The library identifies the failed command only in its message. */
  private DeliveryResult failed(Email email, Throwable failure, boolean hasCustomCa) {
    String message = String.valueOf(failure.getMessage());
    String problem;
    if (failure instanceof SMTPException reply) {
      if (reply.isPermanent() && message.startsWith("sending data failed")) {
        return new DeliveryResult.Rejected(
            server(email) + " rejected the message with status " + status(reply));
      }
      problem = describeReply(reply);
    } else if (message.startsWith("STARTTLS required")) {
      problem = "does not offer STARTTLS, so nothing was sent; use a port that supports TLS";
    } else if (message.startsWith("login is required")) {
      problem =
          "does not offer PLAIN or LOGIN authentication; check 'port', or remove 'username' and 'password'";
    } else if (message.startsWith("no recipient addresses")) {
      problem = "rejected all recipients; check 'to', and whether the server requires a 'username'";
    } else if (failure.getCause() instanceof NotSslRecordException) {
      problem = "did not start TLS; check 'port' and 'tls'";
    } else {
      problem =
          ConnectionFailure.describe(failure, timeout, hasCustomCa)
              + (failure instanceof TimeoutException ? "; check 'port' and 'tls'" : "");
    }
    return new DeliveryResult.Failed(server(email) + " " + problem);
  }

  private static String describeReply(SMTPException reply) {
    String message = String.valueOf(reply.getMessage());
    if (message.startsWith("AUTH ")) {
      return "rejected the login with status "
          + status(reply)
          + "; check 'username' and the secret in 'password'";
    } else if (reply.getReplyCode() == AUTHENTICATION_REQUIRED) {
      return "requires authentication; set 'username' and 'password'";
    } else if (message.startsWith("sender address")) {
      return "rejected the sender with status " + status(reply) + "; check 'from'";
    } else if (message.startsWith("recipient address")) {
      return "rejected the recipient with status " + status(reply) + "; check 'to'";
    }
    return "responded with status " + status(reply);
  }

  private static String status(SMTPException reply) {
    Matcher enhanced = ENHANCED_CODE.matcher(reply.getReplyMessage());
    return reply.getReplyCode() + (enhanced.lookingAt() ? " " + enhanced.group(1) : "");
  }
}
