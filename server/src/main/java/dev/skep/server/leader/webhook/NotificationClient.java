package dev.skep.server.leader.webhook;

import dev.skep.api.Bytes;
import dev.skep.api.model.AlertMessage;
import dev.skep.api.model.Event;
import dev.skep.api.model.Notification;
import dev.skep.api.util.Futures;
import dev.skep.server.cluster.store.ClusterAccess;
import dev.skep.server.cluster.store.SecretText;
import dev.skep.server.httpclient.HttpProxySettings;
import io.vertx.core.Vertx;
import java.time.InstantSource;
import java.util.concurrent.CompletionStage;
import java.util.function.Function;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Sends one message to a notification's destination, and waits for the result or a timeout.
 * Failures are returned as results. The clients for HTTP and SMTP are created on first use. This
 * class is thread-safe.
 */
final class NotificationClient implements AutoCloseable {
  private final Vertx vertx;
  private final HttpProxySettings httpProxy;
  private final InstantSource clock;
  private @Nullable WebhookClient webhooks;
  private @Nullable SmtpClient smtp;

  NotificationClient(Vertx vertx, HttpProxySettings httpProxy, InstantSource clock) {
    this.vertx = vertx;
    this.httpProxy = httpProxy;
    this.clock = clock;
  }

  /** Sends an alert by email or to the webhook, with the secrets of the given cluster. */
  DeliveryResult send(Notification.Spec spec, AlertMessage alert, ClusterAccess cluster)
      throws InterruptedException {
    Notification.@Nullable Email email = spec.email();
    return await(() ->
        email == null
            ? webhooks().send(WebhookMessage.of(spec, alert, secrets(cluster), clock.instant()))
            : smtp().send(email, password(email, cluster), spec.ca(), alert));
  }

  /** Sends an event to the webhook. */
  DeliveryResult send(Notification.Spec spec, Event event, ClusterAccess cluster)
      throws InterruptedException {
    return await(
        () -> webhooks().send(WebhookMessage.of(spec, event, secrets(cluster), clock.instant())));
  }

  /** Requests the URL of a heartbeat. */
  DeliveryResult send(Notification.Heartbeat heartbeat, ClusterAccess cluster)
      throws InterruptedException {
    return await(() -> webhooks().send(WebhookMessage.of(heartbeat, secrets(cluster))));
  }

  private static DeliveryResult await(Supplier<CompletionStage<DeliveryResult>> attempt)
      throws InterruptedException {
    try {
      return Futures.await(attempt.get());
    } catch (RuntimeException e) {
      // Messages of other exceptions may contain secret values, so only their type is reported.
      return new DeliveryResult.Failed(
          e instanceof IllegalStateException
              ? String.valueOf(e.getMessage())
              : "cannot send the message: " + e.getClass().getSimpleName());
    }
  }

  private static Function<String, Bytes> secrets(ClusterAccess cluster) {
    return name ->
        cluster
            .readSecret(name)
            .orElseThrow(() -> new IllegalStateException("secret not found: " + name));
  }

  private static String password(Notification.Email email, ClusterAccess cluster) {
    if (email.password().isEmpty()) {
      return "";
    }
    // The error omits the name, which can be a password that was entered by mistake.
    Bytes content =
        cluster
            .readSecret(email.password())
            .orElseThrow(() ->
                new IllegalStateException(
                    "'email.password' is not the name of an existing secret; create it with 'skep secret create'"));
    return SecretText.of(content)
        .orElseThrow(() -> new IllegalStateException(SecretText.describeInvalid(email.password())));
  }

  private synchronized WebhookClient webhooks() {
    if (webhooks == null) {
      webhooks = new WebhookClient(vertx, httpProxy);
    }
    return webhooks;
  }

  private synchronized SmtpClient smtp() {
    if (smtp == null) {
      smtp = new SmtpClient(vertx, SmtpClient.SEND_TIMEOUT);
    }
    return smtp;
  }

  @Override
  public synchronized void close() {
    if (webhooks != null) {
      webhooks.close();
    }
  }
}
